"""Times a request in the node's CPU time, and the orders that arrive meanwhile."""

import contextlib
import statistics
import time
from collections.abc import Iterator
from dataclasses import dataclass

from harness import load, processes
from harness.figures import Sample

from .shop import PATIENCE_S, FilledShop
from .writes import Action

ORDERS_PER_SECOND = 200
#: The load generator takes less than this to start.
START_S = 0.02


@dataclass
class Cost:
    #: The median of the turns.
    cpu_ms: float
    #: The rise of the node's resident memory at its peak.
    more_mb: float


@contextlib.contextmanager
def orders_arrive(shop: FilledShop) -> Iterator[Sample]:
    """The sample has the orders' times when the block has ended."""
    times: Sample = {}
    with load.start("orders", PATIENCE_S, to=shop.addresses(), token=shop.key, skus=shop.skus, varied=True, rate=ORDERS_PER_SECOND) as generator:
        try:
            time.sleep(START_S)
            yield times
        finally:
            generator.terminate()
        times.update(load.finish(generator, PATIENCE_S))


def cost(shop: FilledShop, turns: Iterator[Action]) -> Cost:
    pid, times = shop.pid(), []
    processes.forget_peak(pid)
    before_mb = processes.peak_mb(pid)
    for action in turns:
        began = processes.cpu_seconds(pid)
        action()
        times.append((processes.cpu_seconds(pid) - began) * 1e3)
    return Cost(statistics.median(times), processes.peak_mb(pid) - before_mb)


def repeated(action: Action, seconds: float) -> Iterator[Action]:
    """Yields the action for this long, and at least once."""
    end = time.monotonic() + seconds
    yield action
    while time.monotonic() < end:
        yield action
