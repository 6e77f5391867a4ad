"""Ping nodes keep a node that is cut off from taking over, and do nothing else."""

from __future__ import annotations

import pytest

from hashelld.core.settings import Watchdog
from hashelld.wire.work import NO_CLAIM, SILENT_PINGS
from tests.searches import tiered
from tests.sim.modes import Mode
from tests.sim.scenarios.steps import (
    confirm_off,
    finish,
    ids_of,
    is_alone,
    leave,
    mark_commit,
    pair,
    settled,
    shots,
    stand_alone,
    starts,
    status_of,
    was_acknowledged,
)
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate


def running(world: SimWorld, name: str) -> list[str]:
    return world.host(name).agents.active()


@pytest.mark.parametrize("seed", tiered(range(1, 5)))
def test_ping_both_sides_see(seed: int) -> None:
    """Only the link between the nodes fails: both reach the ping node, and fencing decides. The log is complete."""
    world = settled(2, seed=seed, mode=Mode.PING)
    mark = mark_commit(world, "n1", "mark-both")
    world.until(lambda: was_acknowledged(mark), 5_000, "both acknowledge")
    world.isolate("n1")
    world.until(lambda: any(is_alone(world, name) for name in world.names), 20_000, "one votes alone")
    assert shots(world)
    assert "mark-both" in ids_of(finish(world))


def test_ping_gives_no_vote() -> None:
    """Both halves of four reach the ping node: only the half with the tie-breaker goes on."""
    world = settled(4, mode=Mode.PING)
    world.boots_fenced = False
    world.partition(["n1", "n2"], ["n3", "n4"])
    world.run(8_000)
    assert set(world.dcs()) < {"n1", "n2"}
    assert {by for by, _ in shots(world)} <= {"n1", "n2"}
    finish(world)


@pytest.mark.parametrize("cut_off", ["n1", "n2"])
@pytest.mark.parametrize("stonith", [True, False])
def test_the_node_without_a_gateway_neither_fences_nor_takes_over(cut_off: str, *, stonith: bool) -> None:
    """Its cable is pulled: it stops its resources, and the other node goes on, with or without fencing."""
    world = settled(2, mode=Mode.PING, stonith=stonith)
    world.boots_fenced = False
    winner = "n2" if cut_off == "n1" else "n1"
    began = world.timeline.now
    world.host(winner).agents.broken |= {(cut_off, "off"), (cut_off, "reboot")}
    world.lose_gateway(cut_off)
    world.isolate(cut_off)
    world.until(lambda: not running(world, cut_off), 10_000, f"{cut_off} stops everything")
    status = status_of(world, cut_off)
    known = {one.kind: one.text for one in status.known_notices}
    assert "may be the one that is cut off" in known[NO_CLAIM]
    assert {*known.values()} <= {*status.notices}
    world.host(winner).agents.broken.clear()
    stand_alone(world, winner, 20_000)
    world.until(lambda: world.active_on("alpha") == [winner], 20_000, f"{winner} took over")
    assert all(by == winner for by, _ in shots(world, began))
    assert starts(world, "alpha", began) in ([], [winner])
    finish(world)


def test_no_node_takes_over_when_none_reaches_the_gateway() -> None:
    """The first node that reaches it again takes over."""
    world = settled(2, mode=Mode.PING)
    world.boots_fenced = False
    began = world.timeline.now
    world.lose_gateway("n1", "n2")
    world.run(5_000)
    assert len(world.dcs()) == 1, "the ping node matters only when the peer is lost"
    world.isolate("n1")
    world.run(15_000)
    assert world.dcs() == []
    assert shots(world, began) == []
    assert not running(world, "n1")
    assert not running(world, "n2")
    world.find_gateway("n2")
    stand_alone(world, "n2", 20_000)
    assert {by for by, _ in shots(world, began)} == {"n2"}
    finish(world)


@pytest.mark.parametrize("stonith", [True, False])
def test_the_gateway_answers_a_moment_before_the_peer_is_heard(*, stonith: bool) -> None:
    """The cable is plugged in again: the node that was cut off neither fences the other nor starts resources."""
    world = settled(2, mode=Mode.PING, stonith=stonith)
    world.boots_fenced = False
    world.lose_gateway("n1")
    world.isolate("n1")
    stand_alone(world, "n2", 20_000)
    world.run(15_000)
    if stonith:
        world.host("n1").boot()
        world.run(15_000)
    began = world.timeline.now
    world.find_gateway("n1")
    world.until(lambda: any(status_of(world, "n1").quorum.pings.values()), 5_000, "the gateway answers n1")
    world.run(300)
    assert world.active_on("alpha") == ["n2"]
    world.heal()
    world.until(lambda: len(world.dcs()) == 1, 20_000, "one DC")
    finish(world)
    assert shots(world, began) == []


@pytest.mark.parametrize("seed", tiered(range(1, 4)))
def test_ping_lost_after_claim(seed: int) -> None:
    """A DC whose peer is off stays DC when the gateway is silent, and is elected again after a crash."""
    world = settled(2, seed=seed, mode=Mode.PING)
    world.boots_fenced = False
    sole, gone = pair(world)
    world.host(gone).power_cut()
    stand_alone(world, sole)
    world.lose_gateway(sole)
    began = world.timeline.now
    world.run(20_000)
    assert is_alone(world, sole)
    assert world.active_on("alpha") == [sole]
    status = status_of(world, sole)
    (silent,) = (one.text for one in status.known_notices if one.kind == SILENT_PINGS)
    assert "no answer" in silent
    assert silent in status.notices
    world.host(sole).crash_daemon(500)
    world.run(1_000)
    stand_alone(world, sole)
    assert shots(world, began) == []
    finish(world)


def test_gateway_and_peer_die_together() -> None:
    """The price of ping nodes: no automatic takeover. The administrator can confirm that the peer is off."""
    world = settled(2, mode=Mode.PING)
    world.boots_fenced = False
    sole, gone = pair(world)
    world.lose_gateway(sole, gone)
    world.host(gone).power_cut()
    world.run(20_000)
    assert world.dcs() == []
    confirm_off(world, sole, gone)
    stand_alone(world, sole)
    finish(world)


def test_after_a_clean_leave_the_other_node_needs_no_gateway() -> None:
    """The node that left is known to be off, so it cannot take over."""
    world = settled(2, mode=Mode.PING)
    stays, leaver = pair(world)
    world.lose_gateway(stays)
    world.host(leaver).is_wanted = False
    leave(world, leaver)
    stand_alone(world, stays)
    assert world.active_on("alpha") == [stays]
    finish(world)


def test_a_half_without_a_gateway_does_not_elect_a_dc() -> None:
    """The half with the tie-breaker does not reach the ping node: no half goes on until it does."""
    world = settled(4, mode=Mode.PING, stonith=False, seed=6)
    assert world.dc() in ("n3", "n4")  # A node that is already DC does not need the ping node.
    world.lose_gateway("n1", "n2")
    world.partition(["n1", "n2"], ["n3", "n4"])
    world.run(15_000)
    assert world.dcs() == []
    world.find_gateway("n1", "n2")
    world.until(lambda: len(world.dcs()) == 1, 10_000, "a DC of the tie-breaker's half")
    assert set(world.dcs()) < {"n1", "n2"}
    finish(world)


def test_a_majority_elects_a_dc_without_a_gateway() -> None:
    world = settled(4, mode=Mode.PING)
    world.lose_gateway(*world.names)
    world.host(world.dc()).power_cut()
    world.until(lambda: len(world.dcs()) == 1, 10_000, "three of four elect another")
    finish(world)


def test_the_node_of_a_half_that_reaches_the_gateway_becomes_dc() -> None:
    """Each node pings for itself: of the two nodes of a half, the one that is not cut off becomes DC."""
    world = settled(4, mode=Mode.PING, stonith=False, seed=6)
    assert world.dc() in ("n3", "n4")  # A node that is already DC does not need the ping node.
    world.lose_gateway("n1")
    world.partition(["n1", "n2"], ["n3", "n4"])
    world.until(lambda: world.dcs() == ["n2"], 15_000, "n2 is DC")
    finish(world)


def test_a_node_that_is_cut_off_and_cannot_stop_is_reset_by_its_watchdog() -> None:
    """In a pair, the node without a gateway does not freeze: if a stop fails, its watchdog resets it."""
    watchdog = Watchdog(timeout_ms=2_000, stop_budget_ms=4_000)
    world = settled(2, mode=Mode.PING, stonith=False, watchdog=watchdog)
    world.boots_fenced = False
    world.host("n1").agents.broken.add(("*", "stop"))
    world.lose_gateway("n1")
    world.isolate("n1")
    stand_alone(world, "n2", 20_000)
    assert [name for _, name in world.resets] == ["n1"]
    finish(world)
