import assert from 'node:assert/strict';
import { test } from 'node:test';
import { complete, mistakeIn, promqlPlace, sqlPlace, suggest, type Option } from '../../../web/ui/src/completion';

/** `|` marks the cursor. */
function at(marked: string) {
  const caret = marked.indexOf('|');
  return { text: marked.replace('|', ''), caret };
}
const promql = (marked: string) => {
  const { text, caret } = at(marked);
  const place = promqlPlace(text, caret);
  return place.what === 'nothing' ? place : { ...place, typed: text.slice(place.from, place.to) };
};

test('PromQL: metrics and functions where an expression may stand', () => {
  for (const text of ['weir_req|', 'sum(weir_req|)', '1 + weir_req|', 'sum by (job) (weir_req|'])
    assert.equal((promql(text) as { typed: string }).typed, 'weir_req', text);
  assert.equal(promql('|').what, 'expression');
  for (const text of ['rate(x[5|', 'x > 10|', 'label_replace(x, "a|']) assert.equal(promql(text).what, 'nothing', text);
});

test('PromQL: labels in braces and behind by', () => {
  const place = promql('sum(up{jo|}');
  assert.deepEqual([place.what, 'metric' in place && place.metric], ['label', 'up']);
  assert.equal(promql('up{job="a", |').what, 'label');
  assert.equal(promql('sum by (a, jo|) (up)').what, 'label');
  assert.equal(promql('up{job|="a"}').what, 'label');
  assert.equal(promql('up{job="a"|').what, 'nothing');
});

test('PromQL: values in quotes', () => {
  const place = promql('up{a="b",job=~"ap|i"}');
  assert.deepEqual(place, { what: 'value', metric: 'up', label: 'job', from: 15, to: 18, typed: 'api' });
});

test('SQL: words, but not in texts and comments', () => {
  const place = (marked: string) => {
    const { text, caret } = at(marked);
    return sqlPlace(text, caret).what;
  };
  assert.equal(place("SELECT 'a' , ser|vice"), 'expression');
  assert.equal(place("SELECT 'ser|"), 'nothing');
  assert.equal(place('SELECT 1 -- ser|'), 'nothing');
});

test('what begins with the typed word comes first', () => {
  const options = ['rate', 'irate', 'weir_rate_total'].map((text): Option => ({ text, kind: 'metric' }));
  assert.deepEqual(
    suggest(options, 'rat').map((o) => o.text),
    ['rate', 'irate', 'weir_rate_total'],
  );
  assert.deepEqual(suggest(options, 'rate', 1)[0].text, 'irate');
});

test('completing adds what must follow', () => {
  const result = (marked: string, option: Option) => {
    const { text, caret } = at(marked);
    const place = promqlPlace(text, caret);
    assert.ok(place.what !== 'nothing');
    const done = complete(text, place, option);
    return done.text.slice(0, done.caret) + '|' + done.text.slice(done.caret);
  };
  assert.equal(result('ra|', { text: 'rate', kind: 'function' }), 'rate(|');
  assert.equal(result('ra|(x)', { text: 'rate', kind: 'function' }), 'rate|(x)');
  assert.equal(result('up{jo|}', { text: 'job', kind: 'label' }), 'up{job="|}');
  assert.equal(result('sum by (jo|)', { text: 'job', kind: 'label' }), 'sum by (job|)');
  assert.equal(result('up{job="a|}', { text: 'api', kind: 'value' }), 'up{job="api"|}');
  assert.equal(result('up{job="a|b"}', { text: 'api', kind: 'value' }), 'up{job="api|"}');
});

test('the name of a table may have dots, dashes and backticks', () => {
  const { text, caret } = at('SELECT * FROM `shop.or|` LIMIT 1');
  assert.deepEqual(sqlPlace(text, caret), { what: 'table', from: 14, to: 23 });
  assert.equal(sqlPlace('SELECT EXTRACT(HOUR FROM ti', 27).what, 'expression');
});

test('the column of a mistake counts bytes', () => {
  assert.equal(mistakeIn("a\n'订单' x", '2:10: unknown column'), 7);
  assert.equal(mistakeIn('a', '3:1: in another text'), undefined);
});
