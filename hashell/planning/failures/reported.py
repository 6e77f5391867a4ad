"""Failed operations, as the nodes report them."""

from __future__ import annotations

from hashelld.model.history import ActionResult
from hashelld.model.ids import NodeId
from hashelld.wire.client import StatusIs


Failure = tuple[NodeId, ActionResult]


def failures_since(before: StatusIs, status: StatusIs) -> list[Failure]:
    """The operations that have failed in between, even if a newer result has replaced them."""
    known = set(_with_past(before))
    return [failure for failure in dict.fromkeys(_with_past(status)) if failure not in known]


def _with_past(status: StatusIs) -> list[Failure]:
    return [*failures_of(status), *((view.node, one) for view in status.nodes for one in view.status.past_failures)]


def failures_of(status: StatusIs) -> list[Failure]:
    """The failed operations, with their nodes. Probes do not fail: they report what they find."""
    return [
        (view.node, one)
        for view in status.nodes
        for one in view.status.operations
        if not one.is_probe and one.is_failed
    ]
