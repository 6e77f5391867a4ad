"""Stores that come back empty or shortened where the other nodes are no quorum: in a pair, and two of three."""

from __future__ import annotations

import pytest

from hashelld.model.ids import NodeId
from hashelld.wire.client import Done, ForceStart
from tests.sim.configuration import mark
from tests.sim.machines.disk import Content
from tests.sim.scenarios.steps import (
    confirmations,
    finish,
    ids_of,
    leave,
    other,
    pair,
    settled,
    shots,
    stand_alone,
    status_of,
)
from tests.sim.world import SimWorld


EITHER_LOSS = pytest.mark.parametrize("is_emptied", [True, False])
EITHER_FENCING = pytest.mark.parametrize("stonith", [True, False])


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
    for host in world.hosts.values():
        content = host.disk.content
        assert content.may_vote
        assert content.electorate is not None
        assert set(content.electorate.votes) == set(world.names)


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
    began, starts = world.timeline.now, len(world.checkers.starts)
    restart_damaged(world, damaged, None if is_emptied else older, after_ms)
    world.run(5_000)
    assert world.dcs() == [other(world, damaged)]
    assert_all_vote(world)
    assert shots(world, began) == []
    assert world.checkers.starts[starts:] == []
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
