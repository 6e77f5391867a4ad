"""Every node tells what the cluster is doing and waiting for, and the times that it names come true."""

from __future__ import annotations

import pytest

from hashelld.cib.edit import Put
from hashelld.core.settings import Watchdog
from hashelld.model.ids import NodeId
from hashelld.model.incident import LOST
from hashelld.wire import work
from hashelld.wire.client import SetAttribute
from tests.sim.configuration import primitive
from tests.sim.modes import Mode
from tests.sim.scenarios.record_steps import home
from tests.sim.scenarios.steps import confirmations, leave, other, pair, say, settled, shots, status_of
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

DELAY = {"takeover_delay_ms": 9_000}
SLACK_MS = 400


def waits(world: SimWorld, viewer: str) -> list[tuple[str, str]]:
    return [(one.node, one.waits_for) for one in status_of(world, viewer).takeovers]


def due(world: SimWorld, viewer: str, lost: str, waits_for: str) -> int:
    """Wait until a node tells of this wait; returns the simulated time at which it says that the wait ends."""
    world.until(lambda: waits(world, viewer) == [(lost, waits_for)], what=f"{viewer} waits for {waits_for}")
    status = status_of(world, viewer)
    assert status.phase != "idle"
    return world.timeline.now + status.takeovers[0].due_ms - status.wall_ms


def is_taken_over_at(world: SimWorld, viewer: str, due_ms: int) -> None:
    world.until(lambda: bool(confirmations(world, viewer)), 60_000, "the node counts as off")
    assert abs(world.timeline.now - due_ms) < SLACK_MS
    world.run(1_000)
    assert waits(world, viewer) == []


@pytest.mark.parametrize("is_dc_lost", [True, False])
def test_every_node_tells_when_the_takeover_delay_ends_by_its_own_clock(is_dc_lost: bool) -> None:
    world = settled(3, stonith=False, timers=DELAY)
    lost = pair(world)[not is_dc_lost]
    one, two = (name for name in world.names if name != lost)
    world.host(two).jump_wall(3_600_000)
    world.run(1_000)
    world.host(lost).power_cut()
    due_ms = due(world, one, lost, work.TAKEOVER_DELAY)
    assert abs(due(world, two, lost, work.TAKEOVER_DELAY) - due_ms) < SLACK_MS
    is_taken_over_at(world, one, due_ms)


def test_a_node_of_two_tells_of_the_takeover_delay_without_a_dc() -> None:
    world = settled(2, stonith=False, timers=DELAY)
    lost, kept = pair(world)
    world.host(lost).power_cut()
    due_ms = due(world, kept, lost, work.TAKEOVER_DELAY)
    assert status_of(world, kept).dc is None
    is_taken_over_at(world, kept, due_ms)


def test_with_a_quorum_disk_the_cut_off_node_is_lost_and_its_takeover_has_a_time() -> None:
    world = settled(2, stonith=False, mode=Mode.DISK, timers=DELAY)
    dc, member = pair(world)
    world.isolate(member)
    due_ms = due(world, dc, member, work.TAKEOVER_DELAY)
    assert [(one.kind, one.node) for one in status_of(world, dc).incidents] == [(LOST, member)]
    world.run(4_000)
    assert waits(world, member) == []
    is_taken_over_at(world, dc, due_ms)


def test_the_wait_for_the_vote_of_the_quorum_disk_is_told() -> None:
    world = settled(2, stonith=False, mode=Mode.DISK, timers=DELAY)
    dc, member = pair(world)
    world.host(dc).power_cut()
    due_ms = due(world, member, dc, work.QUORUM_DISK)
    world.until(lambda: world.dcs() == [member])
    assert abs(world.timeline.now - due_ms) < 1_000
    is_taken_over_at(world, member, due(world, member, dc, work.TAKEOVER_DELAY))


def test_the_wait_for_a_watchdog_is_told() -> None:
    world = settled(3, watchdog=Watchdog(timeout_ms=2_000, stop_budget_ms=3_000))
    dc, lost = pair(world)
    world.host(lost).power_cut()
    is_taken_over_at(world, dc, due(world, other(world, dc, lost), lost, work.WATCHDOG))


@pytest.mark.parametrize("nodes", [2, 3])
def test_the_delay_of_a_fencing_device_is_told_and_then_the_fencing(nodes: int) -> None:
    world = settled(nodes)
    say(world, "resource param fencing set pcmk_delay_base 5s --force")
    world.run(3_000)
    dc, lost = pair(world)
    world.host(dc).agents.slow_ms["*", "reboot"] = 3_000
    world.host(lost).power_cut()
    due_ms = due(world, dc, lost, work.FENCING_DELAY)
    world.until(lambda: bool(shots(world)))
    assert abs(world.timeline.now - due_ms) < SLACK_MS
    world.run(200)
    assert status_of(world, dc).takeovers == (work.Takeover(node=NodeId(lost), waits_for=work.FENCING),)


@pytest.mark.parametrize("nodes", [2, 3])
def test_the_grace_for_a_daemon_that_may_restart_is_told(nodes: int) -> None:
    world = settled(nodes)
    dc, lost = pair(world)
    world.host(lost).crash_daemon()
    due_ms = due(world, dc, lost, work.RESTART_GRACE)
    world.until(lambda: waits(world, dc) != [(lost, work.RESTART_GRACE)])
    assert abs(world.timeline.now - due_ms) < SLACK_MS


def test_no_takeover_is_promised_without_quorum_after_a_clean_leave_or_in_maintenance() -> None:
    world = settled(3, stonith=False, timers=DELAY)
    dc, member = pair(world)
    world.isolate(member)
    world.run(2_000)
    assert waits(world, member) == []
    world.heal()
    world.run(8_000)
    leave(world, member)
    world.run(2_000)
    assert waits(world, dc) == []
    say(world, "configure property maintenance-mode=true")
    world.host(other(world, dc, member)).power_cut()
    world.run(2_000)
    assert waits(world, dc) == []


def test_every_node_tells_what_is_under_way_since_when_and_for_how_long() -> None:
    world = settled(3)
    for at, host in enumerate(world.hosts.values()):
        host.agents.slow_ms["slow", "start"] = 20_000
        host.jump_wall(at * 60_000)
    world.committed(world.dc(), Put(primitive("slow", timeout="45s")))
    world.until(lambda: bool(world.active_on("slow")))
    began_ms = world.timeline.now
    world.run(5_000)
    for step in ("with its DC", "with the next DC"):
        for viewer in world.names:
            status = status_of(world, viewer)
            (one,) = (one for one in status.under_way if one.resource == "slow")
            assert (one.operation, [one.node], one.timeout_ms) == ("start", world.active_on("slow"), 45_000), step
            assert status.phase != "idle", step
            assert abs(status.wall_ms - one.began_ms - (world.timeline.now - began_ms)) < SLACK_MS, step
        world.daemon(world.dc()).node.role.end(world.host(world.dc()).local_now, "a test")
        world.run(5_000)
    world.run(10_000)
    status = status_of(world, world.dc())
    assert (status.under_way, status.phase) == ((), "idle")


def test_a_node_without_quorum_tells_what_it_stops() -> None:
    world = settled(3, stonith=False)
    node = home(world)
    world.host(node).agents.slow_ms["alpha", "stop"] = 8_000
    world.isolate(node)
    world.run(4_000)
    (one,) = status_of(world, node).under_way
    assert (one.resource, one.operation, one.node, one.timeout_ms) == ("alpha", "stop", node, 10_000)


def test_plans_that_are_replaced_again_and_again_are_told_with_what_changes() -> None:
    world = settled(3)
    _, member = pair(world)
    for host in world.hosts.values():
        host.agents.slow_ms |= {("alpha", "start"): 2_000, ("alpha", "stop"): 2_000}
    say(world, f"configure location flapping alpha rule 1000: link eq 1 and #uname eq {member}")
    say(world, f"configure location steady alpha 500: {other(world, member)}")
    for turn in range(30):
        world.ask(member, SetAttribute(node=NodeId(member), name="link", value=str(turn % 2)))
        world.run(1_000)
        if all(status_of(world, viewer).replanning for viewer in world.names):
            break  # An action that chance has prevented so far would count as progress, and begin a new row.
    for viewer in world.names:
        status = status_of(world, viewer)
        assert status.replanning is not None
        assert status.replanning.times >= 5
        assert status.replanning.reasons[0] == f"the attribute link changed on {member}"
        assert 10_000 <= status.wall_ms - status.replanning.since_ms <= 31_000
    world.run(15_000)
    assert status_of(world, member).replanning is None


def test_a_start_that_fails_for_ever_is_told_as_a_crash_loop() -> None:
    world = settled(3)
    for host in world.hosts.values():
        host.agents.broken.add(("new", "start"))
    say(world, "configure property start-failure-is-fatal=false")
    world.committed(world.dc(), Put(primitive("new")))
    world.run(20_000)
    for viewer in world.names:
        status = status_of(world, viewer)
        (count,) = (one for view in status.nodes for one in view.status.failures)
        assert (count.resource, count.operation, count.in_a_row, count.pause_ms) == ("new", "start", 6, 16_000)
        assert [text for text in status.blocked if text.startswith("new: cannot start: it keeps failing on n")]


def test_a_slow_start_of_many_resources_and_a_failing_device_are_no_replanning() -> None:
    world = settled(3)
    dc, member = pair(world)
    for host in world.hosts.values():
        host.agents.slow_ms["*", "start"] = 2_000
        host.agents.broken |= {("*", "reboot"), ("*", "off")}
    world.committed(dc, *(Put(primitive(f"new{at}")) for at in range(8)))
    say(world, f"configure group many {' '.join(f'new{at}' for at in range(8))}")
    for turn in range(50):
        if turn < 14:
            world.ask(member, SetAttribute(node=NodeId(member), name="score", value=str(turn)))
        elif turn == 20:
            world.host(member).power_cut()
        world.run(1_000)
        assert status_of(world, dc).replanning is None
