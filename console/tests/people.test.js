// The directory and the rights, on a server at which people sign in.

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { cluster, end, isAccessible, sees, until } from './world.js';

const PASSWORD = 'a long word of her own';
const PEOPLE = [
  { id: 'ada', name: 'Ada Admin' },
  { id: 'bob', name: 'Bob Seller', department: 'sales', groups: ['clerks'], mail: 'bob@example.com', muted: ['mail'] },
  { id: 'eve', name: 'Eve Seller', department: 'sales' },
];

let server;
before(async () => {
  [server] = await cluster(1, { signsIn: true });
  await server.post('/v1/directory', { departments: [{ id: 'sales', name: 'Sales', leader: 'eve' }], people: PEOPLE });
  await server.call('PUT', '/v1/roles/admins', { rights: ['manage-people', 'audit'], people: ['ada'] });
  await Promise.all(['ada', 'bob'].map(it => server.call('PUT', `/v1/users/${it}`, { password: PASSWORD })));
});
after(end);

const click = (within, name) => within.getByRole('button', { name, exact: true }).click();
const person = async id => (await server.get(`/v1/directory/people/${id}`)).person;
const statusWith = async authorization =>
  (
    await fetch(`${server.url}/v1/sessions`, {
      method: 'POST',
      headers: { authorization, 'content-type': 'application/json' },
      body: '{}',
    })
  ).status;

async function signedIn(t, name, path, options) {
  const page = await server.open(t, path, options);
  await page.getByLabel('Name').fill(name);
  await page.getByLabel('Password').fill(PASSWORD);
  await click(page, 'Sign in');
  await page.getByRole('navigation').first().waitFor();
  return page;
}

async function choose(page, label, name) {
  await page.getByRole('combobox', { name: label, exact: true }).fill(name);
  await page.getByRole('option', { name }).click();
}

test('a person sets their own absence and notices, and nothing of others', async t => {
  const page = await signedIn(t, 'bob', '/directory/eve', { theme: 'dark' });
  await sees(page, 'During an absence');
  assert.equal(await page.getByRole('button', { name: /Add|Edit|Import/ }).count(), 0);
  await page.getByRole('link', { name: 'My absences' }).click();
  await click(page, 'Add an absence…');
  await click(page, 'Save');
  await sees(page, 'Choose who stands in');
  await choose(page, 'Who stands in', 'Eve');
  await page.getByLabel('Last day').fill('2099-01-01');
  const meanwhile = { substitute: 'ada', from: '2100-01-01T00:00:00Z', until: '2100-01-02T00:00:00Z' };
  await server.call('PUT', '/v1/directory/people/bob/absences', { absences: [meanwhile] });
  await click(page, 'Save');
  await sees(page.getByRole('region', { name: 'People' }), 'Eve Seller stands in');
  assert.deepEqual((await person('bob')).absences.map(it => it.substitute).sort(), ['ada', 'eve']);
  await page.getByLabel('New work: Email').check();
  await until(
    'only new work is sent',
    async () => (await person('bob')).muted.join() === 'copy:mail,reminder:mail,result:mail,return:mail',
  );
  await isAccessible(page);
  await page.goto('/access');
  await sees(page, 'needs the right “manage-people”');
});

test('people, a file and the calendar are kept', async t => {
  const page = await signedIn(t, 'ada', '/directory');
  await click(page, 'Add a person…');
  await page.getByLabel('User name').fill('eve');
  await page.getByLabel('Full name').fill('林一诺');
  await choose(page, 'Department', 'Sales');
  await click(page, 'Save');
  await sees(page, 'The id eve is taken');
  await isAccessible(page);
  await page.getByLabel('User name').fill('lin');
  await click(page, 'Save');
  await click(page, 'Edit…');
  await server.post('/v1/directory', { people: [{ ...(await person('lin')), title: 'Set by another' }] });
  await page.getByLabel('Groups', { exact: true }).fill('clerks, board');
  await click(page, 'Save');
  await sees(page.getByRole('complementary'), 'board');
  const { name, department, title, groups } = await person('lin');
  assert.deepEqual(
    [name, department, title, groups.sort()],
    ['林一诺', 'sales', 'Set by another', ['board', 'clerks']],
  );

  const file = text =>
    page
      .getByLabel('JSON or CSV')
      .setInputFiles({ name: 'staff.csv', mimeType: 'text/csv', buffer: Buffer.from(text) });
  await click(page, 'Import…');
  await file('id,disabled\nmax,maybe\n');
  await click(page, 'Import');
  await sees(page, 'Line 2: Disabled is maybe; write true or false');
  await file(`id,name\n${Array.from({ length: 1200 }, (_, n) => `p${n},Person ${n}\n`).join('')}`);
  await click(page, 'Import');
  await sees(page, '1,200 new or changed');
  await click(page.getByRole('dialog'), 'Close');
  await click(page, 'Import…');
  await file('工号;姓名\nlin;林一诺\n');
  await click(page, 'Import');
  await sees(page, 'department: sales → (none)');
  await click(page.getByRole('dialog'), 'Cancel');
  assert.equal((await person('lin')).department, 'sales');
  await page.getByLabel('Search').fill('person 999');
  await sees(page, 'Person 999');

  await click(page, 'Calendar');
  await page
    .getByRole('button', { name: /October \d+: working day/ })
    .first()
    .click();
  await page.getByLabel('Time zone').fill('Asia/Nowhere');
  await click(page, 'Save');
  await sees(page.getByRole('alert'), 'Asia/Nowhere');
  await page.getByLabel('Time zone').fill('Asia/Shanghai');
  await click(page, 'Save');
  await sees(page, 'The calendar is saved');
  const { calendar } = await server.get('/v1/directory?page_size=1');
  assert.match(`${calendar.time_zone} ${calendar.holidays}`, /^Asia\/Shanghai \d+-10-0\d$/);
});

test('roles, tokens, passwords and sessions are kept, and the audit has it all', async t => {
  const page = await signedIn(t, 'ada', '/access');
  await click(page, 'Add a role…');
  await page.getByLabel('Name').fill('staff');
  await page.getByLabel('Groups').fill('*');
  await page.getByLabel('Start instances').check();
  await page.getByLabel('start: only these processes').fill('travel, purchase');
  await isAccessible(page);
  await click(page, 'Save');
  await sees(page, 'start:travel');
  assert.deepEqual((await server.get('/v1/roles')).roles.find(it => it.name === 'staff').rights.sort(), [
    'start:purchase',
    'start:travel',
  ]);
  await click(page, 'Remove staff');
  await server.call('DELETE', '/v1/roles/staff');
  await click(page, 'Remove');
  await sees(page.getByRole('alert'), /no .*role/);
  await click(page, 'Cancel');

  await click(page, 'Tokens');
  await click(page, 'Create a token…');
  await page.getByLabel('Acts as').fill('erp');
  await page.getByLabel('Do jobs').check();
  await click(page, 'Create');
  const headers = { authorization: `Bearer ${await page.getByLabel('Secret').inputValue()}` };
  const whoAmI = async () => (await fetch(`${server.url}/v1/me`, { headers })).json();
  assert.deepEqual((await whoAmI()).rights, ['work']);
  await click(page.getByRole('dialog'), 'Close');
  await click(page, 'Revoke erp');
  await click(page, 'Revoke');
  await sees(page, 'No tokens yet');
  assert.equal((await whoAmI()).code, 'UNAUTHENTICATED');

  await click(page, 'Passwords');
  await click(page, 'Set a password…');
  await choose(page, 'Person', 'Eve');
  await page.getByLabel('New password').fill('short');
  await click(page, 'Save');
  await sees(page.getByRole('alert'), '12');
  await page.getByLabel('New password').fill(PASSWORD);
  await click(page, 'Save');
  await sees(page, 'has a new password');
  assert.equal(await statusWith(`Basic ${btoa(`eve:${PASSWORD}`)}`), 200);
  await click(page, 'Sessions');
  await click(page, 'Sign out eve');
  await click(page, 'Sign out');
  await sees(page, 'The session has ended');
  assert(!(await server.get('/v1/tokens?sessions=true')).tokens.some(it => it.owner === 'eve'));

  await click(page, 'Audit');
  await sees(page, 'There is no such role');
  assert.match(await page.locator('.line').nth(1).innerText(), /Ada Admin\s+Revoke a token\s+Done/);
  await page.emulateMedia({ colorScheme: 'dark' });
  await isAccessible(page);
});
