"""Compiles watchdog_promise.pml with spin and gcc, and runs one search of it."""

from __future__ import annotations

import re
import shutil
import subprocess
from enum import Enum
from pathlib import Path
from typing import Final, NamedTuple

from tests.model_checks.searches import Bounds


NEEDS: Final = ("spin", "gcc")
MODEL: Final = Path(__file__).with_name("watchdog_promise.pml")
MEMORY_MB_MAX: Final = 4_000
STEPS_MAX: Final = 1_000_000
"""The longest path of a search. A search that reaches a limit has no verdict."""


class Verdict(Enum):
    """How a search has ended."""

    SAFE = "safe in every state"
    UNSAFE = "UNSAFE: the resource runs twice, or on a node that counts as off"
    TAKEN_OVER = "the takeover happens"


class Result(NamedTuple):
    """What a search has found."""

    verdict: Verdict
    states: int


class Verifier:
    """The compiled model, in a folder of its own. `is_shortest`: search breadth first, which takes longer."""

    def __init__(self, folder: Path, *, is_shortest: bool = False) -> None:
        self._folder = folder
        self._switches: dict[str, str] = {}
        shutil.copy(MODEL, folder)
        subprocess.run(["spin", "-a", MODEL.name], cwd=folder, check=True)
        options = ["-DSAFETY", "-DNOREDUCE", f"-DMEMLIM={MEMORY_MB_MAX}", *(["-DBFS"] if is_shortest else [])]
        subprocess.run(["gcc", "-O1", "-w", *options, "-o", "pan", "pan.c"], cwd=folder, check=True)

    def search(self, bounds: Bounds, *, without: str = "", takeover: str = "") -> Result:
        """Visit all states, or stop at the first one that is unsafe or in which the takeover has happened."""
        names = (without and f"without_{without}", takeover and f"goal_{takeover}")
        self._switches = {"COMMITS": str(bounds.commits)} | {name.upper(): "1" for name in names if name}
        if not bounds.has_migration:
            self._switches["NO_MIGRATION"] = "1"
        if bounds.has_device:
            self._switches["DEVICE"] = "1"
        return result_of(self._run("-n", f"-m{STEPS_MAX}"))

    def steps(self) -> str:
        """The steps to the state at which the last search has stopped."""
        return self._run("-S").partition("pan:1:")[0]

    def _run(self, *options: str) -> str:
        command = [self._folder / "pan", *options]
        done = subprocess.run(
            command, cwd=self._folder, env=self._switches, capture_output=True, text=True, check=False
        )
        return done.stdout + done.stderr


def result_of(output: str) -> Result:
    """Read spin's report. It says "errors: 0" also of a search that has run out of memory or depth."""
    states = re.search(r"(\S+) states, stored", output)
    violated = re.search(r"assertion violated (.*)", output)
    is_complete = "errors: 0" in output and "too small" not in output and "Search not completed" not in output
    if states is None or not (violated or is_complete):
        raise RuntimeError(f"the search has no verdict:\n{output}")
    count = int(float(states[1]))
    if violated is None:
        return Result(Verdict.SAFE, count)
    return Result(Verdict.TAKEN_OVER if "chapter" in violated[1] else Verdict.UNSAFE, count)
