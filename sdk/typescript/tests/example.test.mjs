// The example and the code of the manual, as test.sh has compiled them against the installed package.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { request as send } from 'node:http';
import { test } from 'node:test';
import { promisify } from 'node:util';

import { startQuorate } from 'quorate/testing';

import { erp } from '../erp.mjs';

const secret = process.env.HANDLER_SECRET;

test('the example has at most 30 ordinary lines', () => {
  const lines = readFileSync('expense.mts', 'utf8').split('\n');
  assert.ok(lines.filter(it => it && !it.startsWith('import ')).length <= 30);
  assert.ok(lines.every(it => it.length <= 100));
});

test('the example and the first program of the manual run', async t => {
  // The example listens on a file, which no other test can take as it could a port.
  const relay = (request, response) => {
    const options = { socketPath: 'erp.socket', method: 'POST', headers: request.headers, agent: false };
    const passed = send(options, answer => answer.pipe(response.writeHead(answer.statusCode)));
    request.pipe(passed.on('error', () => response.destroy()));
  };
  let handler = relay;
  const node = await startQuorate(t, { endpoints: { erp: { handler: (...both) => handler(...both), secret } } });
  const env = { ...process.env, QUORATE_ENDPOINT: node.address, PORT: 'erp.socket' };
  const run = async file => (await promisify(execFile)(process.execPath, [file], { env })).stdout;

  const first = await run('expense.mjs');
  assert.match(first, /^inbox: trip-17 approve\nalready at: \[ 'pay' \]\n[^]*feed: trip-17 task.completed/);
  const second = await run('expense.mjs');
  assert.match(second, /^(already at: \[ 'pay' \]\n){2}/);
  assert.doesNotMatch(second, /process.started/);

  handler = erp;
  assert.equal((await run('approve.mjs')).match(/task.completed/g).length, 2);
});
