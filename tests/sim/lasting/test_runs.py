"""The four promises hold under faults that never heal."""

from __future__ import annotations

import pytest

from tests.searches import tiered
from tests.sim.lasting.play import PLAY


pytestmark = pytest.mark.gate


@pytest.mark.parametrize("seed", [1, 2, *tiered(range(3, 41))])
def test_a_random_run_keeps_all_four_promises(seed):
    assert not PLAY.run(seed).failure
