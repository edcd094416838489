import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  barsOf,
  boundsOf,
  markerOf,
  piecesOf,
  restOf,
  shownOf,
  timeOf,
  toneOf,
  type Hit,
} from '../../../web/ui/src/log';
import { isOfLog } from '../../../web/ui/src/records';

const empty = { time: '', time_ms: null, zoned: false, level: '', message: '', fields: {} };
const pieces = (text: string, query: Record<string, string>) => piecesOf(text, markerOf(query));
const hit = (time: number, partition = 0, offset = 0): Hit => ({
  time,
  record: { partition, offset, timestamp: 5000 + offset },
});

test('a text is marked in any case, and its signs stand for themselves', () => {
  assert.deepEqual(pieces('Timeout, timeout', { contains: 'TIMEOUT' }), ['', 'Timeout', ', ', 'timeout', '']);
  assert.deepEqual(pieces('a-b (x.y) (xzy)', { contains: '-b (x.y)' }), ['a', '-b (x.y)', ' (xzy)']);
  assert.deepEqual(pieces('plain', {}), ['plain']);
  assert.deepEqual(pieces('x'.repeat(501), { contains: 'y' }), ['x'.repeat(500) + '…']);
});

test('a pattern is marked, unless the browser cannot read it or might take long', () => {
  assert.deepEqual(pieces('200 502 504', { pattern: '5\\d+' }), ['200 ', '502', ' ', '504', '']);
  assert.deepEqual(pieces('an Error', { pattern: '(?i)(error|warn)' }), ['an ', 'Error', '']);
  assert.deepEqual(pieces('abc', { pattern: 'x*' }), ['abc']);
  for (const pattern of ['(a+)+$', '(a|a)*b', '.*.*.*x', 'a?'.repeat(30), '(a|a)'.repeat(30), '(?P<n>a)'])
    assert.equal(markerOf({ pattern }), undefined, pattern);
});

test('a hit is in sight, wherever in its line it lies', () => {
  const text = '"GET /" 502 "curl"';
  const line = { ...empty, level: 'error', message: '502 GET /' };
  const shown = (contains: string, ...columns: string[]) =>
    shownOf(text, line, new Map([['agent', 'curl']]), columns, markerOf({ contains }));
  assert.deepEqual([shown('get'), shown('curl', 'agent'), shown('')], Array(3).fill({ message: '502 GET /' }));
  assert.deepEqual(shown('curl'), { message: '502 GET /', elsewhere: ['agent', 'curl'] });
  assert.deepEqual(shown('" 502'), { message: text });
});

test('a time alone makes no log', () => {
  const text = '{"ts":1714979281,"total":12}';
  assert.equal(isOfLog(text, { ...empty, time: '1714979281', message: text }), false);
  assert.equal(isOfLog('May  6 07:08:01 web sshd: a', { ...empty, time: 'May  6 07:08:01', message: 'a' }), true);
});

test('a time without a zone is shown as it reads, and a line without one has that of its record', () => {
  const [record, time_ms] = [{ timestamp: 7 }, Date.UTC(2024, 4, 6, 7)];
  process.env.TZ = 'Asia/Shanghai';
  const times = [{ time_ms, zoned: true }, { time_ms }, {}].map((line) => timeOf(record, { ...empty, ...line }));
  assert.deepEqual(times, [time_ms, time_ms - 8 * 3_600_000, 7]);
});

test('the fields that no column has follow the message', () => {
  const fields = { ts: '17', level: 'INFO', msg: 'handled request', 'request.uri': '/', status: '502', size: '9' };
  const line = { ...empty, time: '17', level: 'info', message: fields.msg };
  assert.equal(restOf(line, new Map(Object.entries(fields)), ['size']), 'status=502 request.uri=/');
});

test('levels have a colour, whatever the program calls them', () => {
  assert.deepEqual(['ERR', 'fatal', 'Warning', 'info', ''].map(toneOf), ['crit', 'crit', 'warn', '', '']);
});

test('each hit lies in its bar, and bars are few at any span', () => {
  assert.deepEqual(barsOf([]), []);
  for (let span = 1; span < 1e13; span *= 3) {
    const hits = Array.from({ length: 200 }, (_, i) => hit(1_700_000_000_123 - Math.floor((span * i * i) / 40_000)));
    const bars = barsOf(hits);
    assert.ok(bars.length <= 61 && bars[0].hits.length && bars.at(-1)!.hits.length, `span ${span}`);
    assert.equal(bars.flatMap((bar) => bar.hits.filter(({ time }) => time >= bar.start && time < bar.end)).length, 200);
  }
});

test('a bar narrows the search by offsets, or by the time of writing if its hits are in several partitions', () => {
  const bounds = (...hits: Hit[]) => boundsOf(barsOf(hits)[0]);
  assert.deepEqual(bounds(hit(1, 2, 9), hit(2, 2, 4)), { partition: '2', from: '4', to: '10' });
  assert.deepEqual(bounds(hit(1, 2, 9), hit(2, 0, 4)), { partition: '', from: '@5004', to: '@5010' });
});
