"""Which tests the short run has (`pytest --short`), and how the full run is divided (`pytest --part`).

The short run is the test command of the README. It should end within minutes, touch every part of the product, and be
the same on every machine.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator
from enum import StrEnum
from typing import Final

import pytest


LEFT_OUT: Final = frozenset({"slow", "seeds", "hypothesis", "needs"})
"""The markers of tests that wait in real time, search at random, or use what may not be installed."""
SIMULATED: Final = ("tests/sim/", "tests/e2e/liverun/test_dry.py")
"""Each case of these tests runs a whole cluster, which takes a hundred times as long as most other tests."""
SIMULATED_MAX: Final = 3
"""Of each of those files, the short run takes so many tests from the top, and of each test the first case."""
VIRTUAL: Final = (*SIMULATED, "tests/properties/")
"""These tests only compute."""
WITH_TIME_LIMITS: Final = ("tests/sim/test_waiting.py",)
"""Except these: the shell counts the time of `--wait` in real seconds."""
LONGEST: Final = ("tests/install/", "tests/pacemaker/", "tests/compare/")
"""The slow tests that start first, so that the run does not end with one worker busy and the other idle."""


class Part(StrEnum):
    """A part of the full run. Slow tests mostly wait, so those in virtual time run beside them, at a low priority."""

    QUICK = "quick"
    SLOW = "slow"
    VIRTUAL = "virtual"


def part_of(item: pytest.Item) -> Part:
    """Each test is in exactly one part."""
    if item.get_closest_marker("slow"):
        return Part.SLOW
    only_computes = item.nodeid.startswith(VIRTUAL) and not item.nodeid.startswith(WITH_TIME_LIMITS)
    return Part.VIRTUAL if only_computes or item.get_closest_marker("seeds") else Part.QUICK


def group_of(item: pytest.Item) -> str:
    """Slow tests of one group share clusters or systems, so one worker runs them all: a file, or all installations."""
    return "install" if item.nodeid.startswith("tests/install/") else item.nodeid.partition("::")[0]


def rank_of(item: pytest.Item) -> tuple[bool, bool]:
    """The order of the tests: slow ones last, and among them the longest first."""
    is_slow = part_of(item) is Part.SLOW
    return is_slow, is_slow and not item.nodeid.startswith(LONGEST)


def short_run(items: Iterable[pytest.Item]) -> Iterator[pytest.Item]:
    """The tests of the short run. The marker `short` adds one that would be left out."""
    taken: defaultdict[str, set[str]] = defaultdict(set)
    for item in items:
        markers = {marker.name for marker in item.iter_markers()}
        file, _, function = item.nodeid.partition("[")[0].partition("::")
        is_surplus = file.startswith(SIMULATED) and (function in taken[file] or len(taken[file]) >= SIMULATED_MAX)
        if "short" in markers or not (markers & LEFT_OUT or is_surplus):
            taken[file].add(function)
            yield item
