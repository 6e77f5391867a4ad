"""What `status` shows only when it is asked for: the newest operations."""

from __future__ import annotations

from hashell.outcomes.status import OperationLine
from hashell.session.session import Session
from hashell.status.results import answer_of, answer_told
from hashell.views.times import local_time
from hashelld.model.duration import format_duration
from hashelld.model.history import ActionResult
from hashelld.model.ids import NodeId


def operations(session: Session) -> tuple[OperationLine, ...]:
    """The newest result of every operation, by resource and node, in the order in which they were carried out."""
    found = [(view.node, result) for view in session.status().nodes for result in view.status.operations]
    found.sort(key=lambda one: (one[1].resource, one[0], one[1].call))
    return tuple(_operation(node, result) for node, result in found)


def _operation(node: NodeId, result: ActionResult) -> OperationLine:
    every = f" {format_duration(result.interval_ms)}" if result.interval_ms else ""
    return OperationLine(
        resource=result.resource,
        node=node,
        operation=f"{result.operation}{every}",
        outcome=answer_of(result),
        answer=answer_told(result),
        is_failed=result.is_failed,
        when=local_time(result.started_ms),
        duration_ms=result.duration_ms,
    )
