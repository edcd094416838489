// Records, one to a line; a line opens to show all of its record.
import type { ComponentChildren } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { unknown } from '../fmt';
import { fieldsOf, hex, localTime, partOf, placeOf, visible, type TopicRecord } from '../records';
import { t } from '../strings';
import { LongText, RecordValue, readAs } from './recordvalue';
import { useAnswer } from '../poll';
import { wholeRecord } from '../recordsearch';
import { chosenFormats } from './recordcolumns';
import { Waiting } from './bits';
import { Failure } from './forms';

export type { TopicRecord };

interface Extras {
  topic: string;
  /** Paths of the JSON fields that are shown in place of the value. */
  columns: string[];
  /** Buttons for a record that is open. */
  actions?: (record: TopicRecord) => ComponentChildren;
  onToggle?: (open: boolean) => void;
}

function Preview({ record, name = 'value' }: { record: TopicRecord; name?: 'key' | 'value' }) {
  const { text, base64, format, schema_id, error } = useMemo(() => partOf(record, name), [record]);
  const shown = base64 && !format ? hex(base64, 80) : visible(text?.slice(0, 400) ?? '');
  // The number 7 and the text 7 are different keys.
  const mark = error ? t('recNotDecoded') : format ? schema_id === undefined && format : base64 && t('recBinary');
  return (
    <span class={`record-cut of-${name}`} title={shown}>
      {mark && <span class="mark soft">{mark}</span>}
      {shown || <span class="muted">{text !== null ? '""' : name === 'key' ? unknown : t('recTombstone')}</span>}
    </span>
  );
}

/** A key or the value of a header, in full. */
function Exact({
  text,
  base64,
  format,
  error,
}: {
  text: string | null;
  base64?: string | null;
  format?: string;
  error?: string;
}) {
  if (text === null) return <span class="muted">null</span>;
  const binary = base64 && !format && (error || text.includes('\ufffd'));
  return (
    <>
      {binary && <span class="mark soft">{t('recBinary')}</span>}
      <LongText text={binary ? hex(base64) : text || '""'} max={400} />
    </>
  );
}

export function Opened({ listed, topic, actions }: { listed: TopicRecord } & Pick<Extras, 'topic' | 'actions'>) {
  const { value, error } = useAnswer(listed.cut ? placeOf(listed) : '', () =>
    wholeRecord(topic, listed, chosenFormats()),
  );
  const record = listed.cut ? value : listed;
  if (!record) return <div class="record-body">{error ? <Failure text={error} /> : <Waiting />}</div>;
  return (
    <div class="record-body">
      <RecordValue record={record} />
      <div>
        <div class="record-bar muted">{t('recKey') + readAs(record.key_decoded)}</div>
        <Failure text={visible(record.key_decoded?.error ?? '')} />
        <p class="record-text">
          <Exact {...partOf(record, 'key')} />
        </p>
        <div class="record-bar muted">{t(record.headers.length ? 'recHeaders' : 'recNoHeaders')}</div>
        {record.headers.map(([name, value], i) => (
          <p key={i} class="record-text">
            <bdi class="json-name">{visible(name)}</bdi>:{' '}
            <bdi>
              <Exact text={value} base64={record.headers_base64?.[i][1]} />
            </bdi>
          </p>
        ))}
        {actions && <div class="record-bar record-actions">{actions(record)}</div>}
      </div>
    </div>
  );
}

function Fields({ record, columns }: { record: TopicRecord; columns: string[] }) {
  const fields = useMemo(() => fieldsOf(record), [record]);
  if (!fields.size) return <Preview record={record} />;
  return (
    <span class="record-fields">
      {columns.map((path) => {
        const text = visible(fields.get(path) ?? (record.cut ? '…' : unknown));
        return (
          <span key={path} class="record-cut" title={text} data-label={visible(path)}>
            {text}
          </span>
        );
      })}
    </span>
  );
}

function Row({ record, topic, columns, actions, onToggle }: { record: TopicRecord } & Extras) {
  const [open, setOpen] = useState(false);
  const toggle = (now: boolean) => {
    setOpen(now);
    onToggle?.(now);
  };
  return (
    <details class="record" onToggle={(e) => toggle(e.currentTarget.open)}>
      <summary class="record-line">
        <span class="record-time">{record.timestamp < 0 ? unknown : localTime(record.timestamp)}</span>
        <span class="record-place">
          {record.partition} <span class="muted">/</span> {record.offset}
        </span>
        <Preview record={record} name="key" />
        {columns.length ? <Fields record={record} columns={columns} /> : <Preview record={record} />}
        <span class="record-count muted">{(record.cut?.headers ?? record.headers.length) || ''}</span>
      </summary>
      {open && <Opened listed={record} topic={topic} actions={actions} />}
    </details>
  );
}

/** Room for the longest key and its mark. It grows in steps, so that a live list stays calm. */
const keyWidth = (records: TopicRecord[]) =>
  4.5 *
    Math.ceil(
      records.reduce(
        (most, r) => Math.max(most, (r.key_decoded?.text ?? r.key ?? '').length + (r.key_decoded ? 7 : 0)),
        0,
      ) / 9,
    ) +
  'rem';

export const RecordList = ({
  records,
  children,
  ...extras
}: { records: TopicRecord[]; children?: ComponentChildren } & Extras) => (
  <div class="record-list" style={{ '--key-width': keyWidth(records) }}>
    <div class="record-line record-head">
      <span>{t('time')}</span>
      <span>{t('recPlace')}</span>
      <span>{t('recKey')}</span>
      <span class="record-fields">
        {extras.columns.length ? extras.columns.map((path) => <span key={path}>{visible(path)}</span>) : t('recValue')}
      </span>
      <span class="record-count">{t('recHeaders')}</span>
    </div>
    {records.map((record) => (
      <Row key={placeOf(record)} record={record} {...extras} />
    ))}
    {children}
  </div>
);
