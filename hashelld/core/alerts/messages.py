"""What alert agents are told: the environment variables of Pacemaker's alerts."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime
from re import compile as pattern
from typing import Final

import msgspec

from hashelld.model.history import ActionResult, OpStatus
from hashelld.model.secrecy.texts import masked_value
from hashelld.wire.client import Fenced


NODES, FENCING, RESOURCES, ATTRIBUTES = "nodes", "fencing", "resources", "attributes"
"""The words of `select` in an alert."""
_KINDS: Final = {NODES: "node", FENCING: "fencing", RESOURCES: "resource", ATTRIBUTES: "attribute"}
_VERSION: Final = "2.1.5"
"""The version of Pacemaker whose alerts these are; agents refuse to run without one."""
_STATUS_NUMBERS: Final = {
    OpStatus.PENDING: -1,
    OpStatus.COMPLETE: 0,
    OpStatus.CANCELLED: 1,
    OpStatus.TIMED_OUT: 2,
    OpStatus.NOT_SUPPORTED: 3,
    OpStatus.ERROR: 4,
    OpStatus.HARD: 5,
    OpStatus.FATAL: 6,
    OpStatus.NOT_INSTALLED: 7,
    OpStatus.NOT_CONNECTED: 8,
    OpStatus.INVALID: 9,
}
_STATUS_TEXTS: Final = {
    OpStatus.PENDING: "pending",
    OpStatus.CANCELLED: "Cancelled",
    OpStatus.TIMED_OUT: "Timed Out",
    OpStatus.NOT_SUPPORTED: "NOT SUPPORTED",
    OpStatus.NOT_INSTALLED: "Not installed",
    OpStatus.HARD: "Hard error",
    OpStatus.FATAL: "Fatal error",
    OpStatus.NOT_CONNECTED: "Internal communication failure",
    OpStatus.INVALID: "Cannot execute now",
}
_RC_TEXTS: Final = {
    0: "ok",
    1: "error",
    2: "invalid parameter",
    3: "unimplemented feature",
    4: "insufficient privileges",
    5: "not installed",
    6: "not configured",
    7: "not running",
    8: "promoted",
    9: "promoted (failed)",
    190: "OCF_DEGRADED",
    191: "promoted (degraded)",
}
_FENCING_TASK: Final = "st_notify_fence"
"""Pacemaker sends the name of its fencer's notification. The operation is only in the description."""
_FENCING_FAILED: Final = "-201"
"""Pacemaker's number for an error without a more exact reason. All its numbers for failed fencings are negative."""
_FRACTION: Final = pattern(r"%0?(\d*)N")


class Message(msgspec.Struct, frozen=True):
    """One event, for all agents that want to know of its kind (a word of `select`)."""

    kind: str
    at_ms: int
    variables: dict[str, str]
    attribute: str = ""

    def environment(self, recipient: str, timestamp_format: str, sequence: int) -> dict[str, str]:
        """The variables for one recipient."""
        told = {
            **self.variables,
            "kind": _KINDS[self.kind],
            "version": _VERSION,
            "recipient": recipient,
            "node_sequence": str(sequence),
            "timestamp": format_time(self.at_ms, timestamp_format),
            "timestamp_epoch": str(self.at_ms // 1000),
            "timestamp_usec": f"{self.at_ms % 1000 * 1000:06d}",
        }
        return {f"CRM_alert_{name}": value for name, value in told.items()}


def format_time(at_ms: int, written: str) -> str:
    """As `date` does it, in local time. `%06N` are microseconds: GNU's fraction of a second with its digits."""
    digits = f"{at_ms % 1000:03d}000000"
    text = _FRACTION.sub(lambda found: digits[: int(found[1] or 9)], written)
    return datetime.fromtimestamp(at_ms / 1000).strftime(text)  # noqa: DTZ006 - people read local time


def of_node(at_ms: int, node: str, number: str, *, is_member: bool) -> Message:
    """A node joined or was lost."""
    state = "member" if is_member else "lost"
    return Message(NODES, at_ms, {"node": node, "nodeid": number, "desc": state})


def of_fencing(done: Fenced) -> Message:
    """A node was fenced, or could not be."""
    result = "OK" if done.ok else f"Error{f' ({done.reason})' if done.reason else ''}"
    text = f"Operation {done.operation} of {done.target} by {done.by} for hashelld@{done.by}: {result}"
    variables = {"node": done.target, "task": _FENCING_TASK, "desc": text, "rc": "0" if done.ok else _FENCING_FAILED}
    return Message(FENCING, done.ended_ms, variables)


def of_operation(node: str, result: ActionResult) -> Message | None:
    """An operation of a resource ended; None for a probe that found what was expected, as there are many."""
    is_complete = result.status is OpStatus.COMPLETE
    if result.is_probe and is_complete and not result.is_failed:
        return None
    text = _RC_TEXTS.get(result.rc, "unknown")
    variables = {
        "node": node,
        "rsc": result.resource,
        "task": result.operation,
        "interval": str(result.interval_ms),
        "target_rc": str(result.expected_rc),
        "status": str(_STATUS_NUMBERS[result.status]),
        "rc": str(result.rc),
        "exec_time": str(result.duration_ms),
        "desc": text if is_complete else _STATUS_TEXTS.get(result.status, "Error"),
    }
    return Message(RESOURCES, result.ended_ms, variables)


def _shown(name: str, attributes: Mapping[str, str]) -> str:
    """An alert is sent on, by mail or otherwise, so it has stars for a secret."""
    return masked_value(name, attributes.get(name, ""))


def of_attributes(
    at_ms: int, node: str, number: str, before: Mapping[str, str], now: Mapping[str, str]
) -> list[Message]:
    """The transient attributes of a node that changed. One that was removed has an empty value."""
    changed = sorted(name for name in {*before, *now} if before.get(name) != now.get(name))
    return [
        Message(
            ATTRIBUTES,
            at_ms,
            {
                "node": node,
                "nodeid": number,
                "attribute_name": name,
                "attribute_value": _shown(name, now),
            },
            name,
        )
        for name in changed
    ]
