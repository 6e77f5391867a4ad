"""Changes of the electorate: which are allowed, and how differences from hashelld.toml are reported."""

from __future__ import annotations

import pytest

from hashelld.cib.document import Cib
from hashelld.core.log import advance, members_of
from hashelld.core.quorum.electorate import (
    awaited,
    disagreements,
    is_pair_without_mode,
    told_change,
    told_consequence,
    with_joined,
)
from hashelld.model.ids import Epoch, NodeId, Version
from hashelld.model.node import Node
from hashelld.takeover.electorate import NotPossible, changed
from hashelld.wire.client import ChangeQuorum
from hashelld.wire.log import DISK, LOWEST, Change, Checkpoint, Electorate, ElectorateChange, Entry, Founding
from tests.core.node_rig import C, commit, founding, voters


def votes(words: str) -> dict[NodeId, int]:
    """`a2 b` are two votes of a and one of b."""
    return {NodeId(word[0]): int(word[1:] or 1) for word in words.split()}


def electorate(words: str, *order: str, two_node: bool = False) -> Electorate:
    return Electorate(votes={}, tie_order=order, two_node=two_node).with_votes(votes(words))


ALL = frozenset(map(NodeId, "abcdef"))
PAIR = electorate("a b", two_node=True)
THREE = electorate("a b c")
TWO = electorate("a b")
WITH_ARBITER = voters("abc", network_arbiter=C)
WITH_DISK = voters("ab", arbiter=DISK + "u1")


def entry(serial: int, change: Change) -> Entry:
    return Entry(version=Version(Epoch(1, NodeId("a")), serial), change=change, previous="", document="", at_ms=0)


def state(founded: Electorate, *later: Change, nodes: str = "") -> Checkpoint:
    """The state after a log that begins with this founding."""
    cib = Cib(tuple(Node(id=NodeId(name)) for name in nodes or "".join(founded.votes)))
    found = advance(None, entry(1, Founding(cluster="c", electorate=founded, cib=cib)))
    for serial, change in enumerate(later, start=2):
        found = advance(found, entry(serial, change))
    return found


def test_a_third_voter_switches_two_node_off() -> None:
    assert with_joined(electorate("a", two_node=True), NodeId("b"), 1) == PAIR
    assert with_joined(PAIR, NodeId("c"), 1) == THREE
    assert with_joined(electorate("a", two_node=True), NodeId("b"), 2) == electorate("a b2")
    assert with_joined(electorate("b c", LOWEST), NodeId("a"), 1).tie_breaker == "a"


@pytest.mark.parametrize(
    ("before", "wish", "after"),
    [
        (THREE, ChangeQuorum(votes=votes("a2")), electorate("a2 b c")),
        (electorate("a b"), ChangeQuorum(two_node=True), PAIR),
        (PAIR, ChangeQuorum(two_node=False), electorate("a b")),
        (electorate("a b2"), ChangeQuorum(two_node=True, votes=votes("b1")), PAIR),
        (electorate("a b", LOWEST), ChangeQuorum(two_node=True, tie_order=()), PAIR),
        (THREE, ChangeQuorum(tie_order=(LOWEST,)), electorate("a b c", LOWEST)),
        (electorate("a b c", LOWEST), ChangeQuorum(votes=votes("a0")), electorate("a0 b c", LOWEST)),
        (electorate("a b c", LOWEST), ChangeQuorum(tie_order=()), THREE),
    ],
)
def test_electorates_that_are_accepted(before: Electorate, wish: ChangeQuorum, after: Electorate) -> None:
    assert changed(before, wish, ALL) == after


def test_last_man_standing_keeps_its_window() -> None:
    on = changed(THREE, ChangeQuorum(last_man_standing=True), ALL)
    assert on.last_man_standing_ms == 10_000
    longer = changed(on, ChangeQuorum(last_man_standing_window_ms=30_000), ALL)
    assert longer.last_man_standing_ms == 30_000
    assert changed(longer, ChangeQuorum(last_man_standing=True), ALL) == longer
    assert changed(longer, ChangeQuorum(last_man_standing=False), ALL) == THREE


@pytest.mark.parametrize(
    ("before", "wish", "reason"),
    [
        (THREE, ChangeQuorum(two_node=True), "the votes are a 1, b 1, c 1"),
        (electorate("a b2"), ChangeQuorum(two_node=True), "the votes are a 1, b 2"),
        (electorate("a"), ChangeQuorum(two_node=True), "two nodes with one vote each, but the votes are a 1"),
        (PAIR, ChangeQuorum(votes=votes("a2")), "two nodes with one vote each"),
        (PAIR, ChangeQuorum(tie_order=(LOWEST,)), "exclude each other"),
        (PAIR, ChangeQuorum(last_man_standing=True), "exclude each other"),
        (PAIR, ChangeQuorum(wait_for_all=False), "cannot be switched off"),
        (THREE, ChangeQuorum(votes=votes("a0 b0 c0")), "no node would have a vote"),
        (THREE, ChangeQuorum(votes={NodeId("a"): -1}), "0 to 100"),
        (THREE, ChangeQuorum(tie_order=("x",)), "'x' is not a node with a vote"),
        (electorate("a0 b c"), ChangeQuorum(tie_order=("a",)), "'a' is not a node with a vote"),
        (THREE, ChangeQuorum(tie_order=("a", "a")), "each once"),
        (THREE, ChangeQuorum(last_man_standing_window_ms=1), "is off"),
    ],
)
def test_electorates_that_are_refused(before: Electorate, wish: ChangeQuorum, reason: str) -> None:
    with pytest.raises(NotPossible, match=reason):
        changed(before, wish, ALL)


def test_the_votes_of_the_arbiter_cannot_be_changed() -> None:
    arbitrated = Electorate(votes={}, network_arbiter=NodeId("c")).with_votes(votes("a b c"))
    with pytest.raises(NotPossible, match="c is the arbiter"):
        changed(arbitrated, ChangeQuorum(votes=votes("c2")), ALL)


def test_the_connected_nodes_need_a_quorum_of_both_electorates() -> None:
    here = frozenset(map(NodeId, "ab"))
    assert changed(THREE, ChangeQuorum(votes=votes("a3")), here) == electorate("a3 b c")
    with pytest.raises(NotPossible, match="2 of 5 votes"):
        changed(THREE, ChangeQuorum(votes=votes("c3")), here)
    with pytest.raises(NotPossible, match="no quorum"):
        changed(THREE, ChangeQuorum(votes=votes("a9")), frozenset({NodeId("a")}))
    with pytest.raises(
        NotPossible, match="2 of 5 votes without c, whose vote is not confirmed as stored yet: try again"
    ):
        changed(THREE, ChangeQuorum(votes=votes("c3")), here, frozenset({NodeId("c")}))


def test_changes_are_described_in_the_terms_of_the_file() -> None:
    assert told_change(THREE, THREE) == ""
    assert told_change(electorate("a b"), electorate("a2 b", LOWEST)) == "a has 2 votes, auto_tie_breaker lowest"
    assert told_change(PAIR, electorate("a")) == "b has no vote any more, two_node off"


def test_an_added_node_is_a_member_until_it_is_deleted() -> None:
    gone = ElectorateChange(electorate("a b"), "c is gone")
    assert members_of(state(THREE, gone)) == votes("a b c"), "it is configured, and comes back"
    assert members_of(state(THREE, gone, nodes="ab")) == votes("a b")
    grown = ElectorateChange(electorate("a b c d2"), "d stored the log")
    assert members_of(state(THREE, grown)) == votes("a b c d2")


def test_a_forced_electorate_is_not_joint_with_the_one_before() -> None:
    forced = ElectorateChange(electorate("a"), "by force", is_forced=True)
    found = state(THREE, forced)
    assert (found.electorate, found.previous_electorate) == (electorate("a"), electorate("a"))
    assert found.forced == (found.version,)
    assert members_of(found) == votes("a b c")


def test_differences_between_the_file_and_the_cluster_are_listed() -> None:
    lost = state(THREE, ElectorateChange(electorate("a b"), "c is gone"))
    assert list(disagreements(THREE, lost)) == [], "a node that is lost for a while is not a disagreement"
    found = list(disagreements(electorate("a2 b d", LOWEST), state(THREE)))
    assert found == [
        "hashelld.toml on this node does not name c, so this node cannot reach it",
        "hashelld.toml on this node gives a 2 votes, but in the cluster it has 1"
        " (correct a copy of the file, and run: cluster reconfigure FILE)",
        "hashelld.toml on this node names d, which is not in the cluster "
        "(to add it: configure node d; if it is gone: cluster remove d)",
        "hashelld.toml on this node says auto_tie_breaker lowest, but in the cluster it is off"
        " (correct a copy of the file, and run: cluster reconfigure FILE)",
    ]


def test_a_configured_node_waits_until_its_daemon_is_heard() -> None:
    assert list(awaited(state(THREE, nodes="abcd"))) == [
        "d is configured, and is added once its daemon is heard and has stored the log"
    ]
    assert list(awaited(state(THREE))) == []


def test_remote_nodes_are_neither_awaited_nor_compared_as_voters() -> None:
    assert list(awaited(state(TWO, nodes="abc"), remotes=(C,))) == []
    assert list(awaited(state(TWO, commit("node c:remote")))) == []
    with_remote = advance(None, entry(1, founding(TWO, remotes=(C,))))
    assert list(disagreements(TWO, with_remote, remotes=(C,))) == list(disagreements(THREE, with_remote)) == []


@pytest.mark.parametrize(
    ("file", "cluster", "nodes", "told"),
    [
        pytest.param(WITH_ARBITER, WITH_ARBITER, "ab", "", id="both name the arbiter"),
        pytest.param(THREE, TWO, "abc", "", id="neither does, and the node is awaited"),
        pytest.param(THREE, WITH_ARBITER, "ab", "lacks arbiter = true for it", id="the file makes it a node"),
        pytest.param(TWO, WITH_ARBITER, "ab", "does not name it", id="the file lacks it"),
        pytest.param(WITH_ARBITER, THREE, "abc", "it is a node of the cluster", id="the cluster has it as a node"),
        pytest.param(WITH_ARBITER, TWO, "ab", "it has no vote", id="the cluster lacks it"),
    ],
)
def test_a_difference_about_the_arbiter_is_reported_once(
    file: Electorate, cluster: Electorate, nodes: str, told: str
) -> None:
    assert [told in text for text in disagreements(file, state(cluster, nodes=nodes))] == ([True] if told else [])


@pytest.mark.parametrize(
    "other",
    [
        pytest.param(PAIR, id="two_node"),
        pytest.param(electorate("a b", LOWEST), id="a tie-breaker"),
        pytest.param(voters("ab", last_man_standing_ms=1), id="last_man_standing"),
        pytest.param(WITH_DISK, id="a quorum disk"),
        pytest.param(voters("ab", network_arbiter=C), id="an arbiter"),
        pytest.param(electorate("a2 b"), id="a second vote"),
    ],
)
def test_two_nodes_depend_on_each_other_unless_something_decides_between_them(other: Electorate) -> None:
    assert (is_pair_without_mode(TWO), is_pair_without_mode(other)) == (True, False)


@pytest.mark.parametrize(
    ("before", "after", "change", "consequence"),
    [
        (TWO, WITH_ARBITER, "c is the arbiter", ""),
        (TWO, WITH_DISK, "the quorum disk u1 is added", ""),
        (WITH_ARBITER, TWO, "c is not the arbiter any more", "neither node can continue"),
        (WITH_DISK, TWO, "the quorum disk u1 is removed", "neither node can continue"),
        (electorate("a2 b"), WITH_ARBITER.with_votes(votes("a2 b c")), "c is the arbiter", "it has no vote"),
        (THREE, WITH_DISK.with_votes(THREE.votes), "the quorum disk u1 is added", "it has no vote"),
        (WITH_DISK.with_votes(THREE.votes), THREE, "the quorum disk u1 is removed", ""),
        (PAIR, TWO, "two_node off", ""),
    ],
)
def test_a_change_of_the_arbiter_is_described_with_its_unexpected_consequence(
    before: Electorate, after: Electorate, change: str, consequence: str
) -> None:
    assert told_change(before, after) == change
    told = told_consequence(before, after)
    assert consequence in told if consequence else not told
