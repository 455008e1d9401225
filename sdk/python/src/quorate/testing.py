"""The test kit: a `quorate dev` of its own, its clock, and assertions about instances. It needs no test framework."""

import asyncio
import calendar
import inspect
import os
import queue
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Coroutine, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any, Self

from . import api
from ._client import AsyncClient, Client
from ._handler import Handler
from ._json import dumps, duration, loads
from ._reconcile import nodes_of
from ._transport import resolved, run
from ._worker import AsyncJobFunction, JobFunction, work

__all__ = ["DevServer", "InstanceAssert", "assert_that"]

START_SECONDS_MAX = 120
CALL_SECONDS_MAX = 60
STEPS_MAX = 10_000


class DevServer:
    """An empty `quorate dev` on a free port, which ends with `close` or with this process.

    The program is `QUORATE_BIN`, or else `quorate` on the PATH.

    :param endpoints: By the name that models use: a URL on this machine, or a `Handler`, which is served here.
    :param config: More TOML for `quorate dev --config`.
    """

    def __init__(self, *, endpoints: Mapping[str, Handler | str] | None = None, config: str = "") -> None:
        wanted = os.environ.get("QUORATE_BIN") or "quorate"
        program = shutil.which(wanted)
        if not program:
            raise RuntimeError(f"there is no program {wanted}; put `quorate` on the PATH, or its path in QUORATE_BIN")
        self._workers: dict[str, JobFunction] = {}
        with ExitStack() as self._stack:
            folder = Path(tempfile.mkdtemp(prefix="quorate-"))
            self._stack.callback(shutil.rmtree, folder, ignore_errors=True)
            (folder / "config.toml").write_text(self._config(folder, endpoints or {}, config), encoding="utf-8")
            self.address = self._start(program, folder)
            """Give it to the application that you test."""
            self.client = self._stack.enter_context(Client(self.address, call_timeout=CALL_SECONDS_MAX))
            self._stack = self._stack.pop_all()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self._stack.close()

    def async_client(self) -> AsyncClient:
        return AsyncClient(self.address, call_timeout=CALL_SECONDS_MAX)

    def now(self) -> datetime:
        """What the clock of the processes shows."""
        return self.client.get_clock().now

    def advance(self, by: timedelta | str) -> datetime:
        """Moves the clock by a `timedelta` or an ISO 8601 duration such as `P2D`, and settles. Returns the new time."""
        if self._workers:
            return self.advance_to(_after(self.now(), by))
        return self._advance(by=by if isinstance(by, str) else duration(by)).now

    def advance_to(self, moment: datetime) -> datetime:
        """Moves the clock to a time, and settles. The jobs of `work` are done at each due time on the way."""
        if not self._workers or moment < self.now():
            self._advance(to=moment)
        for _ in range(STEPS_MAX):
            clock = self._settle()
            if clock.now >= moment:
                return clock.now
            self._advance(to=max(min(clock.next_due or moment, moment), clock.now))
        raise AssertionError(f"there are more than {STEPS_MAX} due times before {moment}")

    def settle(self) -> datetime:
        """Returns when all that is due has happened: timers, deadlines, calls to handlers, and the jobs of `work`."""
        return self._settle().now

    def work(self, job_type: str, function: AsyncJobFunction) -> None:
        """Lets a function do the jobs of a type whenever the server settles.

        It runs in the test's thread. One that is `async` gets an event loop of its own, because the test's is blocked.
        """

        def blocking(job: api.Job) -> Mapping[str, Any] | None:
            result = function(job)
            if not inspect.isawaitable(result):
                return result
            waiting: Coroutine[Any, Any, Mapping[str, Any] | None] = resolved(result)
            with ThreadPoolExecutor(1) as thread:
                return thread.submit(lambda: asyncio.run(waiting)).result()

        self._workers[job_type] = blocking

    def assert_that(self, instance: str | api.CommandReply, within: float = 10) -> "InstanceAssert":
        """Assertions about an instance, which do the jobs of `work` while they wait."""
        return InstanceAssert(self.client, instance, within, self._work_once)

    def _settle(self) -> api.AdvanceClockReply:
        for _ in range(STEPS_MAX):
            clock = self._advance()
            if not self._work_once():
                return clock
        raise AssertionError(f"the process still opens jobs after {STEPS_MAX} of them")

    def _advance(self, by: str | None = None, to: datetime | None = None) -> api.AdvanceClockReply:
        reply = self.client.advance_clock(by=by, to=to, wait_ms=CALL_SECONDS_MAX * 500)
        if not reply.settled:
            raise AssertionError("not all that is due has happened:\n  " + "\n  ".join(reply.open))
        return reply

    def _work_once(self) -> bool:
        for job_type, function in self._workers.items():
            for job in self.client.activate_jobs(job_type=job_type, worker="test", lease_ms=3_600_000).jobs:
                run(work(self.client._inner, job, function))
                return True
        return False

    def _config(self, folder: Path, endpoints: Mapping[str, Handler | str], more: str) -> str:
        lines = [more]
        if endpoints and not re.search(r"^\s*\[?outbound\b", more, re.MULTILINE):
            lines += ["[outbound]", 'allow_networks = ["127.0.0.0/8", "::1"]']
        for number, (name, it) in enumerate(endpoints.items()):
            url = it if isinstance(it, str) else self._stack.enter_context(it.serve()).url
            lines += [f"[endpoints.{dumps(name)}]", f"url = {dumps(url)}", f"timeout_ms = {CALL_SECONDS_MAX * 1000}"]
            if isinstance(it, Handler) and it._secrets:
                (folder / f"secret-{number}").write_text(it._secrets[0], encoding="utf-8")
                lines.append(f"secret = {{ file = {dumps(str(folder / f'secret-{number}'))} }}")
        return "\n".join(lines)

    def _start(self, program: str, folder: Path) -> str:
        node = [program, "dev", "--empty", "--port=0", f"--data={folder}/data", f"--config={folder}/config.toml"]
        keeper = subprocess.Popen(
            [sys.executable, "-I", "-S", Path(__file__).with_name("_keeper.py"), folder, *node],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            # The keeper must outlive a signal to the test's whole group.
            start_new_session=True,
        )
        self._stack.callback(_end, keeper)
        lines: queue.Queue[str] = queue.Queue()
        threading.Thread(target=_pass_lines, args=[keeper.stdout, lines], daemon=True).start()
        said = ""
        try:
            while line := lines.get(timeout=START_SECONDS_MAX):
                if found := re.match(r"REST +(\S+)/v1", line):
                    return found[1]
                said += line
        except queue.Empty:
            raise RuntimeError(f"{program} dev has not started within {START_SECONDS_MAX} s:\n{said}") from None
        raise RuntimeError(f"{program} dev has ended:\n{said}")


def _after(start: datetime, by: timedelta | str) -> datetime:
    if isinstance(by, timedelta):
        return start + by
    number = r"(\d+(?:\.\d+)?)"
    day = r"(?:(\d+)Y)?(?:(\d+)M)?(?:(\d+)W)?(?:(\d+)D)?"
    found = re.fullmatch(rf"P(?=.){day}(?:T(?=.)(?:{number}H)?(?:{number}M)?(?:{number}S)?)?", by)
    if not found:
        raise ValueError(f"{by!r} is no ISO 8601 duration such as P2D or PT90M")
    years, months, weeks, days, hours, minutes, seconds = map(float, found.groups("0"))
    year, month = divmod((start.year + int(years)) * 12 + start.month - 1 + int(months), 12)
    start = start.replace(year, month + 1, min(start.day, calendar.monthrange(year, month + 1)[1]))
    return start + timedelta(weeks=weeks, days=days, hours=hours, minutes=minutes, seconds=seconds)


def _end(keeper: subprocess.Popen[bytes]) -> None:
    assert keeper.stdin, "it was started with a pipe"
    # Closing the pipe is not enough, because a forked process may hold it too.
    with suppress(BrokenPipeError), keeper.stdin:
        keeper.stdin.write(b"\n")
    keeper.wait()


def _pass_lines(output: Any, lines: queue.Queue[str]) -> None:
    with output:
        for line in output:
            lines.put(line.decode(errors="replace"))
    lines.put("")


def assert_that(client: Client, instance: str | api.CommandReply, within: float = 10) -> "InstanceAssert":
    """Assertions about an instance on any server."""
    return InstanceAssert(client, instance, within, lambda: False)


class InstanceAssert:
    """Each assertion waits up to `within` seconds until it holds. Its failure says where the instance stands."""

    def __init__(
        self, client: Client, instance: str | api.CommandReply, within: float, work: Callable[[], bool]
    ) -> None:
        self._client, self._within, self._work = client, within, work
        self._key = instance if isinstance(instance, str) else instance.instance_key

    def is_waiting_at(self, node: str, *more: str) -> Self:
        """At exactly these nodes."""
        __tracebackhide__ = True
        nodes = {node, *more}
        return self._holds(f"wait at {', '.join(sorted(nodes))}", lambda it, _: set(nodes_of(it)) == nodes)

    def is_finished(self) -> Self:
        __tracebackhide__ = True
        return self._holds("be finished", lambda it, _: it.outcome is not None)

    def has_outcome(self, code: str) -> Self:
        __tracebackhide__ = True
        return self._holds(f"have the outcome {code}", lambda it, _: bool(it.outcome and it.outcome.code == code))

    def has_variable(self, name: str, value: object) -> Self:
        """The value is compared as it would come back from the server, so `0.1` equals `Decimal("0.10")`."""
        __tracebackhide__ = True
        wanted = loads(dumps(value))
        return self._holds(f"have {name} = {dumps(value)}", lambda _, it: name in it and _same(it[name], wanted))

    def has_task_for(self, user: str, *groups: str) -> Self:
        __tracebackhide__ = True

        def is_in_inbox(standing: api.Standing, _: object) -> bool:
            inbox = self._client.list_inbox(user=user, groups=groups, definition_key=standing.definition_key)
            return any(task.instance_key == self._key for task in inbox)

        return self._holds(f"have a task for {user}", is_in_inbox)

    def has_passed(self, node: str, *more: str) -> Self:
        """Each of these nodes is done, and no return has undone it."""
        __tracebackhide__ = True
        return self._holds(f"have passed {', '.join((node, *more))}", lambda *_: {node, *more} <= set(self._passed()))

    def has_not_passed(self, node: str, *more: str) -> Self:
        __tracebackhide__ = True
        wanted = f"have passed none of {', '.join((node, *more))}"
        return self._holds(wanted, lambda *_: {node, *more}.isdisjoint(self._passed()))

    def has_incident(self, code: str | None = None) -> Self:
        __tracebackhide__ = True
        wanted = f"have the incident {code}" if code else "have an incident"
        return self._holds(wanted, lambda it, _: any(code in (None, one.code) for one in it.incidents))

    def has_no_incidents(self) -> Self:
        __tracebackhide__ = True
        return self._holds("have no incident", lambda it, _: it.incident_count == 0)

    def _passed(self) -> list[str]:
        return [it.node for it in self._client.get_graph(self._key).nodes if it.state == "done"]

    def _holds(self, wanted: str, condition: Callable[[api.Standing, dict[str, Any]], bool]) -> Self:
        __tracebackhide__ = True
        deadline = time.monotonic() + self._within
        while True:
            instance = self._client.get_instance(self._key)
            assert instance.standing, "an instance that is read has a standing"
            if condition(instance.standing, instance.variables):
                return self
            if time.monotonic() >= deadline:
                found = "\n  ".join(self._describe(instance.standing, instance.variables))
                raise AssertionError(f"expected instance {self._key} to {wanted}, but it\n  {found}")
            if not self._work():
                time.sleep(0.05)

    def _describe(self, standing: api.Standing, variables: dict[str, Any]) -> list[str]:
        lines = [f"has finished as {standing.outcome.code} ({standing.outcome.class_})"] if standing.outcome else []
        for it in standing.current_nodes:
            details = loads(dumps(it.waits_for))
            kind = details.pop("kind")
            lines.append(f"waits at {it.node} for {kind} {dumps({name: one for name, one in details.items() if one})}")
        lines += [f"has the incident {it.code} at {it.node}: {it.message}" for it in standing.incidents]
        lines += ["is suspended"] if standing.suspension else []
        return [*lines, f"has passed {', '.join(self._passed()) or 'nothing'}", f"has the variables {dumps(variables)}"]


def _same(one: object, other: object) -> bool:
    return one == other and isinstance(one, bool) == isinstance(other, bool)
