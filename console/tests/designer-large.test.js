// Every act of the designer works on forty cards and two hundred fields. `tests/speed.js` says how long each takes.

import { after, test } from 'node:test';
import { actsOn, largeProcess, makeDraft } from './designer.js';
import { company, end } from './world.js';

after(end);

test('forty cards and two hundred fields can be edited, tried and saved', async it => {
  const server = await company();
  await makeDraft(server, 'large', await largeProcess());
  const page = await server.open(it, '/designer', { user: 'dora' });
  for (const steps of Object.values(actsOn(page))) {
    // Each act ends by waiting for its effect.
    for (const step of steps) await step();
    await page.evaluate(() => new Promise(done => requestAnimationFrame(() => requestIdleCallback(done))));
  }
});
