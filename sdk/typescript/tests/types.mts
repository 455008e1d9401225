// What the compiler must accept and refuse. It is never run.

import { Client, type Standing, createHandler } from 'quorate';

interface Claim {
  amount: number;
}

export async function use(client: Client, claim: Claim, standing: Standing) {
  await client.startInstance({ definitionKey: 'expense', variables: claim });
  // @ts-expect-error The definition is missing.
  await client.startInstance({ businessKey: 'trip' });
  // @ts-expect-error There is no such order.
  await client.listInbox({ sort: 'colour' });
  // @ts-expect-error A try has no such answer.
  createHandler({ secret: false, try: () => ({ block: true }) });
  const wait = standing.currentNodes[0].waitsFor;
  // @ts-expect-error Only a job has it.
  console.log(wait?.jobType);
  return wait?.kind === 'timer' ? wait.dueAt.getTime() : (await client.listInbox()).tasks[0].openedAt;
}
