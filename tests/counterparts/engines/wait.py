"""Waits for conditions."""

import time
from collections.abc import Callable
from typing import TypeVar

T = TypeVar("T")

# The speed of a page is not under test, and the machine may be busy.
TIMEOUT_S = 90


class NotYet(Exception):
    """Says why a condition does not hold."""


def until(what: str, condition: Callable[[], T | None]) -> T:
    """Returns the first result of `condition` that is true."""
    deadline = time.monotonic() + TIMEOUT_S
    pause_s = 0.02
    while True:
        try:
            if result := condition():
                return result
            reason = repr(result)
        except NotYet as error:
            reason = str(error)
        assert time.monotonic() < deadline, f"timed out waiting for {what}: {reason}"
        time.sleep(pause_s)
        pause_s = min(pause_s * 1.5, 0.5)
