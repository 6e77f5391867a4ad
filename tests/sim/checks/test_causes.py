"""The simulator objects to a fencing for which the machines gave no cause."""

from __future__ import annotations

import pytest

from hashelld.core.events import AgentEnded
from hashelld.model.ids import NodeId
from tests.sim.checks.causes import AFTER_DISK_MS, HEALTHY_FOR_MS
from tests.sim.checks.violation import Violation
from tests.sim.machines.agents import Process
from tests.sim.scenarios.fencing.watchdog_steps import ENDED_MS, made, resets
from tests.sim.scenarios.steps import say, settled, shots
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate


@pytest.fixture(params=["device", "watchdog"])
def world(request: pytest.FixtureRequest) -> SimWorld:
    found = settled(3) if request.param == "device" else made()
    found.run(HEALTHY_FOR_MS + ENDED_MS)
    return found


def stop_until_fenced(world: SimWorld) -> None:
    say(world, f"resource ban alpha {world.active_on('alpha')[0]}")
    world.until(lambda: bool(shots(world) or resets(world)))


def test_a_stop_that_ran_and_failed_is_a_cause(world: SimWorld) -> None:
    world.host(world.active_on("alpha")[0]).agents.broken.add(("alpha", "stop"))
    stop_until_fenced(world)


def test_a_stop_that_has_failed_only_according_to_the_daemon_is_no_cause(world: SimWorld) -> None:
    def misreport(_machine: NodeId, process: Process, _rc: int | None) -> None:
        if process.operation == "stop" and process.report is not None:
            process.report(AgentEnded(run=process.effect.run, rc=1, duration_ms=1))
            process.report = None

    world.on_ended.append(misreport)
    with pytest.raises(Violation, match="F1"):
        stop_until_fenced(world)


def test_a_disk_that_has_long_recovered_is_no_cause() -> None:
    world = settled(3)
    fencer, victim, _ = world.names
    world.checkers.causes.on_bad_disk(victim, 1_000)
    world.run(AFTER_DISK_MS)
    world.fence_begins(fencer, victim, "reboot")
    world.run(1_000)
    with pytest.raises(Violation, match="F1"):
        world.fence_begins(fencer, victim, "reboot")
