"""Counting votes: the quorum modes, the reasons given, and that two partitions never both have a quorum."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from hashelld.model.ids import NodeId
from hashelld.takeover.votes import (
    Decision,
    Rule,
    holds_most,
    is_joint_quorum,
    is_quorum,
    is_shrinking,
    judge,
    modes,
    needed,
    quorum_status,
    waits_for_all,
    without,
)
from hashelld.wire.log import DISK, HIGHEST, LOWEST, Electorate


def named(names: str) -> frozenset[NodeId]:
    return frozenset(map(NodeId, names))


def electorate(names: str, *order: str, window_ms: int | None = None, **votes: int) -> Electorate:
    """Voters of one letter, with a vote each unless another number is given."""
    counts = {NodeId(name): votes.get(name, 1) for name in names}
    return Electorate(votes={}, tie_order=order, last_man_standing_ms=window_ms).with_votes(counts)


PAIR = Electorate(votes={NodeId("a"): 1, NodeId("b"): 1}, two_node=True)


@pytest.mark.parametrize(
    ("voters", "present", "rule", "decision", "reason"),
    [
        (electorate("abc"), "ab", Rule.MAJORITY, Decision.QUORUM, "with quorum: 2 > 3/2"),
        (electorate("abc"), "a", Rule.MAJORITY, Decision.NONE, "without quorum: 1 <= 3/2"),
        (electorate("abcd"), "ab", Rule.MAJORITY, Decision.NONE, "without quorum: 2 <= 4/2"),
        (electorate("abcd"), "abxyz", Rule.MAJORITY, Decision.NONE, "without quorum: 2 <= 4/2"),
        (electorate("abcd", LOWEST), "abc", Rule.MAJORITY, Decision.QUORUM, "with quorum: 3 > 4/2"),
        (electorate("abcd", LOWEST), "ab", Rule.TIE_BREAKER, Decision.QUORUM, "with quorum: 2 = 4/2, a is here"),
        (
            electorate("abcd", HIGHEST),
            "ab",
            Rule.TIE_BREAKER,
            Decision.NONE,
            "without quorum: 2 <= 4/2, d is not here",
        ),
        (electorate("abc", LOWEST), "a", Rule.MAJORITY, Decision.NONE, "without quorum: 1 <= 3/2"),
        (electorate("abc", a=3), "a", Rule.MAJORITY, Decision.QUORUM, "with quorum: 3 > 5/2"),
        (electorate("abc", a=0), "ab", Rule.MAJORITY, Decision.NONE, "without quorum: 1 <= 2/2"),
        (PAIR, "ab", Rule.MAJORITY, Decision.QUORUM, "with quorum: 2 > 2/2"),
        (
            PAIR,
            "b",
            Rule.TWO_NODE,
            Decision.CLAIM,
            "without quorum: 1 <= 2/2, two_node goes on alone when its peer is confirmed off",
        ),
        (electorate(""), "a", Rule.MAJORITY, Decision.NONE, "without quorum: 0 <= 0/2"),
    ],
)
def test_each_mode_decides_with_a_reason(
    voters: Electorate, present: str, rule: Rule, decision: Decision, reason: str
) -> None:
    verdict = judge(voters, named(present))
    assert (verdict.rule, verdict.decision, verdict.reason) == (rule, decision, reason)
    assert (verdict.decision is Decision.QUORUM) is is_quorum(voters, named(present))
    assert (verdict.votes >= verdict.quorum) is is_quorum(voters, named(present))


def test_a_change_of_the_electorate_needs_a_quorum_of_both() -> None:
    verdict = judge(electorate("ab"), named("ab"), previous=electorate("abcd"))
    assert (verdict.rule, verdict.decision) == (Rule.JOINT, Decision.NONE)
    assert verdict.reason == "without quorum: 2 <= 4/2 of those who voted before (a b c d)"
    assert (verdict.votes, verdict.expected, verdict.quorum) == (2, 4, 3)
    assert judge(electorate("ab"), named("abc"), previous=electorate("abcd")).decision is Decision.QUORUM
    assert judge(electorate("ab"), named("acd"), previous=electorate("abcd")).rule is Rule.MAJORITY


def test_a_claim_replaces_the_vote_of_the_other_node() -> None:
    alone = Electorate(votes={NodeId("a"): 1}, two_node=True)
    assert judge(alone, named("a"), previous=PAIR).decision is Decision.QUORUM
    assert is_joint_quorum(alone, PAIR, named("a"), is_settled=False)
    assert not is_joint_quorum(alone, electorate("ab"), named("a"), is_settled=False)


def test_wait_for_all_names_the_missing_nodes() -> None:
    waiting = Electorate(votes=electorate("abcd").votes, wait_for_all=True)
    verdict = judge(waiting, named("abc"), unseen=named("d"))
    assert (verdict.rule, verdict.decision) == (Rule.WAIT_FOR_ALL, Decision.NONE)
    assert verdict.reason == "without quorum: wait_for_all, not seen since the start: d"
    assert judge(waiting, named("abc")).decision is Decision.QUORUM
    assert judge(electorate("abcd"), named("abc"), unseen=named("d")).decision is Decision.QUORUM
    assert waits_for_all(waiting)
    assert not waits_for_all(Electorate(votes=PAIR.votes, two_node=True, wait_for_all=True))


def test_the_tie_breaker_is_a_node_with_a_vote() -> None:
    assert electorate("abcd", LOWEST).tie_breaker == "a"
    assert electorate("abcd", LOWEST, a=0).tie_breaker == "b"
    assert electorate("abcd", "c", "b").tie_breaker == "c"
    assert electorate("abd", "c", "b").tie_breaker == "b"
    assert electorate("ad", "c", "b").tie_breaker is None
    moved = electorate("abcd", LOWEST).with_votes({NodeId("b"): 1, NodeId("c"): 1})
    assert (moved.tie_breaker, moved.tie_order) == ("b", (LOWEST,))
    fixed = Electorate(votes={NodeId("a"): 1, NodeId("b"): 1}, tie_breaker=NodeId("a"))
    assert fixed.with_votes({NodeId("b"): 1}).tie_breaker == "a"


def test_a_tie_breaker_without_a_vote_does_not_count() -> None:
    outside = Electorate(votes={NodeId("b"): 1, NodeId("c"): 1}, tie_breaker=NodeId("a"))
    assert not is_quorum(outside, named("ab"))
    silent = Electorate(votes={NodeId("a"): 0, NodeId("b"): 1, NodeId("c"): 1}, tie_breaker=NodeId("a"))
    assert not is_quorum(silent, named("ab"))


@pytest.mark.parametrize(("order", "ends"), [((), "ab"), ((LOWEST,), "a"), ((HIGHEST,), "ab")])
def test_four_nodes_lost_one_after_another(order: tuple[str, ...], ends: str) -> None:
    """A lost node is removed if the others are a quorum; of the last two only the tie-breaker goes on alone."""
    current = electorate("abcd", *order, window_ms=10_000)
    present = named("abcd")
    for lost in "dcb":
        present -= {NodeId(lost)}
        after = without(current, named(lost), present)
        if after is None:
            break
        assert is_quorum(current, present)
        assert after.last_man_standing_ms == 10_000
        current = after
    assert set(current.votes) == set(ends)


def test_no_node_is_removed_when_half_are_lost_at_once() -> None:
    four = electorate("abcd", window_ms=10_000)
    assert without(four, named("cd"), named("ab")) is None
    assert without(electorate("abcde", window_ms=1), named("de"), named("abc")) == electorate("abc", window_ms=1)


def test_a_leaving_node_still_acknowledges_its_removal() -> None:
    two = electorate("ab", window_ms=10_000)
    assert without(two, named("b"), named("ab")) == electorate("a", window_ms=10_000)
    assert without(two, named("b"), named("a")) is None


def test_no_node_is_removed_without_last_man_standing() -> None:
    assert without(electorate("abc"), named("c"), named("ab")) is None
    pair = Electorate(votes=PAIR.votes, two_node=True, last_man_standing_ms=10_000)
    assert not is_shrinking(pair)
    assert without(pair, named("b"), named("ab")) is None
    with_observer = electorate("abc", window_ms=1, c=0)
    assert without(with_observer, named("c"), named("abc")) is None


def test_the_status_shows_the_votes_and_modes() -> None:
    voters = electorate("abcd", LOWEST, window_ms=10_000)
    status = quorum_status(voters, judge(voters, named("bc")), has_quorum=False, unsafe=())
    assert (status.votes, status.total, status.needed, status.reason) == (2, 4, 3, "2 of 4 votes")
    assert (status.rule, status.decision) == ("auto_tie_breaker", "none")
    assert status.voters == {"a": 1, "b": 1, "c": 1, "d": 1}
    assert status.modes == ("auto_tie_breaker a (lowest)", "last_man_standing 10s")
    pair = quorum_status(PAIR, judge(PAIR, named("a")), has_quorum=False, unsafe=())
    assert (pair.decision, pair.modes) == ("claim", ("two_node",))
    assert pair.reason == "1 of 2 votes, two_node goes on with one once the other is off"
    assert modes(Electorate(votes=voters.votes, wait_for_all=True)) == ("wait_for_all",)


@pytest.mark.parametrize(
    ("previous", "newest", "present", "is_settled", "is_enough"),
    [
        pytest.param(electorate("abcd"), "ab", "ab", True, True, id="an acknowledged electorate counts alone"),
        pytest.param(electorate("abcd"), "ab", "ab", False, False, id="until then the previous one has to agree"),
        pytest.param(PAIR, "abc", "ac", False, False, id="a pair that grows needs both of its nodes"),
        pytest.param(PAIR, "a", "b", False, False, id="a claim gives the peer no quorum"),
    ],
)
def test_both_electorates_agree_to_a_change(
    previous: Electorate, newest: str, present: str, *, is_settled: bool, is_enough: bool
) -> None:
    assert is_joint_quorum(electorate(newest), previous, named(present), is_settled=is_settled) is is_enough


@pytest.mark.parametrize(("names", "present"), [("ab", "x"), ("abcd", "ab")])
def test_only_one_of_two_voters_may_claim(names: str, present: str) -> None:
    assert judge(replace(electorate(names), two_node=True), named(present)).decision is Decision.NONE


def test_missing_votes_are_reported_before_wait_for_all() -> None:
    assert judge(replace(electorate("abc"), wait_for_all=True), named("a"), unseen=named("bc")).rule is Rule.MAJORITY


@pytest.mark.parametrize(
    ("names", "present", "reason"),
    [
        pytest.param("ab", "a+", "with quorum: 2 > 3/2, the quorum disk votes here", id="the half with it goes on"),
        pytest.param("ab", "a", "without quorum: 1 <= 3/2, the quorum disk does not vote here", id="the other stops"),
        pytest.param("ab", "ab", "with quorum: 2 > 3/2", id="a majority does not need it"),
        pytest.param("ab", "ab+", "with quorum: 3 > 3/2", id="it decides nothing for a majority"),
        pytest.param("abcd", "a+", "without quorum: 2 <= 5/2", id="it does not help a minority"),
        pytest.param("abcd", "a", "without quorum: 1 <= 5/2", id="a minority does not miss it"),
        pytest.param("abc", "a+", "without quorum: 1 <= 3/2", id="it has no vote while the votes are odd"),
        pytest.param("", "+", "without quorum: 0 <= 0/2", id="it has no vote without nodes"),
    ],
)
def test_the_quorum_disk_only_decides_a_tie(names: str, present: str, reason: str) -> None:
    """`+` stands for the disk."""
    here = {NodeId(name.replace("+", DISK + "u1")) for name in present}
    verdict = judge(replace(electorate(names), arbiter=DISK + "u1"), here)
    assert (verdict.reason, verdict.decision is Decision.QUORUM) == (reason, reason.startswith("with "))


def test_an_arbiter_that_is_no_disk_is_called_by_its_name() -> None:
    assert judge(replace(electorate("ab"), arbiter="q"), named("aq")).reason.endswith("the arbiter q votes here")


def arbitrated(names: str) -> Electorate:
    """These nodes and the network arbiter q, with last_man_standing."""
    voters = electorate(names + "q", window_ms=1_000)
    return replace(voters, network_arbiter=NodeId("q")).with_votes(voters.votes)


def test_a_half_with_the_network_arbiter_has_a_quorum_but_not_most_of_the_nodes_votes() -> None:
    assert is_quorum(arbitrated("ab"), named("aq"))
    assert not holds_most(arbitrated("ab"), named("aq"))


@pytest.mark.parametrize(
    ("gone", "present", "after"),
    [
        pytest.param("b", "aq", arbitrated("a"), id="it lets the last node go on"),
        pytest.param("q", "ab", None, id="it is not removed"),
        pytest.param("ab", "abq", None, id="it is never the only voter"),
    ],
)
def test_last_man_standing_keeps_the_arbiter_and_a_node(gone: str, present: str, after: Electorate | None) -> None:
    assert without(arbitrated("ab"), named(gone), named(present)) == after


@pytest.mark.parametrize(
    ("voters", "mode"),
    [
        (replace(electorate("ab"), tie_breaker=NodeId("a")), "auto_tie_breaker a"),
        (electorate("ab", "c"), "auto_tie_breaker nobody (c)"),
        (replace(electorate("abq"), network_arbiter=NodeId("q")), "arbiter q"),
        (replace(electorate("ab"), arbiter=DISK + "u1"), "quorum disk u1"),
        (replace(electorate("abc"), arbiter=DISK + "u1"), "quorum disk u1 (no vote while the nodes' votes are odd)"),
    ],
)
def test_the_status_names_what_decides_a_tie(voters: Electorate, mode: str) -> None:
    assert modes(voters) == (mode,)


@pytest.mark.parametrize("voters", [electorate("ab"), replace(electorate("a"), two_node=True)])
def test_the_status_explains_two_node_only_while_both_nodes_of_such_a_pair_vote(voters: Electorate) -> None:
    assert "two_node" not in quorum_status(voters, judge(voters, named("a")), has_quorum=False, unsafe=()).reason


@st.composite
def cut_electorates(draw: st.DrawFn) -> tuple[Electorate, frozenset[NodeId], frozenset[NodeId]]:
    """An electorate and the two sides of a network partition; some voters are down."""
    names = "abcdefg"[: draw(st.integers(1, 7))]
    votes = {NodeId(name): draw(st.integers(0, 4)) for name in names}
    order = draw(st.sampled_from([(), (LOWEST,), (HIGHEST,), ("c", "a"), ("z",)]))
    side = {name: draw(st.sampled_from("12-")) for name in names + "xyz"}
    found = Electorate(votes={}, tie_order=order, last_man_standing_ms=1).with_votes(votes)
    one, other = (frozenset(NodeId(n) for n, at in side.items() if at == which) for which in "12")
    return found, one, other


@given(cut_electorates())
def test_two_partitions_never_both_have_a_quorum(
    cut: tuple[Electorate, frozenset[NodeId], frozenset[NodeId]],
) -> None:
    voters, one, other = cut
    assert not (is_quorum(voters, one) and is_quorum(voters, other))
    assert needed(voters, one) > 0


@given(cut_electorates())
def test_a_smaller_electorate_needs_a_quorum_of_the_larger_one(
    cut: tuple[Electorate, frozenset[NodeId], frozenset[NodeId]],
) -> None:
    """Until it is acknowledged, the other partition cannot use the smaller electorate either."""
    voters, one, other = cut
    after = without(voters, other, one)
    if after is None:
        return
    assert is_quorum(voters, one)
    assert is_quorum(after, one)
    assert not is_joint_quorum(after, voters, other, is_settled=False)
    assert sum(after.votes.values()) > 0
