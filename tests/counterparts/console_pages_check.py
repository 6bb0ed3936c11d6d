"""Has axe judge the pages and dialogs of the demo's console: in English and light at 1280 px, or in German and dark at 390 px.

Usage: console_pages_check.py SHOP_URL CATCHER_URL DEV_JSON desk|phone
"""

import sys

from browser import ARGUMENTS, IS_WHOLE, SHOP, launch
from console_map import pages
from merchant import Merchant, api, faults
from playwright.sync_api import sync_playwright
from sample import Coverage

MIN_ROWS = 16
ROWS_IN_VIEW = "[...document.querySelectorAll('tbody tr')].filter(row => row.getBoundingClientRect().bottom <= innerHeight).length"


def sample() -> list[str]:
    order = api("GET", "/admin/v1/orders?payment_status=paid&fulfilment_status=unfulfilled&limit=1")["data"][0]["id"]
    product = api("GET", "/admin/v1/products/clothing-everyday-overshirt")["id"]
    paths = ["", "/orders?view=to_ship", f"/orders/{order}", f"/orders/{order}/refund", f"/orders/print?orders={order}", f"/products/{product}",
             f"/products/grid?ids={product}", "/files", "/customers/guests", "/discounts/-/new", "/theme", "/reports", "/settings/payments",
             "/charts", "/manual/guide/open.md"]
    return [f"{SHOP}/console{path}" for path in paths]


def main() -> None:
    with sync_playwright() as playwright:
        browser = launch(playwright)
        desk = Merchant(browser)
        reader = Merchant(browser, 390, language="de-DE") if ARGUMENTS[1] == "phone" else desk
        reader.page.emulate_media(color_scheme="light" if reader is desk else "dark", reduced_motion="reduce")
        coverage = Coverage()
        judged: dict[str, list[str]] = {}
        for url in sample():
            response = reader.page.goto(url)
            assert response and response.status == 200, url
            coverage.add(reader.page, is_sampled=True)
            judged[url] = faults(reader)
        if IS_WHOLE:
            for url in pages(desk, [], reader):
                coverage.add(reader.page, is_sampled=False)
                judged.setdefault(url, []).extend(faults(reader))
        desk.page.goto(f"{SHOP}/console/orders")
        rows = desk.page.evaluate(ROWS_IN_VIEW)
    print(f"{len(judged)} pages, {rows} orders in view", file=sys.stderr)
    found = [fault for each in judged.values() for fault in each] + coverage.gaps()
    assert not found, "\n".join(found)
    assert rows >= MIN_ROWS


main()
