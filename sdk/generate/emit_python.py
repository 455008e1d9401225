"""Emits the records of the Python library, and its operations for the blocking and the asynchronous client."""

import keyword
import textwrap
from collections.abc import Iterator
from dataclasses import replace

from model import MARK, Api, Field, Operation, Record, Type

WIDTH = 120
# Its files go as a form, so that their bytes reach the server as they are.
BY_HAND = {"deploy"}

RECORDS_HEAD = '''"""The records of the API. Keys are texts and times are aware. Later servers may know more words."""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import datetime
from typing import Any, Literal


@dataclass(kw_only=True)
class Unknown:
    """A variant that this version of the library does not know."""

    kind: str
    members: dict[str, Any]
'''

OPERATIONS_HEAD = '''"""Every operation of the API, for both clients."""

from __future__ import annotations

from collections.abc import AsyncGenerator, Generator, Mapping, Sequence
from datetime import datetime
from typing import Any, Literal

from . import api
from ._calls import AsyncCaller, AsyncPages, Caller, Pages
from ._nodes import File
from ._route import Route
'''


def emit(api: Api) -> dict[str, str]:
    operations = [it for it in api.operations if it.name not in BY_HAND]
    records = [line for record in api.records.values() for line in _record(record, api)]
    for choice in api.choices.values():
        variants = [*dict.fromkeys(choice.variants.values()), "Unknown"]
        records += ["", "", f"{choice.name} = (", *_wrapped(" | ".join(variants), 1), ")"]
    routes = [line for operation in operations for line in _route(operation)]
    for prefix in ("", "Async"):
        routes += ["", "", f"class {prefix}Operations({prefix}Caller):"]
        routes += [line for operation in operations for line in _methods(operation, prefix)][1:]
    return {
        "python/src/quorate/api.py": f"# {MARK}\n{RECORDS_HEAD}" + "\n".join(records) + "\n",
        "python/src/quorate/_operations.py": f"# {MARK}\n{OPERATIONS_HEAD}\n" + "\n".join(routes) + "\n",
    }


def _name(of: Field) -> str:
    return f"{of.name}_" if keyword.iskeyword(of.name) else of.name


def _wrapped(text: str, depth: int) -> list[str]:
    indent = "    " * depth
    return textwrap.wrap(text, WIDTH - 4, initial_indent=indent, subsequent_indent=indent, break_on_hyphens=False)


def _doc(text: str, depth: int, fields: tuple[Field, ...] = ()) -> list[str]:
    def escaped(text: str) -> str:
        return text.replace("\\", "\\\\").replace('"""', "'''").removesuffix('"') + ('" ' if text[-1:] == '"' else "")

    lines = _wrapped('"""' + escaped(text), depth)
    if described := [it for it in fields if it.doc]:
        lines.append("")
        lines += [line for it in described for line in _wrapped(f":param {_name(it)}: {escaped(it.doc)}", depth)]
    if len(lines) > 1:
        return [*lines, "    " * depth + '"""']
    return [lines[0] + (' """' if text[-1:] == '"' else '"""')] if text else []


def _type(of: Type, is_argument: bool, module: str = "") -> str:
    if of.item:
        return f"{'Sequence' if is_argument else 'list'}[{_type(of.item, is_argument, module)}]"
    if of.kind == "word" and is_argument:
        return "Literal[" + ", ".join(f'"{word}"' for word in of.words) + "]"
    if of.kind == "variables":
        return "Mapping[str, Any]" if is_argument else "dict[str, Any]"
    if of.name == "Operator" and is_argument:
        return f"{module}Operator | str"
    plain = {"text": "str", "word": "str", "time": "datetime", "integer": "int", "boolean": "bool", "any": "Any"}
    return plain.get(of.kind, module + of.name)


def _record(record: Record, api: Api) -> Iterator[str]:
    is_variant = any(record.name in choice.variants.values() for choice in api.choices.values())
    yield from ("", "", "@dataclass(kw_only=True)", f"class {record.name}:")
    yield from _doc(record.doc or f"The record {record.name}.", 1)
    if record.fields:
        yield ""
    for it in record.fields:
        if is_variant and it.name == "kind":
            yield f'    kind: Literal["{it.type.words[0]}"] = "{it.type.words[0]}"'
            continue
        yield f"    {_name(it)}: {_member(it)}"
        words = f" One of: {', '.join(it.type.words)}." if it.type.words else ""
        yield from _doc((it.doc + words).strip(), 1)


def _member(of: Field) -> str:
    type_, kind = _type(of.type, False), of.type.kind
    if kind == "any":
        return "Any = None"
    if not of.nullable:
        if kind in ("list", "variables"):
            return f"{type_} = field(default_factory={'list' if kind == 'list' else 'dict'})"
        if of.required and kind != "boolean":
            return type_
        if zero := {"text": '""', "integer": "0", "boolean": "False"}.get(kind):
            return f"{type_} = {zero}"
    return f"{type_} | None = None"


def _route(of: Operation) -> Iterator[str]:
    yield f"_{of.name.upper()} = Route("
    yield f'    "{of.method}", "{of.path}",'
    if of.has_json_body and (query := [f'"{it.name}",' for it in of.fields if it.place == "query"]):
        yield f"    query=({' '.join(query)}),"
    flags = {
        "has_json_body": of.has_json_body,
        "is_command": of.is_command,
        "is_read_only": of.is_read_only,
        "is_slow": of.is_slow,
        "sends_events": bool(of.downloads and of.events),
    }
    if any(flags.values()):
        yield "    " + " ".join(f"{flag}=True," for flag, holds in flags.items() if holds)
    yield ")"


def _methods(of: Operation, prefix: str) -> Iterator[str]:
    """Each method hands its arguments on as `locals()`."""
    route, reply = f"_{of.name.upper()}", f"api.{of.reply}"
    define, wait = ("async def", "await ") if prefix else ("def", "")
    is_one_list = len(of.lists) == 1 and of.name.startswith("list_")
    for it in of.lists:
        name, item = of.name if is_one_list else f"{of.name}_{it.name}", _type(it.item, False, "api.")
        call = f'self._pages({route}, {reply}, "{it.name}", locals())'
        listing = of if is_one_list else replace(of, doc=f"The {it.name} of all pages of `{of.name}`.")
        yield from _method(listing, f"def {name}", f"{prefix}Pages[{item}, {reply}]", call)
    if is_one_list:
        return
    if of.lists:
        others = " and ".join(f"`{of.name}_{it.name}`" for it in of.lists)
        of = replace(of, doc=f"{of.doc} This is one page; for all, see {others}.")
    if of.downloads:
        yield from _method(of, f"{define} {of.name}", "bytes", f"{wait}self._download({route}, locals())")
        saving = replace(of, doc=f"`{of.name}` into a file, piece by piece. The file is replaced only by a whole one.")
        call = f"{wait}self._save({route}, locals())"
        yield from _method(saving, f"{define} {of.name}_to", "None", call, ("file: File",))
    elif of.events:
        returns = f"AsyncGenerator[api.{of.events}, None]" if prefix else f"Generator[api.{of.events}, None, None]"
        yield from _method(of, f"def {of.name}", returns, f"self._events({route}, api.{of.events}, locals())")
    elif of.uploads and not of.has_json_body:
        call = f'{wait}self._call({route}, {reply}, locals(), ("{of.uploads[0]}", content))'
        yield from _method(of, f"{define} {of.name}", reply, call, ("content: bytes",))
    else:
        yield from _method(of, f"{define} {of.name}", reply, f"{wait}self._call({route}, {reply}, locals())")


def _method(of: Operation, head: str, returns: str, call: str, first: tuple[str, ...] = ()) -> Iterator[str]:
    """Only what the path has, or the one thing that is required, is positional, so that no two can be swapped."""
    required = [it for it in of.fields if it.required]
    in_path = sorted((it for it in required if it.place == "path"), key=lambda it: of.path.index(f"{{{it.name}}}"))
    positional = in_path or (required if len(required) == 1 else [])
    named = [it for it in (*required, *(it for it in of.fields if not it.required)) if it not in positional]
    yield from ("", f"    {head}(")
    for parameter in ("self", *first, *map(_parameter, positional), *(["*"] if named else []), *map(_parameter, named)):
        yield from _wrapped(parameter + ",", 2)
    yield f"    ) -> {returns}:"
    yield from _doc(of.doc, 2, of.fields)
    yield from _wrapped(f"return {call}", 2)


def _parameter(of: Field) -> str:
    return f"{_name(of)}: {_type(of.type, True, 'api.')}{'' if of.required else ' | None = None'}"
