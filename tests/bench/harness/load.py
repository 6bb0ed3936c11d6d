"""Builds and runs the load generator, `tests/bench/generator`."""

import json
import os
import subprocess
from collections.abc import Collection, Iterator, Mapping
from pathlib import Path

from .figures import Sample

ROOT = Path(__file__).resolve().parents[3]
#: The released binary is built with `dist`. `SHOPNODE_BENCH_PROFILE=release` builds faster while you try
#: something out.
PROFILE = os.environ.get("SHOPNODE_BENCH_PROFILE", "dist")
TARGET = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target")).resolve() / PROFILE
#: A switch is on when its value is True. An option whose value is None is left out.
Option = str | float | bool | None
#: With the packages that ship, the libraries have the same features in every build, and are compiled once.
CARGO = ["cargo", "build", "--profile", PROFILE, "--locked", "-p", "shopnode", "-p", "shopctl"]


def build(further: Collection[str] = ()) -> None:
    """Builds the released binary, the generator, and the programs that rows need besides."""
    command = [str(ROOT / "packaging" / "compile")] if PROFILE == "dist" else [*CARGO, "--bin", "shopnode"]
    subprocess.run(command, cwd=ROOT, check=True)
    build_tools(further)


def build_tools(further: Collection[str]) -> None:
    """As [`build`], without the released binary. `further` has names of folders in `tests/bench`."""
    others = [f"--{option}=shopnode-{name}" for name in further for option in ("package", "bin")]
    subprocess.run([*CARGO, "-p", "shopnode-tests", "--bin", "shopnode-load", *others], cwd=ROOT, check=True)


def _arguments(command: list[str], options: Mapping[str, Option]) -> list[str]:
    for name, value in options.items():
        if value is True:
            command.append(f"--{name}")
        elif value is not None and value is not False:
            command += [f"--{name}", str(value)]
    return command


def start(verb: str, seconds: float | None = None, **options: Option) -> subprocess.Popen[str]:
    """As [`run`], without waiting, so that the caller can act on the servers meanwhile."""
    names = {name.replace("_", "-"): value for name, value in options.items()}
    command = _arguments([str(TARGET / "shopnode-load"), verb], {**names, "seconds": seconds})
    return subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def finish(process: subprocess.Popen[str], within: float) -> Sample:
    try:
        out, err = process.communicate(timeout=within)
    except subprocess.TimeoutExpired:
        process.kill()
        process.communicate()
        raise
    if process.returncode:
        raise RuntimeError(f"the load generator: {err[:2000]}")
    told: Sample = json.loads(out)
    return told


def steps(**options: Option) -> Iterator[str]:
    """Takes buyers through a purchase, and yields the name of each step that all have taken. They wait meanwhile."""
    with start("steps", None, **options) as process:
        assert process.stdout and process.stderr
        for line in process.stdout:
            if step := json.loads(line).get("step"):
                yield step
                print(file=process.stdin, flush=True)
        if process.wait():
            raise RuntimeError(f"the load generator: {process.stderr.read(2000)}")


def run(verb: str, seconds: float | None = None, **options: Option) -> Sample:
    """Applies the load, and returns the generator's output."""
    return finish(start(verb, seconds, **options), within=(seconds or 1800) + 120)
