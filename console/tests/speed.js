// Prints how soon pages show their content on loopback, and how a list of 10,000 work items scrolls.

import { company, end, taskMs } from './world.js';

const RUNS = 7;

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
