"""A subject under one load, measured several times in turn with the others of its row."""

import os
import statistics
import sys
import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import cast

from . import machine, processes
from .figures import Figure, Measure, Named, Roles, Sample


@dataclass
class Case:
    row: str
    subject: str
    clients: int
    #: Applies the load for the given number of seconds, and returns the generator's output.
    operate: Callable[[float], Sample]
    #: The processes of the subject, by their roles.
    roles: Callable[[], Roles] = dict
    #: The subject of the same row and number of clients with which this one is compared.
    beside: str | None = None
    #: The compared value, which also decides whether more is better.
    measure: Measure = "per_second"
    more_is_better: bool = True
    samples: list[Sample] = field(default_factory=list)
    #: How long after a load the subject may still begin work for it.
    defers_s: float = 0

    def sample(self, seconds: float, until_rest: bool = False) -> None:
        """Measures one round. With `until_rest`, CPU time and bytes include the work that follows the load. The rate never does."""
        roles = self.roles()
        before = {role: processes.usage(pids) for role, pids in roles.items()}
        client_before, busy_before, began = _of_children(), machine.busy_seconds(), time.monotonic()
        told = self.operate(seconds)
        wall, busy, client = time.monotonic() - began, machine.busy_seconds() - busy_before, _of_children() - client_before
        operations = max(told.get("operations") or 0, 1)
        # The CPU time of all other processes, which distorts a figure: kernel threads, the row's other
        # subjects, other users. Without roles, it cannot be told from the subject's own.
        own = sum(processes.usage(pids)[0] - before[role][0] for role, pids in roles.items())
        told["others_cores"] = max(0.0, busy - own - client) / wall if roles else None
        told["memory_mb"] = {role: processes.memory_mb(pids) for role, pids in roles.items()}
        if until_rest:
            _await_rest([self])
        told["cpu_s_per_1000"], told["bytes_per_operation"] = {}, {}
        for role, pids in roles.items():
            cpu, written = (now - then for now, then in zip(processes.usage(pids), before[role]))
            told["cpu_s_per_1000"][role] = cpu / operations * 1e3
            told["bytes_per_operation"][role] = written / operations
        told["cpu_s_per_1000"]["client"] = client / operations * 1e3
        self.samples.append(told)

    def paired(self, other: "Case", value: Callable[[Sample], float]) -> float:
        """Returns the median of the ratios of samples from the same turn. A machine that changes its speed distorts it least."""
        return statistics.median(value(ours) / value(theirs) for ours, theirs in zip(self.samples, other.samples))

    def figure(self) -> Figure:
        """Returns the medians of the samples."""
        medians: dict[str, object] = {}
        for name, value in self.samples[0].items():
            values = [sample.get(name) for sample in self.samples]
            medians[name] = _median_by_role(values) if isinstance(value, dict) else _median(values)
        measured = [value for sample in self.samples if (value := sample.get(self.measure)) is not None]
        return {
            "row": self.row, "subject": self.subject, "clients": self.clients, "rounds": len(self.samples),
            **cast("Figure", medians),  # a figure has what samples have, under the same names
            "measure": self.measure, "range": [min(measured), max(measured)] if measured else None,
            "beside": self.beside, "more_is_better": self.more_is_better,
        }


def _of_children() -> float:
    times = os.times()
    return times.children_user + times.children_system


def _median(values: Iterable[object]) -> float | None:
    numbers = [value for value in values if isinstance(value, (int, float))]
    return statistics.median(numbers) if numbers else None


def _median_by_role(values: Iterable[object]) -> Named:
    by_role = [value for value in values if isinstance(value, dict)]
    roles = dict.fromkeys(role for value in by_role for role in value)
    return {role: _median(value.get(role) for value in by_role) for role in roles}


def interleaved(cases: list[Case], rounds: int, seconds: float) -> list[Figure]:
    """Measures all cases `rounds` times. Each round begins with another case, so that none always follows the same one."""
    for case in cases:
        case.operate(min(seconds, 2.0) / 2)  # warms caches and connections; not counted
    _await_rest(cases)
    for turn in range(rounds):
        first = turn * len(cases) // rounds
        for case in cases[first:] + cases[:first]:
            case.sample(seconds, until_rest=True)
            told = case.samples[-1]
            print(f"  round {turn + 1}: {case.row}, {case.subject}, {case.clients} clients: "
                  f"{told.get(case.measure) or 0:,.1f} {case.measure}", file=sys.stderr, flush=True)
    return [case.figure() for case in cases]


def _await_rest(cases: list[Case]) -> None:
    """Waits until no subject catches up on an earlier load, which would take CPU time from the next one. After a minute it goes on anyway."""
    pids = {pid for case in cases for members in case.roles().values() for pid in members}
    # The quiet time then spans the last moment at which such work can begin.
    time.sleep(max(0, *(case.defers_s - processes.REST_S / 2 for case in cases)))
    try:
        processes.await_rest(list(pids), 60)
    except RuntimeError:
        print("  a subject is still busy after a minute, which distorts the next round", file=sys.stderr, flush=True)
