"""Measures what each mechanism costs: the same load with and without it, where it can be left out."""

from harness import load
from harness.bench import Bench
from harness.case import Case, interleaved
from harness.figures import Figure, Sample
from rows import cost
from subjects.commits import Commits
from subjects.shop import Shop

CLIENTS = 64
ROW = "mechanisms"
LOG = "log, as it is: digests, QUIC with TLS, no copy open"
#: The keys are overwritten, because the digest and the pre-images of an open copy include the old values.
OVER = "log, 10,000 keys written over"
OVERWRITING = ["--keys=10000"]
ORDERS = "orders, 1 node, as shipped"
QUIET = {"SHOPNODE_TELEMETRY__LOG_FILTER": "off", "SHOPNODE_TELEMETRY__SAMPLE_RATIO": "0"}


def run(bench: Bench) -> list[Figure]:
    """The same load with and without a mechanism. Each ratio is relative to the first line of the same kind.

    Three mechanisms cannot be disabled: fsync (a response guarantees it), authentication (guests have a different rate limit), and broker
    events (they are the order's ledger). TLS cannot be separated from QUIC, so plain TCP is a separate transport that implements the same
    trait.
    """
    with bench.open(Commits, "log") as log, bench.open(Commits, "log-undigested", 3, ["--undigested"]) as undigested, \
            bench.open(Commits, "log-over", 3, OVERWRITING) as over, \
            bench.open(Commits, "log-exporting", 3, [*OVERWRITING, "--exporting"]) as exporting, \
            bench.open(Commits, "log-plain", 3, ["--plain"]) as plain, \
            bench.open(Shop, "shop", 1, bench.skus) as shop, \
            bench.open(Shop, "shop-quiet", 1, bench.skus, QUIET) as quiet:
        cases = [
            _log(LOG, log, None),
            _log("log, without digest", undigested),
            _log("log, plain TCP for QUIC with TLS", plain),
            _log(OVER, over),
            _log("log, 10,000 keys written over, with pre-images for an open copy", exporting, OVER),
            _orders(ORDERS, shop, None),
            _orders("orders, 1 node, no logs, nothing sampled", quiet),
        ]
        figures = interleaved(cases, bench.rounds, bench.seconds)
    return figures + _idempotency(bench)


def _log(subject: str, servers: Commits, beside: str | None = LOG) -> Case:
    def operate(seconds: float) -> Sample:
        return load.run("put", seconds, to=servers.address(servers.leader()), clients=CLIENTS)
    return Case(ROW, subject, CLIENTS, operate, servers.roles, beside)


def _orders(subject: str, shop: Shop, beside: str | None = ORDERS) -> Case:
    def operate(seconds: float) -> Sample:
        return load.run("orders", seconds, to=shop.addresses(), token=shop.token(), clients=CLIENTS, skus=shop.skus)
    return Case(ROW, subject, CLIENTS, operate, shop.roles, beside)


def _idempotency(bench: Bench) -> list[Figure]:
    """Measures the application of orders alone, on one thread, because no client can leave the idempotency key out."""
    micros, _ = cost.told(directory=bench.directory)
    remembered, not_remembered = "applying orders, answers remembered", "applying orders, answers not remembered"
    return [cost.figure(remembered, micros["store"], None, row=ROW),
            cost.figure(not_remembered, micros["forgetful"], remembered, row=ROW)]
