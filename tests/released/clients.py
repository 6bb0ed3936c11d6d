#!/usr/bin/env python3
"""Uses a shop that has every feature as clients of the last release and of today do.

  tests/released/clients.py PROGRAMS             validates responses against each document, and writes each resource back
  tests/released/clients.py PROGRAMS SHOPCTL     runs the reading commands of the last release's shopctl

It needs faketime, and the packages in tests/counterparts/requirements.txt.
"""

from __future__ import annotations

import json
import re
import sys
from functools import cache
from pathlib import Path
from urllib.parse import quote

sys.dont_write_bytecode = True
HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE))

from client import Client
from earlier_shopctl import run_reading_commands
from features import add_features
from openapi import Document, Json, Say, as_list, as_object
from round_trips import write_back_all
from stored_shop import LAST_RELEASE, LAST_VERSION, Node, serving

# The values of required query parameters.
QUERY = {
    "address": "203.0.113.9",
    "amount": "1000",
    "currency": "EUR",
    "email": "ada@example.org",
    "key": "erp",
    "method": "GET",
    "orders": "1161",
    "path": "/",
    "q": "ring",
    "sku": "RING",
    "value": "7",
}
OTHER_RECORDS = {
    "/admin/v1/notifications/{id}/text": "/admin/v1/notifications/{cause_seq}/text",
    "/admin/v1/orders/{id}/payment-link": "/admin/v1/orders/1157/payment-link",
}
# These need a person's session, a carrier, a worker or a restore. The tier `counterpart` compares them with today's document.
NOT_READ = re.compile(r"/me\b|/business-application$|/userinfo|/carrier-services|/pickup-points|/last-restore|/imports/|/traces/")


def tolerant(document: Json) -> Json:
    """Returns a document as a client must read it: with any field in an object, and any value in a set."""
    if isinstance(document, list):
        return [tolerant(item) for item in document]
    if not isinstance(document, dict):
        return document
    result = {name: tolerant(value) for name, value in document.items()}
    if result.get("additionalProperties") is False:
        del result["additionalProperties"]
    if isinstance(result.get("enum"), list):
        del result["enum"]
    # Without their `enum`, the variants of a union overlap.
    if "oneOf" in result:
        result["anyOf"] = result.pop("oneOf")
    return result


class Shop:
    def __init__(self, node: Node, say: Say) -> None:
        self.today = Client(node, Document(node.read("/openapi.json")), {}, lambda what: say(f"today: {what}"))
        self.ids = add_features(self.today)
        self.target_of = cache(self.fill)

    def fill(self, path: str) -> str:
        """Fills the parameters of a path from a prepared record, or else from the first one in its list."""
        listed, has_parameters, _ = path.partition("/{")
        known = self.ids.get(listed.rpartition("/")[2])
        if known or not has_parameters:
            return re.sub(r"\{\w+\}", known or "", path)
        records = as_list(self.today.ok("GET", listed.replace("/store/", "/admin/")).get("data"))
        record = as_object(records[0] if records else None)
        record |= as_object(record.get("promotion"))
        return re.sub(r"\{(\w+)\}", lambda name: quote(str(record.get(name[1]))), path)

    def read_all(self, client: Client) -> None:
        for path, methods in client.paths().items():
            operation = as_object(methods.get("get"))
            success = as_object(as_object(operation.get("responses")).get("200"))
            if "application/json" not in as_object(success.get("content")) or NOT_READ.search(path):
                continue
            parameters = client.document.parameters(operation)
            query = [f"{name}={QUERY[name]}" for (place, name), required in parameters.items() if required and place == "query"]
            if ("query", "limit") in parameters:
                query.append("limit=100")
            target = f"{self.target_of(OTHER_RECORDS.get(path, path))}?{'&'.join(query)}"
            # Two pages hold all orders and invoices.
            if cursor := client.ok("GET", target).get("next_cursor"):
                client.ok("GET", f"{target}&cursor={quote(str(cursor))}")


def use_as_each_client(shop: Shop, say: Say) -> None:
    today = shop.today
    document = Document(tolerant(json.loads((LAST_RELEASE / "openapi.json").read_text())))
    headers = today.headers | {"Shopnode-Version": LAST_VERSION}
    earlier = Client(today.node, document, headers, lambda what: say(f"{LAST_VERSION}: {what}"))
    for client in (earlier, today):
        shop.read_all(client)
        write_back_all(client, today, shop.target_of)


def main() -> int:
    broken: list[str] = []

    def say(what: str) -> None:
        broken.append(what)
        print(what[:400], flush=True)

    with serving(Path(sys.argv[1]).resolve(), HERE / "fd7638ad", say) as node:
        if node:
            shop = Shop(node, say)
            if len(sys.argv) > 2:
                run_reading_commands(Path(sys.argv[2]), node, shop.target_of, say)
            else:
                use_as_each_client(shop, say)
    print(f"broken promises: {len(broken)}" if broken else "each client works")
    return 1 if broken else 0


if __name__ == "__main__":
    sys.exit(main())
