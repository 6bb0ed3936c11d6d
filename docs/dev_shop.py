"""Opens a running `shopnode dev` in Chromium, for the scripts that take screenshots."""

import json
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from playwright.sync_api import Browser, sync_playwright


@dataclass(frozen=True)
class DevShop:
    browser: Browser
    url: str
    #: Signs a browser in to the console as the owner.
    sign_in_url: str


@contextmanager
def open_shop(dev_json: Path) -> Iterator[DevShop]:
    dev = json.loads(dev_json.read_text())
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=shutil.which("chromium"))
        yield DevShop(browser, dev["nodes"][0]["http"], dev["console_url"])
