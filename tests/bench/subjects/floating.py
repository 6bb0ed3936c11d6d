"""Hosts that share one address: a shop with its address services, and keepalived."""

import signal
import socket
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path

from harness import processes
from harness.figures import Roles
from harness.network import Host, has_address
from subjects.shop import Node, Shop, inherited

PORT = 8080


class FloatingShop(Shop):
    """Node N runs on the Nth host."""

    ADDRESS = "10.80.0.100"
    ADDRESS_V6 = "fd80::100"

    def __init__(self, directory: Path, hosts: Sequence[Host], nodes: int = 3, environment: Mapping[str, str] | None = None) -> None:
        self.services: dict[int, processes.Server] = {}
        super().__init__(directory, nodes, 0, {"SHOPNODE_HTTP__LISTEN": f"[::]:{PORT}", **(environment or {})}, hosts=hosts)

    def close(self) -> None:
        super().close()
        for service in self.services.values():
            processes.stop(service)

    def _new_node(self) -> Node:
        return {**super()._new_node(), "http": PORT}

    def _make(self, verb: str, node: Node, *arguments: str) -> str:
        if verb == "init":
            arguments += ("--floating-address", self.ADDRESS, "--floating-address", self.ADDRESS_V6)
        told = super()._make(verb, node, *arguments)
        file = node["data"] / "config.toml"
        file.write_text(file.read_text().replace("/run/shopnode-address/socket", f"{node['data']}.socket"))
        return told

    def run(self, number: int, within: float = 600) -> float:
        self.run_service(number)
        return super().run(number, within)

    def run_service(self, number: int) -> None:
        """Starts a node's address service, unless it runs."""
        if number not in self.services or self.services[number].poll() is not None:
            node = self.nodes[number]
            command = [*node["host"].prefix, self.program, "address", "--config", node["data"] / "config.toml"]
            self.services[number] = processes.start(command, self.directory / f"address-{number}.log", {**inherited(), **self.environment})

    def power_off(self, number: int) -> None:
        processes.stop(self.services[number], signal.SIGKILL)
        self.kill(number)


class Keepalived:
    """One VRRP instance with the default priority and interval, and a web server, on each host."""

    ADDRESS = "10.80.0.200"

    def __init__(self, directory: Path, hosts: Sequence[Host]) -> None:
        self.directory = directory
        self.hosts = hosts
        self.daemons: dict[int, processes.Server] = {}
        self.servers: list[processes.Server] = []
        directory.mkdir(parents=True)
        (directory / "readyz").touch()
        (directory / "keepalived.conf").write_text(
            f"vrrp_instance shop {{\n interface eth0\n virtual_router_id 1\n virtual_ipaddress {{\n {self.ADDRESS}\n }}\n}}\n")
        for number, host in enumerate(hosts, 1):
            self.servers.append(processes.start([*host.prefix, sys.executable, "-m", "http.server", "-d", directory, PORT], directory / "web.log"))
            self.run(number)

    def close(self) -> None:
        for process in [*self.daemons.values(), *self.servers]:
            processes.stop(process)

    def roles(self) -> Roles:
        return {}

    def run(self, number: int) -> None:
        files = self.directory / str(number)
        command = [*self.hosts[number - 1].prefix, "keepalived", "--dont-fork", "--vrrp", "--no-syslog", "--log-console",
                   "--use-file", self.directory / "keepalived.conf", "--pid", f"{files}.pid", "--vrrp_pid", f"{files}.vrrp.pid"]
        self.daemons[number] = processes.start(command, f"{files}.log")

    def power_off(self, number: int) -> None:
        """The host must be unplugged already, so that nobody hears it resign."""
        processes.stop(self.daemons[number])


def holders(subject: FloatingShop | Keepalived) -> list[int]:
    """Returns the numbers of the hosts whose kernel has the address."""
    return [number for number, host in enumerate(subject.hosts, 1) if has_address(host, subject.ADDRESS)]


def is_ready(address: str) -> bool:
    """A connection gets little time, because TCP would repeat a lost attempt only after a second."""
    try:
        with socket.create_connection((address, PORT), timeout=0.02) as connection:
            connection.settimeout(2)
            connection.sendall(b"GET /readyz HTTP/1.0\r\n\r\n")
            return b" 200 " in connection.recv(16)
    except OSError:
        return False
