"""HTTP for both clients.

The library is written once, as coroutines. With the blocking transport they never suspend, so `run` takes them to
their end in the caller's thread, without an event loop.
"""

import asyncio
import inspect
import os
import ssl
import threading
import time
from collections.abc import AsyncGenerator, AsyncIterator, Awaitable, Generator
from contextlib import AbstractAsyncContextManager, asynccontextmanager
from typing import Any, Protocol, cast

import httpcore

Reply = tuple[int, AsyncIterator[bytes]]  # the status and the body

# Long polls must never wait for a connection. Few idle ones are kept, because each request looks at all of them.
POOL: dict[str, Any] = {"max_connections": None, "max_keepalive_connections": 20, "keepalive_expiry": 30}
FAILURES = (httpcore.NetworkError, httpcore.TimeoutException, httpcore.RemoteProtocolError, OSError)
NOT_SENT = (httpcore.ConnectError, httpcore.ConnectTimeout)


def run[T](work: Awaitable[T]) -> T:
    steps = work.__await__()
    try:
        steps.send(None)
    except StopIteration as end:
        return cast(T, end.value)
    steps.close()
    raise TypeError("the blocking client was given an asynchronous function; use AsyncClient")


def iterate[T](items: AsyncGenerator[T, None]) -> Generator[T, None, None]:
    try:
        while True:
            try:
                item = run(anext(items))
            except StopAsyncIteration:
                return
            yield item
    finally:
        run(items.aclose())


async def resolved[T](value: T | Awaitable[T]) -> T:
    """The result of a user's function, which may be asynchronous."""
    return cast(T, await value if inspect.isawaitable(value) else value)


class Transport(Protocol):
    def send(self, method: str, url: str, **rest: Any) -> AbstractAsyncContextManager[Reply]: ...
    def alone(self) -> AbstractAsyncContextManager[Any]: ...
    async def sleep(self, seconds: float) -> None: ...
    async def close(self) -> None: ...


class Blocking:
    def __init__(self, tls: ssl.SSLContext | None) -> None:
        self._tls = tls
        self._by_process: dict[int, tuple[httpcore.ConnectionPool, threading.Lock]] = {}

    def _own(self) -> tuple[httpcore.ConnectionPool, threading.Lock]:
        """A forked process must not use the connections of its parent."""
        if own := self._by_process.get(os.getpid()):
            return own
        pool = httpcore.ConnectionPool(self._tls, **POOL)
        return self._by_process.setdefault(os.getpid(), (pool, threading.Lock()))

    @asynccontextmanager
    async def send(self, method: str, url: str, **rest: Any) -> AsyncGenerator[Reply, None]:
        with self._own()[0].stream(method, url, **rest) as response:
            yield response.status, _Pieces(response.iter_stream())

    @asynccontextmanager
    async def alone(self) -> AsyncGenerator[None, None]:
        with self._own()[1]:
            yield

    async def sleep(self, seconds: float) -> None:
        time.sleep(seconds)

    async def close(self) -> None:
        self._own()[0].close()


class _Pieces:
    def __init__(self, pieces: Any) -> None:
        self._pieces = pieces

    def __aiter__(self) -> "_Pieces":
        return self

    async def __anext__(self) -> bytes:
        piece: bytes | None = next(self._pieces, None)
        if piece is None:
            raise StopAsyncIteration
        return piece


class Asyncio:
    def __init__(self, tls: ssl.SSLContext | None) -> None:
        self._tls = tls
        self._by_loop: dict[asyncio.AbstractEventLoop, tuple[httpcore.AsyncConnectionPool, asyncio.Lock]] = {}

    def _own(self) -> tuple[httpcore.AsyncConnectionPool, asyncio.Lock]:
        """A connection belongs to the event loop that opened it."""
        loop = asyncio.get_running_loop()
        if loop not in self._by_loop:
            for closed in [it for it in list(self._by_loop) if it.is_closed()]:
                self._by_loop.pop(closed, None)
            pool = httpcore.AsyncConnectionPool(self._tls, **POOL)
            self._by_loop[loop] = (pool, asyncio.Lock())
        return self._by_loop[loop]

    @asynccontextmanager
    async def send(self, method: str, url: str, **rest: Any) -> AsyncGenerator[Reply, None]:
        async with self._own()[0].stream(method, url, **rest) as response:
            yield response.status, response.aiter_stream()

    def alone(self) -> asyncio.Lock:
        return self._own()[1]

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)

    async def close(self) -> None:
        await self._own()[0].aclose()
