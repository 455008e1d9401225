// The page of the cluster, while real nodes are drained, killed and started.

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { cluster, end, isAccessible, sees, until } from './world.js';

after(end);

test('the page says what works, moves leaders, and keeps its last picture', async t => {
  const [first, second, third] = await cluster(3);
  const leaders = async () => (await first.get('/v1/cluster/status')).partitions.map(it => it.leader);
  const page = await first.open(t, '/cluster', { user: 'root' });
  const click = (name, within = page) => within.getByRole('button', { name, exact: true }).click();
  const head = id => page.getByRole('columnheader', { name: `Node ${id}` });
  const log = page.getByRole('log');
  await sees(page, 'Any one node may fail or restart');
  await sees(head(2), /\d+% of disk used/);

  for (const key of ['ArrowDown', 'ArrowDown', 'ArrowRight', 'Enter']) await page.keyboard.press(key);
  await sees(page, 'Partition 1 on node 2');
  await page.keyboard.press('Escape');

  await click('Drain…', head(2));
  await sees(page, 'It still votes');
  await isAccessible(page);
  await click('Drain');
  await sees(log, 'Node 2 is drained');
  await until('node 2 leads nothing', async () => (await leaders()).every(it => it && it !== 2));

  // An election may come between any two steps, so the hand-over is tried until it holds.
  await until('a partition is handed over', async () => {
    await page.keyboard.press('Escape');
    const partition = (await leaders()).indexOf(1);
    const [row, to] = partition < 0 ? [0, 1] : [partition, 3];
    await page
      .locator('tbody tr')
      .nth(row)
      .getByRole('button')
      .nth(to - 1)
      .press('Enter');
    await page.getByRole('button', { name: `Hand over to node ${to}` }).click({ timeout: 3000 });
    await page.getByText(`Node ${to} leads partition ${row} now`).first().waitFor({ timeout: 10_000 });
    return (await leaders())[row] === to;
  });
  await click('End the drain…');
  await click('End the drain');
  await sees(log, 'Node 2 may lead again');

  await third.kill();
  await sees(page, 'Everything works, but no other node may fail');
  await sees(page, /Node 3 has not answered since \d\d:\d\d. If node 1 or 2 restarts now/);
  await sees(log, 'Node 3 does not answer');
  assert.equal(await page.getByRole('button', { name: /^away/ }).count(), 4);
  await page.emulateMedia({ colorScheme: 'dark' });
  await isAccessible(page);
  await click('How to bring node 3 back');
  await sees(page, 'node.id = 3');
  await click('Close', page.getByRole('dialog'));
  await click('Drain…', head(2));
  await click('Drain');
  await sees(page.getByRole('alert'), 'majority');
  await click('Cancel');

  await second.kill();
  await sees(page, /^Nothing can be written$/);
  await first.kill();
  await sees(page, 'This is the last known state');
  assert.equal(await page.locator('tbody tr').count(), 4);
  await Promise.all([first, second, third].map(it => it.start()));
  await sees(page, 'Any one node may fail or restart');
  await sees(log, 'Node 3 answers again');
});

test('the page shows where partitions live, and judges each by its own nodes', async t => {
  const nodes = await cluster(5, { zones: ['a', 'b', 'c', 'a', 'b'] });
  const [first] = nodes;
  const status = await until('the replicas are spread', async () => {
    const status = await first.get('/v1/cluster/status');
    return status.replicas && !status.moving && status.partitions.every(it => it.leader) && status;
  });
  const page = await first.open(t, '/cluster', { user: 'root' });
  const cells = name => page.getByRole('button', { name });
  await sees(page, '3 replicas, partition 0 on all nodes');
  await sees(page, /^Any one node may fail or restart/);
  await sees(page.getByRole('columnheader', { name: 'Node 3' }), 'zone c');
  assert.equal(await cells('no replica').count(), 6);
  await cells('no replica').first().click();
  await sees(page, 'On nodes');
  assert.equal(await cells('Hand over').count(), 0);
  await page.keyboard.press('Escape');

  // Real moves of empty partitions are over before the page looks.
  const { replicas, leader } = status.partitions[1];
  const holders = replicas.map(it => it.node_id);
  const newcomer = nodes.find(it => !holders.includes(it.id)).id;
  const moving = structuredClone({ ...status, moving: true, adding_up_to: 6 });
  moving.partitions[1].moves_to = [...holders.filter(it => it !== leader), newcomer].sort();
  moving.partitions[1].replicas.push({ node_id: newcomer, voter: false, applied_index: 0, lag_entries: 5000 });
  await page.route('**/v1/cluster/status', it => it.fulfill({ json: moving }));
  await sees(page, 'Partitions are being added, up to 6. Replicas of partition 1 are moving.');
  await sees(page.getByRole('log'), 'Partition 1 moves to nodes');
  await sees(page, /^Any one node may fail or restart/);
  assert.deepEqual([await cells('being copied').count(), await cells('moves away').count()], [1, 1]);
  assert.equal(await page.getByText('lags behind').count(), 0);
  await isAccessible(page);
  await page.unrouteAll();

  await first.post('/v1/cluster/partitions', { count: 5, wait_ms: 20_000 });
  await sees(page.getByRole('log'), 'Added partition 4');

  // Two nodes of five are a majority of this partition.
  const [one, other] = holders.filter(it => it !== first.id).map(it => nodes[it - 1]);
  await one.kill();
  await sees(page, /^Everything works, but \d partitions? ha(s|ve) no replica to spare$/);
  await other.kill();
  await sees(page, /^Nothing can be written in partitions? 1/);
  await cells(`How to bring node ${other.id} back`).click();
  await sees(page, 'Keep its data folder');
});
