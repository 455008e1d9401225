"""The nodes that a client knows, its credentials, and the loop that repeats a request whose outcome is open."""

import base64
import dataclasses
import os
import random
import re
import ssl
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from contextlib import AsyncExitStack, suppress
from dataclasses import dataclass
from typing import Any
from urllib.parse import quote, urlsplit

from . import api
from ._errors import OutcomeUnknown, refusal
from ._json import decode, loads
from ._route import Request, Route, request
from ._transport import FAILURES, NOT_SENT, Transport, resolved

Token = str | Callable[[], str | Awaitable[str]]
File = str | os.PathLike[str]

PAUSE_SECONDS_MIN = 0.02
PAUSE_SECONDS_MAX = 0.5
REPLY_BYTES_MAX = 64 * 1024 * 1024
SIGN_IN = Route("POST", "/v1/sessions", has_json_body=True, is_slow=True)
# What the status of a proxy's own page means.
_CODES = {401: "UNAUTHENTICATED", 403: "NOT_AUTHORIZED", 404: "ROUTE_NOT_FOUND", 413: "TOO_LARGE", 429: "OVERLOADED"}


class LateProblem(Exception):
    """A refusal within an answer that has begun well. Its argument is the JSON."""


@dataclass
class Credentials:
    """Clients that are derived from one another share these, and so their session."""

    token: Token | None = dataclasses.field(repr=False)
    basic: str | None = dataclasses.field(repr=False)
    session: str | None = dataclasses.field(default=None, repr=False)

    @staticmethod
    def of(token: Token | None, user: str | None, password: str | None, tenant: str | None) -> "Credentials":
        if (user is None) != (password is None) or user is not None and token is not None:
            raise ValueError("give either a token, or a user and a password")
        if tenant is not None and user is None:
            raise ValueError("a tenant goes with a user and a password; a token says its tenant by itself")
        name = f"{tenant}/{user}" if tenant else user
        return Credentials(token, None if user is None else base64.b64encode(f"{name}:{password}".encode()).decode())


def urls(addresses: Sequence[str]) -> list[str]:
    found = []
    for address in (it.strip() for given in addresses for it in given.split(",")):
        parts = urlsplit(address if "://" in address else f"http://{address}")
        is_plain = parts.hostname and parts.port != 0 and not (parts.query or parts.fragment or parts.username)
        if parts.scheme not in ("http", "https") or not is_plain or re.search(r"[^!-~]", parts.netloc):
            raise ValueError("write each address like http://127.0.0.1:7400 or https://example.com/quorate")
        found.append(f"{parts.scheme}://{parts.netloc}{quote(parts.path.rstrip('/'), safe='/%')}")
    return found


def tls(
    addresses: list[str], authority: File | ssl.SSLContext | None, certificate: tuple[File, File] | None
) -> ssl.SSLContext | None:
    if (authority or certificate) and (plain := [it for it in addresses if it.startswith("http:")]):
        raise ValueError(f"{plain[0]} has no TLS, but an authority or a certificate is given; begin it with https://")
    if not any(it.startswith("https:") for it in addresses):
        return None
    context = authority if isinstance(authority, ssl.SSLContext) else ssl.create_default_context(cafile=authority)
    if certificate:
        context.load_cert_chain(*certificate)
    return context


async def whole(body: AsyncIterator[bytes]) -> bytes:
    content = bytearray()
    async for piece in body:
        content += piece
        if len(content) > REPLY_BYTES_MAX:
            raise ValueError(f"it has more than {REPLY_BYTES_MAX} bytes")
    return bytes(content)


@dataclass
class Nodes:
    addresses: list[str]
    credentials: Credentials
    tls: ssl.SSLContext | None
    transport: Transport
    call_timeout: float
    attempt_timeout: float
    connect_timeout: float
    # The index of the node that answered last. It is in a list, so that copies share it.
    preferred: list[int] = dataclasses.field(default_factory=lambda: [0])

    async def call[T](self, sent: Request, reply: type[T]) -> T:
        async def read(body: AsyncIterator[bytes], _: AsyncExitStack) -> T:
            return decode(reply, loads(await whole(body)))

        return await self.exchange(sent, read)

    async def exchange[T](
        self,
        sent: Request,
        read: Callable[[AsyncIterator[bytes], AsyncExitStack], Awaitable[T]],
        silence: float | None = None,
    ) -> T:
        """Sends the same bytes to node after node, until one answers or refuses, or the time is over.

        `read` may take the open reply from the stack. `silence` is how long it may pause once it has begun.
        """
        deadline, pause = time.monotonic() + self.call_timeout + sent.wait, PAUSE_SECONDS_MIN
        at, may_have_acted, may_sign_in = self.preferred[0], False, sent.route.path != SIGN_IN.path
        while True:
            address, session = self.addresses[at], self.credentials.session
            options = self._options(sent, await self._authorization(sent, deadline), deadline)
            try:
                async with AsyncExitStack() as stack:
                    opened = self.transport.send(sent.route.method, address + sent.target, **options)
                    status, body = await stack.enter_async_context(opened)
                    if status == 200:
                        if silence:
                            # httpcore reads this again when the body begins.
                            options["extensions"]["timeout"]["read"] = silence
                        result = await read(body, stack)
                        self.preferred[0] = at
                        return result
                    problem = _problem(status, await whole(body), address)
            except LateProblem as late:
                problem = _problem(500, late.args[0], address)
            except FAILURES as error:
                may_have_acted |= not isinstance(error, NOT_SENT)
                problem = _made(503, "UNAVAILABLE", f"{address}: {_reason(error)}")
            except (ValueError, TypeError, KeyError, AttributeError) as error:
                message = f"the answer of {address} can't be read: {error}"
                raise OutcomeUnknown("INTERNAL", message, sent.request_id) from error
            else:
                may_have_acted |= problem.code == "UNAVAILABLE"
            if problem.status == 401 and session and may_sign_in:
                may_sign_in = False
                if self.credentials.session == session:
                    self.credentials.session = None
                continue
            if problem.status not in (429, 503):
                self.preferred[0] = at
                raise _final(problem, sent, may_have_acted)
            wait = (problem.retry_after_ms or 0) / 1000 + random.uniform(pause / 2, pause)
            at, pause = (at + 1) % len(self.addresses), min(pause * 2, PAUSE_SECONDS_MAX)
            self.preferred[0] = at
            if time.monotonic() + wait >= deadline:
                message = f"gave up after {round(self.call_timeout, 1):g} s; last answer: {problem.detail}"
                raise OutcomeUnknown("UNAVAILABLE" if may_have_acted else problem.code, message, sent.request_id)
            await self.transport.sleep(wait)

    def _options(self, sent: Request, authorization: str | None, deadline: float) -> Any:
        # If a node hangs, there must be time left for another one.
        attempt = max(self.attempt_timeout, self.call_timeout / 2) if sent.route.is_slow else self.attempt_timeout
        left = max(min(attempt + sent.wait, deadline - time.monotonic()), PAUSE_SECONDS_MIN)
        headers = {"User-Agent": "quorate-python"}
        if authorization:
            headers["Authorization"] = authorization
        if sent.route.sends_events:
            headers["Accept"] = "text/event-stream"
        if sent.body:
            headers["Content-Type"] = sent.body[0]
        timeout = {"connect": min(self.connect_timeout, left), "write": left, "read": left}
        return {"headers": headers, "content": sent.body[1] if sent.body else None, "extensions": {"timeout": timeout}}

    async def _authorization(self, sent: Request, deadline: float) -> str | None:
        credentials = self.credentials
        if credentials.basic and sent.route.path == SIGN_IN.path:
            return f"Basic {credentials.basic}"
        if credentials.basic:
            return f"Bearer {credentials.session or await self._sign_in(sent, deadline)}"
        if credentials.token is None:
            return None
        token: str = await resolved(credentials.token() if callable(credentials.token) else credentials.token)
        if not re.fullmatch(r"\s*[!-~]+\s*", token):
            raise ValueError("the token must be one word of ASCII")
        return f"Bearer {token.strip()}"

    async def _sign_in(self, needed_by: Request, deadline: float) -> str:
        """Calls take turns, so each has only what is left of its own time."""
        async with self.transport.alone():
            if session := self.credentials.session:
                return session
            hurried = dataclasses.replace(self, call_timeout=min(self.call_timeout, deadline - time.monotonic()))
            if hurried.call_timeout <= 0:
                raise OutcomeUnknown("UNAVAILABLE", "no node has answered a sign-in in time", needed_by.request_id)
            try:
                opened = await hurried.call(request(SIGN_IN, {}, None, None), api.NewToken)
            except OutcomeUnknown as error:
                raise OutcomeUnknown(error.code, error.message, needed_by.request_id) from None
            self.credentials.session = opened.secret
            return opened.secret


def _final(problem: api.Problem, sent: Request, may_have_acted: bool) -> Exception:
    """A refusal says that nothing has changed, so it must not hide what an earlier attempt may have done."""
    if problem.status >= 500:
        return OutcomeUnknown(problem.code, problem.detail, sent.request_id)
    # The server checks credentials before it looks for the id. Without an id, a repeat may meet its own effect.
    # A proxy's own answer has no type.
    hides = problem.status == 401 or not problem.type or not sent.request_id and problem.status in (403, 404, 409)
    if may_have_acted and hides and not sent.route.is_read_only and sent.route.path != SIGN_IN.path:
        message = f"an attempt got no answer, and its repeat got {problem.code}: {problem.detail}"
        return OutcomeUnknown("UNAVAILABLE", message, sent.request_id)
    return refusal(problem, sent.request_id)


def _problem(status: int, body: bytes, address: str) -> api.Problem:
    with suppress(ValueError, TypeError, KeyError, AttributeError):
        problem = decode(api.Problem, loads(body))
        if problem.type.startswith("urn:quorate:"):
            return problem
    detail = f"{address} answered with status {status}, but not as Quorate does; check the address and the proxy"
    if status >= 500 or status == 408:
        return _made(503, "UNAVAILABLE", detail)
    return _made(status, _CODES.get(status, "INVALID_ARGUMENT"), detail)


def _made(status: int, code: str, detail: str) -> api.Problem:
    return decode(api.Problem, {"status": status, "code": code, "detail": detail})


def _reason(error: Exception) -> str:
    reason = str(error) or type(error).__name__
    return f"{reason}; check the host name, and give `authority`" if "CERTIFICATE_VERIFY" in reason else reason
