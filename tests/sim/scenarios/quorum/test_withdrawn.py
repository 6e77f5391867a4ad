"""A change of the electorate that needs a dead node: the DC withdraws it and goes on with the old electorate."""

from __future__ import annotations

import pytest

from hashelld.model.ids import NodeId
from hashelld.wire.client import ChangeQuorum, Committed, Done
from tests.searches import tiered
from tests.sim.configuration import mark
from tests.sim.machines.clients import Commission
from tests.sim.scenarios.quorum.steps import electorate, power_off, power_on
from tests.sim.scenarios.steps import finish, ids_of, other, pair, settled, stand_alone
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate


def heavier_when_dead(world: SimWorld) -> tuple[str, str, NodeId]:
    """A node loses power, and is given most of the votes before the others notice."""
    dc, keeper = pair(world)
    dead = next(name for name in world.names if name not in (dc, keeper))
    world.boots_fenced = False
    world.run(100)
    power_off(world, dead)
    change = world.ask(dc, ChangeQuorum(votes={dead: 3}))
    world.run(300)
    pending = world.host(keeper).disk.content.electorate
    assert pending is not None
    assert pending.votes[dead] == 3
    assert not isinstance(change.answer, Done)
    return dc, keeper, dead


def commits(world: SimWorld, by: str, name: str, within_ms: int) -> None:
    """Make a commit, and repeat it until it is acknowledged."""
    asked = Commission(world, name, (mark(name),), NodeId(by))
    world.until(lambda: isinstance(asked.outcome, Committed), within_ms, f"{by} commits")


def dies_while_it_acknowledges(world: SimWorld, steps: int, *, is_synced: bool) -> tuple[bool, bool]:
    """A quorum stores new votes; `steps` later the DC's daemon is killed, and the node with most votes is off.

    Returns whether the shell had its answer by then, and whether the change was withdrawn.
    """
    dc, keeper = pair(world)
    heavy = NodeId(other(world, dc, keeper))
    change = world.ask(dc, ChangeQuorum(votes={heavy: 3}))
    needed = [world.host(name).disk for name in (dc, heavy)]
    while any(disk.content.electorate is None or disk.content.electorate.votes[heavy] == 1 for disk in needed):
        world.timeline.step()
    for _ in range(steps):
        world.timeline.step()
    was_told = isinstance(change.answer, Done)
    if not is_synced:
        world.host(dc).disk.drop_unsynced()
    world.host(dc).crash_daemon(restart_after_ms=500)
    power_off(world, heavy)
    world.run(15_000)
    power_on(world, heavy)
    finish(world)
    is_withdrawn = electorate(world, dc).votes[heavy] == 1
    assert isinstance(world.answer(dc, ChangeQuorum(votes={heavy: 1})), Done)
    return was_told, is_withdrawn


@pytest.mark.parametrize("seed", tiered([1, 2, 3]))
@pytest.mark.parametrize("is_synced", [True, False])
def test_an_acknowledged_change_is_never_withdrawn(is_synced: bool, seed: int) -> None:
    """The DC notes on its disk that a change is acknowledged before it answers: it is killed at every step."""
    world = settled(3, seed=seed)
    world.boots_fenced = False
    found = [dies_while_it_acknowledges(world, 0, is_synced=is_synced)]
    while not found[-1][0]:
        found.append(dies_while_it_acknowledges(world, len(found), is_synced=is_synced))
    assert found[0] == (False, True), "the change was not acknowledged, but stayed"
    assert found[-1] == (True, False), "the acknowledged change was withdrawn"


def test_a_peer_knows_of_an_acknowledged_change_that_the_dc_lost() -> None:
    """The DC's disk keeps the change, but not that it was acknowledged: the peer says so when it is asked to vote."""
    world = settled(3)
    world.boots_fenced = False
    dc, keeper = pair(world)
    heavy = NodeId(other(world, dc, keeper))
    disk = world.host(dc).disk
    disk.is_lying = True
    change = world.ask(dc, ChangeQuorum(votes={heavy: 3}))
    while disk.content.electorate is None or disk.content.electorate.votes[heavy] == 1:
        world.timeline.step()
    disk.flush()
    world.until(lambda: electorate(world, keeper).votes[heavy] == 3, 5_000, "the peer knows")
    assert isinstance(change.answer, Done)
    power_off(world, dc, heavy)
    disk.is_lying = False
    assert electorate(world, dc).votes[heavy] == 1, "the disk kept the acknowledgement"
    power_on(world, dc)
    world.run(20_000)
    assert world.dcs() == []
    power_on(world, heavy)
    finish(world)
    assert electorate(world, dc).votes[heavy] == 3


def test_votes_for_a_dead_node_are_withdrawn() -> None:
    """The remaining nodes were a quorum before the change: they go on before they miss the DC."""
    world = settled(3)
    dc, keeper, dead = heavier_when_dead(world)
    lost_ms = world.deadtime_ms
    world.until(lambda: world.host(dc).disk.content.promised > 1 and world.dcs() == [dc], lost_ms, "the DC goes on")
    commits(world, keeper, "mark-after", 2_000)
    assert electorate(world, dc).votes[dead] == 1
    power_on(world, dead)
    assert "mark-after" in ids_of(finish(world))


def test_dc_that_restarts_withdraws_its_change() -> None:
    """The DC's disk says what was acknowledged: after a restart it still knows that its change was not."""
    world = settled(3)
    dc, keeper, _ = heavier_when_dead(world)
    world.host(dc).crash_daemon(restart_after_ms=1_000)
    commits(world, keeper, "mark-after", 20_000)
    finish(world)


def test_votes_for_a_node_that_lost_its_store_are_withdrawn() -> None:
    """It is back before the others miss it, but its store is empty: it is connected, but cannot acknowledge changes."""
    world = settled(3)
    dc, keeper, dead = heavier_when_dead(world)
    world.host(dead).disk.wipe(set_aside=True)
    world.checkers.forget(dead)
    power_on(world, dead)
    commits(world, keeper, "mark-after", 20_000)
    assert electorate(world, dc).votes[dead] == 1
    finish(world)


@pytest.mark.parametrize("seed", tiered([1, 2, 3]))
def test_peer_dies_while_it_is_added_again(seed: int) -> None:
    """One of a pair votes alone: it still does when the peer returns and dies before it stored that it votes."""
    world = settled(2, seed=seed)
    dc, peer = pair(world)
    world.boots_fenced = False
    power_off(world, peer)
    stand_alone(world, dc)
    power_on(world, peer)

    def is_being_added() -> bool:
        newest = world.host(dc).disk.content.electorate
        return newest is not None and len(newest.votes) == 2

    while not is_being_added():
        world.run(1)
    power_off(world, peer)
    assert len(electorate(world, dc).votes) == 1
    commits(world, dc, "mark-after", 20_000)
    power_on(world, peer)
    assert "mark-after" in ids_of(finish(world))
