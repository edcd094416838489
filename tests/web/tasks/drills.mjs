// Drills on the page and with the commands: start, watch, stop, read, compare.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test, until, withCluster } from '../real_cluster.mjs';

await withCluster(['--allow-drills'], async ({ dir, url, weir, attempt, page, get, go, look }) => {
  const json = async (...args) => JSON.parse(await weir([...args, '--json']));
  const states = async () => (await json('cluster', 'ps')).map((node) => node.state).join();
  const outcome = (text) => page.getByRole('status').getByText(text, { exact: true }).waitFor({ timeout: 180_000 });
  const choose = async (fault, node, hold) => {
    await page.getByRole('button', { name: 'Start a drill' }).click();
    await page.getByRole('radio', { name: fault }).check();
    await page.getByLabel('Victim').selectOption(node);
    await page.getByLabel('Length of the fault').fill(hold);
  };
  const confirm = () => page.getByRole('button', { name: 'Cause the fault' }).click();

  await test('a drill kills the node that serves the page, and ends with its report on the screen', async () => {
    await go('/drills');
    await choose('Kill a node', '1', 'soon');
    await confirm();
    await page.getByRole('alert').getByText('is not a duration').waitFor();
    await look('drills-start');
    await page.getByLabel('Length of the fault').fill('6s');
    await confirm();
    await page.waitForURL((at) => at.origin !== url(1) && at.pathname === '/drills/1');
    await outcome('Passed');
    await page.getByText('0 lost, 0 doubled, 0 reordered, 0 torn').waitFor();
    await page.getByText('socket.timeout.ms=1000').waitFor();
    assert.ok(await page.locator('.drill-lane.leaders .short').count());
    assert.equal(await states(), 'running,running,running');
    assert.match(await weir(['drill', 'show', 1]), /Drill kill: passed[^]*node 1 is killed/);
    assert.deepEqual(await get('/v1/drills/1', 1), await get('/v1/drills/1', 3));
  });

  await test('a freeze is watched live, keeps other drills out, and is stopped early', async () => {
    await go('/drills', 2);
    await choose('Freeze a node', '3', '5m');
    await confirm();
    await page.getByText('Node 3 is frozen').waitFor();
    await page.locator('.drill-lane.leaders .short').first().waitFor();
    const second = await attempt(['drill', 'run', 'kill', '--dir', dir]);
    assert.match(second.err, /another drill is running/);
    await until('a standard client to wait for seconds', async () =>
      (await get('/v1/drills/2', 2)).stalls.standard.some((stall) => stall.longest_ms > 5000),
    );
    await look('drills-running');
    await page.getByRole('button', { name: 'Stop early' }).click();
    await outcome('Passed');
    await page.getByText('stopped early').waitFor();
    assert.equal(await states(), 'running,running,running');
    await look('drills-report');
  });

  await test('two drills are compared side by side', async () => {
    await page.getByLabel('Compare with…').selectOption('1');
    const row = page.getByRole('row', { name: /^Fault/ });
    assert.match(await row.innerText(), /Node 1 is killed\s+Node 3 is frozen/);
    assert.equal(await page.locator('.drill-timeline').count(), 2);
    assert.match(page.url(), /\/drills\/2\?compare=1$/);
    assert.match(await weir(['drill', 'compare', 1, 2]), /node 1 is killed +node 3 is frozen/);
    await look('drills-compare');
  });

  await test('a drill from the command line is listed, also when its process dies', async () => {
    const { id } = await json('drill', 'run', 'pause', '--dir', dir, '--detach', '--node', 3, '--hold', '1h');
    await until('the freeze', async () => (await states()).endsWith('paused'));
    const isDrill = (pid) => {
      try {
        return readFileSync(join('/proc', pid, 'cmdline'), 'utf8').includes(`${dir}\0--detach`);
      } catch {
        return false;
      }
    };
    process.kill(Number(readdirSync('/proc').find(isDrill)), 'SIGKILL');
    await go('/drills', 2);
    await page.getByRole('row', { name: /Its process died/ }).waitFor();
    await look('drills-list');
    await page.getByRole('link', { name: `${id} · Freeze a node` }).click();
    await page.getByRole('alert').getByText('weir cluster resume 3').waitFor();
    await look('drills-died');
    assert.deepEqual(
      (await json('drill', 'runs')).map((run) => run.outcome),
      ['died', 'passed', 'passed'],
    );
    await weir(['cluster', 'resume', 3]);
  });

  await test('without permission, the page says how to give it', async () => {
    await weir(['cluster', 'down']);
    await weir(['cluster', 'up', '--set', 'weir.drills.dir=']);
    await go('/drills');
    await page.getByText('weir cluster up --allow-drills').waitFor();
    assert.equal(await page.getByRole('button', { name: 'Start a drill' }).count(), 0);
    await look('drills-off');
  });
});
