"""Makes one call for each line of its input, and prints "= " and the answer. The test is zeebe.rs."""
import asyncio
import json
import sys

from pyzeebe import Job, ZeebeClient, ZeebeWorker, create_insecure_channel
from pyzeebe.errors import BusinessError
from pyzeebe.proto import gateway_pb2 as wire, gateway_pb2_grpc


async def main():
    channel = create_insecure_channel(sys.argv[1])
    client, stub, running = ZeebeClient(channel), gateway_pb2_grpc.GatewayStub(channel), []

    async def work(job: Job, n: int):
        await client.zeebe_adapter.update_job_timeout(job.key, 4000)
        if n == 0:
            raise BusinessError("SOLD_OUT")
        if n < 0:
            raise ValueError("negative")
        return {"total": f"{2 * n} {job.custom_headers['unit']}"}

    for job_type in "polled", "streamed":
        worker = ZeebeWorker(channel, stream_enabled=job_type == "streamed", poll_retry_delay=1)
        worker.task(task_type=job_type, timeout_ms=3000)(work)
        running.append(asyncio.create_task(worker.work()))

    async def call(verb, a="", b="{}"):
        match verb:
            case "topology":
                assert (await client.healthcheck()).status == 1
                return (await client.topology()).cluster_size
            case "deploy": return len((await client.deploy_resource(a)).deployments)
            case "start": return (await client.run_process(a, json.loads(b))).process_instance_key
            case "result": return (await client.run_process_with_result(a, json.loads(b), timeout=8000)).variables["total"]
            case "decide": return (await client.evaluate_decision(None, a, json.loads(b))).decision_output
            case "cancel": await client.cancel_process_instance(int(a))
            case "publish": await client.publish_message("paid", a, json.loads(b), message_id=a)
            case "signal": await client.broadcast_signal(a)
            # pyzeebe has only its generated code for these.
            case "set": await stub.SetVariables(wire.SetVariablesRequest(elementInstanceKey=int(a), variables=b))
            case "retries": await stub.UpdateJobRetries(wire.UpdateJobRetriesRequest(jobKey=int(a), retries=1))
            case "resolve": await stub.ResolveIncident(wire.ResolveIncidentRequest(incidentKey=int(a)))
        return "ok"

    while line := await asyncio.to_thread(sys.stdin.readline):
        try:
            print("=", await call(*line.split()))
        except Exception as error:
            print("= status", (error.__cause__ or error.__context__ or error).code().value[0])


asyncio.run(main())
