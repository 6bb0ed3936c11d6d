"""The bulk writes. Each does the same job in both shops."""

import itertools
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from . import files
from .reads import DOCUMENT, resolved
from .shop import ADDRESS, FilledShop

#: An operation is a bulk write if it starts a job, or takes a list of at least this length.
LONG_LIST = 100
#: The bulk writes that are not measured, and why.
LEFT_OUT = {
    "they take a list of settings or positions": ["patch_settings", "create_webhook", "commit_offsets"],
    "they hand one message to a provider": ["capture_payment", "refund_payment", "void_payment", "request_new_email_code", "request_sign_in_code"],
    "they need another server": ["copy_images", "buy_labels"],
    "the rows `alongside`, `growth` and `read-model` measure them": ["create_backup", "compact_node", "rebuild_read_model"],
    "they read a backup, not the shop": ["test_restore", "verify_backup"],
}
#: Gives each turn values that no earlier one had.
TURNS = itertools.count(1)
Action = Callable[[], object]


@dataclass
class Write:
    name: str
    #: The ids of the operations for which it stands.
    operations: tuple[str, ...]
    #: Prepares one turn, and returns the part that is timed.
    prepare: Callable[[FilledShop, int], Action]
    #: The job itself is larger in the large shop, by this factor.
    larger: int


WRITES: list[Write] = []


def write(name: str, *operations: str, larger: int = 1) -> Callable[[Callable[[FilledShop, int], Action]], None]:
    return lambda prepare: WRITES.append(Write(name, operations, prepare, larger))


def bulk_operations() -> Iterator[str]:
    for methods in DOCUMENT["paths"].values():
        for operation in (operation for method, operation in methods.items() if method != "get"):
            bodies = [resolved(body.get("schema", {})) for body in operation.get("requestBody", {}).get("content", {}).values()]
            fields = [resolved(field) for body in bodies for field in body.get("properties", {}).values()]
            if "202" in operation["responses"] or any(field.get("maxItems", 0) >= LONG_LIST for field in fields):
                yield operation["operationId"]


def forgotten() -> set[str]:
    """Returns the bulk writes of the API that are neither measured nor left out."""
    return set(bulk_operations()).difference(*(one.operations for one in WRITES), *LEFT_OUT.values())


def _post(shop: FilledShop, path: str, body: object) -> Action:
    return lambda: shop.api.call("POST", path, body)


def _lines(shop: FilledShop, count: int) -> list[dict[str, object]]:
    return [{"sku": sku, "quantity": 1} for sku in dict.fromkeys(shop.wide_skus(count))]


def _imports(shop: FilledShop, file: bytes, kind: str | None = None) -> Action:
    return lambda: shop.imports(file, kind)


@write("import 500 products", "import_products", "start_import")
def _(shop: FilledShop, turn: int) -> Action:
    return _imports(shop, files.products(range(500), 400, shop.image, f"new{turn}"))


@write("undo an import of 500 products", "undo_import")
def _(shop: FilledShop, turn: int) -> Action:
    job = shop.imports(files.products(range(500), 400, shop.image, f"new{turn}"))
    return lambda: shop.finish(shop.api.call("POST", f"/admin/v1/imports/{job['id']}/undo"))


@write("import 300 prices of variants")
def _(shop: FilledShop, turn: int) -> Action:
    return _imports(shop, files.prices(dict.fromkeys(shop.wide_skus(300)), f"{100 + turn}.00"))


@write("import 50 collections")
def _(shop: FilledShop, turn: int) -> Action:
    return _imports(shop, files.collections(range(turn * 10_000, turn * 10_000 + 50), shop.skus), "collections")


@write("import 2,000 customers")
def _(shop: FilledShop, turn: int) -> Action:
    return _imports(shop, files.customers(range(2_000), f"new{turn}"), "customers")


@write("import 2,000 subscribers")
def _(shop: FilledShop, turn: int) -> Action:
    return _imports(shop, files.subscribers(range(2_000), f"new{turn}"), "subscribers")


@write("import 1,000 redirects")
def _(shop: FilledShop, turn: int) -> Action:
    return _imports(shop, files.redirects(range(1_000), f"new{turn}"), "redirects")


@write("change 300 prices of variants", "change_variants")
def _(shop: FilledShop, turn: int) -> Action:
    prices = [{"sku": sku, "currency": "EUR", "amount": 5_000 + turn} for sku in dict.fromkeys(shop.wide_skus(300))]
    return _post(shop, "/admin/v1/variant-changes", {"prices": prices})


@write("set 200 price rules of variants", "put_prices")
def _(shop: FilledShop, turn: int) -> Action:
    rules = [{"list": "trade", "group": "trade", "price": {"amount": 500 + turn, "currency": "EUR"}}]
    variants = [{"sku": sku, "rules": rules} for sku in dict.fromkeys(shop.wide_skus(200))]
    return lambda: shop.api.call("PUT", "/admin/v1/prices", {"list": "trade", "variants": variants})


@write("count the stock of 500 variants", "change_stock")
def _(shop: FilledShop, turn: int) -> Action:
    changes = [{"set": {"sku": sku, "on_hand": files.ON_HAND + turn}} for sku in dict.fromkeys(shop.wide_skus(500))]
    return _post(shop, "/admin/v1/stock/changes", {"changes": changes})


@write("tag 50 products", "change_products")
def _(shop: FilledShop, turn: int) -> Action:
    return _post(shop, "/admin/v1/product-changes", {"products": shop.samples["products"].split(","), "add_tags": [f"turn-{turn}"]})


@write("rename a product")
def _(shop: FilledShop, turn: int) -> Action:
    return lambda: shop.api.call("PATCH", f"/admin/v1/products/{shop.samples['product']}", {"title": f"Renamed {turn}"})


@write("rename a product with many variants", "create_product", "patch_product", larger=20)
def _(shop: FilledShop, turn: int) -> Action:
    return lambda: shop.api.call("PATCH", f"/admin/v1/products/{shop.samples['wide']}", {"title": f"Wide {turn}"})


@write("change a collection's condition")
def _(shop: FilledShop, turn: int) -> Action:
    return lambda: shop.api.call("PATCH", "/admin/v1/categories/collection-2", {"details": {"conditions": [{"tag": f"tag-{turn % 2}"}]}})


@write("generate 1,000 codes")
def _(shop: FilledShop, turn: int) -> Action:
    name = f"once-{turn}"
    shop.api.call("PUT", f"/admin/v1/promotions/{name}", {"name": name, "single_use_codes": True, "kind": "order_percentage", "percent": "10"})
    return _post(shop, f"/admin/v1/promotions/{name}/codes", {"count": 1_000})


@write("a quick order of 100 variants", "create_cart", "replace_cart_items")
def _(shop: FilledShop, turn: int) -> Action:
    items = "\n".join(f"{sku}; {turn % 5 + 1}" for sku in dict.fromkeys(shop.wide_skus(100)))
    return lambda: shop.api.submit("/cart/quick-order", {"items": items})


@write("quote 100 variants", "quote")
def _(shop: FilledShop, _turn: int) -> Action:
    return _post(shop, "/store/v1/quotes", {"currency": "EUR", "lines": _lines(shop, 100), "shipping_address": ADDRESS})


@write("draft an order of 100 variants", "create_draft", "replace_draft", "quote_draft")
def _(shop: FilledShop, _turn: int) -> Action:
    return _post(shop, "/admin/v1/drafts", {"currency": "EUR", "lines": _lines(shop, 100), "shipping_address": ADDRESS})


@write("order 100 variants", "place_order")
def _(shop: FilledShop, turn: int) -> Action:
    return lambda: shop.order(shop.wide_skus(100), f"wholesale-{turn}@example.com")


@write("add 100 variants to an order", "edit_order", "preview_order_edit")
def _(shop: FilledShop, turn: int) -> Action:
    order = shop.order(["BENCH-1"], f"wholesale-{turn}@example.com")
    return _post(shop, f"/admin/v1/orders/{order['id']}/edits", {"add": _lines(shop, 100)})


@write("return 100 variants", "create_return", "preview_create_return", "preview_receive_return", "request_return")
def _(shop: FilledShop, turn: int) -> Action:
    order = shop.order(shop.wide_skus(100), f"wholesale-{turn}@example.com")
    shop.api.call("POST", f"/admin/v1/orders/{order['id']}/fulfilments", {})
    return _post(shop, f"/admin/v1/orders/{order['id']}/returns", {"lines": [{"line": line, "quantity": 1} for line in range(len(order["lines"]))]})


@write("ship 250 orders", "fulfil_orders")
def _(shop: FilledShop, turn: int) -> Action:
    orders = [{"order": shop.order([f"BENCH-{number % shop.skus}"], f"parcel-{turn}@example.com")["id"]} for number in range(250)]
    return _post(shop, "/admin/v1/fulfilments", {"orders": orders})


@write("erase a customer with 2,000 orders")
def _(shop: FilledShop, turn: int) -> Action:
    email = f"forgotten-{turn}@example.com"
    for number in range(2_000):
        order = shop.order([f"BENCH-{number % shop.skus}"], email)
        shop.api.call("POST", f"/admin/v1/orders/{order['id']}/cancel", {})
    return _post(shop, "/admin/v1/privacy/erase", {"email": email})
