"""Customers, orders taken by phone, and privacy requests."""

import email
import email.policy
import json
import re
import time
import uuid
from pathlib import Path
from typing import Any

from browser import SHOP, fetch
from merchant import Merchant, api, task
from playwright.sync_api import expect

ADDRESS = {"name": "Nora Quist", "line1": "Lindenweg 4", "postal_code": "10115", "city": "Berlin", "country": "DE"}


def euros(amount: int) -> dict[str, object]:
    return {"amount": amount, "currency": "EUR"}


def unique(prefix: str) -> str:
    return prefix + uuid.uuid4().hex[:10]


def add_customer() -> Any:
    return api("POST", "/admin/v1/customers", {"email": unique("nora") + "@example.com", "name": unique("Nora Quist"), "addresses": [ADDRESS]})


def paid_order(to: str, customer_id: str | None = None) -> Any:
    line = {"title": "Repair", "quantity": 1, "unit_price": euros(2500), "needs_shipping": False}
    content = {"currency": "EUR", "lines": [line], "email": to, "customer_id": customer_id, "billing_address": ADDRESS}
    draft = api("POST", "/admin/v1/drafts", content)
    return api("POST", f"/admin/v1/drafts/{draft['id']}/place", {"payment": "paid"})["order"]


def link_mailed_to(to: str) -> str:
    deadline = time.monotonic() + 60
    while not (mails := [mail for mail in json.loads(fetch("/mail"))["data"] if mail["to"] == [to]]):
        assert time.monotonic() < deadline, f"no email for {to}"
        time.sleep(0.2)
    body = email.message_from_bytes(fetch(f"/mail/{mails[0]['number']}"), policy=email.policy.default).get_body(("plain",))
    link = body and re.search(r"http\S+/orders/\S+", body.get_content())
    assert link, body
    return link[0]


@task(2)
def t26_find_a_customer_and_see_their_orders(merchant: Merchant) -> None:
    customer = add_customer()
    order = paid_order(customer["email"], customer["id"])
    merchant.start()
    merchant.search(customer["name"].split()[-1])
    merchant.sees(f"#{order['number']}")
    (listed,) = api("GET", f"/admin/v1/customers?email={customer['email']}&purchases=true")["data"]
    assert (listed["purchases"]["orders"], listed["purchases"]["spent"]) == (1, [order["total"]]), listed
    expect(merchant.page.locator(".purchases")).to_contain_text(f"€{order['total']['amount'] / 100:.2f}")


@task(4)
def t26_edit_a_customer(merchant: Merchant) -> None:
    customer = add_customer()
    merchant.start()
    merchant.search(customer["email"])
    merchant.steps += 1
    merchant.page.locator("summary", has_text="Lindenweg 4").click()
    merchant.send("Save", {"Phone": "030 901820", "Street and number": "Ahornweg 7", "Note": "Prefers calls", "Tags": "vip", "Tags 2": "trade"})
    saved = api("GET", f"/admin/v1/customers/{customer['id']}")
    assert saved["phone"].endswith("901820") and [address["line1"] for address in saved["addresses"]] == ["Ahornweg 7"], saved
    assert (saved["internal"]["note"], saved["internal"]["tags"], saved["name"]) == ("Prefers calls", ["vip", "trade"], customer["name"]), saved


@task(6)
def t29_enter_a_phone_order_and_send_a_payment_link(merchant: Merchant) -> None:
    title, sku, to = unique("Lantern "), unique("LAN-"), unique("caller") + "@example.com"
    api("POST", "/admin/v1/products", {"title": title, "status": "published", "variants": [{"sku": sku, "prices": [euros(4000)]}]})
    api("POST", "/admin/v1/stock/set", {"sku": sku, "on_hand": 5})
    merchant.start()
    merchant.click("Orders")
    merchant.click("Create order")
    merchant.send(re.compile(f"^Add {re.escape(title)}"), {"Find a product by name or SKU": title})
    address = {"Full name": "Nora Quist", "Street and number": "Lindenweg 4", "Postal code": "10115", "City": "Berlin", "Country": "Germany"}
    merchant.fill({f"Quantity of {title}": "2", f"Price of {title}": "35", "Email": to, "Own price for shipping": "3", **address})
    expect(merchant.page.locator("dd.total")).to_have_text("€73.00")
    merchant.send("Continue to payment")
    merchant.send("Send link for €73.00")

    link = link_mailed_to(to)
    expect(merchant.page.get_by_label("Payment link")).to_have_value(link)
    path = "/admin/v1/orders/" + link.split("/")[-2]
    assert api("GET", path)["status"] == "pending_payment"
    buyer = merchant.tab()
    buyer.goto(link)
    buyer.get_by_role("button", name="Pay €73.00").click()
    buyer.locator("button[value=pay]").click()
    expect(buyer.get_by_role("heading", level=1)).to_have_text("Thank you for your order")
    buyer.close()
    order = api("GET", path)
    assert (order["payment_status"], order["total"], order["lines"][0]["quantity"]) == ("paid", euros(7300), 2), order


@task(3)
def t39_export_the_data_of_a_guest(merchant: Merchant) -> None:
    to = unique("guest") + "@example.com"
    numbers = {paid_order(to)["number"] for _ in range(2)}
    merchant.start()
    merchant.click("Customers")
    merchant.click("Privacy request")
    merchant.fill({"Email address": to.upper()})
    with merchant.page.expect_download() as download:
        merchant.click("Download data")
    data = json.loads(Path(download.value.path()).read_text())
    assert {order["number"] for order in data["guest_orders"]} == numbers and data == api("GET", f"/admin/v1/privacy/export?email={to}"), data


@task(3)
def t39_erase_an_account_and_its_guest_orders(merchant: Merchant) -> None:
    customer = add_customer()
    orders = [paid_order(customer["email"]), paid_order(customer["email"], customer["id"])]
    merchant.page.goto(f"{SHOP}/console/customers/privacy?email={customer['email']}")
    merchant.click("Erase personal data")
    merchant.sees("Confirm that this address's data should be erased")
    assert not api("GET", f"/admin/v1/customers/{customer['id']}")["erased_at"]
    merchant.start()
    merchant.click("Customers")
    merchant.click("Privacy request")
    merchant.send("Erase personal data", {"Email address": customer["email"], "This cannot be undone": True})
    merchant.sees("The personal data was erased")
    assert api("GET", f"/admin/v1/customers/{customer['id']}")["erased_at"]
    for order in orders:
        erased = api("GET", f"/admin/v1/orders/{order['id']}")
        assert (erased["email"], erased["billing_address"], erased["total"]) == (None, None, order["total"]), erased
