// The page of an instance, for operators.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { cluster, end, isAccessible, ROOT, sees, until } from './world.js';

const ADMIN = { operator: { user: 'root', groups: ['admin'] } };
const CALLER = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="t">
  <process id="caller" isExecutable="true">
    <startEvent id="begun"/><sequenceFlow id="in" sourceRef="begun" targetRef="around"/>
    <subProcess id="around" name="Around">
      <startEvent id="inside"/><sequenceFlow id="on" sourceRef="inside" targetRef="call"/>
      <callActivity id="call" name="Settle" calledElement="called"/>
    </subProcess>
  </process>
  <process id="called" isExecutable="true">
    <startEvent id="first"/><sequenceFlow id="next" sourceRef="first" targetRef="look"/><userTask id="look" name="Look"/>
  </process>
</definitions>`;

let server;
before(async () => {
  [server] = await cluster(1);
  await server.deploy(readFileSync(join(ROOT, 'tools/demo/expense.bpmn'), 'utf8'));
  await server.deploy(CALLER);
});
after(end);

async function start(definition_key = 'expense') {
  const variables = { amount: 2450, answer_within: 'PT48H', cost_centre: 'sales' };
  return (await server.post('/v1/instances', { definition_key, initiator: 'zoe', variables })).instance_key;
}

const read = key => server.get(`/v1/instances/${key}`);
const standing = async key => (await read(key)).standing;
const nodes = async key => (await standing(key)).current_nodes.map(it => it.node);
const open = (it, key, options) => server.open(it, `/operate/instances/${key}`, { user: 'root', ...options });
const button = (within, name) => within.getByRole('button', { name, exact: true });
const shape = (page, id) => page.locator(`.djs-element[data-element-id="${id}"]`);
const isDrawn = (page, id, state) =>
  shape(page, id)
    .and(page.locator(`[data-state=${state}]`))
    .waitFor({ state: 'attached' });

/** Fails every job that is offered, until each of these instances has an incident. */
function hang(...keys) {
  return until('the incidents', async () => {
    const { jobs } = await server.post('/v1/jobs/activate', {
      job_type: 'check-receipts',
      worker: 'ocr-1',
      jobs_max: 50,
    });
    for (const { key, attempt } of jobs) {
      await server.post(`/v1/jobs/${key}/fail`, {
        attempt,
        message: 'the cost centre is not a number',
        backoff_ms: 0,
      });
    }
    return (await Promise.all(keys.map(standing))).every(it => it.incidents.length);
  });
}

/** Fills in the reason of the open dialog, and confirms it. */
async function confirm(page, name) {
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Reason').fill('the auditor asks');
  await button(dialog, name).click();
  await dialog.waitFor({ state: 'detached' });
}

test('an incident shows its cause, is replayed, and is mended with other data', async it => {
  const [key, other] = [await start(), await start()];
  await hang(key, other);
  const page = await open(it, key);
  await sees(page, /Check the receipts failed \d times/);
  await sees(page.locator('.attempts'), 'ocr-1');
  await sees(page, '1 other incident has the same cause');
  const { cause } = (await server.get(`/v1/incidents?instance_key=${other}`)).incidents[0];
  assert.equal(
    await page.getByRole('link', { name: 'Show all' }).getAttribute('href'),
    `/operate/incidents?q=cause%3A${cause}`,
  );
  await isDrawn(page, 'check-receipts', 'incident');
  assert.equal(await page.locator('.dia-step[data-of=to-fork]').textContent(), '1');
  await isAccessible(page);

  await page.keyboard.press('Shift+ArrowLeft');
  await sees(page.locator('aside'), '· Job failed');
  await isDrawn(page, 'check-receipts', 'current');
  await page.getByRole('slider').fill('1');
  await sees(page.locator('aside'), 'There are none.');
  assert.equal(await page.locator('.dia-step').count(), 0);
  await button(page, 'Back to now').click();

  await button(page, 'Change data and try …').click();
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('amount').fill('much');
  await sees(dialog, 'This is not JSON');
  assert(await button(dialog, 'Try again').isDisabled());
  await dialog.getByLabel('amount').fill('2450');
  await dialog.getByLabel('cost_centre').fill('4100');
  await sees(dialog, 'The step is tried again');
  assert.equal((await standing(key)).incidents.length, 1, 'the dry run does nothing');
  await button(dialog, 'Try again').click();
  await page.locator('.trouble').waitFor({ state: 'detached' });
  assert.equal((await read(key)).variables.cost_centre, '4100', 'a text stays a text');
  await page.getByRole('button', { name: 'Manual changes' }).click();
  await sees(page, 'Incident retried');
});

test('R tries again, and a dialog says if somebody was quicker', async it => {
  const key = await start();
  await hang(key);
  const page = await open(it, key, { theme: 'dark', language: 'zh-CN' });
  await isDrawn(page, 'check-receipts', 'incident');
  await isAccessible(page);
  await page.keyboard.press('r');
  await sees(page, '已重试。');
  assert.deepEqual((await standing(key)).incidents, []);
  await hang(key);
  await button(page, '修改变量后重试…').click();
  await server.post(`/v1/incidents/${(await standing(key)).incidents[0].key}/resolve`);
  await sees(page.getByRole('dialog'), '已有人处理了这个异常。');
  assert(await button(page.getByRole('dialog'), '重试').isDisabled());
});

test('dragging an open node shows the effect, and then moves it', async it => {
  const key = await start();
  const page = await open(it, key);
  await isDrawn(page, 'manager-review', 'current');
  await shape(page, 'manager-review').dragTo(shape(page, 'director-approval'));
  await sees(page.locator('.effect'), 'Chief executive');
  await sees(page.locator('.effect'), '2 people need not decide any more');
  assert((await nodes(key)).includes('manager-review'));
  await isAccessible(page);
  await confirm(page, 'Move');
  assert.deepEqual(await nodes(key), ['director-approval']);
  await isDrawn(page, 'director-approval', 'current');
});

test('an administrator changes, reassigns, suspends, ends, reopens, corrects and voids', async it => {
  const key = await start();
  const page = await open(it, key);
  const dialog = page.getByRole('dialog');
  const more = async name => {
    await button(page, 'More').click();
    await page.getByRole('menuitem', { name }).click();
  };
  await button(page, 'Change …').click();
  await dialog.getByLabel('amount').fill('99');
  await button(dialog, 'Save').click();
  await sees(page, 'The variables are changed.');
  assert.equal((await read(key)).variables.amount, 99);

  await more('Reassign');
  await dialog.getByRole('combobox', { name: 'To', exact: true }).fill('max');
  await dialog.getByRole('option', { name: 'max' }).click();
  await confirm(page, 'Reassign');
  assert.equal((await standing(key)).current_nodes[0].waits_for.assignee, 'max');

  for (const [name, holds] of [
    ['Suspend', it => it.suspension],
    ['Resume', it => !it.suspension],
    ['End', it => it.outcome],
  ]) {
    await button(page, `${name} …`).click();
    await confirm(page, name);
    assert(holds(await standing(key)), name);
  }
  await button(page, 'Reopen …').click();
  await dialog.getByLabel('Go on at').selectOption('director-approval');
  await confirm(page, 'Reopen');
  assert.deepEqual(await nodes(key), ['director-approval']);
  await button(page, 'Move …').waitFor();
  await more('Correct');
  await dialog.getByLabel('Where the business really is').selectOption('manager-review');
  await confirm(page, 'Correct');
  assert((await nodes(key)).includes('manager-review'));
  await more('Declare void');
  await confirm(page, 'Declare void');
  assert.equal((await standing(key)).outcome.class, 'voided');
});

test('an act is refused in its dialog if the instance has ended meanwhile', async it => {
  const key = await start();
  const page = await open(it, key);
  await button(page, 'Suspend …').click();
  await sees(page, 'Waits until it is resumed');
  await server.post(`/v1/instances/${key}/terminate`, { ...ADMIN, reason: 'sent twice' });
  await sees(page.getByRole('dialog'), 'Somebody else has already handled this.');
  assert(await button(page.getByRole('dialog'), 'Suspend').isDisabled());
});

test('a call leads to the called instance and back; an unknown key says so', async it => {
  const key = await start('caller');
  const page = await open(it, key, { width: 900 });
  await isDrawn(page, 'call', 'current');
  await page.locator('aside').getByRole('link', { name: 'called' }).click();
  await isDrawn(page, 'look', 'current');
  await page.locator('aside').getByRole('link', { name: key }).click();
  await isDrawn(page, 'call', 'current');
  await page.goto(`/operate/instances/${BigInt(key) + (1000n << 20n)}`);
  await sees(page, 'There is no such');
});

test('fingers move and zoom the diagram', async it => {
  const page = await open(it, await start(), { width: 390 });
  await isDrawn(page, 'manager-review', 'current');
  const [touch, frame] = [await page.context().newCDPSession(page), await page.locator('.dia').boundingBox()];
  const box = () => shape(page, 'fork').boundingBox();
  const fingers = async (from, to) => {
    for (const [type, xs] of [
      ['touchStart', from],
      ['touchMove', to],
      ['touchEnd', []],
    ]) {
      await touch.send('Input.dispatchTouchEvent', {
        type,
        touchPoints: xs.map((x, id) => ({ id, x, y: frame.y + 100 })),
      });
    }
  };
  const before = await box();
  await fingers([250], [150]);
  await until('it has moved', async () => Math.abs((await box()).x - before.x + 100) < 2);
  await fingers([150, 200], [150, 250]);
  await until('it has grown', async () => (await box()).width > before.width * 1.8);
});

test('who may only see gets no acts, here and among the definitions', async it => {
  const [guarded] = await cluster(1, { signsIn: true });
  const password = 'a long enough password';
  await guarded.deploy(CALLER);
  await guarded.call('PUT', '/v1/roles/watchers', { rights: ['see:called'], people: ['val'] });
  await guarded.call('PUT', '/v1/users/val', { password });
  const { instance_key } = await guarded.post('/v1/instances', { definition_key: 'called' });
  const page = await guarded.open(it, `/operate/instances/${instance_key}`);
  await page.getByLabel('Name').fill('val');
  await page.getByLabel('Password').fill(password);
  await button(page, 'Sign in').click();
  await isDrawn(page, 'look', 'current');
  assert.equal(await page.getByRole('button', { name: /…|More/ }).count(), 0);
  await page.getByRole('link', { name: 'called' }).click();
  await isDrawn(page, 'look', 'plain');
  assert.equal(await page.getByRole('button', { name: /Deploy|Drop/ }).count(), 0);
});

test('a changed variable keeps long numbers, and does not overwrite what somebody has changed since', async it => {
  const key = await start();
  const path = `/v1/instances/${key}`;
  const body = '{"variables":{"order":{"id":1234567890123456789,"pieces":1}}}';
  await fetch(`${server.url}${path}/variables`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body,
  });
  const page = await open(it, key);
  const dialog = page.getByRole('dialog');
  await button(page, 'Change …').click();
  const order = dialog.getByLabel('order');
  await order.fill((await order.inputValue()).replace('"pieces":1', '"pieces":2'));
  await dialog.getByLabel('amount').fill('99');
  await server.post(`${path}/variables`, { variables: { amount: 50 } });
  await sees(dialog, 'Somebody has changed this to 50.');
  await button(dialog, 'Save').click();
  await sees(dialog, 'A variable is not right yet.');
  await dialog.getByLabel('amount').fill('51');
  await button(dialog, 'Save').click();
  await sees(page, 'The variables are changed.');
  assert.match(await (await fetch(server.url + path)).text(), /"amount":51.*"id":1234567890123456789,"pieces":2/s);
});
