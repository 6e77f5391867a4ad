"""Votes: which nodes are a quorum, and by which rule. Only arithmetic over electorates (hashelld-arbitration(7)).

The rule of all modes is that of votequorum(5): strictly more than half of the expected votes. The modes differ in which
votes are expected (`last_man_standing`), in which node decides a tie (`auto_tie_breaker`), and in further conditions
(`two_node`, `wait_for_all`). Two quorums of one electorate always have a voter in common. When an electorate changes,
quorums of both are needed until the new one is known to be acknowledged.
"""

from __future__ import annotations

from collections.abc import Set as AbstractSet
from enum import Enum
from typing import Final

import msgspec

from hashelld.model.duration import format_duration
from hashelld.model.ids import NodeId
from hashelld.wire.client import QuorumStatus
from hashelld.wire.log import DISK, Electorate


NOBODY: Final[frozenset[NodeId]] = frozenset()


class Rule(Enum):
    """The rule that decided a verdict."""

    MAJORITY = "majority"
    TIE_BREAKER = "auto_tie_breaker"
    ARBITER = "arbiter"
    """The nodes tie, and the electorate's arbiter decides."""
    TWO_NODE = "two_node"
    WAIT_FOR_ALL = "wait_for_all"
    JOINT = "joint"
    """A newer electorate is not acknowledged yet, and the nodes here are no quorum of the previous one."""


class Decision(Enum):
    """What the nodes on one side may do."""

    QUORUM = "quorum"
    CLAIM = "claim"
    """`two_node`: nothing until the peer is confirmed off; then this node continues alone (core.consensus.two_node)."""
    NONE = "none"


_PAIR = {
    Decision.QUORUM: "goes on with one",
    Decision.CLAIM: "goes on with one once the other is off",
    Decision.NONE: "waits for the other",
}
"""What a cluster of two does, for the status."""


class Verdict(msgspec.Struct, frozen=True, kw_only=True):
    """The votes on one side, compared with those that are needed."""

    votes: int
    expected: int
    """All votes of the electorate."""
    quorum: int
    """The votes that this side needs; with the tie-breaker one less, if a tie is possible."""
    rule: Rule
    decision: Decision
    reason: str
    """A text such as "without quorum: 2 <= 4/2"."""


def arbiter_of(electorate: Electorate) -> NodeId | None:
    """The arbiter, if it has a vote: only while the nodes' votes are even, because an odd number cannot tie."""
    if electorate.arbiter is None:
        return None
    votes = sum(electorate.votes.values())
    return NodeId(electorate.arbiter) if votes and not votes % 2 else None


def expected_of(electorate: Electorate) -> int:
    """All votes, the arbiter's included."""
    return sum(electorate.votes.values()) + (arbiter_of(electorate) is not None)


def votes_of(electorate: Electorate, names: AbstractSet[NodeId]) -> int:
    """The votes of these nodes, and of the arbiter if it is among them; nodes outside the electorate have none."""
    nodes = sum(votes for name, votes in electorate.votes.items() if name in names)
    return nodes + (arbiter_of(electorate) in names)


def needed(electorate: Electorate, names: AbstractSet[NodeId]) -> int:
    """The votes that make these nodes a quorum.

    Strictly more than half, (expected + 2) / 2 in whole numbers (votequorum(5)). With the tie-breaker's node, exactly
    half is enough (votequorum(5), auto_tie_breaker). It is one voter that the electorate names, so that two halves
    never both have it; an odd number of votes cannot tie.
    """
    breaker = electorate.tie_breaker
    has_breaker = breaker is not None and breaker in names and electorate.votes.get(breaker, 0) > 0
    return (expected_of(electorate) - has_breaker) // 2 + 1


def is_quorum(electorate: Electorate, names: AbstractSet[NodeId]) -> bool:
    """Do these nodes have strictly more than half of the votes, or half of them with the tie-breaker?

    `two_node` needs no rule of its own: of two votes, strictly more than half means both (hashelld-safety(7), Two nodes
    acknowledge together).
    """
    return votes_of(electorate, names) >= needed(electorate, names)


def is_joint_quorum(newest: Electorate, previous: Electorate, names: AbstractSet[NodeId], *, is_settled: bool) -> bool:
    """A quorum of the newest electorate and, until that is known to be acknowledged, of the previous one as well.

    There is one exception: when a node of a `two_node` cluster continues alone, the confirmation that its peer is off
    replaces the peer's vote.
    """
    if not is_quorum(newest, names):
        return False
    is_claimed = previous.two_node and len(newest.votes) == 1
    return is_settled or is_claimed or is_quorum(previous, names)


def holds_most(electorate: Electorate, names: AbstractSet[NodeId]) -> bool:
    """Do these nodes have more than half of the nodes' own votes, without an arbiter's?"""
    own = {name: count for name, count in electorate.votes.items() if name != electorate.network_arbiter}
    return 2 * sum(count for name, count in own.items() if name in names) > sum(own.values())


def waits_for_all(electorate: Electorate) -> bool:
    """Must a node see all others after its start before it can be elected (votequorum(5), wait_for_all)?

    This is for three or more nodes. Of a `two_node` pair, both are needed anyway. If its disk says that a node votes
    alone, it took over before: no other node can have newer data, and it continues alone (hashelld-safety(7), The last
    voter goes on alone).
    """
    return electorate.wait_for_all and not electorate.two_node


def is_shrinking(electorate: Electorate) -> bool:
    """Is `last_man_standing` on? Not for a `two_node` pair: there, continuing alone needs a confirmation."""
    return electorate.last_man_standing_ms is not None and not electorate.two_node


def without(electorate: Electorate, gone: AbstractSet[NodeId], present: AbstractSet[NodeId]) -> Electorate | None:
    """last_man_standing: the electorate without the voters that are gone; None if nothing is to be changed.

    votequorum(5) lowers the number of expected votes once one side has had a quorum for the window. With numbers, two
    sides could count the same votes; so here an entry of the log names the voters. It is proposed only if the connected
    nodes are a quorum of both electorates, and both have to acknowledge it. Going from two votes to one needs the
    tie-breaker, the arbiter, or the acknowledgement of the leaving node. The arbiter itself stays, because its vote
    depends on the others', and is never the only one left, because it runs nothing.
    """
    if not is_shrinking(electorate):
        return None
    arbiter = electorate.network_arbiter
    kept = {name for name, count in electorate.votes.items() if name not in gone or not count or name == arbiter}
    votes = {name: count for name, count in electorate.votes.items() if name in kept}
    if votes == electorate.votes or not any(count for name, count in votes.items() if name != arbiter):
        return None
    after = electorate.with_votes(votes)
    return after if is_joint_quorum(after, electorate, present, is_settled=False) else None


def judge(
    electorate: Electorate,
    names: AbstractSet[NodeId],
    *,
    previous: Electorate | None = None,
    unseen: AbstractSet[NodeId] = NOBODY,
) -> Verdict:
    """What the nodes on one side may do, and why.

    `previous` is the previous electorate, as long as the newest is not known to be acknowledged. `unseen` are the nodes
    that `wait_for_all` still waits for: a node that has not seen them cannot be elected, however many votes there are.
    """
    verdict = _of_one(electorate, names)
    if verdict.decision is Decision.QUORUM and previous is not None:
        is_enough = is_joint_quorum(electorate, previous, names, is_settled=False)
        if not is_enough:
            before = _of_one(previous, names)
            reason = f"{before.reason} of those who voted before ({' '.join(sorted(previous.votes))})"
            verdict = msgspec.structs.replace(before, rule=Rule.JOINT, decision=Decision.NONE, reason=reason)
    if verdict.decision is Decision.QUORUM and unseen and waits_for_all(electorate):
        reason = f"without quorum: wait_for_all, not seen since the start: {' '.join(sorted(unseen))}"
        verdict = msgspec.structs.replace(verdict, rule=Rule.WAIT_FOR_ALL, decision=Decision.NONE, reason=reason)
    return verdict


def _of_one(electorate: Electorate, names: AbstractSet[NodeId]) -> Verdict:
    votes, expected = votes_of(electorate, names), expected_of(electorate)
    arbiter = arbiter_of(electorate)
    is_tie = 2 * votes == expected > 0
    rule, decision = Rule.MAJORITY, Decision.NONE
    if is_quorum(electorate, names):
        decision = Decision.QUORUM
        reason = f"with quorum: {votes} > {expected}/2"
        if is_tie:
            rule, reason = Rule.TIE_BREAKER, f"with quorum: {votes} = {expected}/2, {electorate.tie_breaker} is here"
        elif arbiter in names and 2 * (votes - 1) < expected:
            rule, reason = Rule.ARBITER, f"{reason}, {_called(arbiter)} votes here"
    else:
        reason = f"without quorum: {votes} <= {expected}/2"
        if is_tie and electorate.tie_breaker in electorate.votes:
            rule, reason = Rule.TIE_BREAKER, f"{reason}, {electorate.tie_breaker} is not here"
        elif arbiter is not None and arbiter not in names and 2 * (votes + 1) > expected:
            rule, reason = Rule.ARBITER, f"{reason}, {_called(arbiter)} does not vote here"
        elif electorate.two_node and len(electorate.votes) == 2:
            rule = Rule.TWO_NODE
            decision = Decision.CLAIM if is_tie else Decision.NONE
            reason = f"{reason}, two_node goes on alone when its peer is confirmed off"
    return Verdict(
        votes=votes,
        expected=expected,
        quorum=needed(electorate, names),
        rule=rule,
        decision=decision,
        reason=reason,
    )


def _called(arbiter: NodeId | None) -> str:
    return "the quorum disk" if arbiter is not None and arbiter.startswith(DISK) else f"the arbiter {arbiter}"


def modes(electorate: Electorate) -> tuple[str, ...]:
    """The modes that are on, in words."""
    found = []
    if electorate.two_node:
        found.append("two_node")
    if waits_for_all(electorate):
        found.append("wait_for_all")
    if electorate.tie_breaker is not None or electorate.tie_order:
        order = f" ({' '.join(electorate.tie_order)})" if electorate.tie_order else ""
        found.append(f"auto_tie_breaker {electorate.tie_breaker or 'nobody'}{order}")
    if is_shrinking(electorate):
        found.append(f"last_man_standing {format_duration(electorate.last_man_standing_ms or 0)}")
    if electorate.network_arbiter is not None:
        found.append(f"arbiter {electorate.network_arbiter}")
    if electorate.arbiter is not None:
        idle = "" if arbiter_of(electorate) is not None else " (no vote while the nodes' votes are odd)"
        found.append(f"{electorate.arbiter.replace(DISK, 'quorum disk ')}{idle}")
    return tuple(found)


def quorum_status(
    electorate: Electorate, verdict: Verdict, *, has_quorum: bool, unsafe: tuple[str, ...]
) -> QuorumStatus:
    """The verdict in the words of `status`; `has_quorum` says whether a DC with a quorum is heard."""
    is_pair = electorate.two_node and verdict.expected == 2
    pair = f", two_node {_PAIR[verdict.decision]}" if is_pair else ""
    return QuorumStatus(
        has_quorum=has_quorum,
        votes=verdict.votes,
        total=verdict.expected,
        reason=f"{verdict.votes} of {verdict.expected} votes{pair}",
        two_node=electorate.two_node,
        unsafe=unsafe,
        needed=verdict.quorum,
        rule=verdict.rule.value,
        decision=verdict.decision.value,
        verdict=verdict.reason,
        voters=electorate.votes,
        modes=modes(electorate),
        arbiter=electorate.network_arbiter,
    )
