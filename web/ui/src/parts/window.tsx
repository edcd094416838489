// What lies behind a point of a job's chart: the windows that it stands for, and the rows of one of them.
import { useState } from 'preact/hooks';
import { amount, int, pct, period } from '../fmt';
import type { PastRow } from '../frame';
import { layoutOf } from '../layouts';
import { useMeasure } from '../measure';
import { askJob, caveatText, type Results } from '../past';
import { useAnswer } from '../poll';
import { highestFirst, rowOfKey, windowsOf } from '../standout';
import { channel } from '../store';
import { t } from '../strings';
import type { JobView } from '../types';
import type { Sought } from '../windowlink';
import { Waiting } from './bits';
import { Failure, Field } from './forms';
import { WindowRecords } from './windowrecords';

const rowsMax = 100;

interface RowsProps {
  results: Results;
  rows: PastRow[];
  chosen?: PastRow;
  column: string;
  /** That of a monitor's value. */
  unit?: string;
  choose: (row: PastRow) => void;
}

function Rows({ results, rows, chosen, column, unit, choose }: RowsProps) {
  const { keys, metrics } = results;
  const { error_rate, sum, avg, p95, max } = layoutOf(results);
  const textOf = (name: string, v: number | null) =>
    name === error_rate ? pct(v) : amount(v, [sum, avg, p95, max].includes(name) ? unit : '');
  const { start_ms, end_ms } = chosen ?? rows[0];
  const classOf = (name: string) => (name === column ? 'n sought' : 'n');
  return (
    <section>
      <h3>
        {t('windowRows', { period: period(start_ms, end_ms) })}{' '}
        {rows.length > rowsMax && <small>{t('panelFirstRows', { n: rowsMax })}</small>}
      </h3>
      <div class="scroll rows" tabIndex={0} role="group" aria-label={t('rows')}>
        <table>
          <thead>
            <tr>
              {keys.length > 0 && <th>{keys.join(' · ')}</th>}
              {metrics.map((name) => (
                <th key={name} class={classOf(name)}>
                  {name}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.slice(0, rowsMax).map((r) => (
              <tr key={JSON.stringify(r.key)} class={r === chosen ? 'chosen' : ''}>
                {keys.length > 0 && (
                  <td>
                    <label class="check">
                      <input type="radio" name="key" checked={r === chosen} onChange={() => choose(r)} />
                      {r.key.join(' · ') || '""'}
                    </label>
                  </td>
                )}
                {r.mean.map((v, m) => (
                  <td key={m} class={classOf(metrics[m])} title={String(v)}>
                    {textOf(metrics[m], v === null ? v : Number(v))}
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </section>
  );
}

function Window({ sought }: { sought: Sought }) {
  const { end, column } = sought;
  const [key, setKey] = useState(sought.key);
  const { value: results, error } = useAnswer(String(end), () =>
    askJob<Results>(sought, 'results', { from_ms: end - 1, to_ms: end }),
  );
  const unit = useMeasure(channel('jobs').get<JobView>(`job/${sought.job}`))?.unit;
  if (!results && !error) return <Waiting />;
  // A link names its window, so its records do not depend on the rows, which the user may not be allowed to read.
  const unlisted = sought.start !== undefined && <WindowRecords sought={sought} />;
  if (!results) return unlisted || <Failure text={error!} />;
  const ranked = highestFirst(results, column);
  const first = rowOfKey(results.keys, ranked, sought.key);
  const rows = first ? [first, ...ranked.filter((r) => r !== first)] : ranked;
  const row = rowOfKey(results.keys, rows, key);
  const keyOf = (r: PastRow) => Object.fromEntries(results.keys.map((name, k) => [name, r.key[k]]));
  return (
    <>
      {!row && <p class="notice">{[t('windowGone'), ...results.caveats.map(caveatText)].join(' ')}</p>}
      {rows.length > 0 && <Rows {...{ results, rows, column, unit }} chosen={row} choose={(r) => setKey(keyOf(r))} />}
      {row ? (
        <WindowRecords sought={{ ...sought, key: keyOf(row), start: row.start_ms }} results={results} row={row} />
      ) : (
        unlisted
      )}
    </>
  );
}

export function Windows({ sought }: { sought: Sought }) {
  const single = sought.from === undefined;
  const { value, error } = useAnswer(single ? '' : 'windows', () =>
    windowsOf(sought, (from_ms, to_ms, step_ms) => askJob<Results>(sought, 'results', { from_ms, to_ms, step_ms })),
  );
  const [chosen, choose] = useState<number>();
  if (single) return <Window sought={sought} />;
  if (!value) return error ? <Failure text={error} /> : <Waiting />;
  const count = value.listed.reduce((sum, r) => sum + r.windows, 0);
  const { highest } = value;
  const offered = [...value.listed.filter((r) => r.end_ms !== highest?.end_ms), ...(highest ? [highest] : [])];
  const end = chosen ?? highest?.end_ms ?? sought.end;
  return (
    <>
      {count > 1 && (
        <Field
          label={t('windowSeveral', { n: int(count) })}
          hint={count > offered.length ? t('windowZoomIn') : undefined}
        >
          <select value={end} onChange={(e) => choose(+e.currentTarget.value)}>
            {offered
              .sort((a, b) => a.end_ms - b.end_ms)
              .map((r) => (
                <option key={r.end_ms} value={r.end_ms}>
                  {period(r.start_ms, r.end_ms)}
                </option>
              ))}
          </select>
        </Field>
      )}
      <Window sought={{ ...sought, end }} />
    </>
  );
}
