"""Measures the latency of orders while a node joins, compacts its files or makes a backup, at a fixed rate, with and without that step.

These steps run while the shop sells, so buyers must not notice them: see [`limited`].
"""

import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import load, processes
from harness.bench import Bench
from harness.case import Case
from harness.figures import Figure, Named, Sample, known
from rows.growth import BATCH, CLIENTS, place
from subjects.shop import Answer, Shop, backups_in

#: Changes the shop, and returns the number of the node that does the work, if one does.
Step = Callable[[Shop], int | None]

#: The load, as a share of the shop's highest throughput.
SHARE = 0.1
#: The most connections. A tenth of the highest throughput needs few, and a stall of one second some hundreds.
CONNECTIONS = 256
#: The length of one load. An access token is valid for 15 minutes, so longer steps have several loads, one
#: after the other.
LEG_SECONDS = 600
#: The measured step begins this long after the load.
AHEAD_SECONDS = 0.5
#: The longest time that the row waits for a step.
WITHIN_SECONDS = 3_600
#: A node that lags by fewer entries has caught up: under load some are always in flight.
LAG = 100
#: The memory that a node may take above what it had before, however large the state is. It covers 16 MiB of
#: pre-images, the first key of each 64 KiB after them, 16 MiB that are written at once, growing caches, and
#: the allocator's reserve.
MORE_MB = 256


def run(bench: Bench) -> list[Figure]:
    """Order latency while a node joins, compacts or creates a backup, in a large shop (`--orders`).

    Orders arrive at fixed intervals, at a tenth of the shop's capacity, regardless of response times. Latency is measured from the scheduled
    send time, so a stall affects every order that is due during it. *Sent late* counts orders sent more than 5 ms behind schedule. Each
    operation is compared with the same load without it (*before*). The benchmark fails if p99 exceeds both 50 ms and twice the baseline, an
    order is rejected, or a node uses more than 256 MB above its previous memory (above twice its previous memory for a compacting node, which
    runs two engines).

    The steps directly follow a load at full speed, so the read model is still catching up, also in the baselines.
    """
    # Compaction by size and the archive's backups would begin by themselves, at any moment.
    on_demand = {"SHOPNODE_STORAGE__COMPACT_RATIO": "0", "SHOPNODE_BACKUP__CONTINUOUS": "false", "SHOPNODE_BACKUP__EVERY_HOURS": "0"}
    with tempfile.TemporaryDirectory(dir=bench.directory) as name:
        environment = on_demand | backups_in(Path(name))
        with bench.open(Shop, "shop-alongside", 1, bench.skus, environment) as shop:
            placed = 0
            while placed < bench.orders:
                placed += place(shop, min(BATCH, bench.orders - placed), WITHIN_SECONDS)["operations"]
            figures = []
            # The number beside each step says how many engines the working node has open.
            joins: dict[str, tuple[Step, int]] = {"2nd node joins": (_join, 1), "3rd node joins": (_join_as_voter, 1)}
            others: dict[str, tuple[Step, int]] = {
                "follower compacts": (_compact_follower, 2),
                "leader hands over and compacts": (_compact_leader, 2),
                "leader makes a backup": (_back_up, 1),
            }
            for steps in (joins, others):
                figures += _steps(bench, shop, steps)
            return figures


def _steps(bench: Bench, shop: Shop, steps: Mapping[str, tuple[Step, int]]) -> list[Figure]:
    """Measures the highest throughput with the present nodes, and each step under a share of it."""
    fastest = Case("alongside", f"{_subject(bench, shop)}, closed loop", CLIENTS,
                   lambda seconds: place(shop, max(bench.orders // 5, 500), seconds), shop.roles)
    fastest.sample(bench.seconds)
    rate = fastest.samples[0]["per_second"] * SHARE
    figures = [fastest.figure()]
    for what, (step, engines) in steps.items():
        # Named again for each step: the shop has grown, and may have one more node.
        subject = _subject(bench, shop)
        try:
            usual = _figure(f"{subject}, before: {what}", shop, rate, lambda _: time.sleep(bench.seconds), bench.rounds)
            figures.append(usual)
            leader = shop.leader()
            meanwhile = limited(_figure(f"{subject}, {what}", shop, rate, step), usual, leader, engines)
            figures.append(meanwhile)
            bench.notes += excess(meanwhile)
            print(f"  {what}: {meanwhile['took_s']:,.1f} s, p99 {known(meanwhile['p99_ms']):,.1f} ms of {meanwhile['limit_ms']:,.1f}",
                  file=sys.stderr, flush=True)
        except (RuntimeError, OSError) as error:
            # The other steps are still worth measuring.
            bench.notes.append(f"FAILED: alongside: {what}: {error}")
    return figures


def _subject(bench: Bench, shop: Shop) -> str:
    return f"shopnode, {len(shop.nodes)} node{'s' if len(shop.nodes) > 1 else ''}, {bench.orders:,} orders"


def limited(figure: Figure, usual: Figure, leader: int, engines: int) -> Figure:
    """Adds the row's limits to a figure.

    The p99 may be twice the usual one, or 50 ms if that is more. Each node may take the memory that it had under the same load just before, for each
    engine that it has open, plus [`MORE_MB`]. A new node has no earlier figure, so the leader's counts: the leader gives it the state."""
    before, limits = usual["peaks_mb"], {}
    for number in figure["peaks_mb"]:
        times = engines if number == figure["worker"] else 1
        limits[number] = times * before.get(number, before[leader]) + MORE_MB
    return {**figure, "limit_ms": max(2 * known(usual["p99_ms"]), 50.0), "limits_mb": limits}


def excess(figure: Figure) -> Iterator[str]:
    failed = f"FAILED: alongside: {figure['subject']}:"
    if known(figure["p99_ms"]) > figure["limit_ms"]:
        yield f"{failed} p99 is {known(figure['p99_ms']):.1f} ms, more than {figure['limit_ms']:.1f} ms"
    for number, peak in figure["peaks_mb"].items():
        if peak > figure["limits_mb"][number]:
            what = "the node that does the work" if number == figure["worker"] else f"node {number}"
            yield f"{failed} {what} took {peak:.0f} MB, more than {figure['limits_mb'][number]:.0f} MB"


def _figure(subject: str, shop: Shop, rate: float, step: Step, rounds: int = 1) -> Figure:
    """Sells at `rate` for as long as `step` takes."""
    nodes = len(shop.nodes)
    case = Case("alongside", subject, 0, lambda _: _meanwhile(shop, rate, step), shop.roles)
    for _ in range(rounds):
        case.sample(0)
    figure = case.figure()
    if len(shop.nodes) > nodes:
        # The new node's CPU time is not counted as the shop's, so it would look like that of other
        # processes.
        figure["others_cores"] = None
    figure["further"] = {"took s": figure["took_s"], "orders": figure["operations"], "max ms": figure["max_ms"],
                         "sent late": figure["late"], **_peaks(figure["peaks_mb"], figure["worker"])}
    return figure


def _meanwhile(shop: Shop, rate: float, step: Step) -> Sample:
    for node in shop.nodes.values():
        processes.forget_peak(node["process"].pid)
    stop = threading.Event()
    # The load runs on the extra thread, because nodes end with the thread that started them.
    with ThreadPoolExecutor(1) as pool:
        selling = pool.submit(_sell, shop, shop.addresses(), rate, stop)
        try:
            time.sleep(AHEAD_SECONDS)
            began = time.monotonic()
            worker = step(shop)
            took = time.monotonic() - began
        finally:
            stop.set()
        told = together(selling.result())
    if not told["operations"]:
        raise RuntimeError("not one order was placed meanwhile")
    peaks = {number: processes.peak_mb(node["process"].pid) for number, node in shop.nodes.items()}
    return {**told, "took_s": took, "worker": worker, "peaks_mb": peaks}


def _sell(shop: Shop, to: str, rate: float, stop: threading.Event) -> list[Sample]:
    legs = []
    while not stop.is_set():
        process = load.start("orders", LEG_SECONDS + 60, to=to, token=shop.token(), skus=shop.skus, rate=rate,
                             clients=CONNECTIONS)
        time.sleep(AHEAD_SECONDS)
        stop.wait(LEG_SECONDS)
        process.terminate()
        legs.append(load.finish(process, within=120))
    return legs


def together(legs: list[Sample]) -> Sample:
    """Merges loads that followed each other: all operations, and the worst of each time, so that a long calm hides no stall."""
    operations, seconds = sum(leg["operations"] for leg in legs), sum(leg["seconds"] for leg in legs)
    return {
        "operations": operations, "seconds": seconds, "late": sum(leg["late"] for leg in legs), "per_second": operations / seconds,
        "p50_ms": _longest(leg["p50_ms"] for leg in legs), "p95_ms": _longest(leg["p95_ms"] for leg in legs),
        "p99_ms": _longest(leg["p99_ms"] for leg in legs), "max_ms": _longest(leg["max_ms"] for leg in legs),
    }


def _longest(times: Iterable[float | None]) -> float | None:
    return max((time for time in times if time is not None), default=None)


def _peaks(peaks: Mapping[int, float], worker: int | None) -> Named:
    own = {"peak MB of that node": peaks[worker]} if worker else {}
    others = max((peak for number, peak in peaks.items() if number != worker), default=None)
    return {**own, "peak MB of others" if own else "peak MB": others}


# -- what is done meanwhile

def _join(shop: Shop) -> int:
    number = shop.join(WITHIN_SECONDS)
    own = shop.id_of(number)
    processes.until("a node to catch up", lambda: any(
        node["id"] == own and node["role"] != "joining" and not node["unready"] and node["lag"] <= LAG
        for node in shop.view()["nodes"]), WITHIN_SECONDS, pause=0.1)
    return number


def _join_as_voter(shop: Shop) -> int:
    """Adds a third node. A second one stays a learner; with the third, both become voters."""
    number = _join(shop)
    shop.voters(3, WITHIN_SECONDS)
    return number


def _compact_follower(shop: Shop) -> int:
    leader = shop.leader()
    return _compact(shop, next((number for number in shop.nodes if number != leader), leader))


def _compact_leader(shop: Shop) -> int:
    return _compact(shop, shop.leader())


def _compact(shop: Shop, number: int) -> int:
    def done() -> float:
        return shop.metric(number, 'shopnode_compactions_total{result="done"}')
    before = done()
    shop.call("POST", f"/admin/v1/cluster/nodes/{shop.id_of(number)}/compact", {})
    processes.until("a compaction", lambda: done() > before, WITHIN_SECONDS, pause=0.1)
    return number


def _back_up(shop: Shop) -> int:
    number = shop.leader()
    node = shop.nodes[number]
    job = shop.call("POST", "/admin/v1/backups", {}, at=node)["id"]

    def ended() -> Answer | None:
        job_now = shop.call("GET", f"/admin/v1/jobs/{job}", at=node)
        return job_now if job_now["status"] != "running" else None
    made = processes.until("a backup", ended, WITHIN_SECONDS, pause=0.1)
    if made["status"] != "completed":
        raise RuntimeError(f"the backup: {made['detail']}")
    return number
