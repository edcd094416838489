// The input records of one row of a job: those behind a column, all that were counted, and those that were dropped.
import type { ComponentChildren } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { int } from '../fmt';
import type { PastRow } from '../frame';
import { layoutOf, type Layout } from '../layouts';
import { fieldsOfLine, textOf, useLines } from '../loglines';
import { askJob, caveatText, type Results } from '../past';
import { useAnswer } from '../poll';
import type { TopicRecord } from '../records';
import { api } from '../request';
import { t } from '../strings';
import { keyParameters, type Sought } from '../windowlink';
import { Prose, Waiting } from './bits';
import { Failure } from './forms';
import { LogTable } from './log';
import { ColumnChoice } from './recordcolumns';
import { RecordValue } from './recordvalue';

interface Found {
  count: number;
  records: {
    partition: number;
    offset: number;
    event_time_ms: number;
    value: string;
    late?: true;
    /** A long integer comes as text. */
    ranked_value?: number | string | null;
  }[];
  filter?: 'none' | 'condition' | 'late';
  order?: 'earliest' | 'largest' | 'smallest';
}
/** The response of GET /v1/jobs/NAME/window. */
interface Searched {
  topic: string;
  counted: Found;
  late: Found;
  selected?: Found;
  counts_late?: true;
  caveats: string[];
}

function Records(props: { title: string; found: Found; topic: string; children?: ComponentChildren }) {
  const { title, topic, found } = props;
  const { count, order = 'earliest' } = found;
  const records = useMemo(
    () => found.records.map((record) => ({ ...record, timestamp: record.event_time_ms, key: null, headers: [] })),
    [found],
  );
  const { lines } = useLines(topic, records);
  const [choosing, setChoosing] = useState(false);
  const [columns, setColumns] = useState<string[]>([]);
  const body = (record: TopicRecord) => {
    const { partition, offset } = record;
    return (
      <>
        <RecordValue record={record} />
        <a href={api`/topics/${topic}?partition=${partition}&from=${offset}&to=${offset + 1}`}>
          {t('recPlace')}: {partition} / {offset}
        </a>
      </>
    );
  };
  const ranked = order !== 'earliest';
  const cut = count > records.length;
  const note = cut ? t(`windowFirst_${order}`, { n: records.length }) : ranked && t(`windowOrder_${order}`);
  return (
    <section>
      <header>
        <h3>
          {title} <small>{note}</small>
        </h3>
        {count > 0 && (
          <button class="quiet" aria-expanded={choosing} onClick={() => setChoosing(!choosing)}>
            {t('recColumns')}
          </button>
        )}
        {props.children}
      </header>
      {choosing && (
        <ColumnChoice
          fields={records.map((record) => fieldsOfLine(record, lines.get(textOf(record))))}
          chosen={columns}
          onChange={setColumns}
        />
      )}
      {count > 0 && (
        <div class="scroll found" tabIndex={0} role="group" aria-label={title}>
          <LogTable {...{ topic, records, lines, columns, body }} rankedBy={ranked ? t('windowValue') : undefined} />
        </div>
      )}
      {records.some((r) => r.late) && <p class="muted">{t('windowLateWhy')}</p>}
    </section>
  );
}

/** These say how closely the search has followed the job. They are no reason for alarm. */
const isOfLateness = (caveat: string) => caveat === 'clock' || caveat === 'lateness';

/** What the records behind a column are called. */
function nameOf({ filter }: Found, column: string, layout: Layout) {
  if (filter === 'late') return t('windowLateCounted');
  if (filter === 'none') return t('windowValued');
  return column === layout.errors || column === layout.error_rate ? t('windowFailed') : t('windowOfColumn', { column });
}

/** `sought` has a start. `row` is the job's row among the `results`, if they are known. */
export function WindowRecords({ sought, results, row }: { sought: Sought; results?: Results; row?: PastRow }) {
  const { column, key, start, end } = sought;
  const [all, setAll] = useState(false);
  const query = { start_ms: start!, end_ms: end, ...(column && { column }), ...keyParameters(key) };
  const { value, error } = useAnswer(JSON.stringify(query), () => askJob<Searched>(sought, 'window', query));
  if (!value) return error ? <Failure text={t('windowNoRecords', { why: error })} /> : <Waiting />;
  const { topic, counted, late, selected } = value;
  const layout = results ? layoutOf(results) : {};
  // The job's own count shows whether the search has followed it closely enough.
  const agrees = row?.mean[results!.metrics.indexOf(layout.count!)] === counted.count;
  const caveats = value.caveats.filter((caveat) => !isOfLateness(caveat) || !agrees);
  const values = Object.values(key);
  const of = values.length && !caveats.includes('time_only') ? ` (${values.join(' · ')})` : '';
  const selects = selected && (selected.filter !== 'none' || selected.order !== 'earliest') ? selected : undefined;
  const found = selects && !all ? selects : counted;
  const title =
    found === counted || (found.filter === 'none' && found.count === counted.count)
      ? `${t('windowInput')}${of}: ${int(counted.count)}`
      : `${nameOf(found, column, layout)}${of}: ${t('windowShare', { n: int(found.count), all: int(counted.count) })}`;
  return (
    <>
      {caveats.length > 0 && (
        <p class={caveats.every(isOfLateness) ? 'muted' : 'notice'}>
          <Prose text={caveats.map(caveatText).join(' ')} />
        </p>
      )}
      <Records {...{ title, found, topic }}>
        {selects && (
          <div class="segments" role="group" aria-label={t('records')}>
            <button aria-pressed={!all} onClick={() => setAll(false)}>
              {selects.filter === 'none' ? t('windowByValue') : nameOf(selects, column, layout)}
            </button>
            <button aria-pressed={all} onClick={() => setAll(true)}>
              {t('windowAll')}
            </button>
          </div>
        )}
      </Records>
      {(late.count > 0 || !value.counts_late) && (
        <Records title={`${t('windowLate')}${of}: ${int(late.count)}`} found={late} topic={topic} />
      )}
      <a href={api`/topics/${topic}?from=${`@${start}`}&to=${`@${end}`}`}>{t('windowTopic', { topic })}</a>
    </>
  );
}
