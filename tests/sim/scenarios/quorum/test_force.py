"""force-start: the operator lets a partition without quorum go on, and the other nodes return later."""

from __future__ import annotations

import pytest

from hashelld.core.log import COMPACT_AT, KEPT_ENTRIES
from hashelld.model.ids import NodeId
from hashelld.wire.client import Answer, Done, ForceStart, Refused
from tests.searches import tiered
from tests.sim.modes import Mode
from tests.sim.scenarios.quorum.steps import electorate, history, power_off, power_on, refusal_text, shrinks_to, voters
from tests.sim.scenarios.steps import (
    commit_many,
    confirmations,
    finish,
    ids_of,
    is_alone,
    mark_commit,
    other,
    pair,
    settled,
    shots,
    shown_by,
    stand_alone,
    status_of,
    was_acknowledged,
)
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate


def force(world: SimWorld, by: str) -> Answer:
    """Confirm that all nodes that are not connected are off. From here on, their commits may be lost."""
    world.is_unsafe = True
    return world.answer(by, ForceStart(), 20_000)


def notices(world: SimWorld, name: str) -> str:
    return "\n".join(status_of(world, name).notices)


def alone_with_a_mark(world: SimWorld, more_commits: int = 0) -> tuple[str, str]:
    """One node of a pair commits alone and dies; the other one boots, and needs both to go on. Returns both names."""
    sole, late = pair(world)
    world.boots_fenced = False
    power_off(world, late)
    stand_alone(world, sole)
    kept = mark_commit(world, sole, "mark-alone")
    world.until(lambda: was_acknowledged(kept), 5_000, "the sole node acknowledges")
    commit_many(world, sole, more_commits)
    world.run(1_000)
    power_off(world, sole)
    power_on(world, late)
    world.run(20_000)
    assert world.dcs() == []
    return sole, late


def test_two_force_start_then_old_peer_returns() -> None:
    """The node with the newest configuration is dead; the other goes on without it, and later replaces its entries."""
    world = settled(2)
    gone, late = alone_with_a_mark(world)
    question = world.answer(late, ForceStart(is_question=True))
    assert isinstance(question, Done)
    assert f"{late} would vote alone" in question.text
    assert f"Taken to be off: {gone}" in question.text
    assert world.dcs() == [], "a question does nothing"
    number = world.host(late).disk.content.promised
    done = force(world, late)
    assert isinstance(done, Done), done
    assert is_alone(world, late)
    assert world.host(late).disk.content.promised >= number + 1_000
    assert any("force-start, declared off" in text and gone in text for text in history(world, late))
    assert [one.node for one in confirmations(world, late)][-1] == gone
    mark_forced = mark_commit(world, late, "mark-forced")
    world.until(lambda: was_acknowledged(mark_forced), 5_000, "it acknowledges alone")
    world.until(lambda: world.active_on("alpha") == [late], 20_000, "it takes everything over")
    power_on(world, gone)
    present = ids_of(finish(world))
    assert "mark-forced" in present
    assert "mark-alone" not in present
    assert "history lost" in notices(world, gone)
    assert "history lost" not in notices(world, late)
    shrinks_to(world, *world.names)


def test_force_start_loses_nothing_when_the_peer_had_no_newer_commits() -> None:
    """So no node reports lost history when the peer returns."""
    world = settled(2)
    dc, late = pair(world)
    world.host(late).agents.broken |= {("*", "off"), ("*", "reboot"), (dc, "off"), (dc, "reboot")}
    power_off(world, dc)
    world.run(10_000)
    assert not is_alone(world, late)
    assert isinstance(force(world, late), Done)
    world.host(late).agents.broken.clear()
    power_on(world, dc)
    finish(world)
    assert "history lost" not in notices(world, dc)
    shrinks_to(world, *world.names)


@pytest.mark.parametrize("seed", tiered(range(1, 5)))
def test_force_start_of_one_in_three_while_the_others_live(seed: int) -> None:
    """The operator was wrong: the others went on. After healing, one history is kept, and status reports it."""
    world = settled(3, seed=seed, stonith=False)
    minority = other(world, world.dc())
    rest = [name for name in world.names if name != minority]
    world.isolate(minority)
    kept = mark_commit(world, rest[0], "mark-majority")
    world.until(lambda: was_acknowledged(kept), 10_000, "the majority acknowledges")
    world.run(2_000)
    assert isinstance(force(world, minority), Done)
    forced = mark_commit(world, minority, "mark-forced")
    world.until(lambda: was_acknowledged(forced), 10_000, "the forced one acknowledges")
    present = ids_of(finish(world))
    assert "mark-forced" in present
    assert "mark-majority" not in present
    assert all("history lost" in notices(world, name) for name in rest)
    shrinks_to(world, *world.names)


def test_force_start_with_several_connected_nodes() -> None:
    """Two of five nodes are left: both have to vote, and only the one with the newer configuration can be DC."""
    world = settled(5, stonith=False)
    dc = world.dc()
    behind, ahead, *gone = (name for name in world.names if name != dc)
    world.isolate(behind)
    kept = mark_commit(world, ahead, "mark-ahead")
    world.until(lambda: was_acknowledged(kept), 10_000, "four of five acknowledge")
    power_off(world, dc, *gone)
    world.heal()
    world.run(5_000)
    assert f"{ahead} is connected and has a newer configuration: run this there" in refusal_text(force(world, behind))
    done = force(world, ahead)
    assert isinstance(done, Done), done
    assert voters(world, ahead) == {behind, ahead}
    assert "mark-ahead" in ids_of(shown_by(world, ahead))
    world.until(lambda: len(world.active_on("alpha")) == 1, 30_000, "they go on")
    power_on(world, dc, *gone)
    assert "mark-ahead" in ids_of(finish(world))
    shrinks_to(world, *world.names)


def test_force_start_is_refused_with_a_quorum_or_an_empty_store() -> None:
    """With a quorum it is not needed, and an empty store has no configuration to go on with."""
    world = settled(3)
    world.boots_fenced = False
    assert "has a quorum: force-start is not needed" in refusal_text(force(world, other(world, world.dc())))
    assert "has a quorum" in refusal_text(force(world, world.dc()))
    power_off(world, *world.names)
    world.host("n1").disk.wipe(set_aside=True)
    world.checkers.forget(NodeId("n1"))
    power_on(world, "n1")
    world.run(3_000)
    assert "this node's store is empty" in refusal_text(world.answer("n1", ForceStart()))
    power_on(world, "n2", "n3")
    finish(world)


def test_force_start_fails_when_a_connected_node_does_not_vote() -> None:
    """The disk of one connected node hangs: the answer names it, and nothing was changed."""
    world = settled(4, stonith=False)
    power_off(world, "n3", "n4")
    world.run(5_000)
    world.host("n2").disk.stall(60_000)
    began = electorate(world, "n1")
    asked = world.ask("n1", ForceStart())
    world.until(lambda: asked.answer is not None, 20_000, "an answer")
    assert isinstance(asked.answer, Refused)
    assert "n1 n2" in asked.answer.text
    assert electorate(world, "n1") == began
    power_on(world, "n3", "n4")
    finish(world)


def test_force_start_overrides_wait_for_all() -> None:
    """Three of four nodes are back after an outage, and the fourth never will be: the operator need not wait for it."""
    world = settled(4, mode=Mode.WAIT_FOR_ALL)
    world.boots_fenced = False
    power_off(world, *world.names)
    power_on(world, "n1", "n2", "n3")
    world.run(15_000)
    assert world.dcs() == []
    began = world.timeline.now
    assert isinstance(force(world, "n2"), Done)
    world.until(lambda: len(world.active_on("alpha")) == 1, 30_000, "they go on")
    assert shots(world, began) == []
    assert voters(world, "n2") == {"n1", "n2", "n3"}
    power_on(world, "n4")
    finish(world)
    shrinks_to(world, *world.names)


def test_lost_history_is_reported_even_after_a_long_time() -> None:
    """The log was shortened in the meantime, but its checkpoint says where force-start began another history."""
    world = settled(2)
    gone, late = alone_with_a_mark(world)
    assert isinstance(force(world, late), Done)
    commit_many(world, late, 420)
    checkpoint = world.host(late).disk.content.checkpoint
    assert checkpoint is not None
    assert len(checkpoint.forced) == 1
    power_on(world, gone)
    assert "mark-alone" not in ids_of(finish(world))
    assert "history lost" in notices(world, gone)


@pytest.mark.parametrize(
    ("lost_commits", "commits"),
    [(COMPACT_AT, 3), (COMPACT_AT, KEPT_ENTRIES + 30), (COMPACT_AT + KEPT_ENTRIES, COMPACT_AT)],
    ids=["ends before the checkpoint", "passes the checkpoint", "has an earlier checkpoint"],
)
def test_a_log_that_was_compacted_after_the_fork_is_replaced(lost_commits: int, commits: int) -> None:
    """The returning node's checkpoint belongs to the lost history, whether or not the DC's log reaches that far."""
    world = settled(2)
    gone, late = alone_with_a_mark(world, more_commits=lost_commits)
    assert world.host(gone).disk.content.checkpoint is not None
    assert isinstance(force(world, late), Done)
    commit_many(world, late, commits)
    power_on(world, gone)
    world.until(lambda: voters(world, gone) == {gone, late}, 10_000, "it has the DC's log, and votes")
    assert "history lost" in notices(world, gone)
    assert "differ" not in notices(world, gone)
    world.host(gone).crash_daemon(restart_after_ms=500)
    world.run(1_000)
    assert "mark-alone" not in ids_of(finish(world))


def test_a_node_that_was_away_for_a_long_time_reports_no_lost_history() -> None:
    """Its log is only old: there was no force-start."""
    world = settled(3)
    dc, away = pair(world)
    world.boots_fenced = False
    power_off(world, away)
    commit_many(world, dc, 420)
    power_on(world, away)
    finish(world)
    assert "history lost" not in notices(world, away)
