"""What benchmarks share: options, progress, a folder to work in, and tables."""

from __future__ import annotations

import argparse
import io
import math
import signal
import statistics
import sys
import tempfile
import time
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import contextmanager, redirect_stdout
from pathlib import Path
from typing import TypeVar

from tests.needs import missing


FAILED = math.inf
"""The figure of something that did not happen within its limit."""
_BEGAN = time.monotonic()
_T = TypeVar("_T")


def say(text: str) -> None:
    """Show progress, with the time since the benchmark began."""
    minutes, seconds = divmod(int(time.monotonic() - _BEGAN), 60)
    print(f"{minutes:2}:{seconds:02} {text}", file=sys.stderr, flush=True)


def can_run(what: str, *needs: str) -> bool:
    """Does this machine have these things? If not, say that a part is left out."""
    why = next(filter(None, map(missing, needs)), "")
    if why:
        say(f"{what} is left out: it {why}")
    return not why


@contextmanager
def workplace() -> Iterator[Path]:
    """A temporary folder. The logs that clusters print at their end are shown only after an error.

    SIGTERM unwinds as Ctrl-C does, so that no daemon or namespace stays behind.
    """
    logs, before = io.StringIO(), signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        with tempfile.TemporaryDirectory(prefix="hashell-bench-") as folder, redirect_stdout(logs):
            yield Path(folder)
    except Exception:
        print(logs.getvalue(), file=sys.stderr)
        raise
    finally:
        signal.signal(signal.SIGTERM, before)


def count_in(text: str) -> int:
    """The type of an option that counts something."""
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError(f"'{text}' is no number from 1 upwards")
    return int(text)


def some_of(choices: Collection[str]) -> Callable[[str], tuple[str, ...]]:
    """The type of an option that takes several choices, divided by commas."""

    def chosen(text: str) -> tuple[str, ...]:
        words = tuple(text.split(","))
        if not {*words} <= {*choices}:
            raise argparse.ArgumentTypeError(f"'{text}' is no list of {','.join(choices)}")
        return words

    return chosen


def timers_in(text: str) -> dict[str, str]:
    """The type of an option such as `keepalive=50ms,deadtime=250ms`."""
    pairs = [pair.partition("=") for pair in text.split(",")]
    if not all(name and span for name, _, span in pairs):
        raise argparse.ArgumentTypeError(f"'{text}' is no list of timers, such as keepalive=50ms,deadtime=250ms")
    return {name: span for name, _, span in pairs}


def in_turn(contenders: Sequence[_T], run: int) -> Sequence[_T]:
    """Every other run has the reverse order. The first may pay for cold caches and fresh memory."""
    return contenders if run % 2 else contenders[::-1]


def median_of(figures: Sequence[float]) -> float:
    """The median. One failure makes it `FAILED`, so that good runs cannot hide it."""
    return FAILED if FAILED in figures else statistics.median(figures)


def print_table(rows: Sequence[Sequence[str]]) -> None:
    """The first column is aligned to the left, the others to the right."""
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    for first, *others in rows:
        cells = (cell.rjust(width) for cell, width in zip(others, widths[1:], strict=True))
        print("  ".join((first.ljust(widths[0]), *cells)).rstrip(), flush=True)
