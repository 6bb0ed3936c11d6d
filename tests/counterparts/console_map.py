"""Finds every kind of page of the console, by following the links and the forms that only read."""

import re
from collections.abc import Iterator
from urllib.parse import urlsplit

from browser import SHOP
from merchant import Merchant, api

# Files, and the pages for signing in, which `passkeys_check.py` and `pages_check.py` use.
NO_PAGES = re.compile(r"/console/(account|login|exports/|assets/)|\.(csv|json|xlsx)$")
# In these sections, the third part of a path names a page and not a record.
NAMED = {"settings", "reports"}
LINKS = "[...document.querySelectorAll('a[href]:not([download])')].map(link => link.href)"
MIN_PAGES = 50


def kind(url: str) -> str:
    """Returns what two addresses share if they show the same page with other records."""
    steps = [re.sub(r"^(\w+_\w{26}|\d+)$", "*", step) for step in urlsplit(url).path.split("/")[2:]]
    if len(steps) > 1 and steps[0] not in NAMED and steps[1] not in ("new", "grid"):
        steps[1] = "*"
    return "/".join(steps)


def pages(owner: Merchant, more: list[str]) -> Iterator[str]:
    """Opens each page, and yields its address. `more` has paths that are opened even if their kind is known."""
    orders = {(order["status"], order["payment_status"], order["fulfilment_status"]): order["id"]
              for order in api("GET", "/admin/v1/orders?limit=100")["data"]}
    some = "&".join(f"id={order}" for order in orders.values())
    starts = ["", "/search?q=tea", "/search?q=zzzzzz", "/orders?q=zzzzzz", "/orders?view=to_ship", "/orders?view=unpaid",
              f"/orders/print?{some}", *(f"/orders/{order}" for order in orders.values())]
    waiting = [f"{SHOP}/console{path}" for path in starts] + [SHOP + path for path in more]
    known = {kind(url) for url in waiting}
    for url in waiting:
        response = owner.page.goto(url)
        assert response and response.status == 200, url
        for link in owner.page.evaluate(LINKS):
            if link.startswith(f"{SHOP}/console/") and not NO_PAGES.search(urlsplit(link).path) and kind(link) not in known:
                known.add(kind(link))
                waiting.append(link.partition("#")[0])
        yield url
    assert len(waiting) >= MIN_PAGES, waiting
