// From a topic to the wall and an alert, on the page alone.
import assert from 'node:assert/strict';
import { test, until, withCluster } from '../real_cluster.mjs';

const minute = 60_000;
const hosts = ['api', 'cart', 'search'];
/** Ten minutes of an access log, in which every fifth request of `cart` fails. */
function accessLog(end) {
  let lines = '';
  for (let i = 0; i < 600; i++)
    for (const [k, host] of hosts.entries()) {
      const status = host === 'cart' && i % 5 === 0 ? 502 : 200;
      const time = new Date(end - 10 * minute + i * 1000).toISOString();
      const request_time = +(0.1 * (k + 1) + 0.05 * Math.sin(i / 50 + k) + (i % 7) / 100).toFixed(3);
      lines += JSON.stringify({ time, host, status, request_time, id: `r${i}-${k}` }) + '\n';
      if (i % 200 === 50 && !k) lines += '{"time":"a line that was cu\n';
    }
  return lines;
}

await withCluster([], async ({ weir, page, go, get, look }) => {
  const dialog = page.locator('dialog[open]');
  const press = (name) => dialog.getByRole('button', { name, exact: true }).click();
  const chart = (title) => page.locator(`[data-chart="${title}"]`);
  const tile = (label) => page.locator(`[data-kpi="${label}"] .value`);
  const ruleFiles = async () => (await get('/v1/alerts/rules')).files;

  await weir(['topic', 'create', 'access', '--partitions', 1]);
  await weir(['produce', 'access'], accessLog(Math.floor(Date.now() / minute) * minute));

  await test('four actions lead from a topic to the wall and a firing alert', async () => {
    await go('/topics/access');
    await page.getByRole('button', { name: 'Monitor this topic' }).click();
    await dialog.getByLabel('host', { exact: true }).check();
    await dialog.getByLabel('Number to describe').selectOption('request_time');
    await dialog.locator('th', { hasText: 'p95' }).waitFor();
    assert.equal(await dialog.getByLabel('A record is an error if').inputValue(), 'status >= 500');
    assert.equal(await dialog.getByLabel('id', { exact: true }).count(), 0);
    await look('monitor');
    await press('Start monitoring');

    await tile('Error rate').getByText('6.67').waitFor();
    assert.equal(await tile('Records').textContent(), '3.0/s');
    assert.match(await tile('Average').textContent(), /^0[.]\d+$/, 'no unit');
    assert.equal(await page.locator('.charts [data-chart]').count(), 8);
    await chart('Error rate')
      .locator('figcaption', { hasText: /error_rate_high > 5[.]00 %/ })
      .waitFor({ state: 'attached' });
    await page.locator('.band').getByRole('link', { name: 'Show alerts' }).waitFor();
    await look('monitored');
    for (const width of [390, 1440]) {
      await page.setViewportSize({ width, height: 900 });
      assert.ok((await page.locator('.band').boundingBox()).height < 180, `the band leaves room at ${width} px`);
    }
  });

  await test('the wall counts the records that were left out, and leads to them', async () => {
    await page.locator('.left-out', { hasText: '3 records left out' }).getByRole('link').first().click();
    await page.getByText('a line that was cu').first().waitFor();
  });

  await test('a chart gives a rule, and the other rules stay', async () => {
    const before = await ruleFiles();
    await go('/');
    await chart('95th percentile').getByRole('button', { name: 'Alert on this' }).click();
    await dialog.getByLabel('Threshold').fill('0.3');
    await dialog.getByLabel('Name of the rule').fill('access_monitor_error_rate_high');
    await press('Save the rule');
    await dialog.getByText('There is already a rule').waitFor();
    await dialog.getByLabel('Name of the rule').fill('');
    await look('alert-on-this');
    await press('Save the rule');
    await press('Close');
    await chart('95th percentile')
      .locator('figcaption', { hasText: 'access_monitor_p95_high > 0.3' })
      .waitFor({ state: 'attached' });
    const texts = (await ruleFiles()).map((file) => file.text);
    assert.deepEqual([texts.length, texts.includes(before[0].text)], [2, true]);
    await until('the alert', async () =>
      (await get('/v1/alerts')).alerts.some((a) =>
        /^95th percentile \(search\) is 0[.]\d+, above 0.3.$/.test(a.annotations.summary),
      ),
    );
  });

  await test('the page of the job lists its metrics', async () => {
    await go('/jobs/access_monitor');
    await page.locator('.job-result').getByRole('link', { name: 'access_monitor_error_rate' }).waitFor();
    await look('job-metrics');
  });

  await test('a rule on a metric that does not exist never looks well', async () => {
    await go('/alerts');
    await page.getByRole('button', { name: 'New rule file' }).click();
    await page.getByLabel('Name of the file').fill('typo');
    await page
      .getByRole('textbox', { name: 'Rules' })
      .fill('groups: [{name: g, interval: 1s, rules: [{alert: Typo, expr: access_monitor_eror_rate > 1}]}]');
    await page.getByRole('button', { name: 'Test', exact: true }).click();
    await page.locator('.writing .notice', { hasText: /Typo.*did you mean.*access_monitor_error_rate/i }).waitFor();
    await page.getByRole('button', { name: 'Save …' }).click();
    await press('Save');
    await page.locator('tr', { hasText: 'Typo' }).locator('.tag.warn', { hasText: 'cannot fire' }).waitFor();
    await page.evaluate(() => scrollTo(0, 0)); // or the header covers a part of the banner
    await look('cannot-fire');
  });

  await test('monitoring the topic again says what it replaces', async () => {
    await go('/topics/access');
    await page.getByRole('button', { name: 'Monitor this topic' }).click();
    await dialog.getByLabel('A record is an error if').fill('stauts >= 500');
    await dialog.locator('.error', { hasText: 'stauts' }).waitFor();
    await dialog.getByLabel('A record is an error if').fill('');
    await dialog.getByText(/job access_monitor exists.*rule file access_monitor will be deleted/).waitFor();
    await press('Replace');
    await chart('Records').locator('canvas').waitFor();
    await until('the new columns', async () => !(await chart('Error rate').count()));
    await tile('Records').getByText('3.0').waitFor();
    assert.deepEqual(
      (await ruleFiles()).map((file) => file.name),
      ['chart-access_monitor_p95_high', 'typo'],
    );
  });
});
