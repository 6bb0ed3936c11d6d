"""Measures the same shop at growing numbers of orders: throughput, start, restart, join, memory, disk."""

import re
import shutil
import subprocess
import time
from collections.abc import Callable, Iterator

from harness import load, processes
from harness.bench import Bench
from harness.case import Case
from harness.figures import Figure, Sample, known
from subjects.shop import Shop

CLIENTS = 64
#: The orders that are placed with one access token, which is valid for 15 minutes.
BATCH = 50_000
#: The least share of the smallest shop's throughput, and the most growth of its p99.
MIN_THROUGHPUT, MAX_P99 = 0.8, 1.5
#: The most size of compacted files, as a multiple of the bytes of all keys and values.
MAX_DISK = 4.0
#: The resident memory of raw sled at the 5 million keys of a million orders, from the section "engine" of
#: docs/benchmarks.md.
RAW_MB = 521
#: The most memory of a node under load as a multiple of that, and the number of orders from which on it
#: applies. Sled was measured at that size only. In small shops most of the memory would be caches that never
#: fill up.
MAX_MEMORY, MEMORY_FROM = 1.5, 1_000_000
OF_RAW = "memory, of raw sled's"
#: The longest time to wait for the end of compactions.
SETTLED_WITHIN_S = 1_800


def run(bench: Bench) -> list[Figure]:
    """One node with 10,000, 100,000 and 1,000,000 orders, compared with the smallest size.

    Each size is measured after compaction has finished. *Start* is the time until `/readyz` succeeds, and *join* the time until a second node
    is ready. *Compacted* is the file size after `shopnode compact`. The benchmark fails if throughput drops by more than a fifth at any size,
    p99 grows to more than 1.5 times, compacted files exceed 4 times their data, or a million orders use more than 1.5 times the memory of raw
    sled.
    """
    figures: list[Figure] = []
    with bench.open(Shop, "shop-growing", 1, bench.skus) as shop:
        placed = 0
        for size in bench.sizes:
            node = shop.nodes[1]["process"].pid
            processes.forget_peak(node)
            while placed < size:
                placed += place(shop, min(BATCH, size - placed), 3_600)["operations"]
            settle(shop)
            case = Case("growth", _subject(size), CLIENTS, _round(shop, max(size // 5, bench.round_orders)),
                        shop.roles, beside=_subject(bench.sizes[0]) if size != bench.sizes[0] else None)
            for _ in range(bench.rounds):
                case.sample(bench.seconds)
                placed += case.samples[-1]["operations"]
            peak = processes.peak_mb(node)  # before the node is stopped
            further = _ends_and_beginnings(shop)
            figure = case.figure()
            told = memory(size, peak, sum(figure["memory_mb"].values()))
            figures.append({**figure, "further": {**further, **told}})
    bench.notes += [note for figure in figures for note in excess(figures[0], figure)]
    return figures


def excess(smallest: Figure, figure: Figure) -> Iterator[str]:
    """Yields a message for each bound that a growing shop exceeds."""
    kept, p99 = figure["per_second"] / smallest["per_second"], known(figure["p99_ms"]) / known(smallest["p99_ms"])
    further = figure["further"] or {}
    times, taken = known(further["compacted, of its data"]), known(further.get(OF_RAW, 0.0))
    for what, failed, told in [
        ("throughput", kept < MIN_THROUGHPUT, f"is {kept:.2f} of that of {smallest['subject']}, not {MIN_THROUGHPUT}"),
        ("p99", p99 > MAX_P99, f"is {p99:.2f} times that of {smallest['subject']}, more than {MAX_P99}"),
        ("compacted files", times > MAX_DISK, f"are {times:.2f} times the data, more than {MAX_DISK:g}"),
        ("memory", taken > MAX_MEMORY, f"is {taken:.2f} times that of raw sled, more than {MAX_MEMORY}"),
    ]:
        if failed:
            yield f"FAILED: growth: {figure['subject']}: {what} {told}"


def settle(shop: Shop) -> None:
    """Waits until the node has compacted its files. After a million orders in minutes it always does; the row `alongside` measures the cost."""
    end = time.monotonic() + SETTLED_WITHIN_S
    while shop.metric(1, "shopnode_compacting") != 0:
        if time.monotonic() > end:
            raise RuntimeError(f"the node compacts for {SETTLED_WITHIN_S} s")
        time.sleep(1)


def memory(size: int, peak_mb: float, loaded_mb: float) -> dict[str, float]:
    """Returns the peak at each size, and the ratio to raw sled's memory at the size at which sled was measured."""
    return {"peak MB": peak_mb, **({OF_RAW: loaded_mb / RAW_MB} if size >= MEMORY_FROM else {})}


def _subject(size: int) -> str:
    return f"shopnode, 1 node, {size:,} orders"


def _round(shop: Shop, operations: int) -> Callable[[float], Sample]:
    return lambda seconds: place(shop, operations, seconds)


def place(shop: Shop, operations: int, seconds: float) -> Sample:
    return load.run("orders", seconds, to=shop.addresses(), token=shop.token(), clients=CLIENTS, skus=shop.skus,
                    operations=operations)


def _ends_and_beginnings(shop: Shop) -> dict[str, float]:
    """Returns the steps that take longer in a larger shop, in seconds, and the disk in MB."""
    shop.stop(1)
    compacted = _compacted(shop)
    started = shop.run(1)
    shop.kill(1)
    restarted = shop.run(1)
    began = time.monotonic()
    number = shop.join()
    joined, data = time.monotonic() - began, shop.nodes[number]["data"]
    shop.remove(number)
    shutil.rmtree(data, ignore_errors=True)
    disk = sum(file.stat().st_blocks * 512 for file in shop.nodes[1]["data"].rglob("*") if file.is_file())
    return {"start s": started, "start after kill -9 s": restarted, "join s": joined, "disk MB": disk / 2**20,
            **compacted}


def _compacted(shop: Shop) -> dict[str, float]:
    """Returns the size of a compacted copy of a stopped node's files. The node's own files stay as they are."""
    copy = shop.directory / "compacted"
    shutil.copytree(shop.nodes[1]["data"], copy)
    done = subprocess.run([load.TARGET / "shopnode", "compact", "--data", copy], capture_output=True, text=True,
                          check=True, timeout=3_600)
    shutil.rmtree(copy)
    told = re.search(r"(\d+) records \((\d+) bytes\): file size went from \d+ to (\d+)", done.stderr)
    if not told:
        raise RuntimeError(f"shopnode compact does not say what became of the files: {done.stderr.strip()}")
    records, data, files = map(int, told.groups())
    return {"records": records, "compacted MB": files / 2**20, "compacted, of its data": files / data}
