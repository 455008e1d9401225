"""Leases the jobs of a type, gives them to a function and reports its results.

A worker never holds more jobs than it may work on at once, so that no lease ends while its job waits.
"""

from __future__ import annotations

import asyncio
import dataclasses
import inspect
import logging
import os
import signal
import socket
import threading
import time
import uuid
from collections.abc import Awaitable, Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import TYPE_CHECKING, Any, Self, TypedDict, Unpack

from . import api
from ._errors import OutcomeUnknown, QuorateError, Refused, Repair
from ._events import Answer
from ._json import dumps, loads
from ._transport import resolved

if TYPE_CHECKING:
    from ._client import AsyncClient

JobFunction = Callable[[api.Job], Mapping[str, Any] | None]
AsyncJobFunction = JobFunction | Callable[[api.Job], Awaitable[Mapping[str, Any] | None]]

PAUSE_SECONDS = 1
MESSAGE_CHARACTERS_MAX = 1000
log = logging.getLogger("quorate")


class BusinessError(Exception):
    """Raise it in a worker or in the handler of a service task: the process catches its code."""

    def __init__(self, code: str, message: str = "", variables: Mapping[str, Any] | None = None) -> None:
        super().__init__(code, message, variables)
        self.code, self.message, self.variables = code, message, variables


class JobFailure(Exception):
    """Fails an attempt like any exception, but may set the attempts that are left, and the pause in seconds."""

    def __init__(self, message: str, attempts_left: int | None = None, backoff: float = 0) -> None:
        super().__init__(message)
        self.attempts_left, self.backoff = attempts_left, backoff


class WorkerOptions(TypedDict, total=False):
    name: str
    """For display."""
    concurrency: int
    """Most jobs at once; 16 by default."""
    lease: float
    """Seconds after which the job of a dead worker is offered again; 30 by default. A living worker extends it."""
    poll_wait: float
    """Seconds for which one request waits for jobs; 10 by default."""
    fetch: Sequence[str]
    """The variables that the function gets; all by default."""


class AsyncWorker:
    """Use `await worker.run()`, or `async with worker:` to work in the background.

    The function returns the variables to set. It may get a job twice, so pass `job.idempotency_key` on.
    """

    def __init__(
        self, client: AsyncClient, job_type: str, function: AsyncJobFunction, **options: Unpack[WorkerOptions]
    ) -> None:
        if unknown := options.keys() - WorkerOptions.__annotations__.keys():
            raise TypeError(f"a worker has no option {min(unknown)}, only {', '.join(WorkerOptions.__annotations__)}")
        self._client, self._job_type, self._function = client, job_type, function
        self._name = options.get("name", f"{socket.gethostname()}-{os.getpid()}")
        self._concurrency, self._fetch = options.get("concurrency", 16), options.get("fetch")
        self._lease, self._poll_wait = options.get("lease", 30), options.get("poll_wait", 10)
        if not (1 <= self._concurrency <= 1000 and 0.001 <= self._lease <= 86400 and 0 < self._poll_wait <= 60):
            raise ValueError("concurrency is 1 to 1000, lease up to 86400 s, and poll_wait above 0 and up to 60 s")
        self._stop = asyncio.Event()
        self.failure: Exception | None = None
        """Why the last request for jobs failed, if it did."""

    async def __aenter__(self) -> Self:
        self._task = asyncio.create_task(self.run())
        return self

    async def __aexit__(self, *_: object) -> None:
        self.stop()
        await self._task

    def stop(self) -> None:
        """Takes no more jobs. `run` returns when those that have begun are reported."""
        self._stop.set()

    async def run(self) -> None:
        """Works until `stop`, and outlasts missing nodes. Raises `Refused` if its very first request is refused."""
        running: set[asyncio.Task[None]] = set()
        threads = ThreadPoolExecutor(self._concurrency, f"quorate-{self._job_type}")
        leasing = asyncio.create_task(self._lease_jobs(running, threads))
        stopping = asyncio.create_task(self._stop.wait())
        try:
            await asyncio.wait([leasing, stopping], return_when=asyncio.FIRST_COMPLETED)
        finally:
            # The server offers the jobs of a request that is broken off again at once.
            leasing.cancel()
            stopping.cancel()
            await asyncio.wait([leasing, stopping, *running])
            threads.shutdown()
        if not leasing.cancelled():
            leasing.result()

    async def _lease_jobs(self, running: set[asyncio.Task[None]], threads: ThreadPoolExecutor) -> None:
        was_accepted = False
        while not self._stop.is_set():
            while len(running) >= self._concurrency:
                await asyncio.wait(running, return_when=asyncio.FIRST_COMPLETED)
            try:
                reply = await self._client.activate_jobs(
                    job_type=self._job_type,
                    worker=self._name,
                    fetch=self._fetch,
                    jobs_max=self._concurrency - len(running),
                    lease_ms=round(self._lease * 1000),
                    # Only an answer ends a failure, so a health check should not have to wait for one.
                    wait_ms=0 if self.failure else round(self._poll_wait * 1000),
                )
            except Exception as error:
                if str(error) != str(self.failure):
                    log.warning("the worker of %s got no jobs: %s", self._job_type, error)
                self.failure = error
                if isinstance(error, Refused) and not was_accepted:
                    raise
                await asyncio.sleep(PAUSE_SECONDS)
                continue
            was_accepted, self.failure = True, None
            for job in reply.jobs:
                task = asyncio.create_task(self._work(job, threads))
                running.add(task)
                task.add_done_callback(running.discard)

    async def _work(self, job: api.Job, threads: ThreadPoolExecutor) -> None:
        async def call(job: api.Job) -> Any:
            if inspect.iscoroutinefunction(self._function):
                return await self._function(job)
            return await resolved(await asyncio.get_running_loop().run_in_executor(threads, self._function, job))

        extending = asyncio.create_task(self._extend(job))
        try:
            await work(self._client, job, call, self._lease)
        except Exception as error:
            log.warning("the result of job %s is dropped: %s", job.key, error)
        finally:
            extending.cancel()
            await asyncio.wait([extending])

    async def _extend(self, job: api.Job) -> None:
        while True:
            await asyncio.sleep(self._lease / 3)
            try:
                await self._client.update_job(job.key, attempt=job.attempt, lease_ms=round(self._lease * 1000))
            except Exception as error:
                if isinstance(error, Refused) and error.repair is Repair.GIVE_UP:
                    return
                log.warning("the lease of job %s was not extended: %s", job.key, error)


async def work(client: AsyncClient, job: api.Job, function: AsyncJobFunction, lease: float = 0) -> None:
    """Does one job and reports it. A result that the server does not take fails the attempt, so that people see why."""

    async def report(send: Callable[..., Awaitable[object]], **members: Any) -> None:
        """Repeats for as long as a lease lasts. After that, the job is offered again anyway."""
        request_id, deadline = str(uuid.uuid4()), time.monotonic() + lease
        while True:
            try:
                await send(job.key, attempt=job.attempt, request_id=request_id, view="none", **members)
                return
            except OutcomeUnknown as error:
                if error.repair is not Repair.REPEAT or time.monotonic() >= deadline:
                    raise
            await asyncio.sleep(PAUSE_SECONDS)

    try:
        try:
            thrown, variables = None, _variables(await resolved(function(job)))
        except BusinessError as error:
            thrown, variables = error, _variables(error.variables)
    except Exception as error:
        log.warning("job %s of %s failed", job.key, job.job_type, exc_info=not isinstance(error, JobFailure))
        return await report(client.fail_job, **_failure(error))
    try:
        if thrown:
            message = thrown.message[:MESSAGE_CHARACTERS_MAX] or None
            await report(client.throw_error, code=thrown.code, message=message, variables=variables)
        else:
            await report(client.complete_job, variables=variables)
    except Refused as error:
        if error.repair is not Repair.ASK:
            raise
        await report(client.fail_job, **_failure(error))


def _variables(result: object) -> Any:
    # A handler's `Answer.error` is a dataclass too, and would complete the job.
    if isinstance(result, Answer):
        raise TypeError("a job's function returns a mapping, not an Answer; to decline, raise BusinessError")
    if not (result is None or isinstance(result, Mapping) or dataclasses.is_dataclass(result)):
        raise TypeError(f"a job's function returns a mapping or None, not {type(result).__name__}")
    return loads(dumps(result))


def _failure(error: Exception) -> dict[str, Any]:
    asked = error if isinstance(error, JobFailure) else JobFailure("")
    message = str(error) if isinstance(error, JobFailure | QuorateError) else f"{type(error).__name__}: {error}"
    return {
        "message": message[:MESSAGE_CHARACTERS_MAX].encode(errors="replace").decode() or "failed",
        "attempts_left": asked.attempts_left,
        "backoff_ms": round(asked.backoff * 1000),
    }


class Worker:
    """Use `worker.run()`, or `with worker:` to work in the background. See `AsyncWorker` for the function."""

    def __init__(
        self, client: AsyncClient, job_type: str, function: JobFunction, **options: Unpack[WorkerOptions]
    ) -> None:
        self._client, self._inner = client, AsyncWorker(client, job_type, function, **options)
        self._thread = threading.Thread(target=self._run, name=f"quorate-{job_type}", daemon=True)
        self._loop: asyncio.AbstractEventLoop | None = None
        self._error: Exception | None = None

    def __enter__(self) -> Self:
        return self.start()

    def __exit__(self, *_: object) -> None:
        self.stop()

    @property
    def failure(self) -> Exception | None:
        """Why the last request for jobs failed, if it did."""
        return self._inner.failure

    def start(self) -> Self:
        """Works in the background."""
        self._loop = self._loop or asyncio.new_event_loop()
        self._thread.start()
        return self

    def stop(self) -> None:
        """Takes no more jobs, and waits until those that have begun are reported. Raises what has ended the worker."""
        self._ask_to_stop()
        # A job's function that stops its own worker can't wait for itself.
        if self._loop and not threading.current_thread().name.startswith(f"{self._thread.name}_"):
            self._thread.join()
        if self._error:
            raise self._error

    def run(self) -> None:
        """Works until `stop`, or in the main thread until SIGINT or SIGTERM."""
        self.start()
        signals = (signal.SIGINT, signal.SIGTERM) if threading.current_thread() is threading.main_thread() else ()
        before = {it: signal.signal(it, self._ask_to_stop) for it in signals}
        try:
            while self._thread.is_alive() and not self._inner._stop.is_set():
                self._thread.join(PAUSE_SECONDS)
        finally:
            # A second signal is no longer ours, so it ends a worker whose job hangs.
            for it, handler in before.items():
                signal.signal(it, handler)
        self.stop()

    def _ask_to_stop(self, *_: object) -> None:
        if self._loop:
            # The loop is closed if the worker has ended.
            with suppress(RuntimeError):
                self._loop.call_soon_threadsafe(self._inner.stop)

    def _run(self) -> None:
        loop = self._loop
        assert loop, "`start` has made it"
        with asyncio.Runner(loop_factory=lambda: loop) as runner:
            try:
                runner.run(self._inner.run())
            except Exception as error:
                self._error = error
            runner.run(self._client.aclose())
