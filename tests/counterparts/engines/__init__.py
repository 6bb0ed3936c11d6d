"""Drives Chromium, WebKitGTK and Firefox through one interface, with real key presses and pointer presses.

    with launch("webkit", PHONE) as browser:
        browser.open(url)
        browser.fill("Email", "ada@example.com")
        browser.follow("Continue")
        browser.sees("Thank you")

Playwright needs its own patched builds of WebKit and Firefox, and Selenium needs geckodriver, which Debian lacks.
"""

from collections.abc import Iterator
from contextlib import closing, contextmanager

from .browser import DESK, PHONE, Browser, Css, Key
from .chromium import Chromium
from .firefox import Firefox
from .programs import Programs
from .protocol import Session
from .proxy import RefusingProxy
from .wait import until
from .webkit import WebKit

__all__ = ["DESK", "ENGINES", "PHONE", "Browser", "Css", "Key", "launch", "until"]

ENGINES: dict[str, type[Session]] = {"chromium": Chromium, "webkit": WebKit, "firefox": Firefox}


@contextmanager
def launch(engine: str, width: int = DESK) -> Iterator[Browser]:
    """Starts a browser with a new profile, in US English. The block fails if it leaves any of `Browser.errors` unread."""
    with closing(RefusingProxy()) as proxy, closing(Programs()) as programs:
        try:
            browser = Browser(ENGINES[engine](programs, proxy.port), proxy)
            browser.resize(width)
            yield browser
            browser.check()
        except Exception as error:
            error.add_note(f"The last output of {engine}:\n{programs.output()[-1500:]}")
            raise
