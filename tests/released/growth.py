"""Checks that the API grows only in ways that a released client survives.

A generated client fails on what its document forbids, and leaves out of its writes what the document lacks.
"""

from __future__ import annotations

from openapi import DEEPEST, METHODS, Document, Json, Object, Say, as_list, as_object

# The keywords with the schemas of a list's or a map's contents.
CONTAINED = ("items", "additionalProperties", "propertyNames")


def check_growth(released: Json, current: Json, say: Say) -> None:
    old, new = Document(released), Document(current)
    # Schemas are shared, and can contain themselves.
    seen: set[tuple[int, ...]] = set()

    def compare(old_schemas: list[Json], new_schemas: list[Json], where: str) -> None:
        before, after = old.forms(old_schemas), new.forms(new_schemas)
        pair = tuple(map(id, before + after))
        if not before or pair in seen:
            return
        seen.add(pair)
        if any("enum" in form for form in before):
            for value in sorted(values(after) - values(before)):
                say(f"{where}: the enum has the new value {value}; respond with an old one, and add an open field beside it")
        old_fields, new_fields = fields(before), fields(after)
        if any(form.get("additionalProperties") is False for form in before):
            for name in sorted(new_fields.keys() - old_fields.keys()):
                say(f"{where}: the closed object has the new field `{name}`; put it into an open object, or a new operation")
        for name, schemas in old_fields.items():
            compare(schemas, new_fields.get(name, []), f"{where}.{name}")
        for inner in CONTAINED:
            compare([form.get(inner) for form in before], [form.get(inner) for form in after], f"{where}[]")

    now = responses(new)
    for where, schema in responses(old).items():
        compare([schema], [now.get(where)], where)


def check_new_schemas_are_open(released: Json, current: Json, say: Say) -> None:
    """Checks that no response has a new enum or closed object, which could never grow."""
    old, new = Document(released), Document(current)
    known = closed_forms(old)
    for names, where in closed_forms(new).items():
        if names not in known:
            say(f"{where}: a new schema must be open: use `x-extensible-enum`, and no type with `deny_unknown_fields`")


def closed_forms(document: Document) -> dict[frozenset[str], str]:
    """Returns the values of each enum and the fields of each closed object in responses, with one of its places."""
    found: dict[frozenset[str], str] = {}
    seen: set[int] = set()
    waiting = list(responses(document).items())
    while waiting:
        where, schema = waiting.pop()
        for form in document.forms([schema]):
            if id(form) in seen:
                continue
            seen.add(id(form))
            if "enum" in form or form.get("additionalProperties") is False:
                found[frozenset(values([form]) | fields([form]).keys())] = where
            waiting += [(f"{where}.{name}", inner) for name, inner in as_object(form.get("properties")).items()]
            waiting += [(f"{where}[]", form.get(inner)) for inner in CONTAINED]
    return found


def check_new_fields_are_kept(released: Json, current: Json, say: Say) -> None:
    """Checks that a released write has new fields only where it merges. `PUT` replaces all, and a merge patch replaces lists."""
    old, new = Document(released), Document(current)

    def compare(old_schemas: list[Json], new_schemas: list[Json], where: str, *, is_replaced: bool) -> None:
        before, after = old.forms(old_schemas), new.forms(new_schemas)
        if not before or where.count(".") + where.count("[") > 2 * DEEPEST:
            return
        old_fields = fields(before)
        for name, schemas in fields(after).items():
            if name in old_fields:
                compare(old_fields[name], schemas, f"{where}.{name}", is_replaced=is_replaced)
            elif is_replaced:
                say(f"{where}: an older client would erase the new field `{name}`; put it into a merge patch, outside lists")
        for inner in CONTAINED:
            pair = [form.get(inner) for form in before], [form.get(inner) for form in after]
            compare(*pair, f"{where}[]", is_replaced=is_replaced or inner == "items")

    def body(document: Document, path: str, method: str) -> list[Json]:
        operation = as_object(as_object(as_object(document.root["paths"]).get(path)).get(method))
        return [document.body(operation.get("requestBody"))]

    for path in as_object(old.root["paths"]):
        for method in ("put", "patch"):
            compare(body(old, path, method), body(new, path, method), f"{method.upper()} {path}", is_replaced=method == "put")


def responses(document: Document) -> dict[str, Json]:
    return {
        f"{method.upper()} {path} {status} {media}": as_object(content).get("schema")
        for path, operations in as_object(document.root["paths"]).items()
        for method in METHODS
        for status, response in as_object(as_object(as_object(operations).get(method)).get("responses")).items()
        for media, content in as_object(document.resolve(response).get("content")).items()
    }


def values(forms: list[Object]) -> set[str]:
    return {repr(value) for form in forms for key in ("enum", "x-extensible-enum") for value in as_list(form.get(key))}


def fields(forms: list[Object]) -> dict[str, list[Json]]:
    found: dict[str, list[Json]] = {}
    for form in forms:
        for name, schema in as_object(form.get("properties")).items():
            found.setdefault(name, []).append(schema)
    return found
