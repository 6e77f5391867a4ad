"""Which tests the short run has: `pytest --short`, and so the test command of the README.

It should end within minutes, touch every part, and be the same on every machine.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator
from typing import Final

import pytest


LEFT_OUT: Final = frozenset({"slow", "seeds", "hypothesis", "needs"})
"""The markers of tests that wait in real time, search at random, or use what may not be installed."""
SIMULATED: Final = ("tests/sim/", "tests/e2e/liverun/test_dry.py")
"""Each case of these tests runs a whole cluster, which takes a hundred times as long as most other tests."""
SIMULATED_MAX: Final = 3
"""Of each of those files, the short run takes so many tests from the top, and of each test the first case."""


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
