"""Checks that the enums and closed objects of responses have not grown. A generated client fails on what its document forbids."""

from __future__ import annotations

from openapi import METHODS, Document, Json, Object, Say, as_list, as_object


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
        for inner in ("items", "additionalProperties", "propertyNames"):
            compare([form.get(inner) for form in before], [form.get(inner) for form in after], f"{where}[]")

    now = responses(new)
    for where, schema in responses(old).items():
        compare([schema], [now.get(where)], where)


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
