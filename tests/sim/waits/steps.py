"""Steps of scenarios in which the DC waits."""

from __future__ import annotations

from hashelld.model.ids import Millis
from tests.sim.scenarios.steps import status_of
from tests.sim.world import SimWorld


def notices(world: SimWorld, node: str) -> str:
    """The notices in the status of a node, one in each line."""
    return "\n".join(status_of(world, node).notices)


def await_notice(world: SimWorld, text: str, within_ms: Millis = 30_000) -> None:
    """Wait until the DC has a notice with this text."""
    end_ms = world.timeline.now + within_ms
    while text not in (told := notices(world, world.dc())):
        assert world.timeline.now < end_ms, f"no notice says '{text}': {told}"
        world.run(1_000)


def restart_with_other_timings(world: SimWorld, name: str) -> None:
    """Kill a daemon, whose resources run on. The next one reads other timings."""
    world.rewrite(name, world.founding, timings="other")
    world.host(name).crash_daemon(200)
