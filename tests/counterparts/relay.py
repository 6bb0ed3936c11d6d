"""Stands between a browser and the shop. It can hold back responses, and make the browser an old one."""

from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Event, Thread
from urllib.parse import urlsplit

from engines.wait import TIMEOUT_S
from old_browser import OldBrowser


class Relay(ThreadingHTTPServer):
    request_queue_size = 64

    def __init__(self, shop: str, old: OldBrowser | None = None) -> None:
        super().__init__(("127.0.0.1", 0), Exchange)
        self.shop = urlsplit(shop).netloc
        self.old = old
        self.url = f"http://localhost:{self.server_port}"
        self.is_open = Event()
        self.is_open.set()
        Thread(target=self.serve_forever, daemon=True).start()

    @contextmanager
    def holding(self) -> Iterator[None]:
        """No response arrives before the block ends."""
        self.is_open.clear()
        try:
            yield
        finally:
            self.is_open.set()


class Exchange(BaseHTTPRequestHandler):
    server: Relay

    def do_GET(self) -> None:
        old = self.server.old
        headers = {name: value for name, value in self.headers.items() if name.lower() != "accept-encoding" and (not old or old.sends(name))}
        with closing(HTTPConnection(self.server.shop, timeout=TIMEOUT_S)) as shop:
            shop.request(self.command, self.path, self.rfile.read(int(self.headers.get("Content-Length", 0))) or None, headers)
            response = shop.getresponse()
            body = response.read()
        if old and response.headers.get_content_maintype() == "text":
            body = old.change(response.headers.get_content_type(), body.decode()).encode()
        assert self.server.is_open.wait(TIMEOUT_S)
        self.send_response_only(response.status)
        for name, value in response.getheaders():
            if name.lower() not in ("connection", "content-length", "transfer-encoding"):
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(body)))
        # The page cancels a request that a newer one replaces.
        with suppress(ConnectionError):
            self.end_headers()
            self.wfile.write(body)

    do_POST = do_GET
