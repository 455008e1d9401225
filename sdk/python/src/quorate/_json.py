"""JSON with exact numbers, and the records of the API in it."""

import dataclasses
import functools
import json
import types
import typing
from collections.abc import Mapping, Sequence, Set
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum
from typing import Any
from uuid import UUID

from . import api


def loads(text: str | bytes) -> Any:
    """Reads JSON. A number with a fraction or an exponent becomes a `Decimal`."""
    return json.loads(text, parse_float=Decimal)


def dumps(value: object) -> str:
    """Writes JSON. Decimals keep all their digits; dates, times, durations and UUIDs become texts."""
    match value:
        case Enum():
            return dumps(value.value)
        case None | bool() | int() | float() | str():
            return json.dumps(value, ensure_ascii=False, allow_nan=False)
        case Decimal():
            if not value.is_finite():
                raise ValueError(f"JSON has no number {value}")
            return str(value)
        case date() | time():
            return f'"{value.isoformat()}"'
        case timedelta():
            return f'"{duration(value)}"'
        case UUID():
            return f'"{value}"'
        case Mapping():
            if not all(isinstance(name, str) for name in value):
                raise TypeError(f"the names in a JSON object must be texts, not {list(value)!r}")
            return "{" + ",".join(f"{dumps(name)}:{dumps(it)}" for name, it in value.items()) + "}"
        case Sequence() | Set() if not isinstance(value, bytes | bytearray | memoryview):
            return "[" + ",".join(map(dumps, value)) + "]"
    # An error may be a dataclass too. As a result, it would report work as done that has failed.
    if dataclasses.is_dataclass(value) and not isinstance(value, type | BaseException):
        members = {it.name: getattr(value, it.name) for it in dataclasses.fields(value)}
        if type(value).__module__ == api.__name__:
            members = {name.removesuffix("_"): it for name, it in members.items() if it is not None}
        return dumps(members)
    raise TypeError(f"a value of the type {type(value).__name__} has no form in JSON")


def duration(value: timedelta) -> str:
    """ISO 8601."""
    days, seconds, micros = abs(value).days, abs(value).seconds, abs(value).microseconds
    fraction = f".{micros:06}".rstrip("0") if micros else ""
    return f"{'-' if value < timedelta() else ''}P{days}DT{seconds}{fraction}S"


def decode[T](record: type[T], members: Mapping[str, Any]) -> T:
    """Members that the record does not know are left out. Those that an older server lacks are empty."""
    values = {}
    for name, hint, is_required in _fields(typing.cast(type, record)):
        value = members.get(name.removesuffix("_"))
        if value is not None:
            values[name] = _value(hint, value)
        elif is_required:
            values[name] = hint() if hint in (str, int) else None
    return record(**values)


@functools.cache
def _fields(record: type) -> list[tuple[str, Any, bool]]:
    hints, missing = typing.get_type_hints(record), dataclasses.MISSING
    fields = dataclasses.fields(record)
    return [(it.name, hints[it.name], it.default is missing and it.default_factory is missing) for it in fields]


def _value(hint: Any, value: Any) -> Any:
    if hint is datetime:
        return datetime.fromisoformat(value)
    if isinstance(hint, type) and dataclasses.is_dataclass(hint):
        return decode(hint, value)
    origin, inner = typing.get_origin(hint), typing.get_args(hint)
    if origin is list:
        return [_value(inner[0], it) for it in value]
    if origin is not types.UnionType and origin is not typing.Union:
        return value
    if api.Unknown not in inner:
        return _value(inner[0], value)
    variant = next((it for it in inner if getattr(it, "kind", "") == value["kind"]), None)
    return decode(variant, value) if variant else api.Unknown(kind=value["kind"], members=value)
