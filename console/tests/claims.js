// A server with sign-in, four people, and claims of two versions in every state. Lists and exports read them.

import { cluster } from './world.js';

const PASSWORD = 'a long word of their own';
export const ACCOUNT = '6222021234567890123';

const model = fields => `
  <definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:quorate="https://quorate.dev/bpmn"
      xmlns:form="https://quorate.dev/form" targetNamespace="test">
    <process id="claim" name="费用报销" isExecutable="true">
      <extensionElements><form:fields>${fields}</form:fields></extensionElements>
      <startEvent id="start" name="发起"/><endEvent id="end"/>
      <userTask id="step" name="经理审批">
        <extensionElements>
          <quorate:approval onReject="finish"><quorate:participant users="mia"/></quorate:approval>
          <quorate:return to="initiator"/>
          <quorate:field name="*" access="read"/>
          <quorate:field name="account" access="hidden"/>
          ${fields.includes('payee') ? '<quorate:field name="items.payee" access="hidden"/>' : ''}
        </extensionElements>
      </userTask>
      <sequenceFlow id="in" sourceRef="start" targetRef="step"/><sequenceFlow id="out" sourceRef="step" targetRef="end"/>
    </process>
  </definitions>`;
const field = (name, label, type, inner = '') =>
  `<form:field name="${name}" label="${label}" type="${type}"${type === 'money' ? ' currency="CNY"' : ''}>${inner}</form:field>`;
const kind = (value, label) => field('kind', '类型', 'choice', `<form:option value="${value}" label="${label}"/>`);
const SHARED = field('why', '事由', 'text') + field('amount', '金额', 'money') + field('account', '账号', 'text');
const COLUMNS = [
  field('day', '日期', 'date'),
  field('what', '项目', 'text'),
  field('cost', '费用', 'money'),
  field('payee', '收款人', 'text'),
];
const OLD = kind('car', '用车') + SHARED + field('plate', '车牌', 'text');
const NEW =
  kind('trip', '差旅') + SHARED + field('with', '同行人', 'people') + field('items', '明细', 'table', COLUMNS.join(''));

const PEOPLE = [
  { id: 'zw1', name: '张伟', department: 'sales' },
  { id: 'zw2', name: '张伟', department: 'money' },
  { id: 'mia', name: '李敏', department: 'sales' },
  { id: 'fin', name: '王芳', department: 'money' },
];
const DEPARTMENTS = [
  { id: 'sales', name: '销售部' },
  { id: 'money', name: '财务部' },
];
const ITEMS = [
  { day: '2027-03-01', what: '高铁', cost: 1000.1, payee: '铁路局' },
  { day: '2027-03-02', what: '住宿', cost: 200.2, payee: '宾馆' },
];

async function start(server, business_key, variables, initiator = 'zw1') {
  const body = { definition_key: 'claim', business_key, initiator, variables };
  return (await server.post('/v1/instances', body)).instance_key;
}

/** The server, and the keys of the claims by their state. */
export async function claims() {
  const [server] = await cluster(1, { signsIn: true });
  await server.post('/v1/directory', { departments: DEPARTMENTS, people: PEOPLE });
  await server.call('PUT', '/v1/roles/finance', { rights: ['see:claim'], people: ['fin'] });
  await Promise.all(['zw1', 'mia', 'fin'].map(it => server.call('PUT', `/v1/users/${it}`, { password: PASSWORD })));
  await server.deploy(model(OLD));
  const keys = { approved: await start(server, '001', { kind: 'car', why: '=1+1', amount: 80, plate: '粤B12' }) };
  await server.deploy(model(NEW));
  const trip = why => ({ kind: 'trip', why, amount: 1200.3, account: ACCOUNT, with: 'fin', items: ITEMS });
  keys.rejected = await start(server, 'B-2', trip('东莞, "验厂"'));
  keys.returned = await start(server, 'B-3', trip('上海展会'));
  keys.withdrawn = await start(server, 'B-4', trip('北京培训'));
  keys.open = await start(server, 'B-5', trip('成都回访'), 'zw2');
  const act = (key, path, body, user = 'mia') =>
    server.post(`/v1/instances/${key}/${path}`, { operator: { user }, ...body });
  await act(keys.approved, 'nodes/step/complete', { decision: 'approve', opinion: '可以' });
  await act(keys.rejected, 'nodes/step/complete', { decision: 'reject', opinion: '超标' });
  const [task] = (await server.get(`/v1/tasks?instance_key=${keys.returned}`)).tasks;
  await server.post(`/v1/tasks/${task.key}/return`, { operator: { user: 'mia' }, to: 'initiator', reason: '缺发票' });
  await act(keys.withdrawn, 'withdraw', {}, 'zw1');
  return { server, keys, act };
}

/** Calls the API as a person. */
export async function fetchAs(server, user) {
  const headers = { authorization: `Basic ${btoa(`${user}:${PASSWORD}`)}`, 'content-type': 'application/json' };
  const { secret } = await (await fetch(`${server.url}/v1/sessions`, { method: 'POST', headers, body: '{}' })).json();
  return path => fetch(server.url + path, { headers: { authorization: `Bearer ${secret}` } });
}

/** A page in Chinese, at which a person has signed in. */
export async function signedIn(t, server, user, path, options) {
  const page = await server.open(t, path, { language: 'zh', ...options });
  await page.locator('input').first().fill(user);
  await page.locator('[type=password]').fill(PASSWORD);
  await page.keyboard.press('Enter');
  await page.getByRole('navigation').first().waitFor();
  return page;
}
