// The link of the first administrator, invitations and passwords. week.test.js goes through the guide.

import assert from 'node:assert/strict';
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { choosePassword, click, DESK, isChinese, PHONE, signIn } from './newcomer.js';
import { end, isAccessible, sees, standalone } from './world.js';

const [OF_ADMIN, OWN, LATER] = ['管理员自己选的 long 密码', 'a password of her own', 'and a later one of hers'];
const PEOPLE = [2, 5, 6, 7, 9].map(it => ({ id: `000${it}`, name: `员工${it}` }));

let server, link, invitations;
before(async () => (server = await standalone()));
after(end);

const status = async (authorization, path, method = 'GET', body = undefined) => {
  const headers = { authorization, 'content-type': 'application/json' };
  return (await fetch(server.url + path, { method, headers, body: JSON.stringify(body) })).status;
};
const firstOf = user => invitations.find(it => it.person_id === user).password;
const basic = (name, password) => `Basic ${Buffer.from(`${name}:${password}`).toString('base64')}`;
const signsIn = async (name, password) => (await status(basic(name, password), '/v1/sessions', 'POST', {})) === 200;

test('the link makes one administrator and nothing else, and no secret is kept', async () => {
  link = new URL(/http\S+#key=\S+/.exec(server.child.printed)[0]);
  const key = link.hash.slice('#key='.length);
  const withKey = (...call) => status(`Bearer ${key}`, ...call);
  const become = person_id =>
    withKey('/v1/first-administrator', 'POST', { person_id, name: '员工1', password: OF_ADMIN });
  assert.equal(statSync(join(server.data, 'root.token')).mode & 0o77, 0);
  assert.equal(await withKey('/v1/users/eve', 'PUT', { password: OWN }), 403);
  assert.deepEqual([await become('0001'), await become('eve')], [200, 401]);

  server.headers = { authorization: `Bearer ${readFileSync(join(server.data, 'root.token'), 'utf8').trim()}` };
  await server.call('PUT', '/v1/company', { name: '远山科技' });
  await server.post('/v1/directory', { people: PEOPLE });
  ({ invitations } = await server.post('/v1/invitations', { people: PEOPLE.map(it => it.id) }));
  const kept = JSON.stringify(await server.get('/v1/audit')) + readFileSync(join(server.data, 'quorate.log'));
  assert(kept.includes('CreateFirstAdministrator') && ![key, firstOf('0002'), OF_ADMIN].some(it => kept.includes(it)));
});

test('a second start has the same data, and the link is dead', async t => {
  await server.kill();
  await server.start();
  assert.doesNotMatch(server.child.printed, /#key=/);
  assert.equal((await server.get('/v1/company')).name, '远山科技');
  const page = await server.open(t, link.pathname + link.hash, PHONE);
  await sees(page, '链接已失效');
});

// A name has only ten attempts at its password in a minute, so each test has its own person.
test('a first password allows nothing but to choose one’s own', async () => {
  const first = firstOf('0006');
  const headers = { authorization: basic('0006', first), 'content-type': 'application/json' };
  const { secret } = await (await fetch(`${server.url}/v1/sessions`, { method: 'POST', headers, body: '{}' })).json();
  const withFirst = (...call) => status(`Bearer ${secret}`, ...call);
  const choose = (user, password) => withFirst(`/v1/users/${user}`, 'PUT', { password, old_password: first });
  assert.equal(await withFirst('/v1/directory'), 403);
  assert.deepEqual(
    [await choose('0005', OWN), await choose('0006', first), await choose('0006', OWN)],
    [403, 400, 200],
  );
  assert.deepEqual([await withFirst('/v1/me'), await signsIn('0006', first)], [401, false]);
});

test('a person replaces their first password, starts what names them, and changes the password again', async t => {
  const process = (key, more) => `<process id="${key}" isExecutable="true" ${more}>
    <startEvent id="${key}-a"/><userTask id="${key}-b" quorate:assignee="0001"/>
    <sequenceFlow id="${key}-c" sourceRef="${key}-a" targetRef="${key}-b"/></process>`;
  await server.deploy(`<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"
    xmlns:quorate="https://quorate.dev/bpmn" targetNamespace="test">
    ${process('open', 'name="领用申请"')}${process('closed', 'name="调薪" quorate:candidateStarterUsers="0002"')}
    </definitions>`);
  const [user, first] = ['0007', firstOf('0007')];
  const page = await server.open(t, '/start', PHONE);
  await signIn(page, user, first);
  await choosePassword(page, '太短');
  await sees(page, '密码至少需要12个字符');
  await isChinese(page);
  await isAccessible(page);
  await choosePassword(page, OWN);
  await click(page, '继续');
  await sees(page, '领用申请');
  assert.equal(await page.getByText('调薪').count(), 0);
  const started = await page.evaluate(async () => {
    const headers = { 'content-type': 'application/json', 'x-requested-with': 'test' };
    const start = key => fetch('/v1/instances', { method: 'POST', headers, body: `{"definition_key":"${key}"}` });
    return [(await start('open')).ok, (await start('closed')).status];
  });
  assert.deepEqual(started, [true, 403]);

  await page.getByRole('button', { name: '设置' }).click();
  assert.equal(await page.getByRole('navigation', { name: '其他页面' }).getByRole('link').innerText(), '组织');
  await page.getByRole('link', { name: '修改密码' }).click();
  await page.getByLabel('当前密码').fill(first);
  await choosePassword(page, LATER);
  await sees(page, '当前密码不正确');
  await page.getByLabel('当前密码').fill(OWN);
  await choosePassword(page, LATER);
  await sees(page, '密码已修改');
  assert(await signsIn(user, LATER));
  const again = await server.post('/v1/invitations', { people: [user, '0009'] });
  assert.deepEqual([again.kept, again.invitations.map(it => it.person_id)], [[user], ['0009']]);
  await assert.rejects(server.post('/v1/invitations', { people: ['员工7'] }), /PERSON_NOT_FOUND/);
});

test('an administrator resets a password, and its link works once', async t => {
  await server.call('PUT', '/v1/users/0002', { password: LATER });
  const admin = await server.open(t, '/access/passwords', DESK);
  await signIn(admin, '0001', OF_ADMIN);
  await click(admin, '设置密码…');
  await admin.getByRole('combobox', { name: '人员' }).fill('没有这个人');
  await admin.getByLabel('新密码').fill(OWN);
  await click(admin, '保存');
  await sees(admin, '请从组织中选择一个人');
  await click(admin, '取消');
  await click(admin, '重置 0002');
  await click(admin, '重置');
  const invitation = await admin.getByLabel('邀请链接').inputValue();
  assert(!(await signsIn('0002', LATER)));

  const page = await server.open(t, invitation, PHONE);
  await choosePassword(page, OWN);
  await click(page, '继续');
  await page.getByRole('navigation').first().waitFor();
  await page.goto(invitation);
  await choosePassword(page, LATER);
  await sees(page, '邀请已经用过或已过期');
});
