// The cards for waiting, messages, stages and loops: they are drawn in the browser, and the program runs the result.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { flawsOf } from './designer-oracle.js';
import { fileFunctions, makeDraft, savedFile } from './designer.js';
import { company, end, isAccessible, sees, until } from './world.js';

const file = await fileFunctions();
let server;
before(async () => (server = await company()));
after(end);

const button = (within, name) => within.getByRole('button', { name, exact: true });
const standing = async key => (await server.get(`/v1/instances/${key}`)).standing;
const waitAt = (key, node) =>
  until(`it waits at ${node}`, async () => (await standing(key)).current_nodes.find(it => it.node === node));
const start = async (definition_key, variables) =>
  (await server.post('/v1/instances', { definition_key, initiator: 'ines', variables })).instance_key;
const decide = async (key, node, user, variables) =>
  server.post(`/v1/tasks/${(await waitAt(key, node)).key}/complete`, { operator: { user }, variables });
const kindsOf = steps =>
  steps.map(it => it.kind + it.branches.map(branch => `(${kindsOf(branch.steps)})`).join('')).join(' ');

/** With QUORATE_SHOTS, a picture of the page goes into that folder. */
async function look(page, name) {
  if (process.env.QUORATE_SHOTS) await page.screenshot({ path: join(process.env.QUORATE_SHOTS, `${name}.png`) });
}

const definitions = (key, body, rest = '') => `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"
  xmlns:quorate="https://quorate.dev/bpmn" xmlns:form="https://quorate.dev/form"
  xmlns:camunda="http://camunda.org/schema/1.0/bpmn" xmlns:bpmndi="http://www.omg.org/spec/BPMN/20100524/DI"
  xmlns:dc="http://www.omg.org/spec/DD/20100524/DC" xmlns:di="http://www.omg.org/spec/DD/20100524/DI"
  id="file" targetNamespace="test">
  <process id="${key}" name="${key}" isExecutable="true">${body}</process>${rest}</definitions>`;

const order = key =>
  definitions(
    key,
    `<extensionElements><form:fields>
      <form:field name="code" label="订单号" type="text" required="true"/>
      <form:field name="due" label="交货日期" type="date" required="true"/>
    </form:fields></extensionElements>
    <startEvent id="start" name="发起"/><sequenceFlow id="first" sourceRef="start" targetRef="end"/><endEvent id="end"/>`,
  );

const withCards = (xml, ...cards) =>
  cards.reduce((it, card) => file.insert(file.read(it), { after: file.read(it).steps.at(-2).id }, card), xml);

test('a stage, a message and a wait are drawn, tried and compared, and the program runs them', async t => {
  await server.deploy(order('order'));
  const page = await server.open(t, '/designer/order/flow', { user: 'dora', language: 'zh' });
  const pane = page.getByRole('complementary', { name: '设置' });
  const add = async (place, typed, option) => {
    await button(page, `在${place}添加环节`).click();
    await page.locator('.flow-list input').fill(typed);
    await page.getByRole('option', { name: option }).click();
  };
  const word = name => pane.getByRole('button', { name }).click();
  const pick = async (name, option) => (await word(name), pane.getByRole('option', { name: option }).click());
  const enter = async (name, text) => (await word(name), await page.keyboard.type(text), page.keyboard.press('Enter'));

  await add('“发起”之后', '内嵌', /^阶段/);
  await sees(page, '里面还没有环节。');
  await add('“阶段”开头', 'Lea', /^Lea Novak审批/);
  await add('“Lea Novak审批”之后', '消息', /^等待消息/);
  await sees(pane, '还没有填写消息名称。');
  await enter(/^消息名称/, '到货');
  await pick(/^匹配依据/, '订单号');
  await add('“阶段”之后', '消息', /^发送消息/);
  await enter(/^消息名称/, '入库');
  await pick(/^消息携带的字段/, '订单号');
  await page.keyboard.press('Escape');
  await look(page, 'message');
  await add('“发送消息”之后', '定时', /^定时等待/);
  await pick(/^何时继续/, '表单中的日期');
  await enter(/^提前或推后/, '3');
  await sees(page.locator('.board'), '等到交货日期后 3 天 09:00');
  await sees(page, '检查没有发现问题。');
  await isAccessible(page);
  await look(page, 'wait');
  const xml = await savedFile(server, page, 'order');
  const { steps } = file.read(xml);
  assert.equal(kindsOf(steps), 'start group(ask receive) send wait end');
  assert.deepEqual(await flawsOf(xml, 'order'), []);

  await page.getByRole('link', { name: '试运行' }).click();
  for (const name of ['同意', '收到消息', '时间到了']) {
    await page.locator('.hold.trial[aria-busy=false]').waitFor();
    if (name === '时间到了') await look(page, 'trial');
    await button(page.locator('.turn-acts'), name).click();
  }
  await sees(page, '流程结束');
  await page.getByRole('link', { name: '发布' }).click();
  const changes = page.getByRole('list', { name: '改动', exact: true });
  for (const words of ['在“阶段”中', '等待消息：到货', '发送消息：入库', '等到交货日期后 3 天 09:00'])
    await sees(changes, words);
  assert.doesNotMatch(await changes.textContent(), /message|timer|Event/i);
  await look(page, 'changes');

  await server.deploy(xml);
  const stock = withCards(order('stock'), { kind: 'receive', id: 'in', own: { 'event:message': '入库' } });
  await server.deploy(file.change(file.read(stock), 'in', it => (it.own['quorate:correlationKey'] = '= "A"')));
  const variables = { code: 'o-7', due: '2031-02-27' };
  const body = { definition_key: 'order', initiator: 'ines', business_key: 'A', variables };
  const [key, other] = [
    (await server.post('/v1/instances', body)).instance_key,
    await start('stock', { ...variables, code: 'none' }),
  ];
  const [ask, receive] = steps[1].branches[0].steps;
  await decide(key, ask.id, 'lea');
  await waitAt(key, receive.id);
  await server.post('/v1/messages/publish', { name: '到货', correlation_key: 'o-7', time_to_live_ms: 60_000 });
  assert.match((await waitAt(key, steps[3].id)).waits_for.due_at, /^2031-03-02T/);
  await until('the other process has the message', async () => (await standing(other)).outcome);
  assert.equal((await server.get(`/v1/instances/${other}`)).variables.code, 'o-7');
});

test('a wait in working days skips the days off of the calendar, and reads back as it was written', async () => {
  const own = { 'event:time': 'P5D', 'quorate:businessTime': 'true' };
  const xml = withCards(order('workdays'), { kind: 'wait', id: 'wait', own });
  assert.match(xml, /timerEventDefinition[^>]* quorate:businessTime="true"/);
  assert.deepEqual(file.read(xml).cards.get('wait').own, own);
  await server.deploy(xml);
  // With one working day in a week, five of them take more than four weeks.
  await server.post('/v1/directory', { calendar: { time_zone: 'UTC', weekdays: ['wed'] } });
  const { waits_for } = await waitAt(await start('workdays', { code: 'a', due: '2031-01-01' }), 'wait');
  assert(Date.parse(waits_for.due_at) - Date.now() > 27 * 86_400_000);
  await assert.rejects(server.deploy(xml.replaceAll('timeDuration', 'timeDate')), /Only a timeDuration/);
});

test('steps move into a stage and out of it, and a message that two steps name is renamed for one', () => {
  const message = (kind, id) => ({ kind, id, own: { 'event:message': 'paid' } });
  const stage = { kind: 'group', id: 'stage', branches: [{ id: 'into' }] };
  const xml = withCards(order('moves'), message('receive', 'one'), stage);
  const moved = file.read(file.move(file.read(xml), 'one', { branch: 'into' }));
  assert.match(moved.xml, /<subProcess.*<receiveTask id="one".*<\/subProcess>/s);
  assert.equal(kindsOf(file.read(file.ungroup(moved, 'stage')).steps), 'start receive end');
  assert.throws(() => file.insert(moved, { after: 'one' }, { kind: 'end', id: 'early' }), /can’t contain an end/);

  const pasted = file.paste(moved, { after: 'stage' }, file.copyOf(moved, 'one'));
  const renamed = file.read(file.change(file.read(pasted.xml), 'one', it => (it.own['event:message'] = 'sent')));
  assert.deepEqual(
    ['one', pasted.id].map(id => renamed.cards.get(id).own['event:message']),
    ['sent', 'paid'],
  );
  assert.doesNotMatch(file.remove(renamed, 'stage'), /"sent"/);
});

/** A claim that is checked, and sent back for correction until it is in order or given up. Another tool has drawn it. */
function claim(key) {
  const nodes = [
    ['startEvent', 'start', 'Received', 80, 102, 36, 36],
    ['userTask', 'check', 'Check the claim', 160, 80, 100, 80],
    ['exclusiveGateway', 'fine', '', 310, 95, 50, 50],
    ['userTask', 'pay', 'Pay', 420, 80, 100, 80],
    ['endEvent', 'paid', 'Paid', 570, 102, 36, 36],
    ['userTask', 'correct', 'Correct', 420, 220, 100, 80],
    ['exclusiveGateway', 'again', '', 570, 235, 50, 50],
    ['endEvent', 'dropped', 'Dropped', 680, 242, 36, 36],
  ];
  const lines = [
    ['start', 'check', '', 116, 120, 160, 120],
    ['check', 'fine', '', 260, 120, 310, 120],
    ['fine', 'pay', '${amount &lt; 100}', 360, 120, 420, 120],
    ['fine', 'correct', '${amount &gt;= 100}', 335, 145, 335, 260, 420, 260],
    ['pay', 'paid', '', 520, 120, 570, 120],
    ['correct', 'again', '', 520, 260, 570, 260],
    ['again', 'check', '${resend}', 595, 285, 595, 340, 210, 340, 210, 160],
    ['again', 'dropped', '${!resend}', 620, 260, 680, 260],
  ];
  const form = '<camunda:formData><camunda:formField id="amount" label="Amount" type="long"/></camunda:formData>';
  const body = [
    ...nodes.map(([tag, id, name]) =>
      tag === 'userTask'
        ? `<userTask id="${id}" name="${name}" camunda:assignee="fin"><extensionElements>${id === 'correct' ? form : ''}</extensionElements></userTask>`
        : `<${tag} id="${id}" name="${name}"/>`,
    ),
    ...lines.map(
      ([from, to, when]) =>
        `<sequenceFlow id="${from}-${to}" name="${to === 'pay' ? 'yes' : ''}" sourceRef="${from}" targetRef="${to}">${when && `<conditionExpression>${when}</conditionExpression>`}</sequenceFlow>`,
    ),
  ];
  const narrow = '<bpmndi:BPMNLabel><dc:Bounds x="380" y="100" width="12" height="14"/></bpmndi:BPMNLabel>';
  const shapes = [
    ...nodes.map(
      ([, id, , x, y, width, height]) =>
        `<bpmndi:BPMNShape id="${id}_di" bpmnElement="${id}"><dc:Bounds x="${x}" y="${y}" width="${width}" height="${height}"/></bpmndi:BPMNShape>`,
    ),
    ...lines.map(([from, to, , ...way]) => {
      const points = way.map((x, at) => (at % 2 ? '' : `<di:waypoint x="${x}" y="${way[at + 1]}"/>`)).join('');
      return `<bpmndi:BPMNEdge id="${from}-${to}_di" bpmnElement="${from}-${to}">${points}${to === 'pay' ? narrow : ''}</bpmndi:BPMNEdge>`;
    }),
  ];
  const plane = `<bpmndi:BPMNPlane id="plane" bpmnElement="${key}">${shapes.join('\n')}</bpmndi:BPMNPlane>`;
  return definitions(key, body.join('\n'), `<bpmndi:BPMNDiagram id="diagram">${plane}</bpmndi:BPMNDiagram>`);
}

test('a loop of another editor is cards, whose conditions and steps are changed', async t => {
  await makeDraft(server, 'claim', claim('claim'));
  const page = await server.open(t, '/designer/claim/flow', { user: 'dora' });
  await sees(page.locator('.board'), 'Repeats from “Check the claim”');
  for (const id of ['fine-pay', 'fine-correct']) {
    await page.locator(`[data-id=${id}]`).click();
    await page.getByRole('button', { name: /^Value: 100$/ }).click();
    await page.keyboard.type('500');
    await page.keyboard.press('Enter');
    await page.getByRole('button', { name: /^Value: 500$/ }).waitFor();
  }
  await button(page, 'Add a step after Correct').click();
  await page.locator('.flow-list input').fill('Lea');
  await page.getByRole('option', { name: /^Lea Novak approves/ }).click();
  await look(page, 'loop');
  await button(page, 'BPMN').click();
  const drawn = id => page.locator(`.dia[aria-busy=false] [data-element-id="${id}"]`);
  await drawn('fine-pay_label').waitFor();
  assert.deepEqual(await drawn('fine-pay_label').locator('tspan').allTextContents(), ['yes']);
  await look(page, 'loop-diagram');

  const xml = await savedFile(server, page, 'claim');
  const { steps, cards } = file.read(xml);
  assert.equal(kindsOf(steps), 'start ask choice(ask end)(ask ask choice(back)(end))');
  assert.deepEqual(await flawsOf(xml, 'claim'), []);
  const added = cards.get('fine').branches[1].steps[1].id;
  const [left, middle, right] = await Promise.all(['correct', added, 'again'].map(id => drawn(id).boundingBox()));
  assert(left.x + left.width < middle.x && middle.x + middle.width < right.x, 'it stands between its neighbours');
  assert(Math.abs(left.y + left.height / 2 - middle.y - middle.height / 2) < 2, 'it stands in their row');

  await server.deploy(xml);
  const key = await start('claim', { amount: 700, resend: true });
  await decide(key, 'check', 'fin');
  await decide(key, 'correct', 'fin', { amount: 300 });
  await decide(key, added, 'lea');
  await decide(key, 'check', 'fin');
  await waitAt(key, 'pay');
});

test('a loop keeps its way back through edits, and is never left without a way out', () => {
  const process = file.read(claim('claim'));
  const back = xml => [...file.read(xml).cards.values()].find(it => it.kind === 'back');
  assert.equal(back(file.remove(process, 'check')).own['loop:to'], 'fine');
  assert.equal(
    back(file.insert(process, { branch: 'again-check' }, { kind: 'ask', id: 'more' })).id,
    back(process.xml).id,
  );
  assert.equal(back(file.removeBranch(process, 'again-check')), undefined);
  assert.throws(() => file.removeBranch(process, 'again-dropped'), /way out/);
  assert.throws(() => file.move(process, 'again', { after: 'start' }), /belongs to its loop/);
  assert.throws(() => file.copyOf(process, 'fine'), /belongs to its loop/);
});

test('a condition in a part without cards is changed, and a choice with placeholders gets advice', async t => {
  const options = '<form:field name="cost" label="Cost type" type="choice" options="Option 1, Option 2"/>';
  const tangled = claim('tangled')
    .replace('<startEvent', `<extensionElements><form:fields>${options}</form:fields></extensionElements>$&`)
    .replace('sourceRef="again" targetRef="dropped"', 'sourceRef="again" targetRef="pay"');
  await makeDraft(
    server,
    'tangled',
    tangled
      .replace(/<endEvent id="dropped".*?>|<bpmndi:BPMNDiagram.*Diagram>/gs, '')
      .replace('exclusiveGateway id="fine"', 'inclusiveGateway id="fine"'),
  );
  const page = await server.open(t, '/designer/tangled/flow', { user: 'dora' });
  // The bar shows one finding, and those of the engine come first once they have arrived.
  const more = page.getByRole('region', { name: 'Findings' }).getByRole('button', { name: /^\d+ more$/ });
  await more.click();
  await sees(page, /^(Cost type)?It still has the placeholder “Option 1”, “Option 2”/);
  await more.click();
  await page.locator('.board-card.is-part').first().click();
  await page
    .getByRole('region', { name: 'By condition → Correct' })
    .getByRole('button', { name: /^Value/ })
    .click();
  await page.keyboard.type('50');
  await page.keyboard.press('Enter');
  await look(page, 'part');
  assert.match(await savedFile(server, page, 'tangled'), /amount &gt;= 50</);
});
