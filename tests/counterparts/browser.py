"""What the scripts for Chromium share. `tests/src/browser.rs` starts them, with the URLs of the shop and of the mail catcher first.

A page that a visitor looks at must have no violation of axe's rules in light and dark, one heading of the first level, and no error in the
console, where Chromium also reports violations of the content security policy.
"""

import email
import email.policy
import json
import os
import re
import shutil
import sys
import time
import urllib.request

from axe_playwright_python.base import AXE_SCRIPT, AxeResults
from engines.chromium import QUIET
from playwright.sync_api import Browser, ConsoleMessage, Page, Playwright, expect

SHOP, CATCHER, *ARGUMENTS = sys.argv[1:]
ADA = "ada@example.com"
# A sweep takes a fixed sample, except in `tests/run pages`.
IS_WHOLE = os.environ.get("SHOPNODE_TEST_LONG") == "1"
AUTHENTICATOR = {
    "protocol": "ctap2",
    "transport": "internal",
    "hasResidentKey": True,
    "hasUserVerification": True,
    "isUserVerified": True,
    "automaticPresenceSimulation": True,
}
# A page lives for a second, so optimising its scripts takes more CPU time than it saves.
NO_OPTIMISERS = "--js-flags=--no-maglev --no-turbofan"
# axe parses the same few colours again for each text and each of its ancestors.
REMEMBER_COLOURS = """{
  const { Color } = axe.commons.color, parse = Color.prototype.parseString, known = new Map();
  Color.prototype.parseString = function (text) {
    if (!known.has(text)) known.set(text, parse.call(new Color(), text));
    const { r, g, b, alpha } = known.get(text);
    return Object.assign(this, { r, g, b, alpha });
  };
}"""
# The speed of a page is not under test, and the machine may be busy.
TIMEOUT_MS = 60_000
expect.set_options(timeout=TIMEOUT_MS)


def launch(playwright: Playwright, *flags: str) -> Browser:
    # The same engine without the browser's own windows, and no emulated GPU: a page takes about a third of the CPU time.
    return playwright.chromium.launch(executable_path=shutil.which("chromium-headless-shell"), args=[*QUIET, "--disable-gpu", NO_OPTIMISERS, *flags])


def violations(page: Page, part: str | None = None) -> str:
    """Returns axe's report on the page or a part of it; empty if it finds nothing."""
    # The package's own `run` loads axe again for each call, and also transfers all that has passed.
    if not page.evaluate("'axe' in window"):
        # Unlike `evaluate`, this lets Chromium reuse the code that it compiled for the previous page.
        loaded = page.context.new_cdp_session(page).send("Runtime.evaluate", {"expression": f"{AXE_SCRIPT}\n{REMEMBER_COLOURS}"})
        assert "exceptionDetails" not in loaded, loaded
    found = page.evaluate("async part => (await axe.run(part ?? document, {resultTypes: ['violations']})).violations", part)
    return AxeResults({"violations": found}).generate_report() if found else ""


def kill_the_leader() -> None:
    """Returns when the test has killed the leader, and the other nodes go on."""
    print("kill the leader", flush=True)
    assert input() == "done"


def fetch(path: str) -> bytes:
    with urllib.request.urlopen(CATCHER + path, timeout=10) as answer:
        return answer.read()


def code_mails(to: str) -> list[int]:
    """Returns the numbers of the mails with a code for an address, newest first."""
    mails = json.loads(fetch("/mail"))["data"]
    ours = [mail["number"] for mail in mails if mail["to"] == [to] and re.match(r"\d{8} ", mail["subject"])]
    return sorted(ours, reverse=True)


def mailed(to: str, before: list[int]) -> tuple[str, str]:
    """Waits for a mail with a code that is not among those before. Returns the code and the link."""
    deadline = time.monotonic() + 30
    while (mails := code_mails(to)) == before:
        assert time.monotonic() < deadline, f"no mail with a code for {to}"
        time.sleep(0.1)
    message = email.message_from_bytes(fetch(f"/mail/{mails[0]}"), policy=email.policy.default)
    plain, html = message.get_body(("plain",)), message.get_body(("html",))
    assert plain and html, message
    text = plain.get_content()
    link = re.search(r"\S+/login/code#c=(\d{8})", text)
    assert link, text
    assert f'href="{link[0]}"' in html.get_content(), html
    return link[1], link[0]


class Visitor:
    """A browser profile, and the errors of its console."""

    def __init__(self, browser: Browser, language: str, width: int, with_scripts: bool, user_agent: str | None = None) -> None:
        size = {"width": width, "height": 720}
        self.context = browser.new_context(viewport=size, locale=language, java_script_enabled=with_scripts, user_agent=user_agent)
        self.context.set_default_timeout(TIMEOUT_MS)
        self.with_scripts = with_scripts
        self.errors: list[str] = []
        self.page = self.tab()

    def tab(self) -> Page:
        page = self.context.new_page()
        page.on("console", self.hear)
        page.on("pageerror", lambda error: self.errors.append(str(error)))
        return page

    def hear(self, message: ConsoleMessage) -> None:
        # A page that refuses a form has an error status, which Chromium reports, too.
        is_page = "/assets/" not in message.location.get("url", "") and message.text.startswith("Failed to load resource")
        if message.type in ("error", "warning") and not is_page:
            self.errors.append(message.text)

    def look(self) -> None:
        """Checks the page that is open."""
        page = self.page
        assert not self.errors, (page.url, self.errors)
        expect(page.locator("h1")).to_have_count(1)
        if self.with_scripts:
            self.examine()
            return
        # axe needs timers. The page's own scripts were skipped when it loaded, and do not run now.
        tools = self.context.new_cdp_session(page)
        for is_off in (True, False):
            tools.send("Emulation.setScriptExecutionDisabled", {"value": is_off})
        self.examine()
        tools.send("Emulation.setScriptExecutionDisabled", {"value": True})

    def examine(self) -> None:
        page = self.page
        wide = page.evaluate("document.documentElement.scrollWidth - innerWidth")
        assert wide <= 0, f"{page.url} is {wide} pixels too wide"
        for scheme in ("dark", "light"):
            # Otherwise axe would see colours in the middle of their transition.
            page.emulate_media(color_scheme=scheme, reduced_motion="reduce")
            found = violations(page)
            assert not found, f"{page.url} in {scheme}\n{found}"

    def open(self, path: str) -> None:
        self.page.goto(SHOP + path)
        self.look()

    def press(self, name: str, at: str) -> None:
        """Presses a button, and checks the page to which it leads."""
        self.page.get_by_role("button", name=name, exact=True).first.click()
        self.page.wait_for_url(re.compile(re.escape(SHOP + at) + r"(\?.*)?$"))
        self.look()


def join_staff_with_passkey(member: Visitor, invitation: str) -> None:
    page = member.page
    tools = member.context.new_cdp_session(page)
    tools.send("WebAuthn.enable")
    tools.send("WebAuthn.addVirtualAuthenticator", {"options": AUTHENTICATOR})
    page.add_init_script("PublicKeyCredential.isConditionalMediationAvailable = async () => false")
    page.goto(invitation)
    page.get_by_role("button", name="Continue").click()
    page.get_by_role("button", name="Join with a passkey").click()
    expect(page.locator("main li")).to_have_count(10)
    member.look()
