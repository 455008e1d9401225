"""The two clients: the generated operations, and what is built on them."""

import copy
import dataclasses
import os
import ssl
import uuid
from collections.abc import AsyncGenerator, Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, Self, TypedDict, Unpack

from . import api
from ._feed import AsyncFeed, Feed, FeedOptions
from ._nodes import Credentials, File, Nodes, Token, tls, urls
from ._operations import AsyncOperations, Operations
from ._reconcile import Adopt, nodes_of
from ._route import Route, Upload
from ._stores import AsyncPositions, Positions
from ._transport import Asyncio, Blocking, iterate, run
from ._worker import AsyncJobFunction, AsyncWorker, JobFunction, Worker, WorkerOptions

_DEPLOY = Route("POST", "/v1/definitions", is_slow=True)
_IMPORT = Route("POST", "/v1/directory", is_slow=True)
_WORKBOOK = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"


class Options(TypedDict, total=False):
    token: Token | None
    """A token, or a function that is asked for one before each attempt."""
    user: str | None
    """With `password`, the client signs in, and does so again when its session ends."""
    password: str | None
    tenant: str | None
    """The tenant of `user`."""
    authority: File | ssl.SSLContext | None
    """The authorities of the nodes in PEM, if they are not those of the system."""
    certificate: tuple[File, File] | None
    """A client certificate and its key in PEM."""
    call_timeout: float
    """Seconds for a call with all its repeats; 10 by default."""
    attempt_timeout: float
    """Seconds of silence after which the next node is tried; 3 by default."""
    connect_timeout: float
    """Seconds for opening a connection; 2 by default."""


def _nodes(addresses: Sequence[str], options: Options, transport: Callable[[ssl.SSLContext | None], Any]) -> Nodes:
    if unknown := options.keys() - Options.__optional_keys__:
        raise TypeError(f"a client has no option {min(unknown)}, only {', '.join(sorted(Options.__optional_keys__))}")
    token, user, authority = options.get("token"), options.get("user"), options.get("authority")
    if not addresses:
        addresses = [os.environ.get("QUORATE_ENDPOINT") or "http://127.0.0.1:7400"]
        authority = authority or os.environ.get("QUORATE_AUTHORITY") or None
        if token is None and user is None:
            token = os.environ.get("QUORATE_TOKEN") or None
    found = urls(addresses)
    context = tls(found, authority, options.get("certificate"))
    return Nodes(
        addresses=found,
        credentials=Credentials.of(token, user, options.get("password"), options.get("tenant")),
        tls=context,
        transport=transport(context),
        call_timeout=options.get("call_timeout", 10),
        attempt_timeout=options.get("attempt_timeout", 3),
        connect_timeout=options.get("connect_timeout", 2),
    )


class AsyncClient(AsyncOperations):
    """`Client` for asyncio, with the same methods."""

    def __init__(self, *addresses: str, **options: Unpack[Options]) -> None:
        self._nodes, self._person = _nodes(addresses, options, Asyncio), None

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()

    async def aclose(self) -> None:
        """Closes the connections."""
        await self._nodes.transport.close()

    def acting_for(self, user: str, groups: Sequence[str] = ()) -> Self:
        """See `Client.acting_for`."""
        if isinstance(groups, str):
            raise TypeError(f"groups is a list: write [{groups!r}]")
        derived = copy.copy(self)
        derived._person = api.Operator(user=user, groups=list(groups))
        return derived

    def with_timeout(self, seconds: float) -> Self:
        """See `Client.with_timeout`."""
        return self._changed(call_timeout=seconds)

    def _changed(self, **changes: Any) -> Self:
        derived = copy.copy(self)
        derived._nodes = dataclasses.replace(self._nodes, **changes)
        return derived

    async def deploy(self, *files: File | api.Resource, dry_run: bool = False) -> api.DeployReply:
        """See `Client.deploy`."""
        return await self._call(_DEPLOY, api.DeployReply, {"dry_run": dry_run}, _form(files))

    async def import_directory_file(
        self, file: File, *, replace: bool = False, removes_max: int | None = None, dry_run: bool = False
    ) -> api.ChangeDirectoryReply:
        """See `Client.import_directory_file`."""
        path = Path(file)
        query = {"resource": path.name, "replace": replace, "removes_max": removes_max, "dry_run": dry_run}
        media_type = {".xlsx": _WORKBOOK, ".json": "application/json"}.get(path.suffix.lower(), "text/csv")
        return await self._call(_IMPORT, api.ChangeDirectoryReply, query, (media_type, path.read_bytes()))

    async def reconcile(
        self,
        instance_key: str,
        *,
        version: int = 0,
        nodes: Sequence[str] = (),
        outcome: str | None = None,
        variables: Mapping[str, Any] | None = None,
    ) -> Adopt:
        """See `Client.reconcile`."""
        standing = (await self.get_instance(instance_key, known_version=version or None)).standing
        assert standing, "an instance that is read has a standing"
        divergences = (await self.check_route(instance_key, variables=variables)).divergences if variables else []
        found = nodes_of(standing)
        return Adopt(
            agrees=set(nodes) == set(found) and outcome == (standing.outcome.code if standing.outcome else None),
            nodes=found,
            version=standing.version,
            outcome=standing.outcome,
            decisions=standing.decisions,
            has_gap=standing.decisions_truncated,
            divergences=divergences,
            standing=standing,
        )

    async def trace(self, instance_key: str, *, after_sequence: int = 0) -> AsyncGenerator[api.TraceEntry, None]:
        """See `Client.trace`."""
        while True:
            page = await self.get_trace(instance_key, after_sequence=after_sequence)
            for entry in page.entries:
                after_sequence = entry.sequence
                yield entry
            if not page.truncated:
                return

    async def audit(self, *, after: int = 0) -> AsyncGenerator[api.AuditEntry, None]:
        """See `Client.audit`."""
        while entries := (await self.read_audit(after=after)).entries:
            for entry in entries:
                after = entry.number
                yield entry

    def worker(self, job_type: str, function: AsyncJobFunction, **options: Unpack[WorkerOptions]) -> AsyncWorker:
        """A worker for the jobs of a type. A function that is not `async` runs in threads."""
        return AsyncWorker(self, job_type, function, **options)

    def feed(self, positions: Positions | AsyncPositions | None = None, **options: Unpack[FeedOptions]) -> AsyncFeed:
        """See `Client.feed`."""
        return AsyncFeed(self, positions, **options)


class Client(Operations):
    """A client of a cluster, which threads may share. Give it the address of each node, with any path of a proxy.

    Without an address it reads `QUORATE_ENDPOINT`, `QUORATE_TOKEN` and `QUORATE_AUTHORITY`, as the command line does.
    A command without a `request_id` gets one, and keeps it while the client tries node after node. Each operation
    raises `Refused` if nothing has changed, and `OutcomeUnknown` if nobody knows.
    """

    _inner: AsyncClient

    def __init__(self, *addresses: str, **options: Unpack[Options]) -> None:
        inner = AsyncClient(*addresses, **options)
        self._inner = inner._changed(transport=Blocking(inner._nodes.tls))

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Closes the connections."""
        run(self._inner.aclose())

    def acting_for(self, user: str, groups: Sequence[str] = ()) -> Self:
        """A client that names this person as operator, initiator or user wherever a call names nobody.

        Without groups, those of the directory count. The two clients share their connections.
        """
        return self._around(self._inner.acting_for(user, groups))

    def with_timeout(self, seconds: float) -> Self:
        """A client with another `call_timeout`."""
        return self._around(self._inner.with_timeout(seconds))

    def _around(self, inner: AsyncClient) -> Self:
        derived = copy.copy(self)
        derived._inner = inner
        return derived

    def deploy(self, *files: File | api.Resource, dry_run: bool = False) -> api.DeployReply:
        """Checks files and stores each process and decision in them, all or none. A repeat makes no new version."""
        return run(self._inner.deploy(*files, dry_run=dry_run))

    def import_directory_file(
        self, file: File, *, replace: bool = False, removes_max: int | None = None, dry_run: bool = False
    ) -> api.ChangeDirectoryReply:
        """`import_directory` for a file in CSV, XLSX or JSON."""
        return run(self._inner.import_directory_file(file, replace=replace, removes_max=removes_max, dry_run=dry_run))

    def reconcile(
        self,
        instance_key: str,
        *,
        version: int = 0,
        nodes: Sequence[str] = (),
        outcome: str | None = None,
        variables: Mapping[str, Any] | None = None,
    ) -> Adopt:
        """Compares what your system knows of an instance with the engine, as after `NodeMismatch`. Changes nothing."""
        known = self._inner.reconcile(instance_key, version=version, nodes=nodes, outcome=outcome, variables=variables)
        return run(known)

    def trace(self, instance_key: str, *, after_sequence: int = 0) -> Iterator[api.TraceEntry]:
        """The history of an instance, from all pages."""
        return iterate(self._inner.trace(instance_key, after_sequence=after_sequence))

    def audit(self, *, after: int = 0) -> Iterator[api.AuditEntry]:
        """The audit, from all pages."""
        return iterate(self._inner.audit(after=after))

    def worker(self, job_type: str, function: JobFunction, **options: Unpack[WorkerOptions]) -> Worker:
        """A worker for the jobs of a type, which calls the function in threads."""
        return Worker(self._inner._changed(transport=Asyncio(self._inner._nodes.tls)), job_type, function, **options)

    def feed(self, positions: Positions | None = None, **options: Unpack[FeedOptions]) -> Feed:
        """A reader of the facts of all partitions that goes on from `positions`, which are in memory by default."""
        return Feed(self._inner.feed(positions, **options))


def _form(files: Sequence[File | api.Resource]) -> Upload:
    boundary, body = uuid.uuid4().hex, b""
    for file in files:
        if isinstance(file, api.Resource):
            name, content = file.name, file.content.encode()
        else:
            name, content = Path(file).name, Path(file).read_bytes()
        if not name.isprintable():
            raise ValueError(f"the name {name!r} has a control character")
        name = name.replace('"', '\\"')
        body += f'--{boundary}\r\nContent-Disposition: form-data; name="files"; filename="{name}"\r\n\r\n'.encode()
        body += content + b"\r\n"
    return f"multipart/form-data; boundary={boundary}", body + f"--{boundary}--\r\n".encode()
