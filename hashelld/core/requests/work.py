"""What the cluster is doing and waiting for, from the DC's summary or by what the answering node sees itself."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from msgspec.structs import replace

from hashelld.cib.view import NodeView
from hashelld.core.dc.fencing.takeovers import Waiting, is_replaceable, takeover
from hashelld.core.dc.summary import Summary
from hashelld.core.membership.presence import Presence
from hashelld.core.requests.unknown import is_told
from hashelld.model.ids import Millis, NodeId
from hashelld.policy.pending import merged, pending_operations
from hashelld.wire.work import (
    ELECTION,
    QUORUM_DISK,
    RESTART_GRACE,
    UNPLANNED,
    Replanning,
    Takeover,
    UnderWay,
    Unplanned,
)


if TYPE_CHECKING:
    from hashelld.core.machines import Machines


def under_way_of(
    machines: Machines, now: Millis, nodes: tuple[NodeView, ...], summary: Summary
) -> tuple[UnderWay, ...]:
    """The DC's open orders, and what nodes carry out without one: for an earlier DC, or because they have no quorum."""
    state = machines.state
    ordered = summary.under_way if is_told(machines) else ()
    known = (view for view in nodes if view.node == state.node or (view.online and is_told(machines)))
    reported = pending_operations(state.log.cib, known, now + state.wall_offset_ms)
    return merged(
        (replace(one, began_ms=_from_dc(machines, one.began_ms)) for one in ordered),
        (replace(one, began_ms=state.own_wall_ms(one.node, one.began_ms)) for one in reported),
    )


def replanning_of(machines: Machines, summary: Summary) -> Replanning | None:
    """Whether the DC replaces its plans again and again."""
    found = summary.replanning if is_told(machines) else None
    return None if found is None else replace(found, since_ms=_from_dc(machines, found.since_ms))


def unplanned_of(machines: Machines, summary: Summary) -> Unplanned | None:
    """Whether the DC is without a plan. What it said of an earlier configuration does not count."""
    is_current = is_told(machines) and summary.version >= machines.state.log.acknowledged
    found = summary.unplanned if is_current else None
    return None if found is None else replace(found, since_ms=_from_dc(machines, found.since_ms))


def blocked_of(machines: Machines, summary: Summary) -> tuple[str, ...]:
    """What the DC cannot do. That it could not plan an earlier configuration does not count here either."""
    is_current = summary.version >= machines.state.log.acknowledged
    return tuple(text for text in summary.blocked if is_current or not text.startswith(UNPLANNED))


def waiting_takeovers(machines: Machines, summary: Summary) -> tuple[Takeover, ...]:
    """The takeovers that wait. A node that cannot get a quorum takes nothing over, and reports none."""
    if is_told(machines):
        return tuple(replace(one, due_ms=_from_dc(machines, one.due_ms)) for one in summary.takeovers)
    return tuple(_without_dc(machines))


def _without_dc(machines: Machines) -> Iterator[Takeover]:
    state = machines.state
    for node in state.configured:
        waiting = _waiting(machines, node) if is_replaceable(state, node) else None
        if waiting is not None:
            yield takeover(state, node, waiting)


def _waiting(machines: Machines, node: NodeId) -> Waiting | None:
    """What this node waits for before it, or a node that it hears, can act against a node that it does not hear."""
    state, presence = machines.state, machines.state.membership.presence(node)
    present = frozenset({state.node, *state.membership.heard})
    has_votes = machines.role.heard is not None or state.has_quorum(present)
    disk_ms = machines.disk.vote_due_ms(state.membership.since_ms(node))
    has_disk = disk_ms is not None and state.has_quorum(present | machines.disk.name)
    if node in state.membership.foreign:
        return None
    if presence is Presence.NEVER or not (has_votes or has_disk or machines.claim.is_possible):
        return None
    if presence is Presence.SILENT:
        return RESTART_GRACE, state.membership.grace_ends_ms(node)
    if has_votes:
        return ELECTION, None
    return machines.claim.waiting(node) if machines.claim.is_wanted() else (QUORUM_DISK, disk_ms)


def _from_dc(machines: Machines, at_ms: int) -> int:
    """A time of the DC's clock by this node's; 0, for no time, stays."""
    dc = machines.role.heard
    return machines.state.own_wall_ms(dc, at_ms) if at_ms and dc is not None else at_ms
