"""Measures what promotions, tax and shipping cost."""

import subprocess

from harness import load
from harness.bench import Bench
from harness.case import Case, interleaved
from harness.figures import Figure, Sample
from rows import cost
from subjects.shop import Shop

RELEASED, PLAIN, PRICED = "the last release", "base prices alone", "a promotion, tax and shipping"
MAX_TIMES, MAX_MICROS = 1.15, 1000


def orders(bench: Bench) -> list[Figure]:
    """Three-line orders on a node with an automatic promotion, the default tax table and flat-rate shipping, compared with a node without pricing
    rules and with the previous release without rules.

    Each round uses new nodes. The benchmark fails if a priced order takes more than 1.15 times the CPU time of either baseline, as the median
    of all pairs.
    """
    shops: dict[str, Shop] = {}

    def case(subject: str) -> Case:
        def operate(seconds: float) -> Sample:
            shop = shops[subject]
            return load.run("orders", seconds, to=shop.addresses(), token=shop.token(), skus=shop.skus, clients=64)
        return Case("priced", subject, 64, operate, lambda: shops[subject].roles(), None if subject == RELEASED else RELEASED)

    released, plain, priced, figures = case(RELEASED), case(PLAIN), case(PRICED), []
    for _ in range(bench.rounds):
        with bench.open(Shop, "released", 1, bench.skus, program=load.EARLIER) as shops[RELEASED], \
                bench.open(Shop, "plain", 1, bench.skus) as shops[PLAIN], bench.open(Shop, "priced", 1, bench.skus) as shops[PRICED]:
            _set_rules(shops[PRICED])
            figures = interleaved([released, plain, priced], 3, bench.seconds)
    times, times_plain = (priced.paired(other, _processor_time) for other in (released, plain))
    bench.notes.append(f"{'FAILED: ' if max(times, times_plain) > MAX_TIMES else ''}priced: {times:.2f} times the CPU time of the "
                       f"last release, {times_plain:.2f} times that of base prices alone, at most {MAX_TIMES}")
    return figures


def _set_rules(shop: Shop) -> None:
    shop.call("PUT", "/admin/v1/tax", {"home": "DE", "prices_include_tax": True})
    shop.call("PUT", "/admin/v1/shipping", {"methods": [{"name": "post", "zone": ["DE"], "price": {"amount": 490, "currency": "EUR"}}]})
    shop.call("PUT", "/admin/v1/promotions/ten", {"name": "ten", "kind": "order_percentage", "percent": "10"})


def _processor_time(sample: Sample) -> float:
    return sum(seconds or 0 for role, seconds in sample["cpu_s_per_1000"].items() if role != "client")


def large_cart(bench: Bench) -> list[Figure]:
    """The pricing function alone, for a 100-line cart that qualifies for 50 promotions, with shipping and tax.

    None, two thirds or all of the promotions can be combined. Each figure is the median of 501 calls, and the benchmark fails at 1 ms or more.
    """
    out = subprocess.run([load.TARGET / "examples" / "price"], capture_output=True, text=True, check=True, timeout=600).stdout
    micros = {name: float(value) for name, value in map(str.split, out.splitlines())}
    slowest = max(micros.values())
    bench.notes.append(f"{'FAILED: ' if slowest >= MAX_MICROS else ''}large cart: at most {slowest:.0f} µs; the goal is less than {MAX_MICROS}")
    return [cost.figure(f"{name} combine", value, None, row="large cart") for name, value in micros.items()]
