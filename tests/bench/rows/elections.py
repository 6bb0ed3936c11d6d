"""Checks that minutes of full load cause no election."""

import re
from collections.abc import Callable, Iterator

from harness import load
from harness.bench import Bench
from harness.case import Case
from harness.figures import Figure, Sample
from subjects.shop import Shop

CLIENTS = 64
#: Log lines about a change of leadership.
TOLD = re.compile(r"the lead|leadership|as leader|stepped aside|step aside|another leader|is leader|elect", re.IGNORECASE)
MAX_LINES = 20


def run(bench: Bench) -> list[Figure]:
    """Elections while 64 clients place orders on three nodes and no node is killed. Any election fails the benchmark.

    Voluntary leadership transfers, such as before compaction, do not count.
    """
    figures: list[Figure] = []
    for profile in ("lan", "fast"):
        with bench.open(Shop, f"shop-{profile}", 3, bench.skus, {"SHOPNODE_RAFT__PROFILE": profile}) as shop:
            case = Case("elections", f"shopnode, 3 nodes, profile {profile}, {bench.soak_seconds:g} s of orders", CLIENTS,
                        _operate(shop), shop.roles, measure="elections", more_is_better=False)
            case.sample(bench.soak_seconds)
            figures.append({**case.figure(), "further": {"handed over": case.samples[0]["handed_over"]}})
            bench.notes += excess(figures[-1])
            if figures[-1]["elections"] or figures[-1]["handed_over"]:
                bench.notes += _logged(shop)
    return figures


def excess(figure: Figure) -> Iterator[str]:
    if figure["elections"]:
        yield (f"FAILED: elections: {figure['subject']}: {figure['elections']:g} that nobody wanted, "
               f"beside {figure['handed_over']:g} leads that were handed over")


def _operate(shop: Shop) -> Callable[[float], Sample]:
    def operate(seconds: float) -> Sample:
        term, handed_over = _moves(shop)
        told = load.run("orders", seconds, to=shop.addresses(), token=shop.token(), clients=CLIENTS, skus=shop.skus)
        term_after, handed_over_after = _moves(shop)
        handed_over = handed_over_after - handed_over
        return {**told, "elections": term_after - term - handed_over, "handed_over": handed_over}
    return operate


def _moves(shop: Shop) -> tuple[int, float]:
    """Returns the term, and how much of its growth comes from leaders that handed the lead over, for example before a compaction."""
    given = sum(shop.metric(number, "shopnode_raft_leader_transfers_total") for number in shop.nodes)
    return shop.view()["term"], given


def _logged(shop: Shop) -> Iterator[str]:
    for node in shop.nodes.values():
        with open(node["process"].log, errors="replace") as log:
            lines = [line.strip() for line in log if TOLD.search(line)]
        yield from (f"elections: node {node['http']}: {line[:300]}" for line in lines[-MAX_LINES:])
