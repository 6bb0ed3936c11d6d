"""Runs three etcd nodes, with etcd's default timing (heartbeat 100 ms, election 1,000 ms)."""

import base64
import json
import os
import subprocess
import urllib.request
from collections.abc import Mapping, Sequence
from pathlib import Path

from harness import machine, processes
from harness.figures import Roles
from harness.network import LOOPBACK, Host

PACKAGES = {"etcd": "etcd-server", "etcdctl": "etcd-client"}
ENVIRONMENT = {**{name: value for name, value in os.environ.items() if not name.startswith("ETCD")}, "ETCDCTL_API": "3"}


class Etcd:
    def __init__(self, directory: Path, hosts: Sequence[Host] = (LOOPBACK,) * 3) -> None:
        self.hosts = hosts
        directory.mkdir(parents=True)
        self.directory = directory
        self.members: list[processes.Member] = []
        ports = machine.free_ports(6)
        self.members = [{"client": ports[at], "peer": ports[at + 3]} for at in range(3)]
        for at in range(3):
            self.start(at, "new")
        self.leader()

    def close(self) -> None:
        for member in self.members:
            if "process" in member:
                processes.stop(member["process"])

    def start(self, at: int, state: str = "existing") -> None:
        member = self.members[at]
        client, peer = (f"http://{self.hosts[at].address}:{member[kind]}" for kind in ("client", "peer"))
        cluster = ",".join(f"n{n}=http://{self.hosts[n].address}:{other['peer']}" for n, other in enumerate(self.members))
        member["process"] = processes.start(
            [*self.hosts[at].prefix, "etcd", "--name", f"n{at}", "--data-dir", self.directory / f"n{at}",
             "--listen-client-urls", client, "--advertise-client-urls", client,
             "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
             "--initial-cluster", cluster, "--initial-cluster-state", state,
             "--quota-backend-bytes", str(8 << 30), "--log-level", "error", "--logger", "zap"],
            self.directory / f"n{at}.log", ENVIRONMENT)

    def until_serving(self, at: int) -> None:
        member = self.members[at]
        processes.until("a node of etcd to serve", lambda: machine.answers(member["client"], self.hosts[at].address), 60, member["process"])

    def kill(self, at: int) -> None:
        processes.stop(self.members[at]["process"], how=9)

    def leader(self) -> int:
        return processes.until("a leader of etcd", self._leader, 60, pause=0.2) - 1

    def _leader(self) -> int | None:
        """Returns the leader's position, counted from 1."""
        for at, member in enumerate(self.members):
            if member["process"].poll() is not None:
                continue
            asked = ["etcdctl", "--endpoints", self.address(at), "--command-timeout=2s", "endpoint", "status"]
            told = subprocess.run([*asked, "-w", "json"], capture_output=True, text=True, env=ENVIRONMENT, check=False, timeout=10)
            try:
                status = json.loads(told.stdout)[0]["Status"]
                if status["leader"] == status["header"]["member_id"]:
                    return at + 1
            except (ValueError, IndexError, KeyError, TypeError):
                continue
        return None

    def term(self) -> int:
        return max(int(json.loads(self._post(at, "maintenance/status", {}))["raftTerm"]) for at in range(3))

    def put(self, at: int, values: Mapping[str, str]) -> None:
        """Writes the values in one transaction."""
        def encoded(text: str) -> str:
            return base64.b64encode(text.encode()).decode()
        self._post(at, "kv/txn", {"success": [{"request_put": {"key": encoded(key), "value": encoded(value)}} for key, value in values.items()]})

    def _post(self, at: int, path: str, body: Mapping[str, object]) -> bytes:
        with urllib.request.urlopen(f"http://{self.address(at)}/v3/{path}", json.dumps(body).encode(), timeout=30) as response:
            return bytes(response.read())

    def address(self, at: int) -> str:
        return f"{self.hosts[at].address}:{self.members[at]['client']}"

    def addresses(self) -> str:
        return ",".join(map(self.address, range(3)))

    def roles(self) -> Roles:
        leader = self.leader()
        followers = [member["process"].pid for at, member in enumerate(self.members) if at != leader]
        return {"leader": [self.members[leader]["process"].pid], "2 followers": followers}
