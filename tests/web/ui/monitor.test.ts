import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SeriesTable } from '../../../web/ui/src/live';
import { lineName, metricOf, newestOf, selectorOf } from '../../../web/ui/src/metrics';
import { keyFields, usualError, type TopicField } from '../../../web/ui/src/monitor';
import { comparison, fileNameOf, ruleNameOf, summaryParts } from '../../../web/ui/src/newrule';
import type { JobView } from '../../../web/ui/src/types';

const field = (name: string, kind: TopicField['kind'], distinct = 3, example = '') => ({
  name,
  kind,
  distinct,
  example,
});

test('fields whose values repeat are offered as keys, the most useful first', () => {
  const fields = [
    field('env', 'text', 1),
    field('status', 'number'),
    field('id', 'text', 900),
    field('at', 'time'),
    field('host', 'text'),
  ];
  assert.deepEqual(
    keyFields({ fields, sampled: 1000 }).map((f) => f.name),
    ['host', 'status', 'env'],
  );
});

test('an error condition is suggested only for fields that look like a status', () => {
  assert.equal(
    usualError([field('level', 'text'), field('res.statusCode', 'number', 3, '200')]),
    '`res.statusCode` >= 500',
  );
  assert.match(usualError([field('level', 'text')]), /^LOWER\(level\) IN/);
  assert.equal(usualError([field('zip_code', 'number', 3, '10115'), field('level', 'number')]), '');
});

test('a threshold is compared with the whole expression', () => {
  const above = (expr: string, threshold = '5', percent = false) =>
    comparison({ expr, percent }, { sign: '>', threshold });
  assert.equal(above('rate(x{a!="or", b=~"<"}[1m]) * 2'), 'rate(x{a!="or", b=~"<"}[1m]) * 2 > 5');
  assert.equal(above('a or b'), '(a or b) > 5');
  assert.equal(above('a # why'), '(a # why\n) > 5');
  assert.equal(above('share', '0.7', true), 'share > 0.007');
});

test('a rule is named after its metric, and gets a file that no other rule has', () => {
  assert.equal(
    ruleNameOf('histogram_quantile(0.99, sum by (le) (rate(took_bucket{a="b"}[1m])))', '>'),
    'took_bucket_high',
  );
  assert.equal(ruleNameOf('{"温度_avg"}', '<'), '温度_avg_low');
  assert.equal(fileNameOf('温度_low', ['chart-__low']), 'chart-__low_2');
});

test('the title of a chart stays text in the summary', () => {
  const { what } = summaryParts(
    { title: '{{ query "x" }}', expr: 'x', labels: ['host'] },
    { sign: '>', threshold: '1' },
  );
  assert.equal(what, '{{ "{{" }} query "x" }} ({{ index $labels "host" }})');
});

test('metrics and labels have the names under which the node stores them', () => {
  const table = { table: 'web-log', keys: ['req.host', '城市'] } as SeriesTable;
  const job = { results: [{ table: 'web-log', columns: ['avg'], metrics: ['web_log_avg'] }] } as JobView;
  assert.equal(metricOf(table, 'avg', job), 'web_log_avg');
  assert.equal(lineName(table, { req_host: 'a', 城市: 'b' }), 'a · b');
  assert.deepEqual(['a_b', '温度'].map(selectorOf), ['a_b', '{"温度"}']);
  assert.deepEqual([newestOf('n', 60_000), newestOf('n', 3_600_000)], ['n', 'last_over_time(n[3660s])']);
});
