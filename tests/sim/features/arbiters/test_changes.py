"""Arbiters and quorum disks are added, removed and replaced while services run."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashelld.cib.edit import Put
from hashelld.core.settings import Watchdog
from hashelld.model.ids import Epoch, NodeId
from hashelld.model.node import Node
from hashelld.wire.client import ChangeQuorum, ForceStart, Refused
from hashelld.wire.log import LOWEST
from hashelld.wire.sector import BLOCK_BYTES, Sector, encode_sector, offset_of
from tests.sim.configuration import mark
from tests.sim.features.arbiters.steps import (
    ANSWER_MS,
    Kind,
    asked,
    done,
    having,
    member,
    notices,
    prepare,
    restart,
    running,
)
from tests.sim.features.arbiters.world import PATH, ChangingWorld
from tests.sim.machines.clients import Commission
from tests.sim.machines.qdisk import Path
from tests.sim.modes import Mode
from tests.sim.runs import configure
from tests.sim.scenarios.quorum.qdisk_steps import acknowledged, elected
from tests.sim.scenarios.quorum.steps import power_off, power_on, refusal_text
from tests.sim.scenarios.steps import commit_many, finish, ids_of, leave, shots, stand_alone, status_of


pytestmark = pytest.mark.gate


def commit_often(world: ChangingWorld, until_ms: int) -> None:
    """A commit every 500 ms. `finish` looks for those that were acknowledged."""
    if world.timeline.now < until_ms:
        name = f"mark{world.timeline.now}"
        Commission(world, name, (mark(name),), node=world.nodes[world.timeline.now // 500 % 2])
        world.timeline.after(500, lambda: commit_often(world, until_ms))


def survives_its_dc(world: ChangingWorld) -> None:
    """The DC loses power, another node takes over, and all is repaired."""
    lost, kept = world.dc(), member(world)
    power_off(world, lost)
    world.until(lambda: world.active_on("alpha") == world.active_on("beta") == [kept], 60_000, f"{kept} takes over")
    acknowledged(world, kept, f"mark-alone{world.timeline.now}")
    finish(world)


def refused(world: ChangingWorld, wish: ChangeQuorum, code: str) -> str:
    before, answer = world.electorate, asked(world, wish)
    assert isinstance(answer, Refused), answer
    assert (answer.code, world.electorate) == (code, before)
    return answer.text


@pytest.mark.parametrize("kind", Kind)
def test_a_pair_gets_one_loses_it_and_gets_another(kind: Kind) -> None:
    """Nothing restarts, nobody is fenced, and no commit is lost."""
    world = running()
    before = list(world.checkers.starts)
    commit_often(world, world.timeline.now + 12_000)
    prepare(world, kind)
    assert world.electorate.two_node
    assert f"cluster quorum set {kind.value} " in notices(world, "n1")
    assert "two_node off" in done(world, kind.on(world))
    assert not notices(world, "n1")
    assert "already" in done(world, kind.on(world))
    kind.break_down(world)
    world.run(3_000)
    assert "warning: neither node can continue" in done(world, kind.off())
    assert (world.electorate.votes, world.electorate.two_node) == ({"n1": 1, "n2": 1}, False)
    world.renew_extra()
    world.shared.replace("another")
    world.shared.mend()
    world.switch_extra(is_on=kind is Kind.ARBITER)
    done(world, kind.on(world))
    finish(world)
    assert [one for one in world.checkers.starts if one not in before and one[2] != "fencing"] == []
    assert not shots(world)
    assert status_of(world, "n1").quorum.total == 3
    survives_its_dc(world)


@pytest.mark.parametrize("kind", Kind)
def test_two_node_comes_back_if_it_is_asked_for(kind: Kind) -> None:
    world = having(kind)
    kind.break_down(world)
    assert "warning" not in done(world, kind.off(two_node=True))
    lost, kept = world.dc(), member(world)
    power_off(world, lost)
    stand_alone(world, kept)
    assert shots(world) == [(kept, lost)]


@pytest.mark.parametrize("kind", Kind)
def test_watchdogs_fence_once_the_pair_has_a_third_vote(kind: Kind) -> None:
    """With `two_node` they do not, so nothing has started before."""
    world = ChangingWorld(2, watchdog=Watchdog(timeout_ms=2_000, stop_budget_ms=3_000))
    world.boot()
    configure(world)
    prepare(world, kind)
    assert not world.active_on("alpha")
    done(world, kind.on(world))
    world.until(lambda: bool(world.active_on("alpha")), 1_000, "a new plan")
    world.run(2_000)
    kept = world.dc()
    world.isolate(member(world))
    world.until(lambda: world.active_on("alpha") == world.active_on("beta") == [kept], 40_000, f"{kept} takes over")
    finish(world)


def test_an_arbiter_ends_the_tie_breaker_and_gets_a_compacted_log() -> None:
    world = running(mode=Mode.TIE_BREAKER)
    commit_many(world, world.dc(), 410)
    prepare(world, Kind.ARBITER)
    assert done(world, Kind.ARBITER.on(world)) == "n3 is the arbiter, auto_tie_breaker off"
    assert world.host("n3").disk.content.checkpoint is not None
    power_off(world, "n1")
    world.run(3_000)
    acknowledged(world, "n2", "mark-without-tie-breaker")


def test_a_disk_replaces_the_arbiter_with_which_the_cluster_was_created() -> None:
    world = ChangingWorld(2)
    world.name_arbiter()
    for name in world.names:
        world.host(name).settings = replace(world.host(name).settings, file_digest="file")
    world.founding = world.host("n1").settings.founding
    world.switch_extra(is_on=True)
    world.boot()
    elected(world, "n1", "n2")
    world.run(2_000)
    done(world, Kind.ARBITER.off())
    prepare(world, Kind.DISK)
    done(world, Kind.DISK.on(world))
    assert world.electorate.votes == {"n1": 1, "n2": 1}
    assert world.electorate.arbiter == world.shared.voter


def test_the_answer_says_that_it_has_no_vote_beside_three_nodes() -> None:
    world = running(3)
    prepare(world, Kind.ARBITER)
    assert "no vote while the nodes' votes are odd" in done(world, Kind.ARBITER.on(world))


def test_a_former_arbiter_is_not_awaited_and_does_no_harm_when_it_returns() -> None:
    """Its store still says that it votes."""
    world = having(Kind.ARBITER)
    world.switch_extra(is_on=False)
    done(world, Kind.ARBITER.off())
    for name in world.nodes:
        world.host(name).power_cut()
    world.boot()
    world.until(lambda: bool(world.active_on("alpha")), 6_000, "a start, long before initdead")
    assert set(world.daemon("n1").node.state.members) == {"n1", "n2"}
    power_off(world, "n1")
    world.switch_extra(is_on=True)
    world.run(8_000)
    assert not world.dcs()
    power_on(world, "n1")
    world.until(lambda: status_of(world, "n3").quorum.arbiter is None, 10_000, "it learns of its removal")
    assert "an arbiter without a vote" in refusal_text(forced_alone(world, "n3"))
    leave(world, "n3", 500)
    world.switch_extra(is_on=False)
    finish(world)
    assert not shots(world)


def test_a_former_arbiter_does_not_show_its_last_report_as_the_present() -> None:
    """It still gets the log, but the DC no longer tells it what runs."""
    world = having(Kind.ARBITER)
    assert status_of(world, "n3").unknown == ()
    done(world, Kind.ARBITER.off())
    world.run(1_000)
    assert {one.node for one in status_of(world, "n3").unknown or ()} == {"n1", "n2"}


def forced_alone(world: ChangingWorld, name: str) -> Refused:
    world.isolate(name)
    world.run(2_000)
    answer = world.answer(name, ForceStart())
    assert isinstance(answer, Refused), answer
    return answer


def test_a_new_arbiter_does_not_inherit_the_vote_of_its_namesake() -> None:
    """It reads the entry that added the former one, but not yet the one that removed it."""
    world = having(Kind.ARBITER)
    power_off(world, "n3")
    done(world, Kind.ARBITER.off())
    world.renew_extra()
    world.switch_extra(is_on=True)
    world.run(3_000)
    content = world.host("n3").disk.content
    assert (content.version, content.may_vote) == (world.newest.disk.content.version, False)
    done(world, Kind.ARBITER.on(world))
    assert world.host("n3").disk.content.may_vote


def test_a_heartbeat_that_was_sent_before_the_request_proves_nothing() -> None:
    """The arbiter dies with a heartbeat on its way, which arrives after the request."""
    world = running()
    prepare(world, Kind.ARBITER)
    dc, under_way = world.dc(), []
    while not under_way:
        world.run(1)
        under_way = [
            beat for at_ms, beat in world.daemon(dc).socket if beat.sender == "n3" and at_ms > world.timeline.now
        ]
    world.renew_extra()
    answer = world.answer(dc, Kind.ARBITER.on(world), ANSWER_MS)
    assert isinstance(answer, Refused)
    assert "does not hear n3" in answer.text


def test_an_absent_arbiter_is_removed_after_a_force_start() -> None:
    world = having(Kind.ARBITER)
    power_off(world, "n2", "n3")
    world.run(3_000)
    world.answer("n1", ForceStart())
    world.run(1_000)
    world.answer("n1", Kind.ARBITER.off())
    assert (world.electorate.votes, world.electorate.network_arbiter) == ({"n1": 1}, None)
    world.switch_extra(is_on=False)
    finish(world)
    assert world.electorate.votes == {"n1": 1, "n2": 1}


def test_a_disk_that_is_put_back_forgets_no_commit() -> None:
    """It has the sectors of an earlier time, and vouches for a commit that one node lacks."""
    world = having(Kind.DISK)
    taken_out = bytes(world.shared.data)
    done(world, Kind.DISK.off())
    acknowledged(world, "n1", "mark-between")
    world.shared.data = bytearray(taken_out)
    done(world, Kind.DISK.on(world))
    dc, behind = world.dc(), member(world)
    power_off(world, behind)
    acknowledged(world, dc, "mark-last")
    power_off(world, dc)
    power_on(world, behind)
    world.run(10_000)
    assert not world.dcs()
    assert {"mark-between", "mark-last"} <= ids_of(finish(world))


# -- refusals


def test_an_arbiter_that_is_not_ready_is_refused_with_the_reason() -> None:
    world = running()
    wish, dc, other = Kind.ARBITER.on(world), world.dc(), member(world)
    assert "does not know n3; add it to [[nodes]]" in refused(world, wish, "invalid")
    assert "n2 is a node of the cluster" in refused(world, ChangeQuorum(arbiter="n2"), "invalid")
    world.name_arbiter()
    restart(world)
    assert "does not hear n3" in refused(world, wish, "busy")
    world.switch_extra(is_on=True)
    dc, other = world.dc(), member(world)
    world.partition([other], ["n3"])
    assert f"{other} and n3 do not hear each other" in refused(world, wish, "busy")
    world.heal()
    file = world.host("n3").settings.founding
    world.rewrite("n3", file, timings="other")
    restart(world, "n3")
    assert f"other timings than that on {dc}" in refused(world, wish, "busy")
    world.rewrite("n3", replace(file, network_arbiter=None))
    restart(world, "n3")
    assert "lacks arbiter = true" in refused(world, wish, "busy")


def test_a_disk_that_is_not_ready_is_refused_with_the_reason() -> None:
    world = running()
    wish = Kind.DISK.on(world)
    assert "was started with no quorum disk" in refused(world, wish, "invalid")
    prepare(world, Kind.DISK)
    dc, other = world.dc(), member(world)
    assert f"was started with the quorum disk {PATH}" in refused(world, ChangeQuorum(disk="/dev/sdx"), "invalid")
    world.shared.set_path(Path.HANGS, other)
    assert f"{other} does not write to the disk" in refused(world, wish, "busy")
    world.shared.mend()
    world.shared.set_path(Path.FAILS, dc)
    assert f"{dc} cannot use the disk: EIO" in refused(world, wish, "busy")
    world.shared.mend()
    settings = world.host(other).settings
    assert settings.disk is not None
    world.host(other).settings = replace(settings, disk=replace(settings.disk, tko=20))
    restart(world, other)
    assert "another interval or tko" in refused(world, wish, "busy")


@pytest.mark.parametrize(
    ("sector", "words"),
    [
        (Sector(node=NodeId("db1"), cluster="db-1234", counter=2), "another cluster has written to it"),
        (Sector(node=NodeId("n9"), counter=2, promised=Epoch(900, NodeId("n9"))), "if it has a later history"),
    ],
)
def test_a_disk_with_another_past_is_refused(sector: Sector, words: str) -> None:
    world = running()
    world.shared.data[offset_of(2, 0) : offset_of(2, 0) + BLOCK_BYTES] = encode_sector(2, sector)
    prepare(world, Kind.DISK)
    assert words in refused(world, Kind.DISK.on(world), "busy")
    assert bool(world.shared.written) == (not sector.cluster)


def test_one_thing_is_changed_at_a_time() -> None:
    world = having(Kind.ARBITER)
    assert "remove it first: cluster quorum set arbiter off" in refused(world, ChangeQuorum(arbiter="n9"), "invalid")
    for wish in (ChangeQuorum(arbiter="", disk=""), ChangeQuorum(arbiter="", tie_order=(LOWEST,))):
        assert "one after the other" in refused(world, wish, "invalid")


@pytest.mark.parametrize("kind", Kind)
def test_nothing_is_removed_that_the_cluster_needs(kind: Kind) -> None:
    world = having(kind)
    kept = world.dc()
    power_off(world, member(world))
    world.run(3_000)
    assert "would have no quorum" in refusal_text(world.answer(kept, kind.off(two_node=True)))
    kind.break_down(world)
    world.run(6_000)
    assert "no DC with a quorum" in refusal_text(world.answer(kept, kind.off()))


def test_an_arbiter_that_is_dc_is_not_removed() -> None:
    world = having(Kind.ARBITER)
    world.partition(["n1"], ["n2"])
    elected(world, "n3")
    world.run(1_000)
    assert "the arbiter n3 is DC" in refusal_text(world.answer("n1", Kind.ARBITER.off()))


def test_an_arbiter_without_a_vote_cannot_be_configured_as_a_node() -> None:
    world = running()
    prepare(world, Kind.ARBITER)
    commit = world.commit("n1", Put(Node(id=world.extra)))
    world.run(1_000)
    assert commit.answer is not None
    assert "n3 is an arbiter in hashelld.toml" in refusal_text(commit.answer)
