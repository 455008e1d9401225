// The client against servers that answer from a script.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { createRequire } from 'node:module';
import { test } from 'node:test';

import * as quorate from 'quorate';

import { hang, hangUp, listen, refuse, reply, scripted, until } from './support.mjs';

const { Client, Decimal, FeedGap, MemoryPositions, Refusal, UnknownOutcome, parseJson, stringifyJson } = quorate;
const patient = { timeoutMs: 120_000, attemptTimeoutMs: 60_000 };
const start = { definitionKey: 'expense' };
const idsOf = server => server.asked.map(it => JSON.parse(it.body).request_id);

test('import and require give the same classes', () => {
  assert.equal(createRequire(import.meta.url)('quorate').Refusal, Refusal);
});

test('each code has the repair that the reference gives it', () => {
  const page = readFileSync(`${process.env.QUORATE_ROOT}/docs/reference/errors.md`, 'utf8');
  const rows = [...page.matchAll(/`([A-Z_]+)` \| \d{3} \w+ \| ([a-z ]+) \|/g)];
  assert.ok(rows.length > 50);
  for (const [, code, repair] of rows) assert.equal(quorate.repairOf(code), repair.replace(' ', '-'), code);
});

test('numbers keep their value, and what JSON would change is refused', () => {
  const text = '{"a":[0.1,9007199254740993,12345678901234567.89,1e400,1e-400],"__proto__":{"x":"\\"1e5,"},"b":{}}';
  const read = parseJson(text);
  assert.deepEqual(read.a.slice(0, 3), [0.1, 9007199254740993n, new Decimal('12345678901234567.89')]);
  assert.equal(stringifyJson(read), text);
  assert.deepEqual(parseJson('[1200.50000000000000000, 1.5e3, -0.0]'), [1200.5, 1500, -0]);
  assert.throws(() => read.a[2] * 2, TypeError);
  for (const amount of [NaN, 2 ** 53, new Map(), new Error('no'), new Response(), new Date(NaN), () => 1]) {
    assert.throws(() => stringifyJson({ amount }), /\$\.amount/);
  }
});

test('a command keeps its id from node to node, and the node that answered is asked next', async t => {
  const first = await scripted(t, hangUp, refuse(503, 'UNAVAILABLE'));
  const second = await scripted(t, response => response.writeHead(502).end('<html>'), reply({ instance_key: '7' }));
  const client = new Client([first.address, `${second.address}/base/`], patient);
  assert.equal((await client.startInstance(start)).instanceKey, '7');
  assert.equal(new Set([...idsOf(first), ...idsOf(second)]).size, 1);
  await client.startInstance({ ...start, requestId: 'mine' });
  assert.deepEqual([first.asked.length, idsOf(second)[2], second.asked[2].url], [2, 'mine', '/base/v1/instances']);
});

test('a refusal is not repeated, and is never thrown for what may have been done', async t => {
  const cases = [
    [[refuse(409, 'A_LATER_CODE')], Refusal],
    [[hangUp, refuse(409, 'NODE_MISMATCH')], quorate.NodeMismatch],
    [[refuse(429, 'OVERLOADED')], Refusal],
    [[hangUp, refuse(429, 'OVERLOADED')], UnknownOutcome],
    [[hangUp, refuse(401, 'UNAUTHENTICATED')], UnknownOutcome],
    [[hangUp, response => response.writeHead(404).end()], UnknownOutcome],
    [[refuse(500, 'INTERNAL')], UnknownOutcome],
  ];
  for (const [answers, kind] of cases) {
    const server = await scripted(t, ...answers);
    const client = new Client(server.address, { ...patient, waitsWhenOverloaded: false });
    const error = await client.startInstance(start).catch(it => it);
    assert.deepEqual([error.constructor, server.asked.length], [kind, answers.length]);
    assert.equal(error.requestId, idsOf(server)[0]);
  }
});

test('a call ends when its time is over or its signal comes', async t => {
  const server = await scripted(t, hang);
  const client = new Client(server.address, patient);
  const abort = async call => {
    const [stop, count] = [new AbortController(), server.asked.length];
    const ended = call({ signal: stop.signal }).catch(it => it);
    await until(() => server.asked.length > count);
    stop.abort();
    return ended;
  };
  const error = await abort(options => client.startInstance(start, options));
  assert.deepEqual([error.constructor, error.requestId], [UnknownOutcome, idsOf(server)[0]]);
  assert.equal((await abort(options => client.getStatus({}, options))).name, 'AbortError');
  await assert.rejects(client.startInstance(start, { signal: AbortSignal.abort() }), { name: 'AbortError' });
  await assert.rejects(client.startInstance(start, { timeoutMs: 50 }), UnknownOutcome);
});

test("names change their case, but not inside users' data", async t => {
  const waits_for = { kind: 'timer', due_at: '2030-01-01T00:00:00Z' };
  const variables = { cost_centre: { due_at: 'x', innerName: 1 } };
  const nodes = [{ waits_for }, { waits_for: { kind: 'later' } }];
  const server = await scripted(t, reply({ standing: { current_nodes: nodes }, variables, later_field: 1 }));
  const client = new Client(server.address, patient);
  assert.deepEqual(await client.getInstance({ instanceKey: 'a/b?#' }), {
    standing: {
      currentNodes: [{ waitsFor: { kind: 'timer', dueAt: new Date('2030') } }, { waitsFor: { kind: 'later' } }],
    },
    variables,
    laterField: 1,
  });
  await client.runTrial({ moves: [{ isSigned: true, variables }] });
  assert.equal(server.asked[0].url, '/v1/instances/a%2Fb%3F%23');
  assert.deepEqual(JSON.parse(server.asked[1].body), { moves: [{ is_signed: true, variables }] });
  for (const personId of ['..', '', undefined]) await assert.rejects(client.removePerson({ personId }), TypeError);
});

test('a list goes on behind an empty page', async t => {
  const pages = [
    [[1], 'a b'],
    [[], 'c'],
    [[2], null],
  ];
  const server = await scripted(t, ...pages.map(([tasks, next_cursor]) => reply({ tasks, next_cursor })));
  const mia = new Client(server.address, patient).actingFor('mia', ['a&b', 'c']);
  assert.deepEqual(await mia.listInbox().toArray(), [1, 2]);
  assert.equal(server.asked[1].url, '/v1/inbox?cursor=a%20b&user=mia&groups=a%26b&groups=c');
  assert.deepEqual((await mia.listInbox({ user: 'max' })).tasks, [2]);
  assert.equal(server.asked[3].url, '/v1/inbox?user=max');
});

test('a password opens one session, and another when that has ended', async t => {
  const [ok, ended] = [reply({}), refuse(401, 'UNAUTHENTICATED')];
  const server = await scripted(t, reply({ secret: 'one' }), ok, ok, ended, reply({ secret: 'two' }), ok, ended);
  const client = new Client(server.address, { ...patient, login: { user: '梅', password: 'p', tenant: 'globex' } });
  await Promise.all([client.whoAmI(), client.whoAmI()]);
  await client.whoAmI();
  await assert.rejects(client.startInstance(start), { code: 'UNAUTHENTICATED' });
  const basic = `Basic ${Buffer.from('globex/梅:p').toString('base64')}`;
  assert.deepEqual(
    server.asked.map(it => it.headers.authorization.replace('Bearer ', '')),
    [basic, 'one', 'one', 'one', basic, 'two', 'two', basic],
  );
});

test('an own authority is trusted only when it is given', async t => {
  const made = '-x509 -newkey ed25519 -nodes -keyout - -subj /CN=node -addext subjectAltName=IP:127.0.0.1';
  const pem = execFileSync('openssl', ['req', ...made.split(' ')], { stdio: 'pipe' });
  const answer = (request, response) => response.end(JSON.stringify({ user: request.headers.authorization }));
  const address = `https://${await listen(t, createServer({ key: pem, cert: pem }, answer))}`;
  const client = new Client(address, { ...patient, tls: { ca: pem }, token: async () => 'fresh\n' });
  assert.deepEqual(await client.whoAmI(), { user: 'Bearer fresh' });
  await assert.rejects(new Client(address, { timeoutMs: 50 }).whoAmI(), UnknownOutcome);
});

test('the feed saves a position behind its page, exactly, and does not pass a gap in silence', async t => {
  const page = (next, removed) => `{"entries":[{},{}],"next_after":${next},"removed_until":${removed}}`;
  const pages = { 0: page(9007199254740993n, 5), '9007199254740993': page(9007199254740997n, 9007199254740995n) };
  const server = await scripted(t, (response, { url }) =>
    response.end(url.includes('feed') ? pages[/after=(\d+)/.exec(url)[1]] : '{"partitions":[{"partition":0}]}'),
  );
  const [client, positions] = [new Client(server.address, patient), new MemoryPositions()];
  const read = async options => {
    const saved = [];
    for await (const fact of client.feed({ positions, follow: false, ...options }))
      saved.push(fact && positions.load(0));
    return [...saved, positions.load(0)];
  };
  assert.deepEqual(await read(), [undefined, undefined, 9007199254740993n]);
  await assert.rejects(read(), FeedGap);
  assert.equal((await read({ onGap() {} })).at(-1), 9007199254740997n);
});

test('changes go on at their cursor after a lost connection', async t => {
  const event = cursor => reply(`: alive\n\nid: ${cursor}\ndata: {"instance_keys":[],"cursor":"${cursor}"}\n\n`);
  const server = await scripted(t, event('c1'), event('c2'));
  for await (const { cursor } of new Client(server.address, patient).watchChanges()) if (cursor === 'c2') break;
  assert.equal(server.asked[1].url, '/v1/changes?cursor=c1');
});

test('an option that does not exist is refused before anything is sent', async t => {
  const server = await scripted(t, reply({}));
  const client = new Client(server.address, patient);
  await assert.rejects(client.startInstance(start, { requestId: 'mine' }), /no option requestId/);
  await assert.rejects(client.deployFiles(new File([''], 'a.bpmn'), { dry_run: true }), /no option dry_run/);
  assert.throws(() => new Client(server.address, { tenant: 'acme' }), /no option tenant/);
  assert.throws(() => new Client(server.address, { login: { user: 'a', tennant: 'acme' } }), /no option tennant/);
  assert.throws(() => client.feed({ position: new MemoryPositions() }), /no option position/);
  assert.throws(() => client.work('pay', () => {}, { concurency: 1, signal: AbortSignal.abort() }), /concurency/);
  assert.throws(() => quorate.createHandler({ secret: 's', confirmed() {} }), /no option confirmed/);
  assert.equal(server.asked.length, 0);
});

test('a change without an id whose repeat may have met its own effect has an unknown outcome', async t => {
  const publish = async (...answers) => {
    const client = new Client((await scripted(t, ...answers)).address, patient);
    return client.publishProcessDraft({ definitionKey: 'expense' });
  };
  await assert.rejects(publish(hangUp, refuse(409, 'VERSION_CONFLICT')), UnknownOutcome);
  await assert.rejects(publish(hangUp, refuse(403, 'NOT_AUTHORIZED')), UnknownOutcome);
  await assert.rejects(publish(refuse(409, 'VERSION_CONFLICT')), Refusal);
});

test('a call that has used up its time at a node that hangs lets the next call begin elsewhere', async t => {
  const [frozen, living] = [await scripted(t, hang), await scripted(t, reply({ instance_key: '7' }))];
  const client = new Client([frozen.address, living.address], patient);
  await assert.rejects(client.startInstance(start, { timeoutMs: 300 }), UnknownOutcome);
  assert.equal((await client.startInstance(start, { timeoutMs: 30_000 })).instanceKey, '7');
});

test('an export leaves a node that hangs, and is whole or refused', async t => {
  const [head, piece] = ['event: head\ndata: {"kind":"head","name":"a.csv","size":6}\n\n', 'data: YWJj\n\n'];
  const late = (status, code) =>
    reply(`${head}${piece}event: problem\ndata: ${JSON.stringify({ status, code, detail: 'no' })}\n\n`);
  const whole = reply(head + piece + piece);
  const frozen = await scripted(t, hang, hangUp);
  const hurried = new Client([frozen.address, (await scripted(t, whole)).address], { timeoutMs: 6_000 });
  assert.equal(await (await hurried.exportInstances(start)).text(), 'abcabc');

  const server = await scripted(t, reply(head + piece), late(503, 'UNAVAILABLE'), whole, late(403, 'NOT_AUTHORIZED'));
  const client = new Client(server.address, patient);
  const file = await client.exportInstances(start);
  assert.deepEqual([file.name, await file.text()], ['a.csv', 'abcabc']);
  await assert.rejects(client.exportInstances(start), { name: 'Refusal', code: 'NOT_AUTHORIZED' });
});

test('no list of the directory stands for the other', async t => {
  const pages = [reply({ departments: [{ id: 'sales' }], people: [], next_cursor: 'c' })];
  pages.push(reply({ departments: [], people: [{ id: 'mia' }] }));
  const client = new Client((await scripted(t, ...pages, ...pages)).address, patient);
  assert.deepEqual(await client.listDirectoryPeople().toArray(), [{ id: 'mia' }]);
  assert.deepEqual(await client.listDirectoryDepartments().toArray(), [{ id: 'sales' }]);
  const page = client.listDirectory();
  assert.deepEqual([Symbol.asyncIterator in page, (await page).people.length], [false, 1]);
});

test('a call waits for its credentials no longer than its own time, and needs all of them', async () => {
  const fetch = () => assert.fail('nothing is sent');
  const client = new Client(undefined, { ...patient, fetch, token: () => new Promise(() => {}) });
  const unknown = { name: 'UnknownOutcome', requestId: 'mine' };
  await assert.rejects(client.startInstance({ ...start, requestId: 'mine' }, { timeoutMs: 50 }), unknown);
  assert.throws(() => new Client(undefined, { login: { user: 'ann', password: undefined } }), /password/);
});

test('a reader of an empty partition hears of what came and went', async t => {
  const status = reply({ partitions: [{ partition: 0 }] });
  const page = at => reply({ entries: [], next_after: at, removed_until: at });
  const server = await scripted(t, status, page(0), status, page(50));
  const feed = new Client(server.address, patient).feed({ follow: false });
  assert.equal((await feed.pages().next()).done, true);
  await assert.rejects(feed.pages().next(), FeedGap);
});

test('a reader that follows reads an added partition from its beginning', async t => {
  const partitions = [];
  const server = await scripted(t, (response, { url }) => {
    if (url.includes('status')) partitions.push({ partition: partitions.length });
    // The first partition has no news.
    if (!url.includes('partition=0')) response.end(JSON.stringify({ partitions, entries: [{}], next_after: 5 }));
  });
  const pages = new Client(server.address, patient).feed().pages();
  assert.equal((await pages.next()).value.partition, 1);
  await pages.return();
  assert.match(server.asked.find(it => it.url.includes('partition=1')).url, /after=0/);
});
