// The form tab of the designer, and the real forms that follow from it.

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { makeDraft, savedFile } from './designer.js';
import { company, end, isAccessible, sees, until } from './world.js';

let server;
before(async () => (server = await company()));
after(end);

const READ = '<quorate:field name="*" access="read"/>';
const step = (id, who, rights = READ) =>
  `<userTask id="${id}" name="Step ${id}"><extensionElements><quorate:approval><quorate:participant ${who}/></quorate:approval>${rights}</extensionElements></userTask>`;

/** A process whose steps follow each other. */
function file(key, fields, steps, more = '') {
  const ids = ['start', ...steps.map(it => /id="(\w+)"/.exec(it)[1]), 'end'];
  const lines = ids.slice(1).map((id, at) => `<sequenceFlow id="to-${id}" sourceRef="${ids[at]}" targetRef="${id}"/>`);
  return `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:quorate="https://quorate.dev/bpmn"
    xmlns:form="https://quorate.dev/form" xmlns:camunda="http://camunda.org/schema/1.0/bpmn" targetNamespace="https://example.com">
    <process id="${key}" name="${key}" isExecutable="true">
    <extensionElements>${fields && `<form:fields>${fields}</form:fields>`}${more}</extensionElements>
    <startEvent id="start"/>${steps.join('\n')}<endEvent id="end"/>${lines.join('\n')}</process></definitions>`;
}

async function openForm(t, key, xml, options) {
  await makeDraft(server, key, xml);
  return server.open(t, `/designer/${key}/form`, { user: 'dora', ...options });
}
const button = (within, name) => within.getByRole('button', { name, exact: true });
const cell = (page, name) => page.locator(`[data-cell="${name}"]`);
const formOf = async (page, key) => {
  await server.deploy(await savedFile(server, page, key));
  return (await server.get(`/v1/definitions/${key}`)).form;
};
async function type(page, label, text) {
  await page.getByLabel(label, { exact: true }).fill(text);
  await page.keyboard.press('Enter');
}
async function pick(page, word, option) {
  await page.getByRole('button', { name: word }).last().click();
  await page.getByRole('option', { name: option, exact: true }).filter({ visible: true }).last().click();
}

test('a form is typed and pasted, gets its rules and rights, and the engine takes it', async t => {
  const page = await openForm(t, 'made', file('made', '', [step('a', 'users="fin"'), step('b', 'users="lea"')]));
  const pane = page.getByRole('complementary');
  await type(page, 'New field', 'Payment: on delivery, in advance');
  await type(page, 'New field', '交货日期 必填');
  await page.getByLabel('New field', { exact: true }).fill('Share');
  await page.getByLabel('Type of the new field').selectOption('percent');
  await button(page, 'Add').click();
  await type(page, 'New field', 'Items: Item, Units, Price, Sum');
  await page.getByLabel('New field', { exact: true }).evaluate(input => {
    const clipboardData = new DataTransfer();
    clipboardData.setData('text/plain', 'Amount\tCost centre\n12\t4100\n');
    input.dispatchEvent(new ClipboardEvent('paste', { clipboardData, cancelable: true }));
  });

  await button(page, 'Rules of Payment').click();
  await page.getByRole('button', { name: /^Option 1/ }).click();
  await page.getByRole('textbox', { name: 'Option 1' }).fill('in advance');
  await button(page, 'OK').click();
  await sees(page, 'This option already exists.');
  await page.keyboard.press('Escape');

  await button(page, 'Rules of Share').click();
  await page.getByRole('button', { name: /^Default/ }).click();
  await page.getByRole('textbox', { name: 'Default' }).fill('1,000');
  await button(page, 'OK').click();
  await button(page, 'Appears if').click();
  await pick(page, 'Field: choose', 'Payment');
  await pick(page, 'Value: choose', 'in advance');
  await page.keyboard.press('Escape');
  await button(page, 'Limit').click();
  await button(page, 'Rules of Items').click();
  await button(page, 'Rules of Sum').click();
  await button(page, 'Calculation').click();
  await page.getByText('A product').click();
  await button(page, 'Rules of Amount').click();
  await button(page, 'Calculation').click();
  await page.getByText('The total of a column').click();

  await pane.getByLabel('Units 1').fill('3');
  await pane.getByLabel('Price 1').fill('7');
  await sees(pane.locator('.figure'), '€21.00');
  assert.equal(await pane.getByLabel('Share').count(), 0);
  await pane.getByLabel('Payment').selectOption('in advance');
  await pane.getByLabel('Share').fill('-1');
  await sees(pane, 'This must be at least 0.');
  await isAccessible(page);

  await cell(page, 'cost_centre start').press('h');
  await cell(page, 'cost_centre a').click();
  await page.keyboard.press('m');
  await cell(page, 'cost_centre a').dragTo(cell(page, 'cost_centre b'));
  await sees(pane, 'For you to fill in');
  await button(page, 'Rules of Items').click();
  await cell(page, 'items.price b').press('h');
  await type(page, 'Label of Payment', 'How we pay');
  await page.getByLabel('Label of Cost centre').press('Alt+ArrowUp');
  await page.locator('[data-row=share] .grip').dragTo(page.getByLabel('Label of 交货日期'));

  await cell(page, 'payment a').press('Delete');
  await button(page.getByRole('dialog'), 'A rule of the field “Share”').click();
  await sees(page, 'Error message');
  await page.getByLabel('Type of How we pay').focus();
  await page.getByLabel('Type of How we pay').selectOption('date');
  await button(page.getByRole('dialog'), 'Close').click();

  const form = await formOf(page, 'made');
  assert.deepEqual(
    form.map(it => [it.name, it.type, it.required, it.later, it.show ?? it.calculate]),
    [
      ['payment', 'choice', false, false, null],
      ['share', 'number', false, false, 'payment = "in advance"'],
      ['交货日期', 'date', true, false, null],
      ['items', 'table', false, false, null],
      ['cost_centre', 'text', false, true, null],
      ['amount', 'money', false, false, 'sum(items.sum_2)'],
    ],
  );
  assert.deepEqual([form[0].label, form[1].default], ['How we pay', 1000]);
  const saved = await savedFile(server, page, 'made');
  assert.equal(saved.match(/name="cost_centre" access="required"/g).length, 2);
  assert.match(saved, /id="b".*name="items.price" access="hidden"/s);
});

test('one submits once, and each step keeps the cells that it may not change', async t => {
  const fields = `<form:field name="urgent" label="Urgent" type="yesno"/>
    <form:field name="why" label="Why" type="text" show="= urgent"/>
    <form:field name="items" label="Items" type="table"><form:field name="item" label="Item" type="text"/>
      <form:field name="price" label="Price" type="number"/><form:field name="account" label="Account" type="text"/></form:field>`;
  const right = (name, access) => `<quorate:field name="${name}" access="${access}"/>`;
  const steps = [
    step('first', 'initiator="true"', right('why', 'required') + right('items.account', 'hidden')),
    step('a', 'users="fin"', right('items.price', 'hidden') + right('items.item', 'read') + right('why', 'read')),
    step('b', 'users="lea"'),
  ];
  await server.deploy(file('once', fields, steps));
  const page = await server.open(t, '/start/once', { user: 'ines' });
  await page.getByLabel('Item 1').fill('pen');
  await page.getByRole('button', { name: 'Add a row' }).click();
  await page.getByLabel('Item 2').fill('ink');
  await page.getByLabel('Price 2').fill('777');
  assert.equal(await page.getByLabel(/^(Why|Account)/).count(), 0);
  await page.getByLabel('Urgent').selectOption('true');
  await page.getByLabel('Why').waitFor();
  await page.getByRole('button', { name: 'Submit' }).click();
  await sees(page, 'This must be filled in.');
  await page.getByLabel('Why').fill('empty shelf');
  await page.getByRole('button', { name: 'Submit' }).click();
  await page.waitForURL(/instances/);
  const path = new URL(page.url()).pathname;
  assert.deepEqual((await server.get(`/v1${path}/current-nodes`)).nodes, ['a']);

  const fin = await server.open(t, path, { user: 'fin' });
  await fin.getByLabel('Account 2').fill('4100');
  assert.equal(
    await fin
      .getByRole('region', { name: 'Form' })
      .getByText(/777|Price/)
      .count(),
    0,
  );
  await button(fin, 'Remove row 1').click();
  await fin.getByLabel('Urgent').selectOption('false');
  await fin.getByRole('region', { name: 'Form' }).getByText('empty shelf').waitFor({ state: 'detached' });
  await fin.getByRole('button', { name: 'Approve' }).click();
  await until('it waits at b', async () => (await server.get(`/v1${path}/current-nodes`)).nodes[0] === 'b');
  const items = [{ item: 'ink', price: 777, account: '4100' }];
  assert.deepEqual((await server.get(`/v1${path}`)).variables, {
    decision: 'approve',
    urgent: false,
    why: null,
    items,
  });
});

test('what was typed into a table is not laid over rows that somebody else has moved', async t => {
  const fields = `<form:field name="items" label="Items" type="table"><form:field name="item" label="Item" type="text"/>
    <form:field name="price" label="Price" type="number"/></form:field>`;
  const both = step('a', 'users="fin, lea"', '<quorate:field name="items.price" access="hidden"/>');
  await server.deploy(file('moved', fields, [both.replace('<quorate:approval>', '<quorate:approval mode="all">')]));
  const items = ['pen', 'ink', 'pad'].map((item, price) => ({ item, price }));
  const start = { definition_key: 'moved', initiator: 'ines', variables: { items } };
  const path = `/instances/${(await server.post('/v1/instances', start)).instance_key}`;
  const page = await server.open(t, path, { user: 'fin' });
  await page.getByLabel('Item 2').fill('red ink');
  await server.post(`/v1${path}/nodes/a/complete`, {
    operator: { user: 'lea' },
    variables: { items: [null, {}, {}] },
  });
  await page.getByLabel('Item 3').waitFor({ state: 'detached', timeout: 10_000 });
  await page.getByLabel('Item 1').fill('blue ink');
  await page.getByRole('button', { name: 'Approve' }).click();
  await until('it ends', async () => (await server.get(`/v1${path}`)).standing.outcome);
  assert.deepEqual((await server.get(`/v1${path}`)).variables.items, [{ item: 'blue ink', price: 1 }, items[2]]);
});

test('a large form is drawn in a window, with the fields of another engine at its end', async t => {
  const fields = Array.from({ length: 200 }, (_, at) => `<form:field name="f${at}" label="Field ${at}" type="text"/>`);
  const foreign = `<camunda:formData><camunda:formField id="days" label="Days" type="long"><camunda:validation>
    <camunda:constraint name="required"/></camunda:validation></camunda:formField></camunda:formData>`;
  const steps = Array.from({ length: 40 }, (_, at) => step(`s${at}`, 'users="fin"', at === 39 ? READ + foreign : READ));
  const page = await openForm(t, 'large', file('large', fields.join('\n'), steps, '<quorate:policies title="= f0"/>'));
  await cell(page, 'f0 start').press('Delete');
  await sees(page.getByRole('dialog'), 'The settings of the process');
  await page.keyboard.press('Escape');
  await cell(page, 'f0 start').focus();
  for (let at = 0; at < 20; at++) await page.keyboard.press('PageDown');
  for (let at = 0; at < 40; at++) await page.keyboard.press('ArrowRight');
  assert.equal(await page.locator(':focus').getAttribute('data-cell'), 'days s39');
  assert.equal(await page.locator(':focus').innerText(), 'Required');
  assert((await page.locator('[data-cell]').count()) < 500);
  for (const key of ['Shift+ArrowUp', 'h']) await page.keyboard.press(key);
  assert.match(await savedFile(server, page, 'large'), /id="s39".*name="f199, days" access="hidden"/s);
});
