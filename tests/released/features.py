"""Adds to the shop that 0.4.0 stored the features that it does not use."""

from __future__ import annotations

import json
import re

from client import Client
from openapi import Object, as_list, as_object

PRICE: Object = {"amount": 100, "currency": "EUR"}
ONE_PIXEL = b"GIF89a" + bytes.fromhex("01000100800000 000000ffffff 2c000000000100010000 0202440100 3b")
RINGS: Object = {"sku": "RING", "quantity": 2, "fields": {"engraving": "Ada"}}


def add_features(client: Client) -> dict[str, str]:
    """Returns the ids of the records that have the most fields, by the name of their list."""
    client.ok("POST", "/admin/v1/cluster/upgrade/finalize")
    set_up(client)
    replace_images(client)
    address: Object = {"name": "Ada Lovelace", "line1": "Lindenweg 4", "city": "Berlin", "postal_code": "10115", "country": "DE"}
    buyer: Object = {"email": "ada@example.org", "details": {"note": "Ring twice"}}
    purchase: Object = {**buyer, "currency": "EUR", "lines": [RINGS], "checkout_fields": {"floor": "3"}}
    purchase["details"] = {"purchase_order": "PO-7"}
    pickup: Object = {"shipping_method": "pickup", "shipping_address": address, "payment": {"provider": "manual", "method": "wire"}}
    records: dict[str, Object] = {
        "/admin/v1/customers": buyer,
        "/admin/v1/drafts": {**purchase, "overrides_quantity_rules": True},
        "/store/v1/orders": {**purchase, **pickup},
        "/store/v1/carts": {"currency": "EUR", "items": [RINGS, {**RINGS, "fields": {"engraving": "Bob"}}]},
    }
    created = {path.rpartition("/")[2]: client.ok("POST", path, body) for path, body in records.items()}
    client.headers["Shopnode-Cart-Token"] = str(created["carts"]["cart_token"])
    client.ok("POST", "/admin/v1/orders/1151/adjustments", {"reason": "price_reduction", "amount": PRICE, "line": 0})
    with_fee: Object = {"lines": [{"line": 0, "quantity": 1}], "receive": {}, "refund": {"deduction": PRICE}}
    client.ok("POST", "/admin/v1/orders/1159/fulfilments", {})
    client.ok("POST", "/admin/v1/orders/1159/returns", with_fee)
    client.ok("POST", "/admin/v1/backups/test")
    client.ok("POST", "/admin/v1/groups/books/members", {"member": "one"})

    # From now on, the guest's cart has a problem.
    download = as_object(as_list(client.ok("GET", "/admin/v1/files")["data"])[0])["key"]
    details: Object = {
        "available_from": "2020-01-01T00:00:00Z",
        "ships_from": "2099-02-01",
        "max_per_customer": 20,
        "fields": {"fibre": ["silk"]},
        "field_translations": {"de": {"fibre": ["Seide"]}},
    }
    client.ok("PATCH", "/admin/v1/products/ring", {"details": details}, "*")
    client.ok("PATCH", "/admin/v1/products/ring/variants/RING", {"details": {"downloads": [download]}}, "*")
    ids = {name: str(record["id"]) for name, record in created.items()}
    return ids | {"products": "ring", "errors": "not_found", "groups": "books"}


def set_up(client: Client) -> None:
    shipping = client.ok("GET", "/admin/v1/shipping")
    methods = as_list(shipping["methods"])
    as_object(methods[0])["service"] = {"connection": "sendcloud", "code": "dhl_de:paket"}
    methods.append({"name": "pickup", "pickup_at": "DE", "pickup_address": "Lindenweg 4, Berlin", "price": PRICE})
    client.ok("PUT", "/admin/v1/shipping", shipping)

    account: Object = {"holder": "Alder & Moss", "country": "GB", "bank_code": "10-88-00", "account_number": "00012345"}
    wire: Object = {"id": "wire", "kind": "prepayment", "title": "Wire", "days": 7, "account": account}
    settings: Object = {
        "offline_methods": [wire, *as_list(client.ok("GET", "/admin/v1/settings")["offline_methods"])],
        "checkout_fields": [{"key": "floor", "label": "Floor", "type": "text"}],
        "weight_unit": "lb",
    }
    client.ok("PATCH", "/admin/v1/settings", settings, "*")
    client.ok("PUT", "/admin/v1/guard/rules", {"rules": [{"name": "scanners", "action": "log", "path": "/wp-admin"}]})
    client.ok("PUT", "/admin/v1/storefront/services", {"services": [{"kind": "google_analytics", "id": "G-ABCDEF12"}]}, "*")


def replace_images(client: Client) -> None:
    """The stored shop has no image files, and a write checks that the images it names exist."""
    url = json.loads(client.node.send("POST", "/admin/v1/images", {"Content-Type": "image/gif"}, ONE_PIXEL)[1])["url"]
    for path, name in (("categories/candles", "details"), ("storefront", "home"), ("design/draft", "design")):
        stored = json.dumps(client.ok("GET", f"/admin/v1/{path}")[name])
        value = json.loads(re.sub(r"/store/v1/images/\w+", url, stored))
        client.ok("PATCH", f"/admin/v1/{path}", value if name == "design" else {name: value}, "*")
