"""Changes a view for `simulate`: each function returns the view after an event. Names are not checked."""

from __future__ import annotations

import re
from typing import Final

import msgspec

from hashelld.cib.maintenance import may_leave_running
from hashelld.cib.properties import NoQuorum, properties
from hashelld.cib.view import ClusterView, NodeView, TicketState
from hashelld.model.history import OCF_NOT_RUNNING, OCF_OK, ActionResult, NodeStatus
from hashelld.model.ids import NodeId, ResourceId
from hashelld.policy.settings import settings_of
from hashelld.policy.simulated_node import Notebook


OPERATIONS: Final = ("start", "stop", "monitor", "promote", "demote", "migrate_to", "migrate_from", "reload-agent")
"""The operations that can be given a result."""

_SPEC: Final = re.compile(
    rf"(?P<resource>.+)_(?P<operation>{'|'.join(OPERATIONS)})_(?P<interval>\d{{1,18}})@(?P<node>[^@=]+)=(?P<rc>\d{{1,3}})\Z"
)


class Ended(msgspec.Struct, frozen=True):
    """An operation on a node, and its return code."""

    resource: ResourceId
    operation: str
    interval_ms: int
    node: NodeId
    rc: int

    @property
    def label(self) -> str:
        """The label of the action that ended: `vip_start_0@node1`."""
        return f"{self.resource}_{self.operation}_{self.interval_ms}@{self.node}"


def parse_ended(text: str) -> Ended | None:
    """Parse `vip_monitor_10000@node1=7`: resource, operation, interval (ms), node, return code; None if invalid."""
    found = _SPEC.match(text)
    if found is None or int(found["rc"]) > 255:
        return None
    return Ended(
        ResourceId(found["resource"]),
        found["operation"],
        int(found["interval"]),
        NodeId(found["node"]),
        int(found["rc"]),
    )


def node_up(view: ClusterView, node: NodeId) -> ClusterView:
    """The node is online. If it was off, nothing runs on it yet."""
    before = view.node(node)
    if before is not None and before.online and not before.unclean:
        return view
    status = (
        NodeStatus(node=node) if before is None else msgspec.structs.replace(before.status, operations=(), started={})
    )
    return _with_node(view, NodeView(node=node, online=True, status=status))


def node_down(view: ClusterView, node: NodeId) -> ClusterView:
    """The node was shut down cleanly: it runs nothing and has no history."""
    return _with_node(view, NodeView(node=node, status=NodeStatus(node=node)))


def node_failed(view: ClusterView, node: NodeId) -> ClusterView:
    """The node was lost, with everything that ran on it."""
    before = view.node(node) or NodeView(node=node, status=NodeStatus(node=node))
    failed = msgspec.structs.replace(before, online=False, unclean=True, pending=False, is_leaving=False)
    return _with_node(view, failed)


def ended(view: ClusterView, what: Ended) -> ClusterView:
    """The operation ended with this return code, and the cluster has not reacted yet. A failure is counted."""
    before = view.node(what.node) or NodeView(node=what.node, status=NodeStatus(node=what.node))
    result = ActionResult(
        resource=what.resource,
        operation=what.operation,
        interval_ms=what.interval_ms,
        rc=what.rc,
        expected_rc=_expected(before.status, what),
        started_ms=view.now_ms,
        ended_ms=view.now_ms,
    )
    book = Notebook(before.status, view.now_ms)
    book.record(result, is_start_fatal=settings_of(view).start_failure_is_fatal)
    return _with_node(view, msgspec.structs.replace(before, status=book.status()))


def _expected(status: NodeStatus, what: Ended) -> int:
    """The expected return code: for a probe "not running", for a monitor the one expected last time."""
    if what.operation != "monitor":
        return OCF_OK
    if not what.interval_ms:
        return OCF_NOT_RUNNING
    known = (r for r in status.operations if r.resource == what.resource and r.interval_ms == what.interval_ms)
    return next((result.expected_rc for result in known if result.operation == "monitor"), OCF_OK)


def quorum(view: ClusterView, *, is_there: bool) -> ClusterView:
    """The partition has quorum, or not. When it returns, the nodes that only wait for a DC join."""
    if is_there and view.is_of_hashelld and not view.has_quorum:
        if properties(view.cib).no_quorum in (NoQuorum.STOP, NoQuorum.SUICIDE):
            # Their histories date from before they stopped their resources.
            for one in view.nodes:
                if one.pending and not may_leave_running(view.cib, one.node, has_watchdog=False):
                    view = node_up(view, one.node)
        view = all_joined(view)
    return msgspec.structs.replace(view, has_quorum=is_there)


def all_joined(view: ClusterView) -> ClusterView:
    """The nodes that only wait for a DC are online."""
    nodes = (msgspec.structs.replace(one, online=True, pending=False) if one.pending else one for one in view.nodes)
    return msgspec.structs.replace(view, nodes=tuple(nodes))


def ticket(
    view: ClusterView, name: str, *, is_granted: bool | None = None, is_standby: bool | None = None
) -> ClusterView:
    """The ticket is granted or in standby, or not; None leaves that as it is."""
    before = view.tickets.get(name, TicketState())
    state = msgspec.structs.replace(
        before,
        is_granted=before.is_granted if is_granted is None else is_granted,
        is_standby=before.is_standby if is_standby is None else is_standby,
    )
    return msgspec.structs.replace(view, tickets={**view.tickets, name: state})


def moment(view: ClusterView, now_ms: int) -> ClusterView:
    """It is another time."""
    return msgspec.structs.replace(view, now_ms=now_ms)


def _with_node(view: ClusterView, changed: NodeView) -> ClusterView:
    before, configured = view.node(changed.node), view.cib.node(changed.node)
    is_drafted = before is None and configured is not None and configured.is_remote and view.is_of_hashelld
    if is_drafted or (before is not None and before.is_remote_member):
        changed = msgspec.structs.replace(changed, is_remote_member=True)
    nodes = tuple(changed if node.node == changed.node else node for node in view.nodes)
    is_reported = not view.reported or changed.node in view.reported
    return msgspec.structs.replace(
        view,
        nodes=nodes if before is not None else (*nodes, changed),
        reported=view.reported if is_reported else (*view.reported, changed.node),
    )
