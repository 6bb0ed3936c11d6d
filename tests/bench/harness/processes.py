"""Starts the processes of a run, ends them by their ids, and measures what they use."""

import ctypes
import os
import signal
import subprocess
import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from pathlib import Path
from typing import NotRequired, TypedDict, TypeVar

TICKS_PER_SECOND = os.sysconf("SC_CLK_TCK")
#: A process rests when it uses less than this many cores for this long. After a rush, a node is quiet for up to 0.6 s before
#: its read model resumes.
RESTING_CORES, REST_S = 0.05, 1.0
REST_STEP_S = 0.25
T = TypeVar("T")


class Server(subprocess.Popen[bytes]):
    #: The file with the process's output.
    log: Path


class Member(TypedDict):
    """A node of a cluster: its ports, and its process after the start."""

    client: int
    peer: int
    process: NotRequired[Server]


_started: list[Server] = []


def start(command: Sequence[object], log: str | Path, environment: Mapping[str, str] | None = None, user: str | None = None,
          files: Sequence[int] = ()) -> Server:
    """Starts a server, which inherits `files`. It ends with this process, however this one ends."""
    prefix = ["setpriv", "--pdeathsig", "KILL"]
    if user and os.geteuid() == 0:
        # A change of user clears the signal for the parent's death, so the inner setpriv sets it.
        prefix = ["setpriv", f"--reuid={user}", f"--regid={user}", "--init-groups", "--", *prefix]
    with open(log, "ab") as output:
        process = Server(
            [*prefix, "--", *map(str, command)],
            stdin=subprocess.DEVNULL, stdout=output, stderr=output, env=environment, cwd="/", pass_fds=files,
        )
    process.log = Path(log)
    _started.append(process)
    return process


def stop(process: Server, how: int = signal.SIGTERM, within: float = 30) -> None:
    if process.poll() is None:
        process.send_signal(how)
        try:
            process.wait(within)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()
    if process in _started:
        _started.remove(process)


def stop_all() -> None:
    for process in reversed(list(_started)):
        stop(process)


def until(what: str, probe: Callable[[], T | None], within: float = 60, process: Server | None = None, pause: float = 0.02) -> T:
    """Waits until `probe` returns a value. Fails with the end of the process's log if the process ends first."""
    deadline = time.monotonic() + within
    while True:
        found = probe()
        if found:
            return found
        ended = process is not None and process.poll() is not None
        if ended or time.monotonic() > deadline:
            tail = process.log.read_text(errors="replace")[-2000:] if process else ""
            raise RuntimeError(f"waited in vain for {what}\n{tail}")
        time.sleep(pause)


def _family(pid: int, children: Mapping[int, list[int]]) -> list[int]:
    return [pid, *(member for child in children.get(pid, ()) for member in _family(child, children))]


def families(pids: Iterable[int]) -> list[int]:
    """Returns the processes and all their descendants."""
    children: dict[int, list[int]] = {}
    for name in filter(str.isdigit, os.listdir("/proc")):
        fields = _stat(int(name))
        if fields:
            children.setdefault(int(fields[1]), []).append(int(name))
    return [member for pid in pids for member in _family(pid, children)]


def _stat(pid: int) -> list[str] | None:
    """Returns the fields of proc(5)'s `stat` from the third on. They follow the name, which may contain any character."""
    try:
        with open(f"/proc/{pid}/stat") as file:
            return file.read().rsplit(")", 1)[1].split()
    except OSError:
        return None


def _named_number(path: str, name: str) -> int:
    try:
        with open(path) as file:
            return next((int(line.split()[1]) for line in file if line.startswith(name)), 0)
    except OSError:
        return 0


def usage(pids: Iterable[int]) -> tuple[float, int]:
    """Returns CPU seconds, and bytes that reached the storage layer, for these processes and their descendants, ended ones included."""
    members = families(pids)
    ticks = sum(sum(map(int, fields[11:15])) for fields in map(_stat, members) if fields)
    written = sum(_named_number(f"/proc/{pid}/io", "write_bytes:") for pid in members)
    return ticks / TICKS_PER_SECOND, written


def await_rest(pids: Sequence[int], within: float, quiet_s: float = REST_S) -> None:
    """Waits until all these processes and their descendants have been idle for `quiet_s`."""
    steps = round(quiet_s / REST_STEP_S)
    used: list[list[float]] = []

    def is_resting() -> bool:
        used.append([usage([pid])[0] for pid in pids])
        return len(used) > steps and all(now - then < RESTING_CORES * quiet_s for now, then in zip(used[-1], used[-1 - steps]))
    if pids:
        until("the processes to be idle", is_resting, within, pause=REST_STEP_S)


def cpu_seconds(pid: int) -> float:
    """Returns the CPU time of one process, more precisely than the ticks of [`usage`]."""
    clock = ctypes.c_int()
    if error := ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock)):
        raise OSError(error, os.strerror(error))
    return time.clock_gettime(clock.value)


def forget_peak(pid: int) -> None:
    """Resets the peak of a process's memory to its current value."""
    with open(f"/proc/{pid}/clear_refs", "w") as file:
        file.write("5")


def peak_mb(pid: int) -> float:
    """Returns the most resident memory since [`forget_peak`], or since the process began (VmHWM)."""
    return _named_number(f"/proc/{pid}/status", "VmHWM:") / 1024


def memory_mb(pids: Iterable[int]) -> float:
    """Returns resident memory, with shared pages counted once (Pss)."""
    return sum(_named_number(f"/proc/{pid}/smaps_rollup", "Pss:") for pid in families(pids)) / 1024
