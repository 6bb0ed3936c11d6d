"""Proves that a browser reports faults. Each engine has its own way to do that, which an update could silence."""

from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread

from .browser import Browser
from .wait import NotYet, until

POLICY = "script-src 'nonce-good'; style-src 'none'; form-action 'none'"
PAGE = b"""<!doctype html>
<script src="/blocked-script"></script>
<style>p { color: red }</style>
<script nonce="good">Promise.reject(new Error('rejected-promise')); throw new Error('thrown-error')</script>
<form action="/blocked-form"><button>Send</button></form>"""
# All but the last happen while the page loads.
FAULTS = ["blocked-script", "style-src", "rejected-promise", "thrown-error", "blocked-form"]


class FaultyPage(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response_only(200)
        self.send_header("Content-Type", "text/html; charset=utf-8")
        self.send_header("Content-Security-Policy", POLICY)
        self.end_headers()
        self.wfile.write(PAGE)


def finds_planted_faults(browser: Browser) -> None:
    errors: list[str] = []

    def has_all() -> bool:
        errors.extend(browser.errors())
        if missing := [fault for fault in FAULTS if fault not in str(errors)]:
            raise NotYet(f"{missing} are not among {errors}")
        return True

    with ThreadingHTTPServer(("127.0.0.1", 0), FaultyPage) as server:
        Thread(target=server.serve_forever, args=[0.1], daemon=True).start()
        try:
            browser.open(f"http://127.0.0.1:{server.server_port}/")
            browser.click("Send")
            until("the planted faults", has_all)
        finally:
            server.shutdown()
    assert len(errors) == len(FAULTS), errors
