"""Measures what keeping logs and traces costs, and how long searching them takes."""

import json
import statistics
import time
import urllib.request

from harness import load, processes
from harness.bench import Bench
from harness.case import Case, interleaved
from harness.figures import Figure, Sample
from subjects.shop import FLUSH_S, Shop

KEPT, NOT_KEPT = "every trace kept, as shipped", "telemetry.keep_mb = 0"
#: Every request writes a line. The journal's copy of it goes into the node's log file.
VERBOSE = {"SHOPNODE_TELEMETRY__LOG_FILTER": "info,shopnode::gateway=debug", "SHOPNODE_TELEMETRY__KEEP_MB": "4096",
           "SHOPNODE_TELEMETRY__KEEP_RATIO": "0", "SHOPNODE_CACHE__MEMORY_MB": "0", "SHOPNODE_RATE_LIMIT__ENABLED": "false"}
PRODUCT = "/store/v1/products/bench-0"
MAX_MB = 64


def keeping(bench: Bench) -> list[Figure]:
    """Three-line orders on a node that stores all logs, traces and metric samples, compared with a node that stores none.

    Each round uses two new nodes, because the variation between node starts is larger than the overhead being measured.
    """
    shops: dict[str, Shop] = {}

    def case(subject: str) -> Case:
        def operate(seconds: float) -> Sample:
            shop = shops[subject]
            return load.run("orders", seconds, to=shop.addresses(), token=shop.token(), skus=shop.skus, clients=64)
        return Case("keeping", subject, 64, operate, lambda: shops[subject].roles(), NOT_KEPT if subject == KEPT else None, defers_s=FLUSH_S)

    cases, figures = [case(NOT_KEPT), case(KEPT)], []
    for _ in range(bench.rounds):
        with bench.open(Shop, "kept", 1, bench.skus) as shops[KEPT], \
                bench.open(Shop, "not-kept", 1, bench.skus, {"SHOPNODE_TELEMETRY__KEEP_MB": "0"}) as shops[NOT_KEPT]:
            figures = interleaved(cases, 4, bench.seconds)
    times = cases[1].paired(cases[0], lambda sample: sample["per_second"])
    bench.notes.append(f"keeping: {times:.3f} times the orders in {len(cases[0].samples)} pairs")
    # Rates vary much more than CPU times do, so this tells a cost from noise.
    cpu = cases[1].paired(cases[0], lambda sample: sample["cpu_s_per_1000"]["node"])
    bench.notes.append(f"keeping: {cpu:.3f} times the node's CPU time for an order")
    return figures


def search(bench: Bench) -> list[Figure]:
    """Searches through 1 GB of log lines on one node (100 MB with `--quick`) for a value that occurs only in one of the first lines.

    The lines come from real requests, and their files are in the page cache. The benchmark fails above 1 s for a request ID or 5 s for a word,
    or if the node's peak memory grows by more than 64 MB.
    """
    with bench.open(Shop, "shop-search", 1, 1, VERBOSE) as shop:
        def get(path: str) -> tuple[str, bytes]:
            request = urllib.request.Request(f"http://{shop.addresses()}{path}", headers={"Authorization": f"Bearer {shop.key}"})
            with urllib.request.urlopen(request, timeout=60) as answer:
                return answer.headers["Shopnode-Request-Id"], answer.read()

        first, _ = get(PRODUCT)
        get("/store/v1/categories")
        time.sleep(1)
        _, stored = get(f"/admin/v1/grafana/loki/api/v1/query_range?query=%7Brequest_id=%22{first}%22%7D")
        line_bytes = len(json.loads(stored)["data"]["result"][0]["values"][0][1])
        lines = load.run("get", 1800, to=shop.addresses(), path=PRODUCT, operations=bench.log_bytes // line_bytes)["operations"]
        time.sleep(1)
        if b"shopnode_telemetry_dropped_total{" in get("/metrics")[1]:
            raise RuntimeError("the node has dropped lines")
        node = shop.nodes[1]["process"].pid
        disk_mb = sum(file.stat().st_size for file in (shop.nodes[1]["data"] / "telemetry" / "logs").iterdir()) / 1e6

        def measure(subject: str, query: str, most_s: float) -> Figure:
            processes.forget_peak(node)
            before_mb, times = processes.peak_mb(node), []
            for _ in range(bench.rounds):
                began = time.monotonic()
                found = json.loads(get(f"/admin/v1/logs?{query}")[1])
                times.append(time.monotonic() - began)
                if len(found["data"]) != 1 or found["missing"]:
                    raise RuntimeError(f"{query} finds {found}")
            more_mb = processes.peak_mb(node) - before_mb
            if max(times) > most_s or more_mb > MAX_MB:
                bench.notes.append(f"FAILED: log search / {subject}: {max(times):.2f} s, {more_mb:.0f} MB more")
            return {"row": "log search", "subject": subject, "clients": 1, "measure": "took_s", "took_s": statistics.median(times),
                    "rounds": len(times), "range": [min(times), max(times)], "beside": None, "more_is_better": False,
                    "further": {"more memory MB": more_mb, "lines MB": lines * line_bytes / 1e6, "disk MB": disk_mb}}

        return [measure("a request id", f"request_id={first}", 1), measure("a word", "text=Categories", 5)]
