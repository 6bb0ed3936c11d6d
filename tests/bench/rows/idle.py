"""Measures a shop without clients: the time from an empty directory until it is ready, and its memory at rest."""

import statistics
import time
from collections.abc import Iterator, Sequence

from harness import processes
from harness.bench import Bench
from harness.figures import Figure, known
from subjects.shop import Shop

SUBJECT = "shopnode, 1 node, fresh"
#: Absolute bounds, because no peer does as much, so that there is no ratio.
MAX_READY_S, MAX_IDLE_MB = 1.0, 100.0


def run(bench: Bench) -> list[Figure]:
    """A new node: the time from `shopnode init` in an empty directory until `/readyz` succeeds, and its peak memory without clients.

    The benchmark fails above 1 s or 100 MB.
    """
    ready, start, idle = zip(*(_fresh(bench) for _ in range(bench.rounds)))
    told = figure(ready, start, idle)
    bench.notes += excess(told)
    return [told]


def _fresh(bench: Bench) -> tuple[float, float, float]:
    with bench.open(Shop, "shop-fresh", 1, 0) as shop:
        # The creation of the benchmark's client hashed a secret. That takes memory, which an idle node would
        # not have used.
        shop.stop(1)
        start = shop.run(1)
        node = shop.nodes[1]["process"].pid
        processes.forget_peak(node)
        time.sleep(bench.seconds)
        return shop.founded_s, start, processes.peak_mb(node)


def figure(ready: Sequence[float], start: Sequence[float], idle: Sequence[float]) -> Figure:
    """Returns the median of the times, and the highest memory."""
    return {
        "row": "idle", "subject": SUBJECT, "clients": 0, "rounds": len(ready), "measure": "ready_s",
        "ready_s": statistics.median(ready), "range": [min(ready), max(ready)], "beside": None, "more_is_better": False,
        "further": {"start s": statistics.median(start), "idle MB": max(idle)},
    }


def excess(figure: Figure) -> Iterator[str]:
    ready, idle = figure["ready_s"], known((figure["further"] or {})["idle MB"])
    if ready > MAX_READY_S:
        yield f"FAILED: idle: {ready:.2f} s from an empty directory until ready, more than {MAX_READY_S:g} s"
    if idle > MAX_IDLE_MB:
        yield f"FAILED: idle: {idle:.1f} MB while nobody calls, more than {MAX_IDLE_MB:g} MB"
