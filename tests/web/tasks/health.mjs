// Each state of the diagnosis, caused for real, and named by `weir health`, on the page, by every node and in /metrics.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { binary, test, until, withCluster } from '../real_cluster.mjs';

const files = mkdtempSync(join(tmpdir(), 'weir-health-'));
process.on('exit', () => rmSync(files, { recursive: true }));
const file = (name, text) => (writeFileSync(join(files, name), text), join(files, name));
const scrapes = file('prometheus.yml', 'scrape_configs: []\n');

// Debian's clients know neither share groups nor reassignments, so these two requests are written out.
const int32 = (n) => [n >>> 24, (n >> 16) & 255, (n >> 8) & 255, n & 255];
const text = (s) => [s.length + 1, ...Buffer.from(s)];
const list = (items) => [items.length + 1, ...items.flat()];
const firstPartition = (topic, fields) => [...list([[...text(topic), ...list([[...int32(0), ...fields, 0]]), 0]]), 0];
function kafka(address, key, body) {
  const request = [0, key, 0, 0, ...int32(1), 255, 255, 0, ...body];
  const [host, port] = address.split(':');
  const socket = connect(Number(port), host);
  socket.write(Buffer.from([...int32(request.length), ...request]));
  return new Promise((done, fail) => socket.once('data', () => done(socket.destroy())).once('error', fail));
}

const broken = createServer((_, response) => response.writeHead(503).end());
await new Promise((done) => broken.listen(0, '127.0.0.1', done));
const brokenUrl = `http://127.0.0.1:${broken.address().port}/`;

await withCluster(['--set', `weir.scrape.config.file=${scrapes}`], async (cluster) => {
  const { weir, attempt, python, start, page, go, get, look, url, brokers, dir } = cluster;
  const health = async () => JSON.parse((await attempt(['health', '--json'])).out);
  const metrics = async (nodes = [1, 2, 3]) =>
    (await Promise.all(nodes.map(async (n) => (await fetch(`${url(n)}/metrics`)).text()))).join('');
  const well = () => weir(['health', '--wait', '1m']);
  const unfold = async () => {
    if (!(await page.locator('.others[open]').count())) await page.click('.others > summary');
  };
  /** Waits until the command, the page and the metrics have the problem, and returns it. */
  async function named(kind, subject) {
    const found = await until(`${kind} ${subject}`, async () =>
      (await health()).problems.find((p) => p.kind === kind && p.subject === subject),
    );
    await unfold();
    const step = found.next === 'weir alert ls' ? 'Show alerts' : found.next; // a link takes that command's place
    // It may be folded under its cause.
    await page.locator(`.others [data-kind=${kind}]`).getByText(step).first().waitFor({ state: 'attached' });
    assert.match(await metrics([1]), new RegExp(`weir_health_problem{kind="${kind}",[^}]*subject="${subject}"} 1`));
    return found;
  }
  const table = (name, columns, options = '') =>
    `CREATE TABLE ${name} (${columns}) WITH ('connector' = 'kafka', 'topic' = '${name}', 'format' = 'json',
       'properties.bootstrap.servers' = '${brokers}'${options});`;
  const source = (name, columns = 'n INT') => table(name, columns, ", 'scan.startup.mode' = 'earliest-offset'");
  const job = (name, script) => weir(['sql', '-f', file('job.sql', `SET 'pipeline.name' = '${name}'; ${script}`)]);
  const copy = (name, from) =>
    job(name, `${source(from)} ${table(`${name}_out`, 'n INT')} INSERT INTO ${name}_out SELECT n FROM ${from};`);
  const produce = (topic, count, row = { n: 1 }) => weir(['produce', topic], `${JSON.stringify(row)}\n`.repeat(count));
  const client = (script) =>
    python(
      `import os, time\nfrom confluent_kafka import *\nat = {'bootstrap.servers': os.environ['WEIR_BROKERS']}\n${script}`,
    );
  const said = (process, word) =>
    until(word, () => process.result.out.includes(word) || assert.fail(process.result.err));

  for (const topic of ['payments', 'poison', 'spoiled', 'clicks', 'outbox'])
    await weir(['topic', 'create', topic, '-p', 1]);
  await weir(['topic', 'create', 'orders', '-p', 2]);

  await test('a cluster that is well says so', async () => {
    assert.equal(await well(), 'ok: no problems\n');
    await until('the same on node 2', async () => {
      assert.deepEqual(await get('/v1/health', 2), { status: 'ok', problems: [], incidents: [], mutes: [] });
      return true;
    });
    assert.equal((await attempt(['health', '--wait', 'soon'])).code, 2);
    await go('/');
    await page.waitForSelector('.health.ok');
  });

  await test('an open transaction is named with those whom it blocks, and aborted on the page', async () => {
    await copy('totals', 'payments');
    await produce('payments', 3);
    const writer = client(`
p = Producer({**at, 'transactional.id': 'billing 1', 'transaction.timeout.ms': 900000})
p.init_transactions(); p.begin_transaction(); p.produce('payments', '{"n":2}'); p.flush(); print('open')
c = Consumer({**at, 'group.id': 'ledger', 'auto.offset.reset': 'earliest', 'auto.commit.interval.ms': 500})
c.subscribe(['payments'])
while True: c.poll(1)`);
    await said(writer, 'open');
    await produce('payments', 40);
    await until('the warning', async () => (await attempt(['health'])).out.includes('transaction abort'));
    const { since_ms, next } = await named('transaction_open', 'billing 1');
    assert.equal(next, "weir transaction abort 'billing 1'");
    await until('both readers', async () =>
      (await attempt(['health'])).out.includes('Blocks: group ledger, job totals'),
    );
    assert.equal((await attempt(['health'])).code, 1);
    for (const node of [2, 3])
      await until('the same time', async () => (await get('/v1/health', node)).problems[0].since_ms === since_ms);
    assert.match(await metrics(), /weir_partition_last_stable_offset{topic="payments",partition="0"} 3\n/);
    await until('the lag', async () => (await metrics()).includes('weir_job_lag_records{job="totals"} 41\n'));
    assert.match(await weir(['info']), /Open transaction billing 1/);
    await look('transaction');
    await go('/jobs');
    await page.locator('tr', { hasText: 'totals' }).getByText('blocked').waitFor();
    assert.equal(
      await page
        .locator('.banner')
        .getByRole('button', { name: /Abort|Mute/ })
        .count(),
      0,
    );
    await go('/');
    await page.locator('.health').getByRole('button', { name: 'Abort transaction' }).click();
    await look('abort');
    await page.getByRole('dialog').getByRole('button', { name: 'Abort transaction' }).click();
    await well();
    await until('the job', async () => (await get('/v1/jobs/totals')).rows_in === 43);
    // A group that dies before it has committed these records is a problem for the tests that follow.
    await until('the commit', async () => (await get('/v1/groups/ledger')).lag === 0);
    writer.child.kill('SIGKILL');
  });

  await test('jobs that fail, drop everything or cannot write are named, and their lag moves', async () => {
    await copy('fragile', 'poison');
    const times = 'ts BIGINT, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et';
    await job(
      'windows',
      `${source('clicks', times)} ${table('counts', 'n BIGINT')} INSERT INTO counts SELECT COUNT(*)
      FROM TABLE(TUMBLE(TABLE clicks, DESCRIPTOR(et), INTERVAL '1' SECOND)) GROUP BY window_start, window_end;`,
    );
    await job(
      'courier',
      `${source('outbox')} CREATE TABLE hook (n INT) WITH ('connector' = 'http', 'url' = '${brokenUrl}');
      INSERT INTO hook SELECT n FROM outbox;`,
    );
    await produce('outbox', 1);
    await produce('clicks', 1, { ts: Date.now() + 86_400_000 });
    await weir(['produce', 'poison'], 'not JSON\n');
    await go('/');
    await named('job_watermark_ahead', 'windows');
    await produce('clicks', 20, { ts: Date.now() });
    await named('job_drops_late', 'windows');
    await named('sink_failing', 'courier');
    await named('job_failed', 'fragile');
    await produce('poison', 180);
    await until('the lag', async () => (await get('/v1/jobs/fragile', 2)).lag === 181);
    await until('the command', async () => /fragile .* 181 /.test(await weir(['job', 'ls'])));
    await until('the metric', async () => (await metrics()).includes('weir_job_lag_records{job="fragile"} 181\n'));
    await look('jobs');
    assert.equal((await named('job_failed', 'fragile')).next, 'weir consume -p 0 -o 0 --to 1 poison');
    await weir(['job', 'resume', 'fragile', '--skip', 1]);
    await until('the rest', async () => (await get('/v1/jobs/fragile')).lag === 0);
    await named('job_rows_lost', 'windows');
    await page.$$eval('.incidents details', (all) => all.forEach((folded) => (folded.open = true)));
    const loss = page.locator('[data-kind=job_rows_lost]', { hasText: 'Job windows' });
    await loss.getByRole('button', { name: 'Acknowledge the loss' }).click();
    await loss.waitFor({ state: 'detached' });
    const acknowledge = ['health', 'acknowledge', 'job_rows_lost', 'windows'];
    await produce('clicks', 20, { ts: Date.now() });
    assert.equal((await named('job_rows_lost', 'windows')).next, `weir ${acknowledge.join(' ')}`);
    assert.match(await weir(acknowledge), /^Acknowledged/);
    assert.equal((await attempt(['health', 'acknowledge', 'records_lost', 'clicks'])).code, 1);
    for (const name of ['fragile', 'windows', 'courier']) await weir(['job', 'drop', name, '--yes']);
  });

  await test('groups that fall behind are named, share groups too, and a partial total says so', async () => {
    const reader = client(`
p = Producer(at)
def write(n):
    for i in range(n): p.produce('orders', 'x', partition=i % 2, timestamp=int(time.time() * 1000) - 300000)
    p.flush()
write(2000)
c = Consumer({**at, 'group.id': 'slow', 'auto.offset.reset': 'earliest', 'enable.auto.commit': False})
c.subscribe(['orders'])
while c.poll(1) is None: pass
c.commit(offsets=[TopicPartition('orders', 0, 10)], asynchronous=False); print('committed')
for at in range(11, 1000):
    write(20); c.poll(0); c.commit(offsets=[TopicPartition('orders', 0, at)], asynchronous=False); time.sleep(0.5)`);
    await said(reader, 'committed');
    const fromStart = [...text('queue'), ...firstPartition('orders', [...int32(0), ...int32(0)])];
    await until('the share group', async () => {
      for (const address of brokers.split(',')) await kafka(address, 91, fromStart);
      return (await get('/v1/groups/queue')).lag >= 1000;
    });
    await go('/groups/slow');
    assert.match((await named('group_behind', 'slow')).message, /is 5m.* behind/);
    await until('its verdict', async () => (await get('/v1/groups/queue')).backlog);
    assert.match((await health()).problems.find((p) => p.subject === 'queue').kind, /^group_(stopped|idle)$/);
    assert.match(await metrics(), /weir_group_lag_records{group="queue",topic="orders",partition="0"} \d{4}/);
    await page.click('.others > summary');
    await page.locator('.title .tag.warn').getByText('Stable · behind').waitFor();
    await page.locator('.facts').getByText('≥').waitFor();
    await page.locator('.lag-trend canvas').waitFor();
    await look('group');
    await go('/groups');
    await page.locator('tr', { hasText: 'slow' }).locator('.tag.warn').waitFor();
    await look('groups');
    reader.child.kill('SIGKILL');
    await weir(['topic', 'delete', 'orders', '--yes']);
  });

  await test('a broken rule, a failing receiver and a refused scrape configuration are named', async () => {
    const expr = 'weir_connections / on() weir_connections > 0';
    const rules = { groups: [{ name: 'g', interval: '1s', rules: [{ alert: 'Skewed', expr }] }] };
    await weir(['alert', 'apply', file('rules.yml', JSON.stringify(rules))]);
    const receivers = [{ name: 'ops', webhook_configs: [{ url: brokenUrl }] }];
    await weir([
      'alert',
      'apply',
      file('notify.yml', JSON.stringify({ route: { receiver: 'ops', group_wait: '0s' }, receivers })),
    ]);
    await weir(['alert', 'raise', 'alertname=Fire, severity=critical']);
    file('prometheus.yml', 'scrape_configs: [');
    await go('/');
    await named('rule_broken', 'Skewed');
    await named('receiver_failing', 'ops');
    assert.equal((await named('alert_firing', 'Fire')).severity, 'critical');
    await named('scrape_config_refused', '2');
    file('prometheus.yml', 'scrape_configs: []\n');
    await weir([
      'alert',
      'apply',
      file('notify.yml', JSON.stringify({ route: { receiver: 'none' }, receivers: [{ name: 'none' }] })),
    ]);
    await weir(['alert', 'silence', 'add', 'alertname=Fire']);
    rules.groups[0].rules[0].expr = 'weir_connections < 0';
    await weir(['alert', 'apply', file('rules.yml', JSON.stringify(rules))]);
    await well();
  });

  await test('a move is no illness', async () => {
    await weir(['topic', 'create', 'big', '-p', 1, '-r', 2]);
    await weir(['bench', 'produce', '-t', 'big', '-n', 6000, '-s', 1000, '--batch', 50]);
    await weir(['config', 'set', 'topic', 'big', 'follower.replication.throttled.replicas=*']);
    for (const node of [1, 2, 3])
      await weir(['config', 'set', 'broker', node, 'follower.replication.throttled.rate=1000']);
    const [kept, left] = (await get('/v1/partitions?topic=big')).partitions[0].replicas;
    await kafka(brokers.split(',')[0], 45, [
      ...int32(30_000),
      ...firstPartition('big', list([int32(kept), int32(6 - kept - left)])),
    ]);
    await go('/');
    assert.match((await named('partitions_moving', 'partitions')).message, /\d+ % copied: big-0 from nodes/);
    await well();
    const { states, replication_factor } = await get('/v1/topics/big');
    assert.deepEqual([states, replication_factor], ['v', 2]);
    assert.doesNotMatch(await metrics(), /weir_under_replicated_partitions [1-9]/);
    assert.equal(JSON.parse(await weir(['info', '--json'])).under_replicated, 0);
    await weir(['topic', 'delete', 'big', '--yes']);
  });

  await test('the lag of a failed job is still a metric when its node is gone', async () => {
    await page.goto('about:blank');
    await copy('orphan', 'spoiled');
    await weir(['produce', 'spoiled'], 'not JSON\n');
    await until('the failure', async () => (await get('/v1/jobs/orphan')).state === 'failed');
    const { node } = await get('/v1/jobs/orphan');
    await weir(['cluster', 'kill', node]);
    await produce('spoiled', 50);
    const others = [1, 2, 3].filter((n) => n !== node);
    await until('the lag', async () => (await metrics(others)).includes('weir_job_lag_records{job="orphan"} 51\n'));
    await weir(['cluster', 'start', node]);
    await weir(['job', 'drop', 'orphan', '--yes']);
    await go('/');
    await well();
  });

  await test('the command gets past a frozen node, and names one in safe mode', async () => {
    await weir(['cluster', 'pause', 1]);
    // A node that was short of CPU takes longer to blame another.
    const codes = new Set();
    await until('the frozen node', async () => {
      const result = await attempt(['health']);
      codes.add(result.code);
      assert.match(result.out, /Node 1 (is down|does not respond)/);
      return result;
    }).finally(() => weir(['cluster', 'resume', 1]));
    assert.deepEqual([...codes], [1]);
    await well();
    await weir(['cluster', 'kill', 3]);
    await go('/cluster');
    assert.equal((await named('node_down', '3')).next, 'weir cluster start 3');
    assert.match(await weir(['info']), /^ +3 +127\.0\.0\.1:\d+ .* down$/m);
    await until('one time on both nodes', async () => {
      const [one, two] = await Promise.all([1, 2].map((n) => get('/v1/health', n)));
      return one.problems[0].since_ms === two.problems[0].since_ms;
    });
    const safe = start(binary, ['server', join(dir, 'node-3.properties'), '--safe-mode']);
    await named('node_safe_mode', '3');
    safe.child.kill('SIGKILL');
    await safe.done;
  });

  await test('without a quorum the voters are named, no job is green, and the rules do not vanish', async () => {
    await weir(['cluster', 'kill', 2]);
    await go('/jobs');
    await named('quorum_lost', 'quorum');
    await named('voter_cannot_vote', '2');
    assert.equal((await attempt(['health'])).code, 1);
    assert.match(await weir(['info']), /lost its majority/);
    assert.equal((await fetch(`${url()}/readyz`)).status, 200);
    await page.locator('tr', { hasText: 'totals' }).locator('.tag.crit').waitFor();
    const rules = await get('/api/v1/rules');
    assert.ok(rules.error || rules.data.groups.length === 1, JSON.stringify(rules));
    await go('/cluster');
    await unfold();
    await look('no-quorum');
    const waiting = attempt(['health', '--wait', '2m']);
    await Promise.all([2, 3].map((node) => weir(['cluster', 'start', node])));
    assert.equal((await waiting).code, 0);
  });
});
