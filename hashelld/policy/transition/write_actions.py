"""Writes steps as actions that the DC orders, and that the lrm of a node carries out."""

from __future__ import annotations

from hashelld.model.action import FINAL_STOP, INTERVAL_ORIGIN, MONITOR_RETRIES, UNWATCHED, Action, ActionKind
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.policy.digests import all_digest
from hashelld.policy.history.on_fail import like_monitor
from hashelld.policy.ordering.remote import host_for
from hashelld.policy.ordering.steps import PSEUDO, Step
from hashelld.policy.reasons.actions import Reasons
from hashelld.policy.state.items import Item
from hashelld.policy.state.operation import Op
from hashelld.policy.state.parameters import covered_now, own_digest, own_operation_digest, parameters
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind


class Writer:
    """Writes actions; parts that many have in common are made once."""

    __slots__ = ("_digests", "_meta", "_reasons", "_situation")

    def __init__(self, situation: Situation, reasons: Reasons) -> None:
        self._situation = situation
        self._reasons = reasons
        self._meta: dict[int, dict[str, str]] = {}
        self._digests: dict[tuple[int, str, int | None], str] = {}

    def action(self, step: Step, after: tuple[int, ...]) -> Action:
        """The step as an action that waits for the actions at these places."""
        situation, item = self._situation, step.item
        node = None if step.node is None else situation.nodes[step.node].id
        kind = ActionKind.PSEUDO if step.flags & PSEUDO else step.kind
        reason = self._reasons.of(step)
        if item is None:
            return Action(kind=kind, node=node, operation=step.task, meta=step.meta, reason=reason, after=after)
        host = host_for(situation, step)
        if kind is not ActionKind.RESOURCE:
            return Action(
                kind=kind,
                node=node,
                host=None if host is None else situation.nodes[host].id,
                resource=ResourceId(item.history_id if item.kind is Kind.PRIMITIVE else item.id),
                operation=step.task,
                interval_ms=step.interval_ms,
                agent=item.agent,
                meta=step.meta,
                reason=reason,
                after=after,
            )
        op = step.op or situation.operation(item, step.task)
        given = parameters(situation, item, step.node)
        return Action(
            kind=kind,
            node=node,
            host=None if host is None else situation.nodes[host].id,
            resource=ResourceId(item.history_id),
            operation=step.task,
            interval_ms=step.interval_ms,
            timeout_ms=op.timeout_ms,
            start_delay_ms=op.start_delay_ms,
            agent=None if item.is_removed and step.is_probe else item.agent,  # Only the node knows its definition.
            parameters={**given, **op.params} if op.params else given,
            meta=self._meta_of(step, item, op, node),
            digest=self._digest(step, item, op),
            definition=self._definition(step, item),
            expected_rc=step.expected_rc,
            follows_fencing=step.is_probe and self._follows_fencing(item, step.node),
            ends_hold=step.node in item.released_on and step.task in ("stop", "demote"),
            on_fail=op.on_fail or "restart",
            reason=reason,
            after=after,
        )

    def _follows_fencing(self, item: Item, at: int | None) -> bool:
        """Only the first probe does. Before a later one, somebody may have started the resource by hand."""
        view = None if at is None else self._situation.nodes[at].view
        return view is not None and without_number(item.history_id) in view.fenced_for and at not in item.known

    def _definition(self, step: Step, item: Item) -> str:
        if step.interval_ms and step.node is not None and step.node in item.old_on:
            return own_digest(self._situation, item, step.node)
        return ""

    def _digest(self, step: Step, item: Item, op: Op) -> str:
        """What the history will say about the parameters; in Pacemaker's history, it is written as Pacemaker does."""
        situation, node = self._situation, step.node
        assert node is not None
        is_own = not situation.view.is_of_pacemaker
        if is_own and step.interval_ms:
            return own_operation_digest(situation, item, op, node)
        task = "" if is_own else f"{step.task} {step.interval_ms}"
        key = item.index, task, node if item.has_node_params else None
        found = self._digests.get(key)
        if found is None:
            found = own_digest(situation, item, node) if is_own else all_digest(covered_now(situation, item, op, node))
            self._digests[key] = found
        return found

    def _meta_of(self, step: Step, item: Item, op: Op, node: NodeId | None) -> dict[str, str]:
        meta = {name.replace("-", "_"): value for name, value in op.meta.items()}
        meta.update(name=step.task, interval=str(step.interval_ms), timeout=str(op.timeout_ms))
        if node is not None:
            meta["on_node"] = node
        if step.task == "start" and not self._situation.settings.start_failure_is_fatal:
            meta["start-failure-is-fatal"] = "false"
        if step.task == "stop" and item.is_stopped_for_good and not self._situation.view.is_of_pacemaker:
            meta[FINAL_STOP] = "true"
        if step.task == "demote" and like_monitor(item) == "block":
            meta["on_fail"] = "block"  # The only inherited value that Pacemaker passes on.
        if not item.is_watched:
            meta[UNWATCHED] = "true"
        if step.interval_ms and item.monitor_retries:
            meta[MONITOR_RETRIES] = str(item.monitor_retries)
        _add_options(meta, op)
        if step.expected_rc:
            meta["op_target_rc"] = str(step.expected_rc)
        if item.parent is not None:
            meta.update(self._around(item))
        if step.meta:
            meta.update(step.meta)
        return meta

    def _around(self, item: Item) -> dict[str, str]:
        """What an instance learns about its clone."""
        found = self._meta.get(item.index)
        if found is None:
            found = self._meta[item.index] = clone_meta(item)
        return found


def _add_options(meta: dict[str, str], op: Op) -> None:
    if op.role:
        meta["role"] = op.role.capitalize()
    if op.on_fail:
        meta["on_fail"] = op.on_fail
    if op.start_delay_ms:
        meta["start_delay"] = str(op.start_delay_ms)
    if op.origin:
        meta[INTERVAL_ORIGIN] = op.origin


def clone_meta(item: Item) -> dict[str, str]:
    """The meta attributes that tell the agent of an instance about its clone."""
    clone = item.clone
    if clone is None:
        return {}
    number = item.id.rpartition(":")[2]
    meta = {
        "clone": number if number.isdigit() else "0",
        "clone_max": str(clone.instance_max),
        "clone_node_max": str(clone.instance_node_max),
        "globally_unique": str(clone.is_unique).lower(),
        "interleave": str(clone.is_interleaved).lower(),
        "notify": str(clone.notifies).lower(),
    }
    if clone.is_promotable:
        meta["promoted_max"] = meta["master_max"] = str(clone.promoted_max)
        meta["promoted_node_max"] = meta["master_node_max"] = str(clone.promoted_node_max)
    return meta
