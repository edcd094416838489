// Adding a node, balancing, draining and cancelling, on the page Replication and with the commands.
import assert from 'node:assert/strict';
import { test, until, withCluster } from '../real_cluster.mjs';

await withCluster([], async ({ weir, page, go, get, look }) => {
  const shares = async () => JSON.parse(await weir(['node', 'ls', '--json']));
  const settled = () =>
    until('the end of the moves', async () => {
      const { moves, throttle } = await get('/v1/moves');
      return !moves.length && throttle === null;
    });
  const dialog = page.getByRole('dialog');
  const press = (name, within = page) => within.getByRole('button', { name, exact: true }).click();
  const submit = async (name, throttle) => {
    if (throttle) await dialog.getByLabel('Throttle').fill(throttle);
    await press(name, dialog);
    await dialog.waitFor({ state: 'detached' });
  };
  const row = (node) => page.locator('.shares tbody tr').nth(node - 1);

  await weir(['topic', 'create', 'orders', '-p', 12]);
  await weir(['bench', 'produce', '-t', 'orders', '-n', 9600, '-s', 1000, '--batch', 50]);
  await go('/replication');

  await test('a drain that would lose a replica is refused with the next step', async () => {
    await press('Drain …', row(3));
    await dialog.getByText('weir cluster add').waitFor();
    assert.ok(await dialog.getByRole('button', { name: 'Drain' }).isDisabled());
    await press('Cancel', dialog);
  });

  await test('an added node gets its share after a look at the plan', async () => {
    assert.match(await weir(['cluster', 'add']), /Node 4 serves/);
    await row(4).waitFor();
    await press('Balance …');
    await dialog.getByText(/partitions move, with .* to copy/).waitFor();
    await look('plan');
    await submit('Balance', 'off');
    await settled();
    // The node that responds may not have the last change yet.
    await until('even shares', async () => {
      const { partitions } = JSON.parse(await weir(['topic', 'describe', 'orders', '--json']))[0];
      for (const node of [1, 2, 3, 4]) {
        assert.equal(partitions.filter((p) => p.replicas.includes(node)).length, 9);
        assert.equal(partitions.filter((p) => p.leader === node).length, 3);
      }
      return true;
    });
  });

  await test('a throttled drain shows its moves, and can be cancelled', async () => {
    await press('Drain …', row(4));
    await submit('Drain', '1KB');
    await page.locator('.moves').getByText('orders-').first().waitFor();
    await row(4).getByText('draining').waitFor();
    assert.match(await weir(['balance', '--status']), /orders-\d+ +[\d,]+ +[\d,]+ .* %/);
    await look('moving');
    await press('Cancel moves …');
    await submit('Cancel the moves');
    await settled();
    const node = (await shares())[3];
    assert.ok(!node.drained && node.replicas >= 9, JSON.stringify(node));
  });

  await test('a drain ends sooner with a higher throttle, and is undone on request', async () => {
    await weir(['node', 'drain', 4, '--yes', '--no-wait', '--throttle', '1KB']);
    await press('Throttle …');
    await submit('Change', '100 MiB');
    await row(4).getByText('drained').waitFor();
    await settled();
    assert.equal((await shares())[3].replicas, 0);
    await press('Undrain …', row(4));
    await submit('Undrain');
    assert.equal((await shares())[3].drained, false);
  });

  await test('a topic gets another number of replicas after a look at the plan', async () => {
    await weir(['topic', 'create', 'single', '-p', 2, '-r', 1]);
    await go('/topics/single');
    await press('Change replicas');
    await dialog.getByLabel('Replicas of each partition').fill('2');
    await dialog.getByLabel('Replicas of each partition').press('Enter');
    await dialog.getByText('while any replica is down').waitFor();
    await look('replicas');
    await submit('Move the replicas');
    await settled();
    await until('two replicas', async () => {
      const { partitions } = JSON.parse(await weir(['topic', 'describe', 'single', '--json']))[0];
      return partitions.every((p) => p.replicas.length === 2);
    });
    await weir(['topic', 'delete', 'single', '--yes']);
    await go('/replication');
  });

  await test('the overview names a node that is down, until it is restarted', async () => {
    await weir(['cluster', 'kill', 3]);
    await row(3).getByText('down').waitFor();
    await page.locator('.title').getByText('under-replicated').waitFor();
    await look('down');
    await weir(['cluster', 'restart', 3]);
    await row(3).getByText('in sync').waitFor();
    assert.match(await weir(['cluster', 'logs', 3, '-n', 1]), /^\d{4}-.*\n$/);
  });
});
