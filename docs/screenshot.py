#!/usr/bin/env python3
"""Takes the README's screenshots of a running `shopnode dev`, once its demo is complete.

Usage: docs/screenshot.py DEV_JSON

It needs Chromium and Playwright. `tests/run counterpart` installs both, the latter for `target/counterparts/bin/python`.
"""

import base64
import json
import shutil
import sys
from pathlib import Path

from playwright.sync_api import Browser, sync_playwright

DEV = json.loads(Path(sys.argv[1]).read_text())
SHOP = DEV["nodes"][0]["http"]
#: The paths for the desktop and for the phone.
PICTURES = {"storefront": ("/", "/products/clothing-everyday-overshirt"), "console": ("/console/search?q=1139", "/console/orders")}
SHEET = """<body style="margin:0;background:#e9e4da">
<img src="{}" style="position:absolute;left:40px;top:40px;width:1100px;border-radius:12px;box-shadow:0 12px 40px #0003">
<img src="{}" style="position:absolute;left:1172px;top:40px;width:308px;border-radius:20px;box-shadow:0 12px 40px #0003">"""


def shot(browser: Browser, path: str, width: int, height: int) -> str:
    page = browser.new_page(viewport={"width": width, "height": height}, device_scale_factor=2)
    if path.startswith("/console"):
        page.goto(DEV["console_url"])
    page.goto(SHOP + path)
    page.wait_for_timeout(2_000)
    return "data:image/png;base64," + base64.b64encode(page.screenshot()).decode()


with sync_playwright() as playwright:
    chromium = playwright.chromium.launch(executable_path=shutil.which("chromium"))
    sheet = chromium.new_page(viewport={"width": 1520, "height": 830})
    for name, (wide, narrow) in PICTURES.items():
        sheet.set_content(SHEET.format(shot(chromium, wide, 1320, 900), shot(chromium, narrow, 390, 950)))
        sheet.screenshot(path=Path(__file__).with_name(f"{name}.jpg"), quality=88)
