"""The operations that nodes report as begun, with the timeouts that they report or that the configuration gives."""

from __future__ import annotations

from collections.abc import Iterable

from msgspec.structs import replace

from hashelld.cib.document import Cib
from hashelld.cib.resources import effective_agent
from hashelld.cib.view import NodeView
from hashelld.model.history import ActionResult, NodeStatus, OpStatus
from hashelld.model.ids import ResourceId, without_number
from hashelld.model.resource import Primitive
from hashelld.policy.attributes import Attributes
from hashelld.policy.state.operations import implicit_operation, read_operations
from hashelld.wire.work import UnderWay


def pending_operations(
    cib: Cib, nodes: Iterable[NodeView], now_ms: int, *, is_own: bool = True
) -> tuple[UnderWay, ...]:
    """What these nodes are carrying out, without recurring monitors. Times are by each node's own clock."""
    begun = [(view.node, one) for view in nodes for one in view.status.operations if one.is_under_way]
    if not begun:
        return ()
    attributes = Attributes(cib, now_ms, is_own=is_own)
    return tuple(
        UnderWay(
            resource=one.resource,
            operation=one.operation,
            node=node,
            began_ms=one.started_ms,
            timeout_ms=one.timeout_ms or _timeout_ms(cib, attributes, one),
        )
        for node, one in begun
    )


def merged(ordered: Iterable[UnderWay], reported: Iterable[UnderWay]) -> tuple[UnderWay, ...]:
    """Each operation once, as it was ordered. But its node may give it more time: what the agent recommends."""
    found: dict[tuple[object, ...], UnderWay] = {}
    for one in (*ordered, *reported):
        key = one.node, one.resource, one.operation, one.interval_ms
        first = found.setdefault(key, one)
        if one.timeout_ms > first.timeout_ms:
            found[key] = replace(first, timeout_ms=one.timeout_ms)
    return tuple(found.values())


def unfinished_migrations(status: NodeStatus) -> dict[ResourceId, ActionResult]:
    """The migrations after which the source has neither stopped nor started the resource."""
    sent = {result.resource: result for result in status.operations if result.operation == "migrate_to"}
    if not sent:
        return {}
    for result in status.operations:
        is_later = result.resource in sent and result.call > sent[result.resource].call
        if is_later and result.operation != "monitor" and not (result.is_failed or result.status is OpStatus.PENDING):
            del sent[result.resource]
    return sent


def _timeout_ms(cib: Cib, attributes: Attributes, result: ActionResult) -> int:
    """0 for a resource that is not configured. A probe without a timeout has that of the most frequent monitor."""
    primitive = cib.find(without_number(result.resource))
    if not isinstance(primitive, Primitive):
        return 0
    agent = effective_agent(cib, primitive)
    configured = read_operations(attributes, primitive, agent, None)
    key = min((key for key in configured if key[0] == result.operation), default=None)
    found = implicit_operation(attributes, agent, result.operation, 0, {}) if key is None else configured[key]
    return found.timeout_ms
