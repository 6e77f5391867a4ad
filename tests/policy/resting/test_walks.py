"""The shortcuts of planning give what the whole work gives. `python -m tests.policy.resting` is the long search."""

from __future__ import annotations

import pytest

from tests.policy.resting.comparison import Comparison, Counts
from tests.policy.resting.configuration import COUPLING, FEATURES


@pytest.mark.gate
def test_each_plan_of_a_random_walk_equals_the_whole_plan() -> None:
    counts = Counts()
    for seed in range(1, 15):
        Comparison(seed, counts).run()
    assert counts.partial["all"] > counts.plans["all"] / 5
    assert counts.reused
    assert counts.at_home
    assert len(counts.left_out) > 0.7 * len(set(FEATURES) - COUPLING), "most features have met the shortcut"
