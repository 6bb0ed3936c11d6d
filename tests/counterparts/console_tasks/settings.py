"""Settings. Each task restores what other tasks rely on."""

import tempfile
import uuid
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from merchant import DEV, Merchant, api, task
from playwright.sync_api import expect


@contextmanager
def restored(table: str) -> Iterator[Any]:
    before = api("GET", f"/admin/v1/{table}")
    try:
        yield before
    finally:
        api("PUT", f"/admin/v1/{table}", {**before, "revision": None})


@task(1)
def t01_get_into_the_console(merchant: Merchant) -> None:
    merchant.context.clear_cookies()
    merchant.steps += 1
    merchant.page.goto(DEV["console_url"])
    expect(merchant.page.get_by_role("heading", level=1)).to_have_text("Home")
    assert any(member["role"] == "owner" for member in api("GET", "/admin/v1/staff?limit=100")["data"])


@task(3)
def t02_set_name_address_logo_and_time_zone(merchant: Merchant) -> None:
    settings, identity = api("GET", "/admin/v1/settings"), api("GET", "/admin/v1/storefront")["identity"]
    with tempfile.TemporaryDirectory() as directory:
        logo = Path(directory) / "logo.png"
        merchant.page.get_by_role("heading", level=1).screenshot(path=logo)
        merchant.click("Settings")
        merchant.send("Save", {"Shop name": "Harbour Tea", "Upload a logo": logo, "Legal name": "Harbour Tea GmbH", "Street and number": "Kai 7",
                               "Postal code": "1010", "City": "Wien", "Country": "Austria", "Time zone": "Europe/Vienna"})
    saved, theirs = api("GET", "/admin/v1/settings"), api("GET", "/admin/v1/storefront")["identity"]
    api("PATCH", "/admin/v1/settings", {"store_name": settings["store_name"], "time_zone": settings["time_zone"]})
    api("PATCH", "/admin/v1/storefront", {"identity": {"logo": None, **identity}})
    assert (saved["store_name"], saved["time_zone"]) == ("Harbour Tea", "Europe/Vienna"), saved
    assert (theirs["address"]["line1"], theirs["address"]["country"], theirs["email"]) == ("Kai 7", "AT", identity["email"]), theirs
    assert theirs["logo"].startswith("/"), theirs


@task(3)
def t05_set_shipping_zones_and_prices(merchant: Merchant) -> None:
    with restored("shipping") as before:
        merchant.click("Settings")
        merchant.click("Shipping")
        merchant.fill({"Name at checkout": "Alpine post", "Country or state": "Switzerland"})
        merchant.send("Save", {"Another country": "Liechtenstein", "Price": "12.50", "Free from a subtotal of": "200"})
        *others, added = api("GET", "/admin/v1/shipping")["methods"]
        assert others == before["methods"]
        assert (added["title"], added["zone"], added["price"]["amount"], added["free_from"]["amount"]) == ("Alpine post", ["CH", "LI"], 1250, 20000), added


@task(3)
def t06_set_up_tax(merchant: Merchant) -> None:
    with restored("tax"):
        api("DELETE", "/admin/v1/tax")
        merchant.click("Settings")
        merchant.click("Tax")
        answers = {"Where is your business?": "Austria", "VAT ID": "", "Charge consumers in other EU countries": True}
        merchant.send("Set up tax", answers | {"Fill “food” with": "EU and UK rates for most foods"})
        table = api("GET", "/admin/v1/tax")
        assert (table["home"], table["prices_include_tax"], table["one_stop_shop"]) == ("AT", True, True), table
        expect(merchant.page.get_by_label("Rate: AT").first).to_have_value("20")
        expect(merchant.page.get_by_label("Rate: AT food")).to_have_value("10")


@task(3)
def t09_invite_a_colleague_and_lock_one_out(merchant: Merchant) -> None:
    address = f"{uuid.uuid4().hex[:8]}@example.com"
    merchant.click("Settings")
    merchant.click("Staff")
    merchant.send("Send invitation", {"Email address": address, "Role": "Warehouse"})
    merchant.sees("/console/invitation#c=")
    (member,) = api("GET", f"/admin/v1/staff?email={address}")["data"]
    assert (member["role"], member["state"], merchant.steps) == ("warehouse", "invited", 3), member

    merchant.start()
    merchant.click("Settings")
    merchant.click("Staff")
    merchant.send("Lock out", within=merchant.page.get_by_role("listitem").filter(has_text=address))
    assert api("GET", f"/admin/v1/staff/{member['id']}")["state"] == "disabled"


@task(5)
def add_a_reduced_tax_rate(merchant: Merchant) -> None:
    with restored("tax") as before:
        merchant.click("Settings")
        merchant.click("Tax")
        merchant.click("Add a rate")
        merchant.send("Save", {"Tax category: New rate": "books", "Rate: New rate": "5.5"})
        *others, added = api("GET", "/admin/v1/tax")["rates"]
        assert others == before["rates"] and (added["area"], added["category"], added["percent"]) == ("DE", "books", "5.5"), added


@task(5)
def add_a_role(merchant: Merchant) -> None:
    name = f"shift-{uuid.uuid4().hex[:8]}"
    for control in ("Settings", "Staff", "Roles", "Add a role"):
        merchant.click(control)
    merchant.send("Add role", {"Name": name, "View stock": True, "View products": True})
    (role,) = [role for role in api("GET", "/admin/v1/roles")["data"] if role["name"] == name]
    api("DELETE", f"/admin/v1/roles/{name}")
    assert sorted(role["scopes"]) == ["catalog:read", "stock:read"], role


@task(8)
def give_a_program_a_key_and_revoke_it(merchant: Merchant) -> None:
    name = f"Books {uuid.uuid4().hex[:8]}"
    for control in ("Settings", "API clients", "Add a client"):
        merchant.click(control)
    merchant.send("Create client", {"Name": name, "View and export orders and reports": True})
    card = merchant.page.locator("section").filter(has=merchant.page.get_by_role("heading", name=name, exact=True))
    merchant.click("Add a key", card)
    merchant.send("Create key", {"Name": "Nightly export"})
    key = merchant.page.get_by_role("status").locator("code").inner_text()

    def statuses() -> list[int]:
        url, headers = DEV["nodes"][0]["http"], {"Authorization": f"Bearer {key}"}
        return [merchant.context.request.get(f"{url}/admin/v1/{path}", headers=headers).status for path in ("orders", "products")]

    assert statuses() == [200, 403]
    merchant.click("Revoke key", card)
    merchant.send("Revoke key")
    assert statuses() == [401, 401] and key not in merchant.page.content()
