"""Runs the reading commands of the last release's shopctl. It prints tables, so it parses each response with its own strict types."""

from __future__ import annotations

import re
import subprocess
import tempfile
from collections.abc import Callable
from pathlib import Path

from openapi import Say
from stored_shop import LAST_RELEASE, Node

HELP = LAST_RELEASE / "shopctl-help.txt"
# Besides these, each `list`, `get` and `show` runs that needs no argument. A path stands for the id of a record.
COMMANDS = """
    status, search ring, setup, audit, upgrade status, logs, backup spans, design declarations, stock get RING,
    stock movements RING, price quote MUG, price export, promotion export, tax export, shipping export, product get ring,
    product get guide, order get 1162, order get 1151, order price 1162, order ledger 1162, order timeline 1162,
    order note list 1162, order downloads 1162, customer guests, customer find erp=7, payment overdue,
    payment unmatched, invoice settings, return settings, report sales, report tax, report traffic, report stock,
    books summary, books one-stop-shop, email server, language get de, view list orders, group get books,
    article get news harvest, audit show /audit/{index}, category get /categories/{slug}, client get /clients/{id},
    connection get /connections/{name}, customer get /customers/{id}, customer export /customers/{id}, draft get /drafts/{id},
    file get /files/{key}, gift-card get /gift-cards/{id}, invoice get /invoices/{id}, job get /jobs/{id},
    label get /labels/{id}, notification get /notifications/{cause_seq}, order get /orders/{id}, page get /pages/{slug},
    payment get /payments/{id}, promotion show /promotions/{name}, return get /returns/{id}, staff show /staff/{id},
    subscriber get /subscribers/{id}, webhook get /webhooks/{id}, webhook deliveries /webhooks/{id},
    withdrawal get /withdrawals/{id}"""
# These always send a filter that was removed, so they must fail with an error that names the right one.
REFUSED = {"webhook deliveries": "accepts status"}


def run_reading_commands(shopctl: Path, node: Node, target_of: Callable[[str], str], say: Say) -> None:
    plain = re.findall(r"(?m)^Usage: shopctl ([a-z -]+ (?:list|get|show))(?: \[[^<\n]*)?$", HELP.read_text())
    if "order list" not in plain:
        say(f"found no reading commands in {HELP}")
    with tempfile.TemporaryDirectory(prefix="shopctl-") as home:
        environment = {"HOME": home, "SHOPCTL_SERVER": f"http://127.0.0.1:{node.port}", "SHOPCTL_TOKEN": node.token}
        for command in plain + COMMANDS.split(","):
            words = [target_of(f"/admin/v1{word}").rpartition("/")[2] if word[0] == "/" else word for word in command.split()]
            ran = subprocess.run([shopctl, *words], env=environment, capture_output=True, text=True, check=False, timeout=60)
            if error := REFUSED.get(" ".join(words[:2])):
                if error not in ran.stderr:
                    say(f"`shopctl {' '.join(words)}` is not refused with `{error}`: {ran.stderr.strip()}")
            elif ran.returncode != 0:
                say(f"`shopctl {' '.join(words)}`: exit code {ran.returncode}: {ran.stderr.strip()}")
