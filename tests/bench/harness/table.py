"""Writes the table, as text or Markdown."""

from collections.abc import Iterable, Iterator, Mapping

from .figures import Figure, Result, known

HEADINGS = ["row", "subject", "clients", "per second, or as named", "p50 ms", "p95 ms", "p99 ms",
            "CPU s per 1,000, by process", "bytes written each", "memory MB", "compared", "further"]


def number(value: float | None) -> str:
    if value is None:
        return ""
    size = abs(value)
    return f"{value:,.0f}" if size >= 100 else f"{value:.1f}" if size >= 10 else f"{value:.2f}"


def _by_role(values: Mapping[str, float | None] | None) -> str:
    return ", ".join(f"{role} {number(value)}" for role, value in (values or {}).items() if value is not None)


def _rate(figure: Figure) -> str:
    low, high = figure["range"] or (None, None)
    spread = f" [{number(low)}-{number(high)}]" if figure["rounds"] > 1 and low is not None else ""
    told = number(figure.get(figure["measure"])) + spread
    return told if figure["measure"] == "per_second" else f"{figure['measure'].replace('_', ' ')}: {told}"


def rows(figures: Iterable[Figure], ratios: Mapping[str, float]) -> Iterator[list[str]]:
    for figure in figures:
        ratio = ratios.get(key(figure))
        times = [number(value) for value in (figure.get("p50_ms"), figure.get("p95_ms"), figure.get("p99_ms"))]
        written = figure.get("bytes_per_operation") or {}
        yield [figure["row"], figure["subject"], str(figure["clients"] or ""), _rate(figure), *times,
               _by_role(figure.get("cpu_s_per_1000")), number(sum(written.values())) if written else "",
               _by_role(figure.get("memory_mb")), _compared(figure, ratio), _by_role(figure.get("further"))]


def _compared(figure: Figure, ratio: float | None) -> str:
    if figure.get("limit_ms"):  # not a ratio between subjects, and less is better
        return f"p99 is {number(known(figure['p99_ms']) / figure['limit_ms'])} of {number(figure['limit_ms'])} ms"
    return f"{number(ratio)} x" if ratio is not None else ""


def key(figure: Figure) -> str:
    """Returns the name of a figure, under which its ratio is stored from run to run."""
    return f"{figure['row']} / {figure['subject']} / {figure['clients']}"


def markdown(result: Result) -> str:
    return aligned([HEADINGS, *rows(result["figures"], result["ratios"])]) + "\n\n" + _told(result)


def aligned(lines: list[list[str]]) -> str:
    """Returns a Markdown table; the first line has the headings."""
    headings, *others = lines
    return "\n".join("| " + " | ".join(line) + " |" for line in [headings, ["---"] * len(headings), *others])


def text(result: Result) -> str:
    lines = [HEADINGS, *rows(result["figures"], result["ratios"])]
    widths = [max(len(line[column]) for line in lines) for column in range(len(HEADINGS))]
    padded = ("  ".join(cell.ljust(width) for cell, width in zip(line, widths)).rstrip() for line in lines)
    return "\n".join(padded) + "\n\n" + _told(result)


def _told(result: Result) -> str:
    return origin(result) + "\n" + "".join(f"{note}\n" for note in result["notes"])


def origin(result: Result) -> str:
    """Returns the machine, the commit and the command of a run."""
    return f"{conditions(result)}; commit {result['commit']}:\n`{result['command']}`"


def conditions(result: Result) -> str:
    """Returns the machine, its background load, and the number and length of the rounds."""
    machine = result["machine"]
    return (f"{machine['processors']}, {machine['memory_gib']} GiB, {machine['system']}; {machine['fdatasync_per_second']:,} synced 4 KiB "
            f"appends/s; background load {machine['busy_cores_before']} cores before the run{_meanwhile(result)}; "
            f"{result['rounds']} x {result['seconds']:g} s")


def _meanwhile(result: Result) -> str:
    seen = (figure.get("others_cores") for figure in result["figures"])
    others = [cores for cores in seen if cores is not None]
    return f", up to {max(others):.2f} during it" if others else ""
