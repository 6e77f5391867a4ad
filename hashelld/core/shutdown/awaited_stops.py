"""Tells this node's lrm for which stops of units a recovery waits."""

from __future__ import annotations

from typing import TYPE_CHECKING

from hashelld.core.dc.summary import last_summary


if TYPE_CHECKING:
    from hashelld.core.machines import Machines
    from hashelld.model.ids import Millis, NodeId, ResourceId


def limit_stops(machines: Machines, now: Millis) -> None:
    """Call it after each step that may have begun a stop, or brought news of the DC."""
    if machines.lrm.unit_stops.running():
        by_dc = {resource for resource, node in _named_by_dc(machines) if node == machines.state.node}
        machines.lrm.unit_stops.limit(now, by_dc=by_dc, alone=machines.stop_all.urgent())


def _named_by_dc(machines: Machines) -> tuple[tuple[ResourceId, NodeId], ...]:
    """A summary from before the newest order does not count: it may mean an earlier stop."""
    if machines.role.dc is not None:
        return machines.role.dc.controller.recoveries.stops
    summary, (order, _) = last_summary(machines.role.summary), machines.member.newest_order
    is_current = (summary.version.epoch, summary.newest_order) >= (order.epoch, order.call)
    return summary.recoveries.stops if is_current else ()
