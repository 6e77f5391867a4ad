"""Failures found in the histories, and their texts."""

from __future__ import annotations

from typing import Final

import msgspec

from hashelld.model.history import (
    LAST_WORDS,
    OCF_ERR_INSTALLED,
    OCF_NOT_RUNNING,
    OCF_OK,
    OCF_RUNNING_PROMOTED,
    ActionResult,
    OpStatus,
)
from hashelld.model.ids import NodeId
from hashelld.model.score import INFINITY


_RC_WORDS = {
    1: "error",
    2: "invalid argument",
    3: "not supported",
    4: "no permission",
    5: "not installed",
    6: "not configured",
    7: "not running",
    8: "running promoted",
    9: "failed promoted",
}
_INSTEAD: Final = {OCF_NOT_RUNNING: "running", OCF_RUNNING_PROMOTED: "not promoted"}
"""The text for return code 0 when this other code was expected."""

SEVERITY = (
    "",
    "ignore",
    "demote",
    "restart",
    "reset-remote",
    "restart-container",
    "ban",
    "block",
    "stop",
    "standby",
    "fence",
)
"""The on-fail actions, from the mildest to the most severe."""


class Failure(msgspec.Struct, frozen=True):
    """A failed operation that still counts, and its on-fail action (one of SEVERITY)."""

    operation: str
    interval_ms: int
    rc: int
    status: OpStatus
    on_fail: str
    reason: str = ""
    expected_rc: int = 0

    @property
    def is_ignored(self) -> bool:
        """Does the cluster act as if the operation had succeeded?"""
        return self.on_fail == "ignore"

    def text(self, node: NodeId) -> str:
        """`monitor failed on node1: not running`, `start timed out on node1`."""
        return failure_text(self, node)


class Tally(msgspec.Struct, frozen=True):
    """The failure count of a resource on a node, over all operations."""

    count: int
    last_ms: int
    is_expired: bool
    why_cleared: str = ""
    """Why the count must be cleared now; empty if it must not."""
    ignored: int = 0
    """The part of the count that comes from operations with on-fail=ignore."""
    is_overcome: bool = False
    """With keep-trying: the resource has started on the node since its last failure there, or is starting."""

    @property
    def heeded(self) -> int:
        """The count that is compared with migration-threshold."""
        return self.count if self.ignored < INFINITY <= self.count else self.count - self.ignored


def answer_text(rc: int) -> str:
    """What an agent's return code means, in words: `not running`."""
    return _RC_WORDS.get(rc) or f"rc {rc}"


def cause_text(failed: Failure | ActionResult) -> str:
    """Why an operation failed: `not running (port 80 refused)`."""
    if failed.status is OpStatus.NOT_INSTALLED:
        return answer_text(OCF_ERR_INSTALLED)
    has_ended = failed.status is OpStatus.COMPLETE
    instead = _INSTEAD.get(failed.expected_rc) if failed.rc == OCF_OK else None
    what = instead or answer_text(failed.rc) if has_ended else "could not be executed"
    detail = f" ({failed.reason.strip()})" if failed.reason.strip() else ""
    return f"{what}{detail}"


def failure_text(failed: Failure | ActionResult, node: NodeId) -> str:
    """Describes a failure: `start timed out on n1`, `monitor failed on n1: not running (port 80 refused)`."""
    if failed.status is OpStatus.TIMED_OUT:
        words = failed.reason.partition(LAST_WORDS)[2]
        return f"{failed.operation} timed out on {node}{f' ({words})' if words else ''}"
    return f"{failed.operation} failed on {node}: {cause_text(failed)}"
