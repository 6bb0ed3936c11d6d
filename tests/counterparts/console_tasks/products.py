"""Products, collections, stock and locations."""

import struct
import tempfile
import uuid
import zlib
from pathlib import Path
from typing import Any

from browser import SHOP
from merchant import UNFINISHED, Merchant, api, task
from playwright.sync_api import expect

PASTE = """(field, text) => {
    const clipboardData = new DataTransfer()
    clipboardData.setData('text', text)
    field.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true }))
}"""


def unique(start: str) -> str:
    return start + uuid.uuid4().hex[:8]


def photo(directory: str, shade: int) -> Path:
    def chunk(body: bytes) -> bytes:
        return struct.pack(">I", len(body) - 4) + body + struct.pack(">I", zlib.crc32(body))

    parts = [b"IHDR" + struct.pack(">IIBBBBB", 8, 8, 8, 0, 0, 0, 0), b"IDAT" + zlib.compress((b"\0" + bytes([shade]) * 8) * 8), b"IEND"]
    path = Path(directory, f"{shade}.png")
    path.write_bytes(b"\x89PNG\r\n\x1a\n" + b"".join(map(chunk, parts)))
    return path


def create(name: str, variants: int = 1, on_hand: int = 20, **more: object) -> Any:
    """Creates a product whose variants have the SKUs `NAME-0`, `NAME-1` and so on."""
    same = {"prices": [{"amount": 1000, "currency": "EUR"}], "stock": [{"on_hand": on_hand}]}
    each = [{"sku": f"{name}-{at}", "options": {"Size": str(at)} if variants > 1 else {}, **same} for at in range(variants)]
    return api("POST", "/admin/v1/products", {"title": name, "status": "published", "variants": each, **more})


def prices(name: str) -> list[int]:
    return [variant["prices"][0]["amount"] for variant in api("GET", f"/admin/v1/products/{name}")["variants"]]


def on_hand(sku: str) -> list[int]:
    return [row["on_hand"] for row in api("GET", f"/admin/v1/stock?sku={sku}")["data"]]


@task(4)
def t03_add_a_product_with_variants_a_photo_and_stock(merchant: Merchant) -> None:
    name = unique("shirt")
    merchant.start()
    merchant.click("Products")
    merchant.click("Add product")
    with tempfile.TemporaryDirectory() as directory:
        fields = {"Title": name, "Option name": "Size", "Values": "S", "Values 2": "M", "Values 3": "L", "Price": "49.50"}
        merchant.fill({**fields, "Add images": photo(directory, 10)})
        merchant.page.get_by_label("Quantity").first.fill("7")
        merchant.send("Save")
    product = api("GET", f"/store/v1/products/{name}")
    assert [variant["options"]["Size"] for variant in product["variants"]] == ["S", "M", "L"]
    assert (prices(name), len(product["images"]), product["in_stock"]) == ([4950] * 3, 1, True)
    assert on_hand(f"{name.upper()}-L") == [7]


@task(4)
def t27_change_a_price_a_text_and_the_status(merchant: Merchant) -> None:
    name = unique("mug")
    create(name, 2)
    merchant.start()
    merchant.search(name)
    merchant.click("Translation: German")
    merchant.send("Save", {"Price of 1": "12.50", "Description": "Holds tea.", "Title (German)": "Becher", "Status": "Draft"})
    product = api("GET", f"/admin/v1/products/{name}")
    assert (prices(name), product["description"], product["status"]) == ([1000, 1250], "Holds tea.", "draft")
    assert product["details"]["translations"]["de"]["title"] == "Becher"


@task(3)
def t30_see_what_runs_low_and_book_a_delivery(merchant: Merchant) -> None:
    name = unique("0low")
    create(name, on_hand=1)
    merchant.start()
    merchant.click("Stock")
    merchant.click("Low stock")
    merchant.page.get_by_label(f"Received: {name}-0").fill("24")
    merchant.send("Save")
    assert on_hand(f"{name}-0") == [25]
    expect(merchant.page.locator("main")).not_to_contain_text(name)


@task(4)
def t31_add_a_location_and_move_stock(merchant: Merchant) -> None:
    name = unique("crate")
    create(name)
    merchant.start()
    merchant.click("Stock")
    merchant.click("Locations")
    merchant.send("Add location", {"Name": f"Depot {name}"})
    merchant.send("Move stock", {"SKU 1": f"{name}-0", "Quantity 1": "8"})
    assert on_hand(f"{name}-0") == [12, 8]


@task(4)
def t32_change_fifty_prices_and_counts(merchant: Merchant) -> None:
    name = unique("tile")
    create(name, 50)
    merchant.start()
    merchant.click("Products")
    merchant.click("Edit prices")
    merchant.page.get_by_label(f"Price of {name}-0", exact=True).evaluate(PASTE, "".join(f"{20 + at}.90\t\t{at}\r\n" for at in range(50)))
    merchant.send("Save")
    assert prices(name) == [2090 + 100 * at for at in range(50)]
    assert on_hand(f"{name}-49") == [49]


@task(3)
def paste_a_column_past_a_row_without_a_field(merchant: Merchant) -> None:
    name = unique("nail")
    create(name, 3)
    api("PATCH", f"/admin/v1/products/{name}/variants/{name}-1", {"details": {"tracks_stock": False}})
    merchant.click("Products")
    merchant.click("Edit prices")
    field = merchant.page.get_by_label(f"Quantity of {name}-0", exact=True)
    field.evaluate(PASTE, "71\n72\n73\n")
    assert field.evaluate("field => field.validationMessage").startswith("Nothing was pasted") and field.input_value() != "71"
    field.evaluate(PASTE, "71\n\n73\n")
    merchant.send("Save")
    assert (on_hand(f"{name}-0"), on_hand(f"{name}-2")) == ([71], [73])


@task(4)
def t34_build_a_collection(merchant: Merchant) -> None:
    name = unique("summer")
    tagged, picked = create(f"{name}-hat", tags=[name]), create(unique("towel"))
    merchant.start()
    merchant.click("Products")
    merchant.click("Collections")
    merchant.click("Create collection")
    merchant.send("Save", {"Title": name, "Condition": "Has the tag", "Value": name, picked["title"]: True})
    assert [product["id"] for product in api("GET", f"/store/v1/products?collection={name}")["data"]] == [picked["id"], tagged["id"]]


@task(4)
def schedule_a_sale(merchant: Merchant) -> None:
    name = unique("lamp")
    create(name)
    merchant.start()
    merchant.click("Products")
    merchant.click(f"Select {name}")
    assert not merchant.page.locator(".bulk").evaluate(UNFINISHED)
    merchant.click("Schedule a sale")
    merchant.send("Schedule sale", {"Name of the sale": "Winter Sale", "Reduction": "25", "Starts": "2099-01-02"})
    (rule,) = api("GET", f"/admin/v1/products/{name}")["variants"][0]["details"]["price_rules"]
    assert (rule["list"], rule["price"]["amount"], rule["from"][:7]) == ("winter-sale", 750, "2099-01")


@task(4)
def format_a_description(merchant: Merchant) -> None:
    name = unique("bowl")
    create(name, description="<p>Deep & wide.</p>")
    merchant.start()
    merchant.search(name)
    text = merchant.page.get_by_role("textbox", name="Description", exact=True)
    text.press("Control+End")
    text.press("Enter")
    merchant.click("Bulleted list")
    merchant.click("Bold")
    text.press_sequentially("1 < 2")
    merchant.send("Save")
    assert api("GET", f"/admin/v1/products/{name}")["description"] == "<p>Deep &amp; wide.</p><ul><li><strong>1 &lt; 2</strong></li></ul>"


@task(4)
def edit_an_imported_table_and_paste_formatted_text(merchant: Merchant) -> None:
    name, video = unique("sizes"), '<iframe src="https://www.youtube.com/embed/x"></iframe>'
    create(name, description=f'<p>{video}</p><table style="width:50%"><tbody><tr><td>38</td></tr></tbody></table>')
    merchant.start()
    merchant.search(name)
    text = merchant.page.get_by_role("textbox", name="Description", exact=True)
    text.locator("td").click()
    merchant.click("Insert column after")
    text.press("Control+End")
    text.evaluate(PASTE.replace("'text'", "'text/html'"), '<b style="font-weight:normal"><p>Pure <span style="font-weight:700">wool</span></p></b>')
    expect(text).to_contain_text("wool")
    assert not merchant.errors, merchant.errors
    with tempfile.TemporaryDirectory() as directory:
        with merchant.page.expect_file_chooser() as chooser:
            merchant.click("Insert a picture")
        chooser.value.set_files(photo(directory, 7))
        url = text.locator("img[src]").get_attribute("src")
    merchant.send("Save")
    # When it inserts into a line of text, Chromium itself sets a style for a moment, and reports that the policy blocks it.
    merchant.errors[:] = [error for error in merchant.errors if not error.startswith("Applying inline style")]
    saved = api("GET", f"/admin/v1/products/{name}")["description"]
    for part in (video, '<table style="width:50%">', "<td>38</td><td></td>", "Pure <strong>wool", f'src="{url}"'):
        assert part in saved, saved


@task(4)
def keep_a_colleagues_count_and_sort_images(merchant: Merchant) -> None:
    name = unique("vase")
    address = f"{SHOP}/console/products/{create(name)['id']}"
    merchant.start()
    merchant.page.goto(address)
    with tempfile.TemporaryDirectory() as directory:
        merchant.page.get_by_label("Add images").set_input_files([photo(directory, 20), photo(directory, 200)])
        tiles = merchant.page.locator("#tiles > li")
        expect(tiles).to_have_count(2)
    first, second = (tile.get_attribute("data-item") for tile in tiles.all())
    api("POST", "/admin/v1/stock/adjust", {"sku": f"{name}-0", "by": -1})
    merchant.page.get_by_label("Quantity").first.fill("30")
    merchant.click("Save")
    merchant.sees("Someone else has saved: 19")
    tiles.last.drag_to(tiles.first)
    merchant.send("Save")
    assert (on_hand(f"{name}-0"), api("GET", f"/admin/v1/products/{name}")["images"]) == ([30], [second, first])
