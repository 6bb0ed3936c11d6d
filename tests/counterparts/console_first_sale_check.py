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
from pypdf import PdfReader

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
    # The rows of tax on that page and in that email, the buyer's tax ID, and what the invoice must say.
    taxes: tuple[str, ...] = ()
    buyer_id: str = ""
    invoice: tuple[str, ...] = ()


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
    "CA": Country(
        "Canada",
        {"Postal code": "h3z2y7", "City": "Montréal", "State or province": "Quebec", "Time zone": "America/Montreal", "GST/HST number": "123456782RT0001"},
        "500 g",
        {"QST number": "1234567890TQ0001"},
        {"Transit and institution number": "11000 001", "Account number": "1234567"},
        "11000-001",
        "CA$33.23",
        ("TPS 5", "TVQ 9,975"),
        "123026635 RT0001",
        ("N° de TPS/TVH", "123456782 RT0001", "N° de TVQ", "1234567890 TQ0001", "TPS 5 % sur 28,90 $ 1,45 $", "TVQ 9,975 % sur 28,90 $ 2,88 $", "H3Z 2Y7"),
    ),
    "AU": Country(
        "Australia",
        {"Postal code": "3000", "City": "Melbourne", "State or province": "Victoria", "Time zone": "Australia/Melbourne", "ABN": "51824753556"},
        "500 g",
        {},
        {"BSB": "062000", "Account number": "12345678"},
        "062-000",
        "A$28.90",
        ("Including 10% GST",),
        "83 914 571 673",
        ("Tax invoice", "ABN 51 824 753 556", "GST 10% on $26.27 $2.63"),
    ),
    "NZ": Country(
        "New Zealand",
        {"Postal code": "6011", "City": "Wellington", "GST number": "123456785"},
        "500 g",
        {},
        {"Account number": "11-0000-0000000-010"},
        "11-0000-0000000-010",
        "NZ$28.90",
        ("Including 15% GST",),
        "136-410-132",
        ("Tax invoice", "GST number 123-456-785", "GST 15% on NZ$25.13 NZ$3.77"),
    ),
    "CH": Country(
        "Switzerland",
        {"Postal code": "8001", "City": "Zürich", "VAT number": "CHE123456788"},
        "500 g",
        {},
        {"IBAN": "CH93 0076 2011 6238 5295 7"},
        "CH93 0076",
        "CHF 28.90",
        ("8.1 % MWST",),
        "CHE-107.787.577",
        ("MWST-Nr. CHE-123.456.788 MWST", "MWST 8.1% auf CHF 26.73 CHF 2.17"),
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
        step(merchant, "Set up invoices", {"Register": REGISTERS[CODE]} if CODE in REGISTERS else {}, "Save these settings")
        done.append("Set up invoices")
        merchant.click("Home")
    for title in done:
        expect(merchant.page.get_by_role("listitem").filter(has_text=title)).to_contain_text("Done")
    assert ("does not know this country’s rules" in merchant.page.inner_text("main")) == (CODE == "US")
    merchant.click("Open your shop")
    merchant.send("Save", {"Everyone": True})
    if CODE == "CA":
        # A second language is no part of the counted set-up.
        merchant.steps -= 2
        merchant.click("Languages of the shop: en-CA")
        merchant.send("Save", {"Default language": "Français (Canada)"})


def buy(page: Page, payment: str) -> None:
    """Finds the controls by their markup, because each country has other words."""
    page.goto(SHOP)
    page.get_by_role("link", name="Teapot").first.click()
    page.locator("main .action button").click()
    page.locator("a[href$='/checkout']").filter(visible=True).first.click()
    typed = {"email": ADA, "name": "Ada Lovelace", "line1": "Kai 9", "city": COUNTRY.details["City"], "postal_code": COUNTRY.details["Postal code"]}
    for name, text in typed.items():
        page.locator(f"#{name}").fill(text)
    if COUNTRY.buyer_id:
        page.locator("details:has(#vat_id) summary").click()
        page.locator("#vat_id").fill(COUNTRY.buyer_id)
    if region := COUNTRY.details.get("State or province"):
        page.locator("#region").select_option(label=region)
        expect(page.locator("main")).to_contain_text(COUNTRY.taxes[-1] if COUNTRY.taxes else COUNTRY.total)
    page.locator(f"input[name=payment][value^={payment}]").check()
    page.locator("button.order").click()


def is_mailed(text: str) -> bool:
    mails = (fetch(f"/mail/{mail['number']}") for mail in json.loads(fetch("/mail"))["data"])
    bodies = (email.message_from_bytes(mail, policy=email.policy.default).get_body(("plain",)) for mail in mails)
    return any(body and text in body.get_content() for body in bodies)


def check_documents(shopper: Page) -> None:
    shopper.reload()
    for tax in COUNTRY.taxes:
        expect(shopper.locator("main")).to_contain_text(tax)
        assert is_mailed(tax), tax
    if CODE == "CH":
        assert is_mailed("CHE-123.456.788")
    with shopper.expect_download() as download:
        shopper.get_by_role("link", name="INV-").click()
    text = " ".join(PdfReader(download.value.path()).pages[0].extract_text().split())
    for part in (*COUNTRY.invoice, COUNTRY.buyer_id, "Harbour Tea Ltd", "Ada Lovelace", "Teapot"):
        assert part in text, f"no {part} in {text}"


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
    expect(merchant.page.locator("main")).not_to_contain_text("cannot check their VAT IDs")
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
        if COUNTRY.invoice:
            check_documents(shopper)
        if CODE == "US":
            go_on(merchant, shopper)
        if CODE == "FR":
            change_course(merchant)
    assert api("GET", "/admin/v1/products/teapot")["variants"][0]["details"]["weight_grams"] == 500
    assert len(api("GET", "/admin/v1/invoices")["data"]) == (0 if CODE == "US" else 1)


main()
