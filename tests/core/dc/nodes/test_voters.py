"""When the DC gives a node a vote, and when it takes one away."""

from __future__ import annotations

from typing import Any

import pytest
from msgspec.structs import asdict, replace

from hashelld.cib.edit import Delete
from hashelld.core.effects import Remembered
from hashelld.model.ids import NO_VERSION, NodeId, Version
from hashelld.wire.log import Admission, Barrier, Change, Confirmation, Departure, Electorate, ElectorateChange
from tests.core.dc.dc_rig import DcRig
from tests.core.node_rig import FIRST, FOUNDED, SECOND, A, B, C, D, E, NodeRig, commit, nodes, voters


WINDOW_MS = 10_000


def shrinking(names: str, **modes: Any) -> Electorate:
    return voters(names, last_man_standing_ms=WINDOW_MS, **modes)


def off(node: NodeId) -> Change:
    return Confirmation(node=node, incarnation=FIRST, by="ipmi")


def deleted(node: NodeId) -> Change:
    return replace(commit(""), edits=(Delete(node),))


def catch_up(dc: DcRig, node: NodeId, **beat: Any) -> None:
    """The node joins and stores the whole log, and its beat says so."""
    dc.hear(node, stored=dc.state.log.version, **beat)
    dc.join(node)
    dc.store(node)


def changes(dc: DcRig) -> list[Any]:
    """What the DC orders now."""
    dc.voters.on_time(dc.now, 0)
    return dc.ordered()


def electorates(dc: DcRig) -> list[str]:
    return ["".join(sorted(change.electorate.votes)) for change in changes(dc)]


# One change at a time.


def test_no_change_is_ordered_before_the_barrier_is_acknowledged():
    dc = DcRig(heard="b", log=[off(C), deleted(C)], has_barrier=False)
    assert electorates(dc) == []
    dc.add()
    assert electorates(dc) == ["ab"]


def test_each_change_waits_until_the_one_before_is_acknowledged():
    """Node c has lost its data, d is deleted, and e is gone."""
    dc = DcRig(shrinking("abcdefg"), heard="bfg", log=[off(D), deleted(D), off(E)])
    dc.wait(WINDOW_MS)
    for expected in ("abdefg", "abefg", "abcefg", "abcfg"):
        catch_up(dc, C, is_voter=expected == "abcfg")
        assert electorates(dc) == [expected]
        assert electorates(dc) == []
        dc.add()


# Adding.


@pytest.mark.parametrize(
    ("then", "expected"),
    [
        pytest.param(lambda _: None, ["abcd"], id="it has done both"),
        pytest.param(lambda dc: dc.nodes.on_not_joined(D), [], id="it has not joined"),
        pytest.param(lambda dc: dc.add(Barrier()), [], id="it lacks an entry"),
        pytest.param(lambda dc: dc.hear(D, incarnation=SECOND), [], id="it has restarted since"),
        pytest.param(lambda dc: dc.nodes.leaves(D), [], id="it has asked to leave"),
        pytest.param(lambda dc: dc.hear(D, is_leaving=True), [], id="its beat says that it leaves"),
        pytest.param(lambda dc: (dc.add(deleted(D), is_acknowledged=False), dc.store(D)), [], id="it is being deleted"),
    ],
)
def test_a_node_gets_a_vote_when_it_has_joined_and_stored_the_whole_log(then, expected):
    dc = DcRig(heard="bc", log=[commit("node d")], settings={"founding": voters("abcd")})
    catch_up(dc, B)
    catch_up(dc, D)
    then(dc)
    assert electorates(dc) == expected


@pytest.mark.parametrize(
    ("text", "in_file", "expected"),
    [
        pytest.param("node d:remote", (D,), [Admission(D)], id="file and configuration agree"),
        pytest.param("node d:remote", (), [], id="not if only the configuration calls it remote"),
        pytest.param("node d", (D,), [], id="not if only the file calls it remote"),
    ],
)
def test_a_remote_node_is_added_once_and_without_a_vote(text, in_file, expected):
    file = {"founding": voters("abc" if in_file else "abcd"), "remotes": in_file}
    dc = DcRig(heard="bc", settings=file, stored=asdict(NodeRig(log=[commit(text)]).stored))
    catch_up(dc, D)
    assert changes(dc) == expected
    catch_up(dc, D)
    assert changes(dc) == []


@pytest.mark.parametrize(
    ("before", "after", "remark"),
    [
        pytest.param("a", voters("ac", two_node=True), "", id="a second one keeps it"),
        pytest.param("ab", voters("abc"), "; two_node ends, because it is for two nodes", id="a third one ends it"),
    ],
)
def test_two_node_ends_with_the_entry_that_adds_a_third_voter(before, after, remark):
    dc = DcRig(voters(before, two_node=True), log=[commit("node c")], settings={"founding": voters("abc")})
    catch_up(dc, C)
    assert changes(dc) == [ElectorateChange(after, f"c has joined{remark}")]


# Lost data.


def test_a_voter_with_an_older_store_is_removed_and_gets_its_votes_back_by_a_second_entry():
    before = Electorate(votes={A: 2, B: 2, C: 3})
    dc = DcRig(before, heard="b", stored={"remembered": {C: Remembered(FIRST, Version(FOUNDED, 1))}})
    dc.hear(C, incarnation=SECOND, stored=NO_VERSION)
    catch_up(dc, C)
    assert changes(dc) == [ElectorateChange(Electorate(votes={A: 2, B: 2}), "c has lost its stored data")]
    assert dc.voters.sound == nodes("ab")
    dc.add()
    catch_up(dc, C)
    assert changes(dc) == [ElectorateChange(before, "c has joined")]
    assert dc.voters.sound == nodes("abc")


@pytest.mark.parametrize("remembered", [{}, {C: Remembered(FIRST, NO_VERSION)}], ids=["never heard", "heard empty"])
def test_a_voter_that_never_had_data_is_not_said_to_have_lost_it(remembered):
    dc = DcRig(heard="b", stored={"remembered": remembered})
    catch_up(dc, C, is_voter=False)
    assert changes(dc) == [ElectorateChange(voters("ab"), "c has not joined yet")]


@pytest.mark.parametrize(
    "then",
    [
        pytest.param(lambda dc: dc.elect(), id="it has reported no log to this DC"),
        pytest.param(lambda dc: (dc.add(Barrier()), dc.store(C)), id="its beat is older than its log"),
        pytest.param(
            lambda dc: dc.add(ElectorateChange(voters("abc"), "")), id="its beat is older than the electorate"
        ),
        pytest.param(lambda dc: dc.lose(C), id="it is lost"),
        pytest.param(lambda dc: dc.lose(B), id="the others are no quorum"),
        pytest.param(lambda dc: dc.hear(B, is_voter=False), id="the intact stores are no quorum"),
    ],
)
def test_removing_a_voter_without_data_needs_a_current_beat_and_a_quorum(then):
    dc = DcRig(heard="b")
    catch_up(dc, C, is_voter=False)
    then(dc)
    assert changes(dc) == []


# Nodes that are deleted or gone.


@pytest.mark.parametrize(
    ("electorate", "heard", "are_off", "are_deleted", "expected"),
    [
        pytest.param("abcde", "bc", "de", "de", ["abc"], id="deleted and off"),
        pytest.param("abc", "b", "", "c", [], id="deleted, but only silent"),
        pytest.param("abc", "b", "c", "", [], id="off, but configured"),
        pytest.param(voters("abc", network_arbiter=C), "b", "c", "", [], id="the arbiter is never configured"),
        pytest.param("abc", "bc", "a", "a", [], id="the DC does not remove itself"),
        pytest.param("abcd", "b", "d", "d", [], id="the others are a quorum only afterwards"),
    ],
)
def test_a_deleted_voter_loses_its_vote_only_when_it_is_off(electorate, heard, are_off, are_deleted, expected):
    dc = DcRig(electorate, heard=heard, log=[*map(off, are_off), *map(deleted, are_deleted)])
    assert electorates(dc) == expected


@pytest.mark.parametrize(("disk", "expected"), [(["disk:1"], ["a"]), ([], [])], ids=["held", "not held"])
def test_the_quorum_disk_counts_for_a_removal_while_the_dc_has_its_vote(disk, expected):
    dc = DcRig(voters("ab", arbiter="disk:1"), log=[off(B), deleted(B)])
    dc.disk.held = nodes(disk)
    assert electorates(dc) == expected


@pytest.mark.parametrize("is_new_dc", [pytest.param(False, id="the loss"), pytest.param(True, id="a later election")])
def test_the_window_of_last_man_standing_begins_with_the_loss_or_the_election(is_new_dc):
    dc = DcRig(shrinking("abc"), heard="bc")
    dc.lose(C)
    dc.add(off(C))
    if is_new_dc:
        dc.wait(1_000)
        dc.elect()
    dc.wait(WINDOW_MS - 1)
    assert (dc.voters.deadline(dc.now), electorates(dc)) == (dc.now + 1, [])
    dc.wait(1)
    assert (dc.voters.deadline(dc.now), electorates(dc)) == (None, ["ab"])


@pytest.mark.parametrize(
    ("electorate", "heard", "log"),
    [
        pytest.param(shrinking("abc"), "b", [], id="it is only silent"),
        pytest.param(shrinking("abc"), "bc", [Departure(C, FIRST)], id="it has left, but is still heard"),
        pytest.param(shrinking("abc"), "bc", [off(A)], id="it is the DC"),
        pytest.param(shrinking("abc", network_arbiter=C), "b", [off(C)], id="it is the arbiter"),
        pytest.param(replace(shrinking(""), votes={A: 1, B: 0}), "", [off(B)], id="it has no vote"),
        pytest.param(shrinking("ab", two_node=True), "", [off(B)], id="it is one of a two_node pair"),
        pytest.param(voters("abc"), "b", [off(C)], id="the mode is off"),
    ],
)
def test_last_man_standing_removes_only_other_voters_that_are_off_and_silent(electorate, heard, log):
    dc = DcRig(electorate, log=log)
    dc.hear(*heard, is_leaving=True)
    assert dc.voters.deadline(dc.now) is None
    dc.wait(WINDOW_MS)
    assert changes(dc) == []


def test_last_man_standing_needs_a_quorum_of_the_present_votes():
    dc = DcRig(shrinking("abcd"), heard="b", log=[off(C), off(D)])
    dc.wait(WINDOW_MS)
    assert changes(dc) == []


@pytest.mark.parametrize(
    ("electorate", "has_barrier", "may_leave", "after"),
    [
        pytest.param(shrinking("ab"), True, True, shrinking("a"), id="its vote is removed"),
        pytest.param(shrinking("ab"), False, False, None, id="it waits until a change may be ordered"),
        pytest.param(shrinking("abc"), True, True, None, id="it keeps it if the others would be no quorum"),
        pytest.param(
            replace(shrinking(""), votes={A: 1, B: 0}), False, True, None, id="without a vote it need not wait"
        ),
        pytest.param(voters("ab"), False, True, None, id="without the mode it need not wait"),
    ],
)
def test_with_last_man_standing_a_node_loses_its_vote_before_it_leaves(electorate, has_barrier, may_leave, after):
    dc = DcRig(electorate, heard="b", has_barrier=has_barrier)
    assert dc.voters.let_go(B, 0) is may_leave
    assert dc.ordered() == ([ElectorateChange(after, "last_man_standing: b leaves")] if after else [])
