// The dashboard in a real browser, over the real server with an invented cluster (weir_web_demo).
//   node ui_test.mjs DEMO_BINARY UI_DIR [SCREENSHOT_DIR]
import assert from 'node:assert/strict';
import { exitCode, launch, shots, startDemo, test, toggleLanguage } from './browser.mjs';

const { context, close } = await launch();
const problems = [],
  foreign = [];
/** The invented cluster has no log, and so lacks these routes. The tests in tasks/ use them on real nodes. */
const needsLog = /[/]v1[/](history|transactions|topics[/]\w+[/](records|schemas|settings))\b/;
let own = '';
async function open(demo, path) {
  own = demo.url;
  const page = await context.newPage();
  page.on('console', (m) => {
    const absent = /status of 404/.test(m.text()) && needsLog.test(m.location().url);
    if (m.type() === 'error' && !absent) problems.push(`${m.text()} ${m.location().url}`);
  });
  page.on('pageerror', (e) => problems.push(String(e)));
  page.on('request', (r) => {
    if (!r.url().startsWith(own) && !r.url().startsWith('data:')) foreign.push(r.url());
  });
  page.on('websocket', (w) => {
    if (!w.url().startsWith(own.replace('http', 'ws'))) foreign.push(w.url());
  });
  await page.goto(demo.url + path);
  return page;
}
const points = (page) =>
  page.$$eval('[data-chart]', (charts) => charts.map((c) => [c.dataset.chart, Number(c.dataset.points)]));
const stats = (page) => page.evaluate(() => ({ ...window.weir.wire, rows: window.weir.series.rows }));
const demo = await startDemo('--calm');
await test('the wall draws its charts and gets points as windows close', async () => {
  const page = await open(demo, '/');
  await page.waitForSelector('[data-chart] canvas');
  const charts = await points(page);
  assert.ok(charts.length >= 6, `six charts, got ${charts}`);
  for (const [name, count] of charts) assert.ok(count > 50, `${name} has ${count} points`);
  const painted = await page.$eval('[data-chart] canvas', (c) =>
    c
      .getContext('2d')
      .getImageData(0, 0, c.width, c.height)
      .data.some((v) => v !== 0),
  );
  assert.ok(painted, 'something is on the canvas');
  const rows = (await stats(page)).rows;
  await page.waitForFunction((n) => window.weir.series.rows > n, rows, {
    timeout: 15000,
  });
  assert.match(await page.textContent('.health'), /All \d+ partitions are in sync on 3 nodes/);
  assert.match(await page.textContent('[data-kpi=Requests] .value'), /\d/);
  await page.close();
});
await test('a result row reaches the page at once', async () => {
  const page = await open(demo, '/');
  await page.waitForSelector('[data-chart] canvas');
  const delays = [];
  for (let i = 0; i < 5; i++) {
    const rows = (await stats(page)).rows;
    const begun = Date.now();
    demo.say('row');
    await page.waitForFunction((n) => window.weir.series.rows > n, rows, {
      polling: 2,
      timeout: 15000,
    });
    delays.push(Date.now() - begun);
  }
  delays.sort((a, b) => a - b);
  console.log(`     pushed row to page: median ${delays[2]} ms, worst ${delays[4]} ms`);
  assert.ok(delays[2] < 1000, `median ${delays[2]} ms`);
  await page.close();
});
await test('a lost connection comes back and resumes without a new snapshot', async () => {
  const page = await open(demo, '/');
  await page.waitForSelector('[data-chart] canvas');
  await page.waitForFunction(() => window.weir.wire.snapshots >= 3);
  let before = await stats(page);
  // On a busy machine, the last of them may still be on their way.
  for (let last = 0; last !== before.snapshots; before = await stats(page)) {
    last = before.snapshots;
    await page.waitForTimeout(1000);
  }
  await page.evaluate(() => window.weir.drop());
  await page.waitForSelector('.connection.reconnecting');
  await page.waitForSelector('.connection.live');
  await page.waitForFunction((n) => window.weir.wire.deltas > n + 2, before.deltas, { timeout: 15000 });
  const after = await stats(page);
  assert.equal(after.opened, before.opened + 1);
  assert.ok(after.resumes >= 3, 'asked to resume');
  assert.equal(after.snapshots, before.snapshots, 'only deltas came');
  assert.equal(after.gaps, 0);
  await page.close();
});
await test('the replication lens shows a node leave and come back', async () => {
  const page = await open(demo, '/replication');
  await page.waitForSelector('.lens');
  assert.equal(await page.$$eval('.lens.u', (l) => l.length), 0);
  demo.say('kill 2');
  await page.waitForSelector('.lens.u', { timeout: 15000 });
  await page.waitForFunction(() =>
    [...document.querySelectorAll('.events li')].some((l) => /Node 2 is down/.test(l.textContent)),
  );
  await page.getByLabel('Only under-replicated').check();
  assert.match(page.url(), /only=urp/);
  demo.say('start 2');
  await page.waitForFunction(() => !document.querySelector('.lens.u'), null, {
    timeout: 15000,
  });
  await page.close();
});
await test('a topic tells how many of its partitions have no leader', async () => {
  demo.say('hang 3');
  const page = await open(demo, '/topics?q=orders');
  await page.waitForSelector('tbody >> text=/^2 no leader$/', {
    timeout: 15000,
  });
  demo.say('start 3');
  await page.close();
});
await test('tables filter, sort and keep both in the URL', async () => {
  const page = await open(demo, '/topics');
  await page.waitForSelector('tbody tr');
  await page.keyboard.press('/');
  await page.keyboard.type('orders');
  await page.waitForFunction(() => document.querySelectorAll('tbody tr').length === 1);
  assert.match(page.url(), /q=orders/);
  await page.keyboard.press('Escape');
  await page.getByRole('button', { name: 'Size' }).click();
  assert.match(page.url(), /sort=-size/);
  await page.reload();
  await page.waitForFunction(() => document.querySelectorAll('tbody tr').length === 1);
  await page.click('tbody a');
  await page.waitForSelector('.topic-side');
  assert.match(page.url(), /\/topics\/orders$/);
  await page.keyboard.press('g');
  await page.keyboard.press('j');
  await page.waitForSelector('text=web_metrics');
  assert.match(page.url(), /\/jobs$/);
  await page.keyboard.press('?');
  await page.waitForSelector('dialog[open]');
  for (let i = 0; i < 6; i++) {
    await page.keyboard.press('Tab');
    const outside = await page.evaluate(
      () =>
        document.activeElement.closest('dialog, body').tagName === 'BODY' && document.activeElement !== document.body,
    );
    assert.ok(!outside, 'the focus stays in the dialog');
  }
  await page.keyboard.press('Escape');
  await page.waitForFunction(() => !document.querySelector('dialog'));
  await page.close();
});
await test('a path with a broken escape is a page that says so', async () => {
  const page = await open(demo, '/topics/%zz');
  await page.waitForSelector('text=There is no topic “%zz”');
  await page.close();
});
await test('a second job does not take over the wall, and its totals are those of all keys', async () => {
  const page = await open(demo, '/');
  await page.waitForSelector('.keys .total');
  assert.equal(await page.locator('.controls select').inputValue(), 'web_metrics');
  const cells = await page.$$eval('.keys tbody tr', (rows) =>
    rows.map((r) => Number(r.children[1].textContent.replace(/,/g, ''))),
  );
  const sum = cells.slice(0, -1).reduce((a, b) => a + b, 0);
  assert.ok(Math.abs(sum - cells.at(-1)) < 10, `${cells}`);
  await page.close();
});
await test('a query is completed, runs, and says what is wrong with it', async () => {
  const page = await open(demo, '/query');
  await page.waitForSelector('.examples button');
  await page.click('textarea');
  await page.keyboard.type('weir_re');
  await page.waitForSelector('.completions >> text=weir_requests_total');
  await page.keyboard.press('Tab');
  await page.keyboard.type('{ser');
  await page.waitForSelector('.completions >> text=service');
  assert.match(await page.$eval('.completions', ({ style }) => style.top), /px$/);
  await page.keyboard.press('Enter');
  assert.equal(await page.inputValue('textarea'), 'weir_requests_total{service="');
  await page.fill('textarea', 'up');
  await page.keyboard.press('Control+Enter');
  await page.waitForSelector('[data-chart] canvas');
  assert.match(page.url(), /expr=up/);
  assert.equal(await page.$$eval('tbody tr', (rows) => rows.length), 5);
  await page.fill('textarea', 'up(');
  await page.click('text=Run');
  await page.waitForSelector('.error >> text=expected');
  await page.waitForSelector('.mistake');
  for (const side of await page.$eval('.mistake', ({ style }) => [style.left, style.top])) assert.match(side, /px$/);
  await page.click('text=SQL');
  await page.click('.examples button');
  await page.waitForSelector('[data-chart] canvas');
  await page.waitForSelector('tbody >> text=checkout');
  await page.reload();
  await page.waitForSelector('tbody >> text=checkout');
  await page.close();
});
await test('a failed job shows the command that gets past the failure, and buttons for it', async () => {
  demo.say('job failed');
  const page = await open(demo, '/jobs/web_metrics');
  await page.waitForSelector('.error .way');
  assert.equal(await page.textContent('.error .way code'), 'weir job resume web_metrics --skip 1');
  assert.doesNotMatch(await page.textContent('.error'), /`/);
  assert.deepEqual(await page.$$eval('.actions button', (all) => all.map((b) => b.textContent)), [
    'Try again',
    'Skip this record',
    'Skip every broken record',
  ]);
  // Both are read in one step, because the banner may get the error at any moment.
  const texts = await page.evaluate(() => ['main', '.banner'].map((part) => document.querySelector(part)?.textContent));
  const [inMain, inBanner] = texts.map((text = '') => text.split('the value is no JSON object').length - 1);
  assert.equal(inMain - inBanner, 1, 'below the banner, the error is told once');
  demo.say('job running');
  await page.close();
});
await test('a browser whose clock is a day ahead shows no old figures', async () => {
  const page = await context.newPage();
  await page.addInitScript(() => {
    const real = Date.now;
    Date.now = () => real() + 86_400_000;
  });
  await page.goto(demo.url);
  await page.waitForSelector('.health.ok');
  await page.waitForSelector('[data-chart] canvas');
  assert.equal(await page.$('.old, .stale, .connection:not(.live)'), null);
  await page.click('nav a[href="/jobs"]');
  await page.waitForSelector('tbody tr');
  assert.doesNotMatch(await page.textContent('main'), /\d(d|h\d)/);
  await page.close();
});
await test('the wall marks the service that an alert is about', async () => {
  const page = await open(demo, '/');
  const marked = page.locator('.keys .legend:has(.icon.crit)');
  demo.say('alert');
  await marked.waitFor();
  assert.equal(await marked.getAttribute('title'), 'payments: ErrorsHigh');
  if (shots) await page.screenshot({ path: `${shots}/wall-alert.png` });
  demo.say('alert over');
  await marked.waitFor({ state: 'detached' });
  await page.close();
});
await test('an alert is told on each page, and can be silenced', async () => {
  const page = await open(demo, '/jobs');
  demo.say('alert');
  await page.waitForSelector('.health a[href="/alerts"]');
  assert.equal(await page.textContent('.banner > p'), 'payments fails 8.2% of its requests.');
  await page.click('.health a');
  const alert = page.locator('.firing li', { hasText: 'payments' });
  assert.match(await alert.textContent(), /critical.*ErrorsHigh.*0\.082/);
  await alert.getByRole('button', { name: 'Silence' }).click();
  await page.locator('form.silence').getByRole('button', { name: 'Silence' }).click();
  await alert.getByText('silenced', { exact: true }).waitFor();
  await page.getByRole('button', { name: 'Expire' }).click();
  await page.getByText('Nothing is silenced.').waitFor();
  demo.say('alert over');
  await page.getByText('Nothing is firing').waitFor();
  await page.getByText('DiskFull').first().waitFor();
  await page.getByRole('button', { name: 'New rule file' }).click();
  await page.getByRole('button', { name: 'Test', exact: true }).click();
  await page.getByText('1 alert would have fired within').waitFor();
  await page.click('nav a[href="/"]');
  await page.waitForSelector('[data-chart="Error rate"] [aria-label*="ErrorsHigh > 5"]');
  await page.close();
});
await test('the wall counts alike everywhere, has one time axis, and leads to a client with errors', async () => {
  const page = await open(demo, '/');
  await page.locator('.controls select').selectOption('Topics and clients');
  await page.getByText('All 15 partitions').waitFor();
  await page.getByText('15 / 15 in sync').waitFor();
  await page.waitForFunction(
    () => new Set([...document.querySelectorAll('.plot')].map((p) => p.dataset.time)).size === 1,
  );
  await page.locator('.top-lists tbody tr:first-child', { hasText: 'nightly-export' }).waitFor();
  await page.locator('.top-lists').getByText('MESSAGE_TOO_LARGE').click();
  assert.match(
    await page.textContent('.clients tbody'),
    /^checkout.*librdkafka.*writesorders.*Raise max.message.bytes.$/,
  );
  await page.close();
});
await test('the first link skips to the content', async () => {
  const page = await open(demo, '/topics');
  await page.waitForSelector('tbody tr');
  for (const key of ['Tab', 'Enter', 'Tab']) await page.keyboard.press(key);
  assert.ok(await page.evaluate(() => !!document.activeElement.closest('main')));
  await page.close();
});
await test('Chinese is loaded when it is chosen, and explains the errors of clients', async () => {
  const page = await open(demo, '/clients');
  await page.waitForSelector('.client-error');
  const onDemand = () =>
    page.evaluate(() =>
      performance.getEntriesByType('resource').flatMap((r) => /assets.(en|zh|drills)-/.exec(r.name)?.[1] ?? []),
    );
  assert.deepEqual(await onDemand(), ['en']);
  await toggleLanguage(page);
  await page.locator('.client-error', { hasText: '批次过大' }).waitFor();
  assert.deepEqual(await onDemand(), ['en', 'zh']);
  await toggleLanguage(page);
  await page.close();
});
await test('two dead nodes are one incident, which fills the width of the wall', async () => {
  const page = await open(demo, '/');
  for (const command of ['kill 2', 'kill 3', 'quorum lost']) demo.say(command);
  await page.locator('.band.crit strong', { hasText: 'No write with acks=all succeeds' }).waitFor();
  assert.equal(await page.textContent('.band > p'), 'Node 2 is down. Node 3 is down.');
  assert.match(await page.textContent('.causes'), /Node 2 is down.*weir .*Node 3 is down/);
  const { width, height } = await page.locator('.band').boundingBox();
  assert.ok(width > 1400 && height < 200, `${width} × ${height}`);
  await page.click('.others > summary');
  await page.locator('.incidents details [data-kind=quorum_lost]').waitFor();
  await page.close();
});
await demo.stop();

const empty = await startDemo('--empty');
await test('empty pages say what to type', async () => {
  for (const [path, command] of [
    ['/', 'weir produce'],
    ['/replication', 'kcat -b'],
    ['/topics', 'kcat -b'],
    ['/groups', 'kcat -b'],
    ['/jobs', 'weir sql -f'],
    ['/alerts', 'weir alert apply'],
  ]) {
    const page = await open(empty, path);
    await page.waitForSelector('.empty .command');
    const commands = await page.$$eval('.empty .command code', (codes) => codes.map((c) => c.textContent));
    assert.match(commands.join('\n'), new RegExp(command));
    await page.close();
  }
});
await empty.stop();

await test('nothing was asked of another host, and the console is clean', async () => {
  assert.deepEqual(foreign, []);
  // Chromium itself reports the refused script of axe, the wrong query, and the socket that the test closed.
  // A page that has been starved asks which node it is on, and the demo server is none.
  const others = problems.filter((p) => !/status of 404.*\/v1\/peer\?/.test(p));
  assert.deepEqual(
    others.filter(
      (p) =>
        !/Content Security Policy|status of 400|Refused to execute|WebSocket connection to|ERR_CONNECTION_REFUSED/.test(
          p,
        ),
    ),
    [],
  );
});

await close();
process.exit(exitCode());
