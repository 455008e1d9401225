// Does the steps of the libraries' scenario. It checks nothing: the driver does.

import { once } from 'node:events';
import { createServer } from 'node:http';
import { createInterface } from 'node:readline';

import { BusinessError, Client, FilePositions, Refusal, createHandler, parseJson, stringifyJson } from 'quorate';

let client, worker;
const phases = [];
const nodes = standing => standing?.currentNodes.map(it => it.node) ?? [];

function handle({ phase, variables }) {
  phases.push(phase);
  if (phase === 'try' && variables.unusual) return { warn: 'unusual' };
  if (phase === 'call') return { variables: { booked: variables.paid } };
}

const steps = {
  async connect({ addresses, token, secret }) {
    client = new Client(addresses, { token, timeoutMs: 120_000 });
    const kit = createHandler({ secret, try: handle, confirm: handle, cancel: handle, notify: handle, call: handle });
    const server = createServer(kit).listen(0, '127.0.0.1');
    await once(server, 'listening');
    return { handler: `http://127.0.0.1:${server.address().port}/` };
  },
  async deploy({ name, content }) {
    await client.deployFiles(new File([content], name));
  },
  async start({ definition, business_key, initiator, variables }) {
    const request = { definitionKey: definition, businessKey: business_key, variables: parseJson(variables) };
    const { instanceKey, created, standing } = await client.actingFor(initiator).startInstance(request);
    return { instance: instanceKey, created, version: standing.version, nodes: nodes(standing) };
  },
  async inbox({ user, groups, definition, business_key, page_size }) {
    const request = { definitionKey: definition, businessKey: business_key, pageSize: page_size };
    const tasks = await client.actingFor(user, groups).listInbox(request).toArray();
    return { tasks: tasks.map(it => it.key), instances: tasks.map(it => it.instanceKey) };
  },
  async complete({ task, instance, node, user, groups, decision, ack_token, request_id }) {
    const [person, request] = [
      client.actingFor(user, groups),
      { decision, ackToken: ack_token, requestId: request_id },
    ];
    const { standing } = await (task
      ? person.completeTask({ ...request, taskKey: task })
      : person.completeTaskByNode({ ...request, instanceKey: instance, node }));
    return { nodes: nodes(standing) };
  },
  async get({ instance }) {
    const { standing, variables } = await client.getInstance({ instanceKey: instance });
    const [outcome, business_key] = [standing.outcome?.code ?? null, standing.businessKey];
    return { nodes: nodes(standing), outcome, business_key, variables: stringifyJson(variables) };
  },
  async reconcile({ instance, version, nodes }) {
    const adopt = await client.reconcile({ instanceKey: instance, version, nodes });
    return { agrees: adopt.agrees, nodes: adopt.nodes, deciders: adopt.decisions.map(it => it.operator) };
  },
  work({ job_type }) {
    const pay = ({ variables }) => {
      if (variables.decline) throw new BusinessError('DECLINED');
      return { paid: variables.amount };
    };
    worker = client.work(job_type, pay, { leaseMs: 5_000 });
  },
  stop_work: () => worker.stop(),
  handled: () => ({ phases: phases.splice(0) }),
  async feed({ definition, file }) {
    const facts = [];
    const feed = client.feed({ definitionKey: definition, positions: new FilePositions(file), follow: false });
    for await (const it of feed) facts.push(`${it.instanceKey}:${it.sequence}`);
    return { facts };
  },
};

async function play(step) {
  try {
    return (await steps[step.do](step)) ?? {};
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    const { code, repair, standing, problem } = error;
    const ack_token = problem.ackToken ?? null;
    return { refused: code, repair: repair.replace('-', '_'), nodes: nodes(standing), ack_token };
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  console.log(JSON.stringify(await play(JSON.parse(line))));
}
process.exit();
