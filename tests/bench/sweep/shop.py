"""Fills a shop through its API. The large one has ten times the records of the usual one."""

import html
import itertools
import re
import sys
import time
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

from harness import load, processes
from subjects.shop import Shop

from . import files
from .client import Client
from .mailbox import Mailbox

#: With the cache off, every request renders its page. Customers can sign in only if the shop has an https URL.
CONFIGURATION = {"SHOPNODE_RATE_LIMIT__ENABLED": "false", "SHOPNODE_CACHE__MEMORY_MB": "0", "SHOPNODE_HTTP__PUBLIC_URL": "https://shop.example"}
ADDRESS = {"name": "Ada Buyer", "line1": "1 Main St", "city": "Berlin", "postal_code": "10115", "country": "DE"}
CUSTOMER = "ada@example.org"
WIDE_PRODUCTS = 6
PATIENCE_S = 1_800
#: Some pages need a sign-in within the last 15 minutes.
SIGN_IN_PERIOD_S = 600


class FilledShop(Shop):
    """Its other records are in proportion to `products`. Six further products have `variants` each."""

    def __init__(self, directory: Path, products: int, variants: int) -> None:
        self.variants = variants
        #: A value for each name in the targets of requests, such as `{order}`.
        self.samples: dict[str, str] = {}
        with Mailbox() as mailbox:
            super().__init__(directory, 1, 0, {**CONFIGURATION, **mailbox.environment()})
            self.skus = products
            self.api = Client(self.addresses(), self.key)
            self._sign_in(mailbox)
            self.api.staff_token = self.join_staff()
            self.signed_in_at = time.monotonic()
            self.stop(1)
            mailbox.shutdown()
        self.environment = CONFIGURATION
        self.run(1)
        self.api.disconnect()
        for step in (self._settings, self._catalogue, self._content, self._people, self._discounts, self._orders, self._the_customer):
            began = time.monotonic()
            step()
            self.settle()
            print(f"  {products:,} products: {step.__name__.strip('_')} in {time.monotonic() - began:.0f} s", file=sys.stderr, flush=True)

    def pid(self) -> int:
        return self.nodes[1]["process"].pid

    def keep_sign_in_recent(self) -> None:
        if time.monotonic() - self.signed_in_at > SIGN_IN_PERIOD_S:
            self.api.disconnect()
            self.api.staff_token = self.api.call("POST", "/admin/v1/session/proof", self.staff_proof())["session_token"]
            self.signed_in_at = time.monotonic()

    def share(self, of_usual_shop: int) -> range:
        """Returns the numbers of the records of which a shop with 5,000 products has so many."""
        return range(max(of_usual_shop * self.skus // 5_000, 2))

    def settle(self) -> None:
        """Waits until the node has no deferred work."""
        processes.until("the read model", lambda: self.metric(1, "shopnode_read_model_ready") == 1
                        and self.metric(1, "shopnode_read_model_lag_seconds") == 0, PATIENCE_S, pause=0.1)
        processes.await_rest([self.pid()], PATIENCE_S)
        self.api.disconnect()

    def finish(self, job: Any) -> Any:
        """Waits for a job, and fails unless it has done everything."""
        def ended() -> Any:
            now = self.api.call("GET", f"/admin/v1/jobs/{job['id']}")
            return now["status"] != "running" and now
        done = processes.until("a job", ended, PATIENCE_S, pause=0.05)
        if done["status"] != "completed" or done["errors"]:
            raise RuntimeError(f"a job has failed: {done['detail']} {done['errors'][:2]}")
        return done

    def imports(self, file: bytes, kind: str | None = None) -> Any:
        return self.finish(self.api.call("POST", f"/admin/v1/imports{f'?kind={kind}' if kind else ''}", file))

    def wide_skus(self, count: int) -> list[str]:
        """Returns SKUs of the products with many variants, which take turns."""
        return [f"WIDE-{number % WIDE_PRODUCTS}-{number // WIDE_PRODUCTS % self.variants}" for number in range(count)]

    def order(self, skus: Iterable[str], email: str = CUSTOMER, quantity: int = 1) -> Any:
        """Places an order as the signed-in customer, or with another address as a client."""
        order = {"currency": "EUR", "payment": {"provider": "manual"}, "email": email, "shipping_address": ADDRESS,
                 "lines": [{"sku": sku, "quantity": quantity} for sku in dict.fromkeys(skus)]}
        return self.api.call("POST", "/store/v1/orders", order, {} if email == CUSTOMER else {"Authorization": f"Bearer {self.key}", "Cookie": ""})

    def ids(self, path: str, count: int) -> list[str]:
        """Returns the first ids of a list, whose path has a query."""
        return [record["id"] for record in itertools.islice(self._all(path), count)]

    def _all(self, path: str) -> Iterator[Any]:
        page = self.api.call("GET", f"{path}&limit=100")
        yield from page["data"]
        while page.get("next_cursor"):
            page = self.api.call("GET", f"{path}&limit=100&cursor={page['next_cursor']}")
            yield from page["data"]

    # -- the steps

    def _sign_in(self, mailbox: Mailbox) -> None:
        device = self.api.call("POST", "/store/v1/session/code", {"email": CUSTOMER})["device_token"]
        code = re.search(r"#c=(\d+)", text := mailbox.texts.get(timeout=20))
        if not code:
            raise RuntimeError(f"the email has no sign-in code: {text}")
        session = self.api.call("POST", "/store/v1/session", {"code": code[1], "device_token": device})
        self.api.cookies["__Host-shop"] = session["session_token"]
        self.samples["customer"] = self.api.call("GET", "/store/v1/me")["id"]

    def _settings(self) -> None:
        call = self.api.call
        call("PUT", "/admin/v1/tax", {"home": "DE", "prices_include_tax": True})
        identity = {"address": ADDRESS, "email": "shop@example.com", "vat_id": "DE136695976"}
        call("PATCH", "/admin/v1/storefront", {"access": "open", "identity": identity})
        call("PATCH", "/admin/v1/invoice-settings", {"issue_on": "payment"})
        #: That of every product. The feed has only products with an image.
        self.image: str = call("POST", "/admin/v1/images", files.IMAGE, {"Content-Type": "image/gif"})["url"]
        call("POST", "/admin/v1/product-fields", {"key": "material", "label": "Material"})
        self.samples |= {"client": self.client["client_id"], "staff": call("GET", "/admin/v1/staff")["data"][0]["id"],
                         "location": call("GET", "/admin/v1/locations")["data"][0]["id"]}

    def _catalogue(self) -> None:
        call, collections = self.api.call, self.share(500)
        half, tags = self.skus // 2, len(collections) * 4 // 5
        self.imports(files.products(range(half), tags, self.image))
        # In the middle, they are on no list's first page.
        for number in range(WIDE_PRODUCTS):
            variants = [{"sku": f"WIDE-{number}-{place}", "options": {"Length": f"{place % 50} cm", "Width": f"{place // 50} cm"},
                         "prices": [{"amount": 1_000 + place, "currency": "EUR"}], "stock": [{"on_hand": files.ON_HAND}]}
                        for place in range(self.variants)]
            wide = call("POST", "/admin/v1/products", {"title": f"Wide {number}", "status": "published", "options": ["Length", "Width"],
                                                       "variants": variants, "images": [self.image]})
        job = self.imports(files.products(range(half, self.skus), tags, self.image))
        self.settle()
        self.imports(files.collections(collections, self.skus), "collections")
        call("POST", "/admin/v1/categories", {"title": "Common", "details": {"conditions": [{"tag": files.COMMON_TAG}]}})
        product = call("GET", "/store/v1/products/bench-1")
        self.samples |= {"job": job["id"], "wide": wide["id"], "product": product["id"], "variant": product["variants"][0]["id"],
                         "products": ",".join(self.ids("/admin/v1/products?sort=created_at", 50))}

    def _content(self) -> None:
        self.imports(files.pages(self.share(50)), "pages")
        self.imports(files.redirects(self.share(5_000)), "redirects")
        for number in self.share(100):
            self.api.call("PUT", f"/admin/v1/articles/news/article-{number}", {"title": f"Article {number}", "body": "<p>News</p>", "tags": ["tea"]})

    def _people(self) -> None:
        customers = files.customers(self.share(10_000))
        began = time.monotonic()
        self.imports(customers, "customers")
        self.customer_import_s = time.monotonic() - began
        self.imports(files.subscribers(self.share(9_000)), "subscribers")
        for _ in self.share(200):
            card = self.api.call("POST", "/admin/v1/gift-cards", {"amount": {"amount": 5_000, "currency": "EUR"}})
        self.samples |= {"gift_card": card["id"], "subscriber": self.api.call("GET", "/admin/v1/subscribers")["data"][0]["id"]}

    def _discounts(self) -> None:
        call = self.api.call
        for number in self.share(300):
            call("PUT", f"/admin/v1/promotions/code-{number}", {"name": f"code-{number}", "code": f"CODE{number}", "kind": "order_percentage",
                                                                "percent": "10"})
        call("PUT", "/admin/v1/promotions/once", {"name": "once", "single_use_codes": True, "kind": "order_percentage", "percent": "10"})
        for _ in self.share(10):
            call("POST", "/admin/v1/promotions/once/codes", {"count": 1_000})
        on_sale = self.ids("/admin/v1/products?sort=created_at", len(self.share(1_000)))
        for first in range(0, len(on_sale), 100):
            call("POST", "/admin/v1/product-changes", {"products": on_sale[first:first + 100], "sale": {"list": "winter", "percent_off": "20"}})

    def _orders(self) -> None:
        call = self.api.call
        load.run("orders", PATIENCE_S, to=self.addresses(), token=self.token(), skus=self.skus, varied=True, operations=len(self.share(5_000)))
        self.settle()
        shipped = self.ids("/admin/v1/orders?sort=created_at", len(self.share(300)))
        for order in shipped:
            call("POST", f"/admin/v1/orders/{order}/mark-paid", {})
        for first in range(0, len(shipped), 250):
            call("POST", "/admin/v1/fulfilments", {"orders": [{"order": order} for order in shipped[first:first + 250]]})
        for order in shipped[:len(self.share(30))]:
            call("POST", f"/admin/v1/orders/{order}/returns", {"lines": [{"line": 0, "quantity": 1}]})
        # Otherwise the largest products would be the best sellers, whose list would grow with their variants.
        best_sellers = self.order((f"BENCH-{number}" for number in range(50)), "shop@example.net", quantity=500)
        call("POST", f"/admin/v1/orders/{best_sellers['id']}/mark-paid", {})
        for _ in self.share(30):
            draft = call("POST", "/admin/v1/drafts", {"currency": "EUR", "email": CUSTOMER, "shipping_address": ADDRESS,
                                                      "lines": [{"sku": sku, "quantity": 1} for sku in dict.fromkeys(self.wide_skus(20))]})
            call("POST", "/store/v1/withdrawals", {"name": "Gus Guest", "email": f"{draft['id']}@example.com", "contract": "my last order"},
                 {"Cookie": ""})
        self.samples |= {"draft": draft["id"], "withdrawal": call("GET", "/admin/v1/withdrawals")["data"][0]["id"]}

    def _the_customer(self) -> None:
        """The customer's latest orders and carts have 20 lines of the products with many variants."""
        call, skus = self.api.call, self.wide_skus(20)
        for number in self.share(30):
            self.order([f"BENCH-{number}"])
        to_ship = [self.order(skus)["id"] for _ in range(20)]
        order = self.order(skus, quantity=3)
        call("POST", f"/admin/v1/orders/{order['id']}/mark-paid", {})
        call("POST", f"/admin/v1/orders/{order['id']}/fulfilments", {"lines": [{"line": 0, "quantity": 2}]})
        returned = call("POST", f"/admin/v1/orders/{order['id']}/returns", {"lines": [{"line": 0, "quantity": 1}]})
        invoice = processes.until("an invoice", lambda: call("GET", f"/admin/v1/invoices?order_id={order['id']}")["data"], PATIENCE_S, pause=0.2)
        cart = call("POST", "/store/v1/carts", {"currency": "EUR", "items": [{"sku": sku, "quantity": 1} for sku in dict.fromkeys(skus)]})
        self.api.submit("/cart/quick-order", {"items": "\n".join(f"{sku}; 1" for sku in dict.fromkeys(skus))})
        call("POST", "/store/v1/me/addresses", ADDRESS)
        link = html.unescape(self.api.send("GET", "/account/orders", headers={}).body.decode()).partition(f"/orders/{order['id']}/")[2]
        self.samples |= {"order": order["id"], "token": link.partition('"')[0], "orders": ",".join(to_ship),
                         "return": returned["id"], "invoice": invoice[0]["id"], "cart": cart["id"],
                         "payment": call("GET", "/admin/v1/payments")["data"][0]["id"],
                         "items": ",".join(f"{sku}:1" for sku in dict.fromkeys(skus)), "guest": call("GET", "/admin/v1/guests")["data"][0]["email"],
                         "audit": str(call("GET", "/admin/v1/audit")["data"][0]["index"])}
