import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SeriesTable } from '../../../web/ui/src/live';
import { lineName, metricOf, selectorOf } from '../../../web/ui/src/metrics';
import { choicesOf, nameOfValue, requestOf, withLabels, type MonitorDraft } from '../../../web/ui/src/monitor';
import type { JobView } from '../../../web/ui/src/types';

const known = { possible_columns: [{ name: 'error_rate', needs: 'error' }] } as MonitorDraft;

test('the form gives back the request that it was opened with', () => {
  const request = {
    ...{ topic: 't', name: 'm', by: ['host'], value: 'ms', error: 'code > 1', time: 'at', zone: 'UTC' },
    ...{ format: 'text', pattern: '', in: 'log', dates: 'dmy', where: 'a > 1', unit: 'ms' },
    ...{ window_ms: 125_000, min_records: 20, for_ms: 60_000 },
    alerts: ['error_rate >= 0.007', 'p95 != -1.5', 'records < 1'],
  };
  const choices = choicesOf('t', request);
  assert.deepEqual([choices.alerts[0].threshold, choices.silence], ['0.7', true]);
  assert.deepEqual(requestOf(choices, known), request);
  assert.deepEqual(requestOf({ ...choices, error: ' ' }, known).alerts, request.alerts.slice(1));
  const { unit, min_records, for_ms } = requestOf({ ...choices, value: '', alerts: [], silence: false }, known);
  assert.deepEqual([unit, min_records, for_ms], ['', 0, 0]);
});

test("the node's messages name the form's fields", () => {
  assert.equal(
    withLabels('--error: no `a--time`; add --zone UTC', (option) => option.toUpperCase()),
    '“ERROR”: no `a--time`; add “ZONE” UTC',
  );
  const labelOf = (option: string) => (option === 'min-records' ? 'Least' : undefined);
  assert.equal(withLabels('(--min-records) --follow', labelOf), '(“Least”) --follow');
});

test('a value has the name of its field, or the one after AS', () => {
  const values = ['req.ms', 'CAST(rest AS DOUBLE) as took', 'a * 2 AS `twice a`', 'CAST(a AS INT)'];
  assert.deepEqual(values.map(nameOfValue), ['req.ms', 'took', 'twice a', 'CAST(a AS INT)']);
});

test('metrics and labels have the names under which the node stores them', () => {
  const table = { table: 'web-log', keys: ['req.host', '城市'] } as SeriesTable;
  const job = { results: [{ table: 'web-log', columns: ['avg'], metrics: ['web_log_avg'] }] } as JobView;
  assert.equal(metricOf(table, 'avg', job), 'web_log_avg');
  assert.equal(lineName(table, { req_host: 'a', 城市: 'b' }), 'a · b');
  assert.deepEqual(['a_b', '温度'].map(selectorOf), ['a_b', '{"温度"}']);
});
