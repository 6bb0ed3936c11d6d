"""Compares ratios between the subjects of a run, which change less from hour to hour than absolute times."""

from .figures import Figure
from .table import key


def ratios(figures: list[Figure]) -> dict[str, float]:
    """Returns how many times better each figure is than the one beside it; above 1 is better."""
    by_key = {key(figure): figure for figure in figures}
    found = {}
    for figure in figures:
        beside = figure.get("beside")
        if not beside:
            continue
        other = by_key.get(key({**figure, "subject": beside}))
        ours = figure.get(figure["measure"])
        theirs = other.get(other["measure"]) if other else None
        if ours and theirs:
            found[key(figure)] = ours / theirs if figure["more_is_better"] else theirs / ours
    return found
