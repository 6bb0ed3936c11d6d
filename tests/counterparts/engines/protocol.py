"""What an engine must offer, and WebDriver over HTTP, which two of them speak."""

import base64
import json
from abc import ABC, abstractmethod
from contextlib import closing
from http.client import HTTPConnection
from typing import Any

from .programs import Programs
from .wait import TIMEOUT_S, NotYet

CAPABILITIES = {"acceptInsecureCerts": True, "timeouts": {"script": TIMEOUT_S * 1000, "pageLoad": TIMEOUT_S * 1000}}
# Longer than the driver's own limits, whose errors say more.
RESPONSE_TIMEOUT_S = TIMEOUT_S + 30


class DriverError(NotYet):
    """A command failed. `until` tries again, because that happens while one page replaces another."""


class Session(ABC):
    # The key that leads to the next part of a date, unless the last digit does.
    date_separator = ""

    @abstractmethod
    def __init__(self, programs: Programs, proxy_port: int) -> None:
        """Starts the browser."""

    @abstractmethod
    def send(self, command: str, body: dict[str, Any] | None = None) -> Any:
        """Sends a command, which is named by its path in WebDriver."""

    @abstractmethod
    def errors(self) -> list[str]:
        """Returns the script errors and policy violations that the browser has logged since the last call."""

    @abstractmethod
    def resize(self, width: int, height: int) -> None:
        """Requests a size for the viewport."""

    def screenshot(self) -> bytes:
        return base64.b64decode(self.send("screenshot"))

    def run(self, script: str, *arguments: object) -> Any:
        return self.send("execute/sync", {"script": script, "args": arguments})


class HttpSession(Session):
    port: int

    def begin(self, capabilities: dict[str, Any]) -> None:
        self.id = self.request("/session", {"capabilities": {"alwaysMatch": CAPABILITIES | capabilities}})["sessionId"]

    def send(self, command: str, body: dict[str, Any] | None = None) -> Any:
        return self.request(f"/session/{self.id}/{command}", body)

    def resize(self, width: int, height: int) -> None:
        self.send("window/rect", {"width": width, "height": height})

    def request(self, path: str, body: dict[str, Any] | None = None) -> Any:
        with closing(HTTPConnection("127.0.0.1", self.port, timeout=RESPONSE_TIMEOUT_S)) as connection:
            if body is None:
                connection.request("GET", path)
            else:
                connection.request("POST", path, json.dumps(body).encode(), {"Content-Type": "application/json"})
            response = connection.getresponse()
            value = json.load(response)["value"]
        if response.status != 200:
            raise DriverError(f"{value['error']}: {value['message']}")
        return value
