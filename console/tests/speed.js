// Prints how soon pages show their content on loopback, how long the designer works on a large process, and how a
// list of 10,000 work items scrolls. No test asserts these times.

import { cpuUsage } from 'node:process';
import { actsOn, fileFunctions, largeProcess, makeDraft } from './designer.js';
import { company, end, taskMs } from './world.js';

const RUNS = 7;
/** Other programs slow the processor down, and never speed it up. So the best round of the designer counts. */
const ROUNDS = 4;

const server = await company();
const [{ key }] = (await server.get('/v1/instances?business_key=PO-1187')).instances;
const ends = [];
const open = (path, user) => server.open({ after: it => ends.push(it) }, path, { user });

for (const [name, path, selector] of [
  ['work', '/', '.item'],
  ['approval', `/instances/${key}`, '.figure'],
  ['start', '/start/purchase', '.form input'],
  ['instances', '/operate/instances', '.rows a'],
]) {
  const page = await open(path, 'mia');
  // The browser may keep no file, as at a first visit.
  const devtools = await page.context().newCDPSession(page);
  await devtools.send('Network.enable');
  await devtools.send('Network.setCacheDisabled', { cacheDisabled: true });
  await page.addInitScript(wanted => {
    const look = () =>
      document.querySelector(wanted) ? (window.shownAt = performance.now()) : requestAnimationFrame(look);
    look();
  }, selector);
  const times = [];
  for (let run = 0; run < RUNS; run++) {
    await page.reload();
    times.push(await (await page.waitForFunction(() => window.shownAt)).jsonValue());
  }
  times.sort((a, b) => a - b);
  console.log(
    `figure first_content_${name}_ms ${Math.round(times[RUNS >> 1])} (${Math.round(times[0])} to ${Math.round(times.at(-1))})`,
  );
  await ends.pop()();
}

const [large, best] = [await largeProcess(), {}];
const { read, change, insert } = await fileFunctions();
for (const [name, edit] of Object.entries({
  change: it => change(it, 'large', card => (card.rules[0].children[77].attributes.label = 'Other')),
  insert: it => insert(it, { after: 'b3' }, { kind: 'ask', id: 'more', name: 'More', rules: [] }),
})) {
  const times = Array.from({ length: 20 }, () => {
    const began = cpuUsage();
    edit(read(large));
    const { user, system } = cpuUsage(began);
    return (user + system) / 1000;
  });
  console.log(`figure designer_read_and_${name}_ms ${Math.min(...times).toFixed(1)}`);
}
for (let round = 0; round < ROUNDS; round++) {
  await makeDraft(server, 'large', large);
  const page = await open('/designer', 'dora');
  await page.locator('a[href^="/designer/large"]').first().waitFor();
  // The first script that is sent brings the code of Playwright with it.
  await page.evaluate(() => {});
  for (const [name, steps] of Object.entries(actsOn(page))) {
    const tasks = await taskMs(page, async () => {
      for (const step of steps) await step();
      await page.evaluate(() => new Promise(done => requestAnimationFrame(() => requestIdleCallback(done))));
    });
    if (!tasks.length) throw new Error(`the trace of “${name}” has no task`);
    best[name] = Math.min(best[name] ?? Infinity, Math.round(Math.max(...tasks)));
  }
  await ends.pop()();
}
for (const [name, ms] of Object.entries(best))
  console.log(`figure designer_${name.replaceAll(' ', '_')}_longest_task_ms ${ms}`);

const start = () =>
  server.post('/v1/instances', {
    definition_key: 'time-off',
    initiator: 'ines',
    view: 'none',
    variables: { kind: 'annual', begins: '2027-03-01', days: 1 },
  });
for (let made = 0; made < 10_000; made += 50) await Promise.all(Array.from({ length: 50 }, start));
const scroll = async rows => {
  const isAtEnd = () => rows.scrollHeight > 10_000 * 34 && rows.scrollTop + rows.clientHeight >= rows.scrollHeight - 1;
  for (const end = Date.now() + 120_000; !isAtEnd() && Date.now() < end; rows.scrollTop += 1000)
    await new Promise(requestAnimationFrame);
};
for (const [name, path, text] of [
  ['work', '/', '10,010 open'],
  ['instances', '/operate/instances', '1 days off'],
]) {
  const page = await open(path, 'mia');
  await page.getByText(text).first().waitFor();
  const rows = await page.locator('.rows').elementHandle();
  const tasks = await taskMs(page, () => rows.evaluate(scroll));
  console.log(`figure scroll_10k_${name}_longest_task_ms ${Math.round(Math.max(...tasks))} (of ${tasks.length} tasks)`);
  await ends.pop()();
}
await end();
