"""Reads, changes and writes back each resource. Only the changed value may differ afterwards."""

from __future__ import annotations

from collections.abc import Callable, Iterator

from client import Client
from openapi import Json, Object, as_list, as_object

# The value that is changed in each resource.
CHANGES = {
    "/admin/v1/articles/{blog}/{slug}": "content/title",
    "/admin/v1/audit/retention": "days",
    "/admin/v1/categories/{slug}": "title",
    "/admin/v1/clients/{id}": "api_version",
    "/admin/v1/cluster/autopilot": "max_lag",
    "/admin/v1/cluster/leader/preferred-zones": "zones",
    "/admin/v1/connections/{name}": "title",
    "/admin/v1/customers/{id}": "details/note",
    "/admin/v1/design/draft": "design/home/0/settings/title",
    "/admin/v1/drafts/{id}": "content/lines/0/quantity",
    "/admin/v1/email": "sender/name",
    "/admin/v1/guard/rules": "rules/0/rule/path",
    "/admin/v1/invoice-settings": "footer",
    "/admin/v1/orders/{id}": "details/note",
    "/admin/v1/pages/{slug}": "title",
    "/admin/v1/prices": "data/0/rules/0/price/amount",
    "/admin/v1/product-fields/{key}": "label",
    "/admin/v1/products/{id}": "variants/0/prices/0/amount",
    "/admin/v1/promotions/{name}": "promotion/title",
    "/admin/v1/return-settings": "window_days",
    "/admin/v1/settings": "offline_methods/0/days",
    "/admin/v1/shipping": "methods/0/price/amount",
    "/admin/v1/staff/settings": "refund_limit_minor",
    "/admin/v1/storefront": "announcement",
    "/admin/v1/storefront/services": "services/0/id",
    "/admin/v1/tax": "net_shipping",
    "/admin/v1/webhooks/{id}": "description",
    "/store/v1/carts/{id}": "items/1/quantity",
    "/store/v1/customers/{id}": "details/note",
}
# Their request is a file, a secret or a list of changes, or it needs a person's session.
NOT_WRITTEN_BACK = (
    "/admin/v1/files/",
    "/admin/v1/languages/",
    "/admin/v1/providers/",
    "/admin/v1/redirects",
    "/admin/v1/staff/me",
    "/store/v1/me",
)
# The new value of each field for which not any text will do.
NEW_VALUES: dict[str, Json] = {"api_version": "0.5", "zones": ["a"]}
# Some responses have the request's body in one of these fields.
WRAPPERS = ("content", "design", "promotion")
# These follow from a change.
DERIVED = {"revision", "updated_at", "subtotal", "total", "has_draft", "quote", "quantities"}
# The design's heading is translated, so its first change adds this warning.
EDITED_HEADING: Object = {
    "pointer": "/home/0/settings/title",
    "code": "outdated_translation",
    "detail": "this text has changed: review it under Content > Translations",
}


def write_back_all(client: Client, today: Client, target_of: Callable[[str], str]) -> None:
    for path, methods in client.paths().items():
        for method in ("put", "patch"):
            if method not in methods or "get" not in methods or path.startswith(NOT_WRITTEN_BACK):
                continue
            if path in CHANGES:
                write_back(client, today, method.upper(), target_of(path), CHANGES[path].split("/"))
            else:
                client.say(f"{path}: name a value to change in tests/released/round_trips.py")


def write_back(client: Client, today: Client, method: str, target: str, place: list[str]) -> None:
    expected, read = today.ok("GET", target), client.call("GET", target)
    for resource in (expected, read.body):
        change(resource, place)
    if place[0] == "design" and EDITED_HEADING not in as_list(expected["warnings"]):
        expected["warnings"] = [*as_list(expected["warnings"]), EDITED_HEADING]
    body = read.body[place[0]] if place[0] in WRAPPERS else as_request(target, read.body)
    schema = client.document.body(client.operation(method, target)["requestBody"])
    client.ok(method, target, client.writable(schema, body), read.etag)
    for difference in differences(expected, today.ok("GET", target), ""):
        client.say(f"after {method} {target}: {difference}")


def as_request(target: str, read: Object) -> Object:
    """Converts the few resources whose requests have another form than their responses."""
    if target == "/admin/v1/prices":
        return {"list": "ten", "variants": as_list(read["data"])[:1]}
    if target == "/admin/v1/guard/rules":
        return {"rules": [as_object(entry)["rule"] for entry in as_list(read["rules"])]}
    if target.startswith("/store/v1/carts/"):
        for item in map(as_object, as_list(read["items"])):
            item["fields"] = {str(field["key"]): field["value"] for field in map(as_object, as_list(item.get("fields")))}
    return read


def change(resource: Json, place: list[str]) -> None:
    for step in place[:-1]:
        resource = resource[int(step)] if isinstance(resource, list) else as_object(resource)[step]
    holder, name = as_object(resource), place[-1]
    match holder.get(name):
        case _ if name in NEW_VALUES:
            holder[name] = NEW_VALUES[name]
        case bool(flag):
            holder[name] = not flag
        case int(number):
            holder[name] = number + 2
        case str(text):
            holder[name] = f"{text}1"
        case _:
            holder[name] = "Changed"


def differences(expected: Json, found: Json, where: str) -> Iterator[str]:
    if isinstance(expected, dict) and isinstance(found, dict):
        for name in sorted((expected.keys() | found.keys()) - DERIVED):
            yield from differences(expected.get(name), found.get(name), f"{where}/{name}")
    elif isinstance(expected, list) and isinstance(found, list) and len(expected) == len(found):
        for position, pair in enumerate(zip(expected, found, strict=True)):
            yield from differences(*pair, f"{where}/{position}")
    elif expected != found:
        yield f"{where} is {found!r}, not {expected!r}"
