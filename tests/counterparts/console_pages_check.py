"""Has axe judge every page and dialog of the demo's console: in English and light at 1280 px, or in German and dark at 390 px.

Usage: console_pages_check.py SHOP_URL CATCHER_URL DEV_JSON desk|phone
"""

import sys

from browser import ARGUMENTS, SHOP, launch
from console_map import pages
from merchant import Merchant, faults
from playwright.sync_api import sync_playwright

MIN_ROWS = 16
ROWS_IN_VIEW = "[...document.querySelectorAll('tbody tr')].filter(row => row.getBoundingClientRect().bottom <= innerHeight).length"


def main() -> None:
    with sync_playwright() as playwright:
        browser = launch(playwright)
        desk, found, count = Merchant(browser), [], 0
        reader = Merchant(browser, 390, language="de-DE") if ARGUMENTS[1] == "phone" else desk
        reader.page.emulate_media(color_scheme="light" if reader is desk else "dark", reduced_motion="reduce")
        for _ in pages(desk, [], reader):
            found += faults(reader)
            count += 1
        desk.page.goto(f"{SHOP}/console/orders")
        rows = desk.page.evaluate(ROWS_IN_VIEW)
    print(f"{count} pages, {rows} orders in view", file=sys.stderr)
    assert not found, "\n".join(found)
    assert rows >= MIN_ROWS


main()
