"""The ratios that shopnode promises. A run that measures less reports that, and fails."""

from collections.abc import Iterator, Mapping

from .figures import Figure
from .table import key

ONE, THREE = "shopnode, 1 node", "shopnode, 3 nodes"
#: The least ratios, by the table's key of a figure. Figures that a run has not measured are skipped.
LEAST = {
    f"orders / {ONE} / 1": 0.5,
    f"orders / {ONE} / 64": 1.2,
    f"orders / {THREE} / 64": 1.0,
    f"flash sale / {ONE} / 64": 3.0,
    f"flash sale / {THREE} / 64": 3.0,
    "raw commits / shopnode's log, 3 nodes / 64": 2.5,
    f"catalogue reads / {ONE}, one product / 64": 0.8,
    f"catalogue reads / {ONE}, all products, no cache / 64": 0.3,
    f"catalogue reads / {ONE}, all products / 64": 0.3,
    f"catalogue reads / {THREE}, all products / 64": 0.3,
    "overload / 768 buyers, 768 guests / 0": 0.9,
    "overload / 384 buyers, 1152 guests / 0": 0.9,
    # At most twice the usual p99.
    f"sign-ins / {ONE}, 200 wrong sign-ins a second / 0": 0.5,
}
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
            yield f"FAILED: {name}: {ratios[name]:.2f} times what stands beside it, promised are {least:g}"
    by_key = {key(figure): figure for figure in figures}
    for name, most in LONGEST_GAP_MS.items():
        if name in by_key and by_key[name]["gap_ms"] >= most:
            yield f"FAILED: {name}: nobody is served for {by_key[name]['gap_ms']:.0f} ms, promised are less than {most:g}"
    for name in NO_LATER:
        ours = by_key.get(name)
        theirs = by_key.get(key({**ours, "subject": ours["beside"]})) if ours and ours["beside"] else None
        # pgbench may not have finished an operation in a short round.
        if ours and theirs and ours["p99_ms"] and theirs["p99_ms"] and ours["p99_ms"] > theirs["p99_ms"]:
            yield f"FAILED: {name}: p99 is {ours['p99_ms']:.1f} ms, that of what stands beside it {theirs['p99_ms']:.1f} ms"
