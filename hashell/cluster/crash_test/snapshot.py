"""The state of the cluster before and after a crash test, and how to compare them."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from typing import Final

import msgspec

from hashell.planning.activity import under_way
from hashell.planning.preview import active
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.cib.properties import properties
from hashelld.cib.view import ClusterView
from hashelld.model.history import ActionResult
from hashelld.model.ids import NodeId, without_number
from hashelld.wire.client import Fenced, QuorumStatus, StatusIs


CLOCKS_DIFFER_MS: Final = 10_000
"""The greatest difference between the clocks of the nodes that is allowed for."""
_CHANGING: Final = frozenset({"start", "stop", "promote", "demote", "migrate_to", "migrate_from"})

Place = tuple[str, str, str]
"""Resource, node, role."""
Done = tuple[str, str, str, int]
"""Node, resource, operation, end time."""


class Snapshot(msgspec.Struct, frozen=True, kw_only=True):
    """The state of the cluster at one moment."""

    places: tuple[Place, ...]
    done: frozenset[Done]
    """Operations that changed where resources run: the latest of each kind for each resource and node."""
    fenced: tuple[Fenced, ...]
    failures: dict[tuple[str, str], int]
    """The number of failures, by node and resource."""
    incarnations: dict[str, str]
    """The incarnations of the other nodes."""
    wall_ms: int
    """The time by the clock of this node."""

    def count(self) -> Counter[tuple[str, str]]:
        """The number of active instances, by resource and role."""
        return Counter((resource, role) for resource, _node, role in self.places)

    def nodes_of(self, resource: str) -> tuple[str, ...]:
        """The nodes where a resource is active."""
        return tuple(node for name, node, _role in self.places if name == resource)


def look(session: Session) -> Snapshot:
    """The present state of the cluster."""
    session.forget()
    return snapshot_of(session.status(), msgspec.structs.replace(session.view(), cib=session.applied().cib))


def snapshot_of(status: StatusIs, view: ClusterView) -> Snapshot:
    """The state from a status and the policy's view."""
    failures: Counter[tuple[str, str]] = Counter()
    for node in status.nodes:
        for one in node.status.failures:
            failures[node.node, without_number(one.resource)] += one.count
    return Snapshot(
        places=active(view),
        done=frozenset(
            _done(node.node, one) for node in status.nodes for one in node.status.operations if _is_done(one)
        ),
        fenced=status.fenced,
        failures=dict(failures),
        incarnations={link.node: link.incarnation for link in status.links},
        wall_ms=status.wall_ms,
    )


def _is_done(one: ActionResult) -> bool:
    return one.operation in _CHANGING and one.ended_ms > 0


def _done(node: NodeId, one: ActionResult) -> Done:
    return (node, one.resource, one.operation, one.ended_ms)


def objections(status: StatusIs, cib: Cib) -> Iterator[str]:
    """Reasons not to start a crash test now: existing problems, or actions in progress."""
    if status.dc is None or not status.quorum.has_quorum:
        yield "there is no DC with a quorum"
    for link in status.links:
        if link.presence != "alive":
            yield f"{link.node} is {link.presence}"
    for view in status.nodes:
        if view.unclean or view.pending or not view.online:
            yield f"{view.node} is {'UNCLEAN' if view.unclean else 'pending' if view.pending else 'offline'}"
        for failed in sorted({without_number(one.resource) for one in view.status.failures}):
            yield f"{failed} failed on {view.node}: fix it, then run resource cleanup {failed}"
    if status.in_flight or status.pending:
        yield f"the cluster is not idle: {', '.join(step.text for step in under_way(status)) or status.phase}"
    yield from (*status.blocked, *status.fencing)
    if properties(cib).is_in_maintenance:
        yield "the cluster is in maintenance mode, so it does not recover anything"


def is_member(status: StatusIs, node: str) -> bool:
    """Has this node joined a DC that has a quorum?"""
    is_led = status.dc is not None and status.quorum.has_quorum
    return is_led and any(view.node == node and view.online and not view.pending for view in status.nodes)


def keeps_quorum(quorum: QuorumStatus, without: NodeId) -> bool:
    """Do the other nodes have a quorum without this one? With `two_node`, they always do."""
    if quorum.two_node or without in quorum.remotes:
        return True
    left = sum(votes for node, votes in quorum.voters.items() if node != without)
    return 2 * left > quorum.total


def changes(before: Snapshot, after: Snapshot) -> tuple[str, ...]:
    """The starts, stops, promotions and demotions since then, as text."""
    return tuple(
        f"{operation} of {resource} on {node}" for node, resource, operation, _ended in sorted(after.done - before.done)
    )


def fencings(before: Snapshot, after: tuple[Fenced, ...]) -> tuple[Fenced, ...]:
    """The fencings since then, without older ones that a new DC reports."""
    known = {(one.target, one.ended_ms) for one in before.fenced}
    since_ms = before.wall_ms - CLOCKS_DIFFER_MS
    return tuple(one for one in after if (one.target, one.ended_ms) not in known and one.ended_ms >= since_ms)


def losses(before: Snapshot, after: Snapshot) -> tuple[str, ...]:
    """Resources with fewer or more active instances than before, as text."""
    old, new = before.count(), after.count()
    return tuple(
        f"{resource} ({role}) has {new[resource, role]} active instances; before the test it had {old[resource, role]}"
        for resource, role in sorted(old.keys() | new.keys())
        if old[resource, role] != new[resource, role]
    )


def failures(before: Snapshot, after: Snapshot) -> tuple[str, ...]:
    """The resources that have failed since then, as text."""
    return tuple(
        f"{resource} failed on {node}"
        for (node, resource), count in sorted(after.failures.items())
        if count > before.failures.get((node, resource), 0)
    )
