"""Counts the failures of a resource on a node, and finds those that have expired."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from hashelld.model.history import (
    CANNOT_RUN,
    OCF_NOT_RUNNING,
    OCF_OK,
    OCF_RUNNING_PROMOTED,
    ActionResult,
    OpStatus,
)
from hashelld.model.score import add
from hashelld.policy.digests import all_digest
from hashelld.policy.history.observation import Observation
from hashelld.policy.history.on_fail import is_weighed, on_fail_of
from hashelld.policy.state.failures import Tally
from hashelld.policy.state.items import Item
from hashelld.policy.state.operation import Op
from hashelld.policy.state.parameters import covered_now, needs_host, own_digest, own_operation_digest
from hashelld.policy.state.situation import Situation


_COUNTED = frozenset({"start", "promote", "monitor"})
_PLAIN_PROBES = frozenset({OCF_OK, OCF_NOT_RUNNING, OCF_RUNNING_PROMOTED, 190, 191})
PAST_MS: Final = 1_000
"""A plan is made so long after something expires, as in Pacemaker, which counts whole seconds."""


def count_failures(notes: Observation, item: Item, at: int) -> Tally | None:
    """The failures of the item on a node over all operations; None if there are none. The item keeps the result."""
    known = item.tallies.get(at)
    if known is not None:
        return known
    name = item.base_id if item.is_anonymous else item.id
    counts = notes.counts[at].get(name)
    if not counts:
        return None
    is_own = not notes.situation.view.is_of_pacemaker
    if item.failure_timeout_ms and is_to_block(item, item.results.get(at, ())):
        item.failure_timeout_ms = 0
    total = ignored = 0
    for count in counts:
        total = add(total, count.count)
        if is_own and on_fail_of(notes.situation, item, count.operation, count.interval_ms) == "ignore":
            ignored = add(ignored, count.count)
    last_ms = max(count.last_ms for count in counts)
    span_ms = _span_ms(notes, item, at)
    is_expired = bool(span_ms and total > 0 and last_ms) and notes.situation.now_ms > last_ms + span_ms
    if total > 0 and span_ms and last_ms and not is_expired:
        notes.situation.wake_at(last_ms + span_ms + PAST_MS)
    results = notes.histories[at].get(name, ()) if is_own and item.keeps_trying else ()
    is_overcome = notes.situation.view.is_of_hashelld and any(_runs_after(one, last_ms) for one in results)
    item.tallies[at] = tally = Tally(total, last_ms, is_expired, ignored=ignored, is_overcome=is_overcome)
    return tally


def _span_ms(notes: Observation, item: Item, at: int) -> int:
    """The failure-timeout on a node. Time does not prove that a resource has stopped, so a failed stop has none."""
    if not item.failure_timeout_ms:
        return 0
    is_stuck = False
    for one in notes.histories[at].get(item.history_id, ()):
        if not one.interval_ms and (one.finds_stopped or one.operation in ("start", "stop")):
            is_stuck = is_weighed(notes.situation, item, one)
    return 0 if is_stuck else item.failure_timeout_ms


def _runs_after(result: ActionResult, failed_ms: int) -> bool:
    """Is it a start that is under way, or has a start or a probe shown the resource running since then?"""
    if result.interval_ms or result.operation not in ("start", "monitor"):
        return False
    if result.status is OpStatus.PENDING:
        return result.operation == "start"
    is_running = result.status is OpStatus.COMPLETE and result.rc in (OCF_OK, OCF_RUNNING_PROMOTED)
    return is_running and result.ended_ms > failed_ms > 0


def is_expired(notes: Observation, item: Item, at: int, result: ActionResult) -> bool:
    """Is a result older than failure-timeout, so that a failure no longer counts?

    If the failure count has to be cleared for that reason, the item's tally says so afterwards.
    """
    if result.status is OpStatus.NOT_INSTALLED or not result.ended_ms:
        return False
    tally = count_failures(notes, item, at)
    span_ms = _span_ms(notes, item, at)
    if not span_ms or _awaits_fencing(notes, item, result):
        return False
    if notes.situation.now_ms < result.ended_ms + span_ms:
        if result.is_failed:  # It may have no fail count that would wake the DC: probes are not counted.
            notes.situation.wake_at(max(result.ended_ms, 0 if tally is None else tally.last_ms + PAST_MS) + span_ms)
        return False
    if tally is not None and tally.count > 0:
        if not tally.is_expired:
            return False
        item.tallies[at] = Tally(tally.count, tally.last_ms, is_expired=True, why_cleared="it expired")
    elif item.reconnect_ms and (
        result.is_failed if not notes.situation.view.is_of_pacemaker else result.is_failure_record
    ):
        item.tallies[at] = Tally(0, 0, is_expired=True, why_cleared="the reconnect interval is over")
    return not (result.is_probe and result.rc in _PLAIN_PROBES)


def heed_parameters(notes: Observation, item: Item, at: int, result: ActionResult) -> bool:
    """Clear the failure if the resource's parameters have changed since.

    True: what the failure says of the resource does not count either, such as that it cannot run there. (Pacemaker
    relies on that until it has cleared the failure.)
    """
    situation = notes.situation
    is_own = not situation.view.is_of_pacemaker
    is_failure = (result.is_failed or result.rc in CANNOT_RUN) if is_own else result.is_failure_record
    if not (result.digest and result.operation in _COUNTED and is_failure):
        return False
    op = item.ops.get((result.operation, result.interval_ms))
    if is_own:
        is_changed = result.digest != _own_digest(situation, item, op, at, result)
        if is_changed and _is_counted(notes, item, at, result) and not _awaits_recovery(item, at, result):
            _clear(notes, item, at)
        return is_changed
    is_known = not needs_host(item, item.params_by_node.get(None, {}))
    if is_known and result.digest != all_digest(covered_now(situation, item, op, at)):
        _clear(notes, item, at)
    return False


def _clear(notes: Observation, item: Item, at: int) -> None:
    tally = count_failures(notes, item, at) or Tally(0, 0, is_expired=True)
    if not tally.why_cleared:
        item.tallies[at] = replace(tally, why_cleared="its parameters changed since")


def _own_digest(situation: Situation, item: Item, op: Op | None, at: int, result: ActionResult) -> str:
    """What the digest would be now; empty for a recurring operation that is not configured any more."""
    if not result.interval_ms:
        return own_digest(situation, item, at)
    return "" if op is None else own_operation_digest(situation, item, op, at)


def _is_counted(notes: Observation, item: Item, at: int, result: ActionResult) -> bool:
    """Does this failure still count? If it was cleared, its result is kept, but must not clear later failures."""
    counts = notes.counts[at].get(item.base_id if item.is_anonymous else item.id, ())
    return any((one.operation, one.interval_ms) == (result.operation, result.interval_ms) for one in counts)


def _awaits_recovery(item: Item, at: int, result: ActionResult) -> bool:
    """Did a monitor find it dead, and is it still to be stopped? Clearing the failure would make it seem to run."""
    results = item.results.get(at, [])
    if not result.interval_ms or result.rc != OCF_NOT_RUNNING or is_to_block(item, results):
        return False
    ended = (one for one in results if one.status is not OpStatus.PENDING and not one.interval_ms)
    return not any(one.operation != "demote" and one.call > result.call for one in ended)


def _awaits_fencing(notes: Observation, item: Item, result: ActionResult) -> bool:
    """Is it a lost connection whose node has not been fenced yet? Such a failure does not expire."""
    if not item.reconnect_ms or not result.interval_ms or item.remote_node is None:
        return False
    return notes.situation.settings.has_fencing and not notes.situation.nodes[item.remote_node].was_fenced


def is_to_block(item: Item, results: list[ActionResult] | tuple[ActionResult, ...]) -> bool:
    """Did an operation with on-fail=block fail? Such failures do not expire."""
    for result in results:
        op = item.ops.get((result.operation, result.interval_ms))
        if op is not None and op.on_fail == "block" and result.is_failed:
            return True
    return False


def add_fillers(item: Item) -> None:
    """Add the failures of resources inside a container to those of the container. Bundles count separately."""
    if item.is_bundle_container:
        return
    for filler in item.fillers:
        for at, tally in filler.tallies.items():
            if not tally.is_expired:
                known = item.tallies.get(at)
                count = tally.count if known is None or known.is_expired else add(known.count, tally.count)
                item.tallies[at] = Tally(count, tally.last_ms, is_expired=False)
