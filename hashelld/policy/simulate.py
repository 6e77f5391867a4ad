"""Simulates a transition: the state of the cluster after all actions have succeeded.

Actions can be given other results. Actions that wait for a failed one are skipped.
"""

from __future__ import annotations

from collections.abc import Mapping
from types import MappingProxyType
from typing import Final

import msgspec

from hashelld.cib.resources import is_lockable
from hashelld.cib.view import ClusterView, NodeView
from hashelld.model.action import Action, ActionKind
from hashelld.model.agents.device import FENCING_DEVICE, UNFENCED
from hashelld.model.history import NodeStatus
from hashelld.model.ids import NodeId, ResourceId
from hashelld.policy.graph import Transition
from hashelld.policy.primaries import after_actions
from hashelld.policy.settings import settings_of
from hashelld.policy.simulated_node import Notebook


_NOTHING: Final[Mapping[str, int]] = MappingProxyType({})
_OFF: Final = frozenset({"off", "reboot"})


class Execution(msgspec.Struct, frozen=True):
    """The result of a simulated transition; actions are given as indexes into it."""

    view: ClusterView
    failed: tuple[int, ...] = ()
    skipped: tuple[int, ...] = ()
    """Actions that wait for a failed one, and so were not started."""


def carry_out(view: ClusterView, transition: Transition, failures: Mapping[str, int] = _NOTHING) -> ClusterView:
    """The view after the transition. Probes find what they expect; nodes that were fenced or shut down stay off.

    `failures` has return codes by action label (`vip_start_0@node1`). For fencing, any code but 0 is a failure.
    """
    return execute(view, transition, failures).view


def execute(view: ClusterView, transition: Transition, failures: Mapping[str, int] = _NOTHING) -> Execution:
    """Like `carry_out`, but also returns the failed and the skipped actions."""
    nodes = _Nodes(view)
    failed: list[int] = []
    skipped: list[int] = []
    lost: set[int] = set()
    for at, action in enumerate(transition.actions):
        if lost and not lost.isdisjoint(action.after):
            skipped.append(at)
            lost.add(at)
        elif not nodes.do(action, failures.get(action.label) if failures else None):
            failed.append(at)
            lost.add(at)
    after, left_out = nodes.view(), set(skipped)
    cib = after_actions(after, (one for at, one in enumerate(transition.actions) if at not in left_out))
    return Execution(msgspec.structs.replace(after, cib=cib), tuple(failed), tuple(skipped))


def without_departures(transition: Transition) -> Transition:
    """The transition without the shutdown of nodes: they stay, with the resources that were not stopped there."""
    actions = tuple(
        msgspec.structs.replace(action, kind=ActionKind.PSEUDO) if action.kind is ActionKind.SHUTDOWN else action
        for action in transition.actions
    )
    return msgspec.structs.replace(transition, actions=actions)


class _Nodes:
    """The nodes while simulated actions change them."""

    def __init__(self, view: ClusterView) -> None:
        self._view = view
        self._before = {node.node: node for node in view.nodes}
        self._after = dict(self._before)
        self._books: dict[NodeId, Notebook] = {}
        self._locks = settings_of(view).locks_on_shutdown

    def do(self, action: Action, rc: int | None) -> bool:
        """Carry out one action, with this return code if one is given. Did it succeed?"""
        node = action.node
        if node is None:
            return True
        match action.kind:
            case ActionKind.RESOURCE:
                is_done = self._book(node).run(action, rc)
                self._refresh(node, action.resource)
                if is_done and self._locks and action.operation == "stop":
                    self._reserve(node, action)
                return is_done
            case ActionKind.CANCEL:
                self._book(node).cancel(action)
            case ActionKind.CLEAR_FAILURES:
                self._book(node).clear_failures(action)
            case ActionKind.FORGET:
                self._book(node).forget(action)
            case ActionKind.FENCE:
                device = action.meta.get(FENCING_DEVICE)
                return self._cut(node, device, rc) if device else self._fence(node, action.operation, rc)
            case ActionKind.SHUTDOWN:
                self._leave(node)
            case ActionKind.PSEUDO:
                self._happen(node, action)
        return True

    def _refresh(self, node: NodeId, resource: ResourceId | None) -> None:
        """After an action, the state of its resource on the node is no longer out of date."""
        view = self._after.get(node)
        if view is not None and resource in view.outdated:
            left = tuple(other for other in view.outdated if other != resource)
            self._after[node] = msgspec.structs.replace(view, outdated=left)

    def _happen(self, node: NodeId, action: Action) -> None:
        if action.resource is None and action.operation in _OFF:
            # A guest is off because its host was fenced or restarts it. Nothing runs there any more.
            self._fence(node, action.operation, None)
        elif action.agent is not None and action.operation == "stop" and self._is_remote(node):
            # Its host is gone, and the node itself is not fenced.
            self._book(node).run(action)

    def _is_remote(self, node: NodeId) -> bool:
        return node in self._after and self._after[node].is_remote

    def _reserve(self, node: NodeId, action: Action) -> None:
        """shutdown-lock: reserve a resource for the node that shuts down, except clones and fencing devices."""
        before = self._before.get(node)
        resource = action.resource
        if before is not None and before.is_leaving and resource and is_lockable(self._view.cib, resource):
            self._books[node].lock(resource)

    def _book(self, node: NodeId) -> Notebook:
        book = self._books.get(node)
        if book is None:
            # A node without a view is a guest that a resource creates. It has no history yet.
            status = self._after[node].status if node in self._after else NodeStatus(node=node)
            book = self._books[node] = Notebook(status, self._view.now_ms, is_own=not self._view.is_of_pacemaker)
        return book

    def _fence(self, node: NodeId, operation: str, rc: int | None) -> bool:
        if rc:
            return False
        if operation in _OFF:
            self._put_off(node, NodeStatus(node=node, serial=self._serial(node)))
        else:
            # 0 would mean "never", and is the time of a file that has none.
            self._book(node).set_attribute(UNFENCED, str(max(1, self._view.now_ms // 1000)))
            self._after[node] = msgspec.structs.replace(self._after[node], closed=(), cut=())
        return True

    def _cut(self, node: NodeId, name: str, rc: int | None) -> bool:
        """A fabric device cuts the node off; the node itself stays on."""
        view, device = self._after[node], ResourceId(name)
        left = tuple(other for other in view.can_cut if other != device)
        self._after[node] = msgspec.structs.replace(
            view, cut=view.cut if rc else (*view.cut, device), can_cut=left, closed=(*view.closed, device)
        )
        return not rc

    def _leave(self, node: NodeId) -> None:
        """Shut the node down; only the history of resources reserved for its return is kept."""
        before = self._book(node).status()
        kept = tuple(result for result in before.operations if result.resource in before.locks)
        agents = {resource: agent for resource, agent in before.agents.items() if resource in before.locks}
        self._put_off(
            node,
            NodeStatus(node=node, serial=before.serial, operations=kept, agents=agents, locks=before.locks),
        )

    def _serial(self, node: NodeId) -> int:
        return self._after[node].status.serial if node in self._after else 0

    def _put_off(self, node: NodeId, status: NodeStatus) -> None:
        self._books.pop(node, None)
        is_remote = node not in self._before or self._before[node].is_remote
        is_member = node in self._before and self._before[node].is_remote_member
        self._after[node] = NodeView(node=node, is_remote=is_remote, is_remote_member=is_member, status=status)

    def view(self) -> ClusterView:
        """The cluster afterwards."""
        for node, book in self._books.items():
            before = self._after.get(node) or NodeView(node=node, is_remote=True, status=NodeStatus(node=node))
            self._after[node] = msgspec.structs.replace(before, status=book.status())
        nodes = tuple(self._after.values())
        return msgspec.structs.replace(self._view, nodes=nodes, reported=self._reported())

    def _reported(self) -> tuple[NodeId, ...]:
        """The nodes that have a state, now including those with simulated actions."""
        before = self._view.reported
        touched = (node for node, view in self._after.items() if view is not self._before.get(node))
        return tuple(dict.fromkeys((*before, *touched))) if before else before
