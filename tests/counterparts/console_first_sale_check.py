"""Sets up an empty shop by its checklist, and sells to a visitor. The merchant only clicks and types.

Usage: console_first_sale_check.py SHOP_URL CATCHER_URL DEV_JSON
"""

from browser import SHOP, Visitor, launch
from merchant import Fields, Merchant, api
from playwright.sync_api import Page, expect, sync_playwright

ADDRESS = {"Street and number": "Kai 7", "Postal code": "20457", "City": "Hamburg"}
STEPS: list[tuple[list[str], Fields, str]] = [
    (["Enter your name and address"], {"Shop name": "Harbour Tea", "Legal name": "Harbour Tea GmbH", **ADDRESS, "Country": "Germany"}, "Save"),
    (["Add your first product"], {"Title": "Teapot", "Price": "24", "Quantity": "3"}, "Save"),
    (["Set up shipping"], {"Name at checkout": "Post", "Country or state": "Germany", "Price": "4.90"}, "Save"),
    (["Set up tax"], {}, "Set up tax"),
    (["Choose how you get paid", "Add bank transfer"], {"Account holder": "Harbour Tea GmbH", "IBAN": "DE02 1203 0000 0000 2020 51"}, "Save"),
]


def set_up(merchant: Merchant) -> None:
    for links, fields, button in STEPS:
        merchant.look()
        for link in links:
            merchant.click(link)
        merchant.look()
        merchant.send(button, fields)
        merchant.click("Home")
        expect(merchant.page.get_by_role("listitem").filter(has_text=links[0])).to_contain_text("Done")
    merchant.click("Open your shop")
    merchant.send("Save", {"Everyone": True})


def buy(page: Page, way_to_pay: str) -> None:
    page.goto(SHOP)
    page.get_by_role("link", name="Teapot").first.click()
    page.get_by_role("button", name="Add to cart").click()
    page.get_by_role("link", name="Check out").click()
    for label, text in {"Email address": "ada@example.com", "Full name": "Ada Lovelace", **ADDRESS}.items():
        page.get_by_label(label).first.fill(text)
    page.get_by_role("radio", name=way_to_pay).check()
    page.get_by_role("button", name="Order with obligation to pay").click()


def main() -> None:
    # As `shopnode init` leaves it.
    api("PATCH", "/admin/v1/storefront", {"access": "password"})
    with sync_playwright() as playwright:
        browser = launch(playwright)
        merchant, shopper = Merchant(browser), Visitor(browser, "en-GB", 390, True).page
        set_up(merchant)
        buy(shopper, "Card")
        shopper.locator("button[value=pay]").click()
        expect(shopper.get_by_role("heading", level=1)).to_have_text("Thank you for your order")
        buy(shopper, "Bank transfer")
        expect(shopper.locator("main")).to_contain_text("DE02")
        merchant.search("1002")
        merchant.click("Mark as paid")
        merchant.send("Mark €28.90 as paid")
        merchant.click("Home")
        expect(merchant.page.get_by_role("link", name="To ship 2")).to_be_visible()
        expect(merchant.page.get_by_role("link", name="Today €57.80")).to_be_visible()
        merchant.look()


main()
