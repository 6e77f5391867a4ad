"""The roles that Pacemaker's commands print. A role that is only ordered is never shown as reached."""

from __future__ import annotations

from collections.abc import Iterable

from msgspec.structs import replace

from hashelld.cib.view import NodeView
from hashelld.model.history import ACTIVITIES, ActionResult, OpStatus, Role
from hashelld.model.ids import ResourceId
from hashelld.policy.state.items import Item
from hashelld.policy.state.stages import Stage
from hashelld.wire.work import UnderWay


def shown_role(item: Item) -> str:
    """The role of a primitive, or the change of its role that is under way: `Promoted`, `Promoting`."""
    if item.pending in ACTIVITIES:
        return ACTIVITIES[item.pending]
    return (Role.UNPROMOTED if item.stage is Stage.STARTED and item.is_promotable else item.stage.role).value


def failed_role(item: Item) -> str:
    """What the text says of a primitive that has failed."""
    is_promoted = item.stage is Stage.PROMOTED and item.pending != "promote"
    return "FAILED Promoted" if is_promoted else "FAILED"


def with_first_monitors(nodes: tuple[NodeView, ...], under_way: Iterable[UnderWay]) -> tuple[NodeView, ...]:
    """The nodes, with the recurring monitors that are ordered but have no result yet: histories leave these out."""
    ordered = [one for one in under_way if one.interval_ms]
    return tuple(_with_monitors(view, ordered) for view in nodes) if ordered else nodes


def _with_monitors(view: NodeView, ordered: list[UnderWay]) -> NodeView:
    results = view.status.operations
    known = {(one.resource, one.operation, one.interval_ms) for one in results}
    call = max((one.call for one in results), default=0) + 1
    pending = [
        ActionResult(
            resource=ResourceId(one.resource),
            operation=one.operation,
            interval_ms=one.interval_ms,
            call=call,
            status=OpStatus.PENDING,
            started_ms=one.began_ms,
        )
        for one in ordered
        if view.online and one.node == view.node and (one.resource, one.operation, one.interval_ms) not in known
    ]
    return replace(view, status=replace(view.status, operations=(*results, *pending))) if pending else view


def is_monitoring(item: Item) -> bool:
    """Is nothing under way but the first run of a recurring monitor?"""
    results = (one for results in item.results.values() for one in results)
    return not item.pending and any(one.status is OpStatus.PENDING and one.interval_ms for one in results)
