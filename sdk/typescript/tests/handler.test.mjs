// The handler kit, with calls that the tests sign and with those of `quorate handler check`.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { createHmac } from 'node:crypto';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { promisify } from 'node:util';

import express from 'express';
import { BusinessError, FileAnswers, createHandler } from 'quorate';

import { listen } from './support.mjs';

const secret = 'a secret of both';

function call(phase, { key = secret, age = 0, type = 'application/cloudevents+json', url = 'http://handler/' } = {}) {
  const body = JSON.stringify({ data: { event_key: '../k', phase, variables: { cost_centre: 7 } } });
  const sent = Math.floor(Date.now() / 1000) - age;
  const signature = `v1,other v1,${createHmac('sha256', key).update(`id.${sent}.${body}`).digest('base64')}`;
  const headers = { 'webhook-id': 'id', 'webhook-timestamp': sent, 'webhook-signature': signature };
  return new Request(url, { method: 'POST', body, headers: { ...headers, 'content-type': type } });
}

async function said(answer) {
  const response = await answer;
  return response.ok ? response.json() : response.status;
}

test('only a recent call with the right signature is read', async () => {
  const kit = createHandler({ secret: [`${secret}\n`, 'whsec_a2V5cw=='], try() {} });
  const cases = [{}, { key: 'keys' }, { key: 'wrong' }, { age: 900 }, { age: -900 }];
  assert.deepEqual(await Promise.all(cases.map(it => said(kit.fetch(call('try', it))))), [{}, {}, 401, 401, 401]);
  const post = body => said(kit.fetch(new Request('http://handler/', { method: 'POST', body })));
  assert.deepEqual([await post('{}'), await post(new Uint8Array(17 << 20))], [401, 413]);
  for (const secret of [undefined, '', [], 'whsec_']) assert.throws(() => createHandler({ secret }), /secret/);
});

test('a key acts once, also at the same time and after a restart', async () => {
  const seen = [];
  const pay = async ({ variables }) => {
    await turn();
    return { variables: { run: seen.push(variables) } };
  };
  const start = () => createHandler({ secret, store: new FileAnswers('answers'), call: pay });
  const kit = start();
  const answers = await Promise.all([kit.fetch(call('call')), kit.fetch(call('call'))].map(said));
  answers.push(await said(start().fetch(call('call'))));
  assert.deepEqual([answers, seen], [Array(3).fill({ variables: { run: 1 } }), [{ cost_centre: 7 }]]);
  await kit.fetch(call('cancel'));
  assert.equal(await said(kit.fetch(call('call'))), 410);
});

test('a block, a failure and an unclear answer are not stored, and never allow', async () => {
  const answers = [{ block: 'no' }, { block: '' }, false, { alertMessage: 'no' }, new Error('down'), { warn: 'hm' }];
  const errors = [];
  const next = () => (answers[0] instanceof Error ? Promise.reject(answers.shift()) : answers.shift());
  const kit = createHandler({ secret, try: next, onError: it => errors.push(it) });
  const warning = { alertMessage: 'hm', weakBlock: true };
  for (const wanted of [{ alertMessage: 'no' }, 500, 500, 500, 500, warning, warning]) {
    assert.deepEqual(await said(kit.fetch(call('try'))), wanted);
  }
  assert.equal(errors.length, 4);
  assert.equal(await said(createHandler({ secret }).fetch(call('try'))), 501);
});

test("a business error rolls the store's transaction back, and is answered again", async () => {
  const committed = { bookings: [] };
  const store = {
    async update(key, work) {
      const bookings = [];
      committed[key] = await work(committed[key], bookings);
      committed.bookings.push(...bookings);
    },
  };
  const fail = t => (_, bookings) => Promise.reject(new BusinessError('NO_STOCK', `${t} ${bookings.push(1)}`));
  for (const run of ['first', 'second']) {
    const answer = await said(createHandler({ secret, store, call: fail(run) }).fetch(call('call')));
    assert.deepEqual([answer, committed.bookings], [{ error: { code: 'NO_STOCK', message: 'first 1' } }, []]);
  }
});

test('Express serves it, and a parser that has taken the body is named', async t => {
  const errors = [];
  const kit = createHandler({ secret, try() {}, onError: it => errors.push(it.message) });
  const app = express()
    .post('/plain', kit)
    .post('/raw', express.raw({ type: '*/*' }), kit);
  const address = await listen(t, createServer(app.post('/parsed', express.json(), kit)));
  const post = path => said(fetch(call('try', { url: `http://${address}/${path}`, type: 'application/json' })));
  assert.deepEqual([await post('plain'), await post('raw'), await post('parsed')], [{}, {}, 500]);
  assert.match(errors[0], /before it/);
});

test('it passes the check of handlers, in both modes', async t => {
  const books = new Map();
  const book = state => event => void books.set(event.eventKey, state);
  const cancel = event => event.wasTried && books.delete(event.eventKey);
  const kit = createHandler({ secret, try: book('held'), confirm: book('booked'), cancel, call: book('paid') });
  const serve = (request, response) =>
    request.method === 'GET' ? response.end(JSON.stringify([...books.values()])) : kit(request, response);
  const url = `http://${await listen(t, createServer(serve))}/`;
  for (const mode of [[], ['--binary']]) {
    const check = ['handler', 'check', url, '--state', url, '--secret-env', 'SECRET', ...mode];
    const { stdout } = await promisify(execFile)(process.env.QUORATE_BIN, check, { env: { SECRET: secret } });
    assert.equal(stdout.match(/^ok /gm).length, 8, stdout);
  }
});

test('an error or a response that is returned allows nothing', async () => {
  for (const answer of [new Error('no budget'), new Response('no', { status: 403 })]) {
    const kit = createHandler({ secret, try: () => answer, call: () => answer, onError() {} });
    assert.deepEqual([await said(kit.fetch(call('try'))), await said(kit.fetch(call('call')))], [500, 500]);
  }
});

test('a resolver and a service task do not take the answer of the other', async () => {
  const ask = (event, answer) => {
    const body = JSON.stringify({ data: { event_key: 'k', phase: 'call', event } });
    const kit = createHandler({ secret: false, call: () => answer, onError() {} });
    return said(kit.fetch(new Request('http://handler/', { method: 'POST', body })));
  };
  const [people, paid] = [{ participants: ['ann'] }, { variables: { paid: true } }];
  assert.deepEqual([await ask('resolver.call', people), await ask('resolver.call', paid)], [people, 500]);
  assert.deepEqual([await ask('service.call', people), await ask('service.call', paid)], [500, paid]);
});

test('a cancel has nothing to take back after a business error', async () => {
  const seen = [];
  const decline = () => Promise.reject(new BusinessError('NO_STOCK'));
  const kit = createHandler({ secret, call: decline, cancel: event => seen.push(event.wasTried) });
  for (const phase of ['call', 'cancel']) await kit.fetch(call(phase));
  assert.deepEqual(seen, [false]);
});
