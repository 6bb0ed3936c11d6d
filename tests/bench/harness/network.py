"""Several hosts on one machine, far apart or on one switch. Each is a network namespace. It needs root."""

import contextlib
import ctypes
import fcntl
import json
import os
import struct
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from . import processes, relay
from .figures import Roles
from .relay import Link

PACKAGES = {"ip": "iproute2"}
DEVICE = "relay"
# From linux/sched.h and linux/if_tun.h.
CLONE_NEWNET = 0x4000_0000
TUNSETIFF = 0x4004_54CA
IFF_TUN = 0x0001
IFF_NO_PI = 0x1000


class Host(NamedTuple):
    address: str
    #: What to put before a command to run it there.
    prefix: tuple[str, ...] = ()


LOOPBACK = Host("127.0.0.1")


class Network:
    """While it is open, the calling thread and all that it starts are on the clients' host, and reach only `hosts`."""

    def __init__(self, directory: Path, link: Link, hosts: int = 3) -> None:
        self.undo = contextlib.ExitStack()
        directory.mkdir(parents=True)
        self.undo.callback(_call, "setns", self.undo.enter_context(_namespace()), CLONE_NEWNET)
        devices, namespaces = [], []
        for position in range(hosts + 1):
            _call("unshare", CLONE_NEWNET)
            namespaces.append(self.undo.enter_context(_namespace()))
            devices.append(self._device(relay.address(position)))
        _call("setns", namespaces[relay.CLIENTS], CLONE_NEWNET)
        self.hosts = [Host(relay.address(position), ("nsenter", f"--net=/proc/{os.getpid()}/fd/{namespace}"))
                      for position, namespace in enumerate(namespaces) if position != relay.CLIENTS]
        self.relay = processes.start([sys.executable, relay.__file__, json.dumps(link), *devices], directory / "relay.log", files=devices)
        self.undo.callback(processes.stop, self.relay)

    def close(self) -> None:
        self.undo.close()

    def roles(self) -> Roles:
        return {"relay": [self.relay.pid]}

    def _open(self, path: str, flags: int) -> int:
        file = os.open(path, flags)
        self.undo.callback(os.close, file)
        return file

    def _device(self, address: str) -> int:
        device = self._open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
        fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", DEVICE.encode(), IFF_TUN | IFF_NO_PI))
        # The device's queue is long, so that only the relay drops packets.
        steps = ["link set lo up", f"address add {address}/24 dev {DEVICE}", f"link set {DEVICE} mtu {relay.MTU} txqueuelen 10000 up"]
        _ip(LOOPBACK, *steps)
        return device


class Switch:
    """Hosts on one Ethernet. While it is open, the calling thread and all that it starts are on the clients' host."""

    CLIENTS = "10.80.0.254"

    def __init__(self, _directory: Path, hosts: int = 3) -> None:
        self.undo = contextlib.ExitStack()
        self.undo.callback(_call, "setns", self.undo.enter_context(_namespace()), CLONE_NEWNET)
        paths = []
        for _ in range(hosts):
            _call("unshare", CLONE_NEWNET)
            paths.append(f"/proc/{os.getpid()}/fd/{self.undo.enter_context(_namespace())}")
        _call("unshare", CLONE_NEWNET)
        _ip(LOOPBACK, "link set lo up", "link add switch address 02:00:00:00:00:fe up type bridge mcast_snooping 0",
            f"address add {self.CLIENTS}/24 dev switch", "address add fd80::254/64 dev switch nodad")
        self.hosts = [Host(f"10.80.0.{number}", ("nsenter", f"--net={path}")) for number, path in enumerate(paths, 1)]
        for place, host in enumerate(self.hosts):
            _ip(LOOPBACK, f"link add port{place} master switch up type veth peer name eth0 netns {paths[place]}")
            _ip(host, "link set lo up", "link set eth0 up", f"address add {host.address}/24 dev eth0",
                f"address add fd80::{place + 1}/64 dev eth0 nodad")

    def close(self) -> None:
        self.undo.close()

    def roles(self) -> Roles:
        return {}

    def plug(self, host: Host, is_in: bool) -> None:
        _ip(LOOPBACK, f"link set port{self.hosts.index(host)} {'up' if is_in else 'down'}")


def has_address(host: Host, address: str) -> bool:
    return bool(_ip(host, f"address show to {address}"))


def _ip(host: Host, *steps: str) -> str:
    return subprocess.check_output([*host.prefix, "ip", "-batch", "-"], input="\n".join(steps), text=True, timeout=30)


@contextlib.contextmanager
def _namespace() -> Iterator[int]:
    """Opens the current namespace. It has no name, so it ends with the last process that uses it."""
    with open("/proc/thread-self/ns/net", "rb") as file:
        yield file.fileno()


def received_bytes(host: Host) -> int:
    """Returns the size of all packets that have reached a host."""
    shown = subprocess.run([*host.prefix, "ip", "-json", "-statistics", "link", "show", DEVICE], capture_output=True, check=True, timeout=30)
    return int(json.loads(shown.stdout)[0]["stats64"]["rx"]["bytes"])


def _call(name: str, *arguments: int) -> None:
    """Calls the C library. Python has `unshare` and `setns` only from 3.12."""
    if getattr(ctypes.CDLL(None, use_errno=True), name)(*arguments):
        error = ctypes.get_errno()
        raise OSError(error, f"{name}: {os.strerror(error)}; network namespaces need root")
