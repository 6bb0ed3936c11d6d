"""Measures how long the floating address of a dead machine is unreachable."""

import itertools
import time
from concurrent.futures import ThreadPoolExecutor

from harness import network, processes
from harness.bench import Bench
from harness.case import Case
from harness.figures import Figure, Sample
from harness.network import Switch
from subjects.floating import FloatingShop, Keepalived, holders, is_ready

ROW = "floating address"
PACKAGES = {"keepalived": "keepalived", **network.PACKAGES}
#: The time after a host's return in which it takes its full part again.
SETTLE_S = 5


def run(bench: Bench) -> list[Figure]:
    """The time from the death of the machine with the floating address to the next response at that address, compared with keepalived.

    Each subject has three hosts, which are network namespaces on one bridge. The holder's link is cut, and its processes are ended. In shopnode,
    the holder is also the leader. A client requests `/readyz` on a new connection every 20 ms. Both subjects use their default timing (keepalived:
    an advertisement every second, priority 100), and the deaths are spread evenly over that second. The goal is at most 1.5 times keepalived's time.
    """
    with bench.open(Switch, "switch", 6) as switch, bench.open(FloatingShop, "shop", switch.hosts[:3]) as shop, \
            bench.open(Keepalived, "keepalived", switch.hosts[3:]) as theirs:
        cases = [_case("shopnode, 3 nodes", shop, switch, bench.kills, "keepalived"), _case("keepalived", theirs, switch, bench.kills, None)]
        for _ in range(bench.kills):
            for case in cases:
                case.samples.append(case.operate(0))
        return [case.figure() for case in cases]


def _case(name: str, subject: FloatingShop | Keepalived, switch: Switch, kills: int, beside: str | None) -> Case:
    phases = itertools.count(0.5 / kills, 1 / kills)
    processes.until("a holder", lambda: is_ready(subject.ADDRESS))
    moved = time.monotonic()

    def operate(_seconds: float) -> Sample:
        nonlocal moved
        time.sleep(SETTLE_S)
        (holder,) = holders(subject)
        if isinstance(subject, FloatingShop) and subject.leader() != holder:
            subject.call("POST", "/admin/v1/cluster/leader/transfer", {"to": holder})
        # A holder's timer starts with the move.
        time.sleep((moved + next(phases) - time.monotonic()) % 1)
        host = subject.hosts[holder - 1]
        switch.plug(host, False)
        died = time.monotonic()
        with ThreadPoolExecutor() as pool:
            ending = pool.submit(subject.power_off, holder)
            processes.until("the address to move", lambda: is_ready(subject.ADDRESS), pause=0.001)
            moved = time.monotonic()
            ending.result()
        switch.plug(host, True)
        subject.run(holder)
        return {"gap_ms": (moved - died) * 1e3}
    return Case(ROW, name, 1, operate, beside=beside, measure="gap_ms", more_is_better=False)
