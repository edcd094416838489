import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rangeMs, readNarrowed, stepOf } from '../../../web/ui/src/ranges';

test('ranges are written as in PromQL', () => {
  assert.deepEqual(['90s', '1h30m', '1500ms', '30d'].map(rangeMs), [90_000, 5_400_000, 1500, 2_592_000_000]);
  assert.deepEqual(['', '5', 'm', '-5m', '1x'].map(rangeMs), [0, 0, 0, 0, 0]);
  assert.equal(rangeMs('999999999999999999999y'), rangeMs('all'));
});

test('no range has more than 240 steps', () => {
  for (let span = 1; span < rangeMs('all'); span *= 1.7) assert.ok(span / stepOf(span) <= 240, String(span));
});

test('values that fill little of a range are read again, and none is lost', async () => {
  const to = 1.8e12;
  for (const age of [0, 90_000, rangeMs('2h'), rangeMs('6d')]) {
    const froms: number[] = [];
    const { step } = await readNarrowed(to - rangeMs('7d'), to, async (from, step) => {
      froms.push(from);
      return [null, Math.min(to, Math.ceil((to - age) / step) * step)];
    });
    assert.ok(froms.length <= 3 && froms.at(-1)! < to - age, `${age}: ${froms}`);
    assert.ok(step <= Math.max(1000, 3 * stepOf(age)), `${age}: ${step}`);
  }
});
