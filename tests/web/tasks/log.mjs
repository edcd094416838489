// A log in text, on the page alone: its lines, their search, its monitor, and who is notified.
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { test, until, withCluster } from '../real_cluster.mjs';

const minute = 60_000;
const end = Math.floor(Date.now() / minute) * minute;
const markup = '<img src=x onerror=alert(1)>';

/** Ten minutes in nginx's format. In the eighth and the last, every fifth request fails. */
function accessLog() {
  const paths = ['/', '/cart', '/search', '/item/7'];
  const line = (_, i) => {
    const [, day, month, year, clock] = new Date(end - 10 * minute + i * 500).toUTCString().split(' ');
    const status = [7, 9].includes(Math.floor(i / 120)) && i % 5 === 0 ? 502 : 200;
    const request = `"GET ${paths[i % 4]} HTTP/1.1" ${status} ${2000 + ((i * 37) % 900) + i}`;
    const agent = i % 100 ? 'Mozilla/5.0' : 'curl/8.5';
    return `10.0.0.${i % 9} - - [${day}/${month}/${year}:${clock} +0000] ${request} "-" "${agent}"\n`;
  };
  return Array.from({ length: 1200 }, line).join('');
}

/** Half an hour of a Java program, with three stack traces. */
function programLog() {
  const line = (_, i) => {
    const time = new Date(end - 30 * minute + i * 6000).toISOString();
    if (i % 100 === 90)
      return (
        `${time} ERROR Payment ${i} failed ${markup}\n` +
        'java.net.SocketTimeoutException: Read timed out\n\tat shop.Bank.charge(Bank.java:42)\n'
      );
    return i % 7 ? `${time} INFO Order ${i} was placed\n` : `${time} WARN Order ${i} is slow\n`;
  };
  return Array.from({ length: 300 }, line).join('');
}

await withCluster([], async ({ weir, page, go, get, look }) => {
  const dialog = page.locator('dialog[open]');
  const press = (name, within = page) => within.getByRole('button', { name, exact: true }).click();
  const lines = page.locator('.log-line');
  const cells = (kind) => page.locator(`.log-${kind}`).allTextContents();
  const search = async (text) => {
    await page.getByLabel('Contains').fill(text);
    await press('Search');
  };
  const hits = (text) => page.locator('.log-hits b').getByText(text, { exact: true }).waitFor();
  const jsonLog = (_, i) =>
    JSON.stringify({ time: new Date(end - i * 1000), level: i ? 'info' : 'error', msg: `step ${i}`, took: i + 0.5 });
  const logs = {
    access: accessLog(),
    program: programLog(),
    json: Array.from({ length: 200 }, jsonLog).reverse().join('\n'),
  };
  for (const [topic, text] of Object.entries(logs)) {
    await weir(['topic', 'create', topic, '--partitions', 1]);
    await weir(['produce', topic], text);
  }

  await test('lines of JSON and of text have their level and message in columns', async () => {
    await go('/topics/json');
    await lines.first().waitFor();
    assert.deepEqual([(await cells('level'))[0], (await cells('message'))[0]], ['error', 'step 0  took=0.5']);
    await press('Show as records');
    await page.locator('.of-value', { hasText: '"msg":"step 0"' }).waitFor();
    await go('/topics/program');
    await page.locator('.log-message', { hasText: `Payment 290 failed ${markup}` }).waitFor();
    assert.equal(await page.locator('.records img').count(), 0);
    await look('log');
  });

  await test('hits are marked, and counted by the time of their lines', async () => {
    await go('/topics/program');
    await search('SLOW');
    await hits('43 hits');
    assert.deepEqual(await page.locator('.log mark').allTextContents(), Array(43).fill('slow'));
    await search('order');
    await hits('297 hits');
    assert.equal(await page.locator('.log-bars .some').count(), 30);
    await go('/topics/access');
    await search('" 502 ');
    await hits('48 hits');
    await look('log-hits');
    const bar = page.locator('.log-bars .some').first();
    const count = /(\d+) hits$/.exec(await bar.getAttribute('title'))[1];
    await bar.click();
    await hits(`${count} hits`);
    await go('/topics/access?contains=curl');
    await page.locator('.log-message', { hasText: 'agent=curl/8.5' }).first().waitFor();
  });

  await test('a hit in a stack trace leads to the lines around it', async () => {
    await go('/topics/program?contains=SocketTimeout');
    await lines.first().click();
    const around = page.locator('.log-around li');
    await around.first().waitFor();
    assert.match(
      (await around.allTextContents()).slice(4, 7).join('\n'),
      /Payment 290.*\n.*SocketTimeout.*\n\tat shop/,
    );
    await look('log-around');
    await press('Earlier lines');
    await around.getByText('Order 261 was').waitFor();
  });

  await test('the form shows how a line is split, and the wall names the value', async () => {
    await go('/topics/access');
    await press('Monitor this topic');
    await dialog.locator('.monitor-split div', { hasText: 'status' }).waitFor();
    await dialog.getByLabel('Number to describe').selectOption('bytes');
    await dialog.getByLabel('Unit').selectOption('bytes');
    await dialog.getByLabel('Another field').fill('LOWER(method) AS verb');
    await dialog.getByLabel('Another field').press('Enter');
    await dialog.locator('th', { hasText: 'verb' }).waitFor();
    await look('log-form');
    await dialog.getByText('Format and filter').click();
    await dialog.getByText('Name, window, time').click();
    await dialog.getByLabel('Count only if').fill("pth <> '/search'");
    await dialog.locator('.error', { hasText: /^“Count only if”: .*pth/ }).waitFor();
    await dialog.getByLabel('Count only if').fill("path <> '/search'");
    await dialog.getByLabel('Minimum of records').fill('10');
    await look('log-form-unfolded');
    await press('Start monitoring');
    await page.locator('[data-kpi="Average bytes"]').getByText('KiB').first().waitFor();
    const titles = await page.$$eval('.charts [data-chart]', (all) => all.map((chart) => chart.dataset.chart));
    assert.deepEqual(titles.slice(0, 3), ['Error rate', 'Records', 'p95 of bytes']);
    const { by, where, unit, min_records } = (await get('/v1/monitors')).monitors[0].choices;
    assert.deepEqual([by, where, unit, min_records], [['LOWER(method) AS verb'], "path <> '/search'", 'bytes', 10]);
    await page.locator('[data-kpi="Error rate"] .value').getByText('20.00').waitFor();
    await look('log-wall');
  });

  await test("a window's failed records are a log, too", async () => {
    await page.locator('[data-kpi="Error rate"]').click();
    await dialog
      .locator('.log-message', { hasText: /^502 GET \/cart$/ })
      .first()
      .waitFor();
    await dialog.locator('.rows tr', { hasText: /20[.]00 %\d+ KiB/ }).waitFor();
    await press('Columns', dialog);
    await dialog.getByLabel('client').check();
    await dialog.locator('.log-field', { hasText: '10.0.0.' }).first().waitFor();
    await look('log-window');
    await lines.first().click();
    await dialog.locator('.log-around [aria-current]', { hasText: '" 502 ' }).waitFor();
    await look('log-window-around');
  });

  await test('an alert that reaches nobody leads to the field for a URL, which stays a secret', async () => {
    const paths = [];
    const receiver = createServer((request, response) => {
      paths.push(request.url);
      response.writeHead(request.url.endsWith('right') ? 200 : 404).end();
    });
    await new Promise((listening) => receiver.listen(0, '127.0.0.1', listening));
    const secret = `http://127.0.0.1:${receiver.address().port}/s3cret-`;
    const addresses = [];
    page.on('request', (request) => addresses.push(request.url()));
    await go('/alerts');
    const link = page.getByRole('link', { name: 'Choose where to notify' }).first();
    await link.waitFor();
    await look('log-alert');
    await link.click();
    await dialog.getByLabel('Where to notify').fill('s3cret');
    await press('Save', dialog);
    await dialog.getByRole('alert').waitFor();
    await dialog.getByLabel('Where to notify').fill(secret + 'wrong');
    await press('Save', dialog);
    await dialog.getByText('was not delivered').waitFor();
    await look('log-not-notified');
    await dialog.getByLabel('Where to notify').fill(secret + 'right');
    await press('Try again');
    await dialog.getByText('The test message was delivered').waitFor();
    await look('log-notified');
    assert.ok(paths.includes('/s3cret-right'));
    await press('Show on the wall', dialog);
    await until('the wall', () => page.url().endsWith('/?job=access_monitor'));
    const stored = await page.evaluate(() => JSON.stringify([localStorage, sessionStorage]));
    assert.doesNotMatch([...addresses, stored, await page.content()].join(), /s3cret/);
    receiver.close();
  });
});
