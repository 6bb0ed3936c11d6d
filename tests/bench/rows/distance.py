"""Measures clusters whose nodes are far apart: elections, orders during an import, and a node that joins."""

import functools
import http.client
import itertools
import random
import string
import subprocess
import sys
import time
from collections.abc import Callable, Mapping
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path

from harness import network, processes
from harness.bench import Bench
from harness.case import Case
from harness.figures import Figure, Named, Sample
from harness.network import Network
from harness.relay import Link
from rows.growth import write_history
from subjects import etcd
from subjects.etcd import Etcd
from subjects.shop import Answer, Shop

ROW = "distance"
PACKAGES = {**etcd.PACKAGES, **network.PACKAGES}
MBIT_PER_S = 20
LOSS = 0.01
JOIN_LINK = Link(80, MBIT_PER_S, 0)
SKUS = 20
#: The writes a second, on all nodes together.
RATE = 6
#: Enough for a request that waits for its whole timeout not to delay others.
THREADS = 200
#: Both imports end before the access token of the orders does.
IMPORT_WITHIN_S = 420
ROWS_PER_TRANSACTION = 100
HEADER = "Handle,Title,Body (HTML),Variant SKU,Variant Price,Variant Inventory Tracker,Variant Inventory Qty"

#: The milliseconds that a write took, or why it failed.
Outcome = float | str


def run(bench: Bench) -> list[Figure]:
    """Three nodes with default settings that are 2, 30, 80 and 150 ms apart (round trip), beside etcd with its defaults.

    Each node has a network namespace of its own, and a relay passes IP packets between them. Each direction of each pair has 20 Mbit/s, a
    queue of 100 ms, and 1 % loss. The clusters are also set up over these links. Clients reach every node without delay or loss.

    Each node gets two orders a second, or etcd two puts of 256 bytes. None is repeated after a failure. *Steady* lasts two minutes (20 s with
    `--quick`). *Importing* lasts for two imports of 5,000 products (500), one through the leader and one through a follower. etcd gets the
    same rows in transactions of 100. *Elections* is the growth of the term. The goal is no election and no failed order.

    *Joining* is the time from `shopnode join` until the new node is ready, for a shop of 100,000 orders (20,000) over a link without loss.
    *Share of the link* is what the node received, divided by what the link can carry in that whole time. At full size, the goal is 0.5.
    """
    figures: list[Figure] = []
    kinds: dict[str, Callable[[Path, Network], _Shop | _Etcd]] = {"shopnode": _Shop, "etcd": _Etcd}
    for round_trip_ms, name in itertools.product(bench.round_trips_ms, kinds):
        subject = f"{name}, {round_trip_ms} ms"
        try:
            with bench.open(Network, "network", Link(round_trip_ms, MBIT_PER_S, LOSS)) as between, \
                    bench.open(kinds[name], name, between) as cluster:
                figures.append(_measure(bench, f"{subject}, steady", cluster, functools.partial(time.sleep, bench.steady_seconds)))
                figures.append(_measure(bench, f"{subject}, importing", cluster, functools.partial(_import, cluster, bench.imported_products)))
        except (RuntimeError, OSError, subprocess.SubprocessError) as error:
            # The other distances are still worth measuring.
            bench.notes.append(f"FAILED: {ROW}: {subject}: {error}")
    try:
        figures.append(_join(bench))
    except (RuntimeError, OSError, subprocess.SubprocessError) as error:
        bench.notes.append(f"FAILED: {ROW}: joining: {error}")
    control = Path("/proc/sys/net/ipv4/tcp_congestion_control").read_text().strip()
    bench.notes.append(f"{ROW}: etcd's TCP uses this machine's congestion control, {control}")
    return figures


class _Shop(Shop):
    NUMBERS = (1, 2, 3)

    def __init__(self, directory: Path, between: Network) -> None:
        super().__init__(directory, 3, SKUS, hosts=between.hosts)

    def term(self) -> int:
        return max(int(self.metric(number, "shopnode_raft_term")) for number in self.nodes)

    def writer(self) -> Callable[[int], object]:
        token = self.token()
        return lambda number: self.place(token, {"provider": "manual"}, "ada@example.com", self.nodes[number])

    def import_rows(self, number: int, rows: list[str]) -> None:
        node = self.nodes[number]
        started = self.call("POST", "/admin/v1/imports", "\n".join([HEADER, *rows]).encode(), {"Content-Type": "text/csv"}, at=node)

        def finished() -> Answer | None:
            try:
                job = self.call("GET", f"/admin/v1/jobs/{started['id']}", at=node)
            except RuntimeError:
                return None  # The import goes on through an election, and so must the orders.
            return job if job["finished_at"] else None
        ended = processes.until("the end of the import", finished, IMPORT_WITHIN_S, pause=0.5)
        if ended["status"] != "completed" or ended["errors"]:
            raise RuntimeError(f"the import is incomplete: {ended['detail']} {ended['errors'][:1]}")


class _Etcd(Etcd):
    NUMBERS = (0, 1, 2)

    def __init__(self, directory: Path, between: Network) -> None:
        super().__init__(directory, between.hosts)
        for at in self.NUMBERS:
            self.until_serving(at)

    def writer(self) -> Callable[[int], object]:
        return lambda at: self.put(at, {f"order/{time.monotonic_ns()}": "v" * 256})

    def import_rows(self, at: int, rows: list[str]) -> None:
        for first in range(0, len(rows), ROWS_PER_TRANSACTION):
            self.put(at, {row.partition(",")[0]: row for row in rows[first:first + ROWS_PER_TRANSACTION]})


def _import(cluster: _Shop | _Etcd, products: int) -> None:
    leader = cluster.leader()
    follower = next(number for number in cluster.NUMBERS if number != leader)
    for number in (leader, follower):
        cluster.import_rows(number, [_product(f"imported-{number}-{position}") for position in range(products)])


def _product(handle: str) -> str:
    description = "".join(random.Random(handle).choices(string.ascii_lowercase + "    ", k=1_000))
    return f"{handle},Product {handle},<p>{description}</p>,{handle},9.99,shopify,10"


def _measure(bench: Bench, subject: str, cluster: _Shop | _Etcd, meanwhile: Callable[[], None]) -> Figure:
    """Writes on all nodes at a fixed rate, until `meanwhile` ends."""
    leader = cluster.leader()
    term = cluster.term()
    write = cluster.writer()
    writes: dict[str, list[Future[Outcome]]] = {"leader": [], "followers": []}
    began = time.monotonic()
    with ThreadPoolExecutor(THREADS) as pool:
        work = pool.submit(meanwhile)
        for turn, number in enumerate(itertools.cycle(cluster.NUMBERS), 1):
            writes["leader" if number == leader else "followers"].append(pool.submit(_timed, write, number))
            time.sleep(max(0.0, began + turn / RATE - time.monotonic()))
            if work.done():
                break
        seconds = time.monotonic() - began
    sample = summary({role: [one.result() for one in sent] for role, sent in writes.items()}, seconds, cluster.term() - term)
    if error := work.exception():
        bench.notes.append(f"FAILED: {ROW}: {subject}: {error}")
    if sample["first_error"]:
        bench.notes.append(f"{ROW}: {subject}: a write failed with {sample['first_error']}")
    return _figure(subject, sample)


def _timed(write: Callable[[int], object], number: int) -> Outcome:
    began = time.monotonic()
    try:
        write(number)
    except (RuntimeError, OSError, http.client.HTTPException) as error:
        return str(error)
    return (time.monotonic() - began) * 1e3


def summary(by_role: Mapping[str, list[Outcome]], seconds: float, elections: int) -> Sample:
    errors = [outcome for outcomes in by_role.values() for outcome in outcomes if isinstance(outcome, str)]
    succeeded = sum(map(len, by_role.values())) - len(errors)
    further: Named = {"elections": elections, "succeeded": succeeded, "failed": len(errors)}
    for role, outcomes in by_role.items():
        if times := sorted(outcome for outcome in outcomes if not isinstance(outcome, str)):
            further[f"{role} p50 ms"] = times[len(times) // 2]
            further[f"{role} longest ms"] = times[-1]
    return {"took_s": seconds, "further": further, "first_error": next(iter(errors), None)}


def _join(bench: Bench) -> Figure:
    with bench.open(Network, "network", JOIN_LINK) as between, bench.open(Shop, "joined", 1, SKUS, hosts=between.hosts) as shop:
        write_history(shop, bench.small_orders)
        # No log has these orders, so a node that replayed the log would lack them.
        shop.restore_itself()
        processes.until("the read model", lambda: shop.metric(1, "shopnode_read_model_ready") == 1, 1_800, pause=1)
        began = time.monotonic()
        joined = shop.nodes[shop.join()]
        seconds = time.monotonic() - began
        received = network.received_bytes(joined["host"])
    further: Named = {"received MB": received / 2**20, "share of the link": received * 8 / (MBIT_PER_S * 1e6 * seconds)}
    return _figure(f"shopnode, {JOIN_LINK.round_trip_ms} ms, joining {bench.small_orders:,} orders", {"took_s": seconds, "further": further})


def _figure(subject: str, sample: Sample) -> Figure:
    print(f"  {ROW}, {subject}: {sample['took_s']:,.1f} s", file=sys.stderr, flush=True)
    return Case(ROW, subject, 0, lambda _: sample, measure="took_s", more_is_better=False, samples=[sample]).figure()
