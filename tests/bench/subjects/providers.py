"""Runs the card processor and the mail server of a shop (`tests/bench/providers`), and reads what they have counted."""

import json
import secrets
import smtplib
import urllib.request
from collections import Counter
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from harness import load, machine, processes
from harness.figures import Roles


class Providers:
    """Both take `latency_ms` for a call or an email. `calls_per_second` limits the card processor; 0 is no limit."""

    def __init__(self, directory: Path, latency_ms: int, calls_per_second: int) -> None:
        self.process: processes.Server | None = None
        directory.mkdir(parents=True)
        self.sandbox, self.smtp = machine.free_ports(2)
        self.secret = directory / "secret"
        self.secret.touch(0o600)
        self.secret.write_text(f"sk_{secrets.token_hex(16)}")
        self.process = processes.start(
            [load.TARGET / "shopnode-providers", "--sandbox-port", self.sandbox, "--smtp-port", self.smtp, "--secret-file", self.secret,
             "--mail-latency-ms", latency_ms], directory / "log")
        processes.until("the providers", lambda: machine.answers(self.smtp), 60, self.process)
        self.control({"latency_ms": latency_ms, "calls_per_second": calls_per_second, "webhooks": {"concurrency": 64}})

    def close(self) -> None:
        if self.process:
            processes.stop(self.process)

    def roles(self) -> Roles:
        return {"providers": [self.process.pid] if self.process else []}

    def environment(self) -> dict[str, str]:
        """Returns the configuration of a node that uses them."""
        return {
            "SHOPNODE_PAYMENTS__SANDBOX__ENABLED": "true",
            "SHOPNODE_PAYMENTS__SANDBOX__BASE_URL": f"http://127.0.0.1:{self.sandbox}",
            "SHOPNODE_PAYMENTS__SANDBOX__KEY_FILE": str(self.secret),
            "SHOPNODE_PAYMENTS__SANDBOX__WEBHOOK_SECRET_FILE": str(self.secret),
            "SHOPNODE_MAIL__SMTP_URL": f"smtp://127.0.0.1:{self.smtp}",
            "SHOPNODE_MAIL__SMTP_TLS": "none",
            # Stripe sends webhooks from many addresses, and the sandbox from one. Refused webhooks would save the shop work.
            "SHOPNODE_RATE_LIMIT__HOOK__PER_MINUTE": "0",
        }

    def control(self, change: Mapping[str, object] | None = None) -> Any:
        """Changes the sandbox's settings, and returns its counts."""
        return self._call("/sandbox/control", change)

    def emails(self) -> tuple[int, int]:
        """Returns the number of accepted emails, and of their different recipients."""
        with smtplib.SMTP("127.0.0.1", self.smtp, "localhost", timeout=30) as session:
            emails, recipients = map(int, session.docmd("XCOUNT")[1].split())
        return emails, recipients

    def pdfs(self) -> int:
        """Returns the number of accepted emails with a PDF."""
        with smtplib.SMTP("127.0.0.1", self.smtp, "localhost", timeout=30) as session:
            return int(session.docmd("XPDFS")[1])

    def check(self, orders: int) -> None:
        """Fails unless each order has one charge and one email, and no webhook was dropped."""
        ledger = self._call("/sandbox/ledger")["data"]
        kinds, charged = Counter(entry["kind"] for entry in ledger), {entry["metadata"]["order"] for entry in ledger}
        emails, recipients = self.emails()
        lost = self.control()["webhooks"]["lost"]
        if (kinds, len(charged), emails, recipients, lost) != ({"charge": orders}, orders, orders, orders, 0):
            raise RuntimeError(f"{orders} orders have the ledger entries {dict(kinds)} for {len(charged)} orders, "
                               f"{emails} emails to {recipients} recipients, and {lost} lost webhooks")

    def _call(self, path: str, body: Mapping[str, object] | None = None) -> Any:
        request = urllib.request.Request(f"http://127.0.0.1:{self.sandbox}{path}", None if body is None else json.dumps(body).encode(),
                                         {"Content-Type": "application/json"})
        with urllib.request.urlopen(request, timeout=60) as response:
            return json.load(response)
