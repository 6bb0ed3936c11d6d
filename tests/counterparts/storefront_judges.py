"""Has the demo's pages judged by axe, html-validate, a structured-data validator, a link checker and Lighthouse, and weighs them.
Each preset is then weighed, and checked with axe; in the sample, only the last one is checked.

Usage: storefront_judges.py SHOP_URL CATCHER_URL DEV_JSON

Lighthouse's score for performance depends on the machine's load, so it is printed and not asserted.
"""

import gzip
import itertools
import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

from browser import IS_WHOLE, SHOP, Visitor, launch
from merchant import api
from playwright.sync_api import Browser, Response, expect, sync_playwright
from sample import Coverage

PRODUCT = "/products/clothing-everyday-overshirt"
MAIN = ["/", "/collections/pantry", PRODUCT]
MEASURED = MAIN if IS_WHOLE else [PRODUCT]
OTHERS = ["/de", "/collections", "/de/collections/sale?sort=price&in_stock=true", "/collections/all?page=3", "/search?q=tea", "/search?q=zzzzzz",
          f"/de{PRODUCT}", "/pages/about", "/policies/legal-notice", "/nothing", "/cart"]
# What axe judges in the sample, beside the home page and the product of one preset. The validators always get every page.
SAMPLE = {"/collections/pantry", PRODUCT, "a full cart", "a refused checkout", "an order"}
# The sample has the links of the measured page, and follows them no further.
MIN_LINKS = 600 if IS_WHOLE else 30
MAX_BYTES = {"script": 8_000, "stylesheet": 12_000}


def weigh(visitor: Visitor) -> None:
    responses: list[Response] = []
    visitor.page.on("response", lambda response: responses.append(response))
    visitor.page.goto(SHOP + PRODUCT, wait_until="networkidle")
    assert all(response.url.startswith(SHOP) and response.ok for response in responses), responses
    for kind, most in MAX_BYTES.items():
        (size,) = [len(gzip.compress(response.body())) for response in responses if response.request.resource_type == kind]
        print(f"{kind}: {size} bytes with gzip", file=sys.stderr)
        assert size < most


def collect(visitor: Visitor) -> dict[str, str]:
    """Returns the HTML of each kind of page, as the shop has sent it."""
    page, pages = visitor.page, {}
    page.emulate_media(reduced_motion="reduce")
    coverage = Coverage()

    def keep(name: str, response: Response | None) -> None:
        assert response
        pages[name] = response.text()
        page.wait_for_load_state()
        coverage.add(page, name in SAMPLE)
        if IS_WHOLE or name in SAMPLE:
            visitor.look()

    def order(name: str) -> None:
        with page.expect_navigation() as navigation:
            page.locator("button.order").click()
        keep(name, navigation.value)

    for path in MAIN + OTHERS:
        keep(path, page.goto(SHOP + path))
    page.goto(SHOP + PRODUCT)
    page.locator(".pill:not([data-sold-out])").first.click()
    page.get_by_role("button", name="Add to cart").click()
    page.get_by_role("dialog").wait_for()
    keep("a full cart", page.goto(f"{SHOP}/cart"))
    keep("/checkout", page.goto(f"{SHOP}/checkout"))
    order("a refused checkout")
    for name, text in {"email": "ada@example.com", "name": "Ada", "line1": "Weg 1", "postal_code": "10115", "city": "Berlin"}.items():
        page.fill(f"#{name}", text)
    page.get_by_role("radio", name="transfer").click()
    order("an order")
    assert not coverage.gaps(), "\n".join(coverage.gaps())
    return pages


def every_section(kinds: dict[str, Any]) -> list[dict[str, Any]]:
    """Returns one filled section of each kind. Together they have each colour."""
    image = api("GET", "/store/v1" + PRODUCT)["images"][0]
    samples = {"text": "Fresh this week", "textarea": "Picked by hand.", "image": image, "url": "/collections", "video": "https://video.example/1",
               "link": {"title": "See more", "url": "/collections"}}
    turn = itertools.count()

    def filled(settings: list[dict[str, Any]]) -> dict[str, Any]:
        choices = {it["name"]: it["options"][next(turn) % len(it["options"])]["value"] for it in settings if it["name"] == "tone"}
        return {it["name"]: samples[it["type"]] for it in settings if it["type"] in samples} | choices

    return [{"kind": name, "settings": filled(kind["settings"]), "blocks": [filled(kind["blocks"]["settings"])] if kind["blocks"] else []}
            for name, kind in kinds.items() if name != "body"]


def check_presets(browser: Browser) -> None:
    declared = api("GET", "/admin/v1/design/declarations")
    assert len(declared["presets"]) == 3
    home = every_section(declared["sections"])
    # The demo's translations would need a review once their originals are replaced.
    api("PATCH", "/admin/v1/storefront", {"forms": {"newsletter": True, "contact": True}, "translations": None})
    api("PATCH", "/admin/v1/design/draft", {"home": home, "settings": {"payment_logos": ["visa"], "instagram": "https://social.example/shop"}})
    for preset in declared["presets"]:
        assert api("POST", "/admin/v1/design/preset", {"preset": preset})["warnings"] == []
        api("POST", "/admin/v1/design/publish", {})
        desktop = Visitor(browser, "en", 1440, with_scripts=True)
        weigh(desktop)
        if not IS_WHOLE and preset != list(declared["presets"])[-1]:
            desktop.context.close()
            continue
        desktop.look()
        phone = Visitor(browser, "en", 320, with_scripts=False)
        phone.open("/")
        expect(phone.page.locator("[id^=section-]:is(section, li)")).to_have_count(len(home))
        response = phone.page.goto(SHOP + PRODUCT)
        assert response and "hit" in response.headers["cache-status"], preset
        phone.look()
        phone.page.locator(".pill:not([data-sold-out])").first.click()
        phone.page.get_by_role("spinbutton").fill("2")
        phone.press("Add to cart", "/cart")
        expect(phone.page.get_by_role("spinbutton")).to_have_value("2")
        for visitor in (desktop, phone):
            visitor.context.close()


def main() -> None:
    with sync_playwright() as playwright:
        browser = launch(playwright)
        weigh(Visitor(browser, "en", 390, with_scripts=True))
        pages = collect(Visitor(browser, "en", 390, with_scripts=True))
    # Node.js looks for packages beside the script.
    with tempfile.TemporaryDirectory() as directory:
        Path(directory, "node_modules").symlink_to(os.environ["SHOPNODE_TEST_NODE_MODULES"])
        script = shutil.copy(Path(__file__).with_suffix(".mjs"), directory)
        command = ["node", script, str(shutil.which("chromium")), SHOP, "whole" if IS_WHOLE else "sample", *MEASURED]
        judged = subprocess.run(command, input=json.dumps(pages), text=True, stdout=subprocess.PIPE, check=True, timeout=500)
    verdict = json.loads(judged.stdout)
    findings = verdict.pop("findings")
    print(verdict, file=sys.stderr)
    assert not findings, "\n".join(findings)
    assert verdict["links"] > MIN_LINKS and verdict["structured"] >= 6, "the checkers have not seen the shop"
    assert all(scores[name] == 100 for scores in verdict["scores"].values() for name in ["accessibility", "best-practices", "seo"])
    with sync_playwright() as playwright:
        check_presets(launch(playwright))


main()
