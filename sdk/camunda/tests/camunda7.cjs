// Runs camunda7.bpmn with camunda-external-task-client-js. That only works on tasks, so the rest is plain HTTP.
const assert = require('node:assert/strict');
const { readFileSync } = require('node:fs');
const { pathToFileURL } = require('node:url');

const baseUrl = `${process.argv[2]}/engine-rest`;

async function send(method, path, sent) {
  const isJson = sent && !(sent instanceof FormData);
  const headers = isJson ? { 'content-type': 'application/json' } : {};
  const reply = await fetch(baseUrl + path, { method, headers, body: isJson ? JSON.stringify(sent) : sent });
  const text = await reply.text();
  assert.ok(reply.ok, text);
  return text && JSON.parse(text);
}

async function main() {
  const { Client, Variables } = await import(pathToFileURL(`${process.env.NODE_PATH}/camunda-external-task-client-js/index.js`));
  const form = new FormData();
  form.append('deployment-name', 'charges');
  form.append('data', new Blob([readFileSync('camunda7.bpmn')]), 'camunda7.bpmn');
  const [definition] = Object.keys((await send('POST', '/deployment/create', form)).deployedProcessDefinitions);
  const variables = { amount: { value: 19.99, type: 'Double' } };
  const { id } = await send('POST', `/process-definition/${definition}/start`, { businessKey: 'js', variables });

  const client = new Client({ baseUrl });
  const values = { lines: [{ name: 'pen', price: 0.1 }], at: new Date(1800000000123), big: 2 ** 40, note: null };
  await new Promise((resolve, reject) => {
    ['poll:error', 'handler:error'].forEach(it => client.on(it, reject));
    client.subscribe('debit', async ({ task, taskService }) => {
      assert.deepEqual([task.businessKey, task.variables.get('amount')], ['js', 19.99]);
      if (task.retries === null) {
        return taskService.handleFailure(task, { errorMessage: 'not yet', errorDetails: 'closed', retries: 7 });
      }
      assert.deepEqual([task.retries, task.errorMessage], [7, 'not yet\nclosed']);
      await taskService.extendLock(task, 600000);
      await taskService.lock(task, 600000);
      return taskService.complete(task, new Variables().setAll(values), new Variables().set('slip', 'S-1'));
    });
    client.subscribe('book', async ({ task, taskService }) => {
      assert.deepEqual(task.variables.getAll(), { ...values, amount: 19.99, receipt: 'S-1' });
      await taskService.complete(task);
      resolve();
    });
  });
  client.stop();
  const [result] = await send('POST', '/message', { messageName: 'shipped', businessKey: 'js', resultEnabled: true });
  assert.deepEqual([result.execution.processInstanceId, result.execution.ended], [id, true]);
}

main().then(
  () => process.stdout.write('all is well\n'),
  error => process.stderr.write(`${error.stack}\n`, () => process.exit(1)),
);
