"""Hosts that are far apart, on one machine. Each is a network namespace whose only way out is the relay. It needs root."""

import contextlib
import ctypes
import fcntl
import json
import os
import struct
import subprocess
import sys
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
        self.undo.callback(_call, "setns", self._namespace(), CLONE_NEWNET)
        devices, namespaces = [], []
        for position in range(hosts + 1):
            _call("unshare", CLONE_NEWNET)
            namespaces.append(self._namespace())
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

    def _namespace(self) -> int:
        """Opens the current namespace. It has no name, so it ends with the last process that uses it."""
        return self._open("/proc/thread-self/ns/net", os.O_RDONLY)

    def _device(self, address: str) -> int:
        device = self._open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
        fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", DEVICE.encode(), IFF_TUN | IFF_NO_PI))
        # The device's queue is long, so that only the relay drops packets.
        steps = ["link set lo up", f"address add {address}/24 dev {DEVICE}", f"link set {DEVICE} mtu {relay.MTU} txqueuelen 10000 up"]
        subprocess.run(["ip", "-batch", "-"], input="\n".join(steps), text=True, check=True, timeout=30)
        return device


def received_bytes(host: Host) -> int:
    """Returns the size of all packets that have reached a host."""
    shown = subprocess.run([*host.prefix, "ip", "-json", "-statistics", "link", "show", DEVICE], capture_output=True, check=True, timeout=30)
    return int(json.loads(shown.stdout)[0]["stats64"]["rx"]["bytes"])


def _call(name: str, *arguments: int) -> None:
    """Calls the C library. Python has `unshare` and `setns` only from 3.12."""
    if getattr(ctypes.CDLL(None, use_errno=True), name)(*arguments):
        error = ctypes.get_errno()
        raise OSError(error, f"{name}: {os.strerror(error)}; network namespaces need root")
