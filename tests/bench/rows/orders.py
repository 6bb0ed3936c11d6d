"""Measures orders of three lines over many SKUs, and a flash sale: orders of one line for a single SKU."""

from harness import load
from harness.bench import Bench
from harness.case import Case, interleaved
from harness.figures import Figure, Sample
from subjects import postgres
from subjects.postgres import Postgres
from subjects.shop import FLUSH_S, Shop

PACKAGES = postgres.PACKAGES
FLASH: dict[str, load.Option] = {"skus": 1, "lines": 1}
#: The numbers of connections behind pgbouncer with which PostgreSQL is fastest at one SKU, out of 2, 4, 8 and
#: 16.
ALONE_POOL, REPLICATED_POOL = 2, 4


def orders(bench: Bench) -> list[Figure]:
    """Three-line orders spread uniformly over 10,000 SKUs, compared with PostgreSQL.

    Each order is a `POST /store/v1/orders` with an access token and a new idempotency key. Requests are spread across all nodes. The nodes use
    the default configuration: fsync before the response, with digests and tracing enabled. PostgreSQL runs one function in one round trip
    (`tests/bench/subjects/orders.sql`), called by pgbench with prepared statements, which is its most efficient setup.

    The orders are placed, but not charged or confirmed: they use the `manual` provider, as for a bank transfer, and the nodes have no mail
    server. [Whole order](#whole-order) includes both.

    The remaining differences favour PostgreSQL. It handles no HTTP, JSON, tokens or permissions, and its rows have no address, email or
    timeline.
    """
    with bench.open(Shop, "shop-1", 1, bench.skus) as one, bench.open(Shop, "shop-3", 3, bench.skus) as three, \
            bench.open(Postgres, "postgres-1", 0, bench.skus) as alone, \
            bench.open(Postgres, "postgres-3", 2, bench.skus) as replicated:
        cases = []
        for clients in bench.clients:
            cases += [
                _shop("orders", "shopnode, 1 node", one, clients, "PostgreSQL alone"),
                _shop("orders", "shopnode, 3 nodes", three, clients, "PostgreSQL, 2 synchronous standbys"),
                _postgres("orders", "PostgreSQL alone", alone, clients, "orders"),
                _postgres("orders", "PostgreSQL, 2 synchronous standbys", replicated, clients, "orders"),
            ]
        return interleaved(cases, bench.rounds, bench.seconds)


def flash(bench: Bench) -> list[Figure]:
    """Single-line orders, all for the same SKU.

    PostgreSQL holds the row lock until the flush and replication complete. It performs best behind pgbouncer with few connections, so that is
    the baseline.
    """
    with bench.open(Shop, "shop-1", 1, 10) as one, bench.open(Shop, "shop-3", 3, 10) as three, \
            bench.open(Postgres, "postgres-1", 0, 10) as alone, \
            bench.open(Postgres, "postgres-3", 2, 10) as replicated:
        alone.pool(ALONE_POOL)
        replicated.pool(REPLICATED_POOL)
        cases = []
        for clients in bench.clients:
            cases += [
                _shop("flash sale", "shopnode, 1 node", one, clients, "PostgreSQL alone, pgbouncer", FLASH),
                _shop("flash sale", "shopnode, 3 nodes", three, clients,
                      "PostgreSQL, 2 synchronous standbys, pgbouncer", FLASH),
                _postgres("flash sale", "PostgreSQL alone, pgbouncer", alone, clients, "flash", True),
                _postgres("flash sale", "PostgreSQL, 2 synchronous standbys, pgbouncer", replicated, clients, "flash", True),
            ]
        return interleaved(cases, bench.rounds, bench.seconds)


def _shop(row: str, subject: str, shop: Shop, clients: int, beside: str, options: dict[str, load.Option] | None = None) -> Case:
    def operate(seconds: float) -> Sample:
        wanted: dict[str, load.Option] = {"skus": shop.skus, "lines": 3, **(options or {})}
        return load.run("orders", seconds, to=shop.addresses(), token=shop.token(), clients=clients, **wanted)
    return Case(row, subject, clients, operate, shop.roles, beside, defers_s=FLUSH_S)


def _postgres(row: str, subject: str, server: Postgres, clients: int, script: str, pooled: bool = False) -> Case:
    return Case(row, subject, clients, lambda seconds: server.load(script, clients, seconds, pooled), server.roles)
