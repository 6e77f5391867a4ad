"""Which tests the short run has: `pytest --short`, and so the test command of the README.

It should end within minutes, touch every part, and be the same on every machine.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final

import pytest


LEFT_OUT: Final = frozenset({"slow", "seeds", "hypothesis", "needs"})
"""The markers of tests that wait in real time, search at random, or use what may not be installed."""
SIMULATED: Final = ("tests/sim/", "tests/e2e/liverun/test_dry.py")
"""Each case of these tests runs a whole cluster, so the short run takes only the first case of each."""


def short_run(items: Iterable[pytest.Item]) -> Iterator[pytest.Item]:
    """The tests of the short run. The marker `short` adds one that would be left out."""
    simulated: set[str] = set()
    for item in items:
        markers = {marker.name for marker in item.iter_markers()}
        function = item.nodeid.partition("[")[0]
        if "short" in markers or not (markers & LEFT_OUT or function in simulated):
            yield item
            if function.startswith(SIMULATED):
                simulated.add(function)
