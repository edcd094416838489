import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  align,
  linesOf,
  orderOf,
  tableOf,
  unitOfQuery,
  type PromResult,
  type SqlResult,
} from '../../../web/ui/src/results';

const matrix: PromResult = {
  resultType: 'matrix',
  result: [
    { metric: { __name__: 'up', job: 'api', node: '1' }, values: [[10, '1'], [20, '2'], [50, '3']] }, // prettier-ignore
    { metric: { __name__: 'up', job: 'web', node: '1' }, values: [[20, '+Inf'], [50, '9']] }, // prettier-ignore
  ],
};

test('lines are named by the labels that differ, the largest first', () => {
  const lines = linesOf(matrix);
  assert.deepEqual(
    lines.map((l) => [l.label, l.last, l.min, l.max]),
    [
      ['web', 9, 9, 9],
      ['api', 3, 1, 3],
    ],
  );
  assert.equal(linesOf({ resultType: 'scalar', result: [1, '2'] })[0].last, 2);
});

test('lines get common times, and a gap where no series has a value', () => {
  const { xs, columns } = align(linesOf(matrix));
  assert.deepEqual(xs, [10, 20, 30, 50]);
  assert.deepEqual(columns, [
    [null, null, null, 9],
    [1, 2, null, 3],
  ]);
});

test('units come from the names of metrics', () => {
  const units = {
    'process_resident_memory_bytes': 'bytes',
    'rate(weir_partition_consumed_bytes_total[1m])': 'bytes/s',
    'histogram_quantile(0.9, rate(x_seconds_bucket[1m]))': 'seconds',
    'weir_group_lag_time_seconds': 'seconds',
    'rate(process_cpu_seconds_total[1m])': 'none',
    'count(x_bytes)': 'none',
    'x_bytes / y_bytes': 'none',
  }; // prettier-ignore
  for (const [query, unit] of Object.entries(units)) assert.equal(unitOfQuery(query), unit, query);
});

test('rows are ordered as the query says', () => {
  const columns = [{ name: 'n', type: 'BIGINT' }];
  assert.equal(orderOf('SELECT n FROM t ORDER BY n DESC LIMIT 3', columns), '-c-n');
  assert.equal(orderOf('SELECT n FROM t order by `n`', columns), 'c-n');
  assert.equal(orderOf('SELECT n FROM t ORDER BY other', columns), 'none');
});

test('rows with a time are series', () => {
  const result: SqlResult = {
    columns: [
      { name: 'window_end', type: 'TIMESTAMP(3)' },
      { name: 'service', type: 'STRING' },
      { name: 'n', type: 'BIGINT' },
    ],
    rows: [
      { window_end: '2026-01-01 00:01:00', service: 'api', n: 2 },
      { window_end: '2026-01-01 00:00:00', service: 'api', n: 1 },
    ],
    records: 2,
    complete: true,
  };
  const table = tableOf(result)!;
  assert.deepEqual(table.schema.keys, ['service']);
  assert.deepEqual(
    table.keys.get('api')!.rows.map((r) => r.metrics),
    [[1], [2]],
  );
  const [{ start, end }] = tableOf({ ...result, window_ms: 60_000 })!.keys.get('api')!.rows;
  assert.equal(end - start, 60_000);
  assert.equal(table.newestEnd, Date.UTC(2026, 0, 1, 0, 1));
  assert.equal(tableOf({ ...result, rows: result.rows.slice(1) }), null, 'one time is no line');
  assert.equal(tableOf({ ...result, rows: [...result.rows, ...result.rows] }), null, 'events are no line');
});
