"""Finding, packing, shipping, correcting and canceling orders."""

import json
import tempfile
import time
import uuid
from collections.abc import Callable
from pathlib import Path
from typing import Any

from browser import SHOP, fetch
from merchant import Merchant, api, task
from playwright.sync_api import expect

CARD = {"provider": "sandbox", "method": "card_ok"}


def unique(prefix: str) -> str:
    return prefix + uuid.uuid4().hex[:10]


def until(look: Callable[[], Any]) -> Any:
    deadline = time.monotonic() + 60
    while not (found := look()):
        assert time.monotonic() < deadline, "the shop did not get there in time"
        time.sleep(0.1)
    return found


def get(order: Any, part: str = "") -> Any:
    return api("GET", f"/admin/v1/orders/{order['id']}{part}")


def new_product() -> str:
    """Returns a SKU with 100 units, which is also its product's title."""
    sku = unique("JUG-").upper()
    api("POST", "/admin/v1/products", {"title": sku, "status": "published", "variants": [{"sku": sku, "prices": [{"amount": 1300, "currency": "EUR"}]}]})
    api("POST", "/admin/v1/stock/set", {"sku": sku, "on_hand": 100})
    return sku


def place(sku: str = "", **changes: object) -> Any:
    """Places an order of three units, and waits for its payment."""
    address = {"name": unique("Ida Brandt"), "line1": "Lindenweg 4", "postal_code": "10115", "city": "Berlin", "country": "DE"}
    body = {"currency": "EUR", "email": unique("ida") + "@example.com", "lines": [{"sku": sku or new_product(), "quantity": 3}]}
    order = api("POST", "/store/v1/orders", body | {"shipping_address": address, "payment": CARD} | changes)
    until(lambda: get(order)["payment_status"] != "processing")
    return get(order)


def shipped(number: str) -> Any:
    order = place()
    api("POST", f"/admin/v1/orders/{order['id']}/fulfilments", {"lines": [{"line": 0, "quantity": 1}], "tracking": {"carrier": "DHL", "number": number}})
    return get(order)


def subjects(order: Any) -> list[str]:
    return [mail["subject"] for mail in json.loads(fetch("/mail"))["data"] if mail["to"] == [order["email"]]]


def total(order: Any) -> str:
    return f"€{order['total']['amount'] / 100:.2f}"


def open_order(merchant: Merchant, order: Any, words: str = "") -> None:
    merchant.start()
    merchant.search(words or f"#{order['number']}")
    expect(merchant.page.locator("h1")).to_have_text(f"#{order['number']}")


def keep_only(orders: list[Any]) -> None:
    """Ships what else waits, so that these orders are the whole list."""
    waiting = api("GET", "/admin/v1/orders?view=to_ship&limit=100")["data"]
    if others := [{"order": order["id"]} for order in waiting if order["id"] not in [own["id"] for own in orders]]:
        api("POST", "/admin/v1/fulfilments", {"orders": others})
        keep_only(orders)


def open_to_ship(merchant: Merchant) -> None:
    merchant.start()
    merchant.steps += 1
    merchant.page.get_by_role("link", name="To ship").click()
    expect(merchant.page.locator("h1")).to_have_text("Orders")


@task(2)
def t12_find_an_order_by_number_or_email_address(merchant: Merchant) -> None:
    order = place()
    for words in (str(order["number"]), order["email"].upper()):
        open_order(merchant, order, words)


@task(2)
def t13_find_an_order_by_name_sku_or_tracking_number(merchant: Merchant) -> None:
    order = shipped(number := unique("JD"))
    for words in (order["shipping_address"]["name"], number):
        open_order(merchant, order, words)
    merchant.page.goto(f"{SHOP}/console/orders?q={order['lines'][0]['sku']}")
    expect(merchant.page.locator("tbody a")).to_have_text([f"#{order['number']}"])


@task(1)
def t14_list_what_is_paid_and_not_shipped(merchant: Merchant) -> None:
    place()
    place(payment=None)
    open_to_ship(merchant)
    waiting = api("GET", "/admin/v1/orders?view=to_ship&limit=50")["data"]
    assert all(order["status"] == "open" for order in waiting)
    expect(merchant.page.locator("tbody a")).to_have_text([f"#{order['number']}" for order in waiting])
    merchant.page.goto(f"{SHOP}/console/orders")
    expect(merchant.page.locator("tbody tr").nth(15)).to_be_in_viewport(ratio=1)


@task(5)
def save_a_view_of_orders(merchant: Merchant) -> None:
    merchant.click("Orders")
    merchant.click("Filter")
    merchant.send("Apply", {"Country": "Germany", "Lowest total": "12.50"})
    merchant.click("Save view")
    merchant.send("Save", {"Name": (name := unique("Germany"))})
    expect(merchant.control(name)).to_have_attribute("aria-current", "page")
    assert {"name": name, "query": "country=DE&min=12.50"} in api("GET", "/admin/v1/views/orders")["data"]
    api("DELETE", f"/admin/v1/views/orders/{name}")


@task(2)
def t15_read_an_order(merchant: Merchant) -> None:
    order = place(details={"note": "<b>Ring</b> twice"})
    api("POST", f"/admin/v1/orders/{order['id']}/fulfilments", {"lines": [{"line": 0, "quantity": 1}], "tracking": {"carrier": "DHL", "number": "JD15"}})
    open_order(merchant, order)
    for text in ("To pack (2)", "<b>Ring</b> twice", total(order), "DHL JD15", f"shipped 1 × {order['lines'][0]['title']}."):
        merchant.sees(text)


@task(3)
def t16_ship_with_tracking(merchant: Merchant) -> None:
    order = place()
    for fields in ({f"Quantity of {order['lines'][0]['title']}": "1", "Tracking number": "JD1"}, {"Tracking number": "JD2"}):
        open_order(merchant, order)
        merchant.click("Ship")
        merchant.send("Mark as shipped", fields | {"Carrier": "DHL"})
    parcels = [(parcel["lines"][0]["quantity"], parcel["tracking"]["number"]) for parcel in get(order)["fulfilments"]]
    assert parcels == [(1, "JD1"), (2, "JD2")], parcels


@task(4)
def t17_ship_twenty_orders_at_once(merchant: Merchant) -> None:
    sku = new_product()
    orders = [place(sku) for _ in range(20)]
    keep_only(orders)
    open_to_ship(merchant)
    merchant.click("Select all")
    merchant.send("Ship")
    for order in orders[:2]:
        api("POST", f"/admin/v1/orders/{order['id']}/cancel")
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "tracking.csv")
        file.write_text("Order,Tracking number\n" + "".join(f"{order['number']},00{order['number']}\n" for order in orders))
        merchant.send("Mark as shipped", {"Carrier": "DHL", "File with tracking numbers": file})
    merchant.sees("18 shipped, 2 not")
    merchant.sees(f"#{orders[0]['number']}: The order is canceled.")
    expect(merchant.page.locator("tbody :checked")).to_have_count(2)
    for order in orders[2:]:
        assert get(order)["fulfilments"][0]["tracking"]["number"] == f"00{order['number']}"


@task(3)
def t18_print_packing_slips_and_a_pick_list(merchant: Merchant) -> None:
    sku = new_product()
    orders = [place(sku), place(sku)]
    keep_only(orders)
    open_to_ship(merchant)
    merchant.click("Select all")
    with merchant.page.expect_popup() as popup:
        merchant.click("Print")
    picks = api("GET", f"/admin/v1/packing-list?orders={orders[0]['number']},{orders[1]['number']}")["picks"]
    assert [pick["item"]["quantity"] for pick in picks] == [6]
    sheets = ["6 items", *(order["shipping_address"]["name"] for order in reversed(orders))]
    expect(popup.value.get_by_role("article")).to_contain_text(sheets)
    # The print dialog blocks its own page.
    merchant.page.goto(popup.value.url.replace("now=true", ""))
    popup.value.close()
    assert merchant.page.pdf().count(b"/Type /Page\n") == len(sheets)


@task(3)
def t19_correct_an_address_an_email_address_and_a_tracking_number(merchant: Merchant) -> None:
    order, email = shipped("JD-WRONG"), unique("right") + "@example.com"
    for button, fields in (
        ("Edit shipping address", {"Street and number": "Lindenweg 14"}),
        ("Edit contact details", {"Email address": email}),
        ("Edit tracking", {"Tracking number": "JD-RIGHT"}),
    ):
        open_order(merchant, order)
        merchant.click(button)
        merchant.send("Save", fields)
    order = get(order)
    assert (order["shipping_address"]["line1"], order["email"]) == ("Lindenweg 14", email)
    tracking = order["fulfilments"][0]["tracking"]
    assert tracking["number"] == "JD-RIGHT" and "WRONG" not in (tracking["url"] or "")
    until(lambda: subjects(order))


@task(3)
def t21_cancel_with_refund_and_restock(merchant: Merchant) -> None:
    order = place()
    open_order(merchant, order)
    merchant.click("Cancel order")
    merchant.send(f"Cancel and refund {total(order)}", {"Reason": "The customer asked for it"})
    until(lambda: get(order)["payment_status"] == "refunded")
    assert (get(order)["status"], get(order)["cancel_reason"]) == ("canceled", "customer")
    assert api("GET", f"/admin/v1/stock?sku={order['lines'][0]['sku']}")["data"][0]["available"] == 100


@task(3)
def t23_mark_a_transfer_as_paid(merchant: Merchant) -> None:
    order = place(payment=None)
    open_order(merchant, order)
    merchant.click("Mark as paid")
    yesterday = time.gmtime(time.time() - 86_400)
    day = time.strftime("%Y-%m-%d", yesterday)
    merchant.send(f"Mark {total(order)} as paid", {"Reference": "Transfer 4711", "Date received": day})
    merchant.sees(time.strftime("%-d %b %Y · Transfer 4711", yesterday))
    assert get(order)["payment_status"] == "paid"


@task(3)
def t23_capture_a_card(merchant: Merchant) -> None:
    order = place(payment=CARD | {"capture": "manual"})
    open_order(merchant, order)
    merchant.click("Capture payment")
    merchant.send("Capture €10.00", {"Amount": "10"})
    until(lambda: get(order)["payment_attempt"]["captured"]["amount"] == 1000)


@task(3)
def t24_leave_a_note_for_colleagues(merchant: Merchant) -> None:
    order = place()
    open_order(merchant, order)
    merchant.send("Add note", {"Note for colleagues": "Call <first>"})
    merchant.sees("Call <first>")
    [note] = get(order, "/notes")["data"]
    assert note["text"] == "Call <first>" and note["author_name"]
    assert "<first>" not in json.dumps(api("GET", f"/store/v1/orders/{order['id']}"))


@task(6)
def keep_a_typed_note_while_shipping(merchant: Merchant) -> None:
    order = place()
    open_order(merchant, order)
    merchant.fill({"Note for colleagues": "Fragile"})
    merchant.click("Ship")
    merchant.send("Mark as shipped")
    merchant.send("Add note")
    assert [note["text"] for note in get(order, "/notes")["data"]] == ["Fragile"]
    assert merchant.page.get_by_label("Note for colleagues").input_value() == ""


@task(3)
def t25_send_an_email_again(merchant: Merchant) -> None:
    order = place()
    [subject] = until(lambda: subjects(order))
    open_order(merchant, order)
    merchant.click("Order confirmation")
    merchant.sees(subject)
    merchant.send("Send again")
    until(lambda: subjects(order) == [subject, subject])
