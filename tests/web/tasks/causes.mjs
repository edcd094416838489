// A monitor's charts, tiles and alerts lead to the records behind them, with the rights of whoever looks.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { binary, test, until, withCluster } from '../real_cluster.mjs';

const line = (at, host, path, status, ms) =>
  JSON.stringify({ time: new Date(at).toISOString(), host, method: 'GET', path, status, ms }) + '\n';

await withCluster(['--secure'], async ({ home, dir, start, weir, page, go, url, look }) => {
  const passwords = {
    admin: /password="([^"]+)"/.exec(readFileSync(join(dir, 'client.properties'), 'utf8'))[1],
    alice: 'alice-secret',
  };
  const dialog = page.locator('dialog[open]');
  const press = (name) => page.getByRole('button', { name, exact: true }).click();
  const listed = () => dialog.locator('.found tbody tr').allTextContents();
  const logIn = async (user) => {
    await page.getByLabel('User name').fill(user);
    await page.getByLabel('Password').fill(passwords[user]);
    await press('Log in');
  };
  const click = async (title) => {
    const plot = page.locator(`[data-chart="${title}"] .u-over`);
    await plot.hover();
    await plot.click();
  };

  // For two hours, each half minute has had two errors in its first window, and a slow request in its second. The
  // newer hour is loaded first.
  const end = Math.floor(Date.now() / 60_000) * 60_000 - 120_000;
  const lines = [];
  for (let at = end - 7_200_000; at < end; at += 2000) {
    const second = (at / 1000) % 30;
    if (second === 6 || second === 8) lines.push(line(at, 'shop', '/failed', 502, 9));
    else lines.push(line(at, 'shop', second === 16 ? '/slow' : '/fine', 200, second === 16 ? 950 : 4));
  }
  await weir(['topic', 'create', 'access', '-p', 2]);
  await weir(['produce', 'access', '-p', 0], lines.slice(1800).join(''));
  await weir(['produce', 'access', '-p', 0], lines.slice(0, 1800).join(''));
  const figures = ['--by', 'host', '--value', 'ms', '--error', 'status >= 500', '--window', '10s'];
  await weir(['monitor', 'add', 'access', ...figures, '--alert', 'error_rate > 45%', '--to', home]);
  const linkTo = (from, column) =>
    `/?job=access_monitor&table=access_monitor&column=${column}&key.host=shop` +
    `&start=${new Date(from).toISOString()}&end=${new Date(from + 10_000).toISOString()}`;
  const oldLink = linkTo(end - 7_200_000, 'error_rate');
  await until('the rows', async () => (await weir(['consume', 'access_monitor', '-e'])).split('\n').length > 720);

  await test('a link opens a window outside the range, through a login', async () => {
    await go(oldLink);
    await logIn('admin');
    await dialog.getByText('Failed records (shop): 2 of 5').waitFor();
    assert.match((await listed()).join('\n'), /^.*\/failed.*\n.*\/failed.*$/);
    assert.equal(await dialog.locator('.notice').count(), 0);
    await look('failed');
    await press('All records');
    await dialog.getByText('Input records (shop): 5').waitFor();
    assert.equal((await listed()).length, 5);
    await press('Close');
    await until('the wall', () => page.url() === `${url()}/?job=access_monitor&table=access_monitor`);
  });

  await test('a point of several windows leads to the failed records, or to the slowest', async () => {
    await go('/?range=6h');
    await until('two hours', async () => (await page.getAttribute('[data-chart="Error rate"]', 'data-points')) > 55);
    await click('Error rate');
    await dialog.getByText(/This point stands for \d+ windows/).waitFor();
    await dialog.getByText('Failed records (shop): 2 of 5').waitFor();
    await press('Close');
    await click('Maximum ms');
    await dialog.getByText('the largest value first').waitFor();
    assert.match((await listed())[0], /^950.*\/slow/);
    await look('slowest');
  });

  await test('a bad link says what is wrong', async () => {
    for (const [link, why] of [
      [oldLink.slice(0, -8), 'It may have been cut off.'],
      [oldLink.replace('job=access', 'job=other'), 'there is no job other_monitor'],
      [oldLink.replace('error_rate', 'cost'), 'has no column cost'],
      [oldLink.replace('key.host', 'key.city'), 'has no key column city'],
      [oldLink.replace('=shop', '=blog'), 'The job has no row for this window and key.'],
    ]) {
      await go(link);
      await dialog.getByText(why).waitFor();
      assert.deepEqual(await listed(), [], link);
    }
  });

  await test('timeouts that are logged late are behind the alert, and behind the tile', async () => {
    await go('/alerts');
    const link = page.locator('.firing').getByRole('link', { name: 'Show the records' }).first();
    const shipper = start(binary, ['produce', 'access', '-p', 0]).child;
    const ship = setInterval(() => {
      const timeout = line(Date.now() - 60_000, 'shop', '/timeout', 504, 60_000);
      shipper.stdin.write(timeout.repeat(3) + line(Date.now(), 'shop', '/fine', 200, 4).repeat(2));
    }, 500);
    await until('late records', async () => /"late":[1-9]\d/.test(await weir(['consume', 'access_monitor', '-e'])));
    assert.match(await page.textContent('.firing .alert-window'), /^Window .*\d\d:\d\d:\d0 – .*\d\d:\d\d:\d0/);
    await look('alert');
    await link.click();
    await dialog.getByText(/^Failed records \(shop\): [1-9]/).waitFor();
    assert.match((await listed()).at(-1), /\/timeout/);
    await press('Close');
    await page.locator('.brief').getByRole('link', { name: 'Show the records' }).first().waitFor();
    await look('wall');
    await page.locator('[data-kpi="Error rate"]').click();
    await dialog
      .getByRole('row', { name: /late.*\/timeout/ })
      .first()
      .waitFor();
    clearInterval(ship);
    await look('late');
    await press('Close');
  });

  await test('a user who may not read the input sees no record', async () => {
    await weir(['user', 'add', 'alice', '--password-stdin'], passwords.alice);
    await weir(['acl', 'allow', 'alice', '--view', 'jobs']);
    await weir(['acl', 'allow', 'alice', '--topic', 'access', '--prefix', '--operation', 'Describe']);
    await weir(['acl', 'allow', 'alice', '--topic', 'access_monitor', '--operation', 'Read']);
    await press('Log out');
    await page.getByLabel('User name').waitFor();
    await go(oldLink);
    await logIn('alice');
    await dialog.getByText(/cannot be shown.*Read on Topic access/).waitFor();
    await dialog.getByText(/^Rows of/).waitFor();
    assert.doesNotMatch(await page.content(), /\/failed|\/fine/);
    await look('refused');
    await weir(['acl', 'allow', 'alice', '--topic', 'access', '--operation', 'Read']);
    await dialog.getByText('Failed records (shop): 2 of 5').waitFor();
  });
});
