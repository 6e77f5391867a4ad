"""A device that a node has survived stays distrusted, until it is corrected, seen to work, or acknowledged."""

from __future__ import annotations

import pytest

from hashell.run import run_line
from hashell.session.session import Session
from hashelld.model.ids import NodeId
from hashelld.wire.client import FenceNode
from tests.sim.checks.witness import SimClient
from tests.sim.options.trial import WATCHDOG, Trial, web
from tests.sim.scenarios.fencing.watchdog_steps import ENDED_MS
from tests.sim.scenarios.quorum.steps import power_off, power_on
from tests.sim.scenarios.steps import (
    confirm_off,
    confirmations,
    finish,
    pair,
    say,
    settled,
    shots,
    stand_alone,
    status_of,
)
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate


def survive(world: SimWorld) -> tuple[str, str]:
    """A node survives its fencing, and its daemon is started again. Returns the DC and that node."""
    dc, target = pair(world)
    world.devices_lie = True
    world.answer(dc, FenceNode(node=NodeId(target)))
    world.until(lambda: world.host(target).daemon is None, 20_000, "it has left")
    finish(world)
    return dc, target


def distrusting(world: SimWorld) -> list[str]:
    return [name for name in world.names if any("distrusted" in one for one in status_of(world, name).quorum.unsafe)]


def is_ready(world: SimWorld) -> bool:
    return run_line(Session(SimClient(world, NodeId(world.dc()))), "cluster readiness").exit_code == 0


def fence(world: SimWorld, target: str) -> None:
    daemon = world.host(target).daemon
    world.answer(world.dc(), FenceNode(node=NodeId(target)))
    world.until(lambda: world.host(target).daemon not in (None, daemon), 30_000, "it has booted")
    finish(world)
    world.run(8_000)


@pytest.mark.parametrize("nodes", [2, 3])
@pytest.mark.parametrize("restarted", ["the survivor", "the DC", "all"])
def test_the_distrust_outlasts_restarts(nodes: int, restarted: str) -> None:
    """In a pair, each node would claim with the device that they share."""
    world = settled(nodes)
    dc, target = survive(world)
    if restarted == "the DC":
        world.host(dc).crash_daemon(restart_after_ms=1_500)
    elif restarted == "all":
        power_off(world, *world.names)
        power_on(world, *world.names)
    world.run(2_000)
    finish(world)
    assert (distrusting(world), is_ready(world)) == (list(world.names), False)
    began, active = world.timeline.now, world.host(target).agents.active()
    world.isolate(target)
    world.run(15_000)
    assert shots(world, began) == []
    assert all(world.active_on(name) in ([], [target]) for name in active)


@pytest.mark.parametrize("nodes", [2, 3])
def test_a_device_is_distrusted_when_a_node_that_counted_as_off_is_heard_again(nodes: int) -> None:
    world = settled(nodes)
    _, target = pair(world)
    say(world, f"node standby {target}")
    world.run(3_000)
    world.devices_lie = True
    world.host(target).agents.slow_ms[world.dc(), "reboot"] = 15_000  # Its own claim does not end.
    world.checkers.excused.add(NodeId(target))
    world.isolate(target)
    world.run(6_000)
    world.heal()
    world.run(3_000)
    finish(world)
    assert distrusting(world) == list(world.names)


def test_a_node_whose_only_device_is_distrusted_is_fenced_by_its_watchdog() -> None:
    trial = Trial(f"{web()}property stonith-watchdog-timeout=-1", 3, WATCHDOG)
    world = trial.world
    dc, target = survive(world)
    assert (distrusting(world), is_ready(world)) == (list(world.names), True)
    began = world.timeline.now
    world.isolate(target)
    world.run(ENDED_MS + 5_000)
    assert (shots(world, began), [one.by for one in confirmations(world, dc)]) == ([], ["watchdog"])
    assert trial.places("web") not in ("", target)


def test_only_a_change_of_what_is_switched_corrects_a_device() -> None:
    world = settled(3)
    dc, target = survive(world)
    for line, is_corrected in (
        ("resource param fencing set pcmk_delay_base 1s --force", False),
        ("resource param fencing set password other --force", False),
        (f"resource param fencing set pcmk_host_map {dc}:7 --force", False),
        ("resource cleanup fencing", False),
        ("acknowledge", False),
        (f"resource param fencing set pcmk_host_map {target}:7 --force", True),
        ("resource param fencing delete pcmk_host_map --force", False),
        ("resource param fencing set ip other --force", True),
    ):
        say(world, line)
        world.run(1_000)
        assert (not distrusting(world)) is is_corrected, line
    assert is_ready(world)


@pytest.mark.parametrize("nodes", [2, 3])
@pytest.mark.parametrize("call_ms", [0, 1_500])
def test_a_fencing_that_is_seen_to_work_ends_the_distrust(nodes: int, call_ms: int) -> None:
    world = settled(nodes)
    _, target = survive(world)
    world.devices_lie = False
    for host in world.hosts.values():
        host.agents.slow_ms[target, "reboot"] = call_ms
    fence(world, target)
    assert (distrusting(world), is_ready(world)) == ([], True)


def test_the_fencing_of_another_node_shows_nothing_about_the_survivor() -> None:
    world = settled(3)
    dc, target = survive(world)
    world.devices_lie = False
    (third,) = set(world.names) - {dc, target}
    fence(world, third)
    assert distrusting(world) == list(world.names)
    began = world.timeline.now
    power_off(world, third)
    world.until(lambda: bool(shots(world, began)), 10_000, "the device is used for that node")


def test_a_device_that_is_wrong_after_its_acknowledgement_is_distrusted_again() -> None:
    world = settled(3)
    survive(world)
    say(world, "acknowledge fencing")
    world.run(1_000)
    assert distrusting(world) == []
    survive(world)
    assert distrusting(world) == list(world.names)


@pytest.mark.parametrize("way", ["confirm", "acknowledge"])
def test_a_node_without_quorum_has_a_way_out(way: str) -> None:
    world = settled(2)
    dc, target = survive(world)
    world.devices_lie = False
    power_off(world, target)
    world.run(5_000)
    assert not status_of(world, dc).quorum.has_quorum
    if way == "confirm":
        confirm_off(world, dc, target)
    else:
        run_line(Session(SimClient(world, NodeId(dc))), "acknowledge fencing")
    stand_alone(world, dc)
