"""Reads a file or an export piece by piece. What has come only in part is never given out."""

import base64
import os
import re
import uuid
from collections.abc import AsyncGenerator, AsyncIterator, Callable, Iterator
from contextlib import aclosing, contextmanager
from pathlib import Path
from typing import BinaryIO

from ._json import loads
from ._nodes import File, LateProblem


class _Unwritten(Exception):
    """Carries an error of the disk past the loop that would take it for one of the network."""


async def events_of(body: AsyncIterator[bytes]) -> AsyncGenerator[tuple[bytes, bytes], None]:
    """The name and the data of each server-sent event."""
    rest = b""
    async for piece in body:
        *blocks, rest = re.split(rb"\r?\n\r?\n", rest + piece)
        for block in blocks:
            if data := re.findall(rb"^data: ?(.*)", block, re.MULTILINE):
                name = re.search(rb"^event: ?(\S*)", block, re.MULTILINE)
                yield name[1] if name else b"", b"\n".join(data)


async def read_file(body: AsyncIterator[bytes], into: BinaryIO) -> None:
    write = _emptied(into)
    async for piece in body:
        write(piece)


async def read_export(body: AsyncIterator[bytes], into: BinaryIO) -> None:
    write, size = _emptied(into), None
    async with aclosing(events_of(body)) as events:
        async for name, data in events:
            if name == b"problem":
                raise LateProblem(data)
            if name == b"head":
                size = int(loads(data)["size"])
            elif name == b"content":
                write(base64.b64decode(data))
    if into.tell() != size:
        raise ConnectionError("the export has ended early")


def _emptied(into: BinaryIO) -> Callable[[bytes], None]:
    """Drops what an earlier attempt has written."""

    def write(piece: bytes) -> None:
        try:
            into.write(piece)
            into.flush()
        except OSError as error:
            raise _Unwritten(error) from None

    into.seek(0)
    into.truncate()
    return write


@contextmanager
def replacing(file: File) -> Iterator[BinaryIO]:
    """A new file that takes this name only if the block ends well."""
    draft = Path(file).with_name(f".{uuid.uuid4().hex}.part")
    try:
        with draft.open("xb") as opened:
            yield opened
            os.fsync(opened.fileno())
        draft.replace(file)
    except _Unwritten as unwritten:
        raise unwritten.args[0] from None
    finally:
        draft.unlink(missing_ok=True)
