"""tests/bench/results.md. Each row has a section, and a run replaces the sections of the rows that it has measured.

A section has the docstring of the row's function and the row's figures. The section "sources" records the run that they come
from. Sections without a row are written by hand and keep their text, and come last.
"""

import inspect
import re
import tomllib
from collections.abc import Iterable, Mapping
from pathlib import Path

from . import table
from .bench import Row
from .figures import Result

BEGINNING = """\
# Benchmark tables

This page has the method, the figures and the goals of each benchmark. [Sources](#sources) has their commit, machine and command. For a summary
and advice on sizing, see [Benchmarks](../../docs/benchmarks.md) in the manual. `tests/bench/run --page` [updates this page](README.md).

A line that begins with `FAILED` is a goal that the run missed. Each goal is in its section's text or in [`promised.py`](harness/promised.py).

Compare figures only within one table, because a machine's speed varies by 15 to 40 percent from hour to hour. Only ratios carry over to other
machines.

- Servers, clients and baseline systems share the machine's CPUs, so throughput is limited by their combined CPU time.
- In each round, every subject is put under load in turn for a few seconds, after the others have come to rest. Work that a subject defers, such as
  that of the read model, counts towards its CPU time and bytes. Rates leave it out, unless a section says otherwise.
- A figure is the median of the rounds, with the range in brackets.
- Each client has one connection and one request in flight. Latency is measured from the first byte sent to the last byte received.
- *Compared* is the factor by which a subject outperforms its baseline. It divides their medians. A note below a table can differ from it,
  because it has the median of each round's ratio.
- *Bytes written* counts dirtied pages, so a synced append of 300 bytes counts as 4,096. *Memory* is resident; shared pages count once.
- Every response must have the expected status. Any other status aborts the run.
"""
ALL = "All tables"


def written(page: str, result: Result, rows: Mapping[str, Row]) -> str:
    """Returns the page with this run's figures in place of those of earlier runs."""
    parts = re.split(r"^## (.+)\n", page, flags=re.MULTILINE)
    sections = dict(zip(parts[1::2], parts[2::2]))
    headings = {row.heading or name: row for name, row in rows.items()}
    measured = []
    for heading, row in headings.items():
        figures = [figure for figure in result["figures"] if figure["row"] == heading]
        if figures:
            cells = [table.HEADINGS, *table.rows(figures, result["ratios"])]
            sections[heading] = section(row, cells, notes(heading, result))
            measured.append(heading)
    if measured:
        sections["sources"] = _sources(sections.get("sources", ""), list(headings), measured, result)
    order = [heading for heading in dict.fromkeys([*headings, *sections]) if heading in sections]
    return BEGINNING + "".join(f"\n## {heading}\n\n{sections[heading].strip()}\n" for heading in order)


def section(row: Row, cells: list[list[str]], noted: list[str]) -> str:
    return "\n\n".join([inspect.getdoc(row.run) or "", table.aligned(_told(cells)), "\n".join(noted)])


def _sources(before: str, headings: list[str], measured: list[str], result: Result) -> str:
    """Returns the section "sources", with a line for each run that still has figures on the page."""
    release = tomllib.loads((Path(__file__).resolve().parents[3] / "Cargo.toml").read_text())["workspace"]["package"]["version"]
    run = f"shopnode {release} at `{result['commit']}`; {table.conditions(result)}; `{result['command']}`"
    runs = [(measured, ". ".join([run, *(note for note in result["notes"] if note.startswith("Peers"))]))]
    for names, source in re.findall(r"^- \*\*(.+?):\*\* (.+)$", before, flags=re.MULTILINE):
        runs.append(([heading for heading in headings if heading not in measured and (names == ALL or heading in names.split(", "))], source))
    return "\n".join(f"- **{ALL if rows == headings else ', '.join(rows)}:** {source}" for rows, source in runs if rows)


def notes(heading: str, result: Result) -> list[str]:
    return [f"- {note}" for note in result["notes"] if note.removeprefix("FAILED: ").startswith(heading)]


def _told(cells: Iterable[list[str]]) -> list[list[str]]:
    """Returns the cells without the row's name, which is the heading, and without empty columns."""
    columns = [column for column in list(zip(*cells))[1:] if any(column[1:])]
    return [list(line) for line in zip(*columns)]
