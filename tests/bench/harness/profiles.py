"""Checks the profiles that instrumented processes write."""

from collections.abc import Iterable
from pathlib import Path


def missing(directory: Path, pids: Iterable[int]) -> list[str]:
    """Returns the profiles that were not written, by these processes or any others.

    A process creates its file when it starts, and fills it when it exits. So one that was killed leaves an empty file.
    """
    files = {*directory.glob("*.profraw"), *(directory / f"{pid}.profraw" for pid in pids)}
    return sorted(file.name for file in files if not file.exists() or not file.stat().st_size)
