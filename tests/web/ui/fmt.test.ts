import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  amount,
  byteRate,
  bytes,
  compact,
  csvCell,
  duration,
  fill,
  indented,
  int,
  moment,
  ms,
  num,
  pct,
  plain,
  rate,
  sentences,
} from '../../../web/ui/src/fmt';

test('unknown is a dash, never 0', () => {
  for (const format of [int, num, plain, compact, bytes, byteRate, rate, pct, ms, duration, moment]) {
    assert.equal(format(null), '–');
    assert.equal(format(undefined), '–');
    assert.equal(format(NaN), '–');
  }
  assert.equal(num(0), '0');
});

test('a number of unknown meaning keeps its kind and size', () => {
  const shown = [5, 21.5, 0.00004, -1234.56, 150_000, 2_384_000].map(plain);
  assert.deepEqual(shown, ['5', '21.5', '0.00004', '-1,235', '150,000', '2.38 M']);
  assert.equal(plain(1.5e-8), '0.000000015');
});

test("a monitor's value is written in the unit that suits its size", () => {
  const times = [0, 0.0000042, 0.01289, 0.9999, 59.45, 5400].map((seconds) => amount(seconds, 's'));
  assert.deepEqual(times, ['0 s', '4.2 µs', '12.9 ms', '1 s', '59.5 s', '1h30m']);
  assert.deepEqual([amount(21.5e6, 'ns'), amount(21.5e6, 'bytes'), amount(21.5e6)], ['21.5 ms', '20.5 MiB', '21.5 M']);
  assert.equal(amount(null, 'ms'), '–');
});

test('as many digits as matter', () => {
  assert.deepEqual([0.0412, 0.41, 98.44, 2384.2, 123_456, 2_384_000].map(num), [
    '0.041',
    '0.41',
    '98.4',
    '2,384',
    '123 k',
    '2.38 M',
  ]);
  assert.deepEqual([0, 1023, 1536, 41 * 2 ** 30].map(bytes), ['0 B', '1,023 B', '1.50 KiB', '41.0 GiB']);
  assert.deepEqual(
    [0, 1, 0.98765].map((v) => pct(v)),
    ['0 %', '100 %', '98.77 %'],
  );
});

test('durations are written as the nodes write them, in at most two units', () => {
  const times = [0, 250, 999.7, 1500, 2000, 42_000, 180_000, 200_000, 7_300_000, 200_000_000, 604_800_000];
  assert.equal(times.map(duration).join(' '), '0s 250ms 1s 1.5s 2s 42s 3m 3m20s 2h1m 2d7h 7d');
  assert.deepEqual([0.41, 12.34, 1800].map(ms), ['0.41ms', '12.3ms', '1.8s']);
});

test('the first sentence ends at a full stop, but not in a number, an abbreviation or a command', () => {
  for (const [first, rest] of [
    ['Node 2 is down.', ''],
    ['pay fails 39.2 % of its requests.', 'errors_high is firing. See there.'],
    ['Use a unit, e.g. `a. B`.', 'Then retry.'],
    ['A lone ` is text.', 'More.'],
    ['节点 2 离线。', '请启动。'],
    ['no full stop', ''],
  ])
    assert.deepEqual(sentences(`${first} ${rest}`.trim()), [first, rest]);
});

test('a time that is not of today has its date', () => {
  const now = new Date(2026, 11, 23, 15).getTime();
  assert.equal(moment(new Date(2026, 11, 23, 9, 5, 7).getTime(), now), '09:05:07');
  assert.equal(moment(new Date(2026, 10, 2, 9, 5, 7).getTime(), now), '2 Nov 09:05:07');
  assert.equal(moment(new Date(2023, 10, 14, 9, 5, 7).getTime(), now), '14 Nov 2023 09:05:07');
});

test('a noun agrees with its number', () => {
  const rows = (n: string | number) => fill('{n|row|rows} in {took}', { n, took: '2 ms' });
  assert.deepEqual([0, 1, 88_376, '1', '1.2 k'].map(rows), [
    '0 rows in 2 ms',
    '1 row in 2 ms',
    '88,376 rows in 2 ms',
    '1 row in 2 ms',
    '1.2 k rows in 2 ms',
  ]);
});

test('a value is inserted as it is', () => {
  assert.equal(fill('{why} ({j}, {x})', { why: "no path $' in {j}", j: 'a' }), "no path $' in {j} (a, {x})");
});

test('JSON is indented without a change of its values', () => {
  const value = { a: ['x, {y}: "z"', {}], b: [] };
  assert.equal(indented(JSON.stringify(value)), JSON.stringify(value, null, 2));
  assert.equal(indented('[9223372036854775807]'), '[\n  9223372036854775807\n]');
});

test('CSV keeps text as text', () => {
  const cells = [null, -1.5, '-2e3', '=1+1', '@sum', 'a\rb', 'x;=1', 'say "no"'].map(csvCell);
  assert.deepEqual(cells, ['', '-1.5', '-2e3', "'=1+1", "'@sum", '"a\rb"', '"x;=1"', '"say ""no"""']);
});
