"""Changing votes and quorum modes while the cluster runs."""

from __future__ import annotations

import pytest

from hashelld.model.ids import NodeId
from hashelld.wire.client import ChangeQuorum, Done
from hashelld.wire.log import Electorate
from tests.sim.modes import Mode, founding
from tests.sim.scenarios.quorum.steps import changes, electorate, history, power_off, refusal_text
from tests.sim.scenarios.steps import (
    finish,
    ids_of,
    mark_commit,
    other,
    settled,
    status_of,
    was_acknowledged,
)


pytestmark = pytest.mark.gate


@pytest.mark.parametrize("seed", range(1, 9))
def test_votes_changed_and_cut(seed: int) -> None:
    """Votes move from one half to the other during a partition: there are never two quorums, whatever was stored."""
    world = settled(4, seed=seed, mode=Mode.WEIGHTED)
    dc = world.dc()
    wish = ChangeQuorum(votes={NodeId("n1"): 1, NodeId("n3"): 3})
    asked = world.ask(dc, wish)
    world.run(seed)
    world.partition(["n1", "n2"], ["n3", "n4"])
    marks = [mark_commit(world, name, f"mark-{name}") for name in world.names]
    world.run(12_000)
    assert len(world.dcs()) <= 1
    acknowledged = {f"mark-{mark.node}" for mark in marks if was_acknowledged(mark)}
    assert not acknowledged & {"mark-n1", "mark-n2"} or not acknowledged & {"mark-n3", "mark-n4"}
    assert acknowledged <= ids_of(finish(world))
    again = electorate(world, "n1").votes
    assert again in (world.founding.votes, {"n1": 1, "n2": 1, "n3": 3, "n4": 0})
    if isinstance(asked.answer, Done):
        assert again["n3"] == 3


@pytest.mark.parametrize("seed", range(1, 9))
def test_tie_breaker_moved_by_commit(seed: int) -> None:
    """The tie-breaker changes during a partition: at most one half goes on, and it loses no commits."""
    world = settled(4, seed=seed, mode=Mode.TIE_BREAKER)
    asked = world.ask(world.dc(), ChangeQuorum(tie_order=("n3",)))
    world.run(seed)
    world.partition(["n1", "n2"], ["n3", "n4"])
    marks = {name: mark_commit(world, name, f"mark-{name}") for name in world.names}
    world.run(12_000)
    assert len(world.dcs()) <= 1
    kept = {f"mark-{name}" for name, mark in marks.items() if was_acknowledged(mark)}
    assert kept <= ids_of(finish(world))
    if isinstance(asked.answer, Done):
        assert electorate(world, "n1").tie_breaker == "n3"
        world.partition(["n1", "n2"], ["n3", "n4"])
        world.run(8_000)
        assert set(world.dcs()) <= {"n3", "n4"}
        assert len(world.dcs()) == 1
        finish(world)


def test_invalid_electorates_are_refused() -> None:
    """So are electorates that would leave the connected nodes without a quorum."""
    world = settled(3)
    power_off(world, other(world, "n1", world.dc()))
    world.run(5_000)
    by = world.dc()
    absent = next(name for name in world.names if not world.host(name).is_powered)
    wrong = {
        "two nodes with one vote each": ChangeQuorum(two_node=True),
        "0 to 100 votes": ChangeQuorum(votes={NodeId("n1"): 101}),
        "no node would have a vote": ChangeQuorum(votes=dict.fromkeys(world.names, 0)),
        "n9 has no vote": ChangeQuorum(votes={NodeId("n9"): 1}),
        "is not a node with a vote": ChangeQuorum(tie_order=("n9",)),
        "each once": ChangeQuorum(tie_order=("lowest", "highest")),
        "the connected nodes would have no quorum": ChangeQuorum(votes={NodeId(absent): 5}),
        "last_man_standing is off": ChangeQuorum(last_man_standing_window_ms=5_000),
    }
    before = electorate(world, by)
    for reason, wish in wrong.items():
        assert reason in refusal_text(world.answer(by, wish))
    assert electorate(world, by) == before
    same = world.answer(by, ChangeQuorum(wait_for_all=False))
    assert same == Done("the votes and modes have these values already")


def test_quorum_modes_can_be_changed_while_the_cluster_runs() -> None:
    """Each change is one entry of the log, and appears in the history."""
    world = settled(4)
    by = other(world, world.dc())
    changes(world, by, ChangeQuorum(tie_order=("highest",)))
    changes(world, by, ChangeQuorum(last_man_standing=True, last_man_standing_window_ms=3_000))
    changes(world, by, ChangeQuorum(wait_for_all=True))
    finish(world)
    status = status_of(world, by)
    assert status.quorum.modes == ("wait_for_all", "auto_tie_breaker n4 (highest)", "last_man_standing 3s")
    assert any("auto_tie_breaker highest" in text for text in history(world, by))
    assert any("hashelld.toml on this node says wait_for_all off" in notice for notice in status.notices)
    changes(world, by, ChangeQuorum(tie_order=(), last_man_standing=False, wait_for_all=False))
    finish(world)
    assert electorate(world, by) == world.founding
    assert status_of(world, by).notices == ()


def test_one_change_at_a_time() -> None:
    """While the newest electorate is not acknowledged, another change is refused, and the answer says why."""
    world = settled(3)
    dc = world.dc()
    for name in world.names:
        if name != dc:
            world.host(name).disk.stall(1_500)
    first = world.ask(dc, ChangeQuorum(votes={NodeId("n1"): 2}))
    world.run(20)
    assert "is not complete yet" in refusal_text(world.answer(dc, ChangeQuorum(votes={NodeId("n2"): 2})))
    world.until(lambda: first.answer is not None, 10_000, "the first is acknowledged")
    assert isinstance(first.answer, Done)
    finish(world)


def test_toml_differs_by_nodes() -> None:
    """Files name other nodes, votes and modes than the log: the nodes still join, and status shows the differences."""
    world = settled(3)
    world.rewrite("n2", Electorate(votes={NodeId("n2"): 3, NodeId("n1"): 1}, two_node=True))
    world.rewrite("n3", founding(world.names, Mode.EVERYTHING))
    for name in ("n2", "n3"):
        world.host(name).crash_daemon()
        world.run(200)
        world.host(name).start_daemon()
        world.run(5_000)
    assert electorate(world, "n1") == world.founding
    notices = status_of(world, "n2").notices
    assert any("does not name n3" in notice for notice in notices)
    assert any("gives n2 3 votes, but in the cluster it has 1" in notice for notice in notices)
    assert any("says two_node on, but in the cluster it is off" in notice for notice in notices)
    world.rewrite("n2", world.founding)
    world.host("n2").crash_daemon()
    world.host("n2").start_daemon()
    finish(world)
    assert electorate(world, "n1") == world.founding
