"""Compares orders and catalogue reads with those of the previous release."""

from collections.abc import Callable, Mapping

from harness import load
from harness.bench import Bench
from harness.case import Case, interleaved
from harness.figures import Figure, Sample, known
from subjects.shop import FLUSH_S, Shop

ROW = "previous release"
CLIENTS, MIN_RATIO = 64, 0.95


def run(bench: Bench) -> list[Figure]:
    """The loads of [orders](#orders) and [catalogue reads](#catalogue-reads), on this build and on the previous release.

    Both are built with the profile of the same name, each as its own source defines it. The benchmark fails below 0.95 times the previous rate, as
    the median of all pairs.
    """
    return [
        *_pair(bench, "orders, 1 node", _orders, 1),
        *_pair(bench, "orders, 3 nodes", _orders, 3),
        *_pair(bench, "reads", _reads, 1),
        *_pair(bench, "reads, no cache", _reads, 1, {"SHOPNODE_CACHE__MEMORY_MB": "0"}),
    ]


def _pair(bench: Bench, name: str, operate: Callable[[Shop, float], Sample], nodes: int, environment: Mapping[str, str] | None = None) -> list[Figure]:
    with bench.open(Shop, "previous", nodes, bench.skus, environment, load.EARLIER) as old, \
            bench.open(Shop, "current", nodes, bench.skus, environment) as new:
        defers_s = FLUSH_S if operate is _orders else 0
        previous = Case(ROW, f"{name}, previous", CLIENTS, lambda seconds: operate(old, seconds), old.roles, defers_s=defers_s)
        current = Case(ROW, name, CLIENTS, lambda seconds: operate(new, seconds), new.roles, previous.subject, defers_s=defers_s)
        figures = interleaved([previous, current], bench.rounds, bench.seconds)
    ratio = current.paired(previous, lambda sample: known(sample["per_second"]))
    cpu = current.paired(previous, lambda sample: sum(used for role, used in sample["cpu_s_per_1000"].items() if role != "client"))
    bench.notes.append(f"{'FAILED: ' if ratio < MIN_RATIO else ''}{ROW}: {name}: {ratio:.2f} times the rate; the goal is at least {MIN_RATIO}. "
                       f"The nodes take {cpu:.2f} times the CPU time")
    return figures


def _orders(shop: Shop, seconds: float) -> Sample:
    return load.run("orders", seconds, to=shop.addresses(), token=shop.token(), skus=shop.skus, lines=3, clients=CLIENTS)


def _reads(shop: Shop, seconds: float) -> Sample:
    return load.run("get", seconds, to=shop.addresses(), token=shop.token(), skus=shop.skus, path="/store/v1/products/bench-{}",
                    clients=CLIENTS, two_threads=True)
