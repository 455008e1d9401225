// Runs camunda8.bpmn with both REST clients of @camunda8/sdk.
const assert = require('node:assert/strict');
const { Camunda8 } = require('@camunda8/sdk');

const camunda = new Camunda8({ ZEEBE_REST_ADDRESS: process.argv[2], CAMUNDA_AUTH_STRATEGY: 'NONE' });
const patiently = { consistency: { waitUpToMs: 60000 } };

async function olderClient() {
  const client = camunda.getCamundaRestClient();
  assert.equal((await client.getTopology()).brokers.length, 1);
  const { processes } = await client.deployResourcesFromFiles(['camunda8.bpmn']);
  const { processDefinitionKey } = processes.find(it => it.processDefinitionId === 'sale');
  assert.match(await client.getProcessDefinitionXML(processDefinitionKey), /SOLD_OUT/);
  const { processInstanceKey } = await client.createProcessInstance({ processDefinitionKey, variables: { order: 'older' } });
  const poll = { type: 'price', worker: 'older', timeout: 600000, maxJobsToActivate: 1, requestTimeout: 60000 };
  await (await client.activateJobs(poll))[0].fail({ errorMessage: 'not yet' });
  const [job] = await client.activateJobs(poll);
  assert.deepEqual([job.processInstanceKey, job.retries, job.customHeaders.unit], [processInstanceKey, 2, 'EUR']);
  await job.modifyJobTimeout({ newTimeoutMs: 700000 });
  await job.complete({ price: 7.25 });

  const filter = { processInstanceKey };
  const [{ userTaskKey }] = (await client.searchUserTasks({ filter })).items;
  await client.assignUserTask({ userTaskKey, assignee: 'bob' });
  await client.unassignUserTask({ userTaskKey });
  await client.assignUserTask({ userTaskKey, assignee: 'ann' });
  assert.equal((await client.getUserTask(userTaskKey)).assignee, 'ann');
  await client.completeUserTask({ userTaskKey });
  await assert.rejects(client.completeUserTask({ userTaskKey }), { statusCode: 404 });
  await client.publishMessage({ name: 'paid', correlationKey: 'older', timeToLive: 600000, variables: {} });
  await client.publishMessage({ name: 'sent', correlationKey: 'older', timeToLive: 600000, variables: {} });
  while ((await client.searchProcessInstances({ filter })).items[0].state !== 'COMPLETED');
  const { items } = await client.searchVariables({ filter: { ...filter, name: 'price' } });
  assert.equal((await client.getVariable(items[0])).value, 7.25);

  const jobHandler = it => it.complete({ quote: 5 });
  const worker = client.createJobWorker({ ...poll, type: 'compute', pollIntervalMs: 50, jobHandler });
  const ended = await client.createProcessInstanceWithResult({ processDefinitionId: 'quote', variables: {}, requestTimeout: 180000 });
  assert.equal(ended.variables.quote, 5);
  await worker.stop();
}

async function orchestrationClient() {
  const client = camunda.getOrchestrationClusterApiClient();
  assert.equal((await client.getTopology()).brokers.length, 1);
  const { processes } = await client.deployResourcesFromFiles(['camunda8.bpmn']);
  const { processDefinitionKey } = processes.find(it => it.processDefinitionId === 'sale');
  const { processInstanceKey } = await client.createProcessInstance({ processDefinitionKey, variables: { order: 'newer' } });
  const jobHandler = job => job.complete({ price: 7 });
  const worker = client.createJobWorker({ jobType: 'price', maxParallelJobs: 1, jobTimeoutMs: 600000, jobHandler });
  const filter = { processInstanceKey };
  const [{ userTaskKey }] = (await client.searchUserTasks({ filter }, patiently)).items;
  worker.stop();
  await client.assignUserTask({ userTaskKey, assignee: 'ann' });
  assert.equal((await client.searchUserTaskVariables({ userTaskKey }, patiently)).items.length, 2);
  await client.completeUserTask({ userTaskKey, variables: { approved: true } });
  await client.publishMessage({ name: 'paid', correlationKey: 'newer', timeToLive: 600000 });
  await client.publishMessage({ name: 'sent', correlationKey: 'newer', timeToLive: 600000 });
  const { items } = await client.searchProcessInstances({ filter: { ...filter, state: 'COMPLETED' } }, patiently);
  assert.equal(items[0].processDefinitionName, 'A sale');
  await assert.rejects(client.correlateMessage({ name: 'paid', correlationKey: 'nobody' }), { status: 404 });
  await assert.rejects(client.cancelProcessInstance({ processInstanceKey }), { status: 404 });
}

olderClient().then(orchestrationClient).then(
  () => process.stdout.write('all is well\n', () => process.exit(0)),
  error => process.stderr.write(`${error.stack}\n`, () => process.exit(1)),
);
