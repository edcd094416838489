// Topics, groups and transactions are changed on the page and with the commands, on three real nodes.
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { test, until, withCluster } from '../real_cluster.mjs';

const e2e = fileURLToPath(new URL('../../e2e', import.meta.url));

/** Writes one record to each of two partitions and waits. After a line of input it tries to commit. */
const holder = (id, topic) => `
import os, sys
from confluent_kafka import KafkaException, Producer
p = Producer({"bootstrap.servers": os.environ["WEIR_BROKERS"], "transactional.id": "${id}", "transaction.timeout.ms": 900000})
p.init_transactions()
p.begin_transaction()
for partition in 0, 1:
    p.produce("${topic}", b"never", partition=partition)
p.flush()
print("open")
sys.stdin.readline()
try:
    p.commit_transaction(20)
    print("committed")
except KafkaException:
    print("refused")
`;

/** Joins a share group, which gives its partitions their state, and leaves it. */
const shareMember = (group, topic) => `
import os, sys, time
sys.path.insert(0, ${JSON.stringify(e2e)})
import wire
wire.FLEXIBLE[76] = 0
with wire.Conn(os.environ["WEIR_BROKERS"].split(",")[0]) as any_node:
    c = wire.Conn(wire.find_coordinator(any_node, "${group}"))
def heartbeat(epoch):
    w = wire.W(True).str("${group}").str("member").i32(epoch).str(None)
    w.array(["${topic}"], w.str)
    r = c.call(76, 1, w.tags().done())
    r.i32()
    return r.i16()
while heartbeat(0):
    time.sleep(0.1)
assert heartbeat(-1) == 0
`;

await withCluster([], async ({ attempt, get, go, look, page, python, url, weir }) => {
  const json = async (...args) => JSON.parse(await weir([...args, '--json']));
  const described = async (topic) => (await json('topic', 'describe', topic))[0];
  const column = async (topic, field) => (await described(topic)).partitions.map((p) => p[field]);
  const commits = async (group) => (await json('group', 'describe', group)).offsets.map((o) => o.committed);
  const produce = (topic, partition, count) => weir(['produce', topic, '-p', partition], 'x\n'.repeat(count));
  const refused = async (args, code, text) => {
    const result = await attempt(args);
    assert.equal(result.code, code, result.out + result.err);
    assert.match(result.err, text);
  };
  const call = async (method, path, body) => {
    const init = { method, headers: { 'Content-Type': 'application/json' }, body: body && JSON.stringify(body) };
    const response = await fetch(url() + path, init);
    return { status: response.status, ...(await response.json()) };
  };
  const dialog = page.locator('dialog[open]');
  const press = (name, where = page.locator('main')) => where.getByRole('button', { name, exact: true }).click();
  const submit = async (name) => {
    await press(name, dialog);
    await dialog.waitFor({ state: 'detached' });
  };
  const hold = async (id, topic) => {
    const producer = python(holder(id, topic));
    await until('an open transaction', () => producer.result.out.includes('open'));
    return producer;
  };

  await test('a topic is created with settings, which change after a diff', async () => {
    await go('/topics');
    await press('New topic');
    await dialog.getByLabel('Name').first().fill('orders');
    await dialog.getByLabel('Partitions').fill('2');
    await dialog.getByLabel('Retention').fill('2 fortnights');
    await dialog.getByLabel('More settings').fill('retention.bytes=1GiB');
    await press('Create', dialog);
    await dialog.getByText('a time such as 90s').waitFor();
    await look('topic-create');
    await dialog.getByLabel('Retention').fill('2d');
    await submit('Create');
    await page.locator('.setting-list').getByText('2d').waitFor();
    assert.deepEqual((await described('orders')).configs, {
      'retention.bytes': '1073741824',
      'retention.ms': '172800000',
    });

    await press('Change');
    await dialog.getByLabel('retention.ms', { exact: true }).fill('1h');
    await dialog.getByLabel('retention.bytes', { exact: true }).fill('');
    await dialog.getByRole('row', { name: 'retention.bytes 1GiB unlimited' }).waitFor();
    await dialog.getByRole('row', { name: 'retention.ms 2d 1h' }).waitFor();
    await look('topic-settings');
    await submit('Apply');
    await page.locator('.setting-list').getByText('1h').waitFor();

    const diff = await weir(['topic', 'alter', 'orders', '--set', 'retention.ms=5m', '--dry-run']);
    assert.match(diff, /retention.ms +3600000 \(1h\) +300000 \(5m\)\nThis would let retention/);
    assert.deepEqual((await described('orders')).configs, { 'retention.ms': '3600000' });
    assert.match(await weir(['config', 'unset', 'topic', 'orders', 'retention.ms']), /default: 604800000 \(7d\)/);
    await weir(['topic', 'alter', 'orders', '--set', 'retention.ms=3d']);
    assert.deepEqual((await described('orders')).configs, { 'retention.ms': '259200000' });
  });

  await test('partitions are added after a warning', async () => {
    await press('Add partitions');
    await dialog.getByText('may go to another partition').waitFor();
    await dialog.getByLabel('New total').fill('3');
    await submit('Add partitions');
    assert.match(await weir(['topic', 'add-partitions', 'orders', '--add', 1, '--dry-run']), /would have 4/);
    assert.equal((await get('/v1/topics/orders/usage')).records, 0);
    assert.deepEqual(await column('orders', 'partition'), [0, 1, 2]);
  });

  await test('a topic names its readers, and their lag says what it leaves out', async () => {
    for (const partition of [0, 1, 2]) await produce('orders', partition, 10);
    await weir(['group', 'seek', 'billing', '--topic', 'orders:0', '--to-offset', 4, '--yes']);
    const script = `CREATE TABLE orders (v STRING) WITH ('connector'='kafka', 'topic'='orders', 'format'='raw');
      CREATE TABLE copy (v STRING) WITH ('connector'='kafka', 'topic'='copy', 'format'='raw');
      INSERT INTO copy SELECT v FROM orders;`;
    assert.ifError((await call('POST', '/v1/jobs', { name: 'copier', sql: script })).error);
    assert.match(await weir(['group', 'ls']), /billing .* 6 \+ up to 20 in 2 partitions without a commit/);
    await until('the job', async () => /job +copier +running/.test(await weir(['topic', 'describe', 'orders'])));
    assert.equal((await described('orders')).groups[0].lag_partial, true);
    await refused(['topic', 'delete', 'orders'], 4, /30 records \(read by group billing, job copier\)/);
    await refused(['topic', 'delete', 'copy'], 4, /written by job copier/);
    await page.getByRole('link', { name: 'copier' }).waitFor();
    await page.locator('.topic-side').getByRole('link', { name: 'billing' }).waitFor();
    await look('topic');
  });

  await test('a group is reset to what its preview has shown', async () => {
    await page.locator('.topic-side').getByRole('link', { name: 'billing' }).click();
    await press('Reset offsets');
    await dialog.getByLabel('Move to').selectOption('latest');
    await dialog.getByRole('row', { name: 'orders-0 4 10 0' }).waitFor();
    await look('group-reset');
    await produce('orders', 0, 2);
    await submit('Reset offsets');
    assert.deepEqual(await commits('billing'), [10, 10, 10]);

    const seek = async (...args) => {
      await weir(['group', 'reset', 'billing', ...args, '--yes']);
      return commits('billing');
    };
    assert.deepEqual(await seek('--to-time', '1h', '-p', '1,2'), [10, 0, 0]);
    assert.deepEqual(await seek('--shift-by', '9223372036854775807', '--topic', 'orders:1'), [10, 10, 0]);
    const { offsets } = await call('POST', '/v1/groups/billing/reset/preview', { shift: -3 });
    assert.deepEqual(await seek('--to-offset', 5), [5, 5, 5]);
    assert.equal((await call('POST', '/v1/groups/billing/reset', { offsets })).status, 409);
    assert.equal((await call('POST', '/v1/groups/biling/reset', { to: 'latest', topics: ['orders'] })).status, 404);
  });

  await test('a group with members has a preview, and is deleted once they have left', async () => {
    const consumer = python(`
import os, select, sys
from confluent_kafka import Consumer
c = Consumer({"bootstrap.servers": os.environ["WEIR_BROKERS"], "group.id": "billing", "enable.auto.commit": False})
c.subscribe(["orders"])
while not select.select([sys.stdin], [], [], 0)[0]:
    c.poll(0.1)
c.close()`);
    await until('a member', async () => (await json('group', 'describe', 'billing')).members.length);
    assert.equal((await json('group', 'seek', 'billing', '--to-earliest', '--dry-run'))[0].to, 0);
    await refused(['group', 'seek', 'billing', '--to-earliest', '--yes'], 4, /stop the consumers/);
    assert.equal((await call('POST', '/v1/groups/billing/reset', { to: 'earliest' })).status, 409);
    assert.match(await weir(['group', 'delete', 'billing', '--dry-run']), /offsets in orders \(lag 17\).*1 member/);
    await press('Delete group');
    await dialog.getByText('Stop its consumers first').waitFor();
    await look('group-delete');
    consumer.child.stdin.end();
    await submit('Delete group');
    assert.deepEqual(await json('group', 'ls'), []);
  });

  await test('a share group has a lag, and can be reset and deleted', async () => {
    const member = await python(shareMember('workers', 'orders')).done;
    assert.equal(member.code, 0, member.err);
    await weir(['group', 'seek', 'workers', '--topic', 'orders', '--to-offset', 3, '--yes']);
    assert.deepEqual(await commits('workers'), [3, 3, 3]);
    const [listed] = await json('group', 'ls');
    assert.deepEqual([listed.type, listed.lag, listed.lag_partial], ['share', 23, false]);
    await weir(['group', 'delete', 'workers', '--yes']);
    assert.deepEqual(await json('group', 'ls'), []);
  });

  await test('an open transaction is named, and its abort fences the producer', async () => {
    await weir(['topic', 'create', 'payments', '-p', 2]);
    const first = await hold('till-1', 'payments');
    await produce('payments', 0, 5);
    assert.match(await weir(['transaction', 'ls']), /till-1 +\d+ +Ongoing +\S+ +7 +payments-0, payments-1/);
    assert.match(await weir(['topic', 'describe', 'payments']), /0 +6 +0 +open transaction[^]*abort till-1/);
    await refused(['topic', 'truncate', 'payments', '--yes'], 1, /`weir transaction abort till-1`/);
    await refused(['transaction', 'abort', 'till-1'], 4, /--yes/);
    await go('/topics/payments');
    const list = page.getByRole('region', { name: 'Open transactions' });
    await list.getByText('till-1 holds back 7 records').waitFor();
    await look('topic-held');
    await press('Abort', list);
    await look('transaction-abort');
    await submit('Abort');
    assert.deepEqual(await column('payments', 'last_stable'), [7, 2]);
    first.child.stdin.end('\n');
    assert.match((await first.done).out, /refused/);

    await hold('till-1', 'payments');
    const [seen] = (await get('/v1/transactions?topic=payments')).transactions;
    const earlier = { transactional_id: 'till-1', started_ms: seen.started_ms - 1 };
    assert.equal((await call('POST', '/v1/transactions/abort', earlier)).status, 404);
    await weir(['transaction', 'abort', '--topic', 'payments', '-p', 1, '--producer', seen.producer_id, '--yes']);
    assert.equal((await json('transaction', 'describe', 'till-1')).state, 'CompleteAbort');
    await refused(['transaction', 'abort', 'till-1', '--yes'], 1, /not open/);
    await refused(['transaction', 'abort', 'till-2', '--yes'], 1, /no transactional id till-2/);
  });

  await test('a transaction that no coordinator knows is aborted in each partition', async () => {
    await hold('lost', 'payments');
    await weir(['topic', 'delete', '__transaction_state', '--yes']);
    const { producer_id } = await until('a hanging transaction', async () =>
      (await json('transaction', 'ls')).find((txn) => txn.state === 'Hanging'),
    );
    const one = await call('POST', '/v1/transactions/abort', { topic: 'payments', partition: 0, producer_id });
    assert.equal(one.aborted, true, JSON.stringify(one));
    await weir(['transaction', 'abort', '--topic', 'payments', '--partition', 1, '--producer', producer_id, '-y']);
    assert.deepEqual(await json('transaction', 'ls'), []);
    assert.deepEqual(await column('payments', 'last_stable'), await column('payments', 'end'));
  });

  await test('a topic is emptied up to its preview, and deleted', async () => {
    await weir(['topic', 'truncate', 'orders', '--before', '1h', '--yes']);
    await weir(['topic', 'empty', 'orders', '-p', 1, '--before-offset', 4, '--yes']);
    await refused(['topic', 'truncate', 'orders'], 4, /28 records of topic orders \(read by job copier\)/);
    assert.deepEqual(await column('orders', 'start'), [0, 4, 0]);
    await go('/topics/orders');
    await press('Empty topic');
    await dialog.getByText('28 records will be deleted').waitFor();
    await dialog.getByRole('link', { name: 'copier' }).waitFor();
    await look('topic-empty');
    await produce('orders', 2, 1);
    await submit('Delete records');
    await page
      .locator('.topic-page')
      .getByText(/^1 record\b/)
      .waitFor();
    assert.deepEqual(await column('orders', 'start'), [12, 10, 10]);
    assert.equal((await described('orders')).records, 1);

    await go('/topics/payments');
    await press('Delete topic');
    await submit('Delete topic');
    await page.waitForURL('**/topics');
    await refused(['topic', 'describe', 'payments'], 1, /no topic payments/);
  });

  await test('the request after a write sees its effect', async () => {
    assert.equal((await call('POST', '/v1/topics', { name: 'brief' })).status, 201);
    assert.equal((await get('/v1/topics/brief')).partitions, 1);
    await call('POST', '/v1/topics/brief/settings', { set: { 'retention.ms': '1m' } });
    assert.equal((await get('/v1/topics/brief')).retention_ms, 60_000);
    await call('DELETE', '/v1/topics/brief');
    assert.equal((await call('GET', '/v1/topics/brief')).status, 404);
  });

  await test('what would do harm is refused, and no route creates a topic by accident', async () => {
    await weir(['topic', 'create', 'latest', '-c', 'cleanup.policy=compact']);
    await refused(['topic', 'truncate', 'latest', '--yes'], 1, /cleanup.policy=compact,delete/);
    await refused(['topic', 'truncate', '__weir_jobs', '--yes'], 1, /internal topic/);
    for (const [status, method, path, body] of [
      [409, 'DELETE', '/v1/topics/__consumer_offsets'],
      [409, 'POST', '/v1/topics', { name: '__weir_mine' }],
      [409, 'POST', '/v1/topics/__weir_jobs/settings', { set: { 'cleanup.policy': 'delete' } }],
      [400, 'POST', '/v1/topics/orders/truncate?dry_run=true'],
      [400, 'POST', '/v1/topics/orders/truncate', { dry_run: true }],
      [400, 'POST', '/v1/topics/orders/truncate', { partitions: ['0'] }],
      [400, 'POST', '/v1/topics/orders/truncate', { before: '-1' }],
      [400, 'POST', '/v1/transactions/abort', {}],
      [404, 'POST', '/v1/topics/typo/truncate'],
      [404, 'POST', '/v1/topics/typo/partitions', { partitions: 5 }],
      [404, 'POST', '/v1/topics/typo/settings', { set: { 'retention.ms': 5 } }],
      [404, 'GET', '/v1/transactions?topic=typo'],
      [404, 'DELETE', '/v1/topics/typo'],
    ])
      assert.equal((await call(method, path, body)).status, status, `${method} ${path} ${JSON.stringify(body)}`);
    assert.equal((await described('orders')).records, 1);
    assert.deepEqual(
      (await json('topic', 'ls')).map((topic) => topic.name),
      ['copy', 'latest', 'orders'],
    );
  });

  await test('without two of three nodes, the list says that a topic takes no writes', async () => {
    for (const node of [3, 2]) await weir(['cluster', 'kill', node]);
    assert.match(await weir(['topic', 'ls']), /orders .* 3 take no acks=all writes/);
    assert.match(await weir(['topic', 'describe', 'orders']), /no acks=all writes|no leader/);
  });
});
