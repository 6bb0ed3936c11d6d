"""Measures what an order costs in the state machine, beside the same writes sent to the engine directly. One thread, no log."""

import re
import subprocess
from pathlib import Path

from harness import load
from harness.bench import Bench
from harness.figures import Figure, Named

ROW = "cost"
RAW = "raw sled: the same batches"
STORE = "applied to sled: domain, overlay, digests, one batch"
DOMAIN = "the domain alone: applied to memory"
#: The most time that each may take, as a multiple of raw sled's.
BOUNDS = {STORE: 2.0, DOMAIN: 0.5}


def told(limit: float = 600, directory: Path | None = None) -> tuple[dict[str, float], dict[str, int]]:
    """Returns the program's figures: microseconds for each order by subject, and the keys and bytes that an order writes."""
    program = load.TARGET / "examples" / "cost"
    out = subprocess.run([program], capture_output=True, text=True, check=True, timeout=limit, cwd=directory).stdout
    return parse(out)


def parse(out: str) -> tuple[dict[str, float], dict[str, int]]:
    written = re.search(r"(\d+) keys written by each order \(at most (\d+)\), (\d+) bytes", out)
    if not written:
        raise RuntimeError(f"the cost program tells something else: {out[:500]}")
    micros = {name: float(value) for name, value in re.findall(r"^(\w+) +([\d.]+) us per order", out, re.MULTILINE)}
    return micros, {"keys": int(written[1]), "at most": int(written[2]), "bytes": int(written[3])}


def run(bench: Bench) -> list[Figure]:
    """The same 12,800 orders on one thread without a log: applied by the domain logic alone, applied to a store on sled, and as raw sled writes.

    The benchmark fails if an order writes more than 8 keys, the store takes more than twice as long as raw sled, or the domain logic more than
    half as long.
    """
    micros, written = told(directory=bench.directory)
    figures = [figure(RAW, micros["raw"], None, {**written}), figure(STORE, micros["store"], RAW),
               figure(DOMAIN, micros["domain"], RAW)]
    bench.notes += [verdict(each["subject"], each["cpu_s_per_1000"]["apply"] * 1e3 / micros["raw"]) for each in figures[1:]]
    if written["keys"] > written["at most"]:
        bench.notes.append(f"FAILED: cost: an order writes {written['keys']} keys, more than {written['at most']}")
    return figures


def verdict(subject: str, times: float) -> str:
    """Returns the ratio to raw sled's time, and whether it exceeds the bound."""
    failed = "FAILED: " if times > BOUNDS[subject] else ""
    return f"{failed}cost: {subject} took {times:.2f} of raw sled's time, at most {BOUNDS[subject]}"


def figure(subject: str, micros: float, beside: str | None, further: Named | None = None, row: str = ROW) -> Figure:
    return {
        "row": row, "subject": subject, "clients": 1, "rounds": 5, "measure": "per_second", "range": None,
        "per_second": 1e6 / micros, "operations": None, "more_is_better": True,
        "cpu_s_per_1000": {"apply": micros / 1e3}, "beside": beside, "further": further,
    }
