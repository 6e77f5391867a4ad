"""Reads the history of one resource on one node, from the oldest result to the newest."""

from __future__ import annotations

from typing import Final

from hashelld.model.history import (
    CANNOT_RUN,
    OCF_ERR_ARGS,
    OCF_ERR_CONFIGURED,
    OCF_ERR_INSTALLED,
    OCF_ERR_UNIMPLEMENTED,
    OCF_FAILED_PROMOTED,
    OCF_NOT_RUNNING,
    OCF_OK,
    OCF_RUNNING_PROMOTED,
    STARTS,
    ActionResult,
    OpStatus,
)
from hashelld.policy.history.fail_counts import heed_parameters, is_expired
from hashelld.policy.history.migrations import Migrating
from hashelld.policy.history.observation import Observation, ban, block, call_order
from hashelld.policy.history.on_fail import (
    can_fence,
    is_fenced_in_vain,
    is_graver,
    is_hung_primary,
    is_weighed,
    on_fail_of,
)
from hashelld.policy.state.failures import Failure, failure_text
from hashelld.policy.state.items import Item
from hashelld.policy.state.node import Node
from hashelld.policy.state.stages import Stage


IGNORED: Final = "ignore"
_DEGRADED: Final = {190: OCF_OK, 191: OCF_RUNNING_PROMOTED}
_HARD: Final = frozenset({OCF_ERR_ARGS, OCF_ERR_UNIMPLEMENTED, 4, OCF_ERR_INSTALLED})
_BANNING: Final = _HARD - {OCF_ERR_UNIMPLEMENTED} | {OCF_ERR_CONFIGURED}
"""With these return codes, a recurring monitor bans the resource."""
_SILENT: Final = frozenset({"notify", "meta-data"})
_LASTING: Final = frozenset({"stop", "ban", "standby", "fence"})
"""on-fail actions that stay in force after a later success."""
_DONE: Final = {
    "start": Stage.STARTED,
    "stop": Stage.STOPPED,
    "promote": Stage.PROMOTED,
    "demote": Stage.UNPROMOTED,
    "migrate_from": Stage.STARTED,
}


class Reading:
    """Reads one history. `consequences.conclude` then applies the result to the item."""

    __slots__ = ("failed_stop", "failure", "item", "last_failed", "node", "notes", "on_fail", "stage")

    def __init__(self, notes: Observation, item: Item, node: Node) -> None:
        self.notes = notes
        self.item = item
        self.node = node
        self.stage = Stage.UNKNOWN
        self.on_fail = IGNORED
        self.failure: Failure | None = None
        """The most severe failure that no later success has cleared."""
        self.last_failed: tuple[str, int] | None = None
        self.failed_stop: Failure | None = None
        """One for which the node may be spared. It counts until there is proof that this copy has ended."""

    def read(self, results: list[ActionResult]) -> None:
        """Read all results in order."""
        for result in self._with_past_failure(results):
            if result.status is OpStatus.CANCELLED or result.operation in _SILENT:
                continue
            if result.status is OpStatus.PENDING:
                if not (result.interval_ms and _has_failed_since(results, result)):
                    self._take_pending(result)
            else:
                self._take(result)
        self._note_recurring(results)

    @property
    def _is_own(self) -> bool:
        return not self.notes.situation.view.is_of_pacemaker

    def rise(self) -> None:
        """The resource is active, but its role is not known."""
        self.stage = Stage.UNPROMOTED if self.item.is_promotable else Stage.STARTED

    def _with_past_failure(self, results: list[ActionResult]) -> list[ActionResult]:
        """The results, with a failure of a monitor that its next success has replaced, but does not undo.

        Otherwise on-fail=standby, for example, would hold only if the stop came before the next run of the monitor.
        """
        item, at = self.item, self.node.index
        past = item.past_failures.get(at)
        if past is None or is_expired(self.notes, item, at, past):
            return results
        on_fail = on_fail_of(self.notes.situation, item, past.operation, past.interval_ms)
        if on_fail == IGNORED:
            item.is_failure_ignored = True
            return results
        is_lasting = on_fail in _LASTING or (past.status is OpStatus.COMPLETE and past.rc in _BANNING)
        is_restarted = any(one.operation in STARTS and one.call > past.call for one in results)
        is_heeded = past.interval_ms and is_lasting and not is_restarted
        return sorted([*results, past], key=call_order) if is_heeded else results

    def _take_pending(self, result: ActionResult) -> None:
        item, at = self.item, self.node.index
        match result.operation:
            case "start":
                item.is_start_pending = True
                self.rise()
            case "promote":
                self.stage = Stage.PROMOTED
            case "migrate_to" if self.node.is_unclean and result.migrate_target is not None:
                target = self.notes.situation.node_by_id.get(result.migrate_target)
                if target is not None:
                    item.forced_stops.setdefault(target, f"its migration from {self.node.id} was interrupted")
            case _:
                pass
        is_monitor = result.operation == "monitor"
        if not result.is_probe:
            self.notes.pending.setdefault(item.index, at)
        if not is_monitor and not item.pending:
            item.pending, item.pending_node = result.operation, at

    def _take(self, result: ActionResult) -> None:
        item, node = self.item, self.node
        is_moot = heed_parameters(self.notes, item, node.index, result)
        is_old = bool(item.failure_timeout_ms) and is_expired(self.notes, item, node.index, result)
        rc = _DEGRADED.get(result.rc, result.rc)
        status = self._judge(result, rc, is_probe=result.is_probe, is_old=is_old)
        if is_old and result.rc != _expected(result):
            if not result.interval_ms:
                return
            if node.is_online and not node.is_unclean:
                key = (result.operation, result.interval_ms)
                item.reschedules.setdefault(node.index, set()).add(key)
                return
        if result.is_probe and not item.is_isolated and (result.rc in CANNOT_RUN or status is OpStatus.NOT_INSTALLED):
            self.stage = Stage.STOPPED
            if not is_moot:
                ban(item, node.index, failure_text(result, node.id))
        elif status is OpStatus.COMPLETE:
            self._succeed(result, rc)
        else:
            self._fail(result, status, is_moot=is_moot)

    def _judge(self, result: ActionResult, rc: int, *, is_probe: bool, is_old: bool) -> OpStatus:
        """Compare the result with the expected return code. Some codes also show the resource's state."""
        if result.status is not OpStatus.COMPLETE:
            return result.status
        expected = _expected(result)
        status = OpStatus.COMPLETE if rc == expected else OpStatus.ERROR
        if rc == OCF_OK:
            return OpStatus.COMPLETE if is_probe and expected == OCF_NOT_RUNNING else status
        if rc == OCF_NOT_RUNNING:
            if is_probe or rc == expected or not self.item.is_managed:
                self.stage = Stage.STOPPED
                if not (is_probe and self._is_own):  # Otherwise `_succeed` clears the failures that do not last.
                    self._clear_failure()
                return OpStatus.COMPLETE
            return status
        if rc == OCF_RUNNING_PROMOTED:
            if not is_old or rc == expected:
                self.stage = Stage.PROMOTED
            return OpStatus.COMPLETE if is_probe else status
        return self._judge_error(result, rc, is_old=is_old)

    def _judge_error(self, result: ActionResult, rc: int, *, is_old: bool) -> OpStatus:
        if rc == OCF_FAILED_PROMOTED:
            if not is_old:
                self.stage = Stage.PROMOTED
            return OpStatus.ERROR
        if rc == OCF_ERR_CONFIGURED:
            return OpStatus.FATAL
        if rc == OCF_ERR_UNIMPLEMENTED and result.interval_ms:
            return OpStatus.NOT_SUPPORTED
        if rc in _HARD:
            is_final = result.operation == "stop" and not is_weighed(self.notes.situation, self.item, result)
            if is_final and not is_old and not can_fence(self.notes.situation, self.node):
                block(self.item, failure_text(result, self.node.id))
            return OpStatus.HARD
        return OpStatus.ERROR

    def _succeed(self, result: ActionResult, rc: int) -> None:
        """Update the resource's state after a success, and clear the failures that it resolves."""
        operation = result.operation
        self.item.may_be_promoted = False
        if (rc == OCF_NOT_RUNNING and not result.interval_ms) or operation in STARTS:
            self.failed_stop = None
        is_resolved = True
        if rc == OCF_NOT_RUNNING:
            pass
        elif operation == "monitor":
            is_resolved = self.last_failed == (operation, result.interval_ms)
            is_unpromoted = rc == OCF_OK and not result.interval_ms and self._is_own  # Perhaps by hand.
            if self.stage < Stage.STARTED or is_unpromoted:
                self.rise()
        elif operation == "migrate_to":
            is_resolved = False
            self.stage = Migrating(self.notes, self.item, self.node, result).succeed(self.stage)
        elif operation in _DONE:
            is_resolved = operation != "demote" or self.on_fail == "demote"
            self.stage = _DONE[operation]
        else:
            is_resolved = False
            if self.stage < Stage.STARTED:
                self.rise()
        if is_resolved:
            self._clear_resolved()

    def _clear_resolved(self) -> None:
        if self.on_fail in _LASTING or (self.on_fail == "reset-remote" and self.item.reconnect_ms):
            return
        self._clear_failure()

    def _clear_failure(self) -> None:
        self.on_fail = IGNORED
        self.failure = None

    def _fail(self, result: ActionResult, status: OpStatus, *, is_moot: bool) -> None:
        item, node = self.item, self.node
        on_fail = self._on_fail_of(result)
        if is_moot and on_fail == "stop":
            on_fail = "restart"
        text = failure_text(result, node.id)
        if status is OpStatus.NOT_INSTALLED:
            if on_fail == IGNORED:
                on_fail = "ban"
            if not is_moot:
                ban(item, node.index, text)
        elif status is OpStatus.NOT_CONNECTED:
            self._fail_connection()
        if on_fail == IGNORED or (on_fail == "restart-container" and result.operation == "stop"):
            self._ignore_failure(result, on_fail)
            return
        self._record_failure(result, on_fail)
        if is_moot:
            return
        if status is OpStatus.HARD:
            ban(item, node.index, text)
        elif status is OpStatus.FATAL:
            # Agents also blame the configuration for a file that is wrong on one node only.
            ban(item, node.index if self.notes.situation.view.is_of_hashelld else None, text)

    def _on_fail_of(self, result: ActionResult) -> str:
        situation = self.notes.situation
        if is_weighed(situation, self.item, result):
            self.failed_stop = _failure(result, "block")
            return "fence" if self.node.is_fencing_useful else "block"
        on_fail = on_fail_of(situation, self.item, result.operation, result.interval_ms)
        if on_fail in ("restart", "demote") and is_hung_primary(situation, self.item, self.node, result):
            on_fail = "fence"
        return "block" if on_fail == "fence" and is_fenced_in_vain(situation, self.item, self.node) else on_fail

    def _fail_connection(self) -> None:
        """Mark the connection to the remote node as failed, because the node could not be reached."""
        connection = self.node.connection
        if connection is not None and connection.is_managed:
            connection.is_failed = connection.is_recovering = True

    def _ignore_failure(self, result: ActionResult, on_fail: str) -> None:
        """Treat an ignored failure as a success."""
        self._succeed(result, _DEGRADED.get(_expected(result), _expected(result)))
        self.item.is_failure_ignored = True
        self.item.is_threshold_lifted = self.notes.situation.view.is_of_pacemaker
        if self.failure is None:
            self.failure = _failure(result, on_fail)
        if on_fail != IGNORED and not is_graver(self.on_fail, on_fail):
            self.on_fail = on_fail

    def _record_failure(self, result: ActionResult, on_fail: str) -> None:
        item, node = self.item, self.node
        self.last_failed = (result.operation, result.interval_ms)
        if self.failure is None or not is_graver(self.on_fail, on_fail):
            self.failure = _failure(result, on_fail)
        if is_graver(on_fail, self.on_fail):
            self.on_fail = on_fail
        self._stage_after_failure(result, on_fail)
        if result.is_probe and result.rc == OCF_ERR_INSTALLED:
            self.stage = Stage.STOPPED
        elif self.stage < Stage.STARTED:
            self.rise()
            item.may_be_promoted |= result.is_probe or (
                self._is_own and item.is_promotable and result.operation != "start"
            )
        elif item.is_promotable and self.stage < Stage.PROMOTED:
            item.may_be_promoted |= result.is_probe and self._is_own  # Perhaps by hand.
        if on_fail == "stop" or (on_fail == "reset-remote" and item.reconnect_ms):
            ban(item, None, failure_text(result, node.id))

    def _stage_after_failure(self, result: ActionResult, on_fail: str) -> None:
        match result.operation:
            case "stop":
                self.item.bans.setdefault(self.node.index, failure_text(result, self.node.id))
                if self._is_own:  # No other instance may start on top of what has not stopped.
                    ban(self.item, self.node.index, failure_text(result, self.node.id))
            case "migrate_to":
                self.stage = Stage.STARTED
                Migrating(self.notes, self.item, self.node, result).fail_to()
            case "migrate_from":
                self.stage = Stage.STARTED
                Migrating(self.notes, self.item, self.node, result).fail_from()
            case "promote":
                self.stage = Stage.PROMOTED
            case "demote" if on_fail == "block":
                self.stage = Stage.PROMOTED
                self.item.stays_stopped = failure_text(result, self.node.id)
            case "demote" if result.rc == OCF_NOT_RUNNING:
                self.stage = Stage.STOPPED
            case "demote":
                # The next step is a stop. If it still counted as promoted, it would be demoted again and again.
                self.stage = Stage.UNPROMOTED
                self.item.may_be_promoted = True
            case _:
                pass

    def _note_recurring(self, results: list[ActionResult]) -> None:
        """Note the recurring operations that are running: those since the last start.

        A node of hashelld also ends them for each change of the role, although it keeps the result of a failed one.
        """
        if not self.node.is_online or (len(results) == 1 and not results[0].interval_ms):
            return
        running: dict[tuple[str, int], ActionResult] = {}
        for result in since_start(results):
            if result.status in {OpStatus.PENDING, OpStatus.CANCELLED}:
                continue
            if result.interval_ms:
                running[result.operation, result.interval_ms] = result
            elif self._is_own and result.operation in ("promote", "demote") and not result.is_failed:
                running.clear()
        if running:
            self.item.recurring[self.node.index] = running


def _has_failed_since(results: list[ActionResult], pending: ActionResult) -> bool:
    """Has a recurring operation failed although it is pending? Pacemaker keeps both entries."""
    return any(
        (result.operation, result.interval_ms) == (pending.operation, pending.interval_ms)
        and result.is_failed
        and result.ended_ms >= pending.ended_ms
        for result in results
    )


def _failure(result: ActionResult, on_fail: str) -> Failure:
    expected_rc = _expected(result)
    return Failure(result.operation, result.interval_ms, result.rc, result.status, on_fail, result.reason, expected_rc)


def _expected(result: ActionResult) -> int:
    """The return code that means success; the usual one if the result does not say."""
    if result.expected_rc >= 0:
        return result.expected_rc
    return OCF_NOT_RUNNING if result.is_probe else OCF_OK


def since_start(results: list[ActionResult]) -> list[ActionResult]:
    """The results since the resource was last started, or since it was last stopped if that was later."""
    started, stopped = last_start_and_stop(results)
    return results[stopped + 1 :] if started < stopped else results[max(started, 0) :]


def last_start_and_stop(results: list[ActionResult]) -> tuple[int, int]:
    """The positions of the last start (or an equivalent) and the last stop in a history; -1 for none."""
    started = stopped = implied = role_change = -1
    for at, result in enumerate(results):
        match result.operation:
            case "stop" if result.status is OpStatus.COMPLETE:
                stopped = at
            case "start" | "migrate_from":
                started = at
            case "monitor" if implied <= stopped and result.rc in {OCF_OK, OCF_RUNNING_PROMOTED}:
                implied = at
            case "promote" | "demote":
                role_change = at
            case _:
                pass
    if started == -1:
        started = role_change if role_change != -1 else implied
    return started, stopped
