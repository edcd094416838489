// The lines of a log, with their time, level and message in columns. A line opens to show those around it.
import type { ComponentChildren } from 'preact';
import { useMemo, useRef, useState } from 'preact/hooks';
import { plain, unknown } from '../fmt';
import { piecesOf, restOf, shownCharsMax, shownOf, timeOf, toneOf, type Line } from '../log';
import { fieldsOfLine, textOf } from '../loglines';
import { useAnswer } from '../poll';
import { localTime, placeOf, visible, type TopicRecord } from '../records';
import { recordsPath } from '../recordsearch';
import { request } from '../request';
import { t } from '../strings';
import { Waiting } from './bits';
import { Failure } from './forms';

/** The records of a window also have these. */
export type LogRecord = TopicRecord & { event_time_ms?: number; late?: true; ranked_value?: number | string | null };

interface Props {
  topic: string;
  records: LogRecord[];
  /** By the text of a record. */
  lines: Map<string, Line | undefined>;
  /** The fields that get a column. */
  columns: string[];
  marker?: RegExp;
  /** The title of the column of `ranked_value`, if there is one. */
  rankedBy?: string;
  /** Parameters for reading the lines around a record. */
  reading?: Record<string, string>;
  /** What an open line shows of its record. */
  body: (record: TopicRecord) => ComponentChildren;
  onToggle?: (open: boolean) => void;
}

const [linesBefore, linesAfter, linesMore, linesMax] = [5, 15, 25, 200];

const Marked = ({ text, marker }: { text: string; marker?: RegExp }) => (
  <>{piecesOf(text, marker).map((piece, i) => (i % 2 ? <mark key={i}>{visible(piece)}</mark> : visible(piece)))}</>
);

/** Scrolls a line to the middle of its list, once that is drawn. */
function centre(line: HTMLElement | null) {
  if (line)
    queueMicrotask(() => line.parentElement!.scrollTo(0, line.offsetTop - line.parentElement!.clientHeight / 2));
}

/** The lines before and after a record in its partition, as they were written. */
function Around({ topic, record, marker, reading }: Props & { record: TopicRecord }) {
  const [before, setBefore] = useState(linesBefore);
  const [after, setAfter] = useState(linesAfter);
  const from = Math.max(0, record.offset - before);
  const to = record.offset + after + 1;
  const place = { partition: `${record.partition}`, from: `${from}`, to: `${to}`, limit: `${to - from}` };
  const path = recordsPath(topic, { ...reading, ...place, preview: `${4 * shownCharsMax}` });
  const { value, error } = useAnswer(path, () => request<{ records: TopicRecord[] }>(path));
  // The lines stay while more are read.
  const kept = useRef(value);
  const records = (kept.current = value ?? kept.current)?.records;
  if (!records) return error ? <Failure text={error} /> : <Waiting />;
  // The last offset may be the marker of a transaction.
  const isAtEnd = !!value && (records.at(-1)?.offset ?? 0) < to - 2;
  const more = (label: string, count: number, set: (count: number) => void) =>
    count < linesMax && (
      <button class="quiet" onClick={() => set(count + linesMore)}>
        {label}
      </button>
    );
  return (
    <section class="log-around">
      <div class="record-bar">
        <span class="muted grow">{t('logAround')}</span>
        {from > 0 && more(t('logEarlier'), before, setBefore)}
        {!isAtEnd && more(t('logLater'), after, setAfter)}
      </div>
      <Failure text={error ?? ''} />
      <ol tabIndex={0} aria-label={t('logAround')}>
        {records.map((other) => (
          <li key={other.offset} {...(other.offset === record.offset && { 'aria-current': true, ref: centre })}>
            <Marked text={textOf(other)} marker={marker} />
          </li>
        ))}
      </ol>
    </section>
  );
}

function Row(props: Props & { record: LogRecord; hasLevels: boolean }) {
  const { record, columns, marker, rankedBy, hasLevels } = props;
  const line = props.lines.get(textOf(record));
  const [open, setOpen] = useState(false);
  const toggle = () => {
    if (getSelection()?.type === 'Range') return; // somebody copies a part of the line
    setOpen(!open);
    props.onToggle?.(!open);
  };
  const fields = useMemo(() => fieldsOfLine(record, line), [record, line]);
  const { message, elsewhere } = shownOf(textOf(record), line, fields, columns, marker);
  // In JSON, the message is often the least of it, as in "handled request".
  const isJson = !!line && message !== textOf(record) && textOf(record).startsWith('{');
  const rest = elsewhere ? elsewhere.join('=') : isJson && restOf(line, fields, columns);
  const time = record.event_time_ms ?? timeOf(record, line);
  const isOwn = record.event_time_ms !== undefined || typeof line?.time_ms === 'number';
  // The node cannot read a date whose day and month could be swapped.
  const unread = !isOwn && line?.time;
  const [day, clock] = unread ? ['', visible(unread.slice(0, 40))] : localTime(time).split(' ');
  const rank = record.ranked_value;
  return (
    <>
      <tr class={`log-line ${open ? 'open' : ''}`} onClick={toggle}>
        {rankedBy && (
          <td class="n sought" title={String(rank)}>
            {plain(rank === null ? rank : Number(rank))}
          </td>
        )}
        <td class="log-time">
          {/* For the keyboard. Its click reaches the row. */}
          <button aria-expanded={open} {...(!isOwn && !unread && { class: 'written', title: t('logWritten') })}>
            <span class="muted">{day}</span> {clock}
          </button>
          {record.late && <span class="mark soft">{t('windowLateMark')}</span>}
        </td>
        {hasLevels && (
          <td class={`log-level ${toneOf(line?.level ?? '')}`}>
            <Marked text={line?.level.slice(0, 12) ?? ''} marker={marker} />
          </td>
        )}
        {columns.map((name) => (
          <td key={name} class="log-field" data-label={visible(name)}>
            <span>
              <Marked text={fields.get(name) ?? unknown} marker={marker} />
            </span>
          </td>
        ))}
        <td class="log-message">
          <Marked text={message} marker={marker} />
          {rest && (
            <span class="muted">
              {'  '}
              <Marked text={rest} marker={marker} />
            </span>
          )}
        </td>
      </tr>
      {open && (
        <tr class="log-opened">
          <td colSpan={2 + +!!rankedBy + +hasLevels + columns.length}>
            <div>
              <Around {...props} />
              {props.body(record)}
            </div>
          </td>
        </tr>
      )}
    </>
  );
}

export function LogTable(props: Props) {
  const { records, lines, columns, rankedBy } = props;
  const hasLevels = [...lines.values()].some((line) => line?.level);
  return (
    <table class="log">
      <thead>
        <tr>
          {rankedBy && <th class="n">{rankedBy}</th>}
          <th>{t('time')}</th>
          {hasLevels && <th>{t('logLevel')}</th>}
          {columns.map((name) => (
            <th key={name}>{visible(name)}</th>
          ))}
          <th>{t('logMessage')}</th>
        </tr>
      </thead>
      <tbody>
        {records.map((record) => (
          <Row key={`${placeOf(record)}/${record.event_time_ms}`} {...{ ...props, record, hasLevels }} />
        ))}
      </tbody>
    </table>
  );
}
