"""Failed operations, as the nodes report them."""

from __future__ import annotations

from hashell.session.session import Session
from hashelld.model.history import ActionResult
from hashelld.model.ids import NodeId, without_number
from hashelld.policy.history.report import failure_text
from hashelld.wire.client import StatusIs


Failure = tuple[NodeId, ActionResult]


def fresh_failures(session: Session) -> tuple[str, ...]:
    """The operations that have failed since the current command changed something."""
    if session.running.before is None:
        return ()
    before = failures_of(session.running.before)
    fresh = (failure for failure in failures_of(session.status()) if failure not in before)
    return tuple(f"{without_number(result.resource)}: {failure_text(result, node)}" for node, result in fresh)


def failures_of(status: StatusIs) -> list[Failure]:
    """The failed operations, with their nodes. Probes do not fail: they report what they find."""
    return [
        (view.node, one)
        for view in status.nodes
        for one in view.status.operations
        if (one.interval_ms or one.operation != "monitor") and one.is_failed
    ]
