import assert from 'node:assert/strict';
import { test } from 'node:test';
import { axisMs, outageSoFar, recoveryMs, statesOf, ticksOf, type Run } from '../../../web/ui/src/drills';

const run = {
  outcome: 'passed',
  hold_ms: 3000,
  throughput: { step_ms: 100, records: Array<number>(62).fill(240) },
  rounds: [
    { end_ms: 4000, healed_ms: 4300 },
    { end_ms: 6000, healed_ms: null },
  ],
  timeline: [
    { at_ms: 10, partition: 0, leader: 1, isr: [1, 2, 3] },
    { at_ms: 10, partition: 1, leader: 2, isr: [1, 2, 3] },
    { at_ms: 1100, partition: 0, leader: 2, isr: [2, 3] },
  ],
} as Run;

test('each state of a partition lasts until the next, and the last as long as the load', () => {
  assert.deepEqual(
    statesOf(run, 0).map((s) => [s.leader, s.until_ms, s.short]),
    [
      [1, 1100, false],
      [2, 6200, true],
    ],
  );
  assert.deepEqual(statesOf(run, 2), []);
});

test('recovery is known only for faults that the drill ended itself', () => {
  assert.equal(recoveryMs(run), 300);
  assert.equal(recoveryMs({ ...run, hold_ms: null }), null);
});

test('a wait that is going on counts as an outage, and one before the fault does not', () => {
  const standard = [
    { from_ms: 0, to_ms: 900, longest_ms: 900 },
    { from_ms: 990, to_ms: 1500, longest_ms: 510 },
  ];
  const running = { ...run, outcome: 'running', rounds: [{ begin_ms: 1000 }], stalls: { standard } } as Run;
  assert.equal(outageSoFar(running, 'standard'), 510);
  assert.equal(outageSoFar({ ...running, rounds: [] }, 'standard'), null);
});

test('the axis holds the whole load, and has a few ticks at any length', () => {
  assert.equal(axisMs(run), 6200);
  assert.equal(axisMs({ ...run, outcome: 'running' }), 10_000);
  for (const axis of [1000, 6200, 59_000, 3_600_000, 86_400_000]) {
    const ticks = ticksOf(axis);
    assert.ok(ticks.length >= 1 && ticks.length <= 8 && ticks.at(-1)! < axis, `${axis}: ${ticks.join()}`);
  }
});
