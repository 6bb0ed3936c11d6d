"""Measures purchases through the storefront's pages, and their CPU time beside that of the previous release."""

import contextlib
import time
from collections.abc import Callable, Iterator

from harness import load, processes
from harness.bench import Bench
from harness.case import Case, interleaved
from harness.figures import Figure, Named, Sample, known
from subjects.demo import Demo
from subjects.providers import Providers

ROW, CLIENTS = "shoppers", 32
CHECKOUT = "checkout page"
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
      *Checkout page* is one of these steps: each buyer's first view.
    - *Uncached product page*: random products, with the response cache and the rate limits off.

    *Previous* is the last release with its own demo. The benchmark fails above 0.4 of its CPU time for a purchase, or 0.5 for either page.
    The providers are those of [whole order](#whole-order), without a delay. They and the clients share the CPUs with the node.

    Left out: TLS, customer accounts, and what the theme's script sends while a visitor types (suggestions, and saving the checkout's fields).
    """
    with _demo(bench, "shopnode") as new, _demo(bench, load.EARLIER) as old:
        def pair(subject: str, operate: Callable[[Demo, float], Sample]) -> list[Case]:
            previous = f"{subject}, previous"
            return [Case(ROW, previous, CLIENTS, lambda seconds: operate(old, seconds), old.roles, None, "cpu_ms", False),
                    Case(ROW, subject, CLIENTS, lambda seconds: operate(new, seconds), new.roles, previous, "cpu_ms", False)]

        figures = interleaved(pair("purchase", _purchases), bench.rounds, bench.seconds)
        steps = pair("step by step", lambda demo, _: _steps(demo, max(bench.sale // 50, 2)))
        for case in steps * bench.rounds:
            case.sample(0)
        figures += [*(case.figure() for case in steps), *map(checkout_page, steps)]

        # Few clients, because a node scales only so many new images at once.
        new.sold += load.run("shoppers", 600, operation="visits", clients=2, operations=len(new.products) // 10, **new.storefront())["operations"]
        visits = Case(ROW, "one in ten buys", CLIENTS, lambda seconds: _load(new, "visits", seconds), new.roles)
        figures = interleaved([visits], bench.rounds, bench.seconds) + figures

        for demo in (old, new):
            demo.check()
            demo.environment = {**demo.environment, **UNCACHED}
            demo.run(1)
            demo.settle()
        pages = pair("uncached product page", lambda demo, seconds: _load(demo, "product", seconds))
        return figures + interleaved(pages, bench.rounds, bench.seconds / 4)


@contextlib.contextmanager
def _demo(bench: Bench, program: str) -> Iterator[Demo]:
    with bench.open(Providers, "providers", 0, 0) as providers, bench.open(Demo, program, providers, bench.skus, program=program) as demo:
        yield demo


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


def checkout_page(steps: Case) -> Figure:
    """Returns that step as a figure of its own."""
    samples: list[Sample] = [{"cpu_ms": known((sample["further"] or {})[CHECKOUT])} for sample in steps.samples]
    subject, beside = (CHECKOUT, f"{CHECKOUT}, previous") if steps.beside else (f"{CHECKOUT}, previous", None)
    return Case(ROW, subject, CLIENTS, lambda _: {}, dict, beside, "cpu_ms", False, samples).figure()
