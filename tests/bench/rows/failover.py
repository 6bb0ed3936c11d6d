"""Measures the longest time without a success after the leader is killed. The clients go on to the next server."""

import subprocess
import time

from harness import load
from harness.bench import Bench
from harness.case import Case, interleaved
from harness.figures import Figure, Sample
from subjects import etcd
from subjects.etcd import Etcd
from subjects.shop import Shop

PACKAGES = etcd.PACKAGES
ETCD = "etcd, puts"
CLIENTS = 16
#: The seconds before and after the kill. They are enough for every server to get requests, and for the
#: slowest election.
BEFORE, AFTER = 1.5, 5.0


def run(bench: Bench) -> list[Figure]:
    """The longest period in which no client succeeds after `kill -9` of the leader, compared with etcd.

    16 clients use all servers. A client switches to the next server 10 ms after a failure, or after 300 ms without a response. Each cluster
    uses its default timing (etcd: 100 ms heartbeat, 1,000 ms election timeout), and shopnode also runs with `raft.profile = "fast"`. The next
    leader is killed only after the previous one has caught up.
    """
    fast = {"SHOPNODE_RAFT__PROFILE": "fast"}
    with bench.open(Shop, "shop-lan", 3, 100) as shop, bench.open(Shop, "shop-fast", 3, 100, fast) as quick, \
            bench.open(Etcd, "etcd-3") as theirs:
        cases = [
            _case("shopnode, orders, default profile", _Orders(shop)),
            _case("shopnode, orders, fast profile", _Orders(quick)),
            _case(ETCD, _Puts(theirs), beside=None),
        ]
        return interleaved(cases, bench.kills, BEFORE + AFTER)


def _case(subject: str, servers: "_Orders | _Puts", beside: str | None = ETCD) -> Case:
    def operate(seconds: float) -> Sample:
        if seconds < BEFORE + AFTER:  # warming up, without a death
            servers.start(seconds, False).communicate(timeout=seconds + 60)
            return {}
        leader = servers.leader()
        clients = servers.start(seconds, True)
        time.sleep(BEFORE)
        servers.kill(leader)
        told = load.finish(clients, seconds + 120)
        servers.start_again(leader)
        return told
    return Case("fail-over", subject, CLIENTS, operate, beside=beside, measure="gap_ms", more_is_better=False)


class _Orders:
    def __init__(self, shop: Shop) -> None:
        self.shop = shop
        self.leader, self.kill, self.start_again = shop.leader, shop.kill, shop.run

    def start(self, seconds: float, through_failures: bool) -> subprocess.Popen[str]:
        return load.start("orders", seconds, to=self.shop.addresses(), token=self.shop.token(), skus=self.shop.skus,
                          clients=CLIENTS, through_failures=through_failures)


class _Puts:
    def __init__(self, servers: Etcd) -> None:
        self.servers = servers
        self.leader, self.kill = servers.leader, servers.kill

    def start_again(self, place: int) -> None:
        self.servers.start(place)
        self.servers.until_serving(place)  # which it does when it has caught up: without it the next leader has no majority

    def start(self, seconds: float, through_failures: bool) -> subprocess.Popen[str]:
        return load.start("put", seconds, to=self.servers.addresses(), clients=CLIENTS, through_failures=through_failures)
