"""Measures what continuous backup costs, and how fast a restore replays the archive."""

import re
import subprocess
import tempfile
import time
from collections.abc import Mapping
from pathlib import Path

from harness import machine, processes
from harness.bench import Bench
from harness.case import Case, interleaved
from harness.figures import Figure
from rows.growth import CLIENTS, place
from subjects.shop import Shop, backups_in

ARCHIVING, PLAIN = "archiving to a directory", "no destination"
PLACED, REPLAYED = "placing the orders", "restoring them"
MIN_KEPT, MIN_REPLAY = 0.95, 2.0
#: Long enough for any load of this row.
WITHIN_SECONDS = 600


def archiving(bench: Bench) -> list[Figure]:
    """Three-line orders on a node that archives continuously, compared with a node that has no backup destination.

    The destination is a directory on the node's own disk, so a bucket's TLS and request signatures are left out, as are the daily backup and the
    weekly test restore. Each round uses two new nodes. The benchmark fails if the median ratio of all pairs is below 0.95. *Compared*
    divides the two medians instead, and so suffers more from changes in the machine's speed.
    """
    shops: dict[str, Shop] = {}

    def case(subject: str) -> Case:
        return Case("archiving", subject, CLIENTS, lambda seconds: place(shops[subject], 10**9, seconds), lambda: shops[subject].roles(),
                    PLAIN if subject == ARCHIVING else None)

    cases, figures = [case(PLAIN), case(ARCHIVING)], []
    for _ in range(bench.rounds):
        with tempfile.TemporaryDirectory(dir=bench.directory) as name, \
                bench.open(Shop, "archiving", 1, bench.skus, backups_in(Path(name))) as shops[ARCHIVING], \
                bench.open(Shop, "plain", 1, bench.skus) as shops[PLAIN]:
            _await_archive(shops[ARCHIVING])
            figures = interleaved(cases, 4, bench.seconds)
    _note(bench, cases[1], cases[0], MIN_KEPT)
    return figures


def replay(bench: Bench) -> list[Figure]:
    """Orders a second that `shopnode restore` replays from a directory, compared with the rate at which a node took them.

    A new node takes 100,000 orders as fast as it can. The restore's time is that of the whole command: it also derives the key, reads the first
    backup and replays the creation of 10,000 products, which together take over a second. The read model, which the restored node rebuilds while
    it sells, is left out. The benchmark fails if the median ratio is below 2.
    """
    placed, replayed = (Case("replay", subject, CLIENTS, lambda _: {}, beside=beside) for subject, beside in ((PLACED, None), (REPLAYED, PLACED)))
    for _ in range(bench.rounds):
        with tempfile.TemporaryDirectory(dir=bench.directory) as name:
            environment = backups_in(Path(name))
            with bench.open(Shop, "replay", 1, bench.skus, environment) as shop:
                _await_archive(shop)
                placed.samples.append(place(shop, 10 * bench.skus, WITHIN_SECONDS))
                index = _await_archive(shop)
            seconds = _restore(shop.program, environment, Path(name) / "restored", index)
            replayed.samples.append({"seconds": seconds, "per_second": placed.samples[-1]["operations"] / seconds})
    _note(bench, replayed, placed, MIN_REPLAY)
    return [placed.figure(), replayed.figure()]


def _await_archive(shop: Shop) -> int:
    """Waits until the first test restore is over and the archive has all that the node has applied. Returns that index."""
    index = int(shop.metric(1, "shopnode_raft_applied_index"))
    # Entries that change nothing are archived with the next command.
    shop.call("POST", "/admin/v1/categories", {"slug": f"mark-{index}", "title": "Mark"})

    def is_complete() -> bool:
        archive = shop.call("GET", "/admin/v1/cluster/findings").get("archive")
        return archive is not None and archive["proven_at"] is not None and archive["archived_index"] >= index
    processes.until("the archive to be complete", is_complete, WITHIN_SECONDS, pause=0.2)
    return index


def _restore(program: Path, environment: Mapping[str, str], data: Path, index: int) -> float:
    """Restores the end of the archive, which must include `index`. Returns how many seconds that took."""
    http, cluster = machine.free_ports(2)
    began = time.monotonic()
    ran = subprocess.run(
        [program, "restore", "--from", environment["SHOPNODE_BACKUP__DIRECTORY"], "--passphrase-file", environment["SHOPNODE_BACKUP__PASSPHRASE_FILE"],
         "--data", data, "--http", f"127.0.0.1:{http}", "--cluster", f"127.0.0.1:{cluster}"],
        capture_output=True, text=True, check=False, timeout=WITHIN_SECONDS)
    seconds, verified = time.monotonic() - began, re.search(r"matched the cluster's at index (\d+)", ran.stderr)
    if ran.returncode or not verified or int(verified[1]) < index:
        raise RuntimeError(f"shopnode restore did not reach index {index}: {ran.stderr}")
    return seconds


def _note(bench: Bench, ours: Case, other: Case, least: float) -> None:
    times = ours.paired(other, lambda sample: sample["per_second"])
    bench.notes.append(f"{'FAILED: ' if times < least else ''}{ours.row}: {times:.3f} times the orders in {len(ours.samples)} pairs, at least {least:g}")
