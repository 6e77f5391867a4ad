"""Stores that fail: crashes before a sync, flipped bytes, full disks, EIO, slow writes."""

from __future__ import annotations

import pytest

from hashelld.model.ids import NodeId
from hashelld.wire.client import Committed, Done, ForceStart
from tests.searches import tiered
from tests.sim.configuration import mark
from tests.sim.machines.clients import Commission
from tests.sim.machines.disk import Content, Trouble
from tests.sim.modes import Mode
from tests.sim.scenarios.steps import (
    confirmations,
    finish,
    ids_of,
    leave,
    mark_commit,
    other,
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

NAMES = ("alpha", "beta", "gamma", "service", "disk")
EITHER_LOSS = pytest.mark.parametrize("is_emptied", [True, False])
EITHER_FENCING = pytest.mark.parametrize("stonith", [True, False])


def may_vote(world: SimWorld, name: str) -> bool:
    """Does the node's store allow it to vote?"""
    content = world.host(name).disk.content
    return content.may_vote and not content.was_set_aside and content.electorate is not None


def voters(world: SimWorld, name: str) -> set[NodeId]:
    """The nodes that vote, according to a node's log."""
    electorate = world.host(name).disk.content.electorate
    return set(electorate.votes) if electorate is not None else set()


def test_unsynced_writes_are_lost_at_a_power_cut() -> None:
    """A commit that no disk has synced is not acknowledged; all nodes lose power, and acknowledged commits remain."""
    world = settled(3)
    kept = mark_commit(world, world.dc(), "mark-kept")
    world.until(lambda: was_acknowledged(kept), 5_000, "the first commit")
    for host in world.hosts.values():
        host.disk.slow_ms = 2_000
    asked = mark_commit(world, world.dc(), "mark-unsynced")
    world.run(1_000)
    assert not was_acknowledged(asked)
    for host in world.hosts.values():
        host.power_cut()
    world.run(1_000)
    assert "mark-kept" in ids_of(finish(world))


@pytest.mark.parametrize("is_dc", [True, False])
def test_flipped_bytes(is_dc: bool) -> None:
    """A corrupt store is set aside and filled again; the node votes only after it was removed and added again."""
    world = settled(3)
    dc, member = pair(world)
    damaged = dc if is_dc else member
    world.boots_fenced = False
    world.checkers.excused.add(NodeId(damaged))
    world.host(damaged).disk.is_damaged = True
    world.host(damaged).power_cut()
    rest = [name for name in world.names if name != damaged]
    world.until(lambda: any(name in world.dcs() for name in rest), 20_000, "the others have a DC")
    keeper = world.dc()
    world.host(other(world, damaged, keeper)).power_cut()
    world.host(damaged).boot()
    world.run(2_000)
    began = world.timeline.now
    asked = mark_commit(world, keeper, "mark-alone")
    world.run(20_000)
    assert not was_acknowledged(asked), "a store that was set aside made a quorum"
    assert all(starts(world, name, began) == [] for name in NAMES)
    assert not may_vote(world, damaged)
    finish(world)
    assert may_vote(world, damaged)


def test_an_addition_from_before_the_damage_gives_no_vote() -> None:
    """The newest electorate has added the node, but it has lost writes since: it is removed and added once more."""
    world = settled(3)
    dc, damaged = pair(world)
    world.boots_fenced = False
    world.checkers.excused.add(NodeId(damaged))
    disk = world.host(damaged).disk
    disk.is_damaged = True
    world.host(damaged).crash_daemon(300)
    world.run(5_000)
    assert may_vote(world, damaged)
    older = disk.snapshot()
    asked = mark_commit(world, dc, "mark-lost-here")
    world.until(lambda: was_acknowledged(asked), 5_000, "the commit")
    world.run(500)
    newest = disk.content.version
    world.host(damaged).crash_daemon(300)
    disk.lose_writes_since(older)
    while not may_vote(world, damaged):
        assert world.timeline.now < 200_000, "it never votes again"
        world.run(1)
    assert disk.content.version.serial >= newest.serial + 2
    assert "mark-lost-here" in ids_of(finish(world))


def test_a_dc_with_only_a_node_that_lost_its_store_steps_down() -> None:
    """That node is heard but has no vote: no other node stores the DC's barrier, so no-quorum-policy applies."""
    world = settled(3)
    damaged = world.dc()
    world.boots_fenced = False
    world.checkers.excused.add(NodeId(damaged))
    world.host(damaged).disk.is_damaged = True
    world.host(damaged).power_cut()
    world.until(lambda: any(name in world.dcs() for name in world.names if name != damaged), 20_000, "another DC")
    keeper = world.dc()
    world.host(other(world, damaged, keeper)).power_cut()
    world.host(damaged).boot()
    world.run(20_000)
    assert world.dcs() == []
    assert not any(world.active_on(name) for name in NAMES)
    finish(world)


@pytest.mark.parametrize("seed", tiered(range(4)))
def test_add_node_during_election(seed: int) -> None:
    """The DC dies when only its own log adds a node again: the next DC counts votes by its own log."""
    world = settled(5, seed=seed + 1)
    dc, damaged = pair(world)
    world.boots_fenced = False
    world.checkers.excused.add(NodeId(damaged))
    world.host(damaged).disk.is_damaged = True
    world.host(damaged).crash_daemon(300)
    assert voters(world, dc) == set(world.names)
    while damaged in voters(world, dc):
        world.run(1)
    while damaged not in voters(world, dc):
        world.run(1)
    world.isolate(dc)
    world.until(lambda: any(name != dc for name in world.dcs()), 20_000, "the others elect")
    finish(world)
    assert all(voters(world, name) == set(world.names) for name in world.names)


@pytest.mark.parametrize("is_dc", [True, False])
def test_full_disk(is_dc: bool) -> None:
    """A node that cannot write stops its resources and its daemon; it comes back when the disk is repaired."""
    world = settled(3)
    dc, member = pair(world)
    failing = dc if is_dc else member
    world.checkers.excused.add(NodeId(failing))
    world.host(failing).disk.trouble = Trouble.UNWRITABLE
    commission = Commission(world, "mark-meanwhile", (mark("mark-meanwhile"),))
    world.until(lambda: isinstance(commission.outcome, Committed), 30_000, "two of three acknowledge")
    world.until(lambda: world.host(failing).daemon is None, 30_000, "the node ends")
    world.run(20_000)
    assert world.host(failing).daemon is None, "it started with a disk that cannot be written"
    assert world.host(failing).agents.active() == []
    world.host(failing).disk.mend()
    assert "mark-meanwhile" in ids_of(finish(world))


@pytest.mark.parametrize("seed", tiered(range(4)))
@pytest.mark.parametrize("is_dc", [True, False])
def test_fsync_eio(is_dc: bool, seed: int) -> None:
    """After a failed fsync the contents of the disk are unknown: the daemon ends, and restarts from what it reads."""
    world = settled(3, seed=seed + 1)
    dc, member = pair(world)
    failing = dc if is_dc else member
    world.checkers.excused.add(NodeId(failing))
    before = world.daemon(failing).incarnation
    world.host(failing).disk.trouble = Trouble.SYNC_FAILS
    commission = Commission(world, "mark-eio", (mark("mark-eio"),))
    world.until(lambda: isinstance(commission.outcome, Committed), 30_000, "the commit is acknowledged in the end")
    assert "mark-eio" in ids_of(finish(world))
    assert world.daemon(failing).incarnation != before


@pytest.mark.parametrize("nodes", [2, 3])
def test_slow_disks(nodes: int) -> None:
    """Every write takes most of deadtime: everything is slower, but no node is lost and no resource moves."""
    world = settled(nodes)
    began = world.timeline.now
    for host in world.hosts.values():
        host.disk.slow_ms = 450
    asked = [mark_commit(world, name, f"mark-{name}") for name in world.names]
    world.run(20_000)
    assert all(was_acknowledged(one) for one in asked)
    assert shots(world, began) == []
    assert all(starts(world, name, began) == [] for name in NAMES)
    finish(world)


def test_a_node_is_not_removed_without_a_quorum_of_the_new_electorate() -> None:
    """The disk of the node with most votes fails while another node is off: the third cannot remove it.

    If the DC ordered the change anyway, it would block every election until the third node is back: the node that
    stored it refuses nodes that did not, and itself needs a quorum of both electorates.
    """
    world = settled(3, mode=Mode.WEIGHTED, stonith=False, seed=7)
    heavy, dc = world.names[0], world.dc()
    assert dc != heavy
    absent = other(world, dc, heavy)
    world.boots_fenced = False
    world.host(absent).power_cut()
    world.run(10_000)
    before = world.daemon(heavy).incarnation
    world.checkers.excused.add(heavy)
    world.host(heavy).disk.trouble = Trouble.SYNC_FAILS
    commission = Commission(world, "mark-eio", (mark("mark-eio"),))
    world.until(lambda: isinstance(commission.outcome, Committed), 30_000, "two of three acknowledge")
    assert world.daemon(heavy).incarnation != before
    assert not world.host(absent).is_powered
    assert "mark-eio" in ids_of(finish(world))


# -- the other nodes are no quorum: in a pair, and when two of three have lost data


def restart_damaged(world: SimWorld, name: str, left: Content | None, after_ms: int = 300) -> None:
    """The daemon crashes, and the next one finds only what is `left` of its store."""
    host = world.host(name)
    world.checkers.excused.add(host.name)
    host.crash_daemon(after_ms)
    if left is None:
        host.disk.wipe(set_aside=True)
    else:
        host.disk.lose_writes_since(left)
    world.checkers.forget(host.name)


def assert_all_advise(world: SimWorld, advice: str) -> None:
    world.run(30_000)
    assert world.dcs() == []
    for name in world.names:
        status = status_of(world, name)
        assert any(advice in notice for notice in status.notices), (name, status.notices)
        assert status.quorum.votes < status.quorum.needed


def force(world: SimWorld, name: str) -> None:
    world.is_unsafe = True
    assert isinstance(world.answer(name, ForceStart(), 20_000), Done)


def assert_all_vote(world: SimWorld) -> None:
    assert all(may_vote(world, name) and voters(world, name) == set(world.names) for name in world.names)


@EITHER_LOSS
@EITHER_FENCING
@pytest.mark.parametrize("is_dc", [True, False])
@pytest.mark.parametrize("after_ms", [10, 900])
def test_the_sound_node_of_a_running_pair_goes_on(is_emptied: bool, stonith: bool, is_dc: bool, after_ms: int) -> None:
    world = settled(2, stonith=stonith)
    damaged = pair(world)[0 if is_dc else 1]
    older = world.host(damaged).disk.snapshot()
    world.committed(damaged, mark("mark-kept"))
    world.run(500)
    began, started = world.timeline.now, len(world.checkers.starts)
    restart_damaged(world, damaged, None if is_emptied else older, after_ms)
    world.run(5_000)
    assert world.dcs() == [other(world, damaged)]
    assert_all_vote(world)
    assert shots(world, began) == []
    assert world.checkers.starts[started:] == []
    assert confirmations(world, damaged) == []
    assert "mark-kept" in ids_of(finish(world))


@EITHER_LOSS
@pytest.mark.parametrize("after_ms", range(0, 400, 100))
def test_a_damaged_peer_that_is_cut_off_at_once_is_fenced(is_emptied: bool, after_ms: int) -> None:
    """Its resources still run. The checkers would find them started twice."""
    world = settled(2)
    damaged, sound = pair(world)
    restart_damaged(world, damaged, None if is_emptied else world.host(damaged).disk.snapshot())
    world.run(300 + after_ms)
    world.checkers.excused.add(NodeId(sound))
    began = world.timeline.now
    world.isolate(damaged)
    world.run(20_000)
    assert shots(world, began)
    finish(world)


@EITHER_LOSS
@EITHER_FENCING
@pytest.mark.parametrize("ran_alone", [True, False])
def test_a_node_that_may_be_behind_waits_for_a_force_start(is_emptied: bool, stonith: bool, ran_alone: bool) -> None:
    """It has just started, and cannot tell whether its peer went on alone and has forgotten that."""
    world = settled(2, stonith=stonith)
    damaged, sound = pair(world)
    world.boots_fenced = False
    older = world.host(damaged).disk.snapshot()
    world.host(sound).power_cut()
    if ran_alone:
        stand_alone(world, damaged)
        world.committed(damaged, mark("mark-lost"))
    restart_damaged(world, damaged, None if is_emptied else older)
    world.host(sound).boot()
    assert_all_advise(world, f"so no DC is elected: run 'hashell cluster quorum force-start' on {sound}")
    force(world, sound)
    assert "mark-lost" not in ids_of(finish(world))
    assert_all_vote(world)


@EITHER_FENCING
def test_the_way_out_keeps_what_is_left_of_a_newer_log(stonith: bool) -> None:
    world = settled(2, stonith=stonith)
    damaged, sound = pair(world)
    world.boots_fenced = False
    world.host(sound).power_cut()
    stand_alone(world, damaged)
    world.committed(damaged, mark("mark-kept"))
    restart_damaged(world, damaged, world.host(damaged).disk.snapshot())
    world.host(sound).boot()
    assert_all_advise(world, f"stop hashelld on {sound}, run 'hashell cluster quorum force-start' on {damaged}")
    question = world.answer(sound, ForceStart(is_question=True))
    assert isinstance(question, Done)
    assert f"its newer changes are lost: {damaged}" in question.text
    leave(world, sound)
    world.run(5_000)
    force(world, damaged)
    assert "mark-kept" in ids_of(finish(world))
    assert_all_vote(world)


@EITHER_LOSS
@pytest.mark.parametrize("is_dc_sound", [True, False])
def test_two_damaged_stores_of_three_wait_for_a_force_start(is_emptied: bool, is_dc_sound: bool) -> None:
    """The two may have acknowledged a commit without the third."""
    world = settled(3)
    sound = pair(world)[0 if is_dc_sound else 1]
    older = {name: world.host(name).disk.snapshot() for name in world.names if name != sound}
    world.committed(sound, mark("mark-kept"))
    world.run(500)
    for name, left in older.items():
        restart_damaged(world, name, None if is_emptied else left)
    assert_all_advise(world, f"so no DC is elected: run 'hashell cluster quorum force-start' on {sound}")
    force(world, sound)
    assert "mark-kept" in ids_of(finish(world))
    assert_all_vote(world)


def test_a_pair_with_a_restored_backup_waits_for_a_force_start() -> None:
    """That node believes that it may vote and claim, so only its peer can tell."""
    world = settled(2)
    restored, sound = pair(world)
    backup = world.host(restored).disk.snapshot()
    for name in ("mark-kept", "mark-too"):
        world.committed(sound, mark(name))
        world.run(500)
    world.checkers.excused.add(NodeId(restored))
    world.host(restored).crash_daemon(300)
    world.host(restored).disk.restore(backup)
    world.checkers.forget(NodeId(restored))
    world.run(30_000)
    assert any(f"force-start' on {sound}" in notice for notice in status_of(world, sound).notices)
    force(world, sound)
    assert "mark-kept" in ids_of(finish(world))
    assert_all_vote(world)
