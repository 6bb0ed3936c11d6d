"""Runs a shop that is set up as an admin does it: `init`, `run`, `token`, `join`. It has the default configuration and the released binary."""

import base64
import hmac
import json
import os
import re
import shutil
import subprocess
import time
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Literal, NotRequired, TypedDict

from harness import load, machine, processes
from harness.figures import Roles
from harness.network import LOOPBACK, Host

SCOPES = ["catalog:read", "catalog:write", "stock:write", "orders:place"]
#: A node begins to write changes to its state's files within this time: `flush_every` in raft/src/config.rs.
FLUSH_S = 5.0
#: A reserved name (RFC 2606) takes the place of the real VIES. The node still loads the CA certificates, as it does by default.
NO_VIES = {"SHOPNODE_TAX__VIES_URL": "https://vies.invalid/"}


class Node(TypedDict):
    host: Host
    #: The node's ports.
    http: int
    cluster: int
    data: Path
    process: NotRequired[processes.Server]


class NodeView(TypedDict):
    """A node in the cluster's view."""

    id: int
    http: str
    cluster: str
    role: str
    unready: list[str]
    lag: int


class Archive(TypedDict):
    archived_index: int
    proven_at: str | None


class Answer(TypedDict, total=False):
    """The fields of the API's answers that the benchmarks read."""

    id: str
    token: str
    access_token: str
    client_id: str
    client_secret: str
    status: str
    detail: str
    term: int
    leader: int | None
    nodes: list[NodeView]
    url: str
    totp: dict[str, str]
    session: dict[str, str]
    payment_status: str
    finished_at: str | None
    errors: list[object]
    archive: Archive | None


class Shop:
    """A shop. `environment` overrides configuration keys: `{"SHOPNODE_RAFT__PROFILE": "fast"}`. The nodes are spread over `hosts`."""

    def __init__(self, directory: Path, nodes: int, skus: int, environment: Mapping[str, str] | None = None, program: str = "shopnode",
                 hosts: Sequence[Host] = (LOOPBACK,)) -> None:
        self.hosts = hosts
        self.program = load.TARGET / program
        self.directory, self.environment, self.skus = directory, environment or {}, skus
        self.nodes: dict[int, Node] = {}
        directory.mkdir(parents=True)
        self.key = self._init()
        self._trust_at_once()
        while len(self.nodes) < nodes:
            self.join()
        # The number of voters is odd, so one of four nodes stays a learner.
        self.voters(nodes if nodes % 2 else nodes - 1)
        self.call("PATCH", "/admin/v1/settings", {"manual_payments": True, "manual_payments_for": "everyone", "skipped_setup_steps": ["tax"]}, {"If-Match": "*"})
        # As in a headless shop, guests can then use the store API.
        self.call("PATCH", "/admin/v1/storefront", {"access": "off"}, {"If-Match": "*"})
        self.client = self.call("POST", "/admin/v1/clients", {"name": "bench", "scopes": SCOPES})
        if skus:
            load.run("seed", to=self.addresses(), token=self.token(), skus=skus)

    def close(self) -> None:
        for node in self.nodes.values():
            if "process" in node:
                processes.stop(node["process"])

    # -- nodes

    def _init(self) -> str:
        node = self._new_node()
        began = time.monotonic()
        told = self._make("init", node)
        self.nodes[1] = node
        self.run(1)
        self.founded_s = time.monotonic() - began
        key = re.search(r"sk_\S+", told)
        if not key:
            raise RuntimeError("shopnode init does not tell the admin's key")
        return key.group()

    def join(self, within: float = 600) -> int:
        """Adds a node. Returns its number when it is ready."""
        token = self.call("POST", "/admin/v1/cluster/tokens", {})["token"]
        node = self._new_node()
        some = self._some_that_runs()
        self._make("join", node, _address(some, "cluster"), "--token", token)
        number = max(self.nodes) + 1
        self.nodes[number] = node
        self.run(number, within)
        return number

    def _new_node(self) -> Node:
        http, cluster = machine.free_ports(2)
        host = self.hosts[len(self.nodes) % len(self.hosts)]
        return {"host": host, "http": http, "cluster": cluster, "data": self.directory / f"node-{http}"}

    def _make(self, verb: str, node: Node, *arguments: str) -> str:
        made = subprocess.run(
            [*node["host"].prefix, self.program, verb, *arguments, "--data", node["data"],
             "--http", _address(node), "--cluster", _address(node, "cluster")],
            capture_output=True, text=True, check=False, timeout=600, env=inherited())
        if made.returncode:
            raise RuntimeError(f"shopnode {verb}: {made.stderr}")
        return made.stdout

    def run(self, number: int, within: float = 600) -> float:
        """Starts a node's directory and waits until it is ready; returns how many seconds that took."""
        node = self.nodes[number]
        began = time.monotonic()
        # Over the relay, the probes count as traffic of the node.
        pause = 0.005 if node["host"] == LOOPBACK else 0.1
        node["process"] = processes.start(
            [*node["host"].prefix, self.program, "run", "--data", node["data"]],
            self.directory / f"node-{node['http']}.log", {**inherited(), **NO_VIES, **self.environment})
        processes.until("a node to be ready", lambda: self._is_ready(node), within, node["process"], pause)
        return time.monotonic() - began

    def become(self, other: "Shop") -> None:
        """Replaces this shop's only node by a copy of another shop's, which is stopped. The copy keeps this node's ports."""
        self.stop(1)
        data = self.nodes[1]["data"]
        configuration = (data / "config.toml").read_text()
        shutil.rmtree(data)
        shutil.copytree(other.nodes[1]["data"], data)
        (data / "config.toml").write_text(configuration)
        self.key, self.client, self.skus = other.key, other.client, other.skus

    def restore_itself(self) -> None:
        """Replaces the only node by a restore of its backup. Its log is then empty, so a node that joins gets a snapshot."""
        usual = self.environment
        backups = backups_in(self.directory)
        self.stop(1)
        self.environment = {**usual, **backups}
        self.run(1)
        processes.until("a backup", lambda: (archive := self.call("GET", "/admin/v1/cluster/findings").get("archive")) and archive["proven_at"],
                        1_800, pause=1)
        self.stop(1)
        shutil.rmtree(self.nodes[1]["data"])
        self._make("restore", self.nodes[1], "--from", backups["SHOPNODE_BACKUP__DIRECTORY"],
                   "--passphrase-file", backups["SHOPNODE_BACKUP__PASSPHRASE_FILE"])
        self.environment = usual
        self.run(1)

    def kill(self, number: int) -> None:
        processes.stop(self.nodes[number]["process"], how=9)

    def stop(self, number: int) -> None:
        processes.stop(self.nodes[number]["process"])

    def _is_ready(self, node: Node) -> bool:
        try:
            with urllib.request.urlopen(f"http://{_address(node)}/readyz", timeout=2) as answer:
                return bool(answer.status == 200)
        except OSError:
            return False

    # -- what it tells

    def call(self, method: str, path: str, body: Mapping[str, object] | bytes | None = None, headers: Mapping[str, str] | None = None,
             form: Mapping[str, str] | None = None, at: Node | None = None) -> Answer:
        """Sends one request as the shop's admin, by default to the first running node."""
        node = at or self._some_that_runs()
        request = urllib.request.Request(f"http://{_address(node)}{path}", method=method)
        if form is not None:
            request.data = urllib.parse.urlencode(form).encode()
        else:
            kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
            request.add_header("Content-Type", kind)
            request.add_header("Authorization", f"Bearer {self.key}")
            request.add_header("Idempotency-Key", f"bench-{time.monotonic_ns()}")
            request.data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        for name, value in (headers or {}).items():
            request.add_header(name, value)
        try:
            with urllib.request.urlopen(request, timeout=30) as answer:
                text = answer.read()
        except urllib.error.HTTPError as refused:
            raise RuntimeError(f"{method} {path}: {refused.code} {refused.read()[:500]!r}") from None
        told: Answer = json.loads(text) if text else {}
        return told

    def _some_that_runs(self) -> Node:
        return next(node for node in self.nodes.values() if node["process"].poll() is None)

    def token(self) -> str:
        """Returns an access token of the service client, valid for 15 minutes."""
        client = {"client_id": self.client["client_id"], "client_secret": self.client["client_secret"]}
        form = {"grant_type": "client_credentials", **client}
        return self.call("POST", "/oauth/token", form=form)["access_token"]

    def place(self, token: str, payment: Mapping[str, str], email: str, at: Node | None = None) -> str:
        """Places an order like those of the load generator, and returns its path."""
        order = {"currency": "EUR", "payment": payment, "email": email, "lines": [{"sku": f"BENCH-{sku}", "quantity": 1} for sku in range(3)],
                 "shipping_address": {"name": "Ada", "line1": "1 Main St", "city": "Berlin", "postal_code": "10115", "country": "DE"}}
        return "/store/v1/orders/" + self.call("POST", "/store/v1/orders", order, {"Authorization": f"Bearer {token}"}, at=at)["id"]

    def join_staff(self) -> str:
        """Invites a member of staff, accepts the invitation, and returns the token of the session, valid for 12 hours."""
        link = self.call("POST", "/admin/v1/staff", {"email": "ada@example.com", "role": "owner"})["url"]
        invitation = link.partition("#c=")[2]
        self.totp_secret: str = self.call("POST", "/admin/v1/staff/invitation", {"invitation": invitation})["totp"]["secret"]
        accepted = {"invitation": invitation, **self.staff_proof(), "wants_token": True}
        return self.call("PUT", "/admin/v1/staff/invitation", accepted)["session"]["session_token"]

    def staff_proof(self) -> dict[str, str]:
        """Returns the password and the present code of the member who has joined."""
        return {"password": "correct horse battery", "code": _totp(self.totp_secret)}

    def view(self) -> Answer:
        return self.call("GET", "/admin/v1/cluster")

    def metric(self, number: int, name: str) -> float:
        """Returns a node's metric, by its name with labels as in `/metrics`."""
        with urllib.request.urlopen(f"http://{_address(self.nodes[number])}/metrics", timeout=30) as answer:
            lines = answer.read().decode().splitlines()
        return next(float(line.rsplit(" ", 1)[1]) for line in lines if line.startswith(f"{name} "))

    def id_of(self, number: int) -> int:
        http = f"http://{_address(self.nodes[number])}"
        return next(node["id"] for node in self.view()["nodes"] if node["http"] == http)

    def leader(self) -> int:
        """Returns the number of the leader."""
        def found() -> int | None:
            view = self.view()
            # With a public address, all nodes name that one for HTTP.
            address = next((node["cluster"] for node in view["nodes"] if node["id"] == view["leader"]), "")
            return next((number for number, node in self.nodes.items() if address.endswith(f":{node['cluster']}")), None)
        return processes.until("a leader", found, 60)

    def learners(self) -> list[int]:
        """Returns the numbers of the nodes that do not vote."""
        ports = {int(node["cluster"].rpartition(":")[2]) for node in self.view()["nodes"] if node["role"] == "learner"}
        return [number for number, node in self.nodes.items() if node["cluster"] in ports]

    def addresses(self) -> str:
        return ",".join(_address(node) for node in self.nodes.values())

    def roles(self) -> Roles:
        """Returns the processes by their roles. Followers are together, because they can change places with the leader."""
        leader, learners = self.leader(), self.learners()
        pids = {number: node["process"].pid for number, node in self.nodes.items()}
        if len(pids) == 1:
            return {"node": [pids[leader]]}
        followers = [pid for number, pid in pids.items() if number not in (leader, *learners)]
        roles = {"leader": [pids[leader]], f"{len(followers)} followers": followers, "learner": [pids[number] for number in learners]}
        return {role: members for role, members in roles.items() if members}

    # -- preparation

    def _trust_at_once(self) -> None:
        """Sets the autopilot so that nodes become voters as soon as they have caught up."""
        settings = self.call("GET", "/admin/v1/cluster/autopilot")
        self.call("PUT", "/admin/v1/cluster/autopilot", {**settings, "stable_ms": 500})

    def voters(self, count: int, within: float = 60) -> None:
        """Waits until there are `count` voters."""
        processes.until(f"{count} voters", lambda: count == sum(
            node["role"] == "voter" for node in self.view()["nodes"]), within, pause=0.1)


def _address(node: Node, port: Literal["http", "cluster"] = "http") -> str:
    return f"{node['host'].address}:{node[port]}"


def backups_in(directory: Path) -> dict[str, str]:
    """Writes a passphrase into a directory, and returns the configuration of a node that backs up there."""
    passphrase = directory / "passphrase"
    passphrase.touch(0o600)
    passphrase.write_text("correct horse battery staple\n")
    return {"SHOPNODE_BACKUP__PASSPHRASE_FILE": str(passphrase), "SHOPNODE_BACKUP__DIRECTORY": str(directory / "backups")}


def _totp(secret: str) -> str:
    """Returns the present code of an authenticator app (RFC 6238)."""
    bare = secret.replace(" ", "").upper()
    key = base64.b32decode(bare + "=" * (-len(bare) % 8))
    tag = hmac.digest(key, int(time.time() // 30).to_bytes(8, "big"), "sha1")
    start = tag[-1] & 15
    return f"{(int.from_bytes(tag[start:start + 4], 'big') & 0x7FFF_FFFF) % 1_000_000:06}"


def inherited() -> dict[str, str]:
    """Returns this process's environment without the variables that configure a node."""
    return {name: value for name, value in os.environ.items() if not name.startswith("SHOPNODE_")}
