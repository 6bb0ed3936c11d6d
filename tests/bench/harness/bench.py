"""The settings of a run: how much is measured, and in which directory."""

import contextlib
import os
import shutil
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Concatenate, ParamSpec, Protocol, TypeVar, cast

from .figures import Figure, Roles


class Subject(Protocol):
    def close(self) -> None: ...
    def roles(self) -> Roles: ...


S = TypeVar("S", bound=Subject)
P = ParamSpec("P")


@dataclass
class Bench:
    directory: Path
    rounds: int = 3
    seconds: float = 8.0
    #: Numbers of concurrent clients.
    clients: list[int] = field(default_factory=lambda: [1, 16, 64, 256])
    skus: int = 10_000
    #: The number of orders in a sale of the row `whole-order`, and of visitors in `drop`.
    sale: int = 10_000
    #: The numbers of orders in the large and the small shop of the row `growth`, and whether they have a read model.
    grown_orders: int = 10_000_000
    small_orders: int = 100_000
    read_model: bool = True
    #: The number of orders in the shop of the rows `alongside` and `read-model`.
    orders: int = 1_000_000
    #: The size of the log lines that are searched.
    log_bytes: int = 10**9
    #: The directory of the photos for the row `images`, and how many of them it uses. More would reach the rate limit.
    photos: Path | None = None
    #: Copies of the catalogues that `search-quality` would download.
    catalogues: Path | None = None
    max_photos: int = 40
    #: How often a node is killed.
    kills: int = 7
    #: How long a shop is under full load without failures; less than the 15 minutes of an access token.
    soak_seconds: float = 600.0
    #: For the row `distance`: the delays between nodes, how long each is watched, and the size of an import.
    round_trips_ms: list[int] = field(default_factory=lambda: [2, 30, 80, 150])
    steady_seconds: float = 120.0
    imported_products: int = 5_000
    #: For the row `sweep`: the size of its large shop, and a pattern that selects its requests.
    swept_products: int = 50_000
    swept_variants: int = 2_000
    matching: str = ""
    #: Notes that are printed below the table.
    notes: list[str] = field(default_factory=list)
    opened: int = 0

    @classmethod
    def quick(cls, directory: Path) -> "Bench":
        """Makes the settings for a run of a few minutes."""
        return cls(directory, seconds=2.0, clients=[1, 64], sale=5_000, grown_orders=200_000, small_orders=20_000,
                   orders=10_000, kills=3, soak_seconds=20.0, log_bytes=10**8, max_photos=20, steady_seconds=20.0, imported_products=500)

    @classmethod
    def smoke(cls, directory: Path) -> "Bench":
        """Makes the settings for a test that every row produces figures. The figures themselves mean nothing."""
        return cls(directory, rounds=1, seconds=1.0, clients=[4], skus=20, sale=50, grown_orders=500, small_orders=50,
                   orders=50, kills=1, soak_seconds=2.0, log_bytes=10**5, max_photos=2, round_trips_ms=[30], steady_seconds=2.0,
                   imported_products=20, swept_products=500, swept_variants=400)

    @contextlib.contextmanager
    def open(self, kind: Callable[Concatenate[Path, P], S], name: str, *arguments: P.args, **options: P.kwargs) -> Iterator[S]:
        """Opens a subject in a directory of its own, and removes both at the end."""
        self.opened += 1
        directory = self.directory / f"{self.opened}-{name}"
        made = cast("type[S]", kind)
        subject = made.__new__(made)
        try:
            # `__new__` and `__init__` are called separately, because a subject that fails to start has
            # processes to end, too.
            subject.__init__(directory, *arguments, **options)  # type: ignore[misc]  # unsound for subclasses; subjects have none
            yield subject
        finally:
            subject.close()
            shutil.rmtree(directory, ignore_errors=True)
            # Deleting gigabytes keeps the disk busy, and the next subject's first commits would wait for
            # that.
            os.sync()


@dataclass
class Row:
    #: Measures this row. Its docstring explains the row in tests/bench/results.md.
    run: Callable[[Bench], list[Figure]]
    #: The Debian packages that the row needs, by the program that each brings.
    packages: dict[str, str] = field(default_factory=dict)
    #: Programs that must be built besides the released binary: `providers` or `history`.
    programs: tuple[str, ...] = ()
    #: The value of its figures in the column "row", if that is not the row's name here.
    heading: str = ""
