"""Writes the records, the requests and the operations of the Java client."""

import html
import re
import textwrap

from model import MARK, Api, Field, Operation, Record, Type, camel, pascal, snake

FOLDER = "java/client/src/main/java/dev/quorate/client"
COLUMNS_MAX = 120
# Words of the language, and the methods that every object or request has.
RESERVED = frozenset({
    "abstract", "assert", "boolean", "break", "byte", "case", "catch", "char", "class", "clone", "const", "continue",
    "default", "do", "double", "else", "enum", "extends", "false", "final", "finalize", "finally", "float", "for",
    "goto", "if", "implements", "import", "instanceof", "int", "interface", "long", "native", "new", "notify", "null",
    "package", "private", "protected", "public", "return", "send", "short", "static", "strictfp", "super", "switch",
    "synchronized", "this", "throw", "throws", "transient", "true", "try", "void", "volatile", "wait", "while",
})
RENAMED = {"class": "outcomeClass", "wait": "waitUpTo"}
SECRETS = ("secret", "password")
IMPORTS = (
    "java.nio.file.Path", "java.time.Duration", "java.time.Instant", "java.util.List", "java.util.Map",
    "java.util.stream.Stream",
)


def emit(api: Api) -> dict[str, str]:
    records = [line for it in api.records.values() for line in _record(api, it)]
    requests = [line for it in api.operations for line in _request(it)]
    operations = [line for it in api.operations for line in _operation(it)]
    return {
        f"{FOLDER}/Api.java": _file(
            "The data of the API. Keys are texts. A word from a list is a text too, since later servers add words.",
            "public final class Api", ["private Api() {}", *_choices(api), *records]),
        f"{FOLDER}/Requests.java": _file(
            "The requests of the API. The methods of a client create them.",
            "public final class Requests", ["private Requests() {}", *requests]),
        f"{FOLDER}/Operations.java": _file(
            "The operations of the API. Each takes what it requires, and returns a request that is not yet sent.",
            "public abstract sealed class Operations permits Quorate",
            ["Operations() {}", "", "abstract Caller caller();", *operations]),
    }


def _file(doc: str, head: str, members: list[str]) -> str:
    code = "\n".join(it for it in members if not it.lstrip().startswith(("/*", "*")))
    imports = [f"import {it};" for it in IMPORTS if re.search(rf"\b{it.rsplit('.', 1)[1]}\b", code)]
    lines = [f"// {MARK}", "package dev.quorate.client;", "", *imports, "", *_doc(doc), f"{head} {{"]
    return "\n".join([*lines, *_indent(members), "}", ""])


def _indent(lines: list[str]) -> list[str]:
    return [f"    {it}" if it else "" for it in lines]


def _doc(text: str, tags: tuple[str, ...] = ()) -> list[str]:
    """A Javadoc comment that fits at every depth of nesting."""
    def wrap(part: str, further: str) -> list[str]:
        return textwrap.wrap(part, COLUMNS_MAX - 20, subsequent_indent=further, break_on_hyphens=False)

    lines = wrap(_escape(text), "")
    if len(lines) == 1 and not tags:
        return [f"/** {lines[0]} */"]
    lines += [""] * bool(tags) + [line for it in tags for line in wrap(it, "    ")]
    return ["/**", *(f" * {it}".rstrip() for it in lines), " */"] if lines else []


def _escape(text: str) -> str:
    text = html.escape(text, quote=False).replace("*/", "*&#47;").replace("@", "&#64;").replace("\\", "&#92;")
    return re.sub(r"`([^`]+)`", r"<code>\1</code>", text)


def _call(head: str, arguments: list[str], tail: str) -> list[str]:
    line = f"{head}({', '.join(arguments)}){tail}"
    if len(line) <= COLUMNS_MAX - 12:
        return [line]
    return [f"{head}(", *(f"        {it}," for it in arguments[:-1]), f"        {arguments[-1]}){tail}"]


def _is_duration(field: Field) -> bool:
    return field.type.kind == "integer" and field.name.endswith("_ms")


def _name(field: Field) -> str:
    name = camel(field.name.removesuffix("_ms") if _is_duration(field) else field.name)
    return RENAMED.get(name, f"{name}Value") if name in RESERVED else name


def _about(field: Field) -> str:
    doc = re.sub(r",? in milliseconds", "", field.doc) if _is_duration(field) else field.doc
    if _is_duration(field) and "millisecond" not in doc and re.search(r"\d{4}|\d,\d{3}", doc):
        doc += " These numbers are milliseconds."
    words = (field.type.item or field.type).words
    return f"{doc} One of: {', '.join(words)}.".strip() if len(words) > 1 else doc


def _type(of: Type, *, boxed: bool, prefix: str) -> str:
    if of.item:
        return f"List<{_type(of.item, boxed=True, prefix=prefix)}>"
    if of.name:
        return prefix + of.name
    if of.kind == "integer":
        return (("long", "Long"), ("int", "Integer"))[of.bits == 32][boxed]
    if of.kind == "boolean":
        return "Boolean" if boxed else "boolean"
    return {"text": "String", "word": "String", "time": "Instant", "variables": "Variables", "any": "Object"}[of.kind]


def _held(field: Field) -> str:
    """The type of a member of a record."""
    return "Duration" if _is_duration(field) else _type(field.type, boxed=field.nullable, prefix="")


def _given(field: Field, prefix: str = "Api.") -> str:
    """The type of an argument."""
    if field.type.kind == "variables":
        return "Map<String, ?>"
    return "Duration" if _is_duration(field) else _type(field.type, boxed=False, prefix=prefix)


def _choices(api: Api) -> list[str]:
    lines = []
    for it in api.choices.values():
        lines += [
            "", *_doc("One of several records. Tell them apart with `instanceof`."),
            f"public sealed interface {it.name} {{", "    /** The word for this variant. */", "    String kind();", "}",
            "", *_doc("A variant that only a later server knows."),
            f"public record Unknown{it.name}(String kind) implements {it.name} {{}}",
        ]
    return lines


def _record(api: Api, record: Record) -> list[str]:
    members = []
    for it in record.fields:
        mark = "" if snake(_name(it)) == it.name else f'@Wire("{it.name}") '
        members.append(f"{mark}{_held(it)} {_name(it)}")
    tags = tuple(
        f"@param {_name(it)} {_escape(_about(it))}{' May be null.' * (it.nullable and it.type.kind != 'variables')}"
        for it in record.fields
    )
    lines, tail, body = ["", *_doc(record.doc, tags)], "", []
    for choice in api.choices.values():
        for word, name in choice.variants.items():
            if name == record.name:
                lines.append(f'@Wire("{word}")')
                tail = f" implements {choice.name}"
    if any(it.name in SECRETS for it in record.fields):
        body += ["/** Leaves the secret out of logs. */", "@Override", "public String toString() {",
                 f'    return "{record.name}[...]";', "}"]
    if record.name in api.sent:
        body += _builder(record)
    lines += _call(f"public record {record.name}", members, f"{tail} {{" if body else f"{tail} {{}}")
    return [*lines, *_indent(body), "}"] if body else lines


def _builder(record: Record) -> list[str]:
    body = [f"private {_held(it)} {_name(it)};" for it in record.fields] + ["", "private Builder() {}"]
    for it in record.fields:
        value = "Variables.of(value)" if it.type.kind == "variables" else "value"
        body += ["", *_doc(_about(it)), f"public Builder {_name(it)}({_given(it, '')} value) {{",
                 f"    this.{_name(it)} = {value};", "    return this;", "}"]
    made = _call(f"return new {record.name}", [_name(it) for it in record.fields], ";")
    body += ["", "/** Creates the record. */", f"public {record.name} build() {{", *_indent(made), "}"]
    return ["/** Begins a record in which nothing is set. */", "public static Builder builder() {",
            "    return new Builder();", "}", "", "/** Sets the members by name. */",
            "public static final class Builder {", *_indent(body), "}"]


def _required(operation: Operation) -> list[Field]:
    """Those of the path in its order, then the others."""
    in_path = [it for it in operation.fields if it.place == "path"]
    in_path.sort(key=lambda it: operation.path.index(f"{{{it.name}}}"))
    return in_path + [it for it in operation.fields if it.required and it.place != "path"]


def _operation(operation: Operation) -> list[str]:
    required, name = _required(operation), pascal(operation.name)
    tags = tuple(f"@param {_name(it)} {_escape(_about(it))}" for it in required)
    sets = [f'        .set(Request.Place.{it.place.upper()}, "{it.name}", {_name(it)})' for it in required]
    made = [f"return new Requests.{name}(caller())", *sets]
    made[-1] += ";"
    arguments = [f"{_given(it)} {_name(it)}" for it in required]
    head = _call(f"public Requests.{name} {camel(operation.name)}", arguments, " {")
    return ["", *_doc(operation.doc, tags), *head, *_indent(made), "}"]


def _traits(operation: Operation) -> list[str]:
    names = {it.name for it in operation.fields}
    by_operator = any(it.name == "operator" and it.type.name == "Operator" for it in operation.fields)
    by_user = "user" in names and not by_operator
    by_initiator = {"initiator", "groups"} <= names and not by_user and not by_operator
    traits = {
        "JSON_BODY": operation.has_json_body, "COMMAND": operation.is_command, "READ_ONLY": operation.is_read_only,
        "SLOW": operation.is_slow, "BY_OPERATOR": by_operator, "BY_USER": by_user, "BY_INITIATOR": by_initiator,
        "EXPORT": bool(operation.downloads and operation.events),
        "WITH_GROUPS": "groups" in names and (by_user or by_initiator),
    }
    return [f"Route.Trait.{name}" for name, holds in traits.items() if holds]


def _request(operation: Operation) -> list[str]:
    name, reply = pascal(operation.name), f"Api.{operation.reply}"
    several = operation.lists if len(operation.lists) > 1 else ()
    if operation.downloads:
        base, more = f"Download<{name}>", []
    elif operation.events:
        base, more = f"Subscription<{name}, Api.{operation.events}>", [f"Api.{operation.events}.class"]
    elif several:
        base, more = f"Pages<{name}, {reply}>", [f"{reply}.class", f"{reply}::nextCursor"]
    elif operation.lists:
        item = _type(operation.lists[0].item, boxed=True, prefix="Api.")
        base = f"Paged<{name}, {reply}, {item}>"
        more = [f"{reply}.class", f"{reply}::{_name(operation.lists[0])}", f"{reply}::nextCursor"]
    else:
        base, more = f"Call<{name}, {reply}>", [f"{reply}.class"]
    route = _call("private static final Route ROUTE = Route.of",
                  [f'"{operation.method}"', f'"{operation.path}"', *_traits(operation)], ";")
    body = [*route, "", f"{name}(Caller caller) {{", *_indent(_call("super", ["caller", "ROUTE", *more], ";")), "}"]
    required = _required(operation)
    for it in operation.fields:
        if it not in required:
            body += _setters(name, it)
    for it in several:
        stream = _type(it.type, boxed=True, prefix="Api.").replace("List", "Stream", 1)
        body += _method(f"The {it.name} of all pages.", f"{stream} {_name(it)}()",
                        f"pages().flatMap(page -> page.{_name(it)}().stream())")
    if operation.uploads:
        doc = f"Sends a file as the body, with one of these media types: {', '.join(operation.uploads)}."
        body += _method(doc, f"{name} content(byte[] bytes, String mediaType)", "upload(bytes, mediaType)")
    return ["", *_doc(operation.doc), f"public static final class {name}", f"        extends {base} {{",
            *_indent(body), "}"]


def _setters(request: str, field: Field) -> list[str]:
    head, doc = f"{request} {_name(field)}", _about(field)
    lines = _method(doc, f"{head}({_given(field)} value)", f'set(Place.{field.place.upper()}, "{field.name}", value)')
    if field.type.item and field.type.item.kind in ("text", "word", "record"):
        item = _type(field.type.item, boxed=True, prefix="Api.")
        lines += _method(doc, f"{head}({item}... values)", f"{_name(field)}(List.of(values))")
    elif field.type.name == "Operator":
        lines += _method(f"{doc} Without groups, those of the directory count.",
                         f"{head}(String user, String... groups)",
                         f"{_name(field)}(Api.Operator.builder().user(user).groups(List.of(groups)).build())")
    elif field.type.kind == "variables":
        lines += _method("Takes the members of a record or a bean as the variables.", f"{head}From(Object value)",
                         f"{_name(field)}(Variables.of(value))")
    return lines


def _method(doc: str, head: str, result: str) -> list[str]:
    return ["", *_doc(doc), f"public {head} {{", f"    return {result};", "}"]
