// The sync of a chat app, beside an administrator who changes the directory.

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { Feishu } from './platforms/feishu.js';
import { cluster, end } from './world.js';

const feishu = await new Feishu().listen();
after(() => (feishu.close(), end()));

/** All pages: the faster the disk, the more people are added during a sync. */
async function peopleOf(server, from = '') {
  const { people, next_cursor } = await server.get(`/v1/directory?page_size=100${from}`);
  if (!next_cursor) return people;
  return [...people, ...(await peopleOf(server, `&cursor=${encodeURIComponent(next_cursor)}`))];
}

test('a sync undoes nothing that is changed while it runs', async () => {
  const settings = ['outbound.allow_networks = ["127.0.0.1/32"]', `apps.feishu.url = "${feishu.url}"`];
  const [server] = await cluster(1, { settings, partitions: 1 });
  const { app_id, secret } = feishu.setup;
  feishu.set({ pageMax: 50 });
  await server.call('PUT', '/v1/apps/feishu', { app_id, secret, directory: true });
  const sync = title => (feishu.change('ann', { title }), server.post('/v1/apps/feishu/sync'));
  await sync('Clerk');
  await server.post('/v1/directory', { people: [{ id: 'tom', title: '0' }] });

  let count = 0;
  for (const title of ['Buyer', 'Seller', 'Planner']) {
    let isOver = false;
    const syncing = sync(title).finally(() => (isOver = true));
    do {
      await server.post('/v1/directory', { people: [{ id: 'tom', title: `${++count}` }, { id: `new-${count}` }] });
    } while (!isOver);
    await syncing;
    const people = await peopleOf(server);
    assert.equal(people.find(it => it.id === 'tom').title, `${count}`);
    assert.equal(people.filter(it => it.id.startsWith('new-')).length, count);
  }
  assert.equal((await sync('Head')).failure, null);
  assert.equal((await server.get('/v1/directory/people/ann')).person.title, 'Head');
});
