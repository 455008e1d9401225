// Forty cards and two hundred fields stay quick.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { build } from 'esbuild';
import { makeDraft } from './designer.js';
import { company, end, folder, ROOT, taskMs } from './world.js';

const TASK_MS_MAX = 50;
/** Other programs slow the processor down, and never speed it up. So the best of some rounds counts. */
const ROUNDS_MAX = 4;
const [FIELDS, SECTIONS] = [200, 6];

after(end);

/** Each section has six cards, and four more stand around them. Each approval has rights to twenty fields. */
function largeFile() {
  const types = ['money', 'text', 'date', 'number', 'yesno'];
  const fields = Array.from(
    { length: FIELDS },
    (_, at) => `<form:field name="f${at}" label="Field ${at}" type="${types[at % 5]}"/>`,
  );
  const line = (from, to, inner = '') =>
    `<sequenceFlow id="${from}-${to}" sourceRef="${from}" targetRef="${to}">${inner}</sequenceFlow>`;
  const ask = (id, at) => `<userTask id="${id}" name="Step ${id}"><extensionElements>
    <quorate:approval onReject="finish"><quorate:participant groups="finance" asOne="true"/></quorate:approval>
    <quorate:return to="initiator"/><quorate:deadline after="P2D" action="remind"/>
    ${Array.from({ length: 20 }, (_, one) => `<quorate:field name="f${at * 20 + one}" access="write"/>`).join('\n')}
    <quorate:field name="*" access="read"/></extensionElements></userTask>`;
  const section = (_, at) => {
    const [a, b, c, d, e, fork, close] = [...'abcdexy'].map(it => it + at);
    const gateway = at % 2 ? 'parallelGateway' : 'exclusiveGateway';
    const when = at % 2 ? '' : `<conditionExpression>= f0 != null and f0 &gt; ${at}000</conditionExpression>`;
    return [
      ...[a, b, c, d, e].map(it => ask(it, at)),
      `<${gateway} id="${fork}" ${at % 2 ? '' : `default="${fork}-${d}"`}/><${gateway} id="${close}"/>`,
      ...[line(at ? `y${at - 1}` : 'first', a), line(a, fork), line(fork, b, when), line(b, c), line(c, close)],
      ...[line(fork, d), line(d, e), line(e, close)],
    ].join('\n');
  };
  return `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:quorate="https://quorate.dev/bpmn"
    xmlns:form="https://quorate.dev/form" id="file" targetNamespace="large"><process id="large" name="Large" isExecutable="true">
    <extensionElements><form:fields>${fields.join('\n')}</form:fields></extensionElements>
    <startEvent id="start"/>${ask('first', 8)}${ask('last', 9)}<endEvent id="end"/>
    ${Array.from({ length: SECTIONS }, section).join('\n')}
    ${line('start', 'first')}${line(`y${SECTIONS - 1}`, 'last')}${line('last', 'end')}</process></definitions>`;
}

/** Every file that the designer makes has shapes, and each edit keeps them tidy. */
async function withShapes(xml) {
  const outfile = join(folder(), 'file.mjs');
  const contents = "export { read } from './cards'; export { tidy } from './edit';";
  await build({
    stdin: { contents, resolveDir: join(ROOT, 'console/src/designer/file') },
    bundle: true,
    format: 'esm',
    outfile,
  });
  const { read, tidy } = await import(outfile);
  return tidy(read(xml));
}

/** What a person does. A search by role would be a long task itself, so these acts use selectors. */
function actsOn(page) {
  const shows = selector => page.locator(selector).first().waitFor({ state: 'attached' });
  const cards = n => page.waitForFunction(it => document.querySelectorAll('.board-card').length === it, n);
  const [press, type] = [key => page.keyboard.press(key), text => page.keyboard.type(text)];
  const tab = name => page.click(`.steps nav a[href$="/${name}"]`);
  const isDrawn = () => shows('.dia[aria-busy=false] .djs-shape');
  return {
    open: [() => page.click('a[href^="/designer/large"]'), () => cards(32)],
    choose: [() => page.click('[data-id=a2]'), () => press('ArrowUp'), () => shows('[data-id=c1][aria-pressed=true]')],
    add: [
      () => press('+'),
      () => shows('.flow-list input:focus'),
      () => type('fin'),
      () => press('Enter'),
      () => cards(33),
    ],
    type: [
      () => press('Enter'),
      () => shows('[data-name]:focus'),
      () => type('Quick'),
      () => press('Enter'),
      () => page.waitForFunction(() => /Quick/.test(document.querySelector('.board').textContent)),
    ],
    move: [() => page.click('[data-id=a2]'), () => press('Shift+ArrowUp'), () => press('Delete'), () => cards(32)],
    undo: [() => press('ControlOrMeta+z'), () => cards(33)],
    find: [
      () => press('/'),
      () => shows('.flow-list input:focus'),
      () => type('p a4'),
      () => press('Enter'),
      () => shows('[data-id=a4][aria-pressed=true]'),
    ],
    diagram: [() => press('v'), isDrawn],
    'edit the diagram': [
      () => press('Delete'),
      () => page.locator('[data-element-id=a4]').waitFor({ state: 'detached' }),
      isDrawn,
      () => press('v'),
    ],
    'form tab': [() => tab('form'), () => shows('[data-cell]')],
    'edit a right': [
      () => page.click('[data-cell="f3 first"]'),
      () => press('h'),
      () => shows('[data-cell="f3 first"] .hidden'),
    ],
    'add a field': [
      () => page.click('.rights > .add input'),
      () => type('Due date'),
      () => press('Enter'),
      () => shows('[aria-label="Label of Due date"]'),
    ],
    save: [() => shows('[data-saving=saved]')],
    'try tab': [() => tab('try'), () => shows('.board [data-state=ahead]')],
    'publish tab': [() => tab('publish'), () => shows('.publishing')],
    'flow tab': [() => tab('flow'), () => shows('.flow-plus')],
  };
}

test('forty cards and two hundred fields make no long task', async it => {
  const server = await company();
  const [xml, best] = [await withShapes(largeFile()), {}];
  const slow = () => Object.entries(best).filter(([, ms]) => ms > TASK_MS_MAX);
  for (let round = 0; !round || (round < ROUNDS_MAX && slow().length); round++) {
    await makeDraft(server, 'large', xml);
    const page = await server.open(it, '/designer', { user: 'dora' });
    await page.locator('a[href^="/designer/large"]').first().waitFor();
    // The first script that the test sends brings the code of Playwright with it.
    await page.evaluate(() => {});
    for (const [name, steps] of Object.entries(actsOn(page))) {
      const act = async () => {
        for (const step of steps) await step();
        await page.evaluate(() => new Promise(done => requestAnimationFrame(() => requestIdleCallback(done))));
      };
      if (round && !slow().length) break;
      // A trace takes time, and an act that has kept the limit needs no other.
      if (best[name] <= TASK_MS_MAX) {
        await act();
        continue;
      }
      const tasks = await taskMs(page, act);
      assert(tasks.length, `the trace of “${name}” has no task`);
      best[name] = Math.min(best[name] ?? Infinity, Math.round(Math.max(...tasks)));
    }
    await page.close();
  }
  it.diagnostic(`longest tasks in ms: ${JSON.stringify(best)}`);
  assert.deepEqual(slow(), []);
});
