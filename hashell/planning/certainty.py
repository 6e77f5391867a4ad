"""What is certain about every primitive, for displays: where it is running, and where it may be running.

"Running" is only said if a connected node has reported it, and "stopped" only if it is known of every node. Plans have
to assume more: see `history.report`.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Final

from msgspec.structs import replace

from hashelld.cib.view import ClusterView
from hashelld.model.agents.unasked import UNANSWERED
from hashelld.model.constraint import Location
from hashelld.model.history import (
    OCF_OK,
    OCF_RUNNING_PROMOTED,
    ActionResult,
    OpStatus,
    Role,
)
from hashelld.model.ids import NodeId, ResourceId
from hashelld.policy.history.observation import call_order
from hashelld.policy.history.on_fail import on_fail_of
from hashelld.policy.history.read_all import observe
from hashelld.policy.history.report import InstanceState, named_items, shared_state, state_on
from hashelld.policy.state.expand import expand
from hashelld.policy.state.items import Item, is_discovered
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind


Unseen = Mapping[NodeId, Collection[ResourceId] | None]
"""Nodes out of sight: None if nothing is known, otherwise what each may have started beyond its history."""

_PROMOTED: Final = frozenset({OCF_RUNNING_PROMOTED, 191})
_FOUND: Final = _PROMOTED | {OCF_OK, 190}
_TURNING: Final = frozenset({"promote", "demote"})
"""An active resource keeps running meanwhile, in an unknown role."""
_LEAVING: Final = frozenset({"stop", "migrate_to"})
_TELLING: Final = frozenset({"start", "stop", "promote", "demote", "monitor", "migrate_to", "migrate_from"})


def certain_instances(
    view: ClusterView, unseen: Unseen, observed: Situation | None = None
) -> tuple[InstanceState, ...]:
    """Like `report.instances`, but with `is_sure` False where a resource may be running, but this is not certain.

    `observed`: the situation of the view, if its histories were read already.
    """
    situation = observed or expand(view)
    if observed is None:
        observe(situation)
    if any(
        isinstance(found, Location) and "resource-discovery" in dict(found.options) for found in view.cib.constraints
    ):
        # Few configurations have this option, so the module is only loaded for them.
        from hashelld.policy.placing.location_scores import apply_locations

        apply_locations(situation)
    return certain_instances_of(situation, unseen)


def certain_instances_of(situation: Situation, unseen: Unseen) -> tuple[InstanceState, ...]:
    """The same for a situation whose histories and locations have been read."""
    judge = _Judge(situation, unseen)
    return tuple(state for name, items in named_items(situation) for state in judge.states(name, items))


class _Judge:
    """Judges one situation."""

    def __init__(self, situation: Situation, unseen: Unseen) -> None:
        self._situation = situation
        self._unseen = unseen
        members = (node.id for node in situation.nodes if not node.is_remote and node.connection is None)
        self._members = tuple(dict.fromkeys((*members, *unseen)))

    def states(self, name: ResourceId, items: list[Item]) -> list[InstanceState]:
        """Where one resource is running, where it may be running, or once that it is stopped."""
        first, node_id = items[0], self._situation.node_id
        shared = shared_state(self._situation, name, items)
        found: list[InstanceState] = []
        active = [(item, at) for item in items for at in item.active]
        reported = {node_id(at) for _, at in active}
        for item, at in active:
            role = self._role(item, at)
            if role is not Role.STOPPED:
                state = state_on(self._situation, shared, item, at, role or Role.STARTED)
                found.append(state if role is not None else replace(state, is_sure=False))
        if first.clone is not None or not any(state.is_sure for state in found):
            found += [
                replace(shared, node=node, role=Role.STARTED, is_sure=False)
                for node in self._members
                if node not in reported and self._may_run(first, items, node)
            ]
        return found or [replace(shared, busy=next((item.pending for item in items if item.pending), ""))]

    def _role(self, item: Item, at: int) -> Role | None:
        """Its state on a node where it counts as active; None: it may have ended, or not have begun."""
        if self._situation.node_id(at) in self._unseen:
            return None
        if any(one.operation == UNANSWERED for one in item.results.get(at, ())):
            return None
        last = self._cancelled_failure(item, at)
        if last is not None:
            role = self._role_after(item, at, [last])
            return role if (role is Role.PROMOTED) == (last.rc in _PROMOTED) else None
        return self._role_after(item, at, _telling(item.results.get(at, [])))

    def _cancelled_failure(self, item: Item, at: int) -> ActionResult | None:
        """A failed monitor that is the newest look at the resource, but was cancelled, as in maintenance."""
        past = item.past_failures.get(at)
        if past is None or not (past.interval_ms and past.is_final) or self._is_ignored(item, past):
            return None
        is_outdated = any(call_order(one) > call_order(past) for one in _telling(item.results.get(at, [])))
        return None if is_outdated else past

    def _role_after(self, item: Item, at: int, results: list[ActionResult]) -> Role | None:
        """If a node's own results do not say that it is active, only a migration that may have reached it does."""
        if not results:
            return None
        newest, role = results[-1], item.stages[at].role
        if self._is_ignored(item, newest):
            return role
        if newest.status is OpStatus.PENDING and newest.operation in _TURNING:
            is_up = self._role_after(item, at, results[:-1]) not in {None, Role.STOPPED}
            return Role.STARTED if is_up else None
        if newest.status is not OpStatus.COMPLETE:
            return None
        if newest.operation == "monitor":
            return role if newest.rc in _FOUND else Role.STOPPED if newest.finds_stopped and newest.is_failed else None
        return role if newest.rc == OCF_OK and newest.operation not in _LEAVING else None

    def _is_ignored(self, item: Item, result: ActionResult) -> bool:
        return result.is_failed and on_fail_of(self._situation, item, result.operation, result.interval_ms) == "ignore"

    def _may_run(self, first: Item, items: list[Item], node: NodeId) -> bool:
        """May it be running on a node whose history does not say so? Yes, if it was never probed there."""
        if first.obstacle:
            return False
        begun = self._unseen.get(node, ())
        if begun is None and self._is_never_probed(first, node):
            return False
        if begun is None or any(item.history_id in begun or item.base_id in begun for item in items):
            return True
        at = self._situation.node_by_id[node]
        found = self._situation.nodes[at]
        is_looked_for = not (first.is_removed or first.container is not None or first.top.kind is Kind.BUNDLE)
        is_there = (found.is_online or found.is_pending or node in self._unseen) and found.discovers
        is_known = any(self._is_known(item, at) for item in items)
        return is_there and is_looked_for and not is_known and is_discovered(first.top, first, at)

    def _is_never_probed(self, item: Item, node: NodeId) -> bool:
        """Is it a pending node of Pacemaker whose join will tell nothing about this resource?"""
        at = self._situation.node_by_id.get(node)
        if at is None or not self._situation.view.is_of_pacemaker:
            return False
        return self._situation.nodes[at].is_pending and not is_discovered(item.top, item, at)

    def _is_known(self, item: Item, at: int) -> bool:
        """A monitor for the role Stopped may have found it running just before it was cancelled."""
        last = self._cancelled_failure(item, at)
        return at in item.known and (last is None or last.finds_stopped)


def _telling(results: list[ActionResult]) -> list[ActionResult]:
    """The results that show whether the resource is running, oldest first. Results under way come last."""
    telling = (one for one in results if one.status is not OpStatus.CANCELLED and one.operation in _TELLING)
    return [one for one in telling if not (one.status is OpStatus.PENDING and one.operation == "monitor")]
