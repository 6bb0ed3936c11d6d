"""The ratios and limits that shopnode promises. A run that measures less reports that, and fails."""

import operator
from collections.abc import Iterator, Mapping

from .figures import Figure, known
from .table import key

ONE, THREE = "shopnode, 1 node", "shopnode, 3 nodes"
DROP = "drop / 1 node / 0"
GROWN = "growth / the last tenth / 64"
#: The least ratios, by the table's key of a figure. Figures that a run has not measured are skipped.
LEAST = {
    "whole order / 1 node, at once / 64": 0.2,
    "whole order / 3 nodes, at once / 64": 0.2,
    f"orders / {ONE} / 1": 1.0,
    f"orders / {THREE} / 1": 1.0,
    f"orders / {ONE} / 64": 2.5,
    f"orders / {THREE} / 64": 1.6,
    f"flash sale / {ONE} / 64": 4.0,
    f"flash sale / {THREE} / 64": 6.0,
    f"catalogue reads / {ONE}, one product / 64": 0.8,
    f"catalogue reads / {ONE}, all products, no cache / 64": 0.5,
    f"catalogue reads / {ONE}, all products / 64": 0.3,
    f"catalogue reads / {THREE}, all products / 64": 0.3,
    GROWN: 0.85,
    # At most 1.5 times as long as keepalived.
    f"floating address / {THREE} / 1": 1 / 1.5,
    "overload / 768 buyers, 768 guests / 0": 0.9,
    "overload / 384 buyers, 1152 guests / 0": 0.9,
    # At most twice the usual p99.
    f"sign-ins / {ONE}, 200 wrong sign-ins a second / 0": 0.5,
}
#: Bounds of single values: the key of a figure, `per second` or a name in its `further`, a relation, and the bound.
BOUNDS = [
    (DROP, "sold minus units", "exactly", 0),
    (DROP, "units left", "exactly", 0),
    (DROP, "error pages", "exactly", 0),
    (DROP, "share of the limit", "at least", 0.9),
    *((f"whole order / {nodes}, 400 ms / 64", "per second", "at least", 200) for nodes in ("1 node", "3 nodes")),
    *((f"whole order / {nodes}, 400 ms, limit / 64", "share of the limit", "at least", 0.9) for nodes in ("1 node", "3 nodes")),
    *((f"whole order / {nodes}, 400 ms, limit / 64", "% refused", "under", 2) for nodes in ("1 node", "3 nodes")),
    (GROWN, "longest ms", "at most", 250),
    (GROWN, "peak memory MB", "at most", 600),
    (GROWN, "ready s", "at most", 5),
    (GROWN, "disk bytes per order", "at most", 1_000),
    *((f"distance / shopnode, {round_trip_ms} ms, {phase} / 0", what, "exactly", 0)
      for round_trip_ms in (2, 30, 80, 150) for phase in ("steady", "importing") for what in ("elections", "failed")),
    ("distance / shopnode, 80 ms, joining 100,000 orders / 0", "share of the link", "at least", 0.5),
]
RELATIONS = {"at least": operator.ge, "at most": operator.le, "under": operator.lt, "exactly": operator.eq}
#: The disk is bounded only for shops with at least this many orders. In a smaller shop, the log and telemetry take most of it.
FULL_SIZE = 10_000_000
#: The longest time in ms without a success after the leader is killed: the median of all kills.
LONGEST_GAP_MS = {
    "fail-over / shopnode, orders, default profile / 16": 800.0,
    "fail-over / shopnode, orders, fast profile / 16": 450.0,
}
#: Rows whose p99 must be no worse than that of the peer beside them.
NO_LATER = [f"orders / {THREE} / 64"]


def missed(figures: list[Figure], ratios: Mapping[str, float]) -> Iterator[str]:
    """Yields a note for each promise that the figures of a run miss."""
    for name, least in LEAST.items():
        if name in ratios and ratios[name] < least:
            yield f"FAILED: {name}: {ratios[name]:.2f} times the baseline; the goal is at least {least:g}"
    by_key = {key(figure): figure for figure in figures}
    for name, what, relation, bound in BOUNDS:
        if name not in by_key:
            continue
        values = {"per second": by_key[name].get("per_second"), **(by_key[name]["further"] or {})}
        if what == "disk bytes per order" and known(values["orders"]) < FULL_SIZE:
            continue
        if not RELATIONS[relation](known(values[what]), bound):
            yield f"FAILED: {name}: {what} is {known(values[what]):,.2f}; the goal is {relation} {bound:,g}"
    for name, most in LONGEST_GAP_MS.items():
        if name in by_key and by_key[name]["gap_ms"] >= most:
            yield f"FAILED: {name}: nobody is served for {by_key[name]['gap_ms']:.0f} ms; the goal is less than {most:g}"
    for name in NO_LATER:
        ours = by_key.get(name)
        theirs = by_key.get(key({**ours, "subject": ours["beside"]})) if ours and ours["beside"] else None
        # pgbench may not have finished an operation in a short round.
        if ours and theirs and ours["p99_ms"] and theirs["p99_ms"] and ours["p99_ms"] > theirs["p99_ms"]:
            yield f"FAILED: {name}: p99 is {ours['p99_ms']:.1f} ms; the goal is at most the baseline's {theirs['p99_ms']:.1f} ms"
