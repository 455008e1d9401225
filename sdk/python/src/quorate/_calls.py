"""The four shapes of an operation, on which the generated methods stand: a reply, pages, a file and events."""

import io
import logging
from collections.abc import AsyncGenerator, AsyncIterator, Awaitable, Callable, Generator, Iterator, Mapping
from contextlib import AsyncExitStack, aclosing, suppress
from typing import Any, BinaryIO

from . import api
from ._download import events_of, read_export, read_file, replacing
from ._errors import OutcomeUnknown, Repair
from ._json import decode, loads
from ._nodes import PAUSE_SECONDS_MAX, Nodes
from ._route import Route, Upload, request
from ._transport import FAILURES, iterate, run

Arguments = Mapping[str, Any]

# The server says nothing while it packs an export.
EXPORT_SILENCE_SECONDS_MAX = 600
# The server sends something every 15 s.
EVENTS_SILENCE_SECONDS_MAX = 45
log = logging.getLogger("quorate")


class AsyncPages[T, Page]:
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


class Pages[T, Page]:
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

    async def _call[T](self, route: Route, reply: type[T], arguments: Arguments, upload: Upload | None = None) -> T:
        return await self._nodes.call(request(route, arguments, self._person, upload), reply)

    def _pages[Page](self, route: Route, reply: type[Page], items: str, arguments: Arguments) -> AsyncPages[Any, Page]:
        def fetch(cursor: str | None) -> Awaitable[Page]:
            return self._call(route, reply, {**arguments, "cursor": cursor})

        return AsyncPages(fetch, arguments["cursor"], items)

    async def _download(self, route: Route, arguments: Arguments) -> bytes:
        content = io.BytesIO()
        await self._copy(route, arguments, content)
        return content.getvalue()

    async def _save(self, route: Route, arguments: Arguments) -> None:
        with replacing(arguments["file"]) as draft:
            await self._copy(route, {name: it for name, it in arguments.items() if name != "file"}, draft)

    async def _copy(self, route: Route, arguments: Arguments, into: BinaryIO) -> None:
        sent = request(route, arguments, self._person, None)
        if route.sends_events:
            await self._nodes.exchange(sent, lambda body, _: read_export(body, into), EXPORT_SILENCE_SECONDS_MAX)
        else:
            await self._nodes.exchange(sent, lambda body, _: read_file(body, into))

    async def _events[T](self, route: Route, event: type[T], arguments: Arguments) -> AsyncGenerator[T, None]:
        """Whatever ends the stream, a node continues behind the last event, also after an outage."""

        async def keep(body: AsyncIterator[bytes], stack: AsyncExitStack) -> tuple[AsyncIterator[bytes], Any]:
            return body, stack.pop_all()

        has_begun = False
        while True:
            sent = request(route, arguments, self._person, None)
            try:
                body, stack = await self._nodes.exchange(sent, keep, EVENTS_SILENCE_SECONDS_MAX)
            except OutcomeUnknown as error:
                if not has_begun or error.repair is not Repair.REPEAT:
                    raise
                log.warning("the stream of changes got no answer: %s", error)
            else:
                has_begun = True
                with suppress(*FAILURES):
                    async with stack, aclosing(events_of(body)) as events:
                        async for _, data in events:
                            if "cursor" in (members := loads(data)):
                                arguments = {**arguments, "cursor": members["cursor"]}
                                yield decode(event, members)
            await self._nodes.transport.sleep(PAUSE_SECONDS_MAX)


class Caller:
    _inner: AsyncCaller  # the same client on the blocking transport

    def _call[T](self, route: Route, reply: type[T], arguments: Arguments, upload: Upload | None = None) -> T:
        return run(self._inner._call(route, reply, arguments, upload))

    def _pages[Page](self, route: Route, reply: type[Page], items: str, arguments: Arguments) -> Pages[Any, Page]:
        return Pages(self._inner._pages(route, reply, items, arguments))

    def _download(self, route: Route, arguments: Arguments) -> bytes:
        return run(self._inner._download(route, arguments))

    def _save(self, route: Route, arguments: Arguments) -> None:
        return run(self._inner._save(route, arguments))

    def _events[T](self, route: Route, event: type[T], arguments: Arguments) -> Generator[T, None, None]:
        return iterate(self._inner._events(route, event, arguments))
