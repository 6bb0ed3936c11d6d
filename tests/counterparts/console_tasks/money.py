"""Changing the items of an order, and refunding them."""

import uuid
from typing import Any

from merchant import Merchant, api, task
from playwright.sync_api import expect

from console_tasks.drafts import link_mailed_to
from console_tasks.orders import until

ADDRESS = {"name": "Ada Byron", "line1": "Hauptstraße 1", "city": "Berlin", "postal_code": "10115", "country": "DE"}


def new_product(**prices: int) -> str:
    """Returns the title. The SKU of each size is the title, a hyphen and the size, with 10 units in stock."""
    title = f"Shirt{uuid.uuid4().hex[:6]}"
    variants = [{"sku": f"{title}-{size}", "options": {"Size": size}, "prices": [{"amount": price, "currency": "EUR"}]} for size, price in prices.items()]
    api("POST", "/admin/v1/products", {"title": title, "status": "published", "options": ["Size"], "variants": variants})
    for size in prices:
        api("POST", "/admin/v1/stock/set", {"sku": f"{title}-{size}", "on_hand": 10})
    return title


def read(order: Any) -> Any:
    return api("GET", f"/admin/v1/orders/{order['id']}")


def paid_order(sku: str, quantity: int) -> Any:
    body = {"currency": "EUR", "email": f"{uuid.uuid4().hex[:8]}@example.com", "shipping_address": ADDRESS, "lines": [{"sku": sku, "quantity": quantity}]}
    order = api("POST", "/store/v1/orders", {**body, "payment": {"provider": "sandbox", "method": "card_ok", "capture": "automatic"}})
    until(lambda: read(order)["payment_status"] == "paid")
    return read(order)


def available(sku: str) -> int:
    return int(api("GET", f"/store/v1/availability?sku={sku}")["data"][0]["available"])


def open_page(merchant: Merchant, order: Any, link: str) -> None:
    merchant.start()
    merchant.search(str(order["number"]))
    merchant.click(link)


@task(4)
def t20_add_an_item(merchant: Merchant) -> None:
    ordered, other = new_product(M=2000), new_product(M=750)
    order = paid_order(f"{ordered}-M", 1)
    open_page(merchant, order, "Edit items")
    merchant.fill({"Find a product": f"{other}-M"})
    merchant.click(f"Add {other}, M")
    merchant.send("Save and ask for €7.50")
    edited = read(order)
    assert (edited["balance_due"]["amount"], edited["lines"][1]["sku"], available(f"{other}-M")) == (750, f"{other}-M", 9)

    buyer = merchant.tab()
    buyer.goto(link_mailed_to(order["email"]))
    buyer.get_by_role("button", name="Pay €7.50").click()
    buyer.locator("button[value=pay]").click()
    expect(buyer.get_by_role("heading", level=1)).to_have_text("Thank you for your order")
    buyer.close()
    assert [payment["captured"]["amount"] for payment in read(order)["payment_attempts"]] == [order["total"]["amount"], 750]


@task(4)
def t20_swap_an_item(merchant: Merchant) -> None:
    title = new_product(M=2000, S=1800)
    order = paid_order(f"{title}-M", 1)
    open_page(merchant, order, "Edit items")
    merchant.send("Save and refund €2.00", {f"Swap {title}, M for": "S · €18.00"})
    assert [refund["amount"]["amount"] for refund in read(order)["refunds"]] == [200]
    assert (available(f"{title}-M"), available(f"{title}-S")) == (10, 9)


@task(4)
def t20_remove_an_item(merchant: Merchant) -> None:
    title = new_product(M=500)
    order = paid_order(f"{title}-M", 3)
    open_page(merchant, order, "Edit items")
    merchant.send("Save and refund €10.00", {f"Quantity of {title}, M": "1"})
    assert read(order)["lines"][0]["canceled"] == 2


@task(4)
def t22_refund_chosen_items(merchant: Merchant) -> None:
    title = new_product(M=1300)
    order = paid_order(f"{title}-M", 2)
    api("POST", f"/admin/v1/orders/{order['id']}/fulfilments", {})
    open_page(merchant, order, "Refund")
    merchant.send("Refund €13.00", {"Reason for the refund": "Returned", f"Shipped quantity of {title}, M": "1"})
    [refund] = read(order)["refunds"]
    assert (refund["amount"]["amount"], refund["purpose"]["reason"], available(f"{title}-M")) == (1300, "returned", 9)


@task(0)
def refund_without_scripts_beside_a_colleague(merchant: Merchant) -> None:
    title = new_product(M=1000)
    order = paid_order(f"{title}-M", 3)
    browser = merchant.context.browser
    assert browser
    plain = Merchant(browser, 390, with_scripts=False)
    open_page(plain, order, "Refund")
    plain.send("Update summary", {f"Unshipped quantity of {title}, M": "4"})
    plain.sees("A quantity is higher than what is left to refund.")
    plain.send("Update summary", {f"Unshipped quantity of {title}, M": "1"})
    api("POST", f"/admin/v1/orders/{order['id']}/cancel", {"lines": [{"line": 0, "quantity": 1}]})
    plain.click("Refund €10.00")
    plain.sees("The order has changed meanwhile, so this was not carried out.")
    plain.look()
    plain.context.close()
    assert len(read(order)["refunds"]) == 1


@task(3)
def why_this_price(merchant: Merchant) -> None:
    order = paid_order(f"{new_product(M=1190)}-M", 2)
    open_page(merchant, order, "Why this price?")
    merchant.sees("2 units make €23.80.")
    merchant.sees("The price includes €3.80 of")
