"""Measures purchases through the storefront's pages, and their CPU time."""

import time
from collections.abc import Callable

from harness import load, processes
from harness.bench import Bench
from harness.case import Case, interleaved
from harness.figures import Figure, Named, Sample
from subjects.demo import Demo
from subjects.providers import Providers

ROW, CLIENTS = "shoppers", 32
#: The readers of product pages keep their addresses, so they would reach the rate limit.
UNCACHED = {"SHOPNODE_CACHE__MEMORY_MB": "0", "SHOPNODE_RATE_LIMIT__ENABLED": "false"}


def run(bench: Bench) -> list[Figure]:
    """Purchases through the pages of the demo shop, on one node with the default configuration, including invoices and the read model.

    A buyer opens a product, adds it, sees the cart and the checkout, enters an address, orders, pays on the card processor's page, and returns to the
    order. Each visitor has a new connection, an address of their own and an empty cache, accepts compression, and never pauses. The clock runs until
    the webhooks have arrived, the emails are sent and the read model has caught up. CPU time counts until the node is idle again.
    The run fails unless each purchase has exactly one charge, and one email with a PDF.

    - *One in ten buys*: purchases a second, where each comes with ten visits. A visit has the home page, a collection, a filter, a search and two
      products, with styles, fonts, scripts and the first eight images of each page. A warm-up has asked for most images before.
    - *Purchase*: buyers alone, who load only the pages.
    - *Step by step*: a group of buyers takes one step at a time, and the node becomes idle in between. *Further* has each step's CPU time in ms.
    - *Uncached product page*: random products, with the response cache and the rate limits off.

    The providers are those of [whole order](#whole-order), without a delay. They and the clients share the CPUs with the node.

    Left out: TLS, customer accounts, and what the theme's script sends while a visitor types (suggestions, and saving the checkout's fields).
    """
    with bench.open(Providers, "providers", 0, 0) as providers, bench.open(Demo, "demo", providers, bench.skus) as demo:
        def by_cpu_time(subject: str, operate: Callable[[float], Sample]) -> Case:
            return Case(ROW, subject, CLIENTS, operate, demo.roles, None, "cpu_ms", False)

        figures = interleaved([by_cpu_time("purchase", lambda seconds: _purchases(demo, seconds))], bench.rounds, bench.seconds)
        steps = by_cpu_time("step by step", lambda _: _steps(demo, max(bench.sale // 50, 2)))
        for _ in range(bench.rounds):
            steps.sample(0)
        figures.append(steps.figure())

        # Few clients, because a node scales only a few new images at once.
        demo.sold += load.run("shoppers", 600, operation="visits", clients=2, operations=len(demo.products) // 10, **demo.storefront())["operations"]
        visits = Case(ROW, "one in ten buys", CLIENTS, lambda seconds: _load(demo, "visits", seconds), demo.roles)
        figures = interleaved([visits], bench.rounds, bench.seconds) + figures

        demo.check()
        demo.environment = {**demo.environment, **UNCACHED}
        demo.run(1)
        demo.settle()
        pages = by_cpu_time("uncached product page", lambda seconds: _load(demo, "product", seconds))
        return figures + interleaved([pages], bench.rounds, bench.seconds / 4)


def _load(demo: Demo, operation: str, seconds: float) -> Sample:
    before_ms, began = demo.cpu_ms(), time.monotonic()
    sample = load.run("shoppers", seconds, operation=operation, clients=CLIENTS, **demo.storefront())
    count = sample["operations"]
    if operation != "product":
        demo.sold += count
        demo.drain()
    took = time.monotonic() - began
    demo.rest()
    return {**sample, "seconds": took, "per_second": count / took, "cpu_ms": (demo.cpu_ms() - before_ms) / count}


def _purchases(demo: Demo, seconds: float) -> Sample:
    sample = _load(demo, "purchase", seconds)
    return {**sample, "further": {"purchases a second": sample["per_second"]}}


def _steps(demo: Demo, buyers: int) -> Sample:
    account: Named = {}
    first_ms = before_ms = demo.cpu_ms()
    for step in load.steps(buyers=buyers, clients=CLIENTS, **demo.storefront()):
        if "email" in step:
            demo.sold += buyers
            demo.drain()
        # An idle node uses CPU time too, so only the step that collects the deferred work waits long.
        demo.rest(processes.REST_S if "email" in step else processes.REST_STEP_S)
        now_ms = demo.cpu_ms()
        account[step], before_ms = (now_ms - before_ms) / buyers, now_ms
    return {"operations": buyers, "cpu_ms": (before_ms - first_ms) / buyers, "further": account}
