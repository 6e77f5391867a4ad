"""Which votes and modes an administrator may ask for. The DC decides with it, and a dry run foresees that."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from collections.abc import Set as AbstractSet
from typing import Final

import msgspec

from hashelld.model.ids import NodeId
from hashelld.takeover.votes import is_joint_quorum, is_shrinking, votes_of
from hashelld.wire.client import ChangeQuorum
from hashelld.wire.log import DISK, HIGHEST, LOWEST, Electorate


VOTES_MAX: Final = 100
WINDOW_MS: Final = 10_000
"""Corosync's default for last_man_standing_window; the user can give another."""
NO_ARBITER: Final = "is a node of the cluster and may run resources, so it cannot be the arbiter"


class NotPossible(Exception):
    """This electorate is not possible, or not now; the text says why, and what to do."""


def changed(
    electorate: Electorate,
    wish: ChangeQuorum,
    present: AbstractSet[NodeId],
    uncounted: AbstractSet[NodeId] = frozenset(),
) -> Electorate:
    """The electorate that an administrator asks for; `NotPossible` if its parts exclude each other.

    The nodes in `present` have to be a quorum of it, and of the current one: otherwise the change would stop the
    cluster. The nodes in `uncounted` are connected, but have not reported yet that they may vote, as in the moment
    after they were added.
    """
    for name in wish.votes:
        if name not in electorate.votes:
            known = ", ".join(sorted(electorate.votes))
            raise NotPossible(f"{name} has no vote (voters: {known}); to add a node: configure node NAME")
    if electorate.network_arbiter in wish.votes:
        raise NotPossible(
            f"{electorate.network_arbiter} is the arbiter: it has a vote only while the votes of the others are even"
        )
    if wish.last_man_standing_window_ms is not None and not (wish.last_man_standing or is_shrinking(electorate)):
        raise NotPossible("last_man_standing is off: switch it on first")
    base = _with_arbiters(electorate, wish) if wish.is_about_arbiters else electorate
    after = msgspec.structs.replace(
        base,
        two_node=base.two_node if wish.two_node is None else wish.two_node,
        wait_for_all=_wait_for_all(base, wish),
        tie_order=base.tie_order if wish.tie_order is None else wish.tie_order,
        tie_breaker=base.tie_breaker if wish.tie_order is None else None,
        last_man_standing_ms=_window_ms(base, wish),
    ).with_votes({**base.votes, **wish.votes})
    for reason in _contradictions(after, wish):
        raise NotPossible(reason)
    if not is_joint_quorum(after, electorate, present, is_settled=False):
        total = sum(after.votes.values())
        told = f"the connected nodes would have no quorum: {votes_of(after, present)} of {total} votes"
        if uncounted:
            told += f" without {' '.join(sorted(uncounted))}, whose vote is not confirmed as stored yet: try again"
        raise NotPossible(told)
    return after


def check_remotes(wish: ChangeQuorum, remotes: Collection[NodeId]) -> None:
    """`NotPossible` if a remote node would get a part in a quorum."""
    for name in (*wish.votes, *(wish.tie_order or ()), wish.arbiter):
        if name in remotes:
            advice = f"to make it a full node: cluster remove {name}, then cluster add {name}"
            raise NotPossible(f"{name} is a remote node: it has no vote, and breaks no tie; {advice}")


def _with_arbiters(electorate: Electorate, wish: ChangeQuorum) -> Electorate:
    """The electorate with or without an arbiter or a quorum disk. A new one ends the other ways to break a tie.

    Votes and the tie-breaker are changed by themselves. So the nodes alone store a removal on a quorum of the previous
    electorate, and nothing depends on what was removed (hashelld-safety(7), The nodes alone remove an arbiter).
    """
    if wish.votes or wish.tie_order or (wish.arbiter is not None and wish.disk is not None):
        raise NotPossible("change the arbiter, the quorum disk, votes and auto_tie_breaker one after the other")
    old = electorate.network_arbiter
    if wish.arbiter == "":
        votes = {name: count for name, count in electorate.votes.items() if name != old}
        return msgspec.structs.replace(electorate, votes=votes, network_arbiter=None)
    if wish.disk == "":
        return msgspec.structs.replace(electorate, arbiter=None)
    disk = None if wish.disk is None else DISK + wish.disk
    if (wish.arbiter, disk) == (old, electorate.arbiter):
        return electorate
    if old is not None:
        raise NotPossible(f"{old} is the arbiter; remove it first: cluster quorum set arbiter off")
    if electorate.arbiter is not None:
        raise NotPossible("the cluster has a quorum disk; remove it first: cluster quorum set disk off")
    plain = msgspec.structs.replace(electorate, two_node=False, tie_order=(), tie_breaker=None)
    if wish.arbiter is None:
        return msgspec.structs.replace(plain, arbiter=disk)
    new = NodeId(wish.arbiter)
    if new in electorate.votes:
        raise NotPossible(f"{new} {NO_ARBITER}")
    return msgspec.structs.replace(plain, network_arbiter=new).with_votes({**electorate.votes, new: 1})


def _wait_for_all(electorate: Electorate, wish: ChangeQuorum) -> bool:
    if wish.two_node and not electorate.two_node:
        return False  # There it is always on, and has no option of its own.
    return electorate.wait_for_all if wish.wait_for_all is None else wish.wait_for_all


def _window_ms(electorate: Electorate, wish: ChangeQuorum) -> int | None:
    if wish.last_man_standing is False:
        return None
    if wish.last_man_standing_window_ms is not None:
        return wish.last_man_standing_window_ms
    return electorate.last_man_standing_ms or (WINDOW_MS if wish.last_man_standing else None)


def _of_the_tie_order(after: Electorate, wish: ChangeQuorum) -> Iterator[str]:
    """What is wrong with auto_tie_breaker. Its names have to be voters only if this change sets them."""
    words = [word for word in after.tie_order if word not in (LOWEST, HIGHEST)]
    if wish.tie_order is not None:
        voters = sorted(name for name, votes in after.votes.items() if votes)
        for word in words:
            if word not in voters:
                yield (
                    f"'{word}' is not a node with a vote: auto_tie_breaker is lowest, highest or some of "
                    f"{', '.join(voters)}"
                )
    if len(set(after.tie_order)) != len(after.tie_order) or (len(after.tie_order) > 1 and len(words) == 0):
        yield "auto_tie_breaker is lowest, or highest, or names of nodes, each once"


def _contradictions(after: Electorate, wish: ChangeQuorum) -> Iterator[str]:
    """What excludes each other, as in the file that creates a cluster (hashelld-arbitration(7))."""
    if any(not 0 <= votes <= VOTES_MAX for votes in after.votes.values()):
        yield f"a node has 0 to {VOTES_MAX} votes"
    if not sum(after.votes.values()):
        yield "no node would have a vote"
    yield from _of_the_tie_order(after, wish)
    if after.two_node:
        yield from _of_a_pair(after, wish)
    has_arbiter = after.arbiter is not None or after.network_arbiter is not None
    if has_arbiter and after.tie_order:
        yield "auto_tie_breaker and an arbiter exclude each other"


def _of_a_pair(after: Electorate, wish: ChangeQuorum) -> Iterator[str]:
    is_alone = len(after.votes) == 1 and not wish.two_node  # One of a pair, whose peer is off.
    if (len(after.votes) != 2 and not is_alone) or any(votes != 1 for votes in after.votes.values()):
        told = ", ".join(f"{name} {votes}" for name, votes in sorted(after.votes.items()))
        yield f"two_node is for two nodes with one vote each, but the votes are {told}"
    if after.tie_order:
        yield "auto_tie_breaker and two_node exclude each other: switch the other off first"
    if after.last_man_standing_ms is not None:
        yield "last_man_standing and two_node exclude each other: switch the other off first"
    if wish.wait_for_all is False:
        yield "wait_for_all cannot be switched off with two_node: a node that starts could fence its peer for nothing"
    if after.arbiter is not None or after.network_arbiter is not None:
        yield "an arbiter and two_node exclude each other"
