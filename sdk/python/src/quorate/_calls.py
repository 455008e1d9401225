"""The four shapes of an operation, on which the generated methods stand: a reply, pages, a file and events."""

import re
from collections.abc import AsyncGenerator, AsyncIterator, Awaitable, Callable, Generator, Iterator, Mapping
from contextlib import AsyncExitStack, aclosing, suppress
from typing import Any, Generic, TypeVar

from . import api
from ._json import decode, loads
from ._nodes import PAUSE_SECONDS_MAX, Nodes, whole
from ._route import Route, Upload, request
from ._transport import FAILURES, iterate, run

T = TypeVar("T")
Page = TypeVar("Page")
Arguments = Mapping[str, Any]

# The server reads all instances of an export before it sends the first byte.
DOWNLOAD_SILENCE_SECONDS_MAX = 600
# The server sends something every 15 s.
EVENTS_SILENCE_SECONDS_MAX = 45


class AsyncPages(Generic[T, Page]):
    """A list for `async for`. It is read page by page, and anew by each loop."""

    def __init__(self, fetch: Callable[[str | None], Awaitable[Page]], cursor: str | None, items: str) -> None:
        self._fetch, self._cursor, self._items = fetch, cursor, items

    async def page(self) -> Page:
        """Only the first reply, with its `next_cursor`."""
        return await self._fetch(self._cursor)

    async def pages(self) -> AsyncGenerator[Page, None]:
        """Each reply. One may be empty though more follow."""
        page: Any = await self.page()
        yield page
        while page.next_cursor:
            page = await self._fetch(page.next_cursor)
            yield page

    async def __aiter__(self) -> AsyncGenerator[T, None]:
        async with aclosing(self.pages()) as pages:
            async for page in pages:
                for item in getattr(page, self._items):
                    yield item

    def __bool__(self) -> bool:
        raise TypeError("only the server knows whether the list is empty; use `async for`")


class Pages(Generic[T, Page]):
    """A list for `for`. It is read page by page, and anew by each loop."""

    def __init__(self, inner: AsyncPages[T, Page]) -> None:
        self._inner = inner

    def page(self) -> Page:
        """Only the first reply, with its `next_cursor`."""
        return run(self._inner.page())

    def pages(self) -> Iterator[Page]:
        """Each reply. One may be empty though more follow."""
        return iterate(self._inner.pages())

    def __iter__(self) -> Iterator[T]:
        return iterate(self._inner.__aiter__())

    def __bool__(self) -> bool:
        """Asks the server whether the list has an item."""
        return any(True for _ in self)


class AsyncCaller:
    _nodes: Nodes
    _person: api.Operator | None

    async def _call(self, route: Route, reply: type[T], arguments: Arguments, upload: Upload | None = None) -> T:
        return await self._nodes.call(request(route, arguments, self._person, upload), reply)

    def _pages(self, route: Route, reply: type[Page], items: str, arguments: Arguments) -> AsyncPages[Any, Page]:
        def fetch(cursor: str | None) -> Awaitable[Page]:
            return self._call(route, reply, {**arguments, "cursor": cursor})

        return AsyncPages(fetch, arguments["cursor"], items)

    async def _download(self, route: Route, arguments: Arguments) -> bytes:
        sent = request(route, arguments, self._person, None)
        return await self._nodes.exchange(sent, lambda body, _: whole(body, None), DOWNLOAD_SILENCE_SECONDS_MAX)

    async def _events(self, route: Route, event: type[T], arguments: Arguments) -> AsyncGenerator[T, None]:
        """Whatever ends the stream, a node continues behind the last event."""

        async def keep(body: AsyncIterator[bytes], stack: AsyncExitStack) -> tuple[AsyncIterator[bytes], Any]:
            return body, stack.pop_all()

        while True:
            sent, rest = request(route, arguments, self._person, None), b""
            body, stack = await self._nodes.exchange(sent, keep, EVENTS_SILENCE_SECONDS_MAX)
            with suppress(*FAILURES):
                async with stack:
                    async for piece in body:
                        *blocks, rest = re.split(rb"\r?\n\r?\n", rest + piece)
                        for block in blocks:
                            data = re.findall(rb"^data: ?(.*)", block, re.MULTILINE)
                            if data and "cursor" in (members := loads(b"\n".join(data))):
                                arguments = {**arguments, "cursor": members["cursor"]}
                                yield decode(event, members)
            await self._nodes.transport.sleep(PAUSE_SECONDS_MAX)


class Caller:
    _inner: AsyncCaller  # the same client on the blocking transport

    def _call(self, route: Route, reply: type[T], arguments: Arguments, upload: Upload | None = None) -> T:
        return run(self._inner._call(route, reply, arguments, upload))

    def _pages(self, route: Route, reply: type[Page], items: str, arguments: Arguments) -> Pages[Any, Page]:
        return Pages(self._inner._pages(route, reply, items, arguments))

    def _download(self, route: Route, arguments: Arguments) -> bytes:
        return run(self._inner._download(route, arguments))

    def _events(self, route: Route, event: type[T], arguments: Arguments) -> Generator[T, None, None]:
        return iterate(self._inner._events(route, event, arguments))
