"""Uses the console of three nodes in Chromium: live updates, hostile text, and the loss of a node.

The arguments are the link of an owner's invitation, and the path of the shop's `dev.json`.
"""

import json
import re
import time
import urllib.request
import uuid
from pathlib import Path
from urllib.parse import quote

from browser import ARGUMENTS, SHOP, Visitor, join_staff_with_passkey, kill_the_leader, launch
from playwright.sync_api import Browser, expect, sync_playwright

INVITATION, DESCRIBED = ARGUMENTS
KEY = json.loads(Path(DESCRIBED).read_text())["admin_token"]
HOSTILE = "\"'></dd><img/src=x/onerror=alert(1)>{{7*7}}"


def post(path: str, body: dict) -> dict:
    headers = {"Authorization": f"Bearer {KEY}", "Content-Type": "application/json", "Idempotency-Key": str(uuid.uuid4()), "User-Agent": HOSTILE}
    with urllib.request.urlopen(urllib.request.Request(SHOP + path, json.dumps(body).encode(), headers), timeout=30) as answer:
        return json.load(answer)


def place(email: str) -> dict:
    address = {"name": HOSTILE, "line1": "1 Main St", "city": "Berlin", "postal_code": "10115", "country": "DE"}
    return post("/store/v1/orders", {"currency": "EUR", "email": email, "lines": [{"sku": HOSTILE, "quantity": 1}], "shipping_address": address,
                                     "payment": {"provider": "sandbox", "method": "card_ok"}})


def see_changes_live(owner: Visitor) -> dict:
    page = owner.page
    page.goto(f"{SHOP}/console/orders")
    expect(page.get_by_text("No orders yet")).to_be_visible()
    place("ada@example.com")
    page.get_by_role("link", name="1 new").click()
    page.get_by_role("checkbox", name="Select #1001").check()
    # The mail catcher refuses this address, so this order's mail becomes a dead letter.
    order = place("bounce@example.com")
    expect(page.get_by_role("link", name="1 new")).to_be_visible()
    expect(page.locator("tbody tr")).to_have_count(1)
    expect(page.get_by_role("checkbox", name="Select #1001")).to_be_checked()
    page.goto(f"{SHOP}/console/jobs")
    expect(page.get_by_role("button", name="Send again")).to_have_count(1)
    page.goto(f"{SHOP}/console/charts")
    expect(page.get_by_role("img", name="Orders per minute").locator("path.line1")).to_have_count(1)
    return order


def follow_an_order(member: Visitor, order: dict) -> None:
    """Goes from the search to the order, its trace and its log lines, and sends its mail again."""
    page = member.page
    member.open("/console/orders")
    page.get_by_role("searchbox", name="Search orders").fill("Bounce@example.com")
    page.keyboard.press("Enter")
    expect(page.locator("a.row")).to_have_text([f"#{order['number']}"])
    page.locator("a.row").click()
    page.get_by_role("main").get_by_role("button", name="More", exact=True).click()
    for link, heading in (("Traces", "Trace"), ("Log lines", "Logs")):
        page.get_by_role("main").get_by_role("link", name=link, exact=True).first.click()
        expect(page.locator("h1")).to_have_text(heading)
        expect(page.locator("main")).to_contain_text(HOSTILE)
    page.get_by_label("Since").fill(HOSTILE)
    member.press("Search", "/console/logs")
    expect(page.get_by_role("alert")).to_contain_text("Since: ")
    expect(page.get_by_label("Since")).to_have_value(HOSTILE)
    member.open("/console/jobs")
    member.press("Send again", "/console/jobs")
    expect(page.get_by_role("status")).to_be_visible()


def open_pages_with_hostile_text(browser: Browser, owner: Visitor, order: dict) -> None:
    own, product = f"orders/{order['id']}", order["lines"][0]["product_id"]
    paths = [f"/console/{path}" for path in (
        "orders", own, f"{own}/price", f"{own}/items", f"orders/print?orders={order['number']}", f"products/{product}", "stock", "customers/guests",
        "history", f"search?q={quote(HOSTILE[:20])}", f"traces/{order['id']}", f"logs?order={order['id']}", "account/sessions")]
    owner.page.goto(f"{SHOP}/console/account")
    for language, width, with_scripts in (("de-DE", 320, True), ("en-GB", 1280, False)):
        member = Visitor(browser, language, width, with_scripts)
        member.context.add_cookies(owner.context.cookies())
        for path in paths:
            assert member.page.goto(SHOP + path).status == 200, path
            member.look()
            expect(member.page.locator("img[src^=x]")).to_have_count(0)
        if not with_scripts:
            follow_an_order(member, order)
        member.context.close()


def main() -> None:
    variant = {"sku": HOSTILE, "prices": [{"amount": 999, "currency": "EUR"}]}
    post("/admin/v1/products", {"title": HOSTILE, "slug": "tea", "status": "published", "variants": [variant]})
    post("/admin/v1/stock/set", {"sku": HOSTILE, "on_hand": 9})
    with sync_playwright() as playwright:
        browser = launch(playwright)
        owner = Visitor(browser, "en-GB", 1280, True, user_agent=HOSTILE)
        owner.page.goto(f"{SHOP}/console/logs")
        expect(owner.page).to_have_url(re.compile("/console/login"))
        join_staff_with_passkey(owner, INVITATION)
        open_pages_with_hostile_text(browser, owner, see_changes_live(owner))
        kill_the_leader()
        # Nodes keep each other's status for a second, and a new leader can be quicker than that.
        time.sleep(1)
        owner.open("/console")
        owner.page.get_by_role("link", name="See what to do").click()
        expect(owner.page.get_by_text("systemctl start shopnode")).to_be_visible()
        owner.open("/console/logs?level=warn")
        expect(owner.page.get_by_text("Results may be incomplete").first).to_contain_text("does not respond")
        browser.close()


main()
