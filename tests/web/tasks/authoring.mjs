// Queries, jobs and rules, on the page and with the commands.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { binary, test, until, withCluster } from '../real_cluster.mjs';

await withCluster([], async ({ weir, attempt, start, page, go, get, look, home, brokers, url }) => {
  const button = (name, within = page) => within.getByRole('button', { name, exact: true });
  const dialog = page.locator('dialog[open]');
  const row = (name) => page.locator('.named-rows > li').filter({ has: page.getByText(name, { exact: true }) });
  const lines = (...values) => values.map((v) => (typeof v === 'string' ? v : JSON.stringify(v)) + '\n').join('');
  const rows = async (sql) => (await weir(['sql', '--json', '-e', sql])).trim().split('\n').map(JSON.parse);
  const job = async (name) => JSON.parse(await weir(['job', 'show', name, '--json']));
  async function ask(text) {
    await page.fill('textarea', text);
    await page.keyboard.press('Control+Enter');
  }

  const markup = '<img src=x onerror=alert(1)>';
  await weir(['topic', 'create', 'shop.orders-v2', 'notes', 'drift', '--partitions', 1]);
  await weir(['topic', 'create', 'clicks', '--partitions', 2]);
  const orders = [20, 5, 7].map((total, i) => ({ total, to: { city: i < 2 ? 'Oslo' : 'Lima' }, note: markup }));
  await weir(['produce', 'shop.orders-v2'], lines(...orders));
  await weir(['produce', 'notes'], lines('=1+1', '\x1b[2Jwiped', { n: 1 }));
  const drifting = Array.from({ length: 1200 }, (_, n) => ({ n: n === 600 ? 'many' : n }));
  await weir(['produce', 'drift'], lines(...drifting));

  await test("another site's image, form and script make the node connect nowhere", async () => {
    let asked = 0;
    const site = createServer((request, response) => {
      if (request.url.startsWith('/schemas')) asked++;
      response.writeHead(request.url === '/' ? 200 : 404, { 'Content-Type': 'text/html' }).end('<form method="post">');
    });
    await new Promise((listens) => site.listen(0, '127.0.0.1', listens));
    const { port } = site.address();
    await weir(['topic', 'create', 'framed', '--partitions', 1]);
    await weir(['produce', 'framed'], '\0\0\0\0\x01\x02x\n');
    const sql = `CREATE TABLE t (k STRING) WITH ('connector' = 'kafka', 'topic' = 'framed', 'format' = 'avro-confluent',
      'avro-confluent.url' = 'http://127.0.0.1:${port}'); SELECT k FROM t`;
    const query = `${url()}/v1/query?${new URLSearchParams({ sql })}`;
    try {
      for (const host of ['localhost', '127.0.0.1']) {
        await page.goto(`http://${host}:${port}/`);
        await page.evaluate(async (query) => {
          await new Promise((onerror) => Object.assign(new Image(), { onerror, src: query }));
          for (const method of ['GET', 'POST']) await fetch(query, { method, mode: 'no-cors' }).catch(() => {});
        }, query);
        const refusal = page.waitForResponse(query);
        await page.evaluate((action) => Object.assign(document.forms[0], { action }).submit(), query);
        assert.equal((await refusal).status(), 403);
        await page.waitForURL(query);
      }
      assert.equal(asked, 0);
      await fetch(query);
      assert.ok(asked > 0, 'the query does connect when a program sends it');
    } finally {
      site.close();
      await weir(['topic', 'delete', 'framed', '--yes']);
    }
  });

  await test('a topic is queried without a CREATE TABLE by the command', async () => {
    const sums =
      'SELECT o.to.city AS city, SUM(total) AS n FROM shop.orders-v2 o GROUP BY o.to.city ORDER BY n DESC LIMIT 5';
    assert.deepEqual(await rows(sums), [
      { city: 'Oslo', n: 25 },
      { city: 'Lima', n: 7 },
    ]);
    const notes = await weir(['sql', '-e', 'SELECT * FROM notes']);
    assert.ok(notes.includes('wiped') && !notes.includes('\x1b'), notes);
    assert.match(await weir(['sql', '-e', 'SHOW TABLES']), /notes +topic/);
    assert.match(await weir(['sql', '-e', 'DESCRIBE shop.orders-v2']), /to +ROW<city STRING>/);
    const { out, err } = await attempt(['sql', '--json', '-e', 'SELECT COUNT(n) AS n FROM drift']);
    assert.equal(out, '{"n":1199}\n');
    assert.match(err, /1 record .* counts as NULL.* drift\/0\/600: field `n` is not a valid BIGINT/);
    const live = start(binary, ['sql', '--follow', '-e', "SELECT value FROM notes WHERE value LIKE 'new%' LIMIT 1"]);
    await weir(['produce', 'notes'], 'newer\n');
    assert.match((await live.done).out, /newer/);
  });

  await test('a topic is queried on the page, also from the mode for PromQL', async () => {
    await go('/query');
    await ask('SELECT * FROM shop.orders-v2');
    await page.getByRole('cell', { name: markup }).first().waitFor();
    assert.equal(await button('SQL').getAttribute('aria-pressed'), 'true');
    await page.getByText('inferred from 3 records').click();
    await page.getByText('ROW<`city` STRING>').waitFor();
    await look('query-topic');
    await ask('SELECT COUNT(n) FROM drift');
    await page.getByText('The first is drift/0/600').waitFor();
    await page.fill('textarea', '');
    await page.keyboard.type('SELECT * FROM shop.o');
    await page.getByRole('option', { name: 'shop.orders-v2' }).waitFor();
    await look('query-completions');
    await page.getByRole('option', { name: 'shop.orders-v2' }).click();
    assert.equal(await page.inputValue('textarea'), 'SELECT * FROM `shop.orders-v2`');
  });

  await test('a job that lacks a table is refused with its declaration', async () => {
    const script = `CREATE TABLE large WITH ('connector' = 'kafka', 'topic' = 'large-orders', 'format' = 'json') AS
      SELECT total FROM \`shop.orders-v2\` WHERE total > 6`;
    const { code, err } = await attempt(['sql', '-e', script]);
    assert.equal(code, 2);
    await weir(['sql', '-e', err.split('Put this before the statement:')[1] + script]);
    await until('its rows', async () => (await rows('SELECT COUNT(*) AS n FROM large-orders'))[0].n === 2);

    await go('/jobs?new=1');
    await page.fill('textarea', script);
    await button('Explain').click();
    await button('Add the CREATE TABLE').click();
    await page.locator('.plan').waitFor();
  });

  await test('a query becomes a job', async () => {
    await go('/query?in=sql');
    await page.fill('textarea', 'SELECT total FROM shop.orders-v2 WHERE total > 100');
    await button('Make a job of it').click();
    await page.getByLabel('Name').fill('huge');
    await button('Start').click();
    await page.getByText('filters all of them out').waitFor();
    assert.match(await weir(['job', 'describe', 'huge']), /Flow .* filters all of them out/);
  });

  await test('a job is written from a template, explained and started', async () => {
    await weir(['produce', 'clicks', '-p', 0], lines({ page: '/' }));
    await go('/jobs');
    await page.getByRole('link', { name: 'New job' }).click();
    await page.getByLabel('Template').selectOption('clicks');
    await page.locator('.plan').waitFor();
    const script = (await page.inputValue('textarea')).replace(/,\s*'scan.watermark.idle-timeout' = '10 s'/, '');
    await page.fill('textarea', script.replace('COUNT(*)', 'COUNT(pgae)'));
    await button('Start').click();
    await page.getByRole('alert').getByText('did you mean').waitFor();
    await page.locator('.mistake').waitFor();
    await look('job-mistake');
    await page.fill('textarea', script);
    await button('Start').click();
    await page.waitForURL('**/jobs/clicks_per_minute');
  });

  await test('the page and the command say why a job is silent', async () => {
    await page.locator('.flow', { hasText: 'Rows wait for the partition clicks/1' }).waitFor();
    await page.locator('.plan .figures', { hasText: '1 key' }).waitFor();
    assert.match(await weir(['job', 'describe', 'clicks_per_minute']), /clicks-1 gets no newer records[^]*GROUP BY/);
    await page.locator('[data-chart="Lag"] [aria-label*="Lag 0"]').waitFor();
    await look('job-silent');
  });

  await test('a running job gets another script, after a preview', async () => {
    await button('Change the script').click();
    const script = await page.inputValue('textarea');
    await page.fill('textarea', script.replace("'1' MINUTE", "'2' MINUTE"));
    await button('Review the change').click();
    await page.getByRole('alert').getByText('has another definition').waitFor();
    await page.fill('textarea', script.replace('COUNT(*)', 'COUNT(*) + COUNT(DISTINCT `page`)'));
    await button('Review the change').click();
    await dialog.getByText('is NULL in the windows that are open').waitFor();
    await look('job-change');
    await button('Change the job', dialog).click();
    await page.waitForURL('**/jobs/clicks_per_minute');
    await page.locator('.plan', { hasText: 'DISTINCT' }).waitFor();
  });

  await test('a job is exported, saved, dropped, and continued from its savepoint', async () => {
    await button('Export to Flink').click();
    await dialog.getByText(brokers).first().waitFor();
    await button('Close', dialog).click();
    await button('Take a savepoint').click();
    await dialog.getByLabel('Name').fill('before');
    await button('Take it', dialog).click();
    await row('before').waitFor();
    assert.match(await weir(['job', 'savepoints']), /before +clicks_per_minute/);
    await button('Drop job').click();
    await button('Drop job', dialog).click();
    await page.waitForURL('**/jobs');
    assert.equal((await attempt(['job', 'show', 'clicks_per_minute'])).code, 1);
    await row('before').waitFor();
    await look('jobs');
    await button('Start a job from it').click();
    await button('Start').click();
    await page.waitForURL('**/jobs/clicks_per_minute');
    assert.match((await job('clicks_per_minute')).sql, /state-recovery.path' = 'before'/);
    await until('its state', async () => (await job('clicks_per_minute')).status.keys === 1);
    await button('Drop', row('before')).click();
    await button('Drop', dialog).click();
    await row('before').waitFor({ state: 'detached' });
    assert.equal(await weir(['job', 'savepoints', '--json']), '[]\n');
  });

  const rules = (limit) => `groups:\n- name: g\n  rules:\n  - alert: Busy\n    expr: vector(5) > ${limit}\n`;
  const apply = (name, text) => {
    writeFileSync(join(home, name + '.yml'), text);
    return weir(['alert', 'apply', name + '.yml']);
  };
  const edit = (name, editor) =>
    start('env', [`VISUAL=${editor}`, `TMPDIR=${home}`, binary, 'alert', 'edit', name], '').done;

  await test('rules are written, tested and saved on the page, without losing another change', async () => {
    await go('/alerts');
    await button('New rule file').click();
    await page.getByLabel('Name of the file').fill('shop');
    await page.fill('textarea', rules(9).replace('expr', 'exr'));
    await button('Save …').click();
    await page.locator('.mistake').waitFor();
    await page.fill('textarea', rules(9));
    await button('Save …').click();
    await button('Save', dialog).click();
    await button('Edit', row('shop')).click();
    assert.equal(await weir(['alert', 'show', 'shop']), rules(9));
    await page.fill('textarea', rules(1));
    await button('Test').click();
    await page.getByText('1 alert would have fired').waitFor();
    await look('rules-editor');
    await apply('shop', rules(8));
    await button('Save …').click();
    await dialog.getByText('Somebody else has changed').waitFor();
    assert.match(await dialog.locator('del').textContent(), /> 8/);
    await look('rules-conflict');
    await button('Replace their version', dialog).click();
    await row('shop').waitFor();
    assert.equal(await weir(['alert', 'show']), rules(1));
  });

  await test('an alert is silenced', async () => {
    const alert = page.locator('.firing li', { hasText: 'Busy' });
    await button('Silence …', alert).click();
    await button('Silence', alert).click();
    await alert.getByText('silenced', { exact: true }).waitFor();
    assert.match(await weir(['alert', 'silence', 'add', 'alertname=Other', '--for', '1h']), /^{"id":"\w+"}$/m);
    const { id } = JSON.parse(await weir(['alert', 'silence', 'add', 'alertname=Third', '--for', '5m', '--json']));
    assert.match(await weir(['alert', 'silence', 'ls']), new RegExp(id));
  });

  await test('rules are edited in an editor, and deleted on the page', async () => {
    assert.equal((await edit('shop', 'sed -i s/Busy/Loud/')).out, 'The rules `shop` are in force.\n');
    assert.equal((await edit('shop', 'true')).out, 'Nothing was changed.\n');
    assert.match((await edit('shop', 'sed -i s/expr/exr/')).err, /\.yml:5:\d+: [^]*Your text is kept/);
    const raced = await edit('shop', `'${binary}' alert apply shop.yml && sed -i s/Loud/Lost/`);
    assert.match(raced.err, /somebody else has changed/);
    assert.equal(await weir(['alert', 'show', 'shop']), rules(8));
    await go('/alerts');
    await button('Delete', row('shop')).click();
    await button('Delete', dialog).click();
    await row('shop').waitFor({ state: 'detached' });
    assert.deepEqual((await get('/v1/alerts/rules')).files, []);
  });

  await test('a token in the URL of a receiver is not shown, and survives an edit', async () => {
    const asked = [];
    const receiver = createServer((request, response) => response.end(void asked.push(request.url))).unref();
    await new Promise((listening) => receiver.listen(0, '127.0.0.1', listening));
    const url = `http://127.0.0.1:${receiver.address().port}/hook?token=s3cret`;
    await apply(
      'n',
      `route: {receiver: a, group_wait: 1h}\nreceivers: [{name: a, webhook_configs: [{url: "${url}"}]}]\n`,
    );
    assert.match(await weir(['alert', 'show', 'notifications']), /token=\*\*\*"/);
    await button('Edit', row('notifications')).click();
    await page.fill('textarea', (await page.inputValue('textarea')).replace('1h', '0s, group_by: [alertname]'));
    await button('Save …').click();
    assert.doesNotMatch(await dialog.textContent(), /s3cret/);
    await button('Save', dialog).click();
    await row('notifications').waitFor();
    await weir(['alert', 'raise', 'alertname=Test']);
    await until('the notification', () => asked.includes('/hook?token=s3cret'));
  });
});
