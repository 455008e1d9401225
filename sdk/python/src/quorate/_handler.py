"""Answers the calls of the engine: checks their signatures, and runs a function once for each key and phase."""

import asyncio
import base64
import binascii
import hmac
import inspect
import logging
import os
import re
import socket
import threading
import time
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from http import HTTPStatus
from socketserver import ThreadingMixIn
from typing import Any, Literal, NamedTuple, Self
from wsgiref.simple_server import WSGIRequestHandler, WSGIServer

from ._events import Answer, Event, Lookup
from ._json import dumps, loads
from ._stores import MemoryStore, Store
from ._transport import resolved
from ._worker import BusinessError

Function = Callable[[Event], Answer | None | Awaitable[Answer | None]]
OptionsFunction = Callable[[Lookup], Mapping[str, str] | Awaitable[Mapping[str, str]]]

BODY_BYTES_MAX = 16 * 1024 * 1024
KEY_CHARACTERS_MAX = 200
THREADS_MAX = 32
log = logging.getLogger("quorate")


class Response(NamedTuple):
    """Send the body as `application/json`."""

    status: int
    body: bytes


class _Unbooked(Exception):
    """Carries an answer out of a transaction that must be rolled back."""


class Handler:
    """Serve `wsgi` or `asgi`, call `handle` from your framework's view, or use `serve`.

    The function may be `async`; then its store's connections must work across threads. A repeat gets the first answer,
    also if both come at once. After a cancel, every try with its key is refused.

    :param secret: The endpoint's secret, or several while you change it. `False` checks no signature.
    :param options: Gives the labels of a `lookup` field by value. Nothing of it is stored.
    :param store: In memory by default. With a `SqlStore`, the booking and the answer are one transaction.
    :param tolerance: Seconds by which the time of a signature may differ from this machine's.
    """

    def __init__(
        self,
        function: Function | None = None,
        *,
        secret: str | Sequence[str] | Literal[False] | None,
        options: OptionsFunction | None = None,
        store: Store | None = None,
        tolerance: float = 300,
    ) -> None:
        self._secrets = [secret] if isinstance(secret, str) else list(secret or ())
        self._keys = [_key(it) for it in self._secrets]
        # `None` is what a missing variable of the environment gives, so it must not turn the check off.
        if secret is not False and not (self._keys and all(self._keys)):
            raise ValueError("the secret is empty; give that of the endpoint, or secret=False to take unsigned calls")
        if function is None and options is None:
            raise TypeError("a handler needs a function for events, or options")
        self._function, self._options, self._tolerance = function, options, tolerance
        self._store = MemoryStore() if store is None else store
        # These threads wait for the event loop, so they must not be those that the loop waits for.
        self._threads = ThreadPoolExecutor(THREADS_MAX, "quorate-handler")
        self.asgi = _Asgi(self)

    def handle(self, headers: Mapping[str, str], body: bytes) -> Response:
        """Answers a POST. The body must be the bytes as they came."""
        return self._handle(headers, body, None)

    async def handle_async(self, headers: Mapping[str, str], body: bytes) -> Response:
        """`handle` without blocking the event loop."""
        loop = asyncio.get_running_loop()
        return await loop.run_in_executor(self._threads, self._handle, headers, body, loop)

    def answer(self, data: Mapping[str, Any]) -> Answer:
        """Answers the data of an event without HTTP, such as the variable `event` of a job."""
        return self._answer(data, None)

    def serve(self, port: int = 0, host: str = "127.0.0.1") -> "HandlerServer":
        """Listens in the background, without TLS. Port 0 takes a free one."""
        return HandlerServer(self, host, port)

    def wsgi(self, environ: dict[str, Any], start_response: Callable[..., object]) -> Iterable[bytes]:
        length = environ.get("CONTENT_LENGTH") or ("" if environ.get("wsgi.input_terminated") else "0")
        if environ["REQUEST_METHOD"] != "POST":
            response = _refuse(405, "a handler takes POST")
        elif not re.fullmatch(r"[0-9]{0,18}", length):
            response = _refuse(400, "Content-Length is no number")
        elif length and int(length) > BODY_BYTES_MAX:
            response = _TOO_LARGE
        else:
            headers = {name[5:].replace("_", "-"): it for name, it in environ.items() if name.startswith("HTTP_")}
            response = self.handle(headers, environ["wsgi.input"].read(int(length or BODY_BYTES_MAX + 1)))
        start_response(f"{response.status} {HTTPStatus(response.status).phrase}", _headers(response))
        return [response.body]

    def _handle(self, headers: Mapping[str, str], body: bytes, loop: asyncio.AbstractEventLoop | None) -> Response:
        named = {name.lower(): value for name, value in headers.items()}
        if len(body) > BODY_BYTES_MAX:
            return _TOO_LARGE
        if self._keys and not self._is_signed(named, body):
            return _refuse(401, "the signature is missing, wrong or too old")
        try:
            whole = {"type": named.get("ce-type"), "data": loads(body)} if "ce-specversion" in named else loads(body)
            data = whole["data"]
            if data == {"test": True}:
                return Response(200, b"{}")
            lookup = _lookup(data) if whole.get("type") == "quorate.options.list" else None
            if not lookup:
                _check(data)
        except (ValueError, TypeError, KeyError, RecursionError):
            return _refuse(400, "the body is no event of Quorate")
        if lookup:
            return self._list(lookup, loop)
        try:
            return Response(200, dumps(self._answer(data, loop).members).encode())
        except Exception:
            log.exception("the handler failed at %s %s", data["phase"], data["event_key"])
            return _refuse(500, "the handler failed; see its log")

    def _list(self, lookup: Lookup, loop: asyncio.AbstractEventLoop | None) -> Response:
        if self._options is None:
            return _refuse(501, "the handler lists no options; give it `options`")
        try:
            labels = _awaited(self._options(lookup), loop)
            options = [{"value": value, "label": label} for value, label in labels.items()]
            return Response(200, dumps({"options": options}).encode())
        except Exception:
            log.exception("the handler failed to list the options of %s", lookup.field)
            return _refuse(500, "the handler failed; see its log")

    def _is_signed(self, headers: Mapping[str, str], body: bytes) -> bool:
        sent = headers.get("webhook-timestamp", "")
        if not re.fullmatch(r"[0-9]{1,12}", sent) or abs(time.time() - int(sent)) > self._tolerance:
            return False
        signed = f"{headers.get('webhook-id', '')}.{sent}.".encode(errors="replace") + body
        wanted = [b"v1," + base64.b64encode(hmac.digest(key, signed, "sha256")) for key in self._keys]
        given = headers.get("webhook-signature", "").encode(errors="replace").split()
        return any(hmac.compare_digest(one, other) for one in wanted for other in given)

    def _answer(self, data: Mapping[str, Any], loop: asyncio.AbstractEventLoop | None) -> Answer:
        _check(data)
        key, phase = data["event_key"], data["phase"]

        def once(make: Callable[[Mapping[str, Any], Any], Answer]) -> Answer:
            def work(text: str | None, transaction: Any) -> str:
                answers = loads(text or "{}")
                if phase in ("try", "call") and "cancel" in answers:
                    raise _Unbooked(_CANCELLED[phase], False)
                if phase not in answers:
                    # A try that comes after its confirm must not reserve again.
                    is_late = phase == "try" and "confirm" in answers
                    answers[phase] = {} if is_late else make(answers, transaction).members
                return dumps(answers)

            return Answer(loads(self._store.update(key, work))[phase])

        def book(answers: Mapping[str, Any], transaction: Any) -> Answer:
            was_tried = any(it in answers and "error" not in answers[it] for it in ("try", "call"))
            answer = self._call(Event(data, transaction, was_tried), loop)
            if phase == "try" and "alertMessage" in answer.members and not answer.members.get("weakBlock"):
                raise _Unbooked(answer, False)
            if phase == "call" and "error" in answer.members:
                raise _Unbooked(answer, True)
            return answer

        try:
            return once(book)
        except _Unbooked as unbooked:
            answer: Answer = unbooked.args[0]
            is_remembered = unbooked.args[1]
        with suppress(_Unbooked):
            return once(lambda *_: answer) if is_remembered else answer
        return answer

    def _call(self, event: Event, loop: asyncio.AbstractEventLoop | None) -> Answer:
        if self._function is None:
            raise TypeError("the handler only lists options; give it a function for events")
        try:
            answer = _awaited(self._function(event), loop)
        except BusinessError as error:
            if event.phase != "call":
                raise
            return Answer.error(error.code, error.message, error.variables)
        # A function that returns False, or a text, has not said "allow".
        if answer is not None and not isinstance(answer, Answer):
            raise TypeError(f"a handler's function returns an Answer or None, not {type(answer).__name__}")
        answer = answer or Answer.allow()
        # The engine would not take it, but it would be stored with its booking and be given to every repeat.
        is_resolver = event.phase == "call" and event.name == "resolver.call"
        members = _RESOLVER_MEMBERS if is_resolver else _MEMBERS.get(event.phase)
        if members and (wrong := answer.members.keys() - members):
            raise TypeError(f"the answer to this {event.phase} can't have {min(wrong)}; look at event.phase and .name")
        return answer


class _Asgi:
    """An object, because servers and routers take a bound method for something else than an application."""

    def __init__(self, handler: Handler) -> None:
        self._handler = handler

    async def __call__(self, scope: Mapping[str, Any], receive: Callable[[], Any], send: Callable[[Any], Any]) -> None:
        while scope["type"] == "lifespan":
            stage = (await receive())["type"]
            await send({"type": f"{stage}.complete"})
            if stage == "lifespan.shutdown":
                return
        if scope["type"] != "http":
            raise ValueError(f"a handler serves HTTP, not {scope['type']}")
        body, has_more = bytearray(), scope["method"] == "POST"
        while has_more and len(body) <= BODY_BYTES_MAX:
            message = await receive()
            if message["type"] == "http.disconnect":
                return
            body += message.get("body", b"")
            has_more = message.get("more_body", False)
        if scope["method"] == "POST":
            headers = {name.decode("latin-1"): value.decode("latin-1") for name, value in scope["headers"]}
            response = await self._handler.handle_async(headers, bytes(body))
        else:
            response = _refuse(405, "a handler takes POST")
        encoded = [(name.encode(), value.encode()) for name, value in _headers(response)]
        await send({"type": "http.response.start", "status": response.status, "headers": encoded})
        await send({"type": "http.response.body", "body": response.body})


class _Server(ThreadingMixIn, WSGIServer):
    request_queue_size = socket.SOMAXCONN
    allow_reuse_address = os.name == "posix"
    daemon_threads = True


class _Quiet(WSGIRequestHandler):
    timeout = 60

    def log_message(self, format: str, *args: Any) -> None:
        log.debug(format, *args)


class HandlerServer:
    """A handler that listens at `url` until `close`, or until the end of a `with`."""

    def __init__(self, handler: Handler, host: str, port: int) -> None:
        self._server = _Server((host, port), _Quiet)
        self._server.set_app(handler.wsgi)
        self.url = f"http://{host}:{self._server.server_port}/"
        self._thread = threading.Thread(target=self._server.serve_forever, args=[0.1], daemon=True)
        self._thread.start()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def wait(self) -> None:
        """Blocks until another thread calls `close`."""
        self._thread.join()

    def close(self) -> None:
        self._server.shutdown()
        self._server.server_close()


def _key(secret: str) -> bytes:
    secret = secret.removesuffix("\n").removesuffix("\r")
    if secret.startswith("whsec_"):
        with suppress(binascii.Error, ValueError):
            return base64.b64decode(secret.removeprefix("whsec_"), validate=True)
    return secret.encode()


def _awaited(result: object, loop: asyncio.AbstractEventLoop | None) -> Any:
    if not inspect.isawaitable(result):
        return result
    waiting: Any = resolved(result)
    return asyncio.run_coroutine_threadsafe(waiting, loop).result() if loop else asyncio.run(waiting)


def _lookup(data: Mapping[str, Any]) -> Lookup:
    return Lookup(data["definition_key"], data["field"], data.get("user"), data.get("text") or "", data.get("values"))


def _check(data: Mapping[str, Any]) -> None:
    key, phase = data["event_key"], data["phase"]
    if not (isinstance(key, str) and 0 < len(key) <= KEY_CHARACTERS_MAX and isinstance(phase, str)):
        raise ValueError("an event needs the texts event_key and phase")


def _refuse(status: int, detail: str) -> Response:
    return Response(status, dumps({"detail": detail}).encode())


def _headers(response: Response) -> list[tuple[str, str]]:
    allowed = [("allow", "POST")] if response.status == 405 else []
    return [("content-type", "application/json"), ("content-length", str(len(response.body))), *allowed]


_TOO_LARGE = _refuse(413, f"an event has at most {BODY_BYTES_MAX} bytes")
_MEMBERS = {"try": {"alertMessage", "weakBlock"}, "call": {"outcome", "variables", "error"}}
_RESOLVER_MEMBERS = {"participants", "error"}
_CANCELLED = {"try": Answer.block("This try was cancelled."), "call": Answer.error("CANCELLED", "It was cancelled.")}
