#!/usr/bin/env python3
"""Takes the README's screenshot of a running `shopnode dev`, once its demo is complete.

Usage: docs/screenshot.py [SHOP_URL]

It needs Chromium and Playwright. `tests/run counterpart` installs both, the latter for `target/counterparts/bin/python`.
"""

import base64
import shutil
import sys
from pathlib import Path

from playwright.sync_api import Browser, sync_playwright

SHOP = sys.argv[1] if len(sys.argv) > 1 else "http://127.0.0.1:8080"
SHEET = """<body style="margin:0;background:#e9e4da">
<img src="{}" style="position:absolute;left:40px;top:40px;width:1100px;border-radius:12px;box-shadow:0 12px 40px #0003">
<img src="{}" style="position:absolute;left:1172px;top:40px;width:308px;border-radius:20px;box-shadow:0 12px 40px #0003">"""


def shot(browser: Browser, path: str, width: int, height: int) -> str:
    page = browser.new_page(viewport={"width": width, "height": height}, device_scale_factor=2)
    page.goto(SHOP + path, wait_until="networkidle")
    return "data:image/png;base64," + base64.b64encode(page.screenshot()).decode()


with sync_playwright() as playwright:
    chromium = playwright.chromium.launch(executable_path=shutil.which("chromium"))
    sheet = chromium.new_page(viewport={"width": 1520, "height": 830})
    sheet.set_content(SHEET.format(shot(chromium, "/", 1320, 900), shot(chromium, "/products/clothing-everyday-overshirt", 390, 950)))
    sheet.screenshot(path=Path(__file__).with_name("storefront.jpg"), quality=88)
