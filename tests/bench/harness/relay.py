"""Passes IPv4 packets between TUN devices, with the delay, rate and loss of a wide-area link. It treats TCP and QUIC alike.

`network.py` runs it as a process of its own.
"""

import contextlib
import heapq
import itertools
import json
import os
import random
import select
import sys
import time
from collections import defaultdict
from typing import NamedTuple

#: A packet that would wait longer than this for its turn is dropped, as by a router with a full queue.
QUEUE_S = 0.1
MTU = 1_500
#: The packets that are read from one device before those that are due get their turn.
BURST = 32
#: The position of the clients' device. Their packets pass at once, so that only the links between servers are measured.
CLIENTS = 0


class Link(NamedTuple):
    round_trip_ms: float
    #: The rate and the share of lost packets apply to each direction.
    mbit_per_s: float
    loss: float


class Direction:
    """One direction of the link between two hosts."""

    def __init__(self, link: Link, chance: random.Random) -> None:
        self.link = link
        self.chance = chance
        self.busy_until = 0.0

    def arrival(self, size: int, now: float) -> float | None:
        """Returns when a packet that is sent now arrives, or None if it never does."""
        if self.busy_until - now > QUEUE_S:
            return None
        self.busy_until = max(self.busy_until, now) + size * 8 / (self.link.mbit_per_s * 1e6)
        if self.chance.random() < self.link.loss:
            return None
        return self.busy_until + self.link.round_trip_ms / 2e3


def address(position: int) -> str:
    """Returns the address of a device, from the range for benchmarks (RFC 2544)."""
    return f"198.18.0.{position + 10}"


def relay(link: Link, devices: list[int]) -> None:
    by_address = {bytes(map(int, address(position).split("."))): device for position, device in enumerate(devices)}
    directions: dict[tuple[int, int], Direction] = defaultdict(lambda: Direction(link, random.Random()))
    in_flight: list[tuple[float, int, int, bytes]] = []
    sequence = itertools.count()
    while True:
        pause = max(0.0, in_flight[0][0] - time.monotonic()) if in_flight else None
        for source in select.select(devices, [], [], pause)[0]:
            for packet in _waiting(source):
                target = by_address.get(packet[16:20])
                if target is None or packet[0] >> 4 != 4:
                    continue
                if devices[CLIENTS] in (source, target):
                    os.write(target, packet)
                elif due := directions[source, target].arrival(len(packet), time.monotonic()):
                    heapq.heappush(in_flight, (due, next(sequence), target, packet))
        while in_flight and in_flight[0][0] <= time.monotonic():
            _, _, target, packet = heapq.heappop(in_flight)
            os.write(target, packet)


def _waiting(device: int) -> list[bytes]:
    packets: list[bytes] = []
    with contextlib.suppress(BlockingIOError):
        while len(packets) < BURST:
            packets.append(os.read(device, MTU))
    return packets


if __name__ == "__main__":
    # A real link does not slow down when the servers are busy.
    with contextlib.suppress(PermissionError):
        os.nice(-10)
    relay(Link(*json.loads(sys.argv[1])), [int(device) for device in sys.argv[2:]])
