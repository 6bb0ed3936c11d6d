"""What every extension needs: signatures, the three kinds of response, and keys that survive a restart.

Run one process, because the locks are in memory. http.server is not hardened, so keep it behind a proxy that terminates TLS
and limits requests. The log has the service's messages, which can quote a buyer.

    EXTENSION_SECRET    the signing secret
    EXTENSION_DATABASE  the SQLite file with the keys; back it up
    PORT                3000 by default
"""

import json
import logging
import os
import sqlite3
import threading
import urllib.request
import uuid
from collections.abc import Callable, Iterator, Mapping
from contextlib import closing, contextmanager
from dataclasses import dataclass
from datetime import UTC, datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from standardwebhooks.webhooks import Webhook, WebhookVerificationError

Json = dict[str, Any]

MAX_BODY_BYTES = 1 << 20
KEY_LIFETIME_SECONDS = 365 * 86_400  # At least: nothing here deletes a key.
SIGNER = Webhook(os.environ["EXTENSION_SECRET"])
DATABASE = os.environ["EXTENSION_DATABASE"]
LOCKS = [threading.Lock() for _ in range(256)]
log = logging.getLogger("extension")


@dataclass
class Refused(Exception):
    """Nothing has happened, and nothing will. If you are not sure of that, raise any other exception."""

    code: str
    message: str


class Pending(Exception):
    """The work is still running, so the shop looks it up later."""


def query(sql: str, *values: str) -> str | None:
    with closing(sqlite3.connect(DATABASE, isolation_level=None)) as database:
        database.execute("CREATE TABLE IF NOT EXISTS keys (key TEXT PRIMARY KEY, value TEXT NOT NULL)")
        row = database.execute(sql, values).fetchone()
        return row[0] if row else None


def load(key: str) -> str | None:
    return query("SELECT value FROM keys WHERE key = ?", key)


def save(key: str, value: str) -> str:
    query("INSERT INTO keys VALUES (?, ?)", key, value)
    return value


@contextmanager
def locked(key: str) -> Iterator[None]:
    """Lets one call at a time work on a key. The wait is short, so that no call takes effect long after the shop gave up."""
    lock = LOCKS[hash(key) % len(LOCKS)]
    if not lock.acquire(timeout=4):
        raise Pending
    try:
        yield
    finally:
        lock.release()


def call_back(url: str, kind: str, key: str) -> None:
    body, message, now = json.dumps({"type": kind, "key": key}), str(uuid.uuid4()), datetime.now(UTC)
    headers = {"webhook-id": message, "webhook-timestamp": str(int(now.timestamp())), "webhook-signature": SIGNER.sign(message, now, body)}
    urllib.request.urlopen(urllib.request.Request(url, body.encode(), {"content-type": "application/json", **headers}), timeout=10).close()


def dispatch(manifest: Json, calls: Mapping[str, Callable[[Json], Json]], body: bytes, headers: dict[str, str]) -> tuple[int, Json]:
    try:
        request = SIGNER.verify(body, headers)
    except (WebhookVerificationError, ValueError):
        return 401, {}
    if request["version"] != 1 or request["type"] not in ("manifest.get", *calls):
        return 400, {}
    if request["type"] == "manifest.get":
        return 200, {"status": "done", "data": manifest}
    if (request["account"], request["test_mode"]) != (manifest["account"], manifest["test_mode"]):
        return 409, {}
    try:
        return 200, {"status": "done", "data": calls[request["type"]](request["data"])}
    except Refused as refusal:
        # Of a payment or a refund, the shop keeps only the code.
        if refusal.code != "not_found":
            log.warning("refused %s: %r", request["type"], refusal)
        return 200, {"status": "refused", "code": refusal.code, "message": refusal.message}
    except Pending:
        return 200, {"status": "pending"}


def serve(manifest: Json, calls: Mapping[str, Callable[[Json], Json]], webhook: Callable[[bytes], None] | None = None) -> None:
    """Serves the shop's calls, and at /webhook those of the service."""

    class Handler(BaseHTTPRequestHandler):
        timeout = 30

        def do_POST(self) -> None:
            try:
                status, response = self.result()
            except Exception:
                log.exception("the outcome is unknown")
                status, response = 500, {}
            body = json.dumps(response).encode()
            try:
                self.send_response(status)
                self.send_header("content-type", "application/json")
                self.send_header("content-length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)
            except ConnectionError:
                log.warning("the shop has missed a response")

        def result(self) -> tuple[int, Json]:
            length = self.headers.get("content-length", "")
            if not length.isdecimal() or int(length) > MAX_BODY_BYTES:
                return 400, {}
            body = self.rfile.read(int(length))
            if webhook and self.path == "/webhook":
                webhook(body)
                return 200, {}
            return dispatch(manifest, calls, body, dict(self.headers))

    ThreadingHTTPServer.request_queue_size = 128
    with ThreadingHTTPServer(("127.0.0.1", int(os.environ.get("PORT", "3000"))), Handler) as server:
        print(f"listening on http://127.0.0.1:{server.server_port}", flush=True)
        server.serve_forever()
