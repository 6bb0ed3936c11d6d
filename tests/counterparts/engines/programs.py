"""Owns the processes and the files of one browser."""

import os
import re
import socket
import subprocess
import tempfile
from pathlib import Path

from .wait import TIMEOUT_S, until

# It reads the IDs of process groups until its input closes, which also happens when this script is killed.
WATCHDOG = 'for group in $(cat); do kill -KILL "-$group"; done; rm -rf "$0" || { sleep 1; rm -rf "$0"; }'


class Programs:
    def __init__(self) -> None:
        self.home = Path(tempfile.mkdtemp(prefix="browser-"))
        self.log = self.home / "output"
        self.log.touch()
        self.started: list[subprocess.Popen[bytes]] = []
        self.reservations: list[socket.socket] = []
        self.watchdog = subprocess.Popen(["sh", "-c", WATCHDOG, self.home], stdin=subprocess.PIPE, text=True, start_new_session=True)

    def reserve_port(self) -> int:
        """Returns a port that is free in both IPv4 and IPv6, and that the system gives to no other program."""
        is_dual = socket.has_dualstack_ipv6()
        reservation = socket.socket(socket.AF_INET6 if is_dual else socket.AF_INET)
        self.reservations.append(reservation)
        if is_dual:
            reservation.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 0)
        # This socket never listens, so a server that names the port and sets the same option can bind it (socket(7)).
        reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reservation.bind(("", 0))
        return int(reservation.getsockname()[1])

    def start(self, *command: str, **variables: str) -> None:
        """Starts a program that knows nothing of the user's desktop, settings or proxy."""
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.home), "TMPDIR": str(self.home), "LANG": "C", "NO_AT_BRIDGE": "1"}
        environment |= {"DBUS_SESSION_BUS_ADDRESS": "disabled:", "DBUS_SYSTEM_BUS_ADDRESS": "disabled:"}
        with self.log.open("ab") as log:
            program = subprocess.Popen(command, env=environment | variables, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
        self.started.append(program)
        print(program.pid, file=self.watchdog.stdin, flush=True)

    def output(self) -> str:
        return self.log.read_text(errors="replace")

    def announced(self, pattern: str) -> int:
        """Waits until a program prints the number of its port or display."""
        return int(until(f"the output {pattern}", lambda: re.search(pattern, self.output(), re.MULTILINE))[1])

    def close(self) -> None:
        for reservation in self.reservations:
            reservation.close()
        self.watchdog.communicate(timeout=TIMEOUT_S)
        for program in self.started:
            program.wait(TIMEOUT_S)
