"""The operations that nodes report as begun, with the timeouts that the configuration gives them."""

from __future__ import annotations

from collections.abc import Iterable

from hashelld.cib.document import Cib
from hashelld.cib.resources import effective_agent
from hashelld.cib.view import NodeView
from hashelld.model.history import ActionResult
from hashelld.model.ids import without_number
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
            timeout_ms=_timeout_ms(cib, attributes, one),
        )
        for node, one in begun
    )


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
