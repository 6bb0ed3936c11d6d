"""Uses the console's forms as a person does: with keys, slow presses, half-filled fields and the Back button.

Usage: console_input_check.py SHOP_URL CATCHER_URL DEV_JSON [PART_OF_A_NAME...]
"""

import string
import uuid
from collections.abc import Callable
from datetime import datetime
from typing import Any
from zoneinfo import ZoneInfo

from browser import ARGUMENTS, SHOP, launch
from console_tasks.money import new_product, paid_order, read
from merchant import Merchant, api
from playwright.sync_api import Locator, Page, Route, expect, sync_playwright

SENTENCE = f"good black jacket? {string.ascii_lowercase} {string.punctuation}"
PRESS_MS = 300
# Playwright turns the back/forward cache off.
RESTORE = "dispatchEvent(new PageTransitionEvent('pageshow', {persisted: true}))"


def visit(merchant: Merchant, path: str) -> Page:
    merchant.page.goto(f"{SHOP}/console/{path}")
    return merchant.page


def field(page: Page, label: str) -> Locator:
    return page.get_by_label(label, exact=True).filter(visible=True).first


def product(name: str) -> Any:
    return api("GET", f"/admin/v1/products/{name}")


def hold_response(page: Page, cause: Callable[[], None]) -> Callable[[], None]:
    """Holds back the response to the next request, and returns the function that delivers it."""
    held: list[Route] = []
    page.route("**/console/**", lambda route: held.append(route), times=1)
    with page.expect_request("**/console/**"):
        cause()
    while not held:
        page.wait_for_timeout(10)
    response = held[0].fetch()
    return lambda: held[0].fulfill(response=response)


def press_across(target: Locator, deliver: Callable[[], None]) -> None:
    target.hover()
    target.page.mouse.down()
    deliver()
    target.page.wait_for_timeout(PRESS_MS)
    target.page.mouse.up()


def rich_text_gets_every_key(merchant: Merchant) -> None:
    page, name = visit(merchant, "products/new"), uuid.uuid4().hex
    field(page, "Description").press_sequentially(SENTENCE)
    expect(field(page, "Description")).to_have_text(SENTENCE)
    merchant.send("Save", {"Title": name, "Price": "5"})
    expect(field(page, "Description")).to_have_text(SENTENCE)


def altgr_and_input_methods_give_no_commands(merchant: Merchant) -> None:
    page = visit(merchant, "stock")
    cell = page.locator(".grid input[type=text]").first
    cell.focus()
    for event in ({"key": "k", "ctrlKey": True, "altKey": True}, {"key": "Enter", "isComposing": True}, {"key": "Enter", "keyCode": 229}):
        cell.dispatch_event("keydown", event)
        expect(cell).to_be_focused()


def dates_alone_are_whole_days(merchant: Merchant) -> None:
    page, code = visit(merchant, "discounts/-/new"), uuid.uuid4().hex
    merchant.fill({"Code": code, "Percentage": "50"})
    # The order of day and month depends on the machine.
    field(page, "Start").press_sequentially("10102090")
    field(page, "End").press_sequentially("1111")
    merchant.click("Save")
    expect(field(page, "End")).to_be_focused()
    if merchant.with_scripts:
        expect(page.get_by_text("“End” is incomplete.")).to_be_visible()
    field(page, "End").click(position={"x": 16, "y": 16})
    page.keyboard.type("11112090")
    merchant.send("Save")
    [found] = api("GET", f"/admin/v1/promotions?q={code}")["data"]
    zone = ZoneInfo(api("GET", "/admin/v1/settings")["time_zone"])
    period = [datetime.fromisoformat(found["promotion"][name]) for name in ("from", "until")]
    assert period == [datetime(2090, 10, 10, tzinfo=zone), datetime(2090, 11, 12, tzinfo=zone)], period
    expect(field(page, "End")).to_have_value("2090-11-11")
    merchant.sees("10 Oct 2090 – 11 Nov 2090")


def a_scanner_does_not_save(merchant: Merchant) -> None:
    page, name = visit(merchant, "products/new"), uuid.uuid4().hex
    merchant.fill({"Title": name, "Price": "5", "SKU": name})
    page.keyboard.press("Enter")
    merchant.send("Save", {"Price": "50"})
    saved = product(name)
    assert (saved["revision"], saved["variants"][0]["prices"][0]["amount"]) == (1, 5000), saved


def a_press_outlasts_a_preview(merchant: Merchant) -> None:
    title = new_product(M=100, L=100)
    page = visit(merchant, "discounts/-/new")
    merchant.click("Exclude products")
    merchant.fill({"Find products": title})
    box = page.get_by_role("checkbox", name=f"{title}-L")
    expect(box).to_be_visible()
    press_across(box, hold_response(page, lambda: page.keyboard.type("zzzz")))
    expect(box).to_be_checked()


def a_preview_says_why_its_form_is_gone(merchant: Merchant) -> None:
    order = paid_order(f"{new_product(M=5000)}-M", 1)
    page = visit(merchant, f"orders/{order['id']}/refund")
    api("POST", f"/admin/v1/orders/{order['id']}/refunds", {})
    field(page, "Different total").press("5")
    merchant.sees("Nothing to refund")


def a_press_outlasts_new_suggestions(merchant: Merchant) -> None:
    page = visit(merchant, "locations")
    page.keyboard.type("/tea")
    link = page.locator(".found a[href*='/products/']").first
    address = link.get_attribute("href")
    press_across(link, hold_response(page, lambda: page.keyboard.type("z")))
    expect(page).to_have_url(f"{SHOP}{address}")


def typing_outlasts_an_added_row(merchant: Merchant) -> None:
    page = visit(merchant, "products/new")
    for rows, label in enumerate(("Title", "Description"), 2):
        deliver = hold_response(page, lambda: merchant.click("Add an option"))
        field(page, label).press_sequentially("red ")
        deliver()
        expect(page.get_by_label("Option name")).to_have_count(rows)
        page.keyboard.type("hat")
        expect(page.locator(f"#form-product [name={label.lower()}]")).to_have_value("red hat")


def an_autofilled_state_is_kept(merchant: Merchant) -> None:
    page = visit(merchant, "drafts/new")
    merchant.fill({"State or province": "CA", "Country": "United States"})
    expect(page.locator("form[aria-busy]")).to_have_count(0)
    expect(field(page, "State or province")).to_have_value("CA")


def back_starts_another_product(merchant: Merchant) -> None:
    page, first, second = visit(merchant, "products/new"), uuid.uuid4().hex, uuid.uuid4().hex
    merchant.send("Save", {"Title": first, "Description": "Only for the first", "Price": "5"})
    page.go_back()
    merchant.send("Save", {"Title": second, "Price": "5"})
    assert not product(second)["description"], product(second)


def a_cached_form_starts_afresh(merchant: Merchant) -> None:
    page = visit(merchant, "customers/new")
    merchant.fill({"Name": "Ada"})
    # This status leaves the page as it was when it was sent.
    page.route("**/customers/new", lambda route: route.fulfill(status=204), times=1)
    with page.expect_response("**/customers/new"):
        merchant.click("Save")
    page.evaluate(RESTORE)
    expect(field(page, "Name")).to_have_value("")


def back_does_not_refund_twice(merchant: Merchant) -> None:
    order = paid_order(f"{new_product(M=5000)}-M", 1)
    page = visit(merchant, f"orders/{order['id']}/refund")
    merchant.send("Refund €5.00", {"Different total": "5"})
    page.go_back()
    # Enter loads the preview as a new page.
    merchant.fill({"Different total": "5"})
    with page.expect_navigation():
        page.keyboard.press("Enter")
    merchant.send("Refund €5.00")
    assert len(read(order)["refunds"]) == 1
    merchant.sees("nothing was done a second time")
    with page.expect_navigation():
        page.evaluate("history.go(-2)")
    merchant.fill({"Different total": "7"})
    merchant.click("Refund €7.00")
    merchant.sees("This form was already sent with other values")
    assert len(read(order)["refunds"]) == 1
    merchant.send("Refund €7.00")
    assert len(read(order)["refunds"]) == 2


def back_does_not_pass_an_old_gift_card_off_as_new(merchant: Merchant) -> None:
    page = visit(merchant, "gift-cards/new")
    merchant.send("Issue €5.00", {"Amount": "5"})
    expect(page.locator("main")).not_to_contain_text("no further card was issued")
    page.go_back()
    merchant.send("Issue €5.00", {"Amount": "5"})
    merchant.sees("no further card was issued")


def rows_and_menus_need_no_newer_positioning(merchant: Merchant) -> None:
    page = visit(merchant, "orders")
    page.evaluate("document.styleSheets[0].insertRule('tr { position: static !important }')")
    page.evaluate("document.styleSheets[0].insertRule('.menu { position-area: none !important }')")
    merchant.click("Filter")
    page.wait_for_function("""() => {
        const [button, menu] = [...document.querySelector('.filters .menu-place').children].map(it => it.getBoundingClientRect())
        return Math.abs(menu.top - button.bottom) < 8 && Math.abs(menu.right - button.right) < 1
    }""")
    page.keyboard.press("Escape")
    row = page.locator("tbody tr").nth(2)
    address = row.locator("a.row").get_attribute("href")
    row.click(force=True)
    expect(page).to_have_url(f"{SHOP}{address}")


def dialogs_need_no_invoker_commands(merchant: Merchant) -> None:
    page = visit(merchant, "redirects")
    page.evaluate("document.querySelectorAll('[commandfor]').forEach(it => it.removeAttribute('commandfor'))")
    page.locator("main [command=show-modal]").first.click()
    expect(page.get_by_role("dialog")).to_be_visible()
    merchant.click("Close")
    expect(page.get_by_role("dialog")).to_have_count(0)


ALWAYS = [dates_alone_are_whole_days, a_scanner_does_not_save, dialogs_need_no_invoker_commands]
WITH_SCRIPTS = [
    rich_text_gets_every_key, altgr_and_input_methods_give_no_commands, a_press_outlasts_a_preview, a_press_outlasts_new_suggestions,
    typing_outlasts_an_added_row, an_autofilled_state_is_kept, back_starts_another_product, a_cached_form_starts_afresh,
    back_does_not_refund_twice, back_does_not_pass_an_old_gift_card_off_as_new, rows_and_menus_need_no_newer_positioning,
    a_preview_says_why_its_form_is_gone,
]


def main() -> None:
    with sync_playwright() as playwright:
        browser = launch(playwright)
        for with_scripts, checks in ((True, ALWAYS + WITH_SCRIPTS), (False, ALWAYS)):
            merchant = Merchant(browser, with_scripts=with_scripts)
            merchant.page.on("dialog", lambda dialog: dialog.accept())
            for check in checks:
                if any(part in check.__name__ for part in ARGUMENTS[1:] or [""]):
                    check(merchant)
                    assert not merchant.errors, (check.__name__, merchant.errors)


if __name__ == "__main__":
    main()
