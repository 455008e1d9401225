import { createServer } from 'node:http';
import { Client, FilePositions, NodeMismatch, WeakBlock, createHandler } from 'quorate';

const erp = createHandler({
  secret: process.env.HANDLER_SECRET,
  try: ({ variables }) => (Number(variables?.amount) > 1000 ? { warn: 'Above budget' } : undefined),
});
const server = createServer(erp).listen(process.env.PORT ?? 8080);

const quorate = new Client();
await quorate.deployFiles('expense.bpmn');
const claim = { definitionKey: 'expense', businessKey: 'trip-17', variables: { amount: 1200.5 } };
const { instanceKey } = await quorate.actingFor('ann').startInstance(claim);

const mia = quorate.actingFor('mia');
for await (const task of mia.listInbox()) console.log('inbox:', task.businessKey, task.node);

async function approve(ackToken?: string): Promise<void> {
  try {
    await mia.completeTaskByNode({ instanceKey, node: 'approve', decision: 'approve', ackToken });
  } catch (error) {
    if (error instanceof WeakBlock && !ackToken) return approve(error.ackToken);
    if (!(error instanceof NodeMismatch)) throw error;
    console.log('already at:', (await quorate.reconcile({ instanceKey })).nodes);
  }
}
await approve(); // Mia accepts the warning.
await approve(); // A page that is out of date changes nothing.

const feed = quorate.feed({ positions: new FilePositions('feed.json'), follow: false });
for await (const fact of feed) console.log('feed:', fact.businessKey, fact.kind);
server.close();
