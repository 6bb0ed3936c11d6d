#!/usr/bin/env python3
"""Uses a shop that has every feature as clients of 0.3.0, of 0.4.0 and of today do.

  tests/released/clients.py PROGRAMS             validates responses against each document, and writes each resource back
  tests/released/clients.py PROGRAMS SHOPCTL     runs the reading commands of the last release's shopctl

It needs faketime, and the packages in tests/counterparts/requirements.txt.
"""

from __future__ import annotations

import json
import re
import sys
from dataclasses import replace
from functools import cache
from pathlib import Path
from urllib.parse import quote

sys.dont_write_bytecode = True
HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE))

from client import Client
from earlier_shopctl import run_reading_commands
from features import PRICE, add_features
from openapi import Document, Object, Say, as_list, as_object
from round_trips import write_back_all
from stored_shop import Node, serving

# The one exception: the released documents forbid negative amounts in these fields, and 0.4.0 returns some.
MAY_BE_NEGATIVE = {
    "InvoiceLineView": ["net", "tax"],
    "InvoiceTaxGroupView": ["net"],
    "InvoiceTaxView": ["amount"],
    "InvoiceView": ["net", "tax", "local_tax"],
    "LedgerEntryView": ["money"],
    "LedgerTaxGroupView": ["net", "tax"],
    "LedgerTaxView": ["amount"],
    "RefundPreview": ["adjustment"],
}
# Without `Shopnode-Version`, the document of 0.3.0 must reject each of these. That shows that the shop uses them.
LATER = """account_number available_from checkout_fields connected deduction downloads field_translations line_fields
    max_per_customer customer_required overrides_quantity_rules pickup_address price_reduction purchase_order quantity_rules
    service ships_from test_restore"""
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


def released_document(commit: str) -> Document:
    document = Document(json.loads((HERE / commit / "openapi.json").read_text()))
    money = document.resolve({"$ref": "#/components/schemas/Money"})
    signed: Object = {**money, "properties": {**as_object(money["properties"]), "amount": {"type": "integer"}}}
    for title, schema in document.resolve({"$ref": "#/components/schemas"}).items():
        fields = as_object(as_object(schema).get("properties"))
        # A page has its own copy of its items' schema.
        if title.startswith("Page_"):
            fields = as_object(as_object(as_object(fields["data"])["items"]).get("properties"))
        for name in fields.keys() & MAY_BE_NEGATIVE.get(title.removeprefix("Page_"), []):
            fields[name] = {"anyOf": [fields[name], signed]}
    return document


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
    today, rejected = shop.today, list[str]()
    versioned = today.headers | {"Shopnode-Version": "0.3"}
    v0_3 = Client(today.node, released_document("cf063a29"), versioned, lambda what: say(f"0.3.0: {what}"))
    v0_4 = Client(today.node, released_document("fd7638ad"), today.headers, lambda what: say(f"0.4.0: {what}"))
    shop.read_all(replace(v0_3, headers=today.headers, say=rejected.append))
    for name in LATER.split():
        if not any(name in reason for reason in rejected):
            say(f"no response has `{name}`, so its conversion is not tested")
    for client in (v0_3, v0_4, today):
        shop.read_all(client)
        write_back_all(client, today, shop.target_of)
    check_what_0_3_cannot_show(v0_3, today, shop.ids)


def check_what_0_3_cannot_show(v0_3: Client, today: Client, ids: dict[str, str]) -> None:
    order = f"/admin/v1/orders/{ids['orders']}"
    for street in ("", "Lindenweg 4"):
        today.ok("PATCH", f"{order}/contact", {"shipping_address": {"line1": street}}, "*")
        v0_3.ok("PATCH", f"{order}/contact", {"shipping_address": {"line1": "-", "name": "Ada King"}}, "*")
        stored = as_object(today.ok("GET", order)["shipping_address"])["line1"]
        if stored != ("-" if street else ""):
            v0_3.say(f"writing `-` over the street `{street}` stores `{stored}`")

    long: Object = {"currency": "EUR", "lines": [{"title": f"Part {number}", "quantity": 1, "unit_price": PRICE} for number in range(101)]}
    draft = f"/admin/v1/drafts/{today.ok('POST', '/admin/v1/drafts', long)['id']}"
    v0_3.ok("GET", "/admin/v1/drafts")
    if v0_3.call("PUT", draft, v0_3.ok("GET", draft)["content"], "*").status != 409:
        v0_3.say("a draft can be replaced although some of its lines are not shown")

    guest = replace(v0_3, headers=v0_3.headers | {"Authorization": ""})
    for hidden, paths in (("prices", "products?sort=price"), ("products", "products products/ring categories availability?sku=RING")):
        today.ok("PATCH", "/admin/v1/settings", {"wholesale_groups": ["trade"], "hidden_from_public": hidden}, "*")
        for path in paths.split():
            if "business customers" not in str(guest.call("GET", f"/store/v1/{path}").body.get("detail")):
                v0_3.say(f"{path} does not say that {hidden} are hidden")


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
