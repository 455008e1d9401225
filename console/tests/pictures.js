// Takes the pictures of docs/pictures: every page, in both languages and both themes. `make pictures` runs it.

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { cluster, company, end, ROOT, until } from './world.js';

const FOLDER = process.argv[2] ?? join(ROOT, 'docs/pictures');
const ONLY = process.argv.slice(3);
const PHONE = { width: 390, height: 844 };

/** Name, person, path, what must be there, and what is done before the picture. */
function pagesOf(sensors, hanging) {
  const approval = `/instances/${sensors}`;
  return [
    ['work', 'mia', '/', '.item', page => page.locator('.item', { hasText: '-1187' }).click()],
    ['approval', 'mia', approval, '.now'],
    ['return', 'mia', approval, '.now', page => page.keyboard.press('t')],
    ['diagram', 'mia', `${approval}?tab=diagram`, '[data-state=current]'],
    ['start', 'ines', `/start/purchase?from=${sensors}`, '.ahead'],
    ['instance', 'dora', `/operate/instances/${hanging}`, '[data-state=incident]'],
    ['lists', 'dora', '/operate/incidents', '.rows'],
    ['reports', 'dora', '/reports/purchase', 'table'],
    ['definitions', 'dora', '/definitions/purchase', '.djs-element'],
    ['directory', 'dora', '/directory/mia', '.rows'],
    ['phone-work', 'mia', '/', '.item', null, PHONE],
    ['phone-approval', 'mia', approval, '.figure', null, PHONE],
  ];
}

async function take(server, language, [name, user, path, selector, act, size]) {
  if (ONLY.length && !ONLY.includes(name)) return;
  const ends = [];
  const page = await server.open({ after: it => ends.push(it) }, path, { user, language, ...size });
  let [open, changedAt] = [0, Date.now()];
  const count = step => it =>
    /\/v1\/changes|\/auth\//.test(it.url()) || ((open = Math.max(0, open + step)), (changedAt = Date.now()));
  page.on('request', count(1)).on('requestfinished', count(-1)).on('requestfailed', count(-1));
  const isQuiet = () => until(`${name} is quiet`, () => !open && Date.now() - changedAt > 500);
  await page.locator(selector).first().waitFor();
  await isQuiet();
  await act?.(page);
  changedAt = Date.now();
  await isQuiet();
  for (const colorScheme of ['light', 'dark']) {
    await page.emulateMedia({ colorScheme });
    await page.locator(`html[data-theme=${colorScheme}]`).waitFor();
    await page.screenshot({ path: join(FOLDER, `${name}-${language}-${colorScheme}.png`), animations: 'disabled' });
  }
  for (const close of ends) await close();
}

mkdirSync(FOLDER, { recursive: true });
for (const language of ['en', 'zh']) {
  const server = await company(language);
  const keyOf = async query => until(query, async () => (await server.get(`/v1/instances?${query}`)).instances[0].key);
  const [sensors, hanging] = await Promise.all([keyOf('text=-1187'), keyOf('definition_key=purchase&state=incident')]);
  for (const page of pagesOf(sensors, hanging)) await take(server, language, page);
  await server.kill();
}
if (!ONLY.length || ONLY.includes('cluster') || ONLY.includes('access')) {
  const [guarded] = await cluster(1, { signsIn: true });
  await guarded.call('PUT', '/v1/roles/staff', { rights: ['start'], groups: ['*'] });
  await guarded.call('PUT', '/v1/roles/process-owners', {
    rights: ['deploy', 'administer:purchase'],
    groups: ['heads'],
  });
  await guarded.call('PUT', '/v1/roles/operators', { rights: ['operate', 'manage-people', 'audit'], people: ['dora'] });
  await guarded.call('PUT', '/v1/users/dora', { password: 'only for pictures' });
  const signIn = async page => {
    await page.locator('[name=name]').fill('dora');
    await page.locator('[name=password]').fill('only for pictures');
    await page.keyboard.press('Enter');
    await page.getByText('process-owners').waitFor();
  };
  const nodes = await cluster(3);
  await nodes[2].kill();
  await until('the others lead', async () =>
    (await nodes[0].get('/v1/cluster/status')).partitions.every(it => it.leader && it.leader !== 3),
  );
  for (const language of ['en', 'zh']) {
    await take(guarded, language, ['access', null, '/access', '[name=password]', signIn]);
    await take(nodes[0], language, ['cluster', 'dora', '/cluster', '.quorum']);
  }
}
await end();
