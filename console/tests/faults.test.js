// The console while servers die, and on a server at which people sign in.

import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, test } from 'node:test';
import { cluster, companyFile, end, isAccessible, sees, until } from './world.js';

after(end);

const button = (within, name) => within.getByRole('button', { name });
const variables = { kind: 'annual', begins: '2027-03-01', days: 4 };

// Leaders move in a new cluster and after a kill. A call that meets a move is repeated, as any client must.
async function fill(server) {
  const start = { definition_key: 'time-off', initiator: 'ines', variables, request_id: randomUUID() };
  await until('the people', () => server.call('POST', '/v1/directory', companyFile('people.json')));
  await until('the process', () => server.deploy(companyFile('time-off.bpmn')));
  return until('the request', () => server.post('/v1/instances', start));
}

async function completions(server, key) {
  const { entries } = await until('the trace', () => server.get(`/v1/instances/${key}/trace`));
  return entries.filter(it => it.kind === 'task.completed');
}

test('while the server is away the page stays, and a decision counts once it is back', async t => {
  const [server] = await cluster(1);
  const { instance_key } = await fill(server);
  const page = await server.open(t, '/', { user: 'mia' });
  await sees(page, 'Then it ends');
  await server.kill();
  await sees(page, 'The server does not answer.');
  await button(page, 'Approve').click();
  await sees(page, 'Not known yet whether it counts.');
  await server.start();
  await sees(page, 'You’re all caught up');
  assert.equal((await completions(server, instance_key)).length, 1);
  await server.post('/v1/instances', {
    definition_key: 'time-off',
    initiator: 'ann',
    variables: { ...variables, days: 9 },
  });
  await sees(page, '9 days off');
  await page.getByText('does not answer').waitFor({ state: 'detached' });
  await server.kill();
});

test('a page shows a change that comes while it first loads, on any date', async t => {
  const [server] = await cluster(1);
  // A browser counts a delay in 32 bits, so a wrong one may show only in every other span of 25 days.
  for (const ahead of [0, 2 ** 31]) {
    const { instance_key } = await fill(server);
    const page = await server.open(t, '/', { user: 'ines' });
    await page.addInitScript(ahead => {
      const [now, Stream] = [Date.now, EventSource];
      Date.now = () => now() + ahead;
      window.heard = [];
      window.EventSource = function (url) {
        const stream = new Stream(url);
        stream.addEventListener('message', it => window.heard.push(JSON.parse(it.data)));
        return stream;
      };
    }, ahead);
    await page.goto('/');
    await until('the stream', () => page.evaluate(() => window.heard.length));
    const change = async route => {
      const response = await route.fetch();
      const withdrawal = { operator: { user: 'ines' }, reason: 'Plans have changed' };
      await server.post(`/v1/instances/${instance_key}/withdraw`, withdrawal);
      const isHeard = key => window.heard.some(it => it.instance_keys.includes(key));
      await until('the change', () => page.evaluate(isHeard, instance_key));
      await route.fulfill({ response });
    };
    await page.route('**/trace?*', change, { times: 1 });
    await page.evaluate(path => {
      history.pushState(null, '', path);
      dispatchEvent(new PopStateEvent('popstate'));
    }, `/instances/${instance_key}`);
    await sees(page, 'Plans have changed');
  }
  await server.kill();
});

test('a decision counts once though its leader is killed and its answer is lost', async t => {
  const nodes = await cluster(3);
  const { instance_key, position } = await fill(nodes[0]);
  const leaderAt = async node => (await node.get('/v1/cluster/status')).partitions[position.partition].leader;
  const first = await until('a leader', () => leaderAt(nodes[0]));
  const [leader, own] = [nodes.find(it => it.id === first), nodes.find(it => it.id !== first)];
  const page = await own.open(t, `/instances/${instance_key}`, { user: 'mia' });
  const ids = [];
  await page.route('**/complete', async route => {
    const { dry_run, request_id } = route.request().postDataJSON();
    if (dry_run || ids.push(request_id) > 1) return route.continue();
    await Promise.all([route.fetch(), leader.kill()]);
    await route.abort();
  });
  await button(page, 'Approve').click();
  await sees(page, 'You’re all caught up');
  assert(ids.length > 1 && new Set(ids).size === 1, `sent under the ids ${ids}`);
  assert.equal((await completions(own, instance_key)).length, 1);
  await page.unrouteAll({ behavior: 'wait' });
  await Promise.all(nodes.map(it => it.kill()));
});

test('a person signs in, sees only her own, and is asked again when her session ends', async t => {
  const [server] = await cluster(1, { signsIn: true });
  const { instance_key } = await fill(server);
  const password = 'ein langes Wört 密码';
  for (const user of ['mia', 'bob']) await server.call('PUT', `/v1/users/${user}`, { password });
  const signIn = async (page, name, typed = password) => {
    await page.getByLabel('Name').fill(name);
    await page.getByLabel('Password').fill(typed);
    await button(page, 'Sign in').click();
  };
  const page = await server.open(t, `/instances/${instance_key}`);
  await signIn(page, 'bob', 'a wrong one');
  await sees(page, 'The name or the password is wrong');
  await isAccessible(page);
  await signIn(page, 'bob');
  await sees(page, 'you take no part in it');
  assert.equal(await page.getByRole('link', { name: 'Incidents' }).count(), 0);
  await button(page, 'settings').click();
  await button(page, 'Sign out').click();

  await signIn(page, 'mia');
  await sees(page, 'Then it ends');
  await button(page, 'Approve').click();
  await sees(page, 'You’re all caught up');
  assert.equal((await completions(server, instance_key))[0].operator, 'mia');
  await server.post('/v1/instances', {
    definition_key: 'time-off',
    initiator: 'ann',
    variables: { ...variables, days: 9 },
  });
  await sees(page, '9 days off');
  await server.call('DELETE', '/v1/users/mia');
  await button(page, 'Sign in').waitFor();
});
