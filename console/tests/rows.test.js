// What the rows of a person's lists say, and how requests are found by state, date, text and people.

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { ACCOUNT, claims, fetchAs, signedIn } from './claims.js';
import { end, isAccessible, sees, until } from './world.js';

let server, keys, act;
before(async () => ({ server, keys, act } = await claims()));
after(end);

const row = (page, text) => page.locator('.item', { hasText: text });
const shows = (page, ...numbers) =>
  until(`the rows are ${numbers}`, async () => {
    const all = await page.locator('.rows').allInnerTexts();
    return (
      `${
        all
          .join()
          .match(/001|B-\d/g)
          ?.sort() ?? ''
      }` === `${numbers}`
    );
  });

test('the server filters the lists of a person page by page, and finds nothing by a hidden value', async () => {
  const [mia, zw1, fin] = await Promise.all(['mia', 'zw1', 'fin'].map(it => fetchAs(server, it)));
  const found = async (ask, path, cursor = '') => {
    const page = await (await ask(`/v1/${path}&page_size=1${cursor && `&cursor=${cursor}`}`)).json();
    const numbers = (page.items ?? page.instances ?? page.tasks ?? page.copies).map(it => it.business_key);
    return [...numbers, ...(page.next_cursor ? await found(ask, path, page.next_cursor) : [])];
  };
  await act(keys.open, 'copies', { users: ['fin'] });
  const [last] = (await server.get('/v1/done?user=mia')).items;
  const cases = [
    [mia, 'done?text=差旅 张伟', 'B-3,B-2'],
    [mia, 'done?text=用车', '001'],
    [mia, 'done?text=王芳&state=rejected', 'B-2'],
    [mia, 'done?definition_key=other', ''],
    [mia, `done?since=${last.at}`, 'B-3'],
    [mia, `done?before=${last.at}`, 'B-2,001'],
    [mia, 'inbox?text=高铁', 'B-5'],
    [mia, 'inbox?text=铁路局', ''],
    [mia, `done?text=${ACCOUNT}`, ''],
    [zw1, `initiated?text=${ACCOUNT}&state=finished`, 'B-4,B-2'],
    [zw1, 'initiated?state=returned', 'B-3'],
    [zw1, `initiated?text=${last.at.slice(0, 4)}-`, 'B-4,B-3,B-2,001'],
    [fin, 'copies?text=成都&state=running', 'B-5'],
    [fin, 'copies?state=finished', ''],
    [fin, 'instances?holder=mia', 'B-5'],
  ];
  for (const [ask, path, wanted] of cases) assert.equal(`${await found(ask, path)}`, wanted, path);
  assert.match((await (await mia('/v1/done?state=approved')).json()).detail, /one of running, returned/);
  const summed = async ask => (await (await ask(`/v1/summaries?instance_keys=${keys.open}`)).json()).summaries;
  assert.deepEqual((await summed(mia))[0].variables, { kind: 'trip', why: '成都回访', amount: 1200.3, with: 'fin' });
  assert.deepEqual(await summed(zw1), []);
});

test('on a phone a row says who asked, the state and some fields, and the list is filtered', async t => {
  const page = await signedIn(t, server, 'zw1', '/mine', { width: 390 });
  for (const text of ['张伟的费用报销', /^张伟$/, '差旅 · 上海展会', '¥1,200.30', '已退回'])
    await sees(row(page, 'B-3'), text);
  const states = await page.locator('.item .state').allInnerTexts();
  assert.equal(new Set(states).size, 4, `${states}`);
  await isAccessible(page);
  await page.getByLabel('状态').selectOption('rejected');
  await shows(page, 'B-2');
  await page.getByRole('button', { name: '重置' }).click();
  await page.getByRole('textbox', { name: '标题' }).fill('培训');
  await shows(page, 'B-4');
  await page.getByLabel('至').fill('2020-01-01');
  await shows(page);
});

test('an approver sees a reminder, a comment, and the sum of a table', async t => {
  const page = await signedIn(t, server, 'mia', '/');
  const pane = page.getByRole('complementary');
  await sees(pane, /共2项，合计费用 ¥1,200.30\s高铁、住宿/);
  await act(keys.open, 'remind', {}, 'zw2');
  await act(keys.open, 'comments', { text: '明天要用' }, 'zw2');
  for (const text of ['催办', '1条留言']) await sees(row(page, 'B-5'), text);
  for (const text of ['收到催办', '明天要用']) await sees(pane, text);
  await page.getByRole('textbox', { name: '标题' }).fill('铁路局');
  await shows(page);
  await page.getByRole('textbox', { name: '标题' }).fill('住宿');
  await shows(page, 'B-5');
});

test('instances are found by the name of their initiator, and of who has their work', async t => {
  const page = await signedIn(t, server, 'fin', `/operate/instances?q=${encodeURIComponent('处理人:李敏')}`);
  await shows(page, 'B-5');
  await page.getByRole('button', { name: '移除' }).click();
  const search = page.getByRole('search').locator('input');
  await search.fill('发起人:张');
  await page.getByRole('button', { name: '张伟 销售部' }).click();
  await shows(page, '001', 'B-2', 'B-3', 'B-4');
  await search.fill('发起人:张伟');
  await search.press('Enter');
  await sees(page, '有多人名叫“张伟”');
  await page.getByRole('button', { name: '张伟 财务部' }).click();
  await shows(page, 'B-5');
  await search.fill('发起人:赵六');
  await search.press('Enter');
  await sees(page, '组织中没有叫“赵六”的人');
});

test('a line of the done list follows its request and says that its decision was undone', async () => {
  const step = (id, user) => `<userTask id="${id}" quorate:assignee="${user}"/>`;
  const flows = [
    ['start', 'one'],
    ['one', 'two'],
    ['two', 'end'],
  ].map(([from, to]) => `<sequenceFlow id="to-${to}" sourceRef="${from}" targetRef="${to}"/>`);
  await server.deploy(`<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="test"
      xmlns:quorate="https://quorate.dev/bpmn"><process id="twice" isExecutable="true">
    <startEvent id="start"/>${step('one', 'ann')}${step('two', 'bob')}<endEvent id="end"/>${flows.join('')}
    </process></definitions>`);
  const { instance_key: key } = await server.post('/v1/instances', { definition_key: 'twice' });
  const lines = async state =>
    (await server.get(`/v1/done?user=ann&state=${state}`)).items.map(it => it.undone?.operation ?? 'stands');
  await act(key, 'nodes/one/complete', { decision: 'approve' }, 'ann');
  assert.deepEqual(await lines('running'), ['stands']);
  await act(key, 'retract', { node: 'one' }, 'ann');
  await act(key, 'nodes/one/complete', { decision: 'approve' }, 'ann');
  await act(key, 'nodes/two/complete', { decision: 'approve' }, 'bob');
  assert.deepEqual(await lines('running'), []);
  assert.deepEqual(await lines('completed'), ['stands', 'retract']);
});
