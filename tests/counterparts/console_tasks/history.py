"""Imports, exports and undoing changes."""

import csv
import tempfile
import uuid
from pathlib import Path

from merchant import Merchant, api, task
from playwright.sync_api import expect

SHOPIFY = """Handle,Title,Body (HTML),Published,Option1 Name,Option1 Value,Variant SKU,Variant Inventory Tracker,Variant Inventory Qty,Variant Price
{0}-jug,Jug {0},<p>Holds a litre.</p>,true,Colour,Blue,{0}-BLUE,shopify,4,24.00
{0}-jug,,,,,Sand,{0}-SAND,shopify,6,26.00
{0}-bowl,Bowl {0},,true,Title,Default Title,{0}-BOWL,shopify,9,many
"""


def unique() -> str:
    return f"h{uuid.uuid4().hex[:6]}"


def variants(sku: str, amount: int) -> list[object]:
    return [{"sku": sku, "prices": [{"amount": amount, "currency": "EUR"}]}]


def new_product() -> str:
    """Returns the slug, which is also its title and its SKU. It costs 13.00."""
    name = unique()
    api("POST", "/admin/v1/products", {"title": name, "slug": name, "status": "published", "variants": variants(name, 1300)})
    return name


def prices(slug: str) -> list[int]:
    return [variant["prices"][0]["amount"] for variant in api("GET", f"/admin/v1/products/{slug}")["variants"]]


def upload(merchant: Merchant, text: str, button: str) -> None:
    merchant.start()
    merchant.click("Products")
    merchant.click("Imports")
    with tempfile.TemporaryDirectory() as directory:
        file = Path(directory, "products_export.csv")
        file.write_text(text)
        merchant.send(button, {"CSV or Excel file": file})


def waits_for(merchant: Merchant, text: str) -> None:
    expect(merchant.page.locator("main")).to_contain_text(text, timeout=60_000)


@task(3)
def t04_import_a_catalogue_from_shopify(merchant: Merchant) -> None:
    name = unique()
    merchant.click("Products")
    with tempfile.TemporaryDirectory() as directory:
        file = Path(directory, "products_export.csv")
        file.write_text(SHOPIFY.format(name))
        merchant.steps += 1
        merchant.page.get_by_label("Import", exact=True).set_input_files(file)
        waits_for(merchant, "Nothing has changed yet.")
    merchant.send("Import this file")
    waits_for(merchant, "The import is finished.")
    merchant.sees("1 product is skipped.")
    assert prices(f"{name}-jug") == [2400, 2600]


@task(6)
def t04_preview_an_import_and_undo_it(merchant: Merchant) -> None:
    kept, edited = new_product(), new_product()
    upload(merchant, f"SKU,Price\n{kept},15.50\n{edited},16.00\n", "Show preview")
    waits_for(merchant, "Nothing has changed yet.")
    merchant.sees("€13.00 → €15.50")
    assert prices(kept) == [1300]
    merchant.send("Import this file")
    waits_for(merchant, "The import is finished.")
    assert prices(kept) == [1550]
    api("PATCH", f"/admin/v1/products/{edited}", {"variants": variants(edited, 1700)})
    merchant.click("Undo import")
    merchant.send("Restore previous values")
    waits_for(merchant, f'"{edited}": it was changed after the import.')
    assert (prices(kept), prices(edited)) == ([1300], [1700])


def export(merchant: Merchant, section: str) -> list[list[str]]:
    merchant.start()
    merchant.click(section)
    with merchant.page.expect_download() as download:
        merchant.click("Export")
        if section == "Orders":
            merchant.click("Orders as CSV")
    return list(csv.reader(Path(download.value.path()).read_text("utf-8-sig").splitlines(keepends=True)))


@task(3)
def t38_export_orders_products_and_customers(merchant: Merchant) -> None:
    product, email = new_product(), f"{unique()}@example.com"
    api("POST", "/store/v1/customers", {"email": email})
    number = str(api("GET", "/admin/v1/orders?limit=1")["data"][0]["number"])
    # The last takes the most steps.
    for section, cell in [("Products", product), ("Customers", email), ("Orders", number)]:
        assert any(cell in row for row in export(merchant, section)), section


@task(3)
def t40_see_who_changed_a_price_and_put_it_back(merchant: Merchant) -> None:
    name = new_product()
    api("PATCH", f"/admin/v1/products/{name}", {"variants": variants(name, 130)})
    api("PATCH", f"/admin/v1/products/{name}", {"title": f"Mug {name}"})
    author = api("GET", "/admin/v1/audit?limit=1")["data"][0]["actor_name"]
    merchant.start()
    merchant.click("Reports")
    merchant.click("History")
    entry = merchant.page.get_by_role("listitem").filter(has_text=f"{author} changed {name}").filter(has_text="€13.00 → €1.30")
    merchant.send("Undo", within=entry)
    merchant.sees(f"restored Mug {name}")
    assert (prices(name), api("GET", f"/admin/v1/products/{name}")["title"]) == ([1300], f"Mug {name}")
