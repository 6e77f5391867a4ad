"""`StatusTruth` objects to a status that is wrong for longer than news takes, and to no other."""

from __future__ import annotations

import pytest

from hashelld.wire.peer import Envelope
from tests.sim.checks.violation import Violation
from tests.sim.configuration import properties
from tests.sim.machines.agents import Running
from tests.sim.scenarios.steps import leave, pair, resource_of, settled
from tests.sim.together.truth import StatusTruth


pytestmark = pytest.mark.gate

LATER_MS = 10_000


def test_it_changes_nothing_in_a_run() -> None:
    watched, plain = settled(3), settled(3)
    truth = StatusTruth(watched)
    for world in (watched, plain):
        world.isolate(world.dc())
        world.run(LATER_MS)
    assert truth.looks > 20
    assert watched.timeline.trace_hash == plain.timeline.trace_hash


def test_a_death_that_no_agent_has_seen_is_no_lie() -> None:
    world = settled(3)
    dc, member = pair(world)
    world.committed(dc, properties(maintenance_mode="true"))
    world.run(1_000)
    truth = StatusTruth(world)
    world.host(member).agents.let_die(resource_of(world, member))
    world.run(LATER_MS)
    assert truth.looks > 20


def test_two_copies_are_no_lie_if_the_status_says_unsafe() -> None:
    world = settled(3, stonith=False)
    dc, member = pair(world)
    StatusTruth(world)
    world.committed(dc, properties(stonith_enabled="false", no_quorum_policy="freeze"))
    world.run(500)
    resource = resource_of(world, member)
    world.isolate(member)
    world.run(LATER_MS)
    assert len(world.active_on(resource)) == 2


def test_two_copies_without_a_warning_are_found() -> None:
    world = settled(3)
    dc, member = pair(world)
    StatusTruth(world)
    world.host(dc).agents.running[resource_of(world, member)] = Running.YES
    with pytest.raises(Violation, match="no status has said UNSAFE"):
        world.run(LATER_MS)


def test_a_node_that_is_shown_as_off_and_runs_something_is_found() -> None:
    world = settled(3)
    dc, member = pair(world)
    world.committed(dc, properties(stop_all_resources="true"))
    leave(world, member)
    world.run(1_000)
    StatusTruth(world)
    world.host(member).agents.running["alpha"] = Running.YES
    with pytest.raises(Violation, match=f"{member} is off; it runs"):
        world.run(LATER_MS)


def test_news_that_never_arrives_is_found() -> None:
    world = settled(3)
    dc, member = pair(world)
    StatusTruth(world)

    def without_pictures(envelope: Envelope) -> list[Envelope]:
        return [] if "Picture" in type(envelope.body).__name__ and envelope.receiver == member else [envelope]

    world.network.tongues[world.host(dc).name] = without_pictures
    world.committed(dc, properties(stop_all_resources="true"))
    with pytest.raises(Violation, match=f"{member} says .* Started on .* it is stopped"):
        world.run(LATER_MS)


def test_it_can_be_stopped() -> None:
    world = settled(3)
    truth = StatusTruth(world)
    truth.stop()
    looks = truth.looks
    world.run(2_000)
    assert truth.looks == looks
