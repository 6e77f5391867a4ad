"""Leaves a start or a promotion out while its node reports a pause (hashelld-safety(7), A crash loop is slowed down).

The step is planned as impossible, like a start without quorum. So only what needs the resource waits, and the
transition ends. The node reports the end of the pause, which brings the next plan.

Notifications still announce the start and the promotion: PAF repairs a crashed server only if it learns that this is a
recovery.
"""

from __future__ import annotations

from hashelld.model.duration import format_duration
from hashelld.model.history import FailureCount
from hashelld.policy.state.items import Item
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Stage


def keep_seats(situation: Situation) -> None:
    """A resource that was stopped for a pause keeps its node, as in any restart. Call it after `resume_restarts`."""
    for node in situation.nodes:
        if node.view is None or not node.is_online:
            continue
        for count in node.view.status.failures:
            item = situation.by_id.get(count.resource) if count.in_a_row else None
            if item is None or item.is_anonymous or item.seats() or _has_moved(situation, item, node.index, count):
                continue
            item.expected_on, item.has_run_there = node.index, True


def why_paused(situation: Situation, item: Item, task: str, at: int) -> str:
    """Why the item does not `start`, or is not promoted, on a node yet; empty if no pause holds that back."""
    count = situation.nodes[at].pauses.get(item.history_id)
    if (
        count is None
        or not _needs(item, task, at)
        or (at not in item.retried_on and (_has_moved(situation, item, at, count) or _takes_over(item, count)))
    ):
        return ""
    node, pause = situation.node_id(at), format_duration(count.pause_ms)
    return f"it keeps failing on {node}, so the next attempt is delayed by {pause}"


def _needs(item: Item, task: str, at: int) -> bool:
    """Is this start or promotion still due? Only then may a pause block it."""
    if item.pending in {"start", "promote"}:
        return False
    if task == "start":
        return at not in item.active or item.is_recovering or item.pending == "stop"
    return task == "promote" and (item.stage is not Stage.PROMOTED or item.is_failed or item.pending == "demote")


def _has_moved(situation: Situation, item: Item, at: int, count: FailureCount) -> bool:
    """Has another node taken the resource, or its promoted role, since it failed? Then its return is a failover."""
    if any(other != at for other in item.active):
        return True
    taking = ("promote" if item.next is Stage.PROMOTED else "") if item.is_anonymous else "start"
    others = (node.view.status for node in situation.nodes if node.view is not None and node.index != at)
    results = (one for status in others for one in status.operations if one.resource == count.resource)
    return any(one.operation == taking and one.ended_ms > count.last_ms for one in results)


def _takes_over(item: Item, count: FailureCount) -> bool:
    """Has it failed as an unpromoted instance, and is it to be promoted now? That is a failover, too."""
    if item.next is not Stage.PROMOTED or not count.interval_ms:
        return False
    monitor = item.ops.get((count.operation, count.interval_ms))
    return monitor is not None and monitor.role.lower() not in {"promoted", "master"}
