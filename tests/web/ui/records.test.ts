import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  copyOf,
  fieldsOf,
  hex,
  jsonTree,
  originsOf,
  shownBound,
  typedBound,
  visible,
  type JsonNode,
  type TopicRecord,
} from '../../../web/ui/src/records';

const record: TopicRecord = { partition: 1, offset: 2, timestamp: 3, key: null, value: 'v', headers: [] };

test('a tree keeps digits, order and repeated names', () => {
  const written = (node: JsonNode): string =>
    (node.name === undefined ? '' : `${node.name}=`) +
    node.token +
    (node.children?.map(written).join(' ').concat(')') ?? '');
  assert.equal(
    written(jsonTree(' {"2":12345678901234567890123, "1":[1.10,{},"\\u00eb\\"]"],"":null,"2":[]}')!),
    '{2=12345678901234567890123 1=[1.10 {) "ë\\"]") =null 2=[))',
  );
  for (const text of ['', '7', '{"a":', '[1]x']) assert.equal(jsonTree(text), undefined);
});

test('controls are shown as escapes, and bytes in hexadecimal', () => {
  assert.equal(visible('<b>\x1b[0m\u202e\x9b\n\t温'), '<b>\\u001b[0m\\u202e\\u009b\n\t温');
  assert.equal(hex('/wAb', 2), 'ff 00');
});

test('a copy has the exact bytes, and only what is to be kept', () => {
  assert.deepEqual(copyOf({ ...record, value_base64: '/w==' }, { timestamps: true, partitions: false }), {
    key: null,
    value_base64: '/w==',
    headers: [],
    timestamp: 3,
  });
});

test('dead letters name their topic', () => {
  const letters = ['weir.errors.topic', '__connect.errors.topic', 'kafka_dlt-original-topic', 'topic'].map(
    (name, i): TopicRecord => ({ ...record, headers: [[name, `t${i}`]] }),
  );
  assert.deepEqual(originsOf([...letters, ...letters, record]), ['t0', 't1', 't2']);
});

test('typed times are local, and come back as they were shown', () => {
  const noon = +new Date(2026, 0, 31, 12);
  for (const text of ['2026-01-31 12:00', '12:00', shownBound(`@${noon}`)])
    assert.equal(typedBound(text, noon + 5), `@${noon}`);
  assert.equal(typedBound('2026-01-31'), `@${+new Date(2026, 0, 31)}`);
  assert.equal(typedBound('1970-01-01T00:00:01Z'), '@1000');
  for (const text of ['5m', '2026', '-3', '']) assert.equal(typedBound(text), text);
});

test('fields keep their digits, and a preview gives none that it has only in part', () => {
  const value = '{"id":12345678901234567890,"user":{"name":"a\\",}","tags":[1,2]},"price":1.10}';
  const whole = fieldsOf({ value } as TopicRecord);
  assert.deepEqual(Object.fromEntries(whole), {
    id: '12345678901234567890',
    'user.name': 'a\\",}',
    'user.tags': '[…]',
    price: '1.10',
  });
  for (let n = 0; n < value.length; n++) {
    const fields = fieldsOf({ value: value.slice(0, n), cut: {} } as TopicRecord);
    assert.equal(fields.has('id'), n > value.indexOf(','));
    for (const [path, text] of fields) assert.equal(text, whole.get(path));
  }
});
