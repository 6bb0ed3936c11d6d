"""Private files, which buyers download."""

import os
import tempfile
from pathlib import Path

from browser import SHOP
from merchant import Merchant, api, task
from playwright.sync_api import Route

from .products import create, unique


@task(8)
def sell_a_file_whose_upload_is_interrupted(merchant: Merchant) -> None:
    name, content, page = unique("guide"), os.urandom(5_000_000), merchant.page
    product = create(name)
    requests: list[Route] = []

    def lose_second_part(route: Route) -> None:
        requests.append(route)
        if len(requests) == 3:
            route.abort("aborted")
        else:
            route.continue_()

    merchant.click("Products")
    merchant.click("Downloads")
    merchant.click("Add file")
    with tempfile.TemporaryDirectory() as directory:
        path = Path(directory, f"{name}.pdf")
        path.write_bytes(content)
        page.route("**/files/~upload", lose_second_part)
        merchant.send("Upload file", {"Drop the file here": path})
        page.unroute("**/files/~upload")
    assert len(requests) == 5, "only the lost part is sent again"
    merchant.click(path.name)
    with page.expect_download() as download:
        merchant.click("Download file")
    assert (download.value.suggested_filename, download.value.path().read_bytes() == content) == (path.name, True)
    page.goto(f"{SHOP}/console/products/{product['id']}")
    merchant.click("Downloads", page.locator("main"))
    merchant.send("Save", {path.name: True})
    assert api("GET", f"/admin/v1/products/{name}")["variants"][0]["details"]["downloads"] == [f"{name}-pdf"]
