"""Measures orders while more clients ask than a node can carry."""

import resource

from harness import load
from harness.bench import Bench
from harness.case import Case, interleaved
from harness.figures import Figure, Sample, known
from subjects.shop import Shop

ROW = "overload"
AT_THE_LIMIT = "384 buyers, 384 guests"
REFUSAL = "p50 ms of a refusal"
ENVIRONMENT = {"SHOPNODE_RATE_LIMIT__ENABLED": "false", "SHOPNODE_CACHE__MEMORY_MB": "0"}


def run(bench: Bench) -> list[Figure]:
    """Orders on one node at its concurrency limit, and with twice as many clients.

    Buyers place orders and guests read products, both without pausing. The cache and rate limits are disabled, so every read does real work. A
    node admits guests while at most 768 requests are in flight, which is the load in the first line. A client that gets `503 overloaded`
    honours `Retry-After`. The benchmark fails if doubling the clients reduces order throughput below 0.9 times or more than triples its p99, or
    if the median rejection takes more than half as long as the median order.
    """
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    with bench.open(Shop, "shop-overload", 1, bench.skus, ENVIRONMENT) as shop:
        def case(buyers: int, guests: int) -> Case:
            def operate(seconds: float) -> Sample:
                token = shop.token()
                reading = load.start("get", seconds, to=shop.addresses(), path="/store/v1/products/bench-{}", skus=shop.skus,
                                     clients=guests, crowd=True)
                try:
                    orders = load.run("orders", seconds, to=shop.addresses(), token=token, skus=shop.skus, clients=buyers, crowd=True)
                finally:
                    reads = load.finish(reading, within=120)
                orders["further"] = {
                    "orders refused a second": orders["refused"]["per_second"], "reads a second": reads["per_second"],
                    "reads refused a second": reads["refused"]["per_second"], REFUSAL: reads["refused"]["p50_ms"],
                }
                return orders
            subject = f"{buyers} buyers, {guests} guests"
            return Case(ROW, subject, 0, operate, beside=None if subject == AT_THE_LIMIT else AT_THE_LIMIT)

        usual, *doubled = figures = interleaved([case(384, 384), case(768, 768), case(384, 1152)], bench.rounds, bench.seconds)
    bench.notes += [f"FAILED: {ROW} / {figure['subject']}: p99 is more than three times that at the limit"
                    for figure in doubled if known(figure["p99_ms"]) > 3 * known(usual["p99_ms"])]
    bench.notes += [f"FAILED: {ROW} / {figure['subject']}: a refusal takes more than half as long as an order"
                    for figure in doubled if known((figure["further"] or {}).get(REFUSAL)) > known(figure["p50_ms"]) / 2]
    return figures
