"""A shopper pays with PayPal for delivery to a pickup point. Staff buy and print the label, and refund an item.

Usage: lost_results_check.py SHOP_URL CATCHER_URL DEV_JSON PAYPAL_ID PAYPAL_SECRET SENDCLOUD_PUBLIC_KEY SENDCLOUD_SECRET_KEY SERVICE
"""

from browser import ADA, ARGUMENTS, SHOP, Visitor, kill_the_leader, launch
from merchant import Merchant, api, faults
from playwright.sync_api import Page, expect, sync_playwright
from pypdf import PdfReader

POINT = "Kiosk am Markt"
ADDRESS = {"name": "Ada Lovelace", "line1": "Weg 3a", "city": "Berlin", "postal_code": "10115"}


def set_up() -> None:
    client_id, secret, public_key, secret_key, code = ARGUMENTS[1:]
    api("PUT", "/admin/v1/providers/paypal", {"client_id": client_id, "secret": secret, "is_live": False})
    api("PUT", "/admin/v1/providers/sendcloud", {"public_key": public_key, "secret_key": secret_key})
    api("PATCH", "/admin/v1/storefront", {"languages": ["en"], "identity": {"address": ADDRESS | {"name": "Harbour Tea", "country": "DE"}}})
    service = {"connection": "sendcloud", "code": code, "needs_point": True}
    api("PUT", "/admin/v1/shipping", {"methods": [{"name": "point", "zone": ["DE"], "price": {"amount": 1690, "currency": "EUR"}, "service": service}]})
    variant = {"sku": "TEA", "prices": [{"amount": 1200, "currency": "EUR"}]}
    api("POST", "/admin/v1/products", {"title": "Tea", "slug": "tea", "status": "published", "variants": [variant]})
    api("POST", "/admin/v1/stock/set", {"sku": "TEA", "on_hand": 5})


def lose_result(page: Page) -> None:
    """A request that was on its way to the killed node fails, and the shopper then reloads."""
    kill_the_leader()
    expect(page.locator("html")).to_be_attached()
    if page.url.startswith("chrome-error:"):
        page.reload()


def buy(page: Page) -> None:
    page.goto(f"{SHOP}/products/tea")
    page.locator("main .action button").click()
    page.locator("a[href$='/checkout']").filter(visible=True).first.click()
    for name, text in ({"email": ADA} | ADDRESS).items():
        page.locator(f"#{name}").fill(text)
    page.keyboard.press("Tab")
    page.get_by_role("radio", name=POINT).check()
    page.get_by_role("radio", name="PayPal").check()
    page.locator("button.order").click(no_wait_after=True)
    lose_result(page)
    approve, go_on = page.locator("button[value=approve]"), page.locator("a.order")
    expect(approve.or_(go_on)).to_be_visible()
    if go_on.count():
        go_on.click()
    approve.click(no_wait_after=True)
    lose_result(page)
    expect(page.locator("h1")).to_contain_text("Thank you")
    expect(page.locator("main")).to_contain_text(POINT)


def ship(merchant: Merchant) -> None:
    merchant.page.goto(f"{SHOP}/console/orders/1001")
    merchant.click("Buy label")
    merchant.sees(POINT)
    assert not (found := faults(merchant)), found
    merchant.send("Buy label", {"Weight with packaging": "0.6 kg"})
    merchant.sees("Waiting for Sendcloud")
    kill_the_leader()
    # The page shows the result by itself. Without a PDF viewer, Chromium downloads the file.
    with merchant.page.expect_download() as printing:
        merchant.click("Print label")
    [label], [printed] = api("GET", "/admin/v1/labels")["data"], PdfReader(printing.value.path(), strict=True).pages
    assert label["tracking"]["number"] in printed.extract_text() and label["weight_grams"] == 600, label


def refund(merchant: Merchant) -> None:
    merchant.click("Refund")
    merchant.send("Refund €12.00", {"Reason for the refund": "Returned", "Shipped quantity of Tea": "1"})
    kill_the_leader()
    merchant.page.reload()
    merchant.sees("The refund of €12.00 was sent.")


set_up()
with sync_playwright() as playwright:
    chromium = launch(playwright)
    buy(Visitor(chromium, "en-GB", 390, True).page)
    staff = Merchant(chromium, 390)
    ship(staff)
    refund(staff)
