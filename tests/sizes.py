"""Which tests the short run has (`pytest --short`), and how the full run is divided (`pytest --part`).

The short run is the test command of the README. It is for a newcomer: it should end soon, touch every part of the
product, and be the same on every machine.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator
from enum import StrEnum
from typing import Final

import pytest


LEFT_OUT: Final = frozenset({"slow", "seeds", "hypothesis", "needs"})
"""The markers of tests that wait in real time, search at random, or use what may not be installed."""
FROM_A_FILE: Final = 3
"""The short run takes so many tests from the top of each file, and of each test the first case."""
SIMULATED: Final = ("tests/sim/", "tests/e2e/liverun/test_dry.py")
"""Each case of these tests runs a whole cluster, so the short run takes only one of each folder."""
VIRTUAL: Final = (*SIMULATED, "tests/properties/")
"""These tests only compute."""
WITH_TIME_LIMITS: Final = ("tests/sim/test_waiting.py",)
"""Except these: the shell counts the time of `--wait` in real seconds."""
INSTALLATIONS: Final = ("tests/install/test_guide.py", "tests/install/test_packages.py", "tests/machines/test_lab.py")
"""They share the systems that are built for them."""
LONGEST: Final = (
    *("tests/install/", "tests/e2e/leaks/", "tests/e2e/logins/", "tests/e2e/released/", "tests/e2e/arbiters/"),
    *("tests/pacemaker/", "tests/vrrp/", "tests/compare/", "tests/e2e/sbd/", "tests/e2e/rolling/", "tests/stacks/"),
    *("tests/procedures/", "tests/machines/", "tests/databases/", "tests/e2e/test_faultrun.py", "tests/e2e/"),
    "tests/web/browser/",
)
"""The slow tests that start first, in this order, so that the run does not end with one worker busy."""


class Part(StrEnum):
    """A part of the full run; `tests/check/parts.py` runs them side by side."""

    QUICK = "quick"
    SLOW = "slow"
    """They mostly wait, and bear a busy machine."""
    TIMED = "timed"
    """Slow tests that need a calm machine."""
    VIRTUAL = "virtual"
    """They only compute, and bear any delay."""

    @property
    def is_in_real_time(self) -> bool:
        return self in (Part.SLOW, Part.TIMED)


def part_of(item: pytest.Item) -> Part:
    """Each test is in exactly one part."""
    if item.get_closest_marker("slow"):
        return Part.TIMED if item.get_closest_marker("timed") else Part.SLOW
    only_computes = item.nodeid.startswith(VIRTUAL) and not item.nodeid.startswith(WITH_TIME_LIMITS)
    return Part.VIRTUAL if only_computes or item.get_closest_marker("seeds") else Part.QUICK


def files_of_parts(items: Iterable[pytest.Item]) -> dict[Part, Counter[str]]:
    """For each part that has tests, how many it has in each file."""
    found: defaultdict[Part, Counter[str]] = defaultdict(Counter)
    for item in items:
        found[part_of(item)][item.nodeid.partition("::")[0]] += 1
    return found


def group_of(item: pytest.Item) -> str:
    """One worker runs the slow tests of a group, in order. A test that shares no cluster is in no group."""
    file = item.nodeid.partition("::")[0]
    if file in INSTALLATIONS:
        return "installations"
    fixtures = item._fixtureinfo.name2fixturedefs.values() if isinstance(item, pytest.Function) else ()
    return file if any(made[-1].scope in ("class", "module", "package") for made in fixtures) else ""


def rank_of(item: pytest.Item) -> int:
    """The order of the tests: slow ones last, and among them the longest first."""
    if not part_of(item).is_in_real_time:
        return -1
    return next((at for at, start in enumerate(LONGEST) if item.nodeid.startswith(start)), len(LONGEST))


def short_run(items: Iterable[pytest.Item]) -> Iterator[pytest.Item]:
    """The tests of the short run. The marker `short` adds one that would be left out."""
    taken: defaultdict[str, set[str]] = defaultdict(set)
    for item in items:
        markers = {marker.name for marker in item.iter_markers()}
        function = item.nodeid.partition("[")[0]
        file = function.partition("::")[0]
        place, most = (file.rpartition("/")[0], 1) if file.startswith(SIMULATED) else (file, FROM_A_FILE)
        if "short" in markers:
            yield item
        elif not markers & LEFT_OUT and function not in taken[place] and len(taken[place]) < most:
            taken[place].add(function)
            yield item
