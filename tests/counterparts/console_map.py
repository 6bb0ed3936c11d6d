"""Finds every kind of page of the console, by following its links."""

import re
import uuid
from collections.abc import Iterator
from urllib.parse import urlsplit

from browser import SHOP
from merchant import Merchant, api

# Files, and the pages for signing in, which `passkeys_check.py` and `pages_check.py` use.
NO_PAGES = re.compile(r"/console/(account|login|exports/|assets/)|\.(csv|jpg|json|xlsx)$|/xml$")
# In these sections, the third part of a path names a page and not a record.
NAMED = {"settings", "reports", "books"}
LINKS = "[...document.querySelectorAll('a[href]:not([download])')].map(link => new URL(link.getAttribute('href'), location).href)"
MIN_PAGES = 90


def kind(url: str) -> str:
    """Returns what two addresses share if they show the same page with other records."""
    steps = [re.sub(r"^(\w+_\w{26}|\d+)$", "*", step) for step in urlsplit(url).path.split("/")[2:]]
    if steps[:1] == ["manual"]:
        return "/".join(steps[:-1])
    if len(steps) > 1 and steps[0] not in NAMED and steps[1] not in ("new", "~new", "grid", "change", "delete", "print", "ship",
                                                                     "guests", "guest", "privacy", "item", "views", "images"):
        steps[1] = "*"
    return "/".join(steps)


def starts() -> list[str]:
    """Returns the home page, an order in each state, and the pages to which only a form leads or which the demo lacks."""
    address = {"name": "Gus Guest", "line1": "Weg 1", "postal_code": "10115", "city": "Berlin", "country": "DE"}
    guest = api("POST", "/store/v1/orders", {"currency": "EUR", "email": "gus@example.com", "lines": [{"sku": "TEA-01-1", "quantity": 2}],
                                             "shipping_address": address, "payment": {"provider": "sandbox", "method": "card_ok"}})
    for contract in (str(guest["number"]), "my order of last week"):
        api("POST", "/store/v1/withdrawals", {"name": "Gus Guest", "email": "gus@example.com", "contract": contract})
    sent = api("POST", "/store/v1/orders", {"currency": "EUR", "email": "rita@example.com", "lines": [{"sku": "TEA-01-1", "quantity": 3}],
                                            "shipping_address": address, "payment": {"provider": "manual"}})
    api("POST", f"/admin/v1/orders/{sent['id']}/fulfilments", {})
    api("POST", f"/store/v1/orders/{sent['id']}/returns", {"lines": [{"line": 0, "quantity": 1, "reason": "damaged", "note": "The bag was torn."}]})
    orders = {(order["status"], order["payment_status"], order["fulfilment_status"]): order["id"]
              for order in api("GET", "/admin/v1/orders?limit=100")["data"]}
    some, (draft,) = ",".join(orders.values()), api("GET", "/admin/v1/drafts")["data"]
    name = uuid.uuid4().hex
    for type_name in ("list", "number", "video"):
        api("POST", "/admin/v1/product-fields", {"key": f"{type_name}_{name[:8]}", "label": f"A {type_name}", "type": type_name})
    unwanted = api("POST", "/admin/v1/products", {"title": "Unwanted", "slug": name, "variants": [{"sku": name}]})
    return ["", "/settings", "/search?q=tea", "/search?q=zzzzzz", "/orders?q=zzzzzz", "/orders?view=to_ship", f"/orders/print?orders={some}",
            f"/orders/ship?orders={some}", f"/drafts/{draft['id']}/payment", f"/products/change?ids={guest['lines'][0]['product_id']}",
            f"/orders/{sent['id']}/return", "/orders/past", "/labels", "/customers/guest?email=gus@example.com", "/customers/privacy?email=gus@example.com",
            f"/products/delete?ids={unwanted['id']},{guest['lines'][0]['product_id']}",
            *(f"/orders/{order}" for order in orders.values())]


def preview_of_an_import(owner: Merchant) -> str:
    owner.page.goto(f"{SHOP}/console/imports")
    owner.page.get_by_label("CSV or Excel file").set_input_files({"name": "prices.csv", "mimeType": "text/csv", "buffer": b"SKU,Price\nTEA-01-1,1\nNONE,x\n"})
    owner.send("Show preview")
    owner.sees("Nothing has changed yet.")
    return owner.page.url


def pages(owner: Merchant, more: list[str], reader: Merchant | None = None) -> Iterator[str]:
    """Opens each page as the reader or the owner, and yields its address. `more` has paths that are opened even if their kind is known."""
    waiting = [f"{SHOP}/console{path}" for path in starts()] + [SHOP + path for path in more] + [preview_of_an_import(owner)]
    known, page = {kind(url) for url in waiting}, (reader or owner).page
    for url in waiting:
        response = page.goto(url)
        assert response and response.status == 200, url
        for link in page.evaluate(LINKS):
            if link.startswith(f"{SHOP}/console/") and not NO_PAGES.search(urlsplit(link).path) and kind(link) not in known:
                known.add(kind(link))
                waiting.append(link.partition("#")[0])
        yield url
    assert len(waiting) >= MIN_PAGES, waiting
