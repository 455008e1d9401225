// What an administrator does when people leave, in Chinese, on a server at which people sign in.

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { cluster, end, isAccessible, sees, until } from './world.js';

const PASSWORD = 'a long word of her own';
const AWAY = { substitute: 'lu', from: '2099-01-01T00:00:00Z', until: '2099-02-01T00:00:00Z' };
const DIRECTORY = {
  departments: [
    { id: 'firm', name: '总公司', leader: 'boss' },
    { id: 'sales', name: '销售部', parent: 'firm', leader: 'lu' },
    { id: 'money', name: '财务部', parent: 'firm' },
  ],
  people: [
    { id: 'ada', name: '艾达', department: 'firm' },
    { id: 'boss', name: '周总', department: 'firm' },
    { id: 'lu', name: '陆远', department: 'sales', groups: ['seal-keepers'] },
    { id: 'zw1', name: '张伟', department: 'sales', leader: 'lu', absences: [AWAY] },
    { id: 'zw2', name: '张伟', department: 'money', groups: ['finance'] },
    { id: 'zeng', name: '曾敏', department: 'sales', leader: 'lu' },
    { id: 'gone', name: '顾北', disabled: true },
    { id: 'alone', name: '白露' },
  ],
};

const process = (key, name, who, approval = '') =>
  `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:quorate="https://quorate.dev/bpmn" targetNamespace="t">
    <process id="${key}" name="${name}" isExecutable="true">
      <startEvent id="s"/><sequenceFlow id="a" sourceRef="s" targetRef="check"/>
      <userTask id="check" name="审核"><extensionElements>
        <quorate:approval ${approval}><quorate:participant ${who}/></quorate:approval>
      </extensionElements></userTask>
      <sequenceFlow id="b" sourceRef="check" targetRef="e"/><endEvent id="e"/>
    </process></definitions>`;

let server;
before(async () => {
  [server] = await cluster(1, { signsIn: true });
  await server.post('/v1/directory', DIRECTORY);
  const rights = ['manage-people', 'administer', 'deploy', 'audit'];
  await server.call('PUT', '/v1/roles/admins', { rights, people: ['ada'] });
  await server.call('PUT', '/v1/users/ada', { password: PASSWORD });
});
after(end);

const click = (within, name) => within.getByRole('button', { name, exact: true }).click();
const person = async id => (await server.get(`/v1/directory/people/${id}`)).person;
const standing = async key => (await server.get(`/v1/instances/${key}`)).standing;
const holders = async key => (await standing(key)).current_nodes.map(it => it.waits_for.assignee);
const start = async (definition_key, initiator = 'zeng') =>
  (await server.post('/v1/instances', { definition_key, initiator })).instance_key;

async function open(t, path) {
  const page = await server.open(t, path, { language: 'zh-CN' });
  await page.getByRole('textbox').first().fill('ada');
  await page.getByLabel('密码').fill(PASSWORD);
  await click(page, '登录');
  await page.getByRole('navigation').first().waitFor();
  return page;
}

async function choose(page, label, typed, name) {
  await page.getByRole('combobox', { name: label, exact: true }).fill(typed);
  await page.getByRole('option', { name }).click();
}

test('a leaver’s work, reports, stand-ins, groups and processes go to a successor', async t => {
  await server.deploy(process('seal', '用印', 'users="lu"'));
  await server.deploy(process('fixed', '定岗', 'leader="1"', 'reassignable="false"'));
  const [key, fixed] = [await start('seal'), await start('fixed')];
  const page = await open(t, '/directory/lu');
  await sees(page.getByRole('complementary'), '周总');
  await click(page, '编辑…');
  await page.getByLabel('已离职').check();
  await click(page, '保存');
  const dialog = page.getByRole('dialog');
  await sees(dialog, '用印（审核）');
  assert.match(await dialog.innerText(), /未处理的待办 2[^]*销售部、曾敏、张伟[^]*担任代理人 1[^]*印章保管人/);
  await click(dialog, '确认交接');
  await sees(dialog, '请选择接手人');
  await choose(page, '接手人', 'zm', '曾敏');
  await isAccessible(page);
  await click(dialog, '确认交接');
  await sees(dialog, '“审核”的规则不允许改派');

  assert.deepEqual([await holders(key), await holders(fixed)], [['zeng'], ['lu']]);
  assert.deepEqual(await holders(await start('seal', 'zw1')), ['zeng']);
  assert.equal((await standing(key)).definition_version, 2);
  const [successor, report] = [await person('zeng'), await person('zw1')];
  assert.deepEqual([successor.leader, successor.groups], ['boss', ['seal-keepers']]);
  assert.deepEqual([report.leader, report.absences[0].substitute], ['zeng', 'zeng']);
  assert.equal((await server.get('/v1/directory/departments/sales')).department.leader, 'zeng');

  await page.goto('/access/audit');
  await sees(page, '交接全部待办');
  await sees(page, '从：陆远 · 到：曾敏');
});

test('a step without an approver is given to somebody, and the diagram counts what has stopped', async t => {
  const rules = { named: 'users="gone"', grouped: 'groups="law"', led: 'leader="1"', chosen: 'users="= reviewer"' };
  const keys = {};
  for (const [name, who] of Object.entries(rules)) {
    await server.deploy(process(name, name, who));
    keys[name] = await start(name, 'alone');
  }
  await server.deploy(process('both', 'both', 'users="gone, boss"', 'mode="all"'));
  keys.both = await start('both', 'alone');
  const task = (await standing(keys.both)).current_nodes.find(it => it.waits_for.assignee === 'boss');
  await server.post(`/v1/tasks/${task.key}/complete`, { decision: 'approve', operator: { user: 'boss' } });
  await start('named');

  const page = await open(t, '/definitions/named');
  await page.getByRole('link', { name: '2个异常' }).waitFor();
  for (const [name, key] of Object.entries(keys)) {
    await page.goto(`/operate/instances/${key}`);
    await sees(page.getByRole('region', { name: '异常' }), '找不到审批人');
    assert.doesNotMatch(await page.locator('.instance aside, .fact').allInnerTexts().then(String), /[a-z]{4}/i);
    await click(page, '指定审批人…');
    await choose(page, name === 'both' ? '改派给' : '审批人', '财务 zhangwei', /张伟 财务部/);
    await page.getByLabel('原因').fill('原审批人不在');
    await click(page.getByRole('dialog'), name === 'both' ? '改派' : '指定');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    assert.deepEqual([await holders(key), (await standing(key)).incidents], [['zw2'], []], name);
  }
  await page.goto('/definitions/named');
  await page.getByRole('link', { name: '1个异常' }).waitFor();
  await page.getByRole('link', { name: '1个运行中' }).click();
  await page.waitForURL(/operate\/instances\?q=.*node%3Acheck/);
});

test('a step that is given to somebody keeps the approver who comes before them', async t => {
  const who = 'users="boss"/><quorate:participant users="= reviewer"';
  await server.deploy(process('second', 'second', who, 'mode="all" order="sequential"'));
  const key = await start('second', 'alone');
  const page = await open(t, `/operate/instances/${key}`);
  await click(page, '指定审批人…');
  await choose(page, '审批人', '财务 zhangwei', /张伟 财务部/);
  await page.getByLabel('原因').fill('没有填写');
  await click(page.getByRole('dialog'), '指定');
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  assert.deepEqual(await holders(key), ['boss']);
});

test('members are added through the tree of departments, and removed', async t => {
  const page = await open(t, '/directory?tab=groups');
  await click(page, '编辑财务的成员');
  await page.getByRole('combobox', { name: '成员' }).click();
  await page.getByRole('option', { name: '销售部' }).click();
  await page.getByRole('option', { name: /张伟 销售部/ }).click();
  await page.getByRole('button', { name: '移除张伟' }).first().click();
  await click(page, '保存');
  await until('the group has changed', async () => (await person('zw1')).groups.includes('finance'));
  assert(!(await person('zw2')).groups.includes('finance'));
  assert.equal((await person('zw1')).absences.length, 1);
});
