// The client, the worker and the test kit against the real program.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync } from 'node:fs';
import { resolve } from 'node:path';
import { after, before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { Decimal, JobFailure } from 'quorate';
import { DevServer } from 'quorate/testing';

import { model, until } from './support.mjs';

let node, client;
before(async () => ({ client } = node = await DevServer.start()));
after(() => node.stop());

const task = '<userTask id="check" quorate:assignee="mia"/>';
const job = type => `<serviceTask id="work" quorate:jobType="${type}"/>`;
const timer = time => `<timerEventDefinition><timeDuration>${time}</timeDuration></timerEventDefinition>`;

async function run(id, nodes, { more, variables } = {}) {
  await client.deployFiles(model(id, nodes, more));
  return client.actingFor('ann').startInstance({ definitionKey: id, variables });
}

test('assertions hold for what is true, and otherwise show where the instance stands', async () => {
  const variables = { amount: new Decimal('12345678901234567.890'), cost_centre: { rows: [1.5] } };
  const instance = await run('shown', [task], { variables });
  const it = node.assertThat(instance).within(0);
  await Promise.all([it.isWaitingAt('check'), it.hasVariables(variables), it.hasTaskFor('mia'), it.hasNoIncidents()]);
  await Promise.all([it.hasPassed('start'), it.hasNotPassed('check')]);
  const untrue = [it.isWaitingAt('end'), it.isFinished(), it.hasOutcome('end'), it.hasTaskFor('max'), it.hasIncident()];
  untrue.push(it.hasPassed('check'), it.hasNotPassed('start'));
  untrue.push(it.hasVariables({ amount: new Decimal('12345678901234567.88') }));
  const shown = /waits at check for a task of mia\n.*12345678901234567\.89[^]*task\.opened check/;
  await Promise.all(untrue.map(assertion => assert.rejects(assertion, shown)));
  await client.actingFor('mia').completeTaskByNode({ instanceKey: instance.instanceKey, node: 'check' });
  await Promise.all([it.isFinished(), it.hasPassed('check', 'end')]);
});

test('files, exports, tables, traces and findings pass', async () => {
  const bytes = new Uint8Array([0, 255, 13, 10]);
  const { digest } = await client.putFile(bytes);
  const file = await client.getFile({ digest, name: '收据.bin' });
  assert.deepEqual([file.name, new Uint8Array(await file.arrayBuffer())], ['收据.bin', bytes]);
  const { instanceKey, standing } = await run('listed', [task]);
  const [firstDay, lastDay] = [-2, 2].map(it => new Date(+standing.startedAt + it * 864e5).toISOString().slice(0, 10));
  const table = await client.exportInstances({ definitionKey: 'listed', format: 'csv', firstDay, lastDay });
  assert.match(await table.text(), /ann/);
  await client.importDirectoryContent('id,name\nlea,Lea\n', { resource: 'people.csv' });
  assert.equal((await client.getPerson({ personId: 'lea' })).person.name, 'Lea');
  let facts = 0;
  for await (const { sequence } of client.trace({ instanceKey, pageSize: 2 })) assert.equal(sequence, ++facts);
  assert.equal(facts, standing.version);
  const broken = model('broken', [], '<sequenceFlow id="lost" sourceRef="start" targetRef="nowhere"/>');
  await assert.rejects(client.deployFiles(broken), { code: 'DEFINITION_INVALID', message: /nowhere/ });
});

test('a feed that follows gets new facts, and ends with its signal', async () => {
  const stop = new AbortController();
  const following = (async () => {
    for await (const { kind } of client.feed({ definitionKey: 'followed', signal: stop.signal })) {
      if (kind === 'process.finished') stop.abort();
    }
  })();
  await run('followed', []);
  await following;
  assert.ok(stop.signal.aborted);
});

test('a worker holds no more jobs than it may, extends their leases, and reports them before it stops', async () => {
  const instances = [await run('held', [job('held')]), await run('held', [job('held')])];
  const [jobs, gate] = [[], new EventTarget()];
  const hold = async it => {
    jobs.push(it);
    await once(gate, 'open');
  };
  const worker = client.work('held', hold, { concurrency: 1, leaseMs: 18_000 });
  await until(() => jobs.length > 0);
  const leases = async () => (await client.listJobs({ jobType: 'held' })).jobs.filter(it => it.state === 'leased');
  await until(async () => (await sleep(200), (await leases())[0]?.until > jobs[0].deadline));
  const stopped = worker.stop();
  gate.dispatchEvent(new Event('open'));
  await stopped;
  const read = await Promise.all(instances.map(({ instanceKey }) => client.getInstance({ instanceKey })));
  assert.deepEqual([jobs.length, read.filter(it => it.standing.outcome).length], [1, 1]);
});

test('failures and results that are not acceptable use up attempts', async () => {
  const results = [() => ({ amount: NaN }), () => 'text', () => Promise.reject(new JobFailure('no money'))];
  const errors = [];
  const worker = node.work('failing', () => results.shift()(), { onError: it => errors.push(it) });
  const it = node.assertThat(await run('failing', [job('failing')]));
  await it.within(60_000).hasIncident('JOB_EXHAUSTED');
  await assert.rejects(it.within(0).hasNoIncidents(), /no money/);
  assert.equal(errors.length, 2);
  await worker.stop();
});

test('the clock passes timers and jobs in their order', async () => {
  const wait = id => `<intermediateCatchEvent id="${id}">${timer('P1D')}</intermediateCatchEvent>`;
  const more = `<boundaryEvent id="late" attachedToRef="work">${timer('PT1H')}</boundaryEvent><endEvent id="missed"/>
    <sequenceFlow id="to-missed" sourceRef="late" targetRef="missed"/>`;
  const it = node.assertThat(await run('timed', [wait('one'), job('timed'), wait('two'), wait('three')], { more }));
  const worker = node.work('timed', () => sleep(50));
  const before = await node.now();
  assert.ok((await node.advance('P2DT1H')) - before >= 49 * 3_600_000);
  await it.within(0).isWaitingAt('three');
  await worker.stop();
  await node.advance(24 * 3_600_000);
  await it.within(0).hasOutcome('end');
});

test('the kit says what to do without the program, and why a node does not start', async () => {
  await assert.rejects(DevServer.start({ program: './missing' }), /QUORATE_BIN/);
  await assert.rejects(DevServer.start({ config: '[nothing]' }), /nothing/);
});

test('a test process that is killed leaves no node and no folder', async () => {
  const folder = resolve(mkdtempSync('killed-'));
  const code = `require('quorate/testing').DevServer.start().then(it => {
    console.log(it.address);
    process.stdin.resume();
  })`;
  const child = spawn(process.execPath, ['-e', code], { env: { ...process.env, TMPDIR: folder } });
  const [address] = await once(child.stdout, 'data');
  assert.equal((await fetch(`${String(address).trim()}/v1/cluster/status`)).status, 200);
  assert.equal(readdirSync(folder).length, 1);
  child.kill('SIGKILL');
  // The folder is removed when the node has ended.
  await until(() => readdirSync(folder).length === 0);
});
