"""Has axe judge every page and dialog of the demo's console: in English and light at 1280 px, or in German and dark at 390 px.

Usage: console_pages_check.py SHOP_URL CATCHER_URL DEV_JSON desk|phone
"""

import sys

from browser import ARGUMENTS, SHOP, launch, violations
from console_map import pages
from merchant import Merchant
from playwright.sync_api import sync_playwright

MIN_ROWS = 16
ROWS_IN_VIEW = "[...document.querySelectorAll('tbody tr')].filter(row => row.getBoundingClientRect().bottom <= innerHeight).length"


def faults(merchant: Merchant) -> list[str]:
    page = merchant.page
    found = [violations(page)]
    if (wide := page.evaluate("document.documentElement.scrollWidth - innerWidth")) > 0:
        found.append(f"{wide} pixels too wide")
    for dialog in page.locator("main dialog").all():
        dialog.evaluate("dialog => dialog.showModal()")
        found.append(violations(page, "dialog[open]"))
        dialog.evaluate("dialog => dialog.close()")
    found += merchant.errors
    merchant.errors.clear()
    return [f"{page.url} at {page.viewport_size}: {fault}" for fault in found if fault]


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
