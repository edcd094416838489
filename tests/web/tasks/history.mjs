// The page outlives its node, and all nodes tell the same history of events and actions.
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { connect, createServer as createTcpServer } from 'node:net';
import { test, toggleLanguage, until, withCluster } from '../real_cluster.mjs';

const listen = (server) => new Promise((done) => server.listen(0, '127.0.0.1', () => done(server.address().port)));
const script = `CREATE TABLE a (n INT) WITH ('connector' = 'kafka', 'topic' = 'orders', 'format' = 'json');
CREATE TABLE b WITH ('topic' = 'copies') LIKE a; INSERT INTO b SELECT n FROM a; -- hunter2`;

await withCluster([], async ({ url, weir, attempt, get, go, page, look }) => {
  const whole = () =>
    until('three nodes in sync', async () => {
      const { nodes, health } = await get('/v1/cluster');
      return nodes.filter((n) => n.http).length === 3 && health.in_sync === health.replicas;
    });
  /** Opens the page, and waits until it has heard of the other nodes. */
  const open = async (address) => {
    await whole();
    await page.goto(address);
    await page.evaluate(() => globalThis.localStorage.clear());
    await page.reload();
    await page.waitForFunction(() => globalThis.weir?.wire.deltas > 5);
  };
  const nodeOfPage = () => [1, 2, 3].find((n) => page.url().startsWith(url(n) + '/'));
  const movesFrom = async (node) => {
    await page.waitForURL((at) => at.origin !== url(node));
    await page.locator('.failover', { hasText: new RegExp(`${node}.*${nodeOfPage()}`) }).waitFor();
  };
  const sameEverywhere = (path) =>
    until(`the same ${path} on all nodes`, async () => {
      const [first, ...others] = await Promise.all([1, 2, 3].map((n) => get(path, n)));
      for (const other of others) assert.deepEqual(other, first);
      return first.complete && first;
    });

  await test('actions are recorded without their secrets, for the page and the command', async () => {
    await weir(['topic', 'create', 'orders', '-p', '3']);
    await weir(['sql', '--name', 'copy', '-e', script]);
    const post = (path, body, type = 'application/json') =>
      fetch(url(2) + path, { method: 'POST', body, headers: { 'Content-Type': type } });
    await post('/v1/jobs/copy/pause');
    await post('/v1/jobs/<b>/pause');
    await post('/v1/alerts/rules?file=notifications', 'receivers: [{hunter2: 1}]', 'application/yaml');
    await post('/v1/metrics', '{"name":"queue","value":1}');
    const { actions } = await sameEverywhere('/v1/audit');
    assert.deepEqual(
      actions.slice(-3).map((a) => [a.path, a.status, a.node, a.who, a.address]),
      [
        ['/v1/jobs/copy/pause', 200, 2, 'HTTP, loopback', '127.0.0.1'],
        ['/v1/jobs/%3Cb%3E/pause', 404, 2, 'HTTP, loopback', '127.0.0.1'],
        ['/v1/alerts/rules', 400, 2, 'HTTP, loopback', '127.0.0.1'],
      ],
    );
    assert.deepEqual(
      [actions[0].path, actions[0].who, actions[0].address],
      ['/v1/jobs', 'a Kafka client', '127.0.0.1'],
    );
    assert.doesNotMatch(await weir(['consume', '__weir_audit', '-e']), /hunter2/);
    assert.match(await weir(['history', '--actions']), /ok +POST \/v1\/jobs\/copy\/pause\n.*404 not_found/);
    await go('/history?show=actions', 3);
    await page.getByText('POST /v1/jobs/copy/pause').waitFor();
    await look('audit');
  });

  await test('the page leaves a killed node with its path, query, language and theme', async () => {
    await open(url(1) + '/history?q=orders');
    await toggleLanguage(page);
    await page.keyboard.press('d');
    await weir(['cluster', 'kill', '1']);
    await movesFrom(1);
    assert.equal(page.url(), url(nodeOfPage()) + '/history?q=orders');
    assert.equal(await page.locator('html').getAttribute('data-theme'), 'dark');
    await page
      .getByText(/orders.*节点 1 离开了 ISR/)
      .first()
      .waitFor();
    assert.equal(await page.locator('td', { hasText: '节点 1 已离线' }).count(), 0);
    await toggleLanguage(page);
    for (let i = 0; i < 2; i++) await page.keyboard.press('d');
    await page.getByRole('searchbox').fill('');
    await page.locator('td', { hasText: 'node 1 is down' }).waitFor();
    await look('moved');
    await weir(['cluster', 'start', '1']);
  });

  await test('every node and the command tell the same events, each once', async () => {
    await whole();
    const { events } = await sameEverywhere('/v1/history');
    const texts = events.map((e) => e.text);
    for (const text of ['node 1 is down', 'job copy was created'])
      assert.equal(texts.filter((told) => told === text).length, 1, `${text} in ${texts.join('\n')}`);
    assert.equal(events.filter((e) => e.kind === 'topic_created' && e.topics.includes('orders')).length, 1);
    assert.deepEqual(JSON.parse(await weir(['history', '--since', '1h', '--json'])).events[0], events[0]);
    assert.match(await weir(['history']), /\d {2}job copy is paused\n/);
    assert.equal(await weir(['history', '--until', '1h']), 'No events.\n');
    assert.equal((await attempt(['history', '--since', 'yesterday'])).code, 2);
  });

  await test('the page asks before it leaves a frozen node with typed text', async () => {
    await open(url(1) + '/query');
    await page.locator('textarea').first().fill('sum(unfinished');
    await weir(['cluster', 'pause', '1']);
    try {
      await page.getByRole('link', { name: /Move to node/ }).waitFor();
      await look('asks');
      assert.equal(nodeOfPage(), 1);
      await page.locator('textarea').first().fill('');
      await movesFrom(1);
    } finally {
      await weir(['cluster', 'resume', '1']); // or the next tests wait for ever
    }
  });

  await test('another site reads nothing, and the page asks other hosts for one path only', async () => {
    const asked = [];
    const site = createServer((request, response) => {
      asked.push(request.url);
      response.setHeader('Access-Control-Allow-Origin', '*').end('<title>site</title>');
    });
    const other = `http://127.0.0.1:${await listen(site)}`;
    const reads = (address) => page.evaluate((at) => fetch(at).then(Boolean, () => false), address);
    await page.goto(other + '/v1/site');
    for (const path of ['/v1/cluster', '/v1/history', '/v1/audit', '/v1/peer', '/v1/peer?cluster=another', '/readyz'])
      assert.equal(await reads(url(1) + path), false, path);
    await go('/history');
    assert.equal(await reads(other + '/v1/cluster'), false);
    assert.ok(!asked.includes('/v1/cluster'));
    site.close().closeAllConnections();
  });

  await test('behind a tunnel the page stays, offers the other nodes, and reconnects', async () => {
    let passes = true;
    const sockets = [];
    const tunnel = createTcpServer((near) => {
      if (!passes) return near.destroy();
      const far = connect(Number(new URL(url(1)).port), '127.0.0.1');
      for (const socket of [near, far]) sockets.push(socket.on('error', () => {}));
      near.pipe(far).pipe(near);
    });
    const origin = `http://127.0.0.1:${await listen(tunnel)}`;
    const direct = (at) => at.origin !== origin;
    await page.route(direct, (route) => route.abort());
    await open(origin + '/cluster');
    passes = false;
    for (const socket of sockets) socket.destroy();
    const link = page.getByRole('link', { name: 'Open node 3' });
    assert.ok((await link.getAttribute('href')).startsWith(url(3) + '/cluster#'));
    await page.waitForEvent('requestfailed', (request) => request.url().startsWith(url(3)));
    await look('lost');
    passes = true;
    await page.locator('.failover').waitFor({ state: 'detached' });
    assert.equal(page.url(), origin + '/cluster');
    await page.unroute(direct);
    await page.goto('about:blank');
    tunnel.close();
  });

  await test('with all nodes down, the page goes to the first that returns, and the history is whole', async () => {
    await open(url(1) + '/history');
    const before = (await sameEverywhere('/v1/history')).events;
    for (const node of [3, 2, 1]) await weir(['cluster', 'kill', node]);
    await page.getByRole('link', { name: 'Open node 2' }).waitFor();
    const alone = attempt(['cluster', 'start', '3']); // it is ready only with a second node
    await movesFrom(1);
    assert.equal(nodeOfPage(), 3);
    await Promise.all([alone, weir(['cluster', 'start', '2'])]);
    await weir(['cluster', 'start', '1']);
    const { events } = await sameEverywhere('/v1/history');
    const ofNodes = (all) => all.filter((e) => e.kind.startsWith('node_'));
    assert.deepEqual(ofNodes(events).slice(0, ofNodes(before).length), ofNodes(before));
  });
});
