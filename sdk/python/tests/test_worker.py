import asyncio
import signal
import subprocess
import sys
import threading

import pytest
from conftest import chain, unique, wait_for
from quorate import Answer, Client, JobFailure, loads


@pytest.fixture
def key(client):
    """The key of a process with one job, and the type of that job."""
    made = unique()
    client.deploy(chain(made, f"job:{made}"))
    return made


def test_a_worker_holds_no_more_than_it_may_and_finishes_what_it_has_begun(server, client, key):
    begun, go = [], threading.Event()

    def work(job):
        begun.append(job.instance_key)
        assert go.wait(60)
        return {"done": True}

    for _ in range(3):
        client.start_instance(key)
    with client.worker(key, work, concurrency=2, poll_wait=60) as worker:
        wait_for(lambda: len(begun) == 2)
        assert len(client.activate_jobs(job_type=key, worker="other", jobs_max=9).jobs) == 1
        threading.Timer(0.1, go.set).start()
        worker.stop()
    for instance in begun:
        server.assert_that(instance, within=0).has_outcome("end").has_variable("done", True)


def test_a_lease_is_extended_while_the_function_runs(server, client, key):
    def work(job):
        wait_for(lambda: any(it.kind == "job.updated" for it in client.trace(job.instance_key)))

    with client.worker(key, work, lease=1):
        server.assert_that(client.start_instance(key), within=60).has_outcome("end")


def fail(error):
    raise error


@pytest.mark.parametrize(
    ("function", "said", "attempts"),
    [
        (lambda _: 1 / 0, "ZeroDivisionError", 3),
        (lambda _: "done", "returns a mapping", 3),
        (lambda _: Answer.error("DECLINED"), "not an Answer", 3),
        (lambda _: {"a": object()}, "no form in JSON", 3),
        (lambda _: {"": 1}, "INVALID_ARGUMENT", 3),
        (lambda _: fail(JobFailure("hopeless", attempts_left=0)), "hopeless", 1),
    ],
)
def test_a_failure_uses_up_attempts_and_says_why(server, client, key, function, said, attempts):
    instance = client.start_instance(key).instance_key
    with client.worker(key, function):
        server.assert_that(instance, within=60).has_incident("JOB_EXHAUSTED")
    failures = [it.message for it in client.trace(instance) if it.kind == "job.failed"]
    assert [said in it for it in failures] == [True] * attempts


def test_a_result_outlasts_an_outage_that_is_longer_than_a_call(scripted):
    scripted.answers = [(200, {"jobs": [{"key": "7", "attempt": 1}]}), None]

    def reports():
        return [loads(it["body"])["request_id"] for it in scripted.seen if it["path"].endswith("/complete")]

    worker = Client(scripted.url, call_timeout=0.5).worker("pay", lambda _: None, concurrency=1, lease=600).start()
    # One call has time for at most seven attempts.
    wait_for(lambda: len(reports()) > 7)
    scripted.answers = [(200, {})]
    worker.stop()
    assert len(set(reports())) == 1


def test_a_function_may_stop_its_own_worker(server, client, key):
    instance = client.start_instance(key)
    worker = client.worker(key, lambda _: worker.stop())
    worker.run()
    server.assert_that(instance, within=0).is_finished()


def test_an_async_worker_that_is_cancelled_reports_its_job_first(server, client, key):
    async def main():
        async def work(_):
            running.cancel()
            await asyncio.sleep(0.05)

        async with server.async_client() as other:
            running = asyncio.create_task(other.worker(key, work).run())
            await asyncio.wait([running])

    instance = client.start_instance(key)
    asyncio.run(main())
    server.assert_that(instance, within=0).is_finished()


def test_sigterm_ends_a_worker_in_order(server, client, key):
    work = f"lambda job: os.kill(os.getpid(), {signal.SIGTERM.value})"
    script = f"import os, quorate; quorate.Client('{server.address}').worker('{key}', {work}).run()"
    instance = client.start_instance(key)
    subprocess.run([sys.executable, "-c", script], check=True, timeout=120)
    server.assert_that(instance, within=0).is_finished()
