"""A copy of a simulated cluster goes on exactly as the original does, and neither affects the other."""

from __future__ import annotations

import pytest

from tests.sim.faults.guards import Guard, without
from tests.sim.faults.nemesis import Nemesis
from tests.sim.machines.clients import Workload
from tests.sim.modes import Mode
from tests.sim.runs import configure, make_world
from tests.sim.snapshots import Snapshot, built_once
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate


def future_of(world: SimWorld) -> tuple[object, ...]:
    world.run(6_000)
    return world.timeline.trace_hash, world.timeline.steps, world.known_cib, world.checkers.starts


@pytest.mark.release
@pytest.mark.parametrize("mode", Mode)
def test_copies_have_the_future_of_the_original_under_faults(mode: Mode) -> None:
    world = make_world(3, 3, mode)
    world.boot()
    configure(world)
    Workload(world, every_ms=500)
    Nemesis(world)
    world.run(2_000)
    snapshot = Snapshot(world)
    assert future_of(snapshot.copy()) == future_of(world) == future_of(snapshot.copy())


def test_each_caller_gets_its_own_copy_and_a_removed_guard_needs_a_new_cluster() -> None:
    builds = []

    @built_once
    def names(first: str) -> list[str]:
        builds.append(first)
        return [first]

    for _ in range(4):
        assert names("n1").pop() == "n1"
    assert names("n2") == ["n2"]
    with without(Guard.OWN_CLUSTER):
        names("n1")
    assert builds == ["n1", "n2", "n1"]
