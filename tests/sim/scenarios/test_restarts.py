"""Daemons that restart at once, and clusters that start: nothing healthy is interrupted."""

from __future__ import annotations

from typing import Final

import pytest

from hashelld.core.events import Terminate
from hashelld.model.ids import Millis
from hashelld.wire.client import ChangeQuorum, Cleanup
from tests.searches import tiered
from tests.sim.configuration import properties, wanted, with_attribute, with_target_role
from tests.sim.modes import Mode
from tests.sim.scenarios.quorum.steps import changes
from tests.sim.scenarios.steps import HEARTBEAT, finish, leave, other, pair, settled, shots, status_of
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

DEFAULT: Final[dict[str, Millis]] = {}
TIMERS: Final = pytest.mark.parametrize("timers", [DEFAULT, HEARTBEAT], ids=["default timers", "heartbeat's timers"])
BACK_MS: Final[Millis] = 500
"""A supervisor restarts a daemon after this time."""
DC_WITHIN_MS: Final[Millis] = 2_000
RUNS_WITHIN_MS: Final[Millis] = 2_000


@TIMERS
@pytest.mark.parametrize("has_fencing", [True, False])
@pytest.mark.parametrize("seed", tiered(range(1, 4)))
def test_restarting_one_of_two_daemons_interrupts_nothing(
    timers: dict[str, Millis], has_fencing: bool, seed: int
) -> None:
    """Either daemon is killed and restarted: all resources keep running, no node is fenced, and soon there is a DC."""
    world = settled(2, seed=seed, stonith=has_fencing, timers=timers)
    active = {name: world.active_on(name) for name in wanted(world.known_cib)}
    assert all(active.values())
    began = world.timeline.now
    for _ in range(10):
        world.host(world.timeline.random.choice(pair(world))).crash_daemon(BACK_MS)
        world.run(BACK_MS)
        world.run(world.timeline.between(0, 3_000))  # A DC may notice only now that it did not hear the other node.
        world.until(lambda: len(world.dcs()) == 1, DC_WITHIN_MS, "there is a DC again")
    world.run(2 * world.deadtime_ms)
    assert [start for start in world.checkers.starts if start[0] >= began] == []
    assert {name: world.active_on(name) for name in active} == active
    assert shots(world) == []
    finish(world)


@TIMERS
@pytest.mark.parametrize("nodes", [2, 3])
def test_restarting_the_dc_while_a_node_is_off_interrupts_nothing(timers: dict[str, Millis], nodes: int) -> None:
    """The others wait for the missing node before they elect a DC, but resources keep running."""
    world = settled(nodes, timers=timers)
    gone = other(world, world.dc())
    world.host(gone).is_wanted = False
    leave(world, gone)
    instances = wanted(world.known_cib)
    world.until(lambda: all(world.active_on(name) not in ([], [gone]) for name in instances), 10_000, "taken over")
    world.run(2_000)
    active = {name: world.active_on(name) for name in instances}
    began = world.timeline.now
    for _ in range(3):
        world.host(world.dc()).crash_daemon(BACK_MS)
        world.run(BACK_MS)
        world.until(lambda: len(world.dcs()) == 1, world.deadtime_ms + DC_WITHIN_MS, "there is a DC again")
        world.run(3_000)
    assert [start for start in world.checkers.starts if start[0] >= began] == []
    assert {name: world.active_on(name) for name in instances} == active
    assert shots(world) == []
    finish(world)


@TIMERS
@pytest.mark.parametrize("nodes", [2, 3])
@pytest.mark.parametrize("apart_ms", [0, 300, 1_000])
@pytest.mark.parametrize("is_dc_first", [True, False])
def test_stopping_the_whole_cluster_takes_seconds(
    timers: dict[str, Millis], nodes: int, apart_ms: Millis, is_dc_first: bool
) -> None:
    """All daemons are stopped one after the other: none waits for deadtime for the nodes that left before it."""
    world = settled(nodes, timers=timers)
    dc = world.dc()
    first = dc if is_dc_first else other(world, dc)
    for name in (first, *(name for name in world.names if name != first)):
        world.host(name).is_wanted = False
        world.daemon(name).take(Terminate())
        world.run(apart_ms)
    world.until(lambda: not any(world.host(name).daemon for name in world.names), 10_000, "all have ended")
    assert shots(world) == []


@TIMERS
@pytest.mark.parametrize("nodes", [2, 3])
@pytest.mark.parametrize("apart_ms", [0, 1_000])
def test_in_maintenance_the_whole_cluster_ends_and_everything_runs_on(
    timers: dict[str, Millis], nodes: int, apart_ms: Millis
) -> None:
    """The last nodes have no quorum, and nobody who lets them go."""
    world = settled(nodes, timers=timers)
    world.committed("n1", properties(maintenance_mode="true"))
    places = {name: world.active_on(name) for name in wanted(world.known_cib)}
    for name in world.names:
        world.host(name).is_wanted = False
        world.daemon(name).take(Terminate())
        world.run(apart_ms)
    world.until(lambda: not any(world.host(name).daemon for name in world.names), 30_000, "all have ended")
    assert all(places.values())
    assert {name: world.active_on(name) for name in places} == places
    assert shots(world) == []


@TIMERS
@pytest.mark.parametrize("seed", tiered(range(1, 21)))
def test_a_dc_that_leaves_hands_over_at_once_while_a_node_is_off(timers: dict[str, Millis], seed: int) -> None:
    """The successor is a candidate because the DC asked it to be, not because it missed a node."""
    world = settled(3, seed=seed, timers=timers)
    gone = other(world, world.dc())
    world.host(gone).is_wanted = False
    leave(world, gone)
    world.run(world.timeline.between(0, 150))
    world.host(world.dc()).is_wanted = False
    world.daemon(world.dc()).take(Terminate())
    left = next(name for name in world.names if world.host(name).is_wanted)
    world.until(lambda: world.dcs() == [left], 5_000, "the last one is DC")
    world.until(lambda: [name for name in world.names if world.host(name).daemon] == [left], 10_000, "both have ended")
    assert shots(world) == []


@TIMERS
@pytest.mark.parametrize(("nodes", "mode"), [(2, Mode.PLAIN), (3, Mode.PLAIN), (3, Mode.WAIT_FOR_ALL), (2, Mode.DISK)])
@pytest.mark.parametrize("seed", tiered(range(1, 4)))
def test_a_cold_start_with_all_nodes_does_not_wait(
    timers: dict[str, Millis], nodes: int, mode: Mode, seed: int
) -> None:
    """All machines boot one after the other: everything runs soon after the last daemon started."""
    world = settled(nodes, seed=seed, mode=mode, timers=timers)
    for name in world.names:
        world.host(name).power_cut()
    world.run(5_000)
    for name in world.names:
        world.run(world.timeline.between(0, 4_000))
        world.host(name).boot()
    instances = wanted(world.known_cib)
    world.until(lambda: all(len(world.active_on(name)) == 1 for name in instances), RUNS_WITHIN_MS, "everything runs")
    assert shots(world) == []
    finish(world)


@TIMERS
@pytest.mark.parametrize("has_fencing", [True, False])
def test_a_cold_start_with_one_of_three_missing_waits_for_initdead(
    timers: dict[str, Millis], has_fencing: bool
) -> None:
    """The missing node may run something: the others wait for initdead after they connected, and status says so."""
    world = settled(3, timers=timers, stonith=has_fencing)
    for name in world.names:
        world.host(name).power_cut()
    world.run(5_000)
    world.boot("n1")
    world.run(3_000)
    assert "waiting for n2 n3" in refusal_text(world, "n1")
    assert "no quorum" in refusal_text(world, "n1")
    world.boot("n2")
    settings = world.host("n1").settings
    world.until(lambda: len(world.dcs()) == 1, settings.warntime_ms + DC_WITHIN_MS, "a DC")
    world.run(1_000)
    for name in ("n1", "n2"):
        assert "waiting for n3" in refusal_text(world, name)
        assert "initdead" in refusal_text(world, name)
    instances = wanted(world.known_cib)
    assert not any(world.active_on(name) for name in instances)
    world.until(
        lambda: all(len(world.active_on(name)) == 1 for name in instances),
        settings.initdead_ms + RUNS_WITHIN_MS,
        "everything runs",
    )
    assert "waiting for" not in refusal_text(world, "n1")
    finish(world)


def test_one_of_two_nodes_alone_says_which_node_it_waits_for() -> None:
    """It cannot know what the other node did in the meantime."""
    world = settled(2)
    for name in world.names:
        world.host(name).power_cut()
    world.boot("n1")
    world.run(20_000)
    assert world.dcs() == []
    assert "waiting for n2, not heard since this node started: without it there is no quorum" in refusal_text(
        world, "n1"
    )
    world.boot("n2")
    finish(world)
    assert "waiting for" not in refusal_text(world, "n1")


def refusal_text(world: SimWorld, name: str) -> str:
    """The notices in a node's status."""
    return "\n".join(status_of(world, name).notices)


@TIMERS
@pytest.mark.parametrize("has_fencing", [True, False])
@pytest.mark.parametrize("is_dc_lost", [True, False])
@pytest.mark.parametrize("seed", tiered(range(1, 5)))
def test_with_a_quorum_disk_losing_one_of_two_nodes_does_not_interrupt_the_other(
    timers: dict[str, Millis], has_fencing: bool, is_dc_lost: bool, seed: int
) -> None:
    """Until the disk shows whether the DC is gone, the other node keeps its resources running."""
    world = settled(2, seed=seed, mode=Mode.DISK, stonith=has_fencing, timers=timers)
    dc, member = pair(world)
    lost, left = (dc, member) if is_dc_lost else (member, dc)
    active = [name for name in wanted(world.known_cib) if world.active_on(name) == [left]]
    assert active
    world.run(world.timeline.between(0, 2_000))
    began = world.timeline.now
    world.boots_fenced = False
    world.host(lost).power_cut()
    world.until(
        lambda: all(world.active_on(name) == [left] for name in wanted(world.known_cib)),
        world.deadtime_ms + 20_000,
        "everything runs on the other node",
    )
    assert [start for start in world.checkers.starts if start[0] >= began and start[2] in active] == []
    finish(world)


@pytest.mark.parametrize("has_fencing", [True, False])
@pytest.mark.parametrize("is_dc_lost", [True, False])
def test_with_ignore_the_survivor_of_two_takes_over(has_fencing: bool, is_dc_lost: bool) -> None:
    """no-quorum-policy=ignore asks for that; it switches on two_node, which makes sure that the other node is off."""
    world = settled(2, mode=Mode.WAIT_FOR_ALL, stonith=has_fencing)
    world.committed("n1", properties(stonith_enabled=str(has_fencing).lower(), no_quorum_policy="ignore"))
    world.until(lambda: status_of(world, "n1").quorum.two_node, 5_000, "two_node is on")
    world.is_unsafe = not has_fencing
    dc, member = pair(world)
    lost, left = (dc, member) if is_dc_lost else (member, dc)
    world.boots_fenced = False
    world.host(lost).power_cut()
    instances = wanted(world.known_cib)
    world.until(lambda: all(world.active_on(name) == [left] for name in instances), 20_000, "taken over")
    assert shots(world) == ([(left, lost)] if has_fencing else [])
    finish(world)


def test_two_node_can_be_switched_off_with_policy_ignore() -> None:
    """The policy switches on two_node only once, when it is set; status explains what is missing without two_node."""
    world = settled(2, mode=Mode.WAIT_FOR_ALL)
    world.committed("n1", properties(no_quorum_policy="ignore"))
    world.until(lambda: status_of(world, "n1").quorum.two_node, 5_000, "two_node is on")
    changes(world, "n1", ChangeQuorum(two_node=False))
    assert "cluster quorum set two_node on" in refusal_text(world, "n1")
    world.host(world.dc()).crash_daemon(BACK_MS)
    world.run(10_000)
    assert not status_of(world, world.dc()).quorum.two_node
    finish(world)


@TIMERS
def test_a_node_that_cannot_leave_logs_why(timers: dict[str, Millis]) -> None:
    """An unmanaged service runs there: if the node left, it would be fenced."""
    world = settled(3, timers=timers)
    member = other(world, world.dc())
    assert any(world.active_on(name) == [member] for name in wanted(world.known_cib))
    world.committed(member, properties(stonith_enabled="true", is_managed_default="false"))
    world.daemon(member).take(Terminate())
    world.run(3_000)
    assert world.host(member).daemon is not None
    assert f"{member}: cannot leave" in world.timeline.tail(1_000).partition("note node.kept")[2]


def test_a_node_that_cannot_leave_because_a_stop_failed_logs_why() -> None:
    """Without fencing, the resource is blocked. After a cleanup the node leaves."""
    world = settled(3, stonith=False)
    member = other(world, world.dc())
    agents = world.host(member).agents
    name = next(name for name in wanted(world.known_cib) if world.active_on(name) == [member])
    agents.broken.add((name, "stop"))
    world.host(member).is_wanted = False
    world.daemon(member).take(Terminate())
    world.run(5_000)
    assert f"{member}: cannot leave: {name} could not" in world.timeline.tail(1_000).partition("note node.kept")[2]
    agents.broken.clear()
    world.ask(world.dc(), Cleanup())
    world.until(lambda: world.host(member).daemon is None, 10_000, f"{member} left")


@TIMERS
def test_a_node_in_maintenance_can_leave_with_an_active_fencing_device(timers: dict[str, Millis]) -> None:
    """A fencing device runs nothing, so it does not keep a node from leaving."""
    world = settled(3, timers=timers)
    stopped = (with_target_role(world.known_cib, name, "Stopped") for name in wanted(world.known_cib))
    world.committed("n1", *(edit for edit in stopped if edit is not None))
    world.run(3_000)
    home = next(name for name in world.names if world.daemon(name).node.machines.lrm.active())
    world.committed("n1", with_attribute(world.known_cib, home, "maintenance", "true"))
    leave(world, home, 5_000)
    world.run(5_000)
    assert shots(world) == []
