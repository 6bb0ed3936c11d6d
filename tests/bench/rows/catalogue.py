"""Reads products through all steps of the gateway, beside nginx with a file of the same size."""

import urllib.request
from collections.abc import Callable

from harness import load
from harness.bench import Bench
from harness.case import Case, interleaved
from harness.figures import Figure, Sample
from subjects import nginx
from subjects.nginx import Nginx
from subjects.shop import Shop

PACKAGES = nginx.PACKAGES
NGINX = "nginx, one file"
ROW = "catalogue reads"


def run(bench: Bench) -> list[Figure]:
    """`GET /store/v1/products/{slug}` with a service client's token, compared with nginx.

    The node rate-limits and authenticates each request, and responds from its cache. The first request for a product reads the state and
    serializes JSON. nginx runs two workers without logging, and serves the bytes of one such product from an open file.
    """
    with bench.open(Shop, "shop-1", 1, bench.skus) as one, bench.open(Shop, "shop-3", 3, bench.skus) as three, \
            bench.open(Shop, "shop-no-cache", 1, bench.skus, {"SHOPNODE_CACHE__MEMORY_MB": "0"}) as uncached, \
            bench.open(Nginx, "nginx", _page(one)) as files:
        cases = []
        for clients in bench.clients:
            cases += [
                _shop("shopnode, 1 node, one product", one, clients, 1),
                _shop("shopnode, 1 node, all products", one, clients, bench.skus),
                _shop("shopnode, 1 node, all products, no cache", uncached, clients, bench.skus),
                _shop("shopnode, 3 nodes, all products", three, clients, bench.skus),
                Case(ROW, NGINX, clients, _files(files, clients), files.roles),
            ]
        return interleaved(cases, bench.rounds, bench.seconds)


def _page(shop: Shop) -> bytes:
    """Returns a product as the shop's API answers it: nginx serves this."""
    with urllib.request.urlopen(f"http://{shop.addresses()}/store/v1/products/bench-0", timeout=10) as answer:
        page: bytes = answer.read()
        return page


def _shop(subject: str, shop: Shop, clients: int, skus: int) -> Case:
    path = "/store/v1/products/bench-{}" if skus > 1 else "/store/v1/products/bench-0"

    def operate(seconds: float) -> Sample:
        # The token is a service client's, as a shop's front end has one: guests have a lower rate limit.
        return load.run("get", seconds, to=shop.addresses(), path=path, skus=skus, token=shop.token(), clients=clients,
                        two_threads=True)
    return Case(ROW, subject, clients, operate, shop.roles, NGINX)


def _files(server: Nginx, clients: int) -> Callable[[float], Sample]:
    return lambda seconds: load.run("get", seconds, to=f"127.0.0.1:{server.port}", path="/product.json", clients=clients,
                                    two_threads=True)
