"""Runs the parts of all tests side by side, so that the processors work while real daemons wait."""

from __future__ import annotations

import os
import sys
import time
from collections.abc import Mapping
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from subprocess import Popen
from typing import Final

import msgspec

from tests.check.programs import ROOT, in_background, run, say
from tests.check.report import Ended
from tests.sizes import Part


REPORTS: Final = ROOT / "build" / "tests"
"""The output of the last run, and the result and the duration of each test."""
PROCESSORS: Final = min(len(os.sched_getaffinity(0)), 4)
WORKERS: Final = {Part.SLOW: PROCESSORS + 1, Part.TIMED: 2, Part.QUICK: 1, Part.VIRTUAL: PROCESSORS}
"""So many tests of a part run at once. A slow test uses a third to a half of a processor.

More slow tests at once would cost more in all: each takes longer, and its daemons work for as long as it lasts.
"""
LISTING: Final = ROOT / "build" / "parts.json"
Files = Mapping[str, int]
"""The files of a part, each with the number of its tests."""


def listed() -> dict[Part, Files]:
    """What `pytest --list-parts` has found. A worker then loads only the files of its part."""
    return msgspec.json.decode(LISTING.read_bytes(), type=dict[Part, Files]) if LISTING.exists() else {}


def run_parts(paths: Mapping[Part, Files], options: tuple[str, ...]) -> list[Ended]:
    """The slow tests and then the timed ones, with their output. Beside them the others, whose output follows."""
    REPORTS.mkdir(parents=True, exist_ok=True)
    for old in REPORTS.iterdir():
        old.unlink()
    in_front = [part for part in (Part.SLOW, Part.TIMED) if part in paths] or [*paths][:1]
    beside: dict[Part, Future[Ended]] = {}
    ended = []
    with ThreadPoolExecutor() as pool, ExitStack() as programs:
        for part in (part for part in paths if part not in in_front):
            say(f"{part} tests, beside the others; their output goes to {_output_of(part).relative_to(ROOT)}")
            arguments = _arguments(part, paths[part], options, workers=WORKERS[part])
            started = in_background(arguments, _output_of(part), is_nice=part is Part.VIRTUAL)
            beside[part] = pool.submit(_awaited, part, programs.enter_context(started), paths[part])
        for part in in_front:
            if part is Part.TIMED and Part.QUICK in beside:  # Only what has a low priority may run beside them.
                beside[Part.QUICK].result()
            say(f"{part} tests")
            began, workers = time.monotonic(), max(WORKERS[part], min(PROCESSORS, 2))
            code = run(_arguments(part, paths[part], options, workers=workers), is_shown=True).returncode
            ended.append(_ended(part, code, began, paths[part]))
        for part, future in beside.items():
            say(f"{part} tests: {'their output' if future.done() else 'waiting for the rest; their output follows'}")
            ended.append(future.result())
            sys.stdout.write(_output_of(part).read_text(errors="replace"))
    return ended


def _arguments(part: Part, paths: Files, options: tuple[str, ...], *, workers: int) -> tuple[str, ...]:
    sharing = ("--dist", "loadgroup", "--no-loadscope-reorder") if part.is_in_real_time else ("--dist", "worksteal")
    return ("pytest", "-n", str(workers), *sharing, "--part", part, f"--junitxml={_report_of(part)}", *options, *paths)


def _awaited(part: Part, process: Popen[bytes], paths: Files) -> Ended:
    began = time.monotonic()
    return _ended(part, process.wait(), began, paths)


def _ended(part: Part, code: int, began: float, paths: Files) -> Ended:
    took_s, tests = time.monotonic() - began, sum(paths.values())
    return Ended(part=part, code=code, tests=tests, took_s=took_s, report=_report_of(part))


def _report_of(part: Part) -> Path:
    return REPORTS / f"{part}.xml"


def _output_of(part: Part) -> Path:
    return REPORTS / f"{part}.txt"
