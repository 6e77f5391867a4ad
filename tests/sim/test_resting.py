"""A daemon that waits for something sleeps meanwhile, and one at rest does little."""

from __future__ import annotations

import cProfile

import pytest

from hashelld.cib.edit import Put
from hashelld.core.node import Node
from tests.sim.configuration import primitive, with_attribute
from tests.sim.scenarios.steps import finish, leave, pair, settled
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate


def steps_in_a_second(world: SimWorld) -> int:
    before = world.timeline.steps
    world.run(1_000)
    return world.timeline.steps - before


def test_a_dc_sleeps_while_its_own_agent_is_slow() -> None:
    world = settled(3)
    idle, dc = steps_in_a_second(world), world.host(world.dc())
    dc.agents.slow_ms["*", "stop"] = 2_500
    world.committed(dc.name, with_attribute(world.known_cib, dc.name, "standby", "on"))
    world.run(700)
    assert steps_in_a_second(world) < 2 * idle
    assert "stop" in [process.operation for process in dc.agents.processes]
    finish(world)


def test_the_survivor_of_a_pair_sleeps_while_fencing_fails() -> None:
    world = settled(2)
    idle, (dc, member) = steps_in_a_second(world), pair(world)
    world.host(member).agents.broken |= {(dc, "reboot"), (dc, "off")}
    world.host(dc).power_cut()
    world.run(5_000)
    assert steps_in_a_second(world) < 2 * idle
    assert not world.dcs()
    finish(world)


def conclusions_in(world: SimWorld, span_ms: int) -> int:
    """How often all nodes together go through all their parts."""
    with cProfile.Profile() as profile:
        world.run(span_ms)
    return sum(entry.callcount for entry in profile.getstats() if entry.code is vars(Node)["_settle"].__code__)


def test_monitors_that_find_nothing_new_lead_to_no_conclusions() -> None:
    world = settled(3)
    before = conclusions_in(world, 6_000)
    assert 0 < before < 3 * 20, "fewer than two in a deadtime for each node"
    world.committed(world.dc(), *(Put(primitive(f"r{number}", interval="1s")) for number in range(30)))
    world.run(5_000)
    ended = []
    world.on_ended.append(lambda _node, process, _rc: ended.append(process))
    assert conclusions_in(world, 6_000) < before + 10
    assert len(ended) > 150


def test_a_daemon_that_stays_away_keeps_nobody_busy() -> None:
    world = settled(3, stonith=False)
    before = conclusions_in(world, 6_000)
    leave(world, pair(world)[1])
    world.run(5_000)
    assert conclusions_in(world, 6_000) < before
