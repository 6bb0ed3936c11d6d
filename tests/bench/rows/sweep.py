"""Runs every read and the bulk writes in a usual shop and in one of ten times the size, while orders arrive."""

import contextlib
import functools
import itertools
import re
import statistics
import sys
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from harness import table
from harness.bench import Bench
from harness.figures import Figure, Measure, Sample, known
from sweep import reads, sell_outs, writes
from sweep.shop import FilledShop
from sweep.timing import Cost, cost, orders_arrive, repeated

ROW = "sweep"
MAX_GROWTH, MAX_DELAY_BY_READ, MAX_DELAY_BY_WRITE = 2, 3, 10
MIN_HITS_PERCENT = 95
#: Below this, the orders' own CPU time and the timer hide a request's growth.
NOISE_MS = 1.0
HEADINGS = ["large ms", "usual ms", "growth", "more MB", "order delay", "longest order ms", ""]
GLANCE_S, SECOND_LOOK_S = 0.25, 3.0
PAIRS, WRITE_TURNS, SHOWN = 3, 3, 15


@dataclass
class Line:
    name: str
    usual: Cost
    large: Cost
    #: The orders that arrived in the large shop meanwhile.
    orders: Sample
    #: The 99th percentile of orders without the request.
    alone_ms: float
    max_delay: int
    #: The factor by which the job itself is larger in the large shop.
    larger: float

    def growth(self) -> float:
        return self.large.cpu_ms / self.usual.cpu_ms / self.larger

    def delay(self) -> float:
        return known(self.orders["p99_ms"]) / self.alone_ms

    def excess_ms(self) -> float:
        return self.large.cpu_ms - self.usual.cpu_ms * self.larger * MAX_GROWTH


def run(bench: Bench) -> list[Figure]:
    """Every read and the bulk writes, in a usual shop and a large one, while 200 orders a second arrive. The page cache is off.

    The large shop has 50,000 products of three variants, six of 2,000 variants, 5,000 collections, 100,000 customers, 90,000 subscribers,
    100,000 single-use codes, 3,000 discounts, 50,000 redirects and at first 50,000 orders. The usual one has a tenth of each, and products of 100
    variants. The reads are each GET of the API's document, with each value of its filters, and each route of the pages. The lines of the orders, carts and
    drafts that they show are variants of the largest products. A write does the same job in both shops.

    One client repeats each request for a quarter of a second. A read that exceeds a bound is then repeated for three seconds, and those figures
    count. If it still delays orders, three such runs take turns with runs without it, and their median counts. *CPU ms* is the median of the node's
    CPU time from the request to its response; for a write, until the read model has the change. *Growth* is the large shop's time divided by the
    usual one's, and by the growth of the job: that of the response for exports, feeds and the largest products, and 10 for reports and searches that
    read all orders or log lines of a period. *Order delay* is the 99th percentile of the orders in the large shop, divided by that without the
    client. The table has the worst lines by growth, by order delay and by memory, and the run prints all.

    Last, with the cache on, a guest views 200 collections at random. After each 100 views, one size of a product in one of them sells out.

    The benchmark fails if a request grows more than 2 times and by more than 1 ms beyond that, at an order delay above 3 for a read or 10 for a write,
    or below 95 % of hits.
    """
    if forgotten := writes.forgotten():
        raise RuntimeError(f"the sweep lacks the bulk writes {sorted(forgotten)}: add them to tests/bench/sweep/writes.py")
    with bench.open(FilledShop, "usual", bench.swept_products // 10, bench.swept_variants // 20) as usual, \
            bench.open(FilledShop, "large", bench.swept_products, bench.swept_variants) as large:
        return [*measure(bench, usual, large), _hits(bench, large), _import(large)]


def measure(bench: Bench, usual: FilledShop, large: FilledShop) -> list[Figure]:
    alone_ms = statistics.median(_orders_alone(large) for _ in range(bench.rounds))
    lines = []
    for line in itertools.chain(_reads(bench, usual, large, alone_ms), _writes(bench, usual, large, alone_ms)):
        print(_row(line), file=sys.stderr, flush=True)
        lines.append(line)
    print("  ".join(HEADINGS), *(_row(line) for line in sorted(lines, key=Line.excess_ms, reverse=True)), sep="\n", file=sys.stderr)
    bench.notes.append(f"{ROW}: {len(lines)} requests were measured. Without them, the 99th percentile of orders is {alone_ms:.2f} ms")
    bench.notes += [f"FAILED: {ROW}: {line.name}: {fault}" for line in lines for fault in _faults(line)]
    worst = [*sorted(lines, key=Line.excess_ms, reverse=True)[:SHOWN],
             *sorted(lines, key=lambda line: line.delay() / line.max_delay, reverse=True)[:SHOWN // 2],
             *sorted(lines, key=lambda line: line.large.more_mb, reverse=True)[:SHOWN // 3]]
    return [_figure(line) for line in {line.name: line for line in worst}.values()]


def _hits(bench: Bench, shop: FilledShop) -> Figure:
    percent = sell_outs.share_of_hits(shop) * 100
    if percent < MIN_HITS_PERCENT:
        bench.notes.append(f"FAILED: {ROW}: {percent:.1f} % of the views of lists are hits; the goal is at least {MIN_HITS_PERCENT}")
    return {**_bare("% of cached lists, at one sell-out in 100 views", "found"), "found": percent}


def _import(shop: FilledShop) -> Figure:
    return {**_bare(f"importing {len(shop.share(10_000)):,} customers, without orders", "took_s"), "took_s": shop.customer_import_s}


def _orders_alone(shop: FilledShop) -> float:
    with orders_arrive(shop) as orders:
        time.sleep(SECOND_LOOK_S)
    return known(orders["p99_ms"])


def _faults(line: Line) -> Iterator[str]:
    if line.excess_ms() > NOISE_MS:
        yield f"grows {line.growth():.1f} times"
    if line.delay() > line.max_delay:
        yield f"delays orders {line.delay():.1f} times"


def _reads(bench: Bench, usual: FilledShop, large: FilledShop, alone_ms: float) -> Iterator[Line]:
    for target in dict.fromkeys(reads.targets()):
        if not re.search(bench.matching, target):
            continue
        for shop in (usual, large):
            shop.keep_sign_in_recent()
        with _noting_failure(bench, target):
            # The status 405 is that of a route which takes only a form.
            if usual.api.send("GET", target.format_map(usual.samples)).status != 405:
                lengths = [len(shop.api.get(target.format_map(shop.samples))) for shop in (usual, large)]
                yield _confirmed(functools.partial(_read, target, usual, large, _larger(target, *lengths)), large, alone_ms)


def _confirmed(read: Callable[[float, float], Line], large: FilledShop, alone_ms: float) -> Line:
    """Measures a read, and for longer while it exceeds a bound."""
    line = read(GLANCE_S, alone_ms)
    if any(_faults(line)):
        line = read(SECOND_LOOK_S, alone_ms)
    if line.delay() <= line.max_delay:
        return line
    # The node's own work, such as merging files, also delays orders, so the baseline must be of the same minute.
    pairs = [read(SECOND_LOOK_S, _orders_alone(large)) for _ in range(PAIRS)]
    return sorted(pairs, key=Line.delay)[PAIRS // 2]


def _larger(target: str, usual_bytes: int, large_bytes: int) -> float:
    if reads.OF_A_PERIOD.search(target):
        return 10
    return max(large_bytes / usual_bytes, 1) if reads.WHOLE.search(target) else 1


@contextlib.contextmanager
def _noting_failure(bench: Bench, name: str) -> Iterator[None]:
    """The other requests are still worth measuring."""
    try:
        yield
    except RuntimeError as error:
        bench.notes.append(f"FAILED: {ROW}: {name}: {error}")


def _read(target: str, usual: FilledShop, large: FilledShop, larger: float, seconds: float, alone_ms: float) -> Line:
    def turns(shop: FilledShop, seconds: float) -> Iterator[writes.Action]:
        shop.api.disconnect()
        return repeated(functools.partial(shop.api.get, target.format_map(shop.samples)), seconds)

    # A tenth of the time, so that the usual shop keeps about a tenth of the orders.
    with orders_arrive(usual):
        in_usual = cost(usual, turns(usual, seconds / 10))
    with orders_arrive(large) as orders:
        in_large = cost(large, turns(large, seconds))
    usual.api.disconnect()
    return Line(target, in_usual, in_large, orders, alone_ms, MAX_DELAY_BY_READ, larger)


def _writes(bench: Bench, usual: FilledShop, large: FilledShop, alone_ms: float) -> Iterator[Line]:
    for write in writes.WRITES:
        if re.search(bench.matching, write.name):
            with _noting_failure(bench, write.name):
                in_usual, _ = _write(write, usual)
                yield Line(write.name, in_usual, *_write(write, large), alone_ms, MAX_DELAY_BY_WRITE, write.larger)


def _write(write: writes.Write, shop: FilledShop) -> tuple[Cost, Sample]:
    def until_read(action: writes.Action) -> writes.Action:
        # An export waits for the read model, however far it is behind.
        return lambda: (action(), shop.api.get("/admin/v1/exports/products?q=nothing"))

    shop.api.disconnect()
    actions = [until_read(write.prepare(shop, next(writes.TURNS))) for _ in range(WRITE_TURNS)]
    shop.settle()
    with orders_arrive(shop) as orders:
        return cost(shop, iter(actions)), orders


def _further(line: Line) -> dict[str, float | None]:
    return {"usual ms": line.usual.cpu_ms, "growth": line.growth(), "more MB": line.large.more_mb,
            "order delay": line.delay(), "longest order ms": line.orders["max_ms"]}


def _figure(line: Line) -> Figure:
    subject = f"`{line.name}`" if line.name.startswith("/") else line.name
    return {**_bare(subject, "cpu_ms"), "cpu_ms": line.large.cpu_ms, "further": _further(line)}


def _bare(subject: str, measure: Measure) -> Figure:
    return {"row": ROW, "subject": subject, "clients": 1, "measure": measure, "rounds": 1, "range": None, "beside": None,
            "more_is_better": measure == "found"}


def _row(line: Line) -> str:
    cells = [*map(table.number, [line.large.cpu_ms, *_further(line).values()]), line.name]
    return "  ".join(cell.rjust(len(heading)) for cell, heading in zip(cells, HEADINGS))
