"""Servers and clients on the loopback interface, and the checker."""

import http.client
import json
import subprocess
import threading
import uuid
from collections.abc import Callable
from contextlib import closing, suppress
from dataclasses import dataclass
from datetime import UTC, datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import urlsplit

from standardwebhooks.webhooks import Webhook

Json = dict[str, Any]
Reply = tuple[int, Any]

# The secret of the fake extension in `shopnode dev`.
SECRET = "whsec_ZmFrZS1leHRlbnNpb24tc2lnbmluZy1zZWNyZXQh"
FORM = {"content-type": "application/x-www-form-urlencoded"}


@dataclass
class Request:
    method: str
    path: str
    headers: dict[str, str]
    body: bytes

    @property
    def json(self) -> Any:
        return json.loads(self.body or "{}")


def listen(respond: Callable[[Request], Reply], media_type: str = "application/json") -> str:
    """Starts a server, and returns its URL. A ConnectionError closes the connection without a response."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            headers = {name.lower(): value for name, value in self.headers.items()}
            length = int(headers.pop("content-length", 0))
            with suppress(ConnectionError):
                status, body = respond(Request(self.command, self.path, headers, self.rfile.read(length)))
                body = body if isinstance(body, bytes) else json.dumps(body).encode()
                self.send_response_only(status)
                self.send_header("content-type", media_type)
                self.send_header("content-length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

        do_POST = do_DELETE = do_GET

    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"http://127.0.0.1:{server.server_port}"


def send(method: str, url: str, body: bytes | Json | None = None, headers: dict[str, str] | None = None) -> Reply:
    """Follows no redirect."""
    parts = urlsplit(url)
    assert parts.hostname == "127.0.0.1", url
    with closing(http.client.HTTPConnection(parts.netloc, timeout=60)) as connection:
        data = json.dumps(body).encode() if isinstance(body, dict) else body
        connection.request(method, url.partition(parts.netloc)[2] or "/", data, {"content-type": "application/json", **(headers or {})})
        response = connection.getresponse()
        content = response.read()
        return response.status, json.loads(content) if content.startswith(b"{") else content


def send_signed(url: str, call: Json) -> Reply:
    body, message, now = json.dumps(call), str(uuid.uuid4()), datetime.now(UTC)
    signature = Webhook(SECRET).sign(message, now, body)
    return send("POST", url, body.encode(), {"webhook-id": message, "webhook-timestamp": str(int(now.timestamp())), "webhook-signature": signature})


def run_checker(shopctl: str, url: str, *options: str, secret: str = SECRET) -> tuple[int, str, str]:
    """Pays when the checker asks for it. Returns the exit code, stdout and stderr."""
    command, errors = [shopctl, "extension", "check", url, *options], ""
    with subprocess.Popen(command, env={"SHOPCTL_EXTENSION_SECRET": secret}, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as checker:
        assert checker.stdout and checker.stderr
        for line in checker.stderr:
            errors += line
            if line.startswith("pay "):
                send("POST", line.split()[-1], b"action=pay", FORM)
        return checker.wait(), checker.stdout.read(), errors


def check(shopctl: str, url: str) -> dict[str, dict[str, Json]]:
    """Returns the checks by result and name."""
    code, output, errors = run_checker(shopctl, url, "--wait-for-payment", "60", "-o", "json")
    assert output, errors
    checks = json.loads(output)["checks"]
    results = {result: {it["name"]: it for it in checks if it["result"] == result} for result in ("passed", "failed", "skipped")}
    assert code == (5 if results["failed"] else 0), (code, output, errors)
    return results
