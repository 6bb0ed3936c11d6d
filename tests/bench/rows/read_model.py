"""Measures the read model of a large shop: lists, searches, reports, the console's pages, a rebuild, and what it costs an order."""

import json
import random
import statistics
import sys
import time
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Callable, Iterator
from typing import Any

from harness import load, processes
from harness.bench import Bench
from harness.case import Case, interleaved
from harness.figures import Figure, Sample, known
from rows import console, growth
from subjects.shop import Shop

ROW, WITH, WITHOUT = "read model", "orders, as shipped", "orders, storage.read_model = false"
ORDERS_PER_PRODUCT = 20
REQUESTS = 60
MAX_LIST_MS, MAX_PAGE_MS, MAX_REPORT_MS, MAX_REBUILD_S, MAX_REBUILD_MB = 50, 100, 1_000, 180, 150
MIN_THROUGHPUT, MAX_CPU = 0.9, 1.6
#: The share of a rebuild's time within which search is back after a crash. In a smaller shop, the node's start takes more than that.
MAX_RECOVERY, FULL_SIZE = 0.2, 1_000_000
#: The same during a rebuild.
MAX_WITHOUT_SEARCH = 0.05
UNLIMITED = {"SHOPNODE_RATE_LIMIT__ENABLED": "false"}
OFF = {**UNLIMITED, "SHOPNODE_STORAGE__READ_MODEL": "false"}


def run(bench: Bench) -> list[Figure]:
    """One node with 1,000,000 three-line orders and 50,000 products (fewer with `--orders` or `--quick`).

    Names and titles are made-up words whose frequencies follow Zipf's law. All orders are taxed, are paid by invoice and fall into one month.
    None has shipped, and there are no customer accounts. One client sends 60 requests of each kind, with words from random orders and
    products; the files are in the page cache. The table has the slowest kind of each group, and the run prints all.
    The rebuild runs on an idle node that has just started, so its memory includes filling the state's cache (`storage.cache_mb`). For *orders*,
    a copy of the node without a read model is the baseline, and CPU time is counted until the node is idle again, so it includes catching up.
    Last, the node gets `kill -9` while 64 clients place orders, which ends that load. The clock runs from the kill until a search finds products again.
    The read model may then still lack the last changes: *caught up* is the time until it has them.

    The benchmark fails above 50 ms at p95 for a list or a search, 100 ms for a list or a record in the console, 1 s for a report or the console's
    home page, or 180 s or 150 MB more memory for the rebuild; or if orders keep less than 0.9 of their throughput, or take more than 1.6 times their
    CPU time. From 1,000,000 orders on, it also fails if search takes more than 0.2 of the rebuild's time to come back, or 0.05 in the rebuild itself.
    """
    with bench.open(Shop, "shop", 1, 0, OFF) as shop, bench.open(Shop, "copy", 1, 0, OFF) as copy:
        _fill(shop, bench.orders)
        serving_mb = processes.memory_mb([shop.nodes[1]["process"].pid])
        shop.stop(1)
        copy.become(shop)
        # A copy refuses to start while its original runs.
        copy.run(1)
        _wait_until_idle(copy)
        shop.environment = UNLIMITED
        shop.run(1)
        _wait_until_idle(shop)
        figures = [_rebuild(bench, shop, serving_mb)]
        lists = [_timed(bench, shop, subject, MAX_LIST_MS, REQUESTS, path) for subject, path in _lists(shop)]
        figures += [_slowest("lists", [one for one in lists if not one["subject"].startswith("search")]),
                    _slowest("searches", [one for one in lists if one["subject"].startswith("search")])]
        reports = [(report, f"/admin/v1/reports/{report}") for report in ["sales?by=day", "sales?by=product", "sales?by=country", "tax", "stock"]]
        reports += [(f"console: {path[1:] or 'home'}", f"/console{path}") for path in console.REPORTS]
        figures.append(_slowest("reports", [_timed(bench, shop, name, MAX_REPORT_MS, 5, path.format) for name, path in reports]))
        orders = _orders(bench, shop, copy)
        # These add records, which the copy would lack.
        pages = console.lists_and_details(shop, lambda path: _get(shop, path))
        timed = [_timed(bench, shop, f"console: {name}", MAX_PAGE_MS, REQUESTS, path) for name, path in pages]
        return [*figures, _slowest("console pages", timed), *orders, _crash(bench, shop, figures[0])]


def _slowest(kind: str, figures: list[Figure]) -> Figure:
    """Returns the figure with the highest p95, in place of all."""
    slowest = max(figures, key=lambda figure: known(figure["p95_ms"]))
    typical = statistics.median(known(figure["p95_ms"]) for figure in figures)
    return {**slowest, "subject": f"the slowest of {len(figures)} {kind} ({slowest['subject']})", "further": {"median p95 ms of all": typical}}


def _fill(shop: Shop, orders: int) -> None:
    shop.skus = max(orders // ORDERS_PER_PRODUCT, 3)
    shop.call("PUT", "/admin/v1/tax", {"home": "DE", "prices_include_tax": True})
    load.run("seed", to=shop.addresses(), token=shop.token(), skus=shop.skus, varied=True)
    while orders > 0:
        orders -= _place(shop, 3_600, min(growth.BATCH, orders))["operations"]
    growth.settle(shop)


def _place(shop: Shop, seconds: float, operations: int | None = None) -> Sample:
    return load.run("orders", seconds, to=shop.addresses(), token=shop.token(), skus=shop.skus, varied=True, operations=operations)


def _get(shop: Shop, path: str) -> Any:
    request = urllib.request.Request(f"http://{shop.addresses()}{urllib.parse.quote(path, '/?&=,')}",
                                     headers={"Authorization": f"Bearer {shop.key}"})
    with urllib.request.urlopen(request, timeout=60) as response:
        return response.read().decode() if path.startswith("/console") else json.load(response)


def _wait_until_idle(shop: Shop) -> None:
    def is_idle() -> bool:
        processes.await_rest([shop.nodes[1]["process"].pid], growth.SETTLED_WITHIN_S)
        return shop.environment == OFF or shop.metric(1, "shopnode_read_model_lag_seconds") == 0
    processes.until("the node to be idle", is_idle, growth.SETTLED_WITHIN_S)


def _rebuild(bench: Bench, shop: Shop, serving_mb: float) -> Figure:
    """The node has just built its first read model, so the rebuild follows a restart: its caches are empty."""
    data = shop.nodes[1]["data"]
    shop.stop(1)
    shop.run(1)
    _wait_until_idle(shop)
    node, rebuilds = shop.nodes[1]["process"].pid, shop.metric(1, "shopnode_read_model_rebuilds_total")
    finds = _search(shop)
    processes.forget_peak(node)
    before_mb, began = processes.peak_mb(node), time.monotonic()
    shop.call("POST", "/admin/v1/sql/rebuild")
    processes.until("the rebuild to begin", lambda: shop.metric(1, "shopnode_read_model_rebuilds_total") > rebuilds, 60, pause=0.05)
    processes.until("a search to succeed", finds, 3_600, pause=0.05)
    search_s = time.monotonic() - began
    processes.until("the rebuild", lambda: shop.metric(1, "shopnode_read_model_ready") == 1, 3_600, pause=0.5)
    took, more_mb = time.monotonic() - began, processes.peak_mb(node) - before_mb
    if took > MAX_REBUILD_S or more_mb > MAX_REBUILD_MB:
        bench.notes.append(f"FAILED: {ROW}: the rebuild took {took:.0f} s and {more_mb:.0f} MB more")
    if search_s > took * MAX_WITHOUT_SEARCH and bench.orders >= FULL_SIZE:
        bench.notes.append(f"FAILED: {ROW}: search was back after {search_s:.0f} s of a rebuild of {took:.0f} s")
    disk_mb = sum(file.stat().st_size for file in (data / "sql").iterdir()) / 2**20
    memory = {"more memory MB": more_mb, "peak MB": before_mb + more_mb, "MB after placing, without a read model": serving_mb}
    return {**_figure("rebuild", "took_s", 1), "took_s": took, "further": {**memory, "disk MB": disk_mb, "search back s": search_s}}


def _search(shop: Shop) -> Callable[[], bool]:
    """Returns a function that tells whether shoppers can search now."""
    word = _get(shop, "/store/v1/products/bench-0")["title"].split()[0]

    def finds() -> bool:
        try:
            return bool(_get(shop, f"/store/v1/products?q={word}")["data"])
        except urllib.error.HTTPError as error:
            if error.code != 503:
                raise
            return False

    return finds


def _crash(bench: Bench, shop: Shop, rebuild: Figure) -> Figure:
    finds = _search(shop)
    with load.start("orders", bench.seconds + 60, to=shop.addresses(), token=shop.token(), skus=shop.skus, varied=True) as clients:
        time.sleep(bench.seconds)
        if clients.poll() is not None:
            raise RuntimeError(f"the load ended before the kill: {clients.communicate()[1]}")
        began = time.monotonic()
        shop.kill(1)
        clients.kill()
    ready = shop.run(1)
    processes.until("a search to succeed", finds, 3_600, shop.nodes[1]["process"], 0.05)
    took = time.monotonic() - began
    processes.until("the read model to catch up", lambda: shop.metric(1, "shopnode_read_model_lag_seconds") == 0, 3_600, pause=0.2)
    caught_up = time.monotonic() - began
    bench.notes.append(recovery(took / rebuild["took_s"], bench.orders))
    return {**_figure("search after kill -9", "took_s", 1), "took_s": took, "beside": rebuild["subject"],
            "further": {"ready s": ready, "caught up s": caught_up, "rebuilds": shop.metric(1, "shopnode_read_model_rebuilds_total")}}


def recovery(share: float, orders: int) -> str:
    """Returns the note about the time until search is back."""
    return (f"{'FAILED: ' if share > MAX_RECOVERY and orders >= FULL_SIZE else ''}{ROW}: after kill -9, search is back in {share:.2f} of a "
            f"rebuild's time; the goal is at most {MAX_RECOVERY} from {FULL_SIZE:,} orders on")


def _lists(shop: Shop) -> Iterator[tuple[str, Callable[[], str]]]:
    """Yields each kind of request, with a function that returns a random path."""
    pick = random.Random(1).choice
    orders = _get(shop, "/admin/v1/orders?limit=100&sort=created_at")["data"]
    titles = [product["title"].split() for product in _get(shop, "/admin/v1/products?limit=100")["data"]]
    words: dict[str, Callable[[Any], object]] = {
        "number": lambda order: order["number"],
        "name": lambda order: order["shipping_address"]["name"],
        "start of a name": lambda order: order["shipping_address"]["name"].split()[1][:4],
        "email address": lambda order: order["email"],
        "SKU": lambda order: order["lines"][0]["sku"],
        "postal code": lambda order: order["shipping_address"]["postal_code"],
    }
    for name, word in words.items():
        def by(word: Callable[[Any], object] = word) -> str:
            return f"/admin/v1/orders?count=true&q={word(pick(orders))}"
        yield f"orders by {name}", by
    for query in ["payment_status=paid&fulfilment_status=unfulfilled", "fulfilment_status=unfulfilled&sort=-total", "country=AT",
                  "currency=EUR&total[gte]=20000"]:
        yield f"orders: {query}", f"/admin/v1/orders?count=true&{query}".format
    yield "products by title", lambda: f"/admin/v1/products?count=true&q={pick(pick(titles))}"
    yield "products with low stock", "/admin/v1/products?count=true&low_stock=true".format
    store = "/store/v1/products?facets=true"
    yield "search: one word", lambda: f"{store}&q={pick(pick(titles))}"
    yield "search: two words, unfinished", lambda: f"{store}&q={' '.join(pick(titles)[:2])[:-2]}"
    yield "search: a typo", lambda: f"{store}&q={_with_typo(pick(pick(titles)))}"
    yield "search: no words", lambda: f"{store}&sort={pick(['price', '-price', 'best_selling'])}"


def _with_typo(word: str) -> str:
    return word[:2] + word[3] + word[2] + word[4:]


def _timed(bench: Bench, shop: Shop, subject: str, max_ms: float, count: int, path: Callable[[], str]) -> Figure:
    times, found = [], 0
    for _ in range(count):
        asked, began = path(), time.monotonic()
        body = _get(shop, asked)
        if isinstance(body, str) and 'role="alert">' in body:
            raise RuntimeError(f"{asked} shows an error")
        found += 'class="empty"' not in body if isinstance(body, str) else bool(body["data"])
        times.append((time.monotonic() - began) * 1e3)
    p95 = statistics.quantiles(times, n=20, method="inclusive")[-1]
    print(f"  {subject}: p95 {p95:.1f} ms, {found} of {count} with results", file=sys.stderr, flush=True)
    if p95 > max_ms:
        bench.notes.append(f"FAILED: {ROW}: {subject}: p95 is {p95:.0f} ms, at most {max_ms}")
    return {**_figure(subject, "per_second", 1), "per_second": 1e3 / statistics.mean(times), "p50_ms": statistics.median(times),
            "p95_ms": p95}


def _figure(subject: str, measure: Any, clients: int) -> Figure:
    return {"row": ROW, "subject": subject, "clients": clients, "measure": measure, "rounds": 1, "range": None, "beside": None,
            "more_is_better": measure == "per_second"}


def _orders(bench: Bench, shop: Shop, copy: Shop) -> list[Figure]:
    def case(subject: str, node: Shop, beside: str | None) -> Case:
        def operate(seconds: float) -> Sample:
            placed = _place(node, seconds)
            _wait_until_idle(node)
            return placed
        _wait_until_idle(node)
        return Case(ROW, subject, 64, operate, node.roles, beside)

    without, shipped = case(WITHOUT, copy, None), case(WITH, shop, WITHOUT)
    figures = interleaved([without, shipped], bench.rounds, bench.seconds)
    kept = shipped.paired(without, lambda sample: sample["per_second"])
    cpu = shipped.paired(without, lambda sample: sample["cpu_s_per_1000"]["node"])
    bench.notes.append(f"{'FAILED: ' if kept < MIN_THROUGHPUT or cpu > MAX_CPU else ''}{ROW}: orders keep {kept:.2f} of their "
                       f"throughput, and take {cpu:.2f} times their CPU time")
    return figures
