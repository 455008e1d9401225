"""An approval with the client of openapi-generator. Takes the address of a node, and the file of the process."""

import sys
from pathlib import Path

import openapi_client as api

client = api.ApiClient(api.Configuration(host=sys.argv[1]))
file = api.Resource(name="approval.bpmn", content=Path(sys.argv[2]).read_text())
api.DefinitionApi(client).definition_service_deploy(api.DeployBody(resources=[file]))

start = api.StartInstanceBody(
    definition_key="approval", business_key="python", initiator="ann", variables={"amount": 5}
)
started = api.InstanceApi(client).instance_service_start_instance(start)
waits_for = started.standing.current_nodes[0].waits_for.actual_instance
assert isinstance(waits_for, api.TaskWait)
assert waits_for.assignee == "mia"

tasks = api.TaskApi(client)
[task] = tasks.task_service_list_inbox(user="mia", business_key="python").tasks
approve = api.CompleteTaskBody(operator=api.Operator(user="mia"), decision="approve")
assert tasks.task_service_complete_task(task.key, approve).standing.outcome.code == "approved"
try:
    tasks.task_service_complete_task(task.key, approve)
    refused = None
except api.ApiException as refusal:
    refused = refusal.data.code
assert refused == "INSTANCE_FINISHED", refused

assert api.InstanceApi(client).instance_service_get_instance(started.instance_key).variables["amount"] == 5
assert api.FeedApi(client).feed_service_read_feed(partition=0, after=0).entries
assert api.ClusterApi(client).cluster_service_get_status().nodes[0].disk_free_bytes > 0
