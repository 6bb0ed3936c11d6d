"""Discounts, gift cards and content."""

import email
import email.policy
import json
import time
import uuid
from datetime import datetime
from typing import Any
from zoneinfo import ZoneInfo

from browser import SHOP, fetch
from merchant import Merchant, api, task
from playwright.sync_api import expect


def unique(start: str) -> str:
    return start + uuid.uuid4().hex[:8]


def discount(words: str) -> Any:
    [found] = api("GET", f"/admin/v1/promotions?q={words}")["data"]
    return found


def new_discount(merchant: Merchant) -> None:
    merchant.start()
    merchant.click("Discounts")
    merchant.click("Create discount")


@task(4)
def t33_make_a_discount_code(merchant: Merchant) -> None:
    code = unique("TEN").upper()
    new_discount(merchant)
    merchant.fill({"Code": code.lower(), "Percentage": "10", "Minimum subtotal": "5"})
    expect(merchant.page.locator("#trial")).to_contain_text("orders would change")
    assert not api("GET", f"/admin/v1/promotions?q={code}")["data"]
    merchant.send("Save")
    saved = discount(code)["promotion"]
    assert (saved["code"], saved["kind"], saved["percent"]) == (code, "order_percentage", "10")
    assert saved["min_subtotals"] == [{"amount": 500, "currency": "EUR"}]


@task(4)
def t33_schedule_a_sale_with_an_excluded_product(merchant: Merchant) -> None:
    title, sku = unique("Sale"), unique("SPARED")
    api("POST", "/admin/v1/products", {"title": sku, "variants": [{"sku": sku}]})
    new_discount(merchant)
    merchant.click("Exclude products")
    merchant.fill({"Title": title, "Automatically": True, "Type": "Percentage off each item", "Percentage": "20", "Find products": sku})
    merchant.send("Save", {"Start": "2090-07-01", "Start: time (optional)": "09:00", "End": "2090-07-07", sku: True})
    found = discount(title)
    saved, zone = found["promotion"], ZoneInfo(api("GET", "/admin/v1/settings")["time_zone"])
    assert (found["state"], saved["code"], saved["excluded"]["skus"]) == ("scheduled", None, [sku])
    assert datetime.fromisoformat(saved["from"]) == datetime(2090, 7, 1, 9, tzinfo=zone)


@task(4)
def t33_hand_out_single_use_codes_for_free_shipping(merchant: Merchant) -> None:
    title = unique("Post")
    new_discount(merchant)
    fields: dict[str, str | bool] = {"Title": title, "With single-use codes": True, "Number of codes": "25", "Codes begin with": "post"}
    merchant.send("Save", {**fields, "Type": "Free shipping", "Standard delivery": True})
    with merchant.page.expect_download() as download:
        merchant.click("Download codes")
    rows = download.value.path().read_text().splitlines()[1:]
    assert len(rows) == 25 and all(row.startswith("POST-") for row in rows)
    saved = discount(rows[0].split(",")[0])["promotion"]
    assert (saved["title"], saved["shipping_methods"]) == (title, ["standard"])


@task(4)
def change_a_discount_that_a_colleague_has_changed(merchant: Merchant) -> None:
    name = unique("shared")
    stored = {"name": name, "code": name, "kind": "order_percentage", "percent": "10"}
    api("PUT", f"/admin/v1/promotions/{name}", stored)
    merchant.start()
    merchant.click("Discounts")
    merchant.click(name.upper())
    api("PUT", f"/admin/v1/promotions/{name}", {**stored, "max_uses": 7})
    merchant.fill({"Type": "Amount off the order", "Amount": "5"})
    merchant.click("Save")
    merchant.sees("Someone else has saved: 7")
    merchant.send("Save")
    saved = discount(name)["promotion"]
    assert (saved["percent"], saved["amounts"], saved["max_uses"]) == (None, [{"amount": 500, "currency": "EUR"}], 7)


def mail_to(address: str) -> str:
    deadline = time.monotonic() + 60
    while not (ours := [mail for mail in json.loads(fetch("/mail"))["data"] if mail["to"] == [address]]):
        assert time.monotonic() < deadline, f"no email for {address}"
        time.sleep(0.2)
    body = email.message_from_bytes(fetch(f"/mail/{ours[0]['number']}"), policy=email.policy.default).get_body(("plain",))
    assert body
    return str(body.get_content())


@task(3)
def t35_issue_a_gift_card(merchant: Merchant) -> None:
    address = unique("gift") + "@example.com"
    customer = api("POST", "/admin/v1/customers", {"email": address})
    merchant.start()
    merchant.click("Discounts")
    merchant.click("Issue gift card")
    merchant.send("Issue €25.00", {"Amount": "25", "Send the code to": address, "Customer’s email address": address, "Note": "Late parcel"})
    code = merchant.page.locator(".gift-code").inner_text()
    merchant.page.reload()
    merchant.sees(code)
    [card] = api("GET", f"/admin/v1/gift-cards?customer_id={customer['id']}")["data"]
    assert (card["balance"]["amount"], card["note"], card["ending"]) == (2500, "Late parcel", code[-4:])
    assert code in mail_to(address)


@task(3)
def write_and_translate_a_page(merchant: Merchant) -> None:
    title = unique("care")
    merchant.start()
    merchant.click("Content")
    merchant.click("Add page")
    text = merchant.page.get_by_role("textbox", name="Text", exact=True)
    text.press_sequentially("Rinse & dry.\nNo soap.")
    merchant.send("Save", {"Title": title, "Title (German)": "Pflege"})
    saved = api("GET", f"/admin/v1/pages/{title}")
    assert (saved["body"], saved["translations"]["de"]["title"]) == ("<p>Rinse &amp; dry.</p><p>No soap.</p>", "Pflege")
    expect(text.locator("p")).to_have_text(["Rinse & dry.", "No soap."])


@task(4)
def put_a_link_first_in_the_main_menu(merchant: Merchant) -> None:
    title, before = unique("New"), api("GET", "/admin/v1/storefront")["menus"]
    merchant.start()
    merchant.click("Content")
    merchant.click("Menus")
    merchant.click("Add an entry")
    merchant.fill({"Position": "1", "Title": title, "Link": "/collections/all"}, merchant.page.get_by_role("group", name="New entry"))
    merchant.send("Save")
    added = {"title": title, "url": "/collections/all", "links": []}
    assert api("GET", "/admin/v1/storefront")["menus"] == {**before, "main": [added, *before["main"]]}
    api("PATCH", "/admin/v1/storefront", {"menus": before})


@task(4)
def add_a_link_to_the_automatic_menu(merchant: Merchant) -> None:
    def german_menu() -> list[str]:
        merchant.page.goto(f"{SHOP}/de")
        return merchant.page.locator("#menu li a:not([lang])").all_text_contents()

    before = api("GET", "/admin/v1/storefront")["menus"]
    api("PATCH", "/admin/v1/storefront", {"menus": {"main": []}})
    shown = german_menu()
    merchant.start()
    for control in ("Content", "Menus", "Add an entry"):
        merchant.click(control)
    merchant.fill({"Title": "Outlet", "Link": "/collections/all"}, merchant.page.get_by_role("group", name="New entry"))
    merchant.send("Save")
    assert german_menu() == [*shown, "Outlet"] and len(shown) > 1, shown
    api("PATCH", "/admin/v1/storefront", {"menus": before})


@task(3)
def translate_the_announcement(merchant: Merchant) -> None:
    text, before = unique("Closed"), api("GET", "/admin/v1/storefront")
    api("PATCH", "/admin/v1/storefront", {"announcement": text})
    merchant.start()
    merchant.click("Content")
    merchant.click("Translations")
    merchant.send("Save", {text: "Geschlossen"})
    assert api("GET", "/admin/v1/storefront")["translations"]["de"] == {**before["translations"]["de"], text: "Geschlossen"}
    assert merchant.steps == 3

    api("PATCH", "/admin/v1/storefront", {"announcement": f"{text}!"})
    merchant.start()
    merchant.click(merchant.page.get_by_role("link", name="Review the translations of").inner_text())
    merchant.send("Save", {"The translation is still correct": True})
    assert api("GET", "/admin/v1/storefront")["translations"]["de"][f"{text}!"] == "Geschlossen"
    api("PATCH", "/admin/v1/storefront", {"announcement": before["announcement"], "translations": {"de": {text: None, f"{text}!": None}}})


@task(5)
def add_and_change_a_redirect(merchant: Merchant) -> None:
    old = unique("/0-old/")
    merchant.start()
    merchant.click("Content")
    merchant.click("Redirects")
    merchant.click("Add redirect")
    merchant.send("Save", {"Old address": f"https://old.example{old}", "New address": "/pages/abuot"})
    merchant.send("Save", {f"New address of {old}": "/pages/about"})
    assert api("GET", f"/admin/v1/redirects?q={old}")["data"] == [{"from": old, "to": "/pages/about"}]
