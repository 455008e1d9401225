// The lists of operators and the reports, which read the same instances.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { cluster, end, isAccessible, sees, until } from './world.js';

/** A process with one node, whose id is `step`. */
const model = (key, node, extensions = '') => `
  <definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:quorate="https://quorate.dev/bpmn" targetNamespace="test">
    <process id="${key}" isExecutable="true">
      <extensionElements><quorate:policies title="= subject" searchable="amount"/>${extensions}</extensionElements>
      <startEvent id="start"/>${node}<endEvent id="end"/>
      <sequenceFlow id="in" sourceRef="start" targetRef="step"/><sequenceFlow id="out" sourceRef="step" targetRef="end"/>
    </process>
  </definitions>`;
const TASK = '<userTask id="step" name="Check the bill" quorate:assignee="${clerk}"/>';
const job = (type, inner = '') => `<serviceTask id="step" name="Scan" quorate:jobType="${type}">${inner}</serviceTask>`;

let server;
before(async () => ([server] = await cluster(1)));
after(end);

async function started(key, xml, all) {
  await server.deploy(xml);
  const keys = [];
  for (const [at, variables] of all.entries()) {
    const start = { definition_key: key, business_key: `${key}-${at + 1}`, initiator: 'ann', variables, view: 'none' };
    keys.push((await server.post('/v1/instances', start)).instance_key);
  }
  return keys;
}

const open = (t, list, q, options) =>
  server.open(t, `/operate/${list}?${new URLSearchParams({ q })}`, { user: 'root', ...options });
const found = async (list, query) => (await server.get(`/v1/${list}?${query}`))[list];
const click = (within, name) => within.getByRole('button', { name, exact: true }).click();
const tick = (page, name) => page.getByRole('checkbox', { name, exact: true }).check();

async function press(page, ...keys) {
  for (const key of keys) await page.keyboard.press(key);
}

async function saved(page, button) {
  const [download] = await Promise.all([page.waitForEvent('download'), click(page, button)]);
  return readFileSync(await download.path(), 'utf8');
}

async function failAll(job_type, most, messageOf) {
  const { jobs } = await server.post('/v1/jobs/activate', { job_type, worker: 'w', jobs_max: most, wait_ms: 10_000 });
  for (const it of jobs) await server.post(`/v1/jobs/${it.key}/fail`, { attempts_left: 0, message: messageOf(it) });
}

test('words find instances, and a view and a file keep them', async t => {
  const bills = [
    ['=1+1', 5000],
    ['东莞, "验厂"', 2000],
    ['Pens', 10],
  ].map(([subject, amount]) => ({ subject, amount, clerk: 'bob' }));
  const keys = await started('bill', model('bill', TASK), bills);
  const page = await open(t, 'instances', '');
  const search = async words => (await page.getByLabel('Search').fill(words), page.keyboard.press('Enter'));
  await search('proces:bill');
  await sees(page, 'Did you mean “process”?');
  await click(page, 'Remove proces:bill');
  await search('amount > 1000');
  await sees(page, 'Add process:KEY');
  await search('process:bill since:today');
  await sees(page, 'bill-2');
  assert.equal(await page.getByText('bill-3').count(), 0);
  assert.equal(new URL(page.url()).searchParams.get('q'), 'amount>1000 process:bill since:today');
  await isAccessible(page);

  const lines = (await saved(page, 'CSV')).split('\r\n');
  assert.match(lines[0], /^\ufeffKey,Title,amount,State/);
  assert.match(lines[1], /^bill-2,"东莞, ""验厂""",2000,Running,Check the bill/);
  assert.match(lines[2], /^bill-1,'=1\+1,5000/);

  await click(page, 'Save view');
  await page.getByLabel('Name').fill('Large');
  await click(page, 'Save');
  await sees(page, 'The view is saved');
  await page.goto('/operate/instances?q=pens');
  await sees(page, 'bill-3');
  assert.equal(await page.getByText('bill-2').count(), 0);
  await click(page, 'Large');
  await sees(page, 'bill-2');
  await server.post('/v1/instances', {
    definition_key: 'bill',
    business_key: 'live',
    variables: { amount: 1500, clerk: 'bob' },
  });
  await page.getByRole('link', { name: 'live', exact: true }).waitFor();
  await press(page, 'j', 'j', 'Enter');
  await page.waitForURL(`**/operate/instances/${keys[1]}`);
});

test('incidents of one cause are tried again, and those that fail again are selected', async t => {
  await started('scan', model('scan', job('scan')), Array(13).fill({ subject: 'Receipts' }));
  await failAll('scan', 13, it =>
    it.business_key === 'scan-1' ? 'the receipt has no date' : `502 from host ${it.key}`,
  );
  const page = await open(t, 'incidents', 'process:scan', { theme: 'dark' });
  await sees(page, '2 more');
  await page.getByLabel('Select all of this cause').first().check();
  await sees(page, '12 selected');
  await page.keyboard.press('r');
  await sees(page, 'Would wait at Scan');
  await isAccessible(page);
  assert.equal((await found('incidents', 'definition_key=scan')).length, 13);
  await click(page, 'Try again');
  await sees(page, '12 tried again');
  assert.deepEqual(
    (await found('incidents', 'definition_key=scan')).map(it => it.business_key),
    ['scan-1'],
  );

  await failAll('scan', 2, () => 'still down');
  await sees(page, '10 done, 2 failed again');
  assert.equal(await page.locator('.meter i').count(), 12);
  assert.match(await page.locator('.result').first().innerText(), /failed again[^]*still down/);
  await isAccessible(page);
  await click(page, 'Select the 2 that failed');
  await click(page, 'Skip…');
  await sees(page, 'Would finish');
  await click(page, 'Skip');
  await sees(page, '2 skipped');
  assert.equal((await found('instances', 'definition_key=scan&state=finished')).length, 2);
});

test('data mends chosen incidents, though somebody was quicker with one', async t => {
  await started('lost', model('lost', TASK), Array(3).fill({ subject: 'No clerk' }));
  const page = await open(t, 'incidents', 'process:lost');
  await sees(page, 'lost-3');
  await press(page, 'j', 'j', 'x', 'j', 'Shift+X');
  await click(page, 'Change data and try…');
  await sees(page, 'Would fail at Check the bill');
  await page.getByLabel('Variable', { exact: true }).fill('clerk');
  await page.getByLabel('Value').fill('bob');
  await sees(page, 'Would wait at Check the bill');
  const [quick] = await found('incidents', 'business_key=lost-3');
  await server.post(`/v1/incidents/${quick.key}/resolve`, { variables: { clerk: 'eve' } });
  await click(page, 'Change data and try');
  await sees(page, '1 done, 1 done before');
  assert.deepEqual(
    (await found('tasks', 'definition_key=lost')).map(it => `${it.business_key} ${it.assignee}`).sort(),
    ['lost-2 bob', 'lost-3 eve'],
  );
});

test('all found are suspended by an order, but not what began since; one is ended', async t => {
  await started('rest', model('rest', TASK), Array(3).fill({ subject: 'Rest', clerk: 'bob' }));
  const page = await open(t, 'instances', 'process:rest');
  await tick(page, 'Select all found');
  await server.post('/v1/instances', { definition_key: 'rest', business_key: 'later', variables: { clerk: 'bob' } });
  await click(page, 'Suspend…');
  await click(page, 'Suspend');
  await sees(page, '3 suspended');
  assert.equal((await found('instances', 'definition_key=rest&state=suspended')).length, 3);
  await tick(page, 'Select later');
  await click(page, 'End…');
  await page.getByLabel('Reason').fill('Sent twice');
  await click(page, 'End');
  await sees(page, '1 ended');
  assert.equal((await found('instances', 'business_key=later'))[0].outcome.reason, 'Sent twice');
});

test('a dispatch is skipped', async t => {
  const handler = '<quorate:handler jobType="books" events="process.started"/>';
  await started('told', model('told', TASK, handler), [{ subject: 'Told', clerk: 'bob' }]);
  const page = await open(t, 'dispatches', 'receiver:books');
  await sees(page, 'process.started');
  await page.keyboard.press('Control+a');
  await click(page, 'Skip…');
  await click(page, 'Skip');
  await sees(page, '1 skipped');
  assert.deepEqual(await found('dispatches', 'receiver=books'), []);
});

test('a report has the time of each step and person, and what is overdue', async t => {
  const late = TASK.replace('/>', ' quorate:dueDate="2020-01-01T00:00:00Z"/>');
  const keys = await started(
    'slow',
    model('slow', late),
    ['bob', 'bob', 'eve'].map(clerk => ({ subject: `For ${clerk}`, clerk })),
  );
  for (const key of keys.slice(0, 2))
    await server.post(`/v1/instances/${key}/nodes/step/complete`, { operator: { user: 'bob' }, decision: 'approve' });
  const page = await server.open(t, '/reports/slow', { user: 'root' });
  await sees(page, 'Most overdue work waits at Check the bill');
  await sees(page.getByRole('region', { name: 'Overdue work' }), 'For eve');
  await isAccessible(page);
  assert.match(
    await saved(page, 'CSV: Time and returns per step'),
    /\r\nCheck the bill,[\d.]+,[\d.]+,2,0,0,2,1,1\r\n$/,
  );
  assert.match(await saved(page, 'CSV: Time per person'), /\r\neve,,,0,0,0,0,1,1\r\n/);
  await page.emulateMedia({ colorScheme: 'dark' });
  await isAccessible(page);
  await page.goto('/reports/nothing');
  await sees(page.locator('.empty'), 'nothing');
});

test('a server without sign-in says how to turn it on', async t => {
  await sees(await server.open(t, '/access', { user: 'root' }), 'root_token_file');
});

// `tests/speed.js` says how long the page works for it.
test('10,000 rows are read while one scrolls, and only those in view are drawn', async t => {
  const runs =
    '<multiInstanceLoopCharacteristics><loopCardinality>250</loopCardinality></multiInstanceLoopCharacteristics>';
  const keys = await started('many', model('many', job('many', runs)), Array(40).fill({ subject: 'Many' }));
  await until(
    'all runs are open',
    async () => (await found('jobs', `instance_key=${keys.at(-1)}&page_size=1000`)).length === 250,
  );
  const scroll = async rows => {
    const isAtEnd = () =>
      rows.scrollHeight > 10_000 * 34 && rows.scrollTop + rows.clientHeight >= rows.scrollHeight - 1;
    for (const end = Date.now() + 120_000; !isAtEnd() && Date.now() < end; rows.scrollTop += 4000)
      await new Promise(requestAnimationFrame);
  };
  const page = await open(t, 'jobs', 'type:many');
  await sees(page, 'many-40');
  const list = page.getByRole('region', { name: 'Jobs' });
  await list.evaluate(scroll);
  await sees(page, /^many-1$/);
  await sees(page, '10,000');
  assert((await list.locator('.line').count()) < 100);
});

test('an act on all found is not begun if more are found than its dialog says', async t => {
  const keys = await started('more', model('more', TASK), Array(3).fill({ subject: 'More', clerk: 'bob' }));
  const suspend = key => server.post(`/v1/instances/${key}/suspend`, { operator: { user: 'root', groups: ['admin'] } });
  await Promise.all(keys.slice(1).map(suspend));
  const page = await open(t, 'instances', 'process:more state:suspended');
  await tick(page, 'Select all found');
  await click(page, 'Resume…');
  await sees(page, 'Would wait at');
  await suspend(keys[0]);
  await click(page, 'Resume');
  await sees(page, 'More items match now.');
  await sees(page, 'Resume: 3 in all');
  assert.equal((await found('instances', 'definition_key=more&state=suspended')).length, 3);
});
