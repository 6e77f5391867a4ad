"""A cluster of the largest size elects its DCs, and rests, with few messages."""

from __future__ import annotations

import cProfile

import pytest

from hashelld.config.limits import NODES_MAX
from hashelld.core.consensus.election import Election
from hashelld.core.consensus.replication import MemberReplication
from tests.searches import tiered
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

CANDIDACIES = 8
"""If all nodes ask at once, there are more than thirty."""


@pytest.mark.parametrize("seed", tiered([1, 2]))
def test_few_of_many_nodes_stand_for_dc(seed: int) -> None:
    world = SimWorld(NODES_MAX, seed, stonith=False)
    world.boot()
    with cProfile.Profile() as profile:
        world.until(lambda: len(world.dcs()) == 1, 3_000, "a DC")
        world.run(500)
        world.host(world.dc()).power_cut()
        world.until(lambda: len(world.dcs()) == 1, 2_000, "the next DC")
    asked = sum(entry.callcount for entry in profile.getstats() if entry.code is Election.on_prevote.__code__)
    assert NODES_MAX < asked < CANDIDACIES * NODES_MAX


def test_long_timers_relieve_the_dc_of_many_nodes() -> None:
    timers = {"keepalive_ms": 500, "warntime_ms": 1_500, "deadtime_ms": 3_000}
    world = SimWorld(NODES_MAX, stonith=False, timers=timers)
    world.boot()
    world.until(lambda: len(world.dcs()) == 1, what="a DC")
    world.run(3_000)
    dc = world.dc()
    with cProfile.Profile() as profile:
        world.run(5_000)
    sent = sum(entry.callcount for entry in profile.getstats() if entry.code is MemberReplication.on_append.__code__)
    assert NODES_MAX < sent < 3 * NODES_MAX
    assert world.dc() == dc
