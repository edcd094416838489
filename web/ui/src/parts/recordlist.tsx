// Records, one to a line; a line opens to show all of its record.
import type { ComponentChildren } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { unknown } from '../fmt';
import { fieldsOf, hex, localTime, placeOf, visible, type TopicRecord } from '../records';
import { t } from '../strings';
import { LongText, RecordValue } from './recordvalue';
import { useAnswer } from '../poll';
import { wholeRecord } from '../recordsearch';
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

function Preview({ text, base64, none, kind }: { text: string | null; base64?: string; none: string; kind: string }) {
  const shown = base64 ? hex(base64, 80) : visible(text?.slice(0, 400) ?? '');
  return (
    <span class={`record-cut ${kind}`} title={shown}>
      {base64 && <span class="mark soft">{t('recBinary')}</span>}
      {shown || <span class="muted">{text === null ? none : '""'}</span>}
    </span>
  );
}

const ValuePreview = ({ record }: { record: TopicRecord }) => (
  <Preview kind="of-value" text={record.value} base64={record.value_base64} none={t('recTombstone')} />
);

/** A key or the value of a header, in full. */
function Exact({ text, base64 }: { text: string | null; base64?: string | null }) {
  if (text === null) return <span class="muted">null</span>;
  const binary = base64 && text.includes('\ufffd');
  return (
    <>
      {binary && <span class="mark soft">{t('recBinary')}</span>}
      <LongText text={binary ? hex(base64) : text || '""'} max={400} />
    </>
  );
}

function Opened({ listed, topic, actions }: { listed: TopicRecord } & Pick<Extras, 'topic' | 'actions'>) {
  const { value, error } = useAnswer(listed.cut ? placeOf(listed) : '', () => wholeRecord(topic, listed));
  const record = listed.cut ? value : listed;
  if (!record) return <div class="record-body">{error ? <Failure text={error} /> : <Waiting />}</div>;
  return (
    <div class="record-body">
      <RecordValue record={record} />
      <div>
        <div class="record-bar muted">{t('recKey')}</div>
        <p class="record-text">
          <Exact text={record.key} base64={record.key_base64} />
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
  if (!fields.size) return <ValuePreview record={record} />;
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
        <Preview kind="of-key" text={record.key} base64={record.key_base64} none={unknown} />
        {columns.length ? <Fields record={record} columns={columns} /> : <ValuePreview record={record} />}
        <span class="record-count muted">{(record.cut?.headers ?? record.headers.length) || ''}</span>
      </summary>
      {open && <Opened listed={record} topic={topic} actions={actions} />}
    </details>
  );
}

export const RecordList = ({
  records,
  children,
  ...extras
}: { records: TopicRecord[]; children?: ComponentChildren } & Extras) => (
  <div class="record-list">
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
