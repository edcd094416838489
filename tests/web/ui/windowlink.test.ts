import assert from 'node:assert/strict';
import { test } from 'node:test';
import { recordsPathOf, soughtOf, windowOf } from '../../../web/ui/src/windowlink';

const minute = 'start=2026-03-01T12:00:00Z&end=2026-03-01T13:01:00%2B01:00';
const [start, end] = [Date.UTC(2026, 2, 1, 12), Date.UTC(2026, 2, 1, 12, 1)];
const sought = (query: string) => soughtOf(new URLSearchParams(query));

test('a link names a job, a window, and perhaps a column and a key', () => {
  assert.deepEqual(sought(`job=m&table=t&column=max&${minute}&key.a.b=x%26y&key.ger%C3%A4t=`), {
    ...{ job: 'm', table: 't', column: 'max', start, end },
    key: { 'a.b': 'x&y', gerät: '' },
  });
  for (const bad of [
    minute,
    `job=..&${minute}`,
    'job=m&start=2026-03-01T12:00:00Z&end=2026-03-01T12:0',
    'job=m&start=2026-03-01T12:00:00Z&end=2026-03-01T12:00:00Z',
    'job=m&start=1&end=2',
  ])
    assert.equal(sought(bad), undefined, bad);
});

test("an alert's link leads only to a window on this dashboard", () => {
  const path = `/?${new URLSearchParams(`job=m&${minute}`)}`;
  for (const before of ['', '/', 'https://weir.example/tools/', '//other.example/', 'javascript:alert(1)//', '/query'])
    assert.equal(recordsPathOf({ records_url: `${before}?job=m&expr=up&${minute}#x` }), path, before);
  for (const records_url of ['', 'https://other.example/', 'javascript:alert(1)', '/?job=m'])
    assert.equal(recordsPathOf({ records_url }), undefined, records_url);
  assert.equal(recordsPathOf({}), undefined);
});

test('an alert has a window if both its bounds are times', () => {
  const window_start = '2026-03-01T12:00:00Z';
  assert.deepEqual(windowOf({ window_start, window_end: '2026-03-01T12:01:00.000Z' }), { start, end });
  assert.equal(windowOf({ window_start, window_end: 'soon' }), undefined);
  assert.equal(windowOf({}), undefined);
});
