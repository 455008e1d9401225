// Servers and models that several tests need.

import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

export async function listen(t, server) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  return `127.0.0.1:${server.address().port}`;
}

/** A server that gives these answers in turn, and then the last one again. `asked` has its requests. */
export async function scripted(t, ...answers) {
  const asked = [];
  const server = createServer(async (request, response) => {
    const { url, headers } = request;
    const answer = answers[Math.min(asked.length, answers.length - 1)];
    asked.push({ url, headers, body: await text(request) });
    answer(response, asked.at(-1));
  });
  return { address: await listen(t, server), asked };
}

export const reply = body => response => response.end(typeof body === 'string' ? body : JSON.stringify(body));
export const hangUp = response => response.destroy();
export const hang = () => {};
export const refuse = (status, code) => response =>
  response
    .writeHead(status, { 'content-type': 'application/problem+json' })
    .end(JSON.stringify({ type: `urn:quorate:problem:${code}`, status, code, detail: 'no' }));

export async function until(condition) {
  while (!(await condition())) await sleep(10);
}

/** A process whose nodes follow each other. Each is the XML of an element with an id. */
export function model(id, nodes, more = '') {
  const all = ['<startEvent id="start"/>', ...nodes, '<endEvent id="end"/>'];
  const ids = all.map(it => /id="([^"]+)"/.exec(it)[1]);
  const flows = ids.slice(1).map((to, at) => `<sequenceFlow id="to-${to}" sourceRef="${ids[at]}" targetRef="${to}"/>`);
  const xml = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:quorate="https://quorate.dev/bpmn"
    targetNamespace="tests"><process id="${id}" isExecutable="true">${[...all, ...flows, more].join('')}</process>
    </definitions>`;
  return new File([xml], `${id}.bpmn`);
}
