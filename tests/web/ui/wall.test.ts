import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TableSeries } from '../../../web/ui/src/frame';
import type { JobView } from '../../../web/ui/src/types';
import { stylesOf } from '../../../web/ui/src/linestyles';
import { admitRow, ranked } from '../../../web/ui/src/wall';

const now = 1_000_000_000;

/** The jobs were created in the order of their names. */
function order(...jobs: [name: string, ageMs: number, windowMs: number, state?: string][]) {
  const tables = jobs.map(([job, age, window]) => ({
    schema: { job, table: job, metrics: ['n'] },
    keys: new Map([['k', { rows: [{ start: now - age - window, end: now - age }] }]]),
    newestEnd: now - age,
  })) as unknown as TableSeries[];
  const jobOf = ({ schema: { job } }: TableSeries) =>
    ({ created_ms: job.charCodeAt(0), state: jobs.find(([name]) => name === job)![3] ?? 'running' }) as JobView;
  return ranked(tables, jobOf, now)
    .map((table) => table.schema.job)
    .join('');
}

test('the wall prefers fresh results to an older job', () => {
  assert.equal(order(['a', 86_400_000, 60_000], ['b', 3000, 5000]), 'ba');
  assert.equal(order(['a', 1000, 5000, 'paused'], ['b', 3000, 5000]), 'ba');
});

test('a later job does not take the wall from one that is fresh for the size of its windows', () => {
  assert.equal(order(['b', 1000, 5000], ['a', 150_000, 60_000]), 'ab');
  assert.equal(order(['b', 1000, 5000], ['a', 45_000, 0]), 'ab');
});

test('when all jobs are silent, the wall stays with the newest results', () => {
  assert.equal(order(['a', 86_400_000, 60_000], ['b', 90_000, 5000]), 'ba');
});

test('a window with a wrong time does not keep the wall in the future', () => {
  const year = 365 * 86_400_000;
  const newestAfter = (...starts: number[]) => {
    const table = { keys: new Map(), newestEnd: -Infinity } as TableSeries;
    for (const start of starts)
      if (admitRow(table, { start: now + start, end: now + start + 2000 }, now))
        table.keys.set(String(start), { label: '', rows: [] });
    return [table.newestEnd - now, [...table.keys.keys()].map(Number)];
  };
  assert.deepEqual(newestAfter(-9000, year, -4000), [-2000, [-9000, -4000]]);
  assert.deepEqual(newestAfter(year, -4000, -9000), [-2000, [-4000, -9000]]);
  assert.deepEqual(newestAfter(-4000, 300_000), [-2000, [-4000]]);
  assert.deepEqual(newestAfter(year), [year + 2000, [year]], 'a table without other rows shows these');
  assert.deepEqual(newestAfter(-4000, 5000), [7000, [-4000, 5000]], 'clocks differ a little');
});

test('a name has the same style in all charts, and the lines of one chart differ', () => {
  assert.deepEqual(stylesOf(['cart', 'new', 'web'], ['api', 'cart', 'web']), [1, 3, 2]);
  assert.deepEqual(stylesOf(['login · web'], ['api · login', 'web · login']), [1]);
  assert.deepEqual(stylesOf(['0', 'a'], [...'abcdefgh']), [1, 0]);
});
