// Finding, writing and copying records: on the page, over HTTP and with the commands.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { binary, test, until, withCluster } from '../real_cluster.mjs';

const hostile = '=1+1<img src=x onerror="document.title=1">\x1b[2J\u202e';
const fill = String.raw`
import json, os, time
from confluent_kafka import Producer
def producer(**more): return Producer({"bootstrap.servers": os.environ["WEIR_BROKERS"], **more})
now = int(time.time() * 1000)
codecs = [producer(**{"compression.type": codec}) for codec in ("none", "gzip", "snappy", "lz4", "zstd")]
for n in range(120):
    order = {"order": n, "user": {"id": n % 10, "name": "Zoë"}, "items": [{"sku": "A-7", "price": 9.5}], "paid": n % 3 > 0}
    p = codecs[n // 24]
    p.produce("orders", json.dumps(order, ensure_ascii=False), f"order-{n}", timestamp=now - (3_600_000 if n < 110 else 60_000) + n,
              headers=[("source", "app" if n % 40 else "web")])
    if n % 24 == 23: p.flush()
p = codecs[0]
p.produce("odd", b"\xff\x00\xfe", b"\x80", 0, timestamp=now - 9, headers=[("h", b"\xff"), ("h", None), ("h", b"")])
p.produce("odd", None, "gone", 0, timestamp=now - 8)
p.produce("odd", ${JSON.stringify(hostile)}, None, 1, timestamp=now - 7)
p.produce("odd", "x" * 900_000, "", 2, timestamp=now - 6)
p.produce("odd", '{"id":12345678901234567890123,"tags":["a",null]}', "big", 2, timestamp=now - 5, headers=[("trace", "4bf92f35")])
p.produce("odd", "stamped long ago", "late", 2, timestamp=1000)
p.produce("dead", "refused", "order-1", headers=[("weir.errors.topic", "retried")])
for partition in range(12): p.produce("wide", "anywhere", "everywhere", partition)
for partition in range(12): p.produce("wide", "placed", f"placed-{partition}", partition)
p.flush()
for name in ("consistent_random", "murmur2_random", "fnv1a_random"):
    p = producer(partitioner=name)
    for key in ("a", "user-17", "温度"): p.produce("wide", name, key)
    p.flush()
`;
const hang = String.raw`
import os, time
from confluent_kafka import Producer
p = Producer({"bootstrap.servers": os.environ["WEIR_BROKERS"], "transactional.id": "hanging", "transaction.timeout.ms": 900000})
p.init_transactions()
for value, end in (("aborted", p.abort_transaction), ("committed", p.commit_transaction), ("open", lambda: print("open"))):
    p.begin_transaction(); p.produce("held", value, partition=0); p.flush(); end()
time.sleep(900)
`;

await withCluster([], async ({ home, weir, attempt, start, python, page, go, get, url, look }) => {
  const create = (name, partitions = 3, ...more) => weir(['topic', 'create', name, '-p', partitions, ...more]);
  await Promise.all(
    ['orders', 'odd', 'dead', 'retried', 'piped', 'posted', 'resent', 'held'].map((name) => create(name)),
  );
  await create('wide', 12);
  const filled = await python(fill).done;
  assert.equal(filled.code, 0, filled.err);

  const lines = (text) => text.split('\n').filter(Boolean);
  const consume = async (topic, ...more) =>
    lines(await weir(['consume', topic, '-e', '--json', ...more])).map((line) => JSON.parse(line));
  const content = async (topic) =>
    (await consume(topic, '--order', 'oldest')).map((record) => ({ ...record, topic: '' }));
  const search = (topic, query = '') => get(`/v1/topics/${topic}/records?${query}`);
  const post = async (topic, body) => {
    const init = { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) };
    const response = await fetch(`${url()}/v1/topics/${topic}/records`, init);
    return { status: response.status, ...(await response.json()) };
  };
  const keysOf = (records) => records.map((record) => record.key);
  const orders = (...numbers) => numbers.map((n) => `order-${n}`);
  const panel = page.locator('.records');
  const button = (name, within = panel) => within.getByRole('button', { name, exact: true });
  const dialog = page.locator('dialog[open]');
  const shownKeys = () => panel.locator('.of-key').allTextContents();
  const shows = (keys) => until(`the keys ${keys}`, async () => (assert.deepEqual(await shownKeys(), keys), true));
  const find = async (label, text) => {
    await panel.getByLabel(label, { exact: true }).fill(text);
    await button('Search').click();
  };
  const newest = orders(...Array.from({ length: 120 }, (_, i) => 119 - i));

  await test('the last records come first, and the rest page by page', async () => {
    assert.deepEqual(keysOf(await consume('orders', '--order', 'newest', '-n', 3)), newest.slice(0, 3));
    const first = await search('orders', 'partition=&from=&key=&limit=');
    const second = await search('orders', `cursor=${first.next}`);
    assert.deepEqual(keysOf([...first.records, ...second.records]), newest);
    assert.deepEqual([first.records.length, second.next], [100, null]);
    assert.deepEqual(Object.keys(first.records[0]), ['partition', 'offset', 'timestamp', 'key', 'value', 'headers']);
    await go('/topics/orders');
    await shows(newest.slice(0, 50));
    await button('Show more').click();
    await shows(newest.slice(0, 100));
    await go('/topics/orders?key=order-119');
    await button('Clear the search').click();
    await shows(newest.slice(0, 50));
    await panel.locator('.record > summary').nth(1).click();
    await look('records');
  });

  await test('records are found by age, header, JSON path and pattern', async () => {
    const recent = newest.slice(0, 10).reverse();
    assert.deepEqual(keysOf(await consume('orders', '-o', '5m')).sort(), recent);
    assert.deepEqual(keysOf(await consume('orders', '-o', '-2h', '--to', '5m', '-H', 'source=web')), orders(0, 40, 80));
    assert.deepEqual(keysOf(await consume('orders', '--field', 'user.id=7', '--pattern', 'r-1\\d$')), orders(17));
    assert.deepEqual(keysOf((await search('odd', 'to=@2000')).records), ['late']);
    await go('/topics/orders');
    await find('From', '5m');
    await shows(recent);
    await find('Field', 'user.id>7');
    await shows(orders(118, 119));
    await page.reload();
    await shows(orders(118, 119));
    await button('Clear the search').click();
    await find('Header', 'source=web');
    await shows(orders(80, 40, 0));
    await find('Contains', '/-[48]0$/');
    await shows(orders(80, 40));
    await find('Contains', '/(/');
    await panel.getByRole('alert').getByText('RE2').waitFor();
  });

  await test('a key is found wherever its producers put it', async () => {
    for (const key of ['a', 'user-17', '温度'])
      assert.equal((await search('wide', new URLSearchParams({ key }))).records.length, 3);
    for (let p = 0; p < 12; p++) assert.equal((await search('wide', `key=placed-${p}`)).records[0].partition, p);
    assert.equal((await consume('wide', '--key', 'everywhere')).length, 12);
    assert.equal((await consume('wide', '--key', 'everywhere', '--all-partitions')).length, 12);
    await go('/topics/wide');
    await find('Key', 'everywhere');
    await shows(Array(12).fill('everywhere'));
  });

  await test('a record is produced, and appears live', async () => {
    const wrong = await attempt(['produce', 'retried', '-k', 'mykey'], '{"id":"mykey"}\n');
    assert.equal(wrong.code, 2);
    assert.match(wrong.err, /--key mykey/);
    await go('/topics/retried');
    await panel.getByText('no records to read').waitFor();
    await button('Live').click();
    await panel.getByText('Waiting for new records').waitFor();
    await weir(['produce', 'retried', '--key', 'mykey'], 'v\n');
    await shows(['mykey']);
    await button('Produce a record').click();
    await dialog.getByLabel('Key', { exact: true }).fill('typed');
    await dialog.getByLabel('Value', { exact: true }).fill('{\n"a":1}');
    await dialog.getByLabel('Headers').fill('h=1=2');
    await look('produce');
    await button('Produce', dialog).click();
    await shows(['typed', 'mykey']);
    const [{ value, headers }] = await consume('retried', '--key', 'typed');
    assert.deepEqual([value, headers], ['{\n"a":1}', [['h', '1=2']]]);
  });

  await test('copies are exact: through a pipe, over HTTP, from the page and from a download', async () => {
    const original = await content('odd');
    assert.deepEqual([original.length, original[0].key_base64, original[0].value_base64], [6, 'gA==', '/wD+']);
    const exported = await weir(['consume', 'odd', '-e', '--json']);
    assert.equal(await weir(['produce', 'piped', '--json'], exported), '{"records":6}\n');
    assert.equal((await post('posted', await search('odd'))).written, 6);
    await go('/topics/odd');
    await panel.getByText('6 records, complete').waitFor();
    await button('Send again').click();
    await dialog.getByLabel('To topic').fill('resent');
    await button('Send', dialog).click();
    await panel.getByText('Sent 6 records to resent.').waitFor();
    for (const copy of ['piped', 'posted', 'resent']) assert.deepEqual(await content(copy), original, copy);
    const [file] = await Promise.all([page.waitForEvent('download'), panel.getByText('Download JSON').click()]);
    assert.equal(file.suggestedFilename(), 'odd.jsonl');
    assert.deepEqual(lines(readFileSync(await file.path(), 'utf8')).sort(), lines(exported).sort());
    await create('single', 1);
    assert.match((await attempt(['produce', 'single', '--input', 'records'], exported)).err, /4 of the records/);
  });

  await test('all that match are sent again, and a dead letter goes back to its topic', async () => {
    await create('replayed');
    await go('/topics/orders');
    await button('Send again').click();
    await dialog.getByLabel('Records').selectOption('all');
    await dialog.getByLabel('To topic').fill('replayed');
    await button('Send', dialog).click();
    await panel.getByText('Sent 120 records').waitFor();
    assert.deepEqual(await content('replayed'), await content('orders'));
    await go('/topics/dead');
    await panel.locator('.record > summary').click();
    await button('Send this again').click();
    await look('send-again');
    await button('Send', dialog).click();
    await panel.getByText('Sent 1 record to retried.').waitFor();
    assert.equal((await consume('retried', '--key', 'order-1'))[0].value, 'refused');
  });

  await test('markup, formulas and escape sequences stay text', async () => {
    await go('/topics/odd');
    await panel.getByText('6 records, complete').waitFor();
    for (const text of ['<img', '"id"', 'ff 00 fe'])
      await panel.locator('.record > summary', { hasText: text }).click();
    await panel.locator('.record-value').getByText('12345678901234567890123', { exact: true }).waitFor();
    await panel.locator('.record-value').getByText('">\\u001b[2J\\u202e').waitFor();
    assert.equal(await panel.locator('img').count(), 0);
    await look('odd-records');
    const csv = await (await fetch(`${url()}/v1/topics/odd/records?format=csv&partition=1`)).text();
    assert.ok(csv.includes(`,"'=1+1<img`) && !csv.includes('\x1b'), csv);
    assert.equal(await weir(['consume', 'odd', '-e', '-p', 1]), hostile + '\n');
    const onTerminal = ['-c', 'import pty, sys; pty.spawn(sys.argv[1:])', binary, 'consume', 'odd', '-e', '-p', 1];
    assert.match((await start('/usr/bin/python3', onTerminal).done).out, /">\\x1b\[2J\\xe2\\x80\\xae\r\n$/);
  });

  await test('the list has previews, an opened record is whole, and fields become columns', async () => {
    const [{ value, cut }] = (await search('odd', 'contains=xxx&preview=5')).records;
    assert.deepEqual([value, cut], ['xxxxx', { value_bytes: 900_000, headers: 0 }]);
    assert.equal((await post('posted', await search('odd', 'preview=5'))).status, 400);
    assert.match((await search('odd', 'preview=5&format=jsonl')).error.message, /whole records/);
    await Promise.all([page.waitForRequest(/records.*preview=/), go('/topics/odd')]);
    await panel.locator('.record > summary', { hasText: 'xxx' }).click();
    await panel.getByText('879 KiB').waitFor();
    await go('/topics/orders?columns=order');
    await button('Columns').click();
    await panel.getByLabel('user.name').check();
    await panel.locator('.record-fields', { hasText: '119Zoë' }).waitFor();
    await look('columns');
  });

  await test('a write says which records it wrote, and bad requests write none', async () => {
    await create('small', 1, '-c', 'max.message.bytes=1000');
    const records = [600, 600, 2000, 1].map((size) => ({ value: 'x'.repeat(size) }));
    assert.equal((await post('small', { records: [records[0], { value: '', partition: 1 }] })).status, 400);
    assert.equal((await post('absent', { records })).status, 404);
    assert.match((await search('small', 'kye=1')).error.message, /no parameter `kye`/);
    await attempt(['produce', '__weir_jobs']); // so that it exists
    assert.match((await search('__weir_jobs')).error.message, /may hold passwords/);
    const partial = await post('small', { records });
    assert.deepEqual(
      [partial.status, partial.records],
      [413, [{ partition: 0, offset: 0 }, { partition: 0, offset: 1 }, null, { partition: 0, offset: 2 }]],
    );
  });

  await test('an open transaction is named, and aborted records are left out', async () => {
    const hanging = python(hang);
    await until('the open transaction', () => hanging.result.out.includes('open'));
    await weir(['produce', 'held', '-p', 0], 'behind\n');
    const { code, out, err } = await attempt(['consume', 'held', '-p', 0, '-o', -1, '-e']);
    assert.deepEqual([code, out], [0, 'committed\n']);
    assert.match(err, /open transaction holds back offsets 4 to 5 of held-0/);
    const waiting = start(binary, ['consume', 'held']);
    await until('the note of a reader that waits', () => waiting.result.err.includes('offsets 4 to 5'));
    assert.equal(waiting.result.out, 'committed\n');
    waiting.child.kill();
    const selected = await attempt(['sql', '-e', 'SELECT * FROM held']);
    assert.match(selected.err, /behind an open transaction in held-0 are left out/);
    assert.match(selected.out, /committed/);
    assert.doesNotMatch(selected.out, /behind/);
    const download = await fetch(`${url()}/v1/topics/held/records?format=jsonl`);
    assert.equal(download.headers.get('Weir-Held-Back-Partitions'), '1');
    assert.match((await get('/v1/query?sql=SELECT * FROM held')).error.message, /a transaction is open/);
    await go('/topics/held');
    await panel.getByText('An open transaction holds back').waitFor();
    assert.deepEqual(await panel.locator('.of-value').allTextContents(), ['committed']);
    await look('held-back');
    await button('Include uncommitted records').click();
    await panel.getByText('4 records, complete').waitFor();
    hanging.child.kill();
  });

  await test('a copy says when its keys are not where clients would put them', async () => {
    await create('narrow', 1);
    await create('broad', 12);
    await weir(['produce', 'narrow', '-k', ':'], 'a:1\nb:2\nc:3\nd:4\n');
    const exported = await weir(['consume', 'narrow', '-e', '--json']);
    assert.match((await attempt(['produce', 'broad', '--json'], exported)).err, /--repartition/);
    assert.equal((await attempt(['produce', 'broad', '--repartition'], exported)).err, '');
  });

  const schema = async (...args) => JSON.parse(await weir(['schema', ...args, '--json']));
  const saved = (name, text) => (writeFileSync(join(home, name), `\ufeff${text}\r\n`), name);
  const payment = (...more) => {
    const fields = [{ name: 'id', type: 'long' }, { name: 'payer', type: 'string' }, ...more];
    return saved('payment.avsc', JSON.stringify({ type: 'record', name: 'Payment', fields }));
  };

  await test('schemas are added, checked and deleted', async () => {
    for (const added of [true, false]) assert.equal((await schema('add', 'paid-value', payment())).added, added);
    const refused = await attempt(['schema', 'check', 'paid-value', payment({ name: 'tip', type: 'int' })]);
    assert.deepEqual([refused.code, /tip/.test(refused.out)], [1, true]);
    assert.equal((await schema('add', 'paid-value', payment({ name: 'tip', type: 'int', default: 0 }))).version, 2);
    assert.equal(JSON.parse(await weir(['schema', 'show', 'paid-value', 1])).fields.length, 2);
    assert.deepEqual(await schema('compatibility', 'paid-value', '--set', 'full'), { compatibility: 'FULL' });
    await schema('add', 'a/b.proto', saved('b.proto', 'syntax = "proto3"; message B { int32 n = 1; }'));
    const outer = saved('c.proto', 'syntax = "proto3"; import "b.proto"; message C { B b = 1; }');
    await schema('add', 'c-value', outer, '--reference', 'b.proto=a/b.proto', '--registry', url(2));
    assert.equal((await attempt(['schema', 'delete', 'c-value'])).code, 4);
    await schema('delete', 'c-value', '--permanent', '--yes');
    assert.deepEqual(
      (await schema('ls', '--deleted')).schemas.map((s) => s.subject),
      ['a/b.proto', 'paid-value'],
    );
  });

  await test('schemas make records readable, and pipes keep their bytes', async () => {
    const json = '{"id":9007199254740993,"payer":"Zoë","tip":0}';
    await create('paid');
    await weir(['produce', 'paid', '--encode', '--key', 7, '--key-format', 'long'], json);
    const piped = await attempt(['consume', 'paid', '-e', '--key', 7, '--field', 'id=9007199254740993']);
    assert.deepEqual([piped.out[0], /--decode/.test(piped.err)], ['\0', true]);
    assert.ok(!('value_decoded' in (await consume('paid'))[0]));
    assert.equal(await weir(['consume', 'paid', '-e', '--registry', url(3), '-f', '%k %K %s']), `7 8 ${json}`);
    const broken = createServer((_, response) => response.writeHead(503).end());
    await new Promise((listening) => broken.listen(0, '127.0.0.1', listening));
    const blind = await attempt([
      'consume',
      'paid',
      '-e',
      '--field',
      'id',
      '--registry',
      `http://127.0.0.1:${broken.address().port}`,
    ]);
    broken.close();
    assert.deepEqual([blind.code, /may miss them.*503/.test(blind.err)], [1, true]);

    await go('/topics/paid?columns=id,payer');
    await panel.getByText('9007199254740993', { exact: true }).waitFor();
    await button('Produce a record').click();
    await dialog.locator('[name=key]').fill('8');
    await dialog.locator('[name=value]').fill('{"id":9007199254740995}');
    await button('Produce', dialog).click();
    await dialog.getByText(/does not fit.*payer/).waitFor();
    await dialog.locator('[name=value]').fill('{"id":9007199254740995,"payer":"Ann"}');
    await button('Produce', dialog).click();
    await shows(['long8', 'long7']);
    await panel.getByText('9007199254740995', { exact: true }).click();
    await button('Show changes', page).click();
    assert.match(await page.locator('.schemas :is(ins, del)').textContent(), /^\+ .*"tip"/);
    await page.evaluate(() => scrollTo(0, 0)); // or the header covers a button
    await look('schemas');

    await post('paid', { records: [{ value: '\0\0\0\0\x7fof another registry' }] });
    await find('Field', 'id=1');
    await panel.getByText(/may miss them.*id 127/).waitFor();
    await until('the hint', async () => /--encode/.test((await attempt(['produce', 'paid'], json)).err));
  });

  await test('a reader that waits also reads partitions that are added', async () => {
    await create('growing', 1);
    const reader = start(binary, ['consume', 'growing']);
    await weir(['produce', 'growing'], 'old\n');
    await until('the first record', () => reader.result.out === 'old\n');
    await weir(['topic', 'add-partitions', 'growing', '--add', 1, '--yes']);
    await until('the new partition', () => weir(['produce', 'growing', '-p', 1, '--json'], 'new\n'));
    await until('the second record', () => reader.result.out === 'old\nnew\n');
    reader.child.kill();
  });

  await test('a live search goes on when its leader dies, and ends when its reader leaves', async () => {
    for (let i = 0; i < 20; i++) {
      const leave = new AbortController();
      await until(
        'room for a search',
        async () => (await fetch(`${url()}/v1/topics/piped/records?live=true`, { signal: leave.signal })).ok,
      );
      leave.abort();
    }
    await go('/topics/orders?live=true&contains=after');
    await panel.getByText('Waiting for new records').waitFor();
    await weir(['cluster', 'kill', 3]);
    for (const p of [0, 1, 2]) await weir(['produce', 'orders', '-p', p, '--key', 'new'], 'after\n');
    await shows(['new', 'new', 'new']);
    await button('Stop').click();
    await panel.getByText('Stopped with 3 records').waitFor();
  });
});
