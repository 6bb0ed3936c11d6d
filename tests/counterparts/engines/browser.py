"""What a person does in a browser. Scripts only find controls and scroll to them: all input comes from the keyboard and the pointer."""

import uuid
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import date
from enum import StrEnum
from pathlib import Path
from typing import Any, NamedTuple

from .protocol import Session
from .proxy import RefusingProxy
from .wait import NotYet, until

DESK = 1280
PHONE = 390
HEIGHT = 800
MAX_SCREENSHOT_HEIGHT = 8000
PRESS_MS = 100
LOCATE = Path(__file__).with_name("locate.js").read_text() + "return locate(arguments[0])"


class Key(StrEnum):
    BACKSPACE = "\ue003"
    TAB = "\ue004"
    ENTER = "\ue006"
    SHIFT = "\ue008"
    CONTROL = "\ue009"
    ESCAPE = "\ue00c"
    END = "\ue010"
    HOME = "\ue011"
    LEFT = "\ue012"
    UP = "\ue013"
    RIGHT = "\ue014"
    DOWN = "\ue015"


class Css(NamedTuple):
    """Finds something that has no visible name."""

    selector: str


class Browser:
    """A target is the visible name of a control, or `Css`. It is sought in the selector `within`, or else in the open dialog or the page."""

    def __init__(self, session: Session, proxy: RefusingProxy) -> None:
        self.session = session
        self.proxy = proxy

    def open(self, url: str) -> None:
        self.session.send("url", {"url": url})
        self.wait("document.readyState === 'complete'")

    def back(self) -> None:
        self.session.send("back", {})

    @property
    def url(self) -> str:
        return str(self.wait("location.href"))

    def run(self, script: str, *arguments: object) -> Any:
        """Runs the body of a function, which has `arguments` and may return a promise."""
        return self.session.run(script, *arguments)

    def wait(self, expression: str, *arguments: object) -> Any:
        """Waits until a JavaScript expression is true, and returns its value."""
        return until(f"{expression} {arguments or ''}", lambda: self.run(f"return {expression}", *arguments))

    def sees(self, text: str, within: str = "body") -> None:
        def is_shown() -> bool:
            shown = " ".join((self.run("return document.querySelector(arguments[0])?.innerText", within) or "").split())
            if text not in shown:
                raise NotYet(f"{self.url} says: {shown[:2000]}")
            return True

        until(repr(text), is_shown)

    def point(self, target: str | Css, within: str | None = None) -> tuple[int, int]:
        """Waits until the target is visible, uncovered and still, and returns its coordinates in the viewport."""
        x, y = self.locate(target, within, is_field=False)["point"]
        return x, y

    def click_at(self, x: int, y: int, press_ms: int = PRESS_MS) -> None:
        actions = [{"type": "pointerMove", "x": x, "y": y, "duration": 0}, {"type": "pointerDown", "button": 0},
                   {"type": "pause", "duration": press_ms}, {"type": "pointerUp", "button": 0}]
        self.session.send("actions", {"actions": [{"type": "pointer", "id": "mouse", "parameters": {"pointerType": "mouse"}, "actions": actions}]})

    def click(self, target: str | Css, within: str | None = None, press_ms: int = PRESS_MS) -> None:
        self.click_at(*self.point(target, within), press_ms)

    def follow(self, target: str | Css, within: str | None = None) -> None:
        """Clicks a link or a button, and waits for the page to which it leads."""
        with self.navigation():
            self.click(target, within)

    @contextmanager
    def navigation(self) -> Iterator[None]:
        """Waits until another page has loaded after the block."""
        mark = uuid.uuid4().hex
        self.run("document.testMark = arguments[0]", mark)
        yield
        self.wait("document.testMark !== arguments[0] && document.readyState === 'complete'", mark)

    def type(self, text: str) -> None:
        """Presses a key for each character, wherever the focus is. The text may contain a `Key`."""
        self.send_keys([(motion, key) for key in text for motion in ("keyDown", "keyUp")])

    def press(self, *keys: str) -> None:
        """Presses keys together, such as `Key.CONTROL` and "a"."""
        self.send_keys([("keyDown", key) for key in keys] + [("keyUp", key) for key in reversed(keys)])

    def fill(self, target: str | Css, text: str, within: str | None = None) -> None:
        """Clicks into a field, and types over what it contains."""
        found = self.locate(target, within, is_field=True)
        self.click_at(*found["point"])
        if self.run("const it = document.activeElement; return it.isContentEditable ? it.textContent : it.value"):
            self.press(Key.CONTROL, "a")
        self.type(text or Key.BACKSPACE)

    def fill_date(self, target: str | Css, day: date, within: str | None = None) -> None:
        keys = day.strftime(self.session.date_separator.join(["%m", "%d", "%Y"]))

        def is_typed() -> bool:
            found = self.locate(target, within, is_field=True)
            self.click_at(*found["point"])
            self.type(keys)
            return bool(self.run("return arguments[0].value", found["control"]) == day.isoformat())

        # WebKit begins a new number if a busy machine lets a second pass between two digits.
        assert any(is_typed() for _ in range(3)), f"{target} does not take {day}"

    def choose(self, target: str | Css, option: str, within: str | None = None) -> None:
        """Presses the option's first letter until it is chosen. A script focuses the list, because no driver reaches the menu that a click opens."""
        select = self.locate(target, within, is_field=True)["control"]
        for _ in range(self.run("arguments[0].focus(); return arguments[0].length + 1", select)):
            if self.run("return document.activeElement.selectedOptions[0]?.label") == option:
                return
            self.type(option[0])
        raise AssertionError(f"{target} has no option {option}")

    def resize(self, width: int, height: int = HEIGHT) -> None:
        self.session.resize(width, height)
        self.wait("innerWidth === arguments[0] && innerHeight === arguments[1]", width, height)

    def screenshot(self, path: str | Path, whole_page: bool = False) -> None:
        """Writes a PNG file. For the whole page, the viewport grows for a moment."""
        width, height, page_height = self.run("return [innerWidth, innerHeight, document.documentElement.scrollHeight]")
        if whole_page:
            self.resize(width, min(max(height, page_height), MAX_SCREENSHOT_HEIGHT))
        Path(path).write_bytes(self.session.screenshot())
        if whole_page:
            self.resize(width, height)

    def errors(self) -> list[str]:
        """Returns the script errors, policy violations and requests to other machines since the last call, on all pages."""
        errors = self.session.errors()
        while self.proxy.requests:
            errors.append(f"a request to another machine: {self.proxy.requests.pop(0)}")
        return errors

    def check(self) -> None:
        errors = self.errors()
        assert not errors, "\n".join(errors)

    def locate(self, target: str | Css, within: str | None, is_field: bool) -> dict[str, Any]:
        query = {"selector": target.selector} if isinstance(target, Css) else {"name": target}

        def attempt() -> dict[str, Any]:
            found = self.run(LOCATE, {**query, "within": within, "isField": is_field})
            if not isinstance(found, dict):
                raise NotYet(found)
            return found

        return until(repr(target), attempt)

    def send_keys(self, motions: list[tuple[str, str]]) -> None:
        actions = [{"type": motion, "value": key} for motion, key in motions]
        self.session.send("actions", {"actions": [{"type": "key", "id": "keyboard", "actions": actions}]})
