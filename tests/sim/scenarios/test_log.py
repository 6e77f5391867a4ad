"""The log and votes: acknowledged entries are never lost, whichever node becomes DC."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashelld.cib.digest import digest
from hashelld.cib.edit import Delete, Put
from hashelld.core.log import COMPACT_AT
from hashelld.model.constraint import Location
from hashelld.model.ids import NO_VERSION, ConstraintId, NodeId, ResourceId, Version
from hashelld.wire.client import AskCommit, Committed, Refused
from hashelld.wire.peer import Append, Appended, Envelope
from tests.searches import tiered
from tests.sim.configuration import mark, primitive
from tests.sim.machines.clients import Commission
from tests.sim.scenarios.steps import (
    commit_many,
    finish,
    ids_of,
    mark_commit,
    other,
    pair,
    settled,
    shown_by,
    status_of,
    was_acknowledged,
)
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate


def newest(world: SimWorld, name: str) -> Version:
    return world.host(name).disk.content.version


def voters(world: SimWorld, name: str) -> set[NodeId]:
    electorate = world.host(name).disk.content.electorate
    return set(electorate.votes) if electorate is not None else set()


def lose_majority_with_a_tail(world: SimWorld, dc: str, *company: str) -> tuple[str, ...]:
    """Cut off the DC and `company` just after it ordered a commit that the other nodes cannot have."""
    rest = tuple(name for name in world.names if name not in (dc, *company))
    world.partition([dc, *company], rest)
    asked = mark_commit(world, dc, "mark-tail")
    at = newest(world, dc)
    world.until(lambda: all(newest(world, name) > at for name in (dc, *company)), 500, "the tail is stored")
    assert not was_acknowledged(asked)
    return rest


@pytest.mark.parametrize("seed", tiered([1, 2, 3]))
def test_figure_eight(seed: int) -> None:
    """An entry of an older epoch may be replaced even if a majority holds it: a DC acknowledges only its own epoch."""

    def only_older_entries(envelope: Envelope) -> list[Envelope]:
        """A long log is sent in parts. The part that begins with the DC's barrier gets lost."""
        body = envelope.body
        if not isinstance(body, Append) or not body.entries:
            return [envelope]
        older = tuple(entry for entry in body.entries if entry.version.epoch < envelope.epoch)
        return [replace(envelope, body=replace(body, entries=older))] if older else []

    world = settled(5, seed=seed, stonith=False)
    holders = pair(world)
    rest = lose_majority_with_a_tail(world, *holders)
    tail = newest(world, holders[0])
    world.network.tongues.update(dict.fromkeys(world.names, only_older_entries))
    world.until(lambda: len(world.dcs()) == 1 and world.dc() in rest, 10_000, "the rest elects")
    second = world.dc()
    assert newest(world, second).serial == tail.serial  # Its barrier, which no other node has.
    world.host(second).crash_daemon()

    world.heal()
    world.until(lambda: [newest(world, name) for name in world.names].count(tail) >= 3, 15_000, "a majority has it")
    world.run(300)
    assert world.dc() in holders
    assert "mark-tail" not in ids_of(shown_by(world, world.dc()))

    for name in holders:
        world.host(name).crash_daemon()
    world.network.tongues.clear()
    world.host(second).start_daemon()
    world.until(lambda: world.dcs() == [second], 15_000, "the second DC is elected again")
    assert "mark-tail" not in ids_of(finish(world))


def test_shorter_log_may_not_lower_version() -> None:
    """A DC with a shorter log replaces a member's last entries with its barrier: the version still rises."""
    world = settled(3)
    dc = world.dc()
    world.boots_fenced = False
    rest = lose_majority_with_a_tail(world, dc)
    before = newest(world, dc)
    world.until(lambda: any(name in rest for name in world.dcs()), 10_000, "the rest elects")
    present = ids_of(finish(world))
    assert "mark-tail" not in present
    assert newest(world, dc) > before


def test_vote_on_disk_before_answer() -> None:
    """A voter that dies while it writes its vote has not answered; it may vote for another candidate."""
    world = settled(3)
    dc = world.dc()
    voters = [name for name in world.names if name != dc]
    for name in voters:
        world.host(name).disk.stall(1_500)
    promised = [world.host(name).disk.content.promised for name in voters]
    world.host(dc).power_cut()
    world.run(1_600)
    world.host(voters[0]).crash_daemon(restart_after_ms=300)
    assert world.host(voters[0]).disk.content.promised >= promised[0]
    finish(world)


def test_a_node_with_a_blank_store_does_not_vote() -> None:
    """A node whose disk was replaced does not count until it was removed and added again."""
    world = settled(3)
    dc, keeper = pair(world)
    blank = other(world, dc, keeper)
    world.boots_fenced = False
    world.host(blank).power_cut()
    world.host(blank).disk.wipe(set_aside=True)
    world.checkers.forget(NodeId(blank))
    kept = mark_commit(world, keeper, "mark-kept")
    world.until(lambda: was_acknowledged(kept), 15_000, "two of three acknowledge")
    world.host(dc).power_cut()
    world.host(blank).boot()
    world.run(25_000)
    assert world.dcs() == [], "a blank store made a quorum"
    assert "mark-kept" in ids_of(finish(world))
    assert all(voters(world, name) == set(world.names) for name in world.names)


def test_a_node_with_a_blank_store_is_heard_again() -> None:
    """Its counter of incarnations was on the old disk, but its heartbeats still do not look old."""
    world = settled(3)
    blank = other(world, world.dc())
    for _ in range(4):
        world.host(blank).crash_daemon()
        world.host(blank).start_daemon()
        world.run(4_000)
    world.boots_fenced = False
    world.host(blank).crash_daemon()
    world.host(blank).disk.wipe(set_aside=True)
    world.checkers.forget(NodeId(blank))
    world.host(blank).start_daemon()
    finish(world)


def test_snapshot_restored() -> None:
    """A node whose store was restored from a copy does not vote: it lost promises and entries that it acknowledged."""
    comes_back_older(is_lying=False)


def test_lying_disk_power_cut() -> None:
    """The same applies to a node whose disk reported writes that it then lost."""
    comes_back_older(is_lying=True)


def comes_back_older(*, is_lying: bool) -> None:
    """A node whose store is older than the others remember does not vote or count."""
    world = settled(3)
    dc, keeper = pair(world)
    old = other(world, dc, keeper)
    world.boots_fenced = False
    content = world.host(old).disk.snapshot()
    world.host(old).disk.is_lying = is_lying
    world.isolate(keeper)
    kept = mark_commit(world, dc, "mark-kept")
    world.until(lambda: was_acknowledged(kept), 15_000, "two of three acknowledge")
    world.host(old).power_cut()
    if not is_lying:
        world.host(old).disk.restore(content)
    world.host(old).disk.is_lying = False
    world.checkers.forget(NodeId(old))
    world.heal()
    if not world.host(keeper).is_powered:
        world.host(keeper).boot()
    world.host(old).boot()
    assert "mark-kept" in ids_of(finish(world))
    assert all(voters(world, name) == set(world.names) for name in world.names)


def test_commit_retry_after_dc_death() -> None:
    """The DC dies during a commit; when the commit is sent again with the same id, it is made only once."""
    world = settled(3)
    dc, asker = pair(world)
    asked = mark_commit(world, asker, "mark-retried")
    world.run(3)
    world.host(dc).power_cut()
    retried = Commission(world, "mark-retried", (mark("mark-retried"),), NodeId(asker))
    world.until(lambda: retried.outcome is not None, 20_000, "the retry is answered")
    assert isinstance(retried.outcome, Committed)
    again = mark_commit(world, asker, "mark-retried")
    world.until(lambda: again.answer is not None, 5_000, "a third time")
    assert again.answer == retried.outcome
    assert not isinstance(asked.answer, Committed) or asked.answer.version == retried.outcome.version
    told = world.answer(asker, AskCommit(id="mark-retried"))
    assert isinstance(told, Committed)
    assert told.version == retried.outcome.version
    assert "mark-retried" in ids_of(finish(world))


def test_commit_is_safe_when_a_store_that_held_it_is_lost() -> None:
    """Three of five nodes store a commit, and one of them loses its store before the shell gets its answer."""
    world = settled(5)
    dc, asker = pair(world)
    lost, keeper, absent = (name for name in world.names if name not in (dc, asker))
    world.boots_fenced = False
    world.host(absent).power_cut()
    world.cut_way(dc, asker)
    asked = mark_commit(world, asker, "mark-late")
    world.until(lambda: "mark-late" in ids_of(shown_by(world, dc)), 15_000, "three of five acknowledge")
    world.host(lost).power_cut()
    world.host(lost).disk.wipe(set_aside=True)
    world.checkers.forget(lost)
    assert not was_acknowledged(asked)
    asked = mark_commit(world, keeper, "mark-late")
    world.until(lambda: asked.answer is not None, 5_000, "the answer that was lost")
    assert was_acknowledged(asked)
    assert "mark-late" in ids_of(finish(world))


def test_asking_for_an_unknown_commit_is_refused() -> None:
    world = settled(3)
    told = world.answer("n1", AskCommit(id="never-sent"))
    assert isinstance(told, Refused)
    assert told.code == "unknown-commit"


def test_crossing_commits_invalid_together() -> None:
    """One commit deletes a resource, the other refers to it: each is valid alone, but not both together."""
    world = settled(3)
    world.committed("n1", Put(primitive("doomed")))
    base = shown_by(world, "n1").version
    refers = Location(id=ConstraintId("near"), resource=ResourceId("doomed"), node=NodeId("n1"), score="100")
    first = world.commit("n1", Delete("doomed"), base=base)
    second = world.commit("n1", Put(refers), base=base)
    world.until(lambda: first.answer is not None and second.answer is not None, 10_000, "both are answered")
    assert sorted(was_acknowledged(asked) for asked in (first, second)) == [False, True]
    present = ids_of(finish(world))
    assert not ("near" in present and "doomed" not in present)


def test_unacknowledged_tail_replaced() -> None:
    """Entries that only a cut-off DC stored are replaced when it returns; the shell was not told that they are safe."""
    world = settled(5)
    dc = world.dc()
    world.boots_fenced = False
    rest = lose_majority_with_a_tail(world, dc, other(world, dc))
    world.until(lambda: any(name in rest for name in world.dcs()), 10_000, "the rest elects")
    kept = Commission(world, "mark-kept", (mark("mark-kept"),), NodeId(rest[0]))
    world.until(lambda: isinstance(kept.outcome, Committed), 15_000, "the rest acknowledges")
    present = ids_of(finish(world))
    assert "mark-kept" in present
    assert "mark-tail" not in present


def test_checkpoint_keeps_electorate() -> None:
    """A long log is shortened; a node that was away gets the checkpoint, and all nodes still know the electorate."""
    world = settled(3)
    dc, away = pair(world)
    world.boots_fenced = False
    world.host(away).power_cut()
    first = world.committed(dc, mark("mark-first"), commit="mark-first")
    commit_many(world, dc, 450)
    checkpoint = world.host(dc).disk.content.checkpoint
    assert checkpoint is not None
    assert checkpoint.version.serial > first.serial
    world.host(away).boot()
    world.until(lambda: newest(world, away) == newest(world, dc), 20_000, "the newcomer has the log")
    for name in world.names:
        world.host(name).power_cut()
    world.boot()
    assert "mark-first" in ids_of(finish(world))
    assert all(voters(world, name) == set(world.names) for name in world.names)
    told = world.answer(away, AskCommit(id="mark-first"))
    assert isinstance(told, Committed)
    assert told.version == first
    assert told.version > NO_VERSION


def answers_to(world: SimWorld, dc: str, follower: str, message: Append) -> list[Appended]:
    """Deliver this in place of the DC's next `Append`, and none after it for a moment; returns the answers."""
    waiting = [message]
    answers: list[Appended] = []

    def send(envelope: Envelope) -> list[Envelope]:
        if not isinstance(envelope.body, Append):
            return [envelope]
        return [replace(envelope, body=waiting.pop())] if waiting else []

    def answer(envelope: Envelope) -> list[Envelope]:
        if isinstance(envelope.body, Appended):
            answers.append(envelope.body)
        return [envelope]

    world.network.tongues[NodeId(dc)] = send
    world.network.tongues[NodeId(follower)] = answer
    world.until(lambda: not waiting, 5_000, "the DC sends entries")
    world.run(100)
    world.network.tongues.clear()
    return answers


def test_late_entries_from_before_the_checkpoint_change_nothing() -> None:
    """They repeat what the follower has compacted: it keeps its log, and does not ask for the DC's checkpoint."""
    world = settled(2)
    dc, follower = pair(world)
    commit_many(world, dc, COMPACT_AT - 20)
    old = world.host(dc).disk.content.entries
    commit_many(world, dc, 20)
    world.run(100)
    stored = world.host(follower).disk.content
    checkpoint, entries = stored.checkpoint, stored.entries
    assert checkpoint is not None
    matched = Appended(old[-1].version, matches=True, applied=entries[-1].version.serial)
    for late, expected in (
        (Append(NO_VERSION, "", old[:5], old[4].version), []),
        (Append(old[4].version, digest(old[4]), (), old[4].version), []),
        (Append(NO_VERSION, "", old, old[-1].version), [matched]),
    ):
        assert answers_to(world, dc, follower, late) == expected
        stored = world.host(follower).disk.content
        assert (stored.checkpoint, stored.entries) == (checkpoint, entries)
    assert not status_of(world, follower).notices
    finish(world)


@pytest.mark.parametrize("has_successor", [False, True])
def test_another_entry_with_the_same_version_is_not_reported_as_stored(has_successor: bool) -> None:
    """The follower shows the fault and keeps its log: the DC must not count it as a copy."""
    world = settled(2)
    dc, follower = pair(world)
    *_, before, last = world.host(follower).disk.content.entries
    twin = replace(last, at_ms=last.at_ms + 1)
    successor = replace(twin, version=Version(last.version.epoch, last.version.serial + 1), previous=digest(twin))
    message = Append(before.version, digest(before), (twin, successor) if has_successor else (twin,), last.version)
    assert answers_to(world, dc, follower, message) == []
    assert newest(world, follower) == last.version
    assert any("this log and the DC's differ" in notice for notice in status_of(world, follower).notices)
    finish(world)
