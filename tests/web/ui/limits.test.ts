import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GroupedRule } from '../../../web/ui/src/alerts';
import { hasLabels, rulesAbout, thresholdsOf } from '../../../web/ui/src/limits';

const rule = (name: string, compares?: string, more: Partial<GroupedRule> = {}): GroupedRule => ({
  type: 'alerting',
  name,
  query: `${compares} > 5`,
  health: 'ok',
  group: 'g',
  file: 'f',
  compares,
  ...more,
});

test('rules are found by the metric of a selector, or by the same expression', () => {
  const rules = [rule('A', 'up'), rule('B', 'up{job="api"}'), rule('C', 'rate(up[5m])'), rule('D')];
  const names = (expr: string) => rulesAbout(rules, expr).map((r) => r.name);
  assert.deepEqual(names('up{job="web"}'), ['A', 'B']);
  assert.deepEqual(names('rate(up[5m]) '), ['C']);
  assert.deepEqual(names('rate(up[5m]) > 5'), ['C']);
  assert.deepEqual(names('last_over_time(up[1h5s])'), ['A', 'B']);
  assert.deepEqual(names('{"up", job="web"}'), ['A', 'B']);
  assert.deepEqual(names('down'), []);
});

test('only comparisons with a number are lines', () => {
  const high = rule('High', 'x', { sign: '>', threshold: 5, labels: { severity: 'critical' } });
  assert.deepEqual(thresholdsOf([high, rule('Odd', 'x')]), [{ name: 'High >', level: 'crit', value: 5 }]);
});

test('the metric of a series does not count among its labels', () => {
  assert.ok(hasLabels({ job: 'api', zone: 'a' }, { __name__: 'up', job: 'api' }));
  assert.ok(!hasLabels({ job: 'api' }, { job: 'web' }));
});
