import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PastRow } from '../../../web/ui/src/frame';
import { rowOfKey, windowsOf } from '../../../web/ui/src/standout';

const metrics = ['records', 'throughput', 'errors', 'error_rate'];
const day = 86_400_000;

/** A day of windows of 10 s, as the node adds them up. With over `stepsMax` steps, it has no room for the key. */
const reader =
  (stepsMax = 2000) =>
  async (from: number, to: number, step: number) => {
    const rows = new Map<number, PastRow>();
    for (let end = 10_000; end <= day; end += 10_000) {
      if (end <= from || end > to) continue;
      const own = end === 50_010_000 ? [90, 9, 30, 1 / 3] : end === 20_000 ? [1, 0.1, 1, 1] : [50, 5, 0, 0];
      const place = Math.floor((end - from - 1) / step);
      const before = rows.get(place);
      const max = own.map((v, m) => Math.max(v, Number(before?.max[m] ?? 0)));
      const windows = (before?.windows ?? 0) + 1;
      rows.set(place, { key: ['a'], start_ms: end - 10_000, end_ms: end, windows, mean: own, max });
    }
    const fits = (to - from) / step <= stepsMax;
    return { keys: ['host'], metrics, rows: fits ? [...rows.values()] : [], caveats: fits ? [] : ['keys'] };
  };
const point = { job: 'm', table: 'm', column: 'error_rate', key: { host: 'a' }, from: 0, end: day };

test('a point of many windows leads to the one with the most errors', async () => {
  const { listed, highest } = await windowsOf(point, reader());
  assert.deepEqual([listed.length, highest?.end_ms, highest?.windows], [200, 50_010_000, 1]);
});

test('it does so among more keys than fit into fine steps', async () => {
  assert.equal((await windowsOf(point, reader(10))).highest?.end_ms, 50_010_000);
});

test('NULL stands for an empty key only if no row has NULL', () => {
  const rows = ['a', '', 'NULL'].map((host) => ({ key: [host] }) as PastRow);
  assert.equal(rowOfKey(['host'], rows, { host: 'NULL' }), rows[2]);
  assert.equal(rowOfKey(['host'], rows.slice(0, 2), { host: 'NULL' }), rows[1]);
});

test('a key without rows has no window', async () => {
  assert.deepEqual(await windowsOf({ ...point, key: { host: 'b' } }, reader()), { listed: [], highest: undefined });
});
