"""Measures the latency of orders at a fixed rate, with and without people who fail to sign in."""

from harness import load
from harness.bench import Bench
from harness.case import Case, interleaved
from harness.figures import Figure, Sample
from rows.alongside import CONNECTIONS, SHARE
from rows.growth import CLIENTS
from subjects.shop import Shop

ROW = "sign-ins"
#: Wrong sign-ins a second.
RATE = 200
USUAL = "shopnode, 1 node"
MEANWHILE = f"{USUAL}, {RATE} wrong sign-ins a second"
#: Members of staff sign in only where the shop has a public address. The load generator is a trusted proxy, so that its
#: requests can come from many addresses.
ENVIRONMENT = {"SHOPNODE_HTTP__PUBLIC_URL": "https://shop.example", "SHOPNODE_HTTP__TRUSTED_PROXIES": "127.0.0.1"}


def run(bench: Bench) -> list[Figure]:
    """Order latency with and without 200 failed staff sign-ins per second.

    Orders arrive at a tenth of the shop's capacity. Each sign-in uses a different email address and IP address, so no rate limit rejects it.
    `--seconds 60` makes each round last a minute. The benchmark fails if p99 is more than twice the baseline.
    """
    with bench.open(Shop, "shop-sign-ins", 1, bench.skus, ENVIRONMENT) as shop:
        rate = SHARE * load.run("orders", bench.seconds, to=shop.addresses(), token=shop.token(), skus=shop.skus, clients=CLIENTS)["per_second"]

        def usual(seconds: float) -> Sample:
            return load.run("orders", seconds, to=shop.addresses(), token=shop.token(), skus=shop.skus, rate=rate, clients=CONNECTIONS)

        def meanwhile(seconds: float) -> Sample:
            strangers = load.start("sign-ins", seconds + 60, to=shop.addresses(), rate=RATE, clients=CONNECTIONS)
            try:
                return usual(seconds)
            finally:
                strangers.terminate()
                load.finish(strangers, within=120)

        return interleaved([
            Case(ROW, USUAL, 0, usual, shop.roles, measure="p99_ms", more_is_better=False),
            Case(ROW, MEANWHILE, 0, meanwhile, shop.roles, USUAL, "p99_ms", more_is_better=False),
        ], bench.rounds, bench.seconds)
