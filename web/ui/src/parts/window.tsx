// What lies behind a point of a job's chart: the rows of its window, and the records that were counted or came late.
import { useState } from 'preact/hooks';
import { clock, int, moment, plain } from '../fmt';
import type { SeriesTable } from '../live';
import { askJob, caveatText, type Results } from '../past';
import { useAnswer } from '../poll';
import { api } from '../request';
import { t } from '../strings';
import { Prose, Waiting } from './bits';
import { Dialog, Failure, Field } from './forms';

/** It stands for the windows of one key that end in (from, to]. */
export interface Point {
  table: SeriesTable;
  key: string[];
  metric: number;
  from: number;
  to: number;
}
interface Found {
  count: number;
  records: { partition: number; offset: number; event_time_ms: number; value: string }[];
}
const rowsMax = 100;
const same = (a: string[], b: string[]) => a.every((value, i) => value === b[i]);
const fine = (ms: number) => `${clock(ms)}.${String(new Date(ms).getMilliseconds()).padStart(3, '0')}`;

function Records({ title, found, topic }: { title: string; found: Found; topic: string }) {
  const { count, records } = found;
  return (
    <section>
      <h3>
        {title}: {int(count)} {count > records.length && <small>{t('windowFirst', { n: records.length })}</small>}
      </h3>
      {count > 0 && (
        <div class="scroll" tabIndex={0} role="group" aria-label={title}>
          <table>
            <thead>
              <tr>
                <th>{t('windowEventTime')}</th>
                <th>{t('windowPlace')}</th>
                <th>{t('windowValue')}</th>
              </tr>
            </thead>
            <tbody>
              {records.map(({ partition, offset, event_time_ms, value }) => (
                <tr key={`${partition}/${offset}/${event_time_ms}`}>
                  <td>{fine(event_time_ms)}</td>
                  <td>
                    <a href={api`/topics/${topic}?partition=${partition}&from=${offset}&to=${offset + 1}`}>
                      {partition} / {offset}
                    </a>
                  </td>
                  <td>
                    <code>{value}</code>
                  </td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
    </section>
  );
}

function Behind({ table, values, start, end }: { table: SeriesTable; values: string[]; start: number; end: number }) {
  const query = {
    start_ms: start,
    end_ms: end,
    ...Object.fromEntries(table.keys.map((k, i) => [`key.${k}`, values[i]])),
  };
  const { value, error } = useAnswer(JSON.stringify(query), () =>
    askJob<{ topic: string; counted: Found; late: Found; caveats: string[] }>(table, 'window', query),
  );
  if (!value) return error ? <Failure text={t('windowNoRecords', { why: error })} /> : <Waiting />;
  const { topic, counted, late, caveats } = value;
  const of = values.length && !caveats.includes('time_only') ? ` (${values.join(' · ')})` : '';
  return (
    <>
      {caveats.length > 0 && (
        <p class="notice">
          <Prose text={caveats.map(caveatText).join(' ')} />
        </p>
      )}
      <Records title={t('windowLate') + of} found={late} topic={topic} />
      <Records title={t('windowInput') + of} found={counted} topic={topic} />
      <a href={api`/topics/${topic}?from=${`@${start}`}&to=${`@${end}`}`}>{t('windowTopic', { topic })}</a>
    </>
  );
}

function Window({ point: { table, key }, end }: { point: Point; end: number }) {
  const [chosen, choose] = useState(key);
  const { value, error } = useAnswer(String(end), () =>
    askJob<Results>(table, 'results', { from_ms: end - 1, to_ms: end }),
  );
  if (!value) return error ? <Failure text={error} /> : <Waiting />;
  const rows = [...value.rows].sort((a, b) => +same(b.key, key) - +same(a.key, key)).slice(0, rowsMax);
  const row = rows.find((r) => same(r.key, chosen)) ?? rows[0];
  if (!row) return <p class="notice">{[t('windowGone'), ...value.caveats.map(caveatText)].join(' ')}</p>;
  return (
    <>
      <section>
        <h3>
          {t('windowRows', { from: moment(row.start_ms), to: moment(end) })}{' '}
          {value.rows.length > rowsMax && <small>{t('panelFirstRows', { n: rowsMax })}</small>}
        </h3>
        <div class="scroll" tabIndex={0} role="group" aria-label={t('rows')}>
          <table>
            <thead>
              <tr>
                {table.keys.length > 0 && <th>{table.keys.join(' · ')}</th>}
                {table.metrics.map((name) => (
                  <th key={name} class="n">
                    {name}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {rows.map((r) => (
                <tr key={JSON.stringify(r.key)} class={r === row ? 'chosen' : ''}>
                  {table.keys.length > 0 && (
                    <td>
                      <label class="check">
                        <input type="radio" name="key" checked={r === row} onChange={() => choose(r.key)} />
                        {r.key.join(' · ') || '""'}
                      </label>
                    </td>
                  )}
                  {r.mean.map((v, m) => (
                    <td key={m} class="n" title={String(v)}>
                      {plain(v === null ? v : Number(v))}
                    </td>
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      </section>
      <Behind table={table} values={row.key} start={row.start_ms} end={end} />
    </>
  );
}

export function WindowDialog({ point, onClose }: { point: Point; onClose: () => void }) {
  const { table, key, metric, from, to } = point;
  const { value, error } = useAnswer('windows', () => askJob<Results>(table, 'results', { from_ms: from, to_ms: to }));
  const [chosen, choose] = useState<number>();
  const windows = value?.rows.filter((r) => same(r.key, key)) ?? [];
  const count = windows.reduce((sum, r) => sum + r.windows, 0);
  // Among several windows, the user is most likely looking for the one that stands out.
  const highest = [...windows].sort((a, b) => Number(b.mean[metric]) - Number(a.mean[metric]))[0];
  const end = chosen ?? highest?.end_ms ?? to;
  return (
    <Dialog wide title={t('windowTitle', { table: table.table })} onClose={onClose}>
      <div class="form behind">
        {count > 1 && (
          <Field
            label={t('windowSeveral', { n: int(count) })}
            hint={count > windows.length ? t('windowZoomIn') : undefined}
          >
            <select value={end} onChange={(e) => choose(+e.currentTarget.value)}>
              {windows.map((r) => (
                <option key={r.end_ms} value={r.end_ms}>
                  {moment(r.start_ms)} – {clock(r.end_ms)}
                </option>
              ))}
            </select>
          </Field>
        )}
        {value ? <Window point={point} end={end} /> : error ? <Failure text={error} /> : <Waiting />}
        <div class="form-end">
          <button class="control" onClick={onClose}>
            {t('close')}
          </button>
        </div>
      </div>
    </Dialog>
  );
}
