"""The home page, reports and SQL."""

import uuid

from merchant import Merchant, api, task
from playwright.sync_api import expect


def euros(amount: int) -> str:
    return f"€{amount // 100:,}.{amount % 100:02}"


@task(3)
def t10_place_a_test_order(merchant: Merchant) -> None:
    address, page = f"{uuid.uuid4().hex[:8]}@example.com", merchant.page
    merchant.send("Place a test order")
    for label, text in {"Email address": address, "Full name": "Test Buyer", "Street and number": "Weg 1", "Postal code": "10115", "City": "Berlin"}.items():
        page.get_by_label(label).first.fill(text)
    merchant.send("Order with obligation to pay")
    merchant.steps += 1
    page.locator("button[value=pay]").click()
    expect(page.get_by_role("heading", level=1)).to_have_text("Thank you for your order")
    (order,) = api("GET", f"/admin/v1/orders?q={address}")["data"]
    assert (order["payment_status"], order["is_test"]) == ("paid", True), order


@task(0)
def t11_see_what_waits_and_todays_sales(merchant: Merchant) -> None:
    report = api("GET", "/admin/v1/reports/sales")
    today = sum(row["total"] for row in report["data"] if (row["key"], row["currency"]) == (report["period"]["to"], "EUR"))
    expect(merchant.page.get_by_role("link", name=f"Today {euros(today)}")).to_be_visible()
    to_ship = api("GET", "/admin/v1/orders?status=open&payment_status=paid&fulfilment_status=unfulfilled,partial&count=true")["count"]
    tiles = merchant.page.get_by_role("navigation", name="What is waiting").get_by_role("link").all_inner_texts()
    waiting = {title: int(count) for title, count in (tile.split("\n") for tile in tiles)}
    assert list(waiting) == ["To ship", "Unpaid", "Payment problems", "Low stock"] and waiting["To ship"] >= to_ship > 0, waiting


@task(2)
def t37_read_sales_best_sellers_and_tax(merchant: Merchant) -> None:
    def in_euros(report: str, part: str) -> dict:
        return next(row for row in api("GET", f"/admin/v1/reports/{report}")[part] if row["currency"] == "EUR")

    merchant.click("Reports")
    merchant.sees(f"Total sales {euros(in_euros('sales', 'totals')['total'])}")
    merchant.click("Best sellers")
    best = in_euros("sales?by=product", "data")
    expect(merchant.page.get_by_role("row").nth(1)).to_contain_text(euros(best["net"]))
    assert merchant.steps == 2

    merchant.start()
    merchant.click("Reports")
    merchant.click("Tax by rate")
    merchant.sees(f"Tax owed {euros(in_euros('tax', 'totals')['tax'])}")
    merchant.sees("19 %")


@task(5)
def run_and_save_a_query(merchant: Merchant) -> None:
    name, query = f"Count {uuid.uuid4().hex[:8]}", "SELECT 6 * 7 AS answer, '<b>' AS text"
    merchant.click("Reports")
    merchant.click("SQL")
    merchant.send("Run query", {"Query": "SELECT nothing FROM orders"})
    expect(merchant.page.get_by_role("alert")).to_contain_text("nothing")
    merchant.send("Run query", {"Query": query})
    expect(merchant.page.get_by_role("cell")).to_have_text(["42", "<b>"])
    merchant.send("Save query", {"Name of the query": name})
    assert {"name": name, "query": query} in api("GET", "/admin/v1/views/sql")["data"]
