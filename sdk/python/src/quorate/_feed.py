"""Reads the facts of all partitions, and goes on where a store says that it stopped."""

from __future__ import annotations

import logging
import time
from collections.abc import AsyncGenerator, Awaitable, Generator, Sequence
from contextlib import aclosing
from typing import TYPE_CHECKING, TypedDict, Unpack

from . import api
from ._errors import FeedGap, OutcomeUnknown
from ._stores import AsyncPositions, MemoryPositions, Positions
from ._transport import iterate, resolved

if TYPE_CHECKING:
    from ._client import AsyncClient

# A reader without news waits on one partition after the other, and takes this long for all of them.
ROUND_MS = 1000
# The time between two looks for added partitions.
LOOK_MS = 3000
log = logging.getLogger("quorate")


class FeedOptions(TypedDict, total=False):
    definition_key: str
    """Only the facts of this definition."""
    partitions: Sequence[int]
    """Only these partitions, for readers that share the work. Give an added partition to one of them."""
    accept_gaps: bool
    """Logs a warning and goes on instead of raising `FeedGap` if retention has removed facts that were not read."""


class AsyncFeed:
    """`Feed` for `async for`."""

    def __init__(
        self, client: AsyncClient, positions: Positions | AsyncPositions | None, **options: Unpack[FeedOptions]
    ) -> None:
        if unknown := options.keys() - FeedOptions.__annotations__.keys():
            raise TypeError(f"a feed has no option {min(unknown)}, only {', '.join(FeedOptions.__annotations__)}")
        self._client, self._options = client, options
        self._positions = MemoryPositions() if positions is None else positions
        self._partitions = options.get("partitions", ())
        # The removals that are no news. What was removed before a reader began at 0 is no gap to it.
        self._known: dict[int, int] = {}
        self._is_stopped = False

    def stop(self) -> None:
        """Ends the loop after its present page."""
        self._is_stopped = True

    def __aiter__(self) -> AsyncGenerator[api.FeedEntry, None]:
        return self._entries(follows=True)

    def drain(self) -> AsyncGenerator[api.FeedEntry, None]:
        """The facts up to the present end."""
        return self._entries(follows=False)

    async def _entries(self, follows: bool) -> AsyncGenerator[api.FeedEntry, None]:
        async with aclosing(self._pages(follows)) as pages:
            async for page in pages:
                for entry in page.entries:
                    yield entry

    async def _pages(self, follows: bool) -> AsyncGenerator[api.FeedPage, None]:
        has_more, look_at = True, 0.0
        while not self._is_stopped and (has_more or follows):
            waits, has_more = not has_more, False
            looks = not self._options.get("partitions") and time.monotonic() >= look_at
            if looks and (status := await self._outlast(self._client.get_status(), follows)):
                # A node that is behind may know fewer of them.
                self._partitions = sorted({*self._partitions, *(it.partition for it in status.partitions)})
                look_at = time.monotonic() + LOOK_MS / 1000
            for partition in self._partitions:
                after: int = await resolved(self._positions.load(partition))
                wait_ms = ROUND_MS // len(self._partitions) if waits else 0
                if not (page := await self._outlast(self._page(partition, after, wait_ms), follows)):
                    continue
                yield page
                if page.next_after > after:
                    await resolved(self._positions.save(partition, page.next_after))
                has_more |= page.truncated
                if self._is_stopped:
                    return

    async def _outlast[T](self, call: Awaitable[T], follows: bool) -> T | None:
        try:
            return await call
        except OutcomeUnknown as error:
            if not follows:
                raise
            log.warning("the feed got no answer: %s", error)
            await self._client._nodes.transport.sleep(ROUND_MS / 1000)
            return None

    async def _page(self, partition: int, after: int, wait_ms: int) -> api.FeedPage:
        definition_key = self._options.get("definition_key")
        page = await self._client.read_feed(
            partition=partition, after=after, definition_key=definition_key, wait_ms=wait_ms
        )
        if page.removed_until > max(after, self._known.setdefault(partition, after or page.removed_until)):
            message = f"partition {partition} was read up to {after}, but facts up to {page.removed_until} are removed"
            if not self._options.get("accept_gaps"):
                raise FeedGap("FEED_GAP", f"{message}; read everything again, or give accept_gaps=True")
            log.warning("the feed goes on after a gap: %s", message)
            self._known[partition] = page.removed_until
        return page


class Feed:
    """`for entry in feed` follows the feed until `stop`, and outlasts missing nodes.

    A position is saved when the loop has handled the last fact of a page. After a crash or a `break`, the facts of that
    page come again; `instance_key` and `sequence` identify them, except after a restore.
    """

    def __init__(self, inner: AsyncFeed) -> None:
        self._inner = inner

    def stop(self) -> None:
        """Ends the loop after its present page. Any thread may call it."""
        self._inner.stop()

    def __iter__(self) -> Generator[api.FeedEntry, None, None]:
        return iterate(self._inner.__aiter__())

    def drain(self) -> Generator[api.FeedEntry, None, None]:
        """The facts up to the present end."""
        return iterate(self._inner.drain())
