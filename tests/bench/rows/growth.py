"""Measures one node that grows under load: throughput, stalls, memory, disk, and the restart after a crash."""

import contextlib
import os
import shutil
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

from harness import load, processes
from harness.bench import Bench
from harness.case import Case
from harness.figures import Figure, Named, Sample, known
from subjects.shop import Shop

ROW = "growth"
SMALL, REBUILD, START, END = "a small shop", "the read model of nine tenths, rebuilt", "the start of the last tenth", "the last tenth"
CLIENTS = 64
#: The orders that other rows place with one access token, which is valid for 15 minutes.
BATCH = 50_000
#: How long this row uses one.
LEG_SECONDS = 600
#: The longest time to wait for the end of a compaction, and for the history or its read model.
SETTLED_WITHIN_S, BUILT_WITHIN_S = 1_800, 3 * 3_600
#: The row ends before it fills the disk.
MIN_FREE_BYTES = 2**30


def run(bench: Bench) -> list[Figure]:
    """One node that grows to 10,000,000 three-line orders (`--orders`; 200,000 with `--quick`), compared with a node that has 100,000.

    The first nine tenths are paid and shipped, and older than the retention of events and idempotency keys. Sending them through the API would take
    hours, so `tests/bench/history` applies the same commands to the stopped node's state. They have varied names and addresses, two entries
    each in the audit trail, and no invoices. The node then builds its read model.

    64 clients place the last tenth without a pause. The small shop is measured from 50,000 to 150,000 orders (a fifth of that with `--quick`), once
    before and once after. *The start* of the last tenth has as many orders as that. The read model defers its work for up to a minute, so only the
    whole tenth includes its cost.

    *Longest* is the longest time that any order took, so it bounds every stall. *Disk* is the data directory at the end of the load, with the log and
    telemetry, but without the read model (*SQL*). Then the load continues, and the node is killed with `kill -9` seven times (three with `--quick`).
    *Ready* is the longest time until `/readyz` succeeds. The page cache is not dropped, as when only the process dies.

    Left out: deleting expired events and idempotency keys during the load.
    """
    configuration = {} if bench.read_model else {"SHOPNODE_STORAGE__READ_MODEL": "false"}
    small = Case(ROW, SMALL, CLIENTS, lambda _: _small(bench, configuration))
    tenth = bench.grown_orders // 10
    with bench.open(Shop, "shop-growing", 1, bench.skus, configuration) as shop:
        write_history(shop, 9 * tenth)
        rebuilt = [_await_read_model(shop)] if bench.read_model else []
        small.samples.append(small.operate(0))
        processes.forget_peak(shop.nodes[1]["process"].pid)
        start = Case(ROW, START, CLIENTS, lambda _: _load(shop, min(bench.small_orders, tenth // 2)), beside=SMALL)

        def last_tenth(_: float) -> Sample:
            start.samples.append(start.operate(0))
            return together([*start.samples, _load(shop, tenth - start.samples[0]["operations"])])
        end = Case(ROW, END, CLIENTS, last_tenth, shop.roles, SMALL)
        end.sample(0)
        size = _size(shop, 10 * tenth)
        ready = max(_crash(shop, bench.seconds * (1 + kill / bench.kills)) for kill in range(bench.kills))
    small.samples.append(small.operate(0))
    figure = end.figure()
    figure["further"] = {**(figure["further"] or {}), **size, "ready s": ready}
    if not bench.read_model:
        bench.notes.append(f"{ROW}: measured with `storage.read_model = false`")
    return [small.figure(), start.figure(), figure, *rebuilt]


def _small(bench: Bench, configuration: dict[str, str]) -> Sample:
    with bench.open(Shop, "shop-small", 1, bench.skus, configuration) as shop:
        _load(shop, bench.small_orders // 2)
        return _load(shop, bench.small_orders)


def write_history(shop: Shop, orders: int) -> None:
    settle(shop)
    shop.stop(1)
    state = shop.nodes[1]["data"] / "state"
    subprocess.run([load.TARGET / "shopnode-history", "--state", state, "--orders", str(orders), "--skus", str(shop.skus)],
                   check=True, timeout=BUILT_WITHIN_S)
    shutil.rmtree(state.with_name("sql"), ignore_errors=True)
    shop.run(1)


def _await_read_model(shop: Shop) -> Figure:
    node, began = shop.nodes[1]["process"], time.monotonic()
    processes.until("the read model", lambda: shop.metric(1, "shopnode_read_model_ready") == 1, BUILT_WITHIN_S, node, pause=1)
    built: Sample = {"operations": 1, "took_s": time.monotonic() - began, "further": {"peak memory MB": processes.peak_mb(node.pid)}}
    return Case(ROW, REBUILD, 1, lambda _: built, measure="took_s", more_is_better=False, samples=[built]).figure()


def _load(shop: Shop, orders: int) -> Sample:
    """Places the orders, and watches the disk meanwhile."""
    legs: list[Sample] = []
    peak = 0
    while orders > 0:
        with _generator(shop, orders) as generator:
            deadline = time.monotonic() + LEG_SECONDS + 120
            while generator.poll() is None and time.monotonic() < deadline:
                peak = max(peak, _disk(shop)[0])
                if shutil.disk_usage(shop.directory).free < MIN_FREE_BYTES:
                    raise RuntimeError("the disk is almost full: pass --directory, fewer --orders, or --no-read-model")
                with contextlib.suppress(subprocess.TimeoutExpired):
                    generator.wait(1)
            leg = load.finish(generator, 1)
        legs.append({**leg, "further": {"longest ms": leg["max_ms"], "peak disk MB": peak / 2**20}})
        orders -= leg["operations"]
    return together(legs)


@contextlib.contextmanager
def _generator(shop: Shop, orders: int | None = None) -> Iterator[subprocess.Popen[str]]:
    with load.start("orders", LEG_SECONDS, to=shop.addresses(), token=shop.token(), clients=CLIENTS, skus=shop.skus, varied=True,
                    operations=orders) as generator:
        try:
            yield generator
        finally:
            generator.kill()


def together(loads: list[Sample]) -> Sample:
    """Returns the throughput of consecutive loads, and the worst of their other figures."""
    operations, seconds = sum(one["operations"] for one in loads), sum(one["seconds"] for one in loads)
    further = [one["further"] or {} for one in loads]
    return {"operations": operations, "seconds": seconds, "per_second": operations / seconds, "p99_ms": max(known(one["p99_ms"]) for one in loads),
            "further": {name: max(known(one[name]) for one in further) for name in further[0]}}


def _size(shop: Shop, orders: int) -> Named:
    disk, sql = _disk(shop)
    return {"orders": orders, "peak memory MB": processes.peak_mb(shop.nodes[1]["process"].pid), "disk bytes per order": disk / orders,
            "SQL bytes per order": sql / orders}


def _disk(shop: Shop) -> tuple[int, int]:
    """Returns the bytes of the node's files without the read model, and those of the read model."""
    data = shop.nodes[1]["data"]
    sizes = [0, 0]
    for folder, _, names in os.walk(data):
        for name in names:
            with contextlib.suppress(FileNotFoundError):  # the node removes files meanwhile
                sizes[Path(folder).is_relative_to(data / "sql")] += Path(folder, name).stat().st_blocks * 512
    return sizes[0], sizes[1]


def _crash(shop: Shop, after_s: float) -> float:
    """Kills the node under load, and returns the seconds until it is ready again."""
    with _generator(shop) as generator:
        time.sleep(after_s)
        if generator.poll() is not None:
            raise RuntimeError(f"the load ended before the node was killed: {generator.communicate()[1]}")
        shop.kill(1)
    return shop.run(1)


def settle(shop: Shop) -> None:
    """Waits until the node has compacted its files."""
    processes.until("the end of a compaction", lambda: shop.metric(1, "shopnode_compacting") == 0, SETTLED_WITHIN_S, pause=1)


def place(shop: Shop, operations: int, seconds: float) -> Sample:
    return load.run("orders", seconds, to=shop.addresses(), token=shop.token(), clients=CLIENTS, skus=shop.skus,
                    operations=operations)
