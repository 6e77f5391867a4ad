"""Effects of configuration changes: restarts, reloads, monitors that begin again, and histories that are deleted.

A history tells with which parameters an operation ran (its digest). Only operations since the start of an active
resource are compared. The digests of hashelld cover the agent and the parameters together; those of Pacemaker show
which parameters an agent can change without a restart.
"""

from __future__ import annotations

from typing import Final

from hashelld.model.action import ActionKind
from hashelld.model.history import ActionResult
from hashelld.policy.actions.monitors import Recurring
from hashelld.policy.actions.unfencing import Unfencing
from hashelld.policy.digests import SECRETS, all_digest, restart_digest, secure_digest
from hashelld.policy.history.operations import last_start_and_stop
from hashelld.policy.ordering.make_steps import Maker
from hashelld.policy.ordering.steps import Edge, Step
from hashelld.policy.state.items import Item
from hashelld.policy.state.node import Node
from hashelld.policy.state.operation import Op
from hashelld.policy.state.parameters import (
    covered_now,
    last_beginning,
    needs_host,
    own_digest,
    own_operation_digest,
    own_restart_digest,
    parameters,
)


Changed = frozenset[tuple[int, str, int]]
"""Recurring operations that have to begin again, as (node, operation, interval)."""

NOT_CHANGED: Final[Changed] = frozenset()
_COMPARED: Final = frozenset({"start", "promote", "migrate_from", "monitor"})
_COUNTED: Final = frozenset({"start", "promote", "monitor"})
_DEFINITION: Final = "its parameters changed"


class Changes:
    """Adds the steps that configuration changes require, one item after the other."""

    __slots__ = ("_cancels", "_graph", "_maker", "_may_restart", "_recurring", "_situation", "_unfencing")

    def __init__(self, maker: Maker, recurring: Recurring, unfencing: Unfencing) -> None:
        self._maker = maker
        self._situation = maker.situation
        self._graph = maker.graph
        self._recurring = recurring
        self._unfencing = unfencing
        self._may_restart = maker.situation.view.may_start
        self._cancels: list[Step] = []

    def add(self, item: Item) -> Changed:
        """Add the steps; returns the recurring operations that have to begin again. Call `order` afterwards."""
        self._cancels.clear()
        if item.is_removed:
            for at in item.present:
                if self._is_open(self._maker.nodes[at]) and not (item.is_surplus or item.is_anonymous):
                    self.forget(item, at, is_required=True)
            return NOT_CHANGED
        changed: set[tuple[int, str, int]] = set()
        for at in item.present:
            node = self._maker.nodes[at]
            if not self._maker.is_own and needs_host(item, item.params_by_node.get(None, {})):
                self._check_failure(item, at)
            if not self._is_open(node) and not node.is_maintenance:
                continue
            if not self._maker.is_own and self._has_other_agent(item, at):
                self._replace_agent(item, at)
            if at in item.stages:
                self._check(item, node, changed)
        return frozenset(changed) if changed else NOT_CHANGED

    def _is_open(self, node: Node) -> bool:
        """Is the history of the item evaluated? That of hashelld is, even where nothing may run."""
        return node.is_online and not node.is_unclean if self._maker.is_own else node.is_usable

    # Another agent

    def _has_other_agent(self, item: Item, node: int) -> bool:
        agent = item.last_agents.get(node)
        return agent is not None and agent != item.agent

    def _replace_agent(self, item: Item, node: int) -> None:
        """The history of another agent is deleted; before that, the resource is stopped with the new agent."""
        self._unfencing.renew(item, f"{item.id} has another agent now", node)
        if node in item.stages:
            self._maker.step(item, "stop", node, is_required=True).reason = "its agent changed"
            item.is_start_pending = True
        self.forget(item, node, is_required=True)

    def forget(self, item: Item, node: int, *, is_required: bool) -> None:
        """The history on a node is deleted: after the stop, and before a new start."""
        at = self._maker.nodes[node]
        if item.is_failed or at.is_unclean or not at.is_online:
            return
        if node in self._maker.under_way.get(item, ()):
            return  # The node goes on to report its probe, so each new plan would delete the history again.
        step = self._maker.step(item, "delete", node, is_required=is_required)
        step.kind = ActionKind.FORGET
        step.reason = step.reason or ("not configured any more" if item.is_removed else "")

    def order(self, item: Item) -> None:
        """Add the edges of cancellations and deletions; all other steps of the item must be there."""
        graph = self._graph
        deletions = graph.find(item, "delete")
        if not (deletions or self._cancels):
            return
        stops, starts = graph.find(item, "stop"), graph.find(item, "start")
        graph.link_all(stops, self._cancels, Edge.SEQUENCE)
        for step in deletions:
            edge = Edge.SEQUENCE if step.is_required else Edge.SEQUENCE | Edge.FIRST_IMPLIES_THEN
            for stop in stops:
                graph.link(stop, step, edge | Edge.UNRUNNABLE_BLOCKS if stop.node == step.node else edge)
            graph.link_all([step], starts, edge)

    # Other parameters

    def _check_failure(self, item: Item, node: int) -> None:
        """A failure on another host than today's does not count any more; only now the host is known."""
        for result in item.results.get(node, ()):
            if result.is_failed and result.digest and result.operation in _COUNTED and node in item.tallies:
                found = self._covered(item, item.ops.get((result.operation, result.interval_ms)), node)
                if result.digest != all_digest(found):
                    self._maker.clear_failures(item, node, "its parameters changed since")

    def _check(self, item: Item, node: Node, changed: set[tuple[int, str, int]]) -> None:
        is_different = self._check_recurring(item, node, changed)
        if self._maker.is_own:
            self._compare_own(item, node.index)
            return
        for result in _since_start(item.results.get(node.index, [])):
            if not result.interval_ms and result.operation in _COMPARED:
                is_different |= self._compare(item, node.index, result)
        tally = item.tallies.get(node.index)
        if is_different and tally is not None and tally.count and not tally.is_expired:
            self._maker.clear_failures(item, node.index, "its definition changed")

    def _check_recurring(self, item: Item, node: Node, changed: set[tuple[int, str, int]]) -> bool:
        at, is_different = node.index, False
        for (name, interval_ms), result in item.recurring.get(at, {}).items():
            if item.is_maintenance or node.is_maintenance:
                self._cancel(item, at, result, "in maintenance")
                continue
            op = item.ops.get((name, interval_ms))
            if op is None or not op.is_enabled:
                is_different = True
                if self._situation.settings.cancels_removed:
                    reason = "disabled" if op is not None else "not configured any more"
                    self._cancel(item, at, result, reason)
            elif self._is_changed(item, op, at, result):
                is_different = True
                changed.add((at, name, interval_ms))
                self._unfencing.renew(item, f"{item.id} has other parameters", at)
        return is_different

    def _is_changed(self, item: Item, op: Op, node: int, result: ActionResult) -> bool:
        is_cleared = self._maker.is_own and node in item.tallies  # That begins the monitor anew, too.
        if result.is_failed and (op.name, op.interval_ms) in item.reschedules.get(node, ()) and not is_cleared:
            return True
        if self._maker.is_own:
            return bool(result.digest) and result.digest != own_operation_digest(self._situation, item, op, node)
        found = self._covered(item, op, node)
        return result.digest != all_digest(found) and not self._is_only_secret(item, found, node, result)

    def _cancel(self, item: Item, node: int, result: ActionResult, reason: str) -> None:
        self._cancels.append(self._recurring.cancel(item, result.operation, result.interval_ms, node, reason))

    def _compare_own(self, item: Item, node: int) -> None:
        if item.history_id in self._maker.nodes[node].unasked:
            return  # It could not start with the new parameters.
        last = last_beginning(item, node)
        if last is None or not last.digest or last.digest == own_digest(self._situation, item, node):
            return
        if last.restart_params and last.restart_digest == own_restart_digest(self._situation, item, node, last):
            self._reload(item, node)
        elif self._may_restart:
            self._restart(item)

    def _compare(self, item: Item, node: int, result: ActionResult) -> bool:
        """Compare one of Pacemaker's operations with the configuration. Is it different?

        Parameters of the operation itself count only when it runs again, so a reload is not enough for them.
        """
        op = item.ops.get((result.operation, 0))
        found = self._covered(item, op, node)
        if self._is_only_secret(item, found, node, result):
            return False
        if not _is_restart_digest(result, found):
            self._restart(item)
        elif result.digest == all_digest(found):
            return False
        elif result.restart_digest and not (op is not None and op.params):
            self._reload(item, node)
        else:
            self._restart(item)
        self._unfencing.renew(item, f"{item.id} has other parameters", node)
        return True

    def _covered(self, item: Item, op: Op | None, node: int) -> dict[str, str]:
        return covered_now(self._situation, item, op, node)

    def _is_only_secret(self, item: Item, current: dict[str, str], node: int, result: ActionResult) -> bool:
        """Do only passwords differ? A CIB in a file often comes without them."""
        if not result.secure_digest or result.digest == all_digest(current):
            return False
        given = parameters(self._situation, item, node)
        secrets = result.secure_params or SECRETS
        is_fencing = item.is_device
        return result.secure_digest == secure_digest(
            current, given, secure_params=secrets, version=result.version, is_fencing=is_fencing
        )

    def _restart(self, item: Item) -> None:
        is_stuck = self._maker.is_own and item.is_stuck  # Nothing may start after what cannot start.
        if item.home is not None and not is_stuck:
            self._maker.step(item, "start", item.home, is_required=True).reason = _DEFINITION

    def _reload(self, item: Item, node: int) -> None:
        """The agent takes the change while the resource is running; a start that is under way ends first."""
        if not item.is_managed or item.is_reload:
            return
        if item.is_start_pending:
            self._maker.step(item, "stop", node, is_required=True).reason = _DEFINITION
            return
        item.is_reload = True
        self._maker.step(item, "reload-agent", node, is_required=True).reason = _DEFINITION


def _is_restart_digest(result: ActionResult, parameters: dict[str, str]) -> bool:
    """Is it the same for the purpose of a restart? A history that names no parameters means either all or none."""
    if not result.restart_digest:
        return True
    if result.restart_params.strip():
        return result.restart_digest == restart_digest(parameters, result.restart_params)
    return result.restart_digest in {restart_digest(parameters, None), restart_digest(parameters, "")}


def _since_start(results: list[ActionResult]) -> list[ActionResult]:
    """The part of a history since the resource became active; none if a stop followed."""
    started, stopped = last_start_and_stop(results)
    return [] if stopped > started else results[max(started, 0) :]
