"""The newest results of operations, and how they ended in words. Pure."""

from __future__ import annotations

from hashelld.model.duration import format_duration
from hashelld.model.history import ActionResult, OpStatus
from hashelld.model.ids import NodeId
from hashelld.policy.state.failures import answer_text, cause_text
from hashelld.wire.client import StatusIs


def operations_between(status: StatusIs, since_ms: int, until_ms: int) -> list[tuple[NodeId, ActionResult]]:
    """Operations that were begun in a time, but for recurring ones; oldest first. `until_ms` 0: until now."""
    found = [
        (view.node, result)
        for view in status.nodes
        for result in view.status.operations
        if not result.interval_ms and since_ms <= result.started_ms and not 0 < until_ms <= result.started_ms
    ]
    return sorted(found, key=lambda pair: pair[1].started_ms)


def answer_of(result: ActionResult) -> str:
    """How an operation ended: `done`, `rc 7 FAILED: not running`."""
    if result.status is OpStatus.PENDING:
        return "under way"
    if not result.is_failed:
        return "done" if result.rc == 0 else f"rc {result.rc}"
    code = f"rc {result.rc}" if result.status is OpStatus.COMPLETE else result.status.value
    return f"{code} FAILED{': ' + result.reason if result.reason else ''}"


def answer_told(result: ActionResult) -> str:
    """The same in words: `not running`, `FAILED: not running (port 80 refused)`."""
    if result.status is OpStatus.PENDING or (result.rc == 0 and not result.is_failed):
        return answer_of(result)
    if not result.is_failed:
        return answer_text(result.rc)
    return "FAILED: timed out" if result.status is OpStatus.TIMED_OUT else f"FAILED: {cause_text(result)}"


def interval_of(result: ActionResult) -> str:
    """How often a recurring operation runs, to end its name with; in milliseconds, for programs."""
    return f" every {result.interval_ms} ms" if result.interval_ms else ""


def interval_told(result: ActionResult) -> str:
    """The same for people."""
    return f" every {format_duration(result.interval_ms)}" if result.interval_ms else ""
