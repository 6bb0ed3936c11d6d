"""Sets up an empty shop in a country by its checklist, and sells to a visitor. The merchant only clicks and types.

Usage: console_first_sale_check.py SHOP_URL CATCHER_URL DEV_JSON COUNTRY
"""

import email
import email.policy
import json
import time
from typing import NamedTuple

from browser import ADA, ARGUMENTS, SHOP, Visitor, fetch, launch
from merchant import Fields, Merchant, api
from playwright.sync_api import Page, expect, sync_playwright

# From the first sign-in to a paid order, with tax and invoices. The legal pages are not counted.
MOST_STEPS = 22


class Country(NamedTuple):
    name: str
    details: dict[str, str]
    weight: str
    tax: Fields
    bank: Fields
    # What the shopper reads on the order's page and in its email.
    number: str
    total: str


IBAN = {"IBAN": "DE02 1203 0000 0000 2020 51"}
COUNTRIES = {
    "DE": Country("Germany", {"Postal code": "20457", "City": "Hamburg", "VAT ID": "DE123456789"}, "0,5 kg", {}, IBAN, "DE02 1203", "€28.90"),
    "FR": Country("France", {"Postal code": "75011", "City": "Paris", "VAT ID": "FR40303265045"}, "500", {}, IBAN, "DE02 1203", "€28.90"),
    "GB": Country(
        "United Kingdom",
        {"Postal code": "BS1 4DJ", "City": "Bristol", "VAT ID": "GB123456789"},
        "500 g",
        {},
        {"Sort code": "108800", "Account number": "00012345"},
        "10-88-00",
        "£28.90",
    ),
    "US": Country(
        "United States",
        {"Postal code": "78701", "City": "Austin", "State or province": "Texas", "Time zone": "America/Chicago"},
        "1 lb 1.64 oz",
        {"Standard rate": "8.25"},
        {"Routing number": "021000021", "Account number": "000123456789"},
        "021000021",
        "$31.28",
    ),
}
REGISTERS = {"DE": "Amtsgericht Hamburg", "FR": "RCS Paris", "GB": "Registered in England and Wales"}
NEXT = "Continue the setup"
CODE = ARGUMENTS[1]
COUNTRY = COUNTRIES[CODE]


def step(merchant: Merchant, opener: str, fields: Fields, button: str = "Save", link: str = "") -> None:
    merchant.click(opener)
    if link:
        merchant.click(link)
    # The forms differ little between countries, and axe is slow.
    if CODE == "US":
        merchant.look()
    merchant.send(button, fields)


def set_up(merchant: Merchant) -> None:
    merchant.look()
    merchant.send("Set country", {"Country": COUNTRY.name})
    seller = {"Shop name": "Harbour Tea", "Legal name": "Harbour Tea Ltd", "Street and number": "Kai 7"}
    step(merchant, "Enter your name and address", seller | COUNTRY.details)
    teapot = {"Title": "Teapot", "Price": "24", "Quantity": "3", "Weight": COUNTRY.weight}
    step(merchant, NEXT, teapot, link="Shipping, tax and unit price")
    step(merchant, NEXT, {"Price": "4.90"})
    step(merchant, NEXT, COUNTRY.tax, "Set up tax")
    step(merchant, NEXT, {"Account holder": "Harbour Tea Ltd", **COUNTRY.bank}, link="Add bank transfer")
    done = ["Enter your name and address", "Add your first product", "Set up shipping", "Set up tax", "Choose how you get paid"]
    merchant.click("Home")
    if CODE != "US":
        step(merchant, "Set up invoices", {"Register": REGISTERS[CODE]}, "Save these settings")
        done.append("Set up invoices")
        merchant.click("Home")
    for title in done:
        expect(merchant.page.get_by_role("listitem").filter(has_text=title)).to_contain_text("Done")
    merchant.click("Open your shop")
    merchant.send("Save", {"Everyone": True})


def buy(page: Page, payment: str) -> None:
    """Finds the controls by their markup, because each country has other words."""
    page.goto(SHOP)
    page.get_by_role("link", name="Teapot").first.click()
    page.locator("main .action button").click()
    page.locator("a[href$='/checkout']").filter(visible=True).first.click()
    typed = {"email": ADA, "name": "Ada Lovelace", "line1": "Kai 9", "city": COUNTRY.details["City"], "postal_code": COUNTRY.details["Postal code"]}
    for name, text in typed.items():
        page.locator(f"#{name}").fill(text)
    if CODE == "US":
        page.locator("#region").select_option(label="Texas")
        expect(page.locator("main")).to_contain_text(COUNTRY.total)
    page.locator(f"input[name=payment][value^={payment}]").check()
    page.locator("button.order").click()


def is_mailed(text: str) -> bool:
    mails = (fetch(f"/mail/{mail['number']}") for mail in json.loads(fetch("/mail"))["data"])
    bodies = (email.message_from_bytes(mail, policy=email.policy.default).get_body(("plain",)) for mail in mails)
    return any(body and text in body.get_content() for body in bodies)


def go_on(merchant: Merchant, shopper: Page) -> None:
    """Does what is the same in every country: a card payment, a legal page, and a skipped step."""
    buy(shopper, "sandbox")
    shopper.locator("button[value=pay]").click()
    shopper.wait_for_url("**/orders/**")
    merchant.click("Home")
    expect(merchant.page.get_by_role("link", name="To ship 2")).to_be_visible()
    merchant.click("The privacy policy is missing.")
    merchant.page.get_by_role("textbox", name="Text", exact=True).fill("We keep your address.")
    merchant.send("Save")
    merchant.click("Home")
    merchant.send("Skip: Set up backups")
    expect(merchant.page.get_by_role("listitem").filter(has_text="Set up backups")).to_contain_text("Skipped")
    expect(merchant.page.locator("main")).not_to_contain_text("privacy policy")
    merchant.look()
    api("DELETE", "/admin/v1/tax")
    merchant.click("Set up tax")
    merchant.send("Set up tax", {"Standard rate": "8.25", "Charge no tax on shipping": True})
    assert [rate["shipping"] for rate in api("GET", "/admin/v1/tax")["rates"] if rate["area"].startswith("US")] == ["exempt"]


def change_course(merchant: Merchant) -> None:
    """The French seller gives up the VAT ID, and makes English the default language."""
    merchant.page.goto(f"{SHOP}/console/settings/tax")
    merchant.sees("cannot check their VAT IDs")
    api("DELETE", "/admin/v1/tax")
    merchant.page.goto(f"{SHOP}/console/settings/invoices")
    merchant.fill({"VAT ID": ""})
    merchant.click("Save")
    merchant.sees("or a tax number if you have none")
    merchant.send("Save", {"Tax number": "303265045"})
    seller = api("GET", "/admin/v1/invoice-settings")["seller"]
    assert (seller["vat_id"], seller["tax_number"]) == (None, "303265045"), seller
    merchant.page.goto(f"{SHOP}/console/languages")
    merchant.send("Save", {"Default language": "English"})
    assert api("GET", "/admin/v1/storefront")["languages"] == ["en", "fr"]


def main() -> None:
    # As `shopnode init` leaves it.
    api("PATCH", "/admin/v1/storefront", {"access": "password"})
    with sync_playwright() as playwright:
        browser = launch(playwright)
        merchant, shopper = Merchant(browser), Visitor(browser, "en-GB", 390, True).page
        set_up(merchant)
        buy(shopper, "manual")
        expect(shopper.locator("main")).to_contain_text(COUNTRY.number)
        deadline = time.monotonic() + 60
        while not is_mailed(COUNTRY.number):
            assert time.monotonic() < deadline, "no email has the bank details"
            time.sleep(0.2)
        merchant.search("1001")
        merchant.click("Mark as paid")
        merchant.send(f"Mark {COUNTRY.total} as paid")
        print(f"{CODE}: a paid order after {merchant.steps} steps")
        assert merchant.steps <= MOST_STEPS
        if CODE == "US":
            go_on(merchant, shopper)
        if CODE == "FR":
            change_course(merchant)
    assert api("GET", "/admin/v1/products/teapot")["variants"][0]["details"]["weight_grams"] == 500
    assert len(api("GET", "/admin/v1/invoices")["data"]) == (0 if CODE == "US" else 1)


main()
