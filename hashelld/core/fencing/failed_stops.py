"""Ends the fencing of a node on which a stop fails after each boot (hashelld-safety(7), A fencing loop ends).

- The last of `FENCINGS_TOLERATED` fencings leaves the node off, so that the resource can run elsewhere. That needs
  a power device, and all other nodes online: a stop that fails everywhere must not switch the whole cluster off.
- If the node is back and the stop fails once more, the resource is blocked, as with on-fail=block.
- The count is part of the node's record in `core.absences`, so every later DC knows it.

If the resource has lost a ticket, the node is fenced anyway, because another site may start it. A DC that loses its
quorum while the device works cannot record the answer. The next DC fences the lost node again, which is not counted,
and may interrupt its boot.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final

from msgspec.structs import replace

from hashelld.cib.view import NodeView
from hashelld.core.state import NodeState
from hashelld.model.agents.unasked import UNANSWERED, UNPROBED
from hashelld.model.history import NodeStatus
from hashelld.model.ids import Millis, NodeId, ResourceId, without_number
from hashelld.model.wording import listed
from hashelld.wire.fencing import StopFencings


FENCINGS_TOLERATED: Final = 3
RECOVERED_MS: Final = 30 * 60_000
"""The count ends when the node has been up for so long without that failure, or when the stop succeeds there."""


def count_fencing(state: NodeState, status: NodeStatus, *, may_stay_off: bool) -> None:
    """The DC fences a connected node with this status. Each incarnation counts once."""
    known, incarnation = state.absences.stop_fencings(status.node), state.incarnation_of(status.node)
    failed = _stops(status, is_failed=True)
    if not failed or (known is not None and known.incarnation == incarnation):
        return
    before = {} if known is None else known.times
    times = {name: before.get(name, 0) + 1 for name in sorted(failed)}
    is_last = may_stay_off and max(times.values()) >= FENCINGS_TOLERATED
    stops = (one for one in status.operations if one.operation in (UNANSWERED, UNPROBED) or one.is_failed_stop)
    last_ms = {without_number(one.resource): one.ended_ms for one in stops}
    earlier_ms = {} if known is None else known.last_ms
    counted = StopFencings(
        times=before | times, incarnation=incarnation, stays_off=is_last, last_ms=earlier_ms | last_ms
    )
    state.absences.write_stop_fencings(state.epoch.number, status.node, counted)


def forgive(state: NodeState, nodes: Iterable[NodeId], resource: ResourceId | None) -> None:
    """After a cleanup, a resource (None: each) has no longer just failed on the nodes that were fenced for it."""
    for node in nodes:
        known = state.absences.stop_fencings(node)
        if known is not None and known.last_ms:
            kept = {name: at_ms for name, at_ms in known.last_ms.items() if resource not in (None, name)}
            state.absences.write_stop_fencings(state.epoch.number, node, replace(known, last_ms=kept))


def stays_off(state: NodeState, node: NodeId) -> bool:
    """Is the newest incarnation of the node to be switched off instead of rebooted?"""
    known = state.absences.stop_fencings(node)
    return known is not None and known.stays_off and known.incarnation == state.incarnation_of(node)


def with_unstoppable(state: NodeState, now: Millis, view: NodeView) -> NodeView:
    """Bring the count of a node up to date, and return its view with the stops for which it is not fenced again."""
    node, known = view.node, state.absences.stop_fencings(view.node)
    if known is None or view.unclean:
        return view
    if known.incarnation == state.incarnation_of(node):
        return replace(view, fenced_for=known.last_ms) if state.off_nodes.is_off(node) else view
    failed, stopped = _stops(view.status, is_failed=True), _stops(view.status, is_failed=False)
    up_ms = now - (state.started_ms if node == state.node else state.membership.since_ms(node))
    ended = (set(known.times) if view.online and up_ms >= RECOVERED_MS else stopped) - failed
    times = {name: count for name, count in known.times.items() if name not in ended}
    if times != known.times:
        state.absences.write_stop_fencings(state.epoch.number, node, replace(known, times=times) if times else None)
    unstoppable = tuple(sorted(name for name in failed if times.get(name, 0) >= FENCINGS_TOLERATED))
    return replace(view, unstoppable=unstoppable, fenced_for=known.last_ms)


def told_of_failed_stops(state: NodeState, views: Iterable[NodeView]) -> Iterator[str]:
    """For the status: which nodes are left off or not fenced again, and the way out."""
    for view in views:
        node, known = view.node, state.absences.stop_fencings(view.node)
        for name in view.unstoppable:
            yield (
                f"{name} is blocked: its stop still fails on {node} after {FENCINGS_TOLERATED} fencings, so {node} is"
                f" not fenced for it again; repair {name} there and run: resource cleanup {name}; or continue without"
                f" the node: node fence {node} --off"
            )
        if known is not None and stays_off(state, node) and state.off_nodes.is_off(node):
            names = listed(name for name, count in known.times.items() if count >= FENCINGS_TOLERATED)
            yield (
                f"{node} was left off, because it was fenced {FENCINGS_TOLERATED} times in a row for a failed stop of"
                f" {names}; to repair that, run: node maintenance {node}; node power {node} on"
            )


def _stops(status: NodeStatus, *, is_failed: bool) -> set[ResourceId]:
    ended = (one for one in status.operations if one.operation == "stop" and not one.is_under_way)
    return {without_number(one.resource) for one in ended if one.is_failed is is_failed}
