"""Turns the arguments of an operation into the bytes of a request, once for all its attempts."""

import re
import uuid
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Any
from urllib.parse import quote

from . import api
from ._json import dumps

Upload = tuple[str, bytes]  # the media type and the content


@dataclass(frozen=True)
class Route:
    method: str
    path: str
    query: tuple[str, ...] = ()  # what stays in the query though there is a JSON body
    has_json_body: bool = False
    is_command: bool = False
    is_read_only: bool = False
    is_slow: bool = False
    sends_events: bool = False  # a file that has to be made; as events, its answer begins at once


@dataclass(frozen=True)
class Request:
    route: Route
    target: str
    body: Upload | None
    request_id: str | None
    wait: float  # seconds for which the server may wait before it answers


def request(route: Route, arguments: Mapping[str, Any], person: api.Operator | None, upload: Upload | None) -> Request:
    given = {name.removesuffix("_"): it for name, it in arguments.items() if name not in ("self", "content")}
    if person:
        _act_for(person, given)
    if isinstance(given.get("operator"), str):
        given["operator"] = api.Operator(user=given["operator"])
    if route.is_command and given.get("request_id") is None:
        given["request_id"] = str(uuid.uuid4())
    for name, it in given.items():
        if isinstance(it, datetime) and it.utcoffset() is None:
            raise ValueError(f"{name} needs a time zone")
    request_id, wait = given.get("request_id"), (given.get("wait_ms") or 0) / 1000

    target = re.sub(r"\{(\w+)\}", lambda found: _segment(found[1], given.pop(found[1])), route.path)
    given = {name: it for name, it in given.items() if it is not None}
    query = {name: given.pop(name) for name in list(given) if name in route.query or not route.has_json_body}
    pairs = [f"{name}={_text(it)}" for name, value in query.items() for it in _values(value)]
    body = ("application/json", dumps(given).encode()) if route.has_json_body else upload
    return Request(route, f"{target}?{'&'.join(pairs)}" if pairs else target, body, request_id, wait)


def _act_for(person: api.Operator, given: dict[str, Any]) -> None:
    """Names the person unless the call names one. Without groups beside it, `initiator` is only a filter."""
    if "operator" in given:
        given["operator"] = given["operator"] or person
        return
    name = "user" if "user" in given else "initiator" if "initiator" in given and "groups" in given else None
    if name and given[name] is None:
        given[name] = person.user
        if "groups" in given and given["groups"] is None:
            given["groups"] = person.groups or None


def _segment(name: str, value: object) -> str:
    # A proxy would resolve these, and so send the request to another route.
    if value in (None, "", ".", ".."):
        raise ValueError(f"{name} can't be {value!r}")
    return _text(value)


def _values(value: Any) -> list[Any]:
    return list(value) if isinstance(value, list | tuple | set | frozenset) else [value]


def _text(value: object) -> str:
    if isinstance(value, datetime):
        value = value.isoformat()
    return str(value).lower() if isinstance(value, bool) else quote(str(value), safe="")
