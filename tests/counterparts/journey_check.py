"""A merchant adds a product and a discount, a shopper buys it on a phone, and the merchant ships and refunds the order. They only type and click.

Usage: journey_check.py SHOP_URL CATCHER_URL DEV_JSON ENGINE [HTTPS_URL CERTIFICATE_FILE EMAIL PASSWORD CODE]

With the optional arguments, that shop has moved to HTTPS. Its owner signs in, and sells and ships the product once more.
"""

import json
import ssl
import sys
import urllib.request
from datetime import datetime, time, timedelta
from pathlib import Path
from typing import Any
from zoneinfo import ZoneInfo

from engines import DESK, PHONE, Browser, Css, Key, launch, until
from engines.planted import finds_planted_faults

TITLE = "Black jacket"
DESCRIPTION = "black jacket, good? 1/2"
CODE = "HALF"
ADDRESS = {"name": "Ada Lovelace", "line1": "Weg 1", "postal_code": "10115", "city": "Berlin"}
LABELS = {"name": "Full name", "line1": "Street and number", "postal_code": "Postal code", "city": "City"}


class Shop:
    def __init__(self, url: str, token: str, certificate_file: str | None = None) -> None:
        self.url = url
        self.token = token
        self.trust = ssl.create_default_context(cafile=certificate_file)

    def get(self, path: str) -> Any:
        request = urllib.request.Request(f"{self.url}/admin/v1/{path}", headers={"Authorization": f"Bearer {self.token}"})
        with urllib.request.urlopen(request, timeout=60, context=self.trust) as response:
            return json.load(response)


def add_product(browser: Browser, shop: Shop) -> None:
    browser.follow("Products")
    browser.follow("Add product")
    for label, text in {"Title": TITLE, "Description": DESCRIPTION, "Price": "240", "Quantity": "5"}.items():
        browser.fill(label, text)
    browser.follow("Save")
    product = shop.get("products/black-jacket")
    assert (product["title"], product["description"]) == (TITLE, DESCRIPTION), product


def add_discount(browser: Browser, shop: Shop) -> None:
    zone = ZoneInfo(shop.get("settings")["time_zone"])
    first = datetime.now(zone).date()
    last = first + timedelta(days=3)
    browser.follow("Discounts")
    browser.follow("Create discount")
    browser.fill("Code", CODE)
    browser.fill("Percentage", "50")
    browser.fill_date("Start", first)
    browser.fill_date("End", last)
    browser.follow("Save")
    (found,) = shop.get(f"promotions?q={CODE}")["data"]
    period = [datetime.fromisoformat(found["promotion"][bound]) for bound in ("from", "until")]
    assert period == [datetime.combine(day, time(), zone) for day in (first, last + timedelta(days=1))], found


def buy(browser: Browser, shop: Shop, email: str) -> Any:
    browser.resize(PHONE)
    browser.open(shop.url)
    browser.follow("Search")
    with browser.navigation():
        browser.fill(Css("[type=search]"), TITLE + Key.ENTER)
    browser.follow(TITLE)
    browser.sees(DESCRIPTION)
    browser.click("Add to cart")
    # Only the shop's script opens the cart in a dialog.
    browser.follow("Check out", within="dialog[open]")
    browser.fill("Email address", email)
    for name, text in ADDRESS.items():
        browser.fill(LABELS[name], text)
    browser.fill("Discount code", CODE + Key.ENTER)
    browser.sees("€120.00", within=".total")
    browser.follow("Order with obligation to pay")
    browser.follow(Css("button[value=pay]"))
    browser.sees("Thank you for your order")
    assert browser.url.startswith(f"{shop.url}/"), browser.url
    (order,) = until("the paid order", lambda: shop.get(f"orders?q={email}&payment_status=paid")["data"])
    assert order["total"] == {"amount": 12_000, "currency": "EUR"}, order
    assert ADDRESS.items() <= order["shipping_address"].items(), order
    return order


def ship(browser: Browser, shop: Shop, order: Any) -> None:
    browser.resize(DESK)
    browser.open(f"{shop.url}/console")
    browser.follow("Orders")
    # Beside the row's link, and not in the last row, which would hide a link that covers the whole table.
    browser.follow(Css(f"tr[data-key={order['id']}]:not(:last-child) td.grow"))
    assert browser.url.startswith(f"{shop.url}/console/orders/{order['id']}"), browser.url
    browser.click("Ship")
    browser.fill("Tracking number", "JD-0146/k")
    browser.fill("Carrier", "DHL")
    browser.follow("Mark as shipped")
    shipped = shop.get(f"orders/{order['id']}")
    assert (shipped["payment_status"], shipped["fulfilment_status"]) == ("paid", "fulfilled"), shipped
    assert [parcel["tracking"]["number"] for parcel in shipped["fulfilments"]] == ["JD-0146/k"], shipped


def refund(browser: Browser, shop: Shop, order: Any) -> None:
    browser.follow("Refund")
    browser.choose("Reason for the refund", "Damaged")
    browser.fill(f"Shipped quantity of {TITLE}", "1")
    browser.follow("Refund €120.00")
    path = f"orders/{order['id']}"
    until("the refund", lambda: shop.get(path)["payment_status"] == "refunded")
    (refunded,) = shop.get(path)["refunds"]
    assert (refunded["amount"], refunded["purpose"]["reason"]) == (order["total"], "damaged"), refunded


def first_run(browser: Browser, shop: Shop, console_link: str) -> None:
    browser.open(console_link)
    add_product(browser, shop)
    add_discount(browser, shop)
    order = buy(browser, shop, "first@example.com")
    ship(browser, shop, order)
    refund(browser, shop, order)


def over_https(browser: Browser, shop: Shop, email: str, password: str, code: str) -> None:
    order = buy(browser, shop, "second@example.com")
    browser.open(f"{shop.url}/console")
    browser.fill("Email address", email)
    browser.fill("Password", password)
    browser.fill("Code", code)
    browser.follow("Sign in")
    ship(browser, shop, order)


def main() -> None:
    url, _, dev_file, engine, *https = sys.argv[1:]
    dev = json.loads(Path(dev_file).read_text())
    with launch(engine) as browser:
        finds_planted_faults(browser)
        if https:
            url, certificate_file, *credentials = https
            over_https(browser, Shop(url, dev["admin_token"], certificate_file), *credentials)
        else:
            first_run(browser, Shop(url, dev["admin_token"]), dev["console_url"])


main()
