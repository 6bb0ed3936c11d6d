"""Has axe judge every page and dialog of the demo's console: in English and light at 1280 px, and in German and dark at 390 px.

Usage: console_pages_check.py SHOP_URL CATCHER_URL DEV_JSON
"""

import sys

from axe_playwright_python.sync_playwright import Axe
from browser import SHOP, launch
from console_map import pages
from merchant import Merchant
from playwright.sync_api import sync_playwright

MIN_ROWS = 16
ROWS_IN_VIEW = "[...document.querySelectorAll('tbody tr')].filter(row => row.getBoundingClientRect().bottom <= innerHeight).length"


def faults(merchant: Merchant) -> list[str]:
    page, found = merchant.page, []

    def judge(part: str | None) -> None:
        result = Axe().run(page, context=part)
        found.extend([result.generate_report()] * bool(result.violations_count))

    judge(None)
    if (wide := page.evaluate("document.documentElement.scrollWidth - innerWidth")) > 0:
        found.append(f"{wide} pixels too wide")
    for dialog in page.locator("main dialog").all():
        dialog.evaluate("dialog => dialog.showModal()")
        judge("dialog[open]")
        dialog.evaluate("dialog => dialog.close()")
    found += merchant.errors
    merchant.errors.clear()
    return [f"{page.url} at {page.viewport_size}: {fault}" for fault in found]


def main() -> None:
    with sync_playwright() as playwright:
        browser = launch(playwright)
        desk, phone, found, count = Merchant(browser), Merchant(browser, 390, language="de-DE"), [], 0
        desk.page.emulate_media(color_scheme="light", reduced_motion="reduce")
        phone.page.emulate_media(color_scheme="dark", reduced_motion="reduce")
        for url in pages(desk, []):
            phone.page.goto(url)
            found += faults(desk) + faults(phone)
            count += 1
        desk.page.goto(f"{SHOP}/console/orders")
        rows = desk.page.evaluate(ROWS_IN_VIEW)
    print(f"{count} pages, {rows} orders in view", file=sys.stderr)
    assert not found, "\n".join(found)
    assert rows >= MIN_ROWS


main()
