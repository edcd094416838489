// The wall: panels, a job's own columns, zoom and ranges, the records behind a point, events, and the full screen.
import assert from 'node:assert/strict';
import { test, until, withCluster } from '../real_cluster.mjs';

const job = `
CREATE TABLE readings (ts BIGINT, room STRING, temp DOUBLE, sent BIGINT, et AS TO_TIMESTAMP_LTZ(ts, 3),
  WATERMARK FOR et AS et - INTERVAL '1' SECOND) WITH ('connector' = 'kafka', 'topic' = 'readings', 'format' = 'json');
CREATE TABLE rooms (window_start TIMESTAMP(3), window_end TIMESTAMP(3), room STRING,
  avg_temp DOUBLE, bytes_transferred BIGINT, total_kwh BIGINT) WITH ('connector' = 'kafka', 'topic' = 'rooms', 'format' = 'json');
INSERT INTO rooms SELECT window_start, window_end, room, AVG(temp), SUM(sent), SUM(sent) / 100
FROM TABLE(TUMBLE(TABLE readings, DESCRIPTOR(et), INTERVAL '10' SECOND)) GROUP BY window_start, window_end, room;`;
const hour = 3_600_000;

await withCluster([], async ({ weir, attempt, page, go, get, url, look }) => {
  const chart = (title) => page.locator(`[data-chart="${title}"]`);
  const titles = () => page.$$eval('.pin [data-chart]', (all) => all.map((c) => c.dataset.chart).join());
  const listed = async () => JSON.parse(await weir(['panel', 'ls', '--json'])).panels.map((p) => p.title);
  const dialog = page.locator('dialog[open]');
  const press = (name) => dialog.getByRole('button', { name, exact: true }).click();
  const zoomed = () => new URL(page.url()).searchParams.get('zoom')?.split('_').map(Number);

  await test('a query that cannot run is not pinned, and leaves no topic', async () => {
    for (const [query, why] of [
      ['rate(up[1m]', /1:12/],
      ['up[5m]', /range/],
      ['SELECT * FROM nowhere', /nowhere/],
    ]) {
      const { code, err } = await attempt(['panel', 'add', query]);
      assert.notEqual(code, 0, query);
      assert.match(err, why);
    }
    assert.deepEqual(await listed(), []);
    assert.doesNotMatch(JSON.stringify(await get('/v1/topics')), /__weir_panels/);
  });

  await test('a query is pinned on the page, and makes a wall without any job', async () => {
    await go('/query?expr=process_resident_memory_bytes');
    await page.getByRole('button', { name: 'Pin to the wall' }).click();
    await dialog.getByLabel('Title').fill('<b>Memory</b>');
    await press('Pin');
    await page.getByRole('link', { name: 'Open the wall' }).click();
    await chart('<b>Memory</b>').locator('canvas').waitFor();
    assert.equal(await page.locator('.empty').count(), 0);
    await page.locator('[data-kpi="Log writes"]', { hasText: /^Log writes0B\/s.*0 records/ }).waitFor();
    await page.getByRole('button', { name: 'Add panel' }).click();
    await dialog.getByLabel('Query').fill('sum(');
    await press('Pin');
    await dialog.locator('.error').waitFor();
    await look('pin');
    await press('Cancel');
    await look('panels-only');
  });

  // Three hours of readings that are written now: more rows than the page holds, and not at their records' timestamps.
  const end = Math.floor(Date.now() / 10_000) * 10_000 - 10_000;
  const reading = (ts, room, temp) => JSON.stringify({ ts, room, temp, sent: 5000 + ((ts / 1000) % 700) }) + '\n';
  let readings = '';
  for (let ts = end - 3 * hour; ts < end; ts += 5000)
    for (const [room, warm] of [
      ['attic', 26],
      ['cellar', 12],
    ])
      readings += reading(ts, room, +(warm + 3 * Math.sin(ts / 400_000)).toFixed(1));
  readings += reading(end + 5000, 'attic', 20) + reading(end - 3000, 'cellar', -99) + reading(end - 2000, 'attic', 99);
  for (const topic of ['readings', 'spare', 'a1', 'a2', 'a3', 'a4', 'a5', 'a6'])
    await weir(['topic', 'create', topic, '--partitions', 1]);
  await weir(['produce', 'readings'], readings);
  await weir(['sql', '-e', job]);
  await until('the last window', async () => (await get('/v1/series')).rows.some((row) => row[3] === end));

  await test('the columns of a job have their own names, and the busiest topics are shown', async () => {
    await go('/');
    for (const name of ['avg_temp', 'bytes_transferred', 'total_kwh']) await chart(name).locator('canvas').waitFor();
    assert.doesNotMatch(await page.textContent('.tiles'), /Success|Error rate|Average response|%\s*$/);
    assert.match(await page.textContent('.keys'), /avg_temp.*bytes_transferred.*total_kwh.*attic.*cellar/);
    await page.locator('.strip .name', { hasText: 'readings' }).waitFor();
  });

  await test('panels are added, edited, moved and removed by commands and on the page', async () => {
    await weir(['panel', 'add', 'SELECT room, MAX(temp) AS warmest FROM readings GROUP BY room', '--title', 'Warmest']);
    await weir(['panel', 'add', 'SELECT COUNT(*) FROM readings', '--title', 'Count', '--range', 'all']);
    await weir(['panel', 'add', 'SELECT window_end, room, avg_temp FROM rooms', '--title', 'Trend']);
    await weir(['panel', 'move', 'Count', 1]);
    await weir(['panel', 'edit', 'Count', '--title', 'Readings']);
    for (const node of [1, 2, 3])
      assert.equal((await get('/v1/panels', node)).panels.map((p) => p.title)[0], 'Readings');
    await chart('Readings').getByText('4,323').waitFor();
    await chart('Warmest').getByRole('cell', { name: '99' }).waitFor();
    await chart('Trend').locator('canvas').waitFor();
    await look('wall');

    await page.getByRole('button', { name: 'Edit: Warmest' }).click();
    await dialog.getByLabel('Title').fill('Hottest');
    await dialog.getByLabel('Position').selectOption('1');
    await press('Save');
    await until('the new order', async () => (await titles()) === 'Hottest,Readings,<b>Memory</b>,Trend');
    await page.getByRole('button', { name: 'Remove: Trend' }).click();
    await press('Remove');
    await dialog.waitFor({ state: 'detached' });
    assert.match(await weir(['panel', 'rm', 'Hottest']), /removed.*SELECT room/s);
    assert.deepEqual(await listed(), ['Readings', '<b>Memory</b>']);
    assert.equal((await attempt(['panel', 'rm', 'Hottest'])).code, 1);
  });

  await test('a panel whose query fails says so, and shows no value', async () => {
    const table = "CREATE TABLE s (x INT) WITH ('connector' = 'kafka', 'topic' = 'spare', 'format' = 'json');";
    await weir(['produce', 'spare'], '{"x":4711}\n');
    await weir(['panel', 'add', `${table} SELECT SUM(x) FROM s`, '--title', 'Spare']);
    await chart('Spare').getByText('4,711').waitFor();
    await weir(['produce', 'spare'], 'no JSON\n');
    await chart('Spare').getByText('The query fails').waitFor({ timeout: 240_000 }); // a slow query is repeated later
    assert.doesNotMatch(await chart('Spare').textContent(), /4,711/);
  });

  await test('a point opens its window, with its late records and its input', async () => {
    const plot = chart('avg_temp').locator('.u-over');
    await plot.scrollIntoViewIfNeeded();
    const { width, height } = await plot.boundingBox();
    await plot.hover({ position: { x: width - 1, y: height * 0.9 } });
    await page.locator('.tip .near', { hasText: 'cellar' }).waitFor();
    assert.equal(await page.locator('.tip').count(), 1);
    await plot.click({ position: { x: width - 1, y: height * 0.9 } });
    await dialog.getByText('Input records (cellar): 2').waitFor();
    assert.match(await dialog.textContent(), /Late records, dropped \(cellar\): 1.*"temp":-99/);
    assert.equal(await dialog.locator('.notice').count(), 0);
    await look('window');
    await press('Close');

    await chart('avg_temp').locator('.plot').focus();
    for (const key of ['End', 'ArrowLeft', 'Enter']) await page.keyboard.press(key);
    await dialog.getByText(/Late records, dropped \(\w+\): 0/).waitFor();
    await dialog.locator('.log-line').first().click();
    await dialog.getByRole('link', { name: /: 0 \/ \d+$/ }).click();
    assert.match(page.url(), /topics\/readings\?partition=0&from=431\d/);
    const all = await get(`/v1/jobs/rooms/window?start_ms=${end - 10_000}&end_ms=${end}`, 2);
    assert.deepEqual([all.counted.count, all.late.count, all.caveats], [4, 2, []]);
    assert.equal((await fetch(`${url()}/v1/jobs/rooms/window?start_ms=5&end_ms=1`)).status, 400);
  });

  await test('a long range comes from the topic, and a drag zooms all charts', async () => {
    await go('/?range=7d');
    await until('three hours of points', async () => (await chart('avg_temp').getAttribute('data-points')) >= 170);
    assert.match(await chart('avg_temp').locator('header').textContent(), /since/);
    const plot = chart('avg_temp').locator('.u-over');
    const { width } = await plot.boundingBox();
    await plot.dragTo(plot, { sourcePosition: { x: width / 6, y: 20 }, targetPosition: { x: width / 4, y: 20 } });
    const [from, to] = await until('the zoom', zoomed);
    assert.ok(Math.abs(from - (end - 2.5 * hour)) < hour / 10 && to - from < hour / 2, `${from} ${to} ${end}`);
    await page.reload();
    const windows = Math.ceil(to / 10_000) - Math.ceil(from / 10_000);
    for (const name of ['avg_temp', 'total_kwh'])
      await until('every window', async () => Math.abs((await chart(name).getAttribute('data-points')) - windows) <= 1);
    await look('zoomed');
    await page.locator('.controls').getByRole('button', { name: 'Reset zoom' }).click();
    assert.equal(zoomed(), undefined);
  });

  await test('the full screen has a button and a URL, and needs no scrolling', async () => {
    await page.getByRole('button', { name: 'Full screen' }).click();
    assert.match(page.url(), /fullscreen=1/);
    await page.getByRole('button', { name: 'Leave full screen' }).click();
    await page.locator('.top').waitFor();
    await go('/?fullscreen=1');
    await chart('total_kwh').locator('canvas').waitFor();
    assert.ok(await page.evaluate(() => document.documentElement.scrollHeight <= innerHeight));
    assert.ok(!(await page.locator('.top').isVisible()));
    await look('fullscreen');
  });

  await test('the loss of a node is marked on the charts', async () => {
    await weir(['cluster', 'kill', 3]);
    const lost = await until('the event', async () =>
      (await get('/v1/history')).events.find((e) => e.kind === 'node_down'),
    );
    await go(`/?zoom=${lost.time_ms - 30_000}_${lost.time_ms + 30_000}`);
    await until('its text', async () => {
      await page.mouse.move(0, 0);
      await chart('<b>Memory</b>').locator('.u-over').hover();
      return (await page.locator('.tip').allTextContents()).join().includes(lost.text);
    });
    await page.evaluate(() => scrollTo(0, 0)); // or the header covers a part of the band
    await look('ill');
  });

  await test('panels survive a restart of the cluster', async () => {
    await page.goto('about:blank');
    await weir(['cluster', 'down']);
    await weir(['cluster', 'up']);
    assert.deepEqual(await listed(), ['Readings', '<b>Memory</b>', 'Spare']);
  });
});
