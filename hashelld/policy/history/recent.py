"""Where a resource has just failed, so that another attempt there is not worth a fencing.

A resource has just failed on a node for ten minutes after an operation has failed there, or the node was fenced for it.
A cleanup ends it sooner, and so does a run of 30 s on any node, unless the daemon there has restarted since. A
recurring monitor counts only in a crash loop. After a fencing, the start takes place elsewhere even while it keeps
failing on the other nodes, until a cleanup. A start on the fenced node itself is no gain: the node may not come back,
and its other services would stop.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from hashelld.model.agents.unasked import NO_PROCESS, NO_SYSTEMD
from hashelld.model.agents.units import may_be_unit
from hashelld.model.history import OCF_OK, OCF_RUNNING_PROMOTED, PROVEN_MS, STARTS, ActionResult, OpStatus
from hashelld.model.ids import ResourceId, without_number
from hashelld.policy.history.fail_counts import PAST_MS
from hashelld.policy.state.items import Item, is_discovered
from hashelld.policy.state.node import Node
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Stage


JUST_FAILED_MS: Final = 10 * 60_000
"""After this time, a node gets another chance. That depends on services, not on timers."""


def just_failed(situation: Situation, items: Sequence[Item]) -> dict[str, dict[int, str]]:
    """By the names in histories: those nodes, and the ones on which an operation has yet to show it.

    Each has the words that stand between the resource and the node in a message.
    """
    instances: dict[str, list[Item]] = {}
    for item in items:
        instances.setdefault(item.history_id, []).append(item)
    found = {}
    for name, alike in instances.items():
        histories = (results for one in alike for results in one.results.values())
        worked_ms = max((_worked_until_ms(situation, results) for results in histories), default=0)
        nodes = (node for node in situation.nodes if node.is_usable)
        found[name] = {node.index: why for node in nodes if (why := _why_ruled_out(situation, alike, node, worked_ms))}
    return found


def last_seen(item: Item, at: int) -> Stage:
    """The stage that its agent has last confirmed on a node. A failed stop or demote has changed nothing."""
    stage = Stage.UNKNOWN
    for one in item.results.get(at, ()):
        is_done = one.status is OpStatus.COMPLETE and one.rc in (OCF_OK, OCF_RUNNING_PROMOTED)
        if is_done and (one.operation == "promote" or one.rc == OCF_RUNNING_PROMOTED):
            stage = Stage.PROMOTED
        elif is_done:
            stage = Stage.STOPPED if one.operation in ("stop", "migrate_to") else Stage.STARTED
        elif (one.is_failed or one.finds_stopped) and one.operation not in ("stop", "demote"):
            stage = Stage.UNKNOWN
    return stage


def _why_ruled_out(situation: Situation, alike: list[Item], node: Node, worked_ms: int) -> str:
    at, first = node.index, alike[0]
    results = [result for one in alike for result in one.results.get(at, ())]
    if any(at in one.spared_on for one in alike):
        return "cannot stop on"
    if _is_too_sick(node, first):
        return "cannot be started on"
    is_unprobed = not any(at in one.known for one in alike) and is_discovered(first.top, first, at)
    if is_unprobed or _awaits_reprobe(situation, alike, node) or any(one.is_under_way for one in results):
        return "waits for an answer from"
    return "has just failed on" if _has_just_failed(situation, first, node, results, worked_ms) else ""


def _has_just_failed(
    situation: Situation, first: Item, node: Node, results: list[ActionResult], worked_ms: int
) -> bool:
    begun = max((one.call for one in results if one.operation in STARTS and not one.is_failed), default=-1)
    failed = [one for one in results if one.is_failed and one.call > begun]
    counts = () if node.view is None else node.view.status.failures
    is_looping = any(one.in_a_row and one.resource == first.history_id for one in counts)
    moments = [one.ended_ms for one in failed if is_looping or not _may_be_one_crash(one, results)]
    fenced_ms = 0 if node.view is None else node.view.fenced_for.get(without_number(first.history_id), 0)
    start = next((one for one in results if one.call == begun), None)
    if fenced_ms and (failed or start is None or not _has_lasted(situation, start.ended_ms)):
        moments.append(fenced_ms)
    failed_ms = max(moments, default=0)
    if not failed_ms or worked_ms >= failed_ms + PROVEN_MS or situation.now_ms > failed_ms + JUST_FAILED_MS:
        return False
    situation.wake_at(failed_ms + JUST_FAILED_MS + PAST_MS)
    if worked_ms == situation.now_ms:
        situation.wake_at(failed_ms + PROVEN_MS + PAST_MS)
    return True


def _may_be_one_crash(failed: ActionResult, results: list[ActionResult]) -> bool:
    """After one crash, it may work. A probe that has timed out may have met a hung copy, which a stop has ended."""
    if failed.interval_ms:
        return True
    if failed.operation != "monitor" or failed.status is not OpStatus.TIMED_OUT:
        return False
    return any(one.operation == "stop" and one.call > failed.call and not one.is_failed for one in results)


def _has_lasted(situation: Situation, began_ms: int) -> bool:
    """Was the start long enough ago? Its success alone says little: the first monitor may fail again."""
    if situation.now_ms >= began_ms + PROVEN_MS:
        return True
    situation.wake_at(began_ms + PROVEN_MS + PAST_MS)
    return False


def _is_too_sick(node: Node, item: Item) -> bool:
    """Does the mark of any resource show that the node could not start this one either?"""
    is_unit = may_be_unit(item.agent)
    return any(mark.cause == NO_PROCESS or (is_unit and mark.cause == NO_SYSTEMD) for _, mark in node.unasked.values())


def _awaits_reprobe(situation: Situation, alike: list[Item], node: Node) -> bool:
    """Is the resource managed again, and has the node yet to probe it (`hashelld.policy.reprobes`)?"""
    name, before = ResourceId(alike[0].history_id), situation.view.unmanaged
    is_resumed = name in before.resources and all(one.is_managed or one.spared_on for one in alike)
    return is_resumed or node.id in before.probes.get(name, ())


def _worked_until_ms(situation: Situation, results: list[ActionResult]) -> int:
    """When the resource last worked on one node, after it had done so for long enough; 0 if it has not.

    A run that goes on has worked until now. What a monitor finds after a failed stop is no new run.
    """
    began_ms, until_ms, is_stuck = None, 0, False
    for one in results:
        if one.operation == "stop" or one.operation in STARTS:
            is_stuck = one.is_failed_stop
        if one.shows_running and not one.is_failed and not is_stuck and began_ms is None:
            began_ms = one.ended_ms
        elif one.is_failed or one.operation == "stop":
            ended_ms = one.good_ms or one.started_ms
            if began_ms is not None and ended_ms >= began_ms + PROVEN_MS:
                until_ms = ended_ms
            began_ms = None
    return situation.now_ms if began_ms is not None and _has_lasted(situation, began_ms) else until_ms
