#!/usr/bin/env python3
"""Takes the README's screenshots of a running `shopnode dev`, once its demo is complete.

Usage: docs/screenshot.py DEV_JSON

It needs Chromium and Playwright. `tests/run counterpart` installs both, the latter for `target/counterparts/bin/python`.
"""

import base64
import sys
from pathlib import Path

from dev_shop import DevShop, open_shop

#: The paths for the desktop and for the phone.
PICTURES = {"storefront": ("/", "/products/clothing-everyday-overshirt"), "console": ("/console/search?q=1139", "/console/orders")}
SHEET = """<body style="margin:0;background:#e9e4da">
<img src="{}" style="position:absolute;left:40px;top:40px;width:1100px;border-radius:12px;box-shadow:0 12px 40px #0003">
<img src="{}" style="position:absolute;left:1172px;top:40px;width:308px;border-radius:20px;box-shadow:0 12px 40px #0003">"""


def shot(shop: DevShop, path: str, width: int, height: int) -> str:
    page = shop.browser.new_page(viewport={"width": width, "height": height}, device_scale_factor=2)
    if path.startswith("/console"):
        page.goto(shop.sign_in_url)
    page.goto(shop.url + path)
    page.wait_for_timeout(2_000)
    return "data:image/png;base64," + base64.b64encode(page.screenshot()).decode()


with open_shop(Path(sys.argv[1])) as shop:
    sheet = shop.browser.new_page(viewport={"width": 1520, "height": 830})
    for name, (wide, narrow) in PICTURES.items():
        sheet.set_content(SHEET.format(shot(shop, wide, 1320, 900), shot(shop, narrow, 390, 950)))
        sheet.screenshot(path=Path(__file__).with_name(f"{name}.jpg"), quality=88)
