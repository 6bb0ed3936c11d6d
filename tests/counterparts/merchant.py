"""A merchant at the console, who counts their steps. A step is a click, or a form that is filled in and sent.

Controls are found by their visible names only. A script that uses this gets the URLs of the shop and the mail catcher, and the path of `dev.json`.
"""

import json
import re
import urllib.request
import uuid
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any, NamedTuple

from browser import ARGUMENTS, SHOP, Visitor, violations
from playwright.sync_api import Browser, Locator, expect

DEV = json.loads(Path(ARGUMENTS[0]).read_text())
# A control in a part that scrolls sideways does not widen the page.
UNFINISHED = """area => [...area.querySelectorAll('input, select, textarea, button, .button, .tabs > a, summary')]
    .filter(it => it.checkVisibility()).flatMap(it => [
        it.getBoundingClientRect().right > innerWidth + 1 && 'is clipped',
        it.matches('summary') && getComputedStyle(it).display === 'list-item' && 'has a disclosure triangle',
        it.matches('[type=file]:not(.unseen)') && !it.value && getComputedStyle(it).opacity !== '0' && 'is a bare file input',
    ].filter(Boolean).map(fault => `${it.outerHTML.slice(0, 100)} ${fault}`))"""
Fields = Mapping[str, str | bool | Path]


def api(method: str, path: str, body: object = None) -> Any:
    """Calls the API with the admin key. It prepares a task and checks its result, and is no step."""
    headers = {"Authorization": f"Bearer {DEV['admin_token']}", "Content-Type": "application/json", "Idempotency-Key": str(uuid.uuid4())}
    if method in ("PATCH", "PUT", "DELETE"):
        headers["If-Match"] = "*"
    request = urllib.request.Request(SHOP + path, None if body is None else json.dumps(body).encode(), headers, method=method)
    try:
        with urllib.request.urlopen(request, timeout=60) as response:
            return json.loads(response.read() or "null")
    except urllib.error.HTTPError as error:
        raise AssertionError(f"{method} {path}: {error.read().decode()}") from error


class Merchant(Visitor):
    def __init__(self, browser: Browser, width: int = 1280, with_scripts: bool = True, language: str = "en-GB") -> None:
        super().__init__(browser, language, width, with_scripts)
        self.page.set_viewport_size({"width": width, "height": 800})
        self.page.goto(DEV["console_url"])
        self.steps = 0

    def start(self) -> None:
        """Opens the home page. The steps since the last start do not count."""
        self.page.goto(f"{SHOP}/console")
        self.steps = 0

    def front(self) -> Locator:
        """Returns the open dialog, or else the page."""
        dialog = self.page.locator("dialog[open]")
        return dialog if dialog.count() else self.page.locator("body")

    def control(self, name: str | re.Pattern[str], within: Locator | None = None) -> Locator:
        area = within or self.front()
        roles = area.get_by_role("button", name=name, exact=True).or_(area.get_by_role("link", name=name, exact=True))
        return roles.or_(area.get_by_role("checkbox", name=name, exact=True)).or_(area.locator("summary").get_by_text(name, exact=True)).first

    def click(self, name: str | re.Pattern[str], within: Locator | None = None) -> None:
        self.steps += 1
        self.control(name, within).click()
        self.page.wait_for_load_state()

    def fill(self, fields: Fields, within: Locator | None = None) -> None:
        """Fills in a part of the form that the next `send` sends."""
        for label, value in fields.items():
            if isinstance(value, Path):
                (within or self.front()).get_by_label(label).first.set_input_files(value)
                continue
            field = (within or self.front()).get_by_label(label, exact=isinstance(value, str)).filter(visible=True).first
            if isinstance(value, bool):
                field.set_checked(value)
            elif field.evaluate("field => field.tagName") == "SELECT":
                field.select_option(label=value)
            else:
                field.fill(value)

    def send(self, button: str | re.Pattern[str], fields: Fields | None = None, within: Locator | None = None) -> None:
        self.fill(fields or {}, within)
        with self.page.expect_navigation() as navigation:
            self.click(button, within)
        assert navigation.value.ok, self.page.locator("[role=alert], .notes .wrong").all_inner_texts()

    def search(self, words: str) -> None:
        self.steps += 1
        field = self.page.get_by_role("searchbox", name="Search everything")
        field.fill(words)
        with self.page.expect_navigation():
            field.press("Enter")

    def sees(self, text: str) -> None:
        expect(self.page.locator("main")).to_contain_text(text)


def faults(merchant: Merchant) -> list[str]:
    """Returns what is wrong with the open page and its dialogs."""
    page = merchant.page
    found = [violations(page), *page.locator("main").evaluate(UNFINISHED)]
    if (wide := page.evaluate("document.documentElement.scrollWidth - innerWidth")) > 0:
        found.append(f"{wide} pixels too wide")
    for dialog in page.locator("main dialog").all():
        dialog.evaluate("dialog => dialog.showModal()")
        found += [violations(page, "dialog[open]"), *dialog.evaluate(UNFINISHED)]
        dialog.evaluate("dialog => dialog.close()")
    found += merchant.errors
    merchant.errors.clear()
    return [f"{page.url} at {page.viewport_size}: {fault}" for fault in found if fault]


class Task(NamedTuple):
    name: str
    most_steps: int
    run: Callable[[Merchant], None]


TASKS: list[Task] = []


def task(most_steps: int) -> Callable[[Callable[[Merchant], None]], None]:
    """Registers a function that does something that merchants do, and checks the result through the API."""
    return lambda run: TASKS.append(Task(run.__name__, most_steps, run))
