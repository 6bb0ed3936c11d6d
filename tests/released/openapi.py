"""Compares the documented API of a released program with the current one."""

from __future__ import annotations

from collections.abc import Callable

Json = dict[str, "Json"] | list["Json"] | str | int | float | bool | None
Object = dict[str, Json]
Say = Callable[[str], None]

METHODS = ("get", "post", "put", "patch", "delete")
COMBINATIONS = ("allOf", "oneOf", "anyOf")
# The deepest level that is compared, because schemas can contain themselves.
DEEPEST = 6


def as_object(value: Json) -> Object:
    """Returns the value if it is an object, else an empty object."""
    return value if isinstance(value, dict) else {}


def as_list(value: Json) -> list[Json]:
    return value if isinstance(value, list) else []


class Document:
    """An OpenAPI document whose references are followed."""

    def __init__(self, root: Json) -> None:
        self.root = as_object(root)

    def resolve(self, value: Json) -> Object:
        node = as_object(value)
        while isinstance(reference := node.get("$ref"), str):
            found: Json = self.root
            for part in reference.removeprefix("#/").split("/"):
                found = as_object(found)[part.replace("~1", "/").replace("~0", "~")]
            node = as_object(found)
        return node

    def fields(self, schema: Json) -> dict[str, tuple[Json, bool]]:
        """Returns each field of an object, and whether it is required."""
        node = self.resolve(schema)
        found: dict[str, tuple[Json, bool]] = {}
        for combined in COMBINATIONS:
            for part in as_list(node.get(combined)):
                found.update(self.fields(part))
        required = as_list(node.get("required"))
        for name, field in as_object(node.get("properties")).items():
            found[name] = (field, name in required)
        return found

    def forms(self, schemas: list[Json]) -> list[Object]:
        """Returns the schemas, and all that they combine."""
        nodes = [node for node in map(self.resolve, schemas) if node]
        parts = [part for node in nodes for combined in COMBINATIONS for part in as_list(node.get(combined))]
        return nodes + (self.forms(parts) if parts else [])

    def body(self, holder: Json) -> Json:
        """Returns the schema of a request's or an answer's body."""
        for kind in as_object(self.resolve(holder).get("content")).values():
            if schema := as_object(kind).get("schema"):
                return schema
        return None

    def parameters(self, operation: Object) -> dict[tuple[str, str], bool]:
        """Returns each parameter's place and name, and whether it is required."""
        found = map(self.resolve, as_list(operation.get("parameters")))
        return {(str(each["in"]), str(each["name"])): each.get("required") is True for each in found}


class Comparison:
    def __init__(self, old: Json, new: Json, say: Say) -> None:
        self.old, self.new, self.say = Document(old), Document(new), say

    def run(self) -> None:
        paths = as_object(self.new.root.get("paths"))
        for path, methods in as_object(self.old.root["paths"]).items():
            for method, operation in as_object(methods).items():
                if method not in METHODS:
                    continue
                where = f"{method.upper()} {path}"
                if now := as_object(as_object(paths.get(path)).get(method)):
                    self.operation(as_object(operation), now, where)
                else:
                    self.say(f"{where} is gone")

    def operation(self, old: Object, new: Object, where: str) -> None:
        before, after = self.old.parameters(old), self.new.parameters(new)
        for place, name in before.keys() - after.keys():
            self.say(f"{where}: {place} parameter `{name}` is gone")
        for (place, name), required in after.items():
            if required and not before.get((place, name)):
                self.say(f"{where}: {place} parameter `{name}` is newly required")
        self.request(self.old.body(old.get("requestBody")), self.new.body(new.get("requestBody")), where)
        answers = as_object(new["responses"])
        for status, answer in as_object(old["responses"]).items():
            if not status.startswith("2"):
                continue
            if status in answers:
                self.answer(self.old.body(answer), self.new.body(answers[status]), where)
            else:
                self.say(f"{where}: no answer {status} any more")

    def answer(self, old: Json, new: Json, where: str, depth: int = 0) -> None:
        """Checks that an answer still has every field that clients read."""
        if depth > DEEPEST or old is None or new is None:
            return
        after = self.new.fields(new)
        for name, (schema, _) in self.old.fields(old).items():
            if name in after:
                self.answer(schema, after[name][0], f"{where}.{name}", depth + 1)
            else:
                self.say(f"{where}: answers have no `{name}` any more")
        items = self.old.resolve(old).get("items"), self.new.resolve(new).get("items")
        self.answer(*items, f"{where}[]", depth + 1)

    def request(self, old: Json, new: Json, where: str, depth: int = 0) -> None:
        """Checks that the node still accepts every request that clients send."""
        if depth > DEEPEST or old is None or new is None:
            return
        before, after = self.old.fields(old), self.new.fields(new)
        for name, (schema, _) in before.items():
            if name in after:
                self.request(schema, after[name][0], f"{where}.{name}", depth + 1)
            else:
                self.say(f"{where}: `{name}` is no longer taken")
        for name, (_, required) in after.items():
            if required and not (name in before and before[name][1]):
                self.say(f"{where}: `{name}` is newly required")
        was, now = self.old.resolve(old), self.new.resolve(new)
        if "enum" in now:
            for value in as_list(was.get("enum")):
                if value not in as_list(now["enum"]):
                    self.say(f"{where}: value {value!r} is no longer taken")
        self.request(was.get("items"), now.get("items"), f"{where}[]", depth + 1)
