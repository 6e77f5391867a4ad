"""Copies that a live migration may have left on a node, when the node that they came from no longer tells of it.

Only the history of the source tells of such a copy until the target has taken it over. That history ends when the
source is off, when its daemon restarts, and with a cleanup. If the target reported the resource as stopped, that is out
of date then: plans are made as if it had not reported it, so that the resource is probed there.
"""

from __future__ import annotations

from collections.abc import Iterable

from msgspec.structs import replace

from hashelld.cib.view import NodeView
from hashelld.model.history import OCF_NOT_RUNNING, ActionResult, NodeStatus, OpStatus
from hashelld.model.ids import NodeId, ResourceId


class Arrivals:
    """What targets reported before a copy may have arrived."""

    def __init__(self) -> None:
        self._last: dict[NodeId, NodeStatus] = {}
        self._doubts: dict[NodeId, set[ResourceId]] = {}
        """By target: what may have arrived. A target may join this DC only later."""
        self._old: dict[NodeId, set[ActionResult]] = {}

    def remember(self, picture: Iterable[NodeView]) -> None:
        """What the last DC knew. A node that is lost, or whose daemon restarts, does not report that to the new one."""
        self._last = {view.node: view.status for view in picture}

    def on_off(self, source: NodeId, status: NodeStatus | None) -> bool:
        """A node is off; `status` is what it has reported to this DC. May anything have to be probed now?"""
        last = self._last.pop(source, NodeStatus(node=source))
        sent = _sent(status or last)
        for resource, target in sent.items():
            self._doubts.setdefault(target, set()).add(resource)
        return bool(sent)

    def shown(self, views: list[NodeView]) -> list[NodeView]:
        """The views of all nodes without what is out of date."""
        for view in views:
            if view.online:
                self._follow(view.node, view.status)
        return [self._current(view) for view in views]

    def _follow(self, source: NodeId, status: NodeStatus) -> None:
        """Notice the migrations that a node has forgotten."""
        last, self._last[source] = self._last.get(source, status), status
        if last is status:
            return
        for resource, target in _sent(last).items():
            if not any(result.resource == resource and result.migrate_target == target for result in status.operations):
                self._doubts.setdefault(target, set()).add(resource)

    def _current(self, view: NodeView) -> NodeView:
        operations = view.status.operations
        for resource in self._doubts.pop(view.node, ()) if view.online else ():
            ended = [one for one in operations if one.resource == resource and one.status is not OpStatus.PENDING]
            if ended and _says_stopped(max(ended, key=lambda result: result.call)):
                self._old.setdefault(view.node, set()).update(ended)
        old = self._old.get(view.node)
        if not old:
            return view
        kept = tuple(result for result in operations if result not in old)
        return replace(view, status=replace(view.status, operations=kept))


def sent_to(target: NodeId, source: NodeId, picture: Iterable[NodeView]) -> list[ResourceId]:
    """What one node was migrating to another one, as far as the DC has told."""
    sent = next((_sent(view.status) for view in picture if view.node == source), {})
    return [resource for resource, node in sent.items() if node == target]


def _sent(status: NodeStatus) -> dict[ResourceId, NodeId]:
    """The targets of the migrations after which the source has neither stopped nor started the resource."""
    sent = {result.resource: result for result in status.operations if result.operation == "migrate_to"}
    for result in status.operations if sent else ():
        is_later = result.resource in sent and result.call > sent[result.resource].call
        if is_later and result.operation != "monitor" and not (result.is_failed or result.status is OpStatus.PENDING):
            del sent[result.resource]
    return {resource: result.migrate_target for resource, result in sent.items() if result.migrate_target is not None}


def _says_stopped(result: ActionResult) -> bool:
    return not result.is_failed and (result.operation == "stop" or result.rc == OCF_NOT_RUNNING)
