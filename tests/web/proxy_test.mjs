// The dashboard of three real nodes under a prefix behind nginx, which is configured as docs/operate/proxy.md says.
//   [WEIR_SECURE=1] node proxy_test.mjs WEIR UI_DIR [SCREENSHOT_DIR]
// An open cluster is behind a proxy that strips the prefix. A secure one is behind one that keeps it, like an ingress.
import assert from 'node:assert/strict';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts, test, until, withCluster } from './real_cluster.mjs';

const secure = Boolean(process.env.WEIR_SECURE);
const nodes = [1, 2, 3];
const manual = readFileSync(new URL('../../docs/operate/proxy.md', import.meta.url), 'utf8');
const [location] = /location [^}]+}/.exec(manual);
const route = (path, to) => location.replace('/weir/', `${path}/`).replace('http://weir', to);

function nginxSettings(port, url) {
  const scheme = secure ? 'https' : 'http';
  return `daemon off; master_process off; pid nginx.pid; events {}
    http {
      access_log off;
      ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path .;`).join(' ')}
      upstream weir { ${nodes.map((n) => `server ${new URL(url(n)).host} max_fails=0;`).join(' ')} }
      server {
        listen 127.0.0.1:${port} ${secure ? 'ssl; ssl_certificate proxy.pem; ssl_certificate_key proxy.key' : ''};
        add_header X-Node $upstream_addr always;
        location / { return 404; }
        ${route('/tools/weir', `${scheme}://weir${secure ? '' : '/'}`)}
        ${route('/stripped', `${scheme}://weir/`)}
        ${route('/remote', `${scheme}://weir/`).replace('$proxy_add_x_forwarded_for', '192.0.2.1')}
        ${nodes.map((n) => route(`/weir-${n}`, url(n))).join('\n')}
      }
    }`;
}

await withCluster(secure ? ['--secure'] : [], async ({ home, dir, url, start, weir, page, look }) => {
  const port = await freePorts();
  const origin = `${secure ? 'https' : 'http'}://localhost:${port}`;
  const base = `${origin}/tools/weir`;
  const button = (name) => page.getByRole('button', { name, exact: true });
  const heading = (name) => page.getByRole('heading', { name }).first().waitFor();
  const logIn = async () => {
    const [, password] = /password="([^"]+)"/.exec(readFileSync(join(dir, 'client.properties'), 'utf8'));
    await page.getByLabel('User name').fill('admin');
    await page.getByLabel('Password').fill(password);
    await button('Log in').click();
    await page.getByLabel('Password').waitFor({ state: 'hidden' });
  };
  const advertise = async (urlOf) => {
    await page.goto('about:blank');
    await weir(['cluster', 'down']);
    for (const n of nodes) appendFileSync(join(dir, `node-${n}.properties`), `weir.http.advertised.url=${urlOf(n)}\n`);
    await weir(['cluster', 'up']);
  };
  const createTopic = async (at, name) => {
    await page.goto(`${at}/topics`);
    await button('New topic').click();
    await page.getByRole('dialog').getByLabel('Name').first().fill(name);
    await button('Create').click();
  };
  let serving; // the node of the page's WebSocket
  page.on('websocket', (socket) =>
    socket.on('framereceived', ({ payload }) => (serving = /"local_node":(\d)/.exec(payload)?.[1] ?? serving)),
  );
  const openCluster = async () => {
    await page.goto('about:blank');
    serving = undefined;
    await page.goto(`${base}/cluster`);
    return until('a node', () => serving);
  };

  const certify = 'req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -out proxy.pem -keyout proxy.key';
  if (secure) await start('openssl', certify.split(' ')).done;
  writeFileSync(join(home, 'nginx.conf'), nginxSettings(port, url));
  const nginx = start('/usr/sbin/nginx', ['-p', home, '-c', 'nginx.conf', '-e', 'stderr']);
  await until('nginx', () => page.goto(`${origin}/stripped/healthz`).catch(() => assert.fail(nginx.result.err)));
  await weir(['topic', 'create', 'orders', '-p', 1]);
  await weir(['produce', 'orders'], '{"shop":"Oslo"}\n');
  const group = secure ? 'shop/billing' : 'shop billing';
  await weir(['group', 'seek', group, '--topic', 'orders', '--to-earliest', '--yes']);
  const table = (name) =>
    `CREATE TABLE ${name} (v STRING) WITH ('connector'='kafka', 'topic'='${name}', 'format'='raw');`;
  await weir([
    'sql',
    '--name',
    'copier',
    '-e',
    `${table('orders')}${table('copy')} INSERT INTO copy SELECT v FROM orders;`,
  ]);

  if (secure) {
    await test('a login needs no setting, holds on every node, and ends on every node', async () => {
      const statuses = async () => {
        const byNode = new Map();
        await until('every node', async () => {
          const ask = () =>
            fetch('/stripped/v1/topics', { headers: { 'X-Requested-With': 'test' } }).then((r) => [
              r.headers.get('X-Node'),
              r.status,
            ]);
          return byNode.set(...(await page.evaluate(ask))).size === nodes.length;
        });
        return [...byNode.values()];
      };
      await page.goto(`${origin}/stripped/topics/orders`);
      await logIn();
      await heading('orders');
      const [cookie] = await page.context().cookies();
      assert.deepEqual([cookie.path, cookie.secure], ['/stripped', true]);
      assert.deepEqual(await statuses(), [200, 200, 200]);
      await Promise.all([page.waitForEvent('load'), button('Log out').click()]);
      await page.context().addCookies([cookie]);
      assert.deepEqual(await statuses(), [401, 401, 401]);
      await page.context().clearCookies();
    });
    await advertise(() => base);
    await page.goto(base);
    await logIn();
  }

  await test('every page loads, and no request or link leaves the prefix', async () => {
    const wrong = [];
    const check = (r) => (r.url().startsWith(base) && ![401, 403, 404].includes(r.status())) || wrong.push(r.url());
    page.on('response', check);
    const paths =
      'cluster cluster/2 replication topics topics/orders groups jobs jobs/copier alerts query drills history clients';
    for (const path of ['', ...paths.split(' '), `groups/${encodeURIComponent(group)}`]) {
      await page.goto(`${base}/${path}`);
      await page.locator('.connection.live').waitFor();
      await page.locator('main :is(h1, h2)').first().waitFor({ state: 'attached' });
      const links = await page.locator('a[href^="/"]').evaluateAll((all) => all.map((a) => a.getAttribute('href')));
      wrong.push(...links.filter((link) => link.lastIndexOf('/tools/weir/') !== 0));
    }
    page.off('response', check);
    assert.deepEqual(wrong, []);
  });

  await test("an alert's link opens the records of its window", async () => {
    await weir(['topic', 'create', 'access', '-p', 1]);
    const line = (status) => `{"time":"2024-03-01T12:00:30Z","status":${status}}\n`;
    await weir(['produce', 'access'], line(200) + line(502));
    await weir(['monitor', 'add', 'access', '--error', 'status >= 500', '--to', home]);
    const path = '/?job=access_monitor&column=errors&start=2024-03-01T12:00:00Z&end=2024-03-01T12:01:00Z';
    await page.goto(`${base}/alerts`);
    const body = JSON.stringify([{ labels: { alertname: 'Failing' }, annotations: { records_url: url() + path } }]);
    const init = { method: 'POST', headers: { 'Content-Type': 'application/json', 'X-Requested-With': 'test' }, body };
    assert.equal(await page.evaluate(async (init) => (await fetch('api/v2/alerts', init)).status, init), 200);
    await page.getByRole('link', { name: 'Show the records' }).click();
    assert.equal(decodeURIComponent(page.url()), base + path);
    await page.reload();
    await page.getByRole('dialog').getByText('"status":502').waitFor();
    await button('Close').click();
    await until('the wall', () => page.url() === `${base}/?job=access_monitor`);
  });

  await test('links, the way back, a download and a write work', async () => {
    await page.goto(`${base}/topics`);
    await page.getByRole('link', { name: 'orders', exact: true }).first().click();
    await page.getByText('Oslo').first().waitFor();
    assert.equal(page.url(), `${base}/topics/orders`);
    await look('topic');
    const [file] = await Promise.all([page.waitForEvent('download'), page.getByText('Download JSON').click()]);
    assert.match(readFileSync(await file.path(), 'utf8'), /Oslo/);
    await page.goBack();
    await button('New topic').waitFor();
    await createTopic(base, 'returns');
    await heading('returns');
    assert.equal(page.url(), `${base}/topics/returns`);
  });

  if (!secure)
    await test('the page connects again when its node hangs', async () => {
      const frozen = await openCluster();
      await weir(['cluster', 'pause', frozen]);
      await until('another node', () => serving !== frozen, 240);
      await weir(['cluster', 'resume', frozen]);
      assert.equal(page.url(), `${base}/cluster`);
    });

  if (secure)
    await test('the page asks for a login when its node hangs with the session', async () => {
      const [keeper] = (await page.context().cookies())[0].value;
      await openCluster();
      await weir(['cluster', 'pause', keeper]);
      await page.getByLabel('Password').waitFor({ timeout: 240_000 });
      await weir(['cluster', 'resume', keeper]);
      await page.context().clearCookies();
      await page.reload();
      await logIn();
    });

  await test('the page stays at the proxy when its node is killed', async () => {
    const killed = await openCluster();
    await weir(['cluster', 'kill', killed]);
    if (secure && (await page.context().cookies())[0].value.startsWith(killed)) await logIn();
    await until('another node', () => serving !== killed);
    assert.equal(page.url(), `${base}/cluster`);
    await look('killed');
  });

  if (!secure)
    await test('under an advertised prefix, a visitor from another machine may not write', async () => {
      await advertise(() => `${origin}/remote`);
      await createTopic(`${origin}/remote`, 'unwanted');
      await page.getByText('a write through a proxy needs').waitFor();
      await look('refused');
      assert.doesNotMatch(await weir(['topic', 'list']), /unwanted/);
    });

  await test('the page moves to the prefix of another node', async () => {
    await advertise((n) => `${origin}/weir-${n}`);
    await page.goto(`${origin}/weir-1/cluster?range=5m`);
    if (secure) await logIn();
    await page.locator(`a[href="${origin}/weir-2"]`).waitFor();
    await weir(['cluster', 'kill', 1]);
    await page.waitForURL(/\/weir-[23]\/cluster\?range=5m$/);
    if (secure) await logIn();
    await page.locator(`a[href$="/cluster/2"]`).first().waitFor();
  });
});
