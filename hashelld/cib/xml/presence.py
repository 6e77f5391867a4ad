"""Determines which nodes are online, from the status section of a CIB.

Pacemaker's rules: a node is online if it is a member of the messaging layer (`in_ccm`), its controller runs (`crmd`),
and it has joined (`join`). With fencing, a node that is not in its expected state is unclean and must be fenced.
"""

from __future__ import annotations

from typing import Final

import msgspec

from hashelld.cib.properties import ClusterProperties
from hashelld.cib.xml.tree import Element
from hashelld.model.option import parse_boolean


_NOT_YET: Final = ("pending", "down")


class Report(msgspec.Struct, frozen=True, kw_only=True):
    """The content of a `<node_state>`."""

    member_s: int | None
    """Since when the node is a member (seconds since 1970, or just 1). 0: it is not a member; None: unknown."""
    process_s: int
    """Since when its controller runs; 0 if it does not run."""
    join: str | None
    expected: str | None
    is_leaving: bool
    fence_requested: bool


class Presence(msgspec.Struct, frozen=True, kw_only=True):
    """The state of a node. The fields mean the same as those of `NodeView`."""

    online: bool = False
    unclean: bool = False
    pending: bool = False
    reason: str = ""


def read_report(state: Element, transient: dict[str, str]) -> Report:
    """Read a node's state. `transient` are its transient attributes."""
    get = state.attributes.get
    terminate = transient.get("terminate", "")
    return Report(
        member_s=_since(get("in_ccm")),
        process_s=_since(get("crmd")) or 0,
        join=get("join"),
        expected=get("expected"),
        is_leaving=transient.get("shutdown", "0") not in ("0", ""),
        fence_requested=bool(parse_boolean(terminate)) or (terminate.isdigit() and terminate.strip("0") != ""),
    )


def _since(text: str | None) -> int | None:
    """Read a time stamp, or one of the words that older versions wrote."""
    if text is None:
        return None
    if text.isascii() and text.isdigit():
        return int(text[:18])
    return 1 if text.lower() in ("online", "active") or parse_boolean(text) else 0


def unseen(properties: ClusterProperties) -> Presence:
    """The state of a configured node that has no status. It may be running resources."""
    is_unclean = properties.has_fencing and properties.startup_fencing
    return Presence(unclean=True, reason="it was never seen") if is_unclean else Presence()


def judge(report: Report, properties: ClusterProperties, now_s: int) -> Presence:
    """The state of a cluster node."""
    if not properties.has_fencing:
        return _judge_without_fencing(report)
    is_up = report.process_s > 0
    if report.is_leaving:
        return Presence(online=is_up)
    if report.member_s is None:
        return _unclean(report, "it was never a member of the cluster")
    return _first(report, properties, now_s)


def _judge_without_fencing(report: Report) -> Presence:
    if not report.member_s:
        return Presence()
    if report.process_s > 0:
        return Presence(online=report.join == "member")
    if report.expected == "member" and not report.is_leaving:
        return Presence(unclean=True, reason="its controller is not running")
    return Presence()


def _first(report: Report, properties: ClusterProperties, now_s: int) -> Presence:
    is_member, is_up = bool(report.member_s), report.process_s > 0
    if report.join == "banned":
        return _unclean(report, "it is not allowed to join")
    if report.fence_requested:
        if not is_member and not is_up and report.join == "down":
            return Presence()
        return _unclean(report, "its fencing was requested")
    if report.expected in (None, "down"):
        if _is_pending_too_long(report, properties, now_s):
            return _unclean(report, "it did not join in time")
        return Presence(pending=is_member or is_up)
    if not is_member:
        return _unclean(report, "it left the membership")
    if not is_up:
        return _unclean(report, "its controller is not running")
    if report.join == "member":
        return Presence(online=True)
    if report.join in _NOT_YET:
        return Presence(pending=True)
    return _unclean(report, "its join state is unknown")


def _unclean(report: Report, reason: str) -> Presence:
    return Presence(online=bool(report.member_s), unclean=True, reason=reason)


def _is_pending_too_long(report: Report, properties: ClusterProperties, now_s: int) -> bool:
    if properties.pending_timeout_ms <= 0 or not report.member_s or report.process_s > 0:
        return False
    since_s = now_s if report.member_s == 1 else report.member_s
    return now_s >= since_s + properties.pending_timeout_ms // 1000
