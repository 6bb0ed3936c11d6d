"""Checks that requests grow only in ways that the last release's clients survive.

A generated client leaves out of its writes what its document lacks.
"""

from __future__ import annotations

from openapi import DEEPEST, Document, Json, Object, Say, as_object

# The keywords with the schemas of a list's or a map's contents.
CONTAINED = ("items", "additionalProperties", "propertyNames")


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


def fields(forms: list[Object]) -> dict[str, list[Json]]:
    found: dict[str, list[Json]] = {}
    for form in forms:
        for name, schema in as_object(form.get("properties")).items():
            found.setdefault(name, []).append(schema)
    return found
