"""When a DC acknowledges an entry, whose copies it counts, and when it gives up. `tests.core.log_rig` explains logs."""

from __future__ import annotations

import pytest

from hashelld.cib.digest import digest
from hashelld.core.settings import DiskSettings
from hashelld.wire.log import Barrier, Change, ElectorateChange, Founding
from hashelld.wire.peer import Appended
from tests.core.consensus.disk_rig import PAIR
from tests.core.consensus.replication_rig import Dc
from tests.core.log_rig import founded_by, reform, version
from tests.core.node_rig import SECOND, A, B, commit, nodes


def with_disk(text: str = "1|", names: str = "ab", heard: str = "") -> Dc:
    return Dc(text, {1: founded_by(names, arbiter=PAIR.arbiter)}, heard=heard, settings={"disk": DiskSettings()})


@pytest.mark.parametrize(
    ("log", "founding", "alone", "first"),
    [
        pytest.param("1|", None, None, Barrier(), id="a barrier"),
        pytest.param("", founded_by("abc"), None, founded_by("abc"), id="the creation of the cluster"),
        pytest.param("1|", None, reform("a"), reform("a"), id="the electorate with which it continues alone"),
    ],
)
def test_a_dc_begins_by_storing_an_entry_of_its_epoch(
    log: str, founding: Founding | None, alone: ElectorateChange | None, first: Change
) -> None:
    dc = Dc(log)
    dc.replication.begin(77, founding=founding, alone=alone)
    ((entry,),) = (write.entries for write in dc.take().writes)
    assert (entry.version, entry.change, entry.at_ms) == (version(log + "4"), first, 77)
    assert entry.document == digest(founded_by("abc").cib)


def test_a_commit_has_the_digests_of_its_predecessor_and_of_the_configuration_after_it() -> None:
    dc = Dc()
    dc.order(commit("node d"))
    first, second = dc.state.log.entries
    assert (second.previous, second.document) == (digest(first), digest(founded_by("abcd").cib))


@pytest.mark.parametrize(
    ("voters", "stored_by", "acknowledged"),
    [
        pytest.param("a", "a", [2], id="one of one is enough"),
        pytest.param("a", "", [], id="a single node waits for its disk"),
        pytest.param("abc", "a", [], id="one of three is too few"),
        pytest.param("abc", "ab", [2], id="two of three are enough"),
        pytest.param("abc", "b", [], id="the DC's copy does not count before it is on disk"),
        pytest.param("abc", "bc", [2], id="the followers are enough without the DC"),
        pytest.param("abc", "ade", [], id="nodes outside the electorate do not count"),
        pytest.param("abcd", "ab", [], id="half is too few"),
        pytest.param("abcde", "abb", [], id="a repeated answer counts once"),
        pytest.param("abcde", "abc", [2], id="three of five are enough"),
    ],
)
def test_an_entry_is_acknowledged_when_a_quorum_has_it_on_disk(
    voters: str, stored_by: str, acknowledged: list[int]
) -> None:
    dc = Dc("1|", {1: founded_by(voters)})
    dc.order(stored_by=stored_by)
    assert dc.acknowledge() == acknowledged
    assert dc.replication.has_barrier is bool(acknowledged)


@pytest.mark.parametrize("newest", range(1, 7))
def test_entries_are_acknowledged_up_to_the_newest_that_a_quorum_has(newest: int) -> None:
    dc = Dc("1]")
    for serial in range(2, 7):
        dc.order(stored_by="ab" if serial <= newest else "a")
    assert dc.acknowledge() == list(range(2, newest + 1))


def test_the_dc_stores_once_that_an_entry_is_acknowledged() -> None:
    dc = Dc()
    dc.order(stored_by="ab")
    assert (dc.acknowledge(), dc.acknowledge()) == ([2], [])
    assert [write.acknowledged for write in dc.take().writes] == [version("14")]


@pytest.mark.parametrize("peers", ["bc", "bcde"])
def test_an_entry_of_an_older_epoch_is_acknowledged_only_with_the_barrier(peers: str) -> None:
    """Figure 8 of the Raft paper, (c) and (e). Without the barrier, a node whose log is `13` could still be elected."""
    dc = Dc("1|2", {1: founded_by("abcde")})
    dc.order()
    dc.report(peers, "12")
    assert dc.state.has_quorum(dc.replication.holders(2))
    assert dc.acknowledge() == []
    dc.report("bc", "124")
    assert dc.acknowledge() == [2, 3]


@pytest.mark.parametrize(
    ("stored_by", "acknowledged"),
    [
        pytest.param("ab", [], id="a quorum of the old one is too few"),
        pytest.param("ade", [], id="a quorum of the new one is too few"),
        pytest.param("abd", [2], id="a quorum of both is enough"),
    ],
)
def test_a_change_of_the_electorate_needs_both_electorates(stored_by: str, acknowledged: list[int]) -> None:
    dc = Dc()
    dc.order(reform("abcde"), stored_by=stored_by)
    assert dc.acknowledge() == acknowledged


@pytest.mark.parametrize(
    ("commit_on", "removal_on", "acknowledged"),
    [
        pytest.param("a", "", [], id="the commit waits while the removal is not stored"),
        pytest.param("a", "a", [2, 3], id="both are acknowledged when the removal is stored"),
        pytest.param("ab", "", [2], id="a commit that both nodes have does not wait"),
    ],
)
def test_one_node_of_a_pair_acknowledges_alone_only_when_the_removal_of_its_peer_is_on_disk(
    commit_on: str, removal_on: str, acknowledged: list[int]
) -> None:
    """After a restart without the removal, both would vote again, and only one would have the commit."""
    dc = Dc("1|", {1: founded_by("ab", two_node=True)})
    dc.order(commit("primitive web Dummy"), stored_by=commit_on)
    dc.order(reform("a", two_node=True), stored_by=removal_on)
    assert dc.acknowledge() == acknowledged


@pytest.mark.parametrize(
    ("reports", "matched"),
    [
        pytest.param([], None, id="sending proves nothing"),
        pytest.param(["1134"], 4, id="the newest entry counts"),
        pytest.param(["11"], 2, id="the base counts"),
        pytest.param(["1134", "113"], 4, id="a late answer takes nothing back"),
        pytest.param(["1133"], None, id="the same serial in another epoch does not count"),
        pytest.param(["11344"], None, id="an entry beyond the log does not count"),
        pytest.param([""], None, id="a version before the base does not count"),
    ],
)
def test_a_copy_counts_if_the_peer_reports_a_version_of_this_log(reports: list[str], matched: int | None) -> None:
    dc = Dc("11]3")
    dc.order()
    assert dc.replication.matched(B) is None
    dc.replication.send(dc.now, B)
    for text in reports:
        dc.report("b", text)
    assert dc.replication.matched(B) == matched
    assert dc.replication.has_stored(B, version("1134")) is (matched == 4)
    assert dc.replication.holders(4) == nodes("ab" if matched == 4 else "a")


def test_a_copy_does_not_count_after_the_peer_has_refused_entries() -> None:
    dc = Dc()
    dc.order(stored_by="ab")
    dc.answer("b", Appended(version("14"), matches=False, refused=version("14")))
    assert dc.acknowledge() == []


def test_a_copy_does_not_count_after_a_restart_until_the_new_incarnation_reports_it() -> None:
    dc = Dc()
    dc.order(stored_by="ab")
    dc.hear("b", incarnation=SECOND)
    assert dc.acknowledge() == []
    assert not dc.replication.has_stored(B, version("14"))
    dc.report("b", "14")
    assert dc.acknowledge() == [2]


def test_the_copy_of_a_peer_that_has_lost_stored_data_does_not_count() -> None:
    dc = Dc()
    dc.hear("b", is_voter=False)
    dc.order(stored_by="ab")
    assert dc.replication.holders(2) == {A}


def test_the_copy_of_a_dc_that_has_lost_its_vote_does_not_count() -> None:
    dc = Dc(may_vote=False)
    dc.order(stored_by="ab")
    assert dc.replication.holders(2) == {B}


@pytest.mark.parametrize(
    ("voters", "heard", "stored_by", "may_vote", "vouched"),
    [
        pytest.param("ab", "", "a", True, "134", id="it is asked if its vote makes the quorum"),
        pytest.param("ab", "b", "a", True, "", id="not if the nodes are a quorum without it"),
        pytest.param("abcd", "", "a", True, "", id="not if they are none even with it"),
        pytest.param("ab", "", "", True, "", id="not before an entry of this epoch is stored"),
        pytest.param("ab", "", "a", False, "", id="not by a DC that has lost its vote"),
    ],
)
def test_the_quorum_disk_vouches_only_if_that_acknowledges_an_entry(
    voters: str, heard: str, stored_by: str, may_vote: bool, vouched: str
) -> None:
    dc = with_disk("1|3", voters, heard)
    dc.order(stored_by=stored_by)
    dc.order(stored_by="")
    dc.state.may_vote = may_vote
    dc.replication.ask_disk()
    assert dc.acknowledge() == []
    assert dc.disk_round().vouched == version(vouched)
    assert dc.acknowledge() == ([2, 3] if vouched else [])


def test_the_quorum_disk_does_not_vouch_for_what_is_acknowledged_already() -> None:
    dc = with_disk(heard="b")
    dc.order(stored_by="ab")
    dc.acknowledge()
    dc.lose("b")
    dc.replication.ask_disk()
    assert dc.disk_round().vouched == version("")


@pytest.mark.parametrize(
    ("sound", "has_disk", "initdeads"),
    [
        pytest.param("", False, 1, id="after initdead if its peer has lost stored data"),
        pytest.param("b", False, 4, id="after four slow writes if the nodes are a quorum"),
        pytest.param("", True, 4, id="after four slow writes if the disk makes the quorum"),
    ],
)
def test_a_dc_gives_up_if_its_barrier_is_not_acknowledged(sound: str, has_disk: bool, initdeads: int) -> None:
    dc = with_disk() if has_disk else Dc(heard="")
    dc.hear("b", is_voter="b" in sound)
    dc.order()
    limit_ms = dc.state.started_ms + initdeads * dc.settings.initdead_ms
    assert not dc.replication.is_unheeded(limit_ms - 1)
    assert dc.replication.is_unheeded(limit_ms)


@pytest.mark.parametrize(
    ("change", "lost", "gives_up"),
    [
        pytest.param(reform("abcde"), "cde", True, id="it gives up if only the old electorate has a quorum"),
        pytest.param(reform("abcde"), "", False, id="it stays if the connected nodes can acknowledge the change"),
        pytest.param(reform("abcde"), "bcde", False, id="it stays if it could not withdraw the change"),
        pytest.param(Barrier(), "bcde", False, id="other entries have no limit"),
    ],
)
def test_a_dc_waits_initdead_for_a_change_of_the_electorate(change: Change, lost: str, gives_up: bool) -> None:
    dc = Dc()
    dc.order(stored_by="ab")
    dc.acknowledge()
    dc.lose(*lost)
    assert not dc.replication.is_unheeded(dc.now)
    dc.order(change)
    initdead_ms = dc.settings.initdead_ms
    spans_ms = (initdead_ms - 1, initdead_ms, 10 * initdead_ms)
    assert [dc.replication.is_unheeded(dc.now + span_ms) for span_ms in spans_ms] == [False, gives_up, gives_up]
