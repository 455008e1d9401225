"""Writes the types and operations of the TypeScript library."""

import json
import re
import textwrap

from model import MARK, Api, Field, Operation, Type, camel, pascal

FOLDER = "typescript/src/generated"
PLAIN = {"text": "string", "boolean": "boolean", "integer": "number", "time": "Date", "variables": "Variables",
         "any": "Json"}
# What a request takes beyond what a reply gives.
WIDER = {"time": "Date | string", "variables": "VariablesInput", "any": "unknown"}


def emit(api: Api) -> dict[str, str]:
    files = {"types": _types(api), "shapes": _shapes(api), "operations": _operations(api)}
    return {f"{FOLDER}/{name}.ts": "\n".join([f"// {MARK}", "", *lines, ""]) for name, lines in files.items()}


def _name(field: Field) -> str:
    """The library converts names by this rule as it runs, so the rule must lead back."""
    name = re.sub(r"_([a-z])", lambda it: it[1].upper(), field.name)
    if re.sub(r"[A-Z]", lambda it: f"_{it[0].lower()}", name) != field.name:
        raise ValueError(f"the field {field.name} has no name in camel case")
    return name


def _doc(text: str, indent: str) -> list[str]:
    lines = textwrap.wrap(text.replace("*/", "*\\/"), 112 - len(indent))
    if len(lines) < 2:
        return [f"{indent}/** {it} */" for it in lines]
    return [f"{indent}/**", *(f"{indent} * {it}" for it in lines), f"{indent} */"]


def _type(of: Type, *, is_sent: bool, is_read: bool) -> str:
    if of.item:
        item = _type(of.item, is_sent=is_sent, is_read=is_read)
        return f"{'' if is_read else 'readonly '}{f'({item})' if '|' in item else item}[]"
    if of.kind == "word":
        return " | ".join([*(f"'{it}'" for it in of.words), *([] if is_sent else ["LaterWord"])])
    if not is_read and of.kind == "integer" and of.bits == 64:
        return "number | bigint"
    return (None if is_read else WIDER.get(of.kind)) or PLAIN.get(of.kind) or of.name


def _interface(name: str, doc: str, fields: tuple[Field, ...], *, is_sent: bool, is_read: bool) -> list[str]:
    if not fields:
        return ["", *_doc(doc, ""), f"export type {name} = Record<string, never>;"]
    lines = ["", *_doc(doc, ""), f"export interface {name} {{"]
    for it in fields:
        is_tag = it.name == "kind" and len(it.type.words) == 1
        type_ = _type(it.type, is_sent=is_sent or is_tag, is_read=is_read)
        null = " | null" if it.nullable and it.type.kind != "any" else ""
        lines += [*_doc(it.doc, "  "), f"  {_name(it)}{'' if it.required else '?'}: {type_}{null};"]
    return [*lines, "}"]


def _request(api: Api, operation: Operation) -> str:
    name = f"{pascal(operation.name)}Request"
    # A few replies are the request itself, and have taken its name.
    return f"{pascal(operation.name)}Fields" if name in api.records else name


def _read(api: Api) -> set[str]:
    """The records inside replies."""
    found: set[str] = set()
    waiting = ["Problem", *(name for it in api.operations for name in (it.reply, it.events) if name)]
    while waiting:
        name = waiting.pop()
        if name in api.choices:
            waiting += api.choices[name].variants.values()
        elif name not in found:
            found.add(name)
            waiting += filter(None, ((it.type.item or it.type).name for it in api.records[name].fields))
    return found


def _types(api: Api) -> list[str]:
    lines = [
        "import type { Json, Variables, VariablesInput } from '../json.js';",
        "",
        "/** A word that a later server may send. */",
        "export type LaterWord = string & {};",
    ]
    read = _read(api)
    for record in api.records.values():
        name = record.name
        lines += _interface(name, record.doc, record.fields, is_sent=name not in read, is_read=name in read)
    for choice in api.choices.values():
        lines += ["", "/** Tell them apart by `kind`. A later server may send other kinds. */"]
        lines += [f"export type {choice.name} =", "\n".join(f"  | {it}" for it in choice.variants.values()) + ";"]
    for it in api.operations:
        if it.fields:
            doc = f"The request of `{camel(it.name)}`."
            lines += _interface(_request(api, it), doc, it.fields, is_sent=True, is_read=False)
    return lines


def _shape(name: str, fields: list[Field]) -> list[str]:
    shapes: dict[str, str | None] = {}
    for it in fields:
        inner = it.type.item or it.type
        shape = "time" if inner.kind == "time" else inner.name or None
        if shapes.setdefault(it.name, shape) != shape:
            raise ValueError(f"the variants of {name} disagree about {it.name}")
    members = ", ".join(f"{field}: '{shape}'" for field, shape in shapes.items() if shape)
    return [f"  {name}: {{ {members} }},"] if members else []


def _shapes(api: Api) -> list[str]:
    lines = [
        "/** The fields that are times or records, by their names on the wire. */",
        "export const SHAPES: Record<string, Record<string, string>> = {",
    ]
    for record in api.records.values():
        lines += _shape(record.name, list(record.fields))
    for choice in api.choices.values():
        lines += _shape(choice.name, [it for name in choice.variants.values() for it in api.records[name].fields])
    for operation in api.operations:
        lines += _shape(_request(api, operation), list(operation.fields))
    return [*lines, "};"]


def _route(api: Api, of: Operation) -> str:
    names = {it.name for it in of.fields}
    # In a query string, `initiator` is a filter.
    people = ["operator", "user", *(["initiator"] if of.has_json_body else [])]
    person = next((it for it in people if it in names), None)
    route = {
        "method": of.method,
        "path": of.path,
        "request": _request(api, of),
        "reply": of.reply,
        "query": [it.name for it in of.fields if it.place == "query"] if of.has_json_body else None,
        "person": person,
        "hasGroups": person in ("user", "initiator") and "groups" in names,
        "takesPassword": of.name == "sign_in",
        "isCommand": of.is_command,
        "isReadOnly": of.is_read_only,
        "isSlow": of.is_slow,
        "sendsEvents": bool(of.downloads and of.events),
    }
    members = ", ".join(f"{name}: {json.dumps(it)}" for name, it in route.items() if it not in (None, False))
    return f"  {camel(of.name)}: {{ {members} }},".replace('"', "'")


def _method(doc: str, name: str, parameters: list[str], reply: str, call: str) -> list[str]:
    head = f"  {name}({', '.join([*parameters, 'options?: CallOptions'])}): {reply} {{"
    return ["", *_doc(doc, "  "), head, f"    return this.{call};", "  }"]


def _methods(api: Api, of: Operation) -> list[str]:
    name, reply = camel(of.name), f"api.{of.reply}"
    type_ = f"api.{_request(api, of)}" if of.fields else "Record<string, never>"
    request = f"request: {type_}{'' if any(it.required for it in of.fields) else ' = {}'}"
    arguments = f"ROUTES.{name}, request, options"
    if of.downloads:
        return _method(of.doc, name, [request], "Promise<File>", f"download({arguments})")
    if of.events:
        # The client has these by hand, because they reconnect.
        return []
    if of.lists:
        def listing(doc: str, method: str, items: Field) -> list[str]:
            item = f"api.{items.item.name}" if items.item.name else PLAIN[items.item.kind]
            call = f"list({arguments}, (page: {reply}) => page.{_name(items)})"
            return _method(doc, method, [request], f"Listing<{reply}, {item}>", call)

        if len(of.lists) == 1:
            return listing(of.doc, name, of.lists[0])
        others = {camel(f"{of.name}_{it.name}"): it for it in of.lists}
        doc = f"{of.doc} This is one page; for all, see {' and '.join(f'`{it}`' for it in others)}."
        lines = _method(doc, name, [request], f"Promise<{reply}>", f"call({arguments})")
        for other, it in others.items():
            lines += listing(f"The {it.name} of all pages of `{name}`.", other, it)
        return lines
    if of.uploads and not of.fields:
        call = f"upload(ROUTES.{name}, content, {{}}, options)"
        return _method(of.doc, name, ["content: Content"], f"Promise<{reply}>", call)
    if not of.uploads:
        return _method(of.doc, name, [request], f"Promise<{reply}>", f"call({arguments})")
    flags = " | ".join(f"'{_name(it)}'" for it in of.fields if it.place == "query" or it.type.kind == "boolean")
    parameters = ["content: Content", f"request: Pick<{type_}, {flags}> = {{}}"]
    call = f"upload(ROUTES.{name}, content, request, options)"
    return [
        *_method(of.doc, name, [request], f"Promise<{reply}>", f"call({arguments})"),
        *_method(f"`{name}` with the content of a file.", f"{name}Content", parameters, f"Promise<{reply}>", call),
    ]


def _operations(api: Api) -> list[str]:
    return [
        "import { Caller, type Content, type Route } from '../caller.js';",
        "import type { Listing } from '../listing.js';",
        "import type { CallOptions } from '../transport.js';",
        "import type * as api from './types.js';",
        "",
        "/** @internal */",
        "export const ROUTES = {",
        *(_route(api, it) for it in api.operations),
        "} satisfies Record<string, Route>;",
        "",
        "/** Every operation of the API. */",
        "export abstract class Operations extends Caller {",
        *[line for it in api.operations for line in _methods(api, it)][1:],
        "}",
    ]
