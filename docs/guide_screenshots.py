#!/usr/bin/env python3
"""Follows the guide's main steps in a new `shopnode dev --no-demo`, and takes its screenshots.

Usage: docs/guide_screenshots.py DEV_JSON

It finds controls by their labels, so a renamed one stops it: correct the guide too. It needs the same tools as `docs/screenshot.py`.
"""

import re
import sys
from dataclasses import dataclass
from pathlib import Path

from dev_shop import open_shop
from playwright.sync_api import Locator, Page

IMAGES = Path(__file__).parent / "guide/images"
WIDTH_PX = 1200
PRODUCTS_CSV = b"""Handle,Title,Variant SKU,Variant Price,Variant Inventory Qty
teapot,Teapot,TEAPOT,39.00,12
sencha,Sencha,SENCHA,9.50,40
"""


@dataclass(frozen=True)
class Console:
    page: Page

    def open(self, *entries: str) -> None:
        """Follows entries of the navigation, starting at Home."""
        self.page.goto("/console")
        for entry in entries:
            self.click(self.page.get_by_role("navigation").get_by_role("link", name=re.compile(f"^{entry}")).first)

    def click(self, control: Locator) -> None:
        control.click()
        self.settle()

    def settle(self) -> None:
        # Live pages keep a request open, so the network is never idle.
        self.page.wait_for_timeout(500)
        self.page.wait_for_load_state()

    def area(self) -> Locator:
        """The open dialog, or else the page's content."""
        return self.page.locator("main, dialog:visible").last

    def press(self, *labels: str) -> None:
        for label in labels:
            button = self.area().get_by_role("button", name=label, exact=True)
            self.click(button.or_(self.area().get_by_role("link", name=label, exact=True)).first)

    def field(self, label: str) -> Locator:
        return self.area().get_by_label(re.compile(rf"^\s*{re.escape(label)}")).filter(visible=True).first

    def fill(self, values: dict[str, str]) -> None:
        for label, value in values.items():
            self.field(label).fill(value)

    def expect(self, text: str) -> None:
        self.page.get_by_text(re.compile(re.escape(text))).filter(visible=True).first.wait_for()

    def save(self) -> None:
        self.press("Save")
        self.expect("Saved")

    def shoot(self, name: str, height_px: int = 700) -> None:
        self.page.set_viewport_size({"width": WIDTH_PX, "height": height_px})
        self.page.evaluate("document.activeElement.blur(); scrollTo(0, 0)")
        self.page.mouse.move(0, 0)
        self.settle()
        self.page.screenshot(path=IMAGES / f"{name}.jpg", quality=80, animations="disabled")


def set_up(console: Console) -> None:
    console.open()
    console.field("Country").select_option(label="Ireland")
    console.press("Set country", "Enter your name and address")
    console.fill({"Shop name": "Tea House", "Legal name": "Tea House", "VAT ID": "IE1234567T"})
    console.fill({"Street and number": "1 Market Street", "Postal code": "D02 X285", "City": "Dublin"})
    console.save()
    console.open()
    console.shoot("checklist")


def add_product(console: Console) -> None:
    console.open("Products")
    console.press("Add product")
    console.fill({"Title": "Stoneware mug", "Price": "18.00", "Quantity": "20", "SKU": "MUG"})
    console.shoot("product", 1070)
    console.press("Save")
    console.expect("Product added")


def import_products(console: Console) -> None:
    console.open("Products", "Imports")
    console.field("CSV or Excel file").set_input_files({"name": "products_export.csv", "mimeType": "text/csv", "buffer": PRODUCTS_CSV})
    console.press("Show preview")
    console.expect("Import this file")
    console.shoot("import")
    console.press("Import this file")
    console.expect("Undo import")


def set_up_shipping_and_tax(console: Console) -> None:
    console.open("Settings", "Shipping")
    console.fill({"Name at checkout": "Standard", "Price": "4.90", "Free from a subtotal of": "50.00"})
    console.shoot("shipping")
    console.save()
    console.open("Settings", "Tax")
    console.press("Set up tax")
    console.expect("Rates that you charge")


def add_bank_transfer(console: Console) -> None:
    console.open("Settings", "Payments")
    console.press("Add bank transfer")
    console.fill({"Account holder": "Tea House", "IBAN": "IE29 AIBK 9311 5212 3456 78"})
    console.shoot("bank-transfer")
    console.save()


def edit_email(console: Console) -> None:
    console.open("Settings", "Email")
    console.press("Order confirmation")
    console.fill({"Message": "Thank you for choosing {shop}. Enjoy your tea!"})
    console.expect("Thank you for choosing Tea House")
    console.shoot("email")
    console.save()


def switch_on_invoices(console: Console) -> None:
    console.open("Settings", "Invoice settings")
    console.field("On payment").check()
    console.save()


def place_order(console: Console) -> None:
    console.page.goto("/cart/MUG:2,SENCHA:1")
    console.fill({"Email address": "customer@example.com", "Full name": "Test Customer"})
    console.fill({"House number and street": "2 Main Street", "Town or city": "Dublin"})
    console.field("Bank transfer").check()
    console.press("Order with obligation to pay")
    console.page.wait_for_url("**/orders/**")


def ship_order(console: Console) -> None:
    console.open("Orders")
    console.press("#1001", "Mark as paid", "Mark €50.40 as paid")
    console.open("Orders")
    console.press("To ship", "#1001")
    console.shoot("order")
    console.press("Ship")
    console.fill({"Carrier": "DHL", "Tracking number": "JD0123456789"})
    console.press("Mark as shipped")


def take_return(console: Console) -> None:
    console.open("Orders")
    console.press("#1001", "Return or exchange")
    console.fill({"Returned quantity of Stoneware mug": "1"})
    console.expect("Refund €18.00")
    console.shoot("return", 800)
    console.press("Refund €18.00")
    console.open("Orders")
    console.press("#1001", "Record €18.00 as sent")


def create_discount(console: Console) -> None:
    console.open("Discounts")
    console.press("Create discount")
    console.fill({"Title": "Welcome", "Code": "WELCOME10", "Percentage": "10"})
    console.press("Try on past orders")
    console.shoot("discount")
    console.press("Save")


def open_books(console: Console) -> None:
    console.open("Reports", "Books")
    console.press("Period", "This month")
    console.expect("Download all files")
    console.shoot("books")


def invite_colleague(console: Console) -> None:
    console.open("Settings", "Staff")
    console.fill({"Email address": "warehouse@example.com"})
    console.field("Role").select_option(label="Warehouse")
    console.shoot("staff")
    console.press("Send invitation")
    console.expect("Invitation link")


with open_shop(Path(sys.argv[1])) as shop:
    console = Console(shop.browser.new_page(base_url=shop.url, locale="en-GB"))
    console.page.goto(shop.sign_in_url)
    set_up(console)
    add_product(console)
    import_products(console)
    set_up_shipping_and_tax(console)
    add_bank_transfer(console)
    edit_email(console)
    switch_on_invoices(console)
    place_order(console)
    ship_order(console)
    take_return(console)
    create_discount(console)
    open_books(console)
    invite_colleague(console)
