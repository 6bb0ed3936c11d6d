"""Serves a copy of the shop that a release has stored, or of its archive."""

from __future__ import annotations

import http.client
import json
import os
import signal
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import quote

from openapi import Json, Object, Say

LAST_COMMIT, LAST_VERSION = Path(__file__).with_name("commits").read_text().splitlines()[-1].split()
LAST_RELEASE = Path(__file__).with_name(LAST_COMMIT)
READY_WITHIN_S = 60
RESTORED_WITHIN_S = 120
STOPPED_WITHIN_S = 40


@dataclass(frozen=True)
class Node:
    """A node that serves a stored shop."""

    port: int
    token: str

    def send(self, method: str, path: str, headers: dict[str, str], body: bytes | None = None) -> tuple[http.client.HTTPResponse, bytes]:
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=15)
        try:
            usual = {"Authorization": f"Bearer {self.token}", "Consistency": "linearizable"}
            connection.request(method, path, body, {name: value for name, value in (usual | headers).items() if value})
            response = connection.getresponse()
            return response, response.read()
        finally:
            connection.close()

    def get(self, path: str) -> tuple[int, bytes]:
        response, body = self.send("GET", path, {})
        return response.status, body

    def is_ready(self) -> bool:
        try:
            return self.get("/readyz")[0] == 200
        except OSError:
            return False

    def read(self, path: str) -> Json:
        """Returns the answer; for a list, all of its pages."""
        items: list[Json] = []
        cursor = ""
        while True:
            status, body = self.get(path + cursor)
            if status != 200:
                return f"status {status}: {body[:200]!r}"
            page: Object = json.loads(body)
            data = page.get("data")
            if not isinstance(data, list):
                return page
            items += data
            following = page.get("next_cursor")
            if not isinstance(following, str):
                return items
            cursor = f"{'&' if '?' in path else '?'}cursor={quote(following)}"


def free_port(kind: socket.SocketKind) -> int:
    with socket.socket(socket.AF_INET, kind) as probe:
        probe.bind(("127.0.0.1", 0))
        port: int = probe.getsockname()[1]
        return port


@contextmanager
def unpacked(file: Path) -> Iterator[tuple[Path, dict[str, str]]]:
    """Yields a directory with the file's contents, and the environment for the programs that use it."""
    with tempfile.TemporaryDirectory(prefix="released-") as name:
        home = Path(name)
        subprocess.run(["tar", "-C", home, "--no-same-owner", "-xJf", file], check=True)
        # Responses such as the next invoice number depend on the date, so programs run a minute after the last write.
        stored_at = max(path.stat().st_mtime for path in home.rglob("*") if path.is_file())
        clock = {
            "LD_PRELOAD": "/usr/$LIB/faketime/libfaketimeMT.so.1",
            "FAKETIME": f"{stored_at + 60 - time.time():+.0f}",
            "FAKETIME_DONT_FAKE_MONOTONIC": "1",
        }
        yield home, os.environ | clock


@contextmanager
def serving(programs: Path, released: Path, say: Say) -> Iterator[Node | None]:
    """Serves a copy of the stored shop. Yields nothing if the node does not start."""
    with unpacked(released / "data.tar.xz") as (home, environment):
        passphrase = home / "passphrase"
        passphrase.touch(0o600)
        passphrase.write_text("a passphrase for test backups")
        environment |= {"SHOPNODE_BACKUP__DIRECTORY": str(home / "backups"), "SHOPNODE_BACKUP__PASSPHRASE_FILE": str(passphrase)}
        with running(programs, home / "node-1", environment, (released / "token").read_text().strip(), say) as node:
            yield node


@contextmanager
def restoring(programs: Path, released: Path, say: Say) -> Iterator[tuple[Node, Object] | None]:
    """Restores and serves the stored archive. Yields the node and its expected responses, or nothing if either fails."""
    with unpacked(released / "archive.tar.xz") as (home, environment):
        stored = json.loads((home / "expected.json").read_text())
        data = home / "node-1"
        command: list[str | Path] = [programs / "shopnode", "restore", "--data", data]
        command += ["--from", home / "backup", "--passphrase-file", home / "passphrase"]
        command += ["--http", f"127.0.0.1:{free_port(socket.SOCK_STREAM)}", "--cluster", f"127.0.0.1:{free_port(socket.SOCK_DGRAM)}"]
        ran = subprocess.run(command, env=environment, capture_output=True, text=True, check=False, timeout=RESTORED_WITHIN_S)
        if ran.returncode != 0:
            say(f"the restore fails: {ran.stderr[-600:]}")
            yield None
            return
        with running(programs, data, environment, stored["token"], say) as node:
            yield (node, stored["expected"]) if node else None


@contextmanager
def running(programs: Path, data: Path, environment: dict[str, str], token: str, say: Say) -> Iterator[Node | None]:
    """Runs a node without its workers. Yields nothing if it does not start."""
    node = Node(free_port(socket.SOCK_STREAM), token)
    environment = environment | {
        "SHOPNODE_HTTP__LISTEN": f"127.0.0.1:{node.port}",
        "SHOPNODE_CLUSTER__LISTEN": f"127.0.0.1:{free_port(socket.SOCK_DGRAM)}",
        "SHOPNODE_WORKERS__ENABLED": "false",
        # The stored configuration names no VIES, so the node would ask the real one.
        "SHOPNODE_CLUSTER__IGNORE_CONFIG": "tax.vies_url",
    }
    log = data.with_name("log")
    with log.open("wb") as output:
        command: list[str | Path] = [programs / "shopnode", "run", "--data", data]
        process = subprocess.Popen(command, stdout=output, stderr=output, env=environment)
    try:
        until = time.monotonic() + READY_WITHIN_S
        while not (ready := node.is_ready()) and process.poll() is None and time.monotonic() < until:
            time.sleep(0.1)
        if not ready:
            say(f"the node does not serve its data: {log.read_text(errors='replace')[-600:]}")
        yield node if ready else None
    finally:
        process.send_signal(signal.SIGTERM)
        try:
            process.wait(STOPPED_WITHIN_S)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()
            say(f"the node does not stop within {STOPPED_WITHIN_S} s")
