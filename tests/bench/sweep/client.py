"""Sends the sweep's requests over one connection, as staff, as an API client or as a signed-in customer."""

import gzip
import http.client
import json
import re
import urllib.parse
import uuid
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

PATIENCE_S = 600
#: Those of a browser on one of the shop's pages.
BROWSER = {"Accept-Encoding": "gzip, br", "Sec-Fetch-Site": "same-origin"}


@dataclass
class Response:
    status: int
    headers: http.client.HTTPMessage
    body: bytes


class Client:
    def __init__(self, address: str, key: str) -> None:
        #: The admin's key stands for a member of staff until one has signed in.
        self.key = self.staff_token = key
        self.connection = http.client.HTTPConnection(address, timeout=PATIENCE_S)
        #: The customer's.
        self.cookies: dict[str, str] = {}

    def send(self, method: str, target: str, body: bytes | None = None, headers: Mapping[str, str] = BROWSER) -> Response:
        if target.startswith(("/admin/", "/console", "/metrics")):
            identity = {"Authorization": f"Bearer {self.staff_token}"}
        elif method == "GET" and re.match(r"/store/v1/(customers/|orders($|\?))", target):
            identity = {"Authorization": f"Bearer {self.key}"}
        else:
            identity = {"Cookie": "; ".join(f"{name}={value}" for name, value in self.cookies.items())}
        self.connection.request(method, urllib.parse.quote(target, "/?&=,:@%"), body, {**identity, **headers})
        response = self.connection.getresponse()
        return Response(response.status, response.headers, response.read())

    def get(self, target: str) -> bytes:
        """Returns the body as it was sent, and fails for an error."""
        return _succeeded(target, self.send("GET", target)).body

    def call(self, method: str, target: str, body: object = None, headers: Mapping[str, str] | None = None) -> Any:
        """Calls the API with JSON, or with the bytes of a CSV file, and fails unless that succeeds."""
        kind = "text/csv" if isinstance(body, bytes) else "application/merge-patch+json" if method == "PATCH" else "application/json"
        content = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        own = {"Content-Type": kind, "Sec-Fetch-Site": "same-origin"}
        if method != "GET":
            own |= {"Idempotency-Key": uuid.uuid4().hex} | ({"If-Match": "*"} if method == "PATCH" else {})
        response = _succeeded(target, self.send(method, target, content, {**own, **(headers or {})}))
        return json.loads(response.body) if response.body else None

    def submit(self, target: str, form: Mapping[str, str]) -> Response:
        """Submits a form as a browser does, and keeps the cookies of the response."""
        headers = {**BROWSER, "Content-Type": "application/x-www-form-urlencoded"}
        response = _succeeded(target, self.send("POST", target, urllib.parse.urlencode(form).encode(), headers))
        for cookie in response.headers.get_all("Set-Cookie", []):
            name, _, value = cookie.partition(";")[0].partition("=")
            self.cookies[name] = value
        return response

    def disconnect(self) -> None:
        """The next request opens a new connection. The node closes one that is idle."""
        self.connection.close()


def _succeeded(target: str, response: Response) -> Response:
    if response.status >= 400:
        body = gzip.decompress(response.body) if response.headers["Content-Encoding"] == "gzip" else response.body
        raise RuntimeError(f"{target}: {response.status} {body[:500]!r}")
    return response
