"""A daemon that waits for something sleeps meanwhile."""

from __future__ import annotations

from tests.sim.configuration import with_attribute
from tests.sim.scenarios.steps import finish, pair, settled
from tests.sim.world import SimWorld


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
