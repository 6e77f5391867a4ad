"""The state of the cluster before and after a crash test, and how to compare them."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection
from typing import Final

from hashell.cluster.fitness import Snapshot
from hashell.planning.forecast.preview import active
from hashell.planning.lacks import Lacks
from hashell.planning.readiness.sbd_disks import SbdDisks
from hashell.planning.readiness.takeover import Cluster
from hashelld.cib.view import ClusterView
from hashelld.model.history import ActionResult
from hashelld.model.ids import NodeId, without_number
from hashelld.wire.client import Fenced, StatusIs


CLOCKS_DIFFER_MS: Final = 10_000
"""The greatest difference between the clocks of the nodes that is allowed for."""
_CHANGING: Final = frozenset({"start", "stop", "promote", "demote", "migrate_to", "migrate_from"})

Place = tuple[str, str, str]
"""Resource, node, role."""
Done = tuple[str, str, str, int]
"""Node, resource, operation, end time."""


class CrashSnapshot(Snapshot):
    """The cluster at one moment, with what a crash test compares."""

    def __init__(self, status: StatusIs, view: ClusterView, bystanders: Collection[str]) -> None:
        super().__init__(status, view.cib)
        self._view = view
        self.bystanders = bystanders
        self.places: tuple[Place, ...] = tuple(one for one in active(view) if without_number(one[0]) not in bystanders)
        self.done = frozenset(
            _done(node.node, one)
            for node in status.nodes
            for one in node.status.operations
            if _is_done(one) and without_number(one.resource) not in bystanders
        )
        """Operations that changed where resources run: the latest of each kind for each resource and node."""
        self.incarnations = {link.node: link.incarnation for link in status.links}
        """The incarnations of the other nodes."""

    def count(self) -> Counter[tuple[str, str]]:
        """The number of active instances, by resource and role."""
        return Counter((resource, role) for resource, _node, role in self.places)

    def lacking_without(self, node: NodeId) -> tuple[str, ...]:
        """What the other nodes lack to fence this one, or to take its services."""
        if not Lacks(self.status).nodes and not any(
            map(SbdDisks(self.status, tuple(self.members)).unread, self.members)
        ):
            return ()
        cluster = Cluster(self._view, self.status)
        takeover = cluster.going_on_with(cluster.voters.present - {node})
        fencing = [takeover.obstacle] if takeover.obstacle and takeover.obstacle.cause == "fencing" else []
        return tuple(f"{one.text}; {one.advice}" for one in fencing or takeover.missing)

    def nodes_of(self, resource: str) -> tuple[str, ...]:
        """The nodes where a resource is active."""
        return tuple(node for name, node, _role in self.places if name == resource)


def _is_done(one: ActionResult) -> bool:
    return one.operation in _CHANGING and one.ended_ms > 0


def _done(node: NodeId, one: ActionResult) -> Done:
    return (node, one.resource, one.operation, one.ended_ms)


def is_member(status: StatusIs, node: str) -> bool:
    """Has this node joined a DC that has a quorum?"""
    is_led = status.dc is not None and status.quorum.has_quorum
    return is_led and any(view.node == node and view.online and not view.pending for view in status.nodes)


def changes(before: CrashSnapshot, after: CrashSnapshot) -> tuple[str, ...]:
    """The starts, stops, promotions and demotions since then, as text."""
    return tuple(
        f"{operation} of {resource} on {node}" for node, resource, operation, _ended in sorted(after.done - before.done)
    )


def fencings(before: CrashSnapshot, after: tuple[Fenced, ...]) -> tuple[Fenced, ...]:
    """The fencings since then, without older ones that a new DC reports."""
    known = {(one.target, one.ended_ms) for one in before.status.fenced}
    since_ms = before.status.wall_ms - CLOCKS_DIFFER_MS
    return tuple(one for one in after if (one.target, one.ended_ms) not in known and one.ended_ms >= since_ms)


def losses(before: CrashSnapshot, after: CrashSnapshot) -> tuple[str, ...]:
    """Resources with fewer or more active instances than before, as text."""
    old, new = before.count(), after.count()
    return tuple(
        f"{resource} ({role}) has {new[resource, role]} active instances; before the test it had {old[resource, role]}"
        for resource, role in sorted(old.keys() | new.keys())
        if old[resource, role] != new[resource, role]
    )


def failures(before: CrashSnapshot, after: CrashSnapshot) -> tuple[str, ...]:
    """The resources that have failed since then, as text."""
    return tuple(
        f"{resource} failed on {node}"
        for (node, resource), count in sorted(after.failures.items())
        if count > before.failures[node, resource] and resource not in before.bystanders
    )
