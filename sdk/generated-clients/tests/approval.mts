// An approval with the types of openapi-typescript. Takes the address of a node, and the file of the process.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import createClient from 'openapi-fetch';
import type { paths } from './schema.mjs';

const [baseUrl, file] = process.argv.slice(2);
const client = createClient<paths>({ baseUrl });
const resources = [{ name: 'approval.bpmn', content: readFileSync(file, 'utf8') }];
assert.ifError((await client.POST('/v1/definitions', { body: { resources } })).error);

const started = await client.POST('/v1/instances', {
  body: { definition_key: 'approval', business_key: 'typescript', initiator: 'ann', variables: { amount: 5 } },
});
const waitsFor = started.data?.standing?.current_nodes[0].waits_for;
assert(waitsFor?.kind === 'task');
assert.equal(waitsFor.assignee, 'mia');

const inbox = await client.GET('/v1/inbox', { params: { query: { user: 'mia', business_key: 'typescript' } } });
assert(inbox.data);
const params = { path: { task_key: inbox.data.tasks[0].key } };
const approve = () =>
  client.POST('/v1/tasks/{task_key}/complete', { params, body: { operator: { user: 'mia' }, decision: 'approve' } });
assert.equal((await approve()).data?.standing?.outcome?.code, 'approved');
assert.equal((await approve()).error?.code, 'INSTANCE_FINISHED');

assert((await client.GET('/v1/cluster/status')).data?.nodes[0].disk_free_bytes);
