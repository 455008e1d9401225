"""Runs camunda7.bpmn with camunda-external-task-client-python3."""

import sys

from camunda.client.engine_client import EngineClient
from camunda.external_task.external_task_worker import ExternalTaskWorker
from camunda.process_definition.process_definition_client import ProcessDefinitionClient

url = f"{sys.argv[1]}/engine-rest"
engine, worker, seen = EngineClient(url), ExternalTaskWorker(1, url), []


def work(answer):
    """Answers the next task of either topic."""
    worker.fetch_and_execute(["book", "debit"], lambda task: seen.append(task) or answer(task))
    return seen[-1]


lines = [{"name": "pen"}]
charge = engine.start_process("charge", {"lines": lines, "shop": "py"}, business_key="py")["id"]
assert [it["id"] for it in engine.get_process_instance("charge", ["shop_eq_py"])] == [charge]
assert work(lambda task: task.failure("not yet", "closed", 5, 0)).get_variable("lines") == lines
assert work(lambda task: task.complete({"paid": 19.99}, {"slip": "S-2"})).get_business_key() == "py"
booking = work(lambda task: task.complete())
assert booking.get_variables() == {"lines": lines, "shop": "py", "paid": 19.99, "receipt": "S-2"}, booking
assert booking.get_extension_properties() == {"ledger": "sales"}, booking
assert engine.get_process_instance_variable(charge, "receipt", with_meta=True)["type"] == "String"
(result,) = engine.correlate_message("shipped", business_key="py", process_variables={"by": "truck"})
assert result["execution"]["ended"], result

other = ProcessDefinitionClient(url).start_process_by_version("charge", None, {})["id"]
assert work(lambda task: task.bpmn_error("NO_MONEY", "empty")).get_process_instance_id() == other
assert other not in [it["id"] for it in engine.get_process_instance("charge")]
print("all is well")
