"""Lets a recurring monitor fail a few times in a row before the failure counts (`monitor-retries`)."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from hashelld.core.lrm.queues import Recurring
from hashelld.model.action import MONITOR_RETRIES
from hashelld.model.history import OCF_NOT_RUNNING, OCF_OK, OCF_RUNNING_PROMOTED, ActionResult, OpStatus
from hashelld.model.number import saturated
from hashelld.policy.state.failures import cause_text


_PLAIN: Final = frozenset({OCF_OK, OCF_NOT_RUNNING, OCF_RUNNING_PROMOTED})
"""These name a state of the resource. If it is the wrong one, waiting does not help."""


def tolerated(monitor: Recurring, result: ActionResult, *, is_plain: bool) -> ActionResult | None:
    """Count a run. If its failure is tolerated, returns the success that is recorded instead, with the failure's words.

    `is_plain`: whatever the code is, a failure means that the resource is not running.
    """
    monitor.failures = monitor.failures + 1 if result.is_failed else 0
    written = monitor.action.meta.get(MONITOR_RETRIES, "")
    if not written.isdecimal() or not 0 < monitor.failures <= saturated(written):
        return None
    has_ended = result.status is OpStatus.COMPLETE
    if (has_ended and (is_plain or result.rc in _PLAIN)) or (monitor.last is not None and monitor.last.is_failed):
        return None
    reason = f"monitor-retries tolerates this: {cause_text(result) if has_ended else result.reason}"
    return replace(result, status=OpStatus.COMPLETE, rc=result.expected_rc, reason=reason)
