"""A client that knows only one OpenAPI document, as a generated one does."""

from __future__ import annotations

import json
import re
import uuid
from dataclasses import dataclass, field
from functools import cached_property

from jsonschema_rs import Draft202012Validator

from openapi import Document, Json, Object, Say, as_object
from stored_shop import Node


@dataclass(frozen=True)
class Response:
    status: int
    body: Object
    etag: str | None


@dataclass
class Client:
    node: Node
    document: Document
    headers: dict[str, str]
    say: Say
    validators: dict[str, Draft202012Validator] = field(default_factory=dict)

    def paths(self) -> dict[str, Object]:
        return {path: as_object(methods) for path, methods in as_object(self.document.root["paths"]).items()}

    @cached_property
    def routes(self) -> list[tuple[re.Pattern[str], Object]]:
        """The paths with the fewest parameters come first."""
        paths = sorted(self.paths().items(), key=lambda each: each[0].count("{"))
        return [(re.compile(re.sub(r"\{\w+\}", "[^/]+", path)), methods) for path, methods in paths]

    def operation(self, method: str, target: str) -> Object:
        path = target.partition("?")[0]
        return next(as_object(methods[method.lower()]) for pattern, methods in self.routes if pattern.fullmatch(path))

    def call(self, method: str, target: str, body: Json = None, etag: str | None = None) -> Response:
        """Sends a request, and reports what the document forbids in a JSON response."""
        headers = self.headers | ({"If-Match": etag} if etag else {})
        if method == "POST":
            headers["Idempotency-Key"] = str(uuid.uuid4())
        if body is not None:
            headers["Content-Type"] = "application/json"
        response, text = self.node.send(method, target, headers, None if body is None else json.dumps(body).encode())
        media, value = response.headers.get_content_type(), None
        if media in ("application/json", "application/problem+json"):
            value = json.loads(text)
            declared = self.document.resolve(as_object(self.operation(method, target)["responses"]).get(str(response.status)))
            schema = as_object(as_object(declared.get("content")).get(media)).get("schema")
            if schema is None:
                self.say(f"{method} {target}: the document has no response {response.status} as {media}")
            for error in self.validator(as_object(schema)).iter_errors(value):
                self.say(f"{method} {target}: /{'/'.join(map(str, error.instance_path))}: {error.message}")
        return Response(response.status, as_object(value), response.headers["ETag"])

    def ok(self, method: str, target: str, body: Json = None, etag: str | None = None) -> Object:
        response = self.call(method, target, body, etag)
        if response.status >= 300:
            self.say(f"{method} {target}: status {response.status}: {response.body.get('errors') or response.body.get('detail')}")
        return response.body

    def validator(self, schema: Object) -> Draft202012Validator:
        key = json.dumps(schema)
        if key not in self.validators:
            self.validators[key] = Draft202012Validator(schema | {"components": {"schemas": self.referenced(schema)}})
        return self.validators[key]

    def referenced(self, schema: Json) -> Object:
        """Returns the named schemas that one needs. A validator takes long to load all of them."""
        found: Object = {}
        pending = [schema]
        while pending:
            for reference, name in re.findall(r'"(#/components/schemas/([^"]+))"', json.dumps(pending.pop())):
                if name not in found:
                    found[name] = self.document.resolve({"$ref": reference})
                    pending.append(found[name])
        return found

    def writable(self, schema: Json, value: Json) -> Json:
        """Returns the part of a value that a request's schema has fields for."""
        if isinstance(value, list):
            items = next((form["items"] for form in self.document.forms([schema]) if "items" in form), None)
            return [self.writable(items, item) for item in value]
        fields = self.document.fields(schema)
        if not isinstance(value, dict) or not fields:
            return value
        known = {name: fields[name][0] for name in value if name in fields}
        return {name: self.writable(inner, value[name]) for name, inner in known.items() if not as_object(inner).get("readOnly")}
