"""Writes a cluster's configuration and state as Pacemaker would: a `<cib>` with its status section.

Reading it (`hashelld.cib.xml.status`) gives the same state.
"""

from __future__ import annotations

from typing import Final

import msgspec

from hashelld.cib.document import Cib
from hashelld.cib.numbers import node_numbers
from hashelld.cib.view import ClusterView, NodeView, TicketState
from hashelld.cib.xml.naming import ID
from hashelld.cib.xml.scores import written_score
from hashelld.cib.xml.sets import PARAMS, UTILIZATION
from hashelld.cib.xml.status import REMOTE_MEMBER
from hashelld.cib.xml.tree import Element, filled, writable
from hashelld.cib.xml.write import SCHEMA, configuration
from hashelld.model.history import ActionResult, FailureCount, NodeStatus, OpStatus, fail_count_name
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.node import Node


_STATUSES: Final = {
    OpStatus.PENDING: "-1",
    OpStatus.COMPLETE: "0",
    OpStatus.CANCELLED: "1",
    OpStatus.TIMED_OUT: "2",
    OpStatus.NOT_SUPPORTED: "3",
    OpStatus.ERROR: "4",
    OpStatus.HARD: "5",
    OpStatus.FATAL: "6",
    OpStatus.NOT_INSTALLED: "7",
    OpStatus.NOT_CONNECTED: "8",
    OpStatus.INVALID: "9",
}
_NO_RESULT_YET: Final = 193
_MEMBER: Final = {"in_ccm": "true", "crmd": "online", "join": "member", "expected": "member"}
_JOINING: Final = {"in_ccm": "true", "crmd": "online", "join": "down", "expected": "down"}
_LOST: Final = {"in_ccm": "false", "crmd": "offline", "join": "down", "expected": "member"}
_AWAY: Final = {"in_ccm": "false", "crmd": "offline", "join": "down", "expected": "down"}


def written_view(view: ClusterView, serial: int = 1) -> Element:
    """The `<cib>` element. `serial` is the serial number of the configuration. Raises `XmlImpossible`."""
    members = [node.node for node in view.nodes if not node.is_remote]
    numbers = node_numbers(view.cib, *members)
    attributes = {
        "crm_feature_set": view.feature_set or SCHEMA["crm_feature_set"],
        "validate-with": SCHEMA["validate-with"],
        "admin_epoch": "1",  # Puppet takes 0 for a node that has not joined its cluster yet, and waits.
        "epoch": str(serial),
        "num_updates": "0",
        "have-quorum": str(int(view.has_quorum)),
        "dc-uuid": None if view.dc is None else numbers.get(view.dc, view.dc),
        "execution-date": str(view.now_ms // 1000),
    }
    states = [_state(node, numbers.get(node.node, node.node), view.now_ms) for node in view.nodes]
    tickets = [_ticket(name, ticket) for name, ticket in view.tickets.items()]
    status = [*states, *([Element("tickets", {}, children=tickets)] if tickets else [])]
    whole = configuration(_with_nodes(view.cib, numbers))
    return Element("cib", filled(attributes), children=[whole, Element("status", {}, children=status)])


def written_rc(result: ActionResult) -> int:
    """The exit code of an operation, or Pacemaker's code for one that is under way."""
    return _NO_RESULT_YET if result.status is OpStatus.PENDING else result.rc


def _with_nodes(cib: Cib, numbers: dict[NodeId, str]) -> Cib:
    """The configuration with all members and their numbers: Pacemaker adds a node when it joins."""
    configured = {node.id for node in cib.nodes}
    objects = [
        msgspec.structs.replace(found, number=numbers[found.id]) if isinstance(found, Node) else found
        for found in cib.objects
    ]
    objects += [Node(id=name, number=number) for name, number in numbers.items() if name not in configured]
    return Cib(tuple(objects))


def _ticket(name: str, ticket: TicketState) -> Element:
    flags = {"granted": str(ticket.is_granted).lower(), "standby": str(ticket.is_standby).lower()}
    return Element("ticket_state", {ID: name, **flags, **ticket.attributes})


def _state(view: NodeView, number: str, now_ms: int) -> Element:
    """A `<node_state>`."""
    attributes = {ID: number, "uname": view.node}
    if view.is_remote:
        attributes |= {"remote_node": "true", "node_fenced": str(int(view.was_fenced))}
        attributes["node_in_maintenance"] = str(int(view.was_in_maintenance))
    else:
        attributes |= _presence(view) | (
            {"remote_node": "true", REMOTE_MEMBER: "true"} if view.is_remote_member else {}
        )
    lrm = Element("lrm", {ID: number}, children=[Element("lrm_resources", {}, children=_resources(view.status))])
    return Element("node_state", attributes, children=[_transient(view, number, now_ms), lrm])


def _presence(view: NodeView) -> dict[str, str]:
    if view.unclean:
        return _LOST | ({"in_ccm": "true"} if view.online else {})
    if view.online:
        return _MEMBER
    return _JOINING if view.pending else _AWAY


def _transient(view: NodeView, number: str, now_ms: int) -> Element:
    """The `<transient_attributes>` with the fail counts, which are attributes in Pacemaker."""
    values = dict(view.status.attributes)
    for failed in view.status.failures:
        values |= _failure(failed)
    if view.is_leaving:
        values.setdefault("shutdown", str(now_ms // 1000))
    if view.fence_requested:
        values.setdefault("terminate", "true")
    sets = [_values(PARAMS, f"status-{number}", values)]
    if view.status.utilization:
        sets.append(_values(UTILIZATION, f"status-utilization-{number}", view.status.utilization))
    return Element("transient_attributes", {ID: number}, children=sets)


def _failure(failed: FailureCount) -> dict[str, str]:
    name = fail_count_name(failed.resource, failed.operation, failed.interval_ms)
    last = name.replace("fail-count-", "last-failure-", 1)
    return {name: written_score(str(failed.count)) or "0"} | (
        {last: str(failed.last_ms // 1000)} if failed.last_ms else {}
    )


def _values(tag: str, name: str, values: dict[str, str]) -> Element:
    written = {writable(key): writable(value) for key, value in values.items()}
    pairs = [Element("nvpair", {ID: f"{name}-{key}", "name": key, "value": value}) for key, value in written.items()]
    return Element(tag, {ID: name}, children=pairs)


def _resources(status: NodeStatus) -> list[Element]:
    """The `<lrm_resource>` elements; Pacemaker's own crm_mon cannot read one that has neither operations nor a lock."""
    results: dict[ResourceId, list[ActionResult]] = {name: [] for name in status.locks}
    past = (msgspec.structs.replace(one, is_failure_record=True) for one in status.past_failures)
    for result in (*status.operations, *past):
        results.setdefault(result.resource, []).append(result)
    return [_resource(status, name, found) for name, found in results.items()]


def _resource(status: NodeStatus, name: ResourceId, results: list[ActionResult]) -> Element:
    agent, lock = status.agents.get(name), status.locks.get(name)
    attributes: dict[str, str | None] = {ID: name}
    if agent is not None:
        attributes |= {"type": agent.type, "class": agent.standard, "provider": agent.provider or None}
    attributes["container"] = status.containers.get(name)
    attributes["shutdown-lock"] = None if lock is None else str(lock // 1000)
    return Element("lrm_resource", filled(attributes), children=[_operation(status.node, found) for found in results])


def _operation(node: NodeId, result: ActionResult) -> Element:
    """An `<lrm_rsc_op>`. The transition's number and uuid are not known any more."""
    key = f"{result.resource}_{result.operation}_{result.interval_ms}"
    status, rc = _STATUSES[result.status], str(written_rc(result))
    transition = f"0:0:{result.expected_rc}:00000000-0000-0000-0000-000000000000"
    attributes = {
        ID: f"{result.resource}_last_failure_0" if result.is_failure_record else key,
        "operation_key": key,
        "operation": result.operation,
        "crm_feature_set": result.version or None,
        "transition-key": transition,
        "transition-magic": f"{status}:{rc};{transition}",
        "exit-reason": writable(result.reason),
        "on_node": node,
        "call-id": str(result.call),
        "rc-code": rc,
        "op-status": status,
        "interval": str(result.interval_ms),
        "last-rc-change": str(result.ended_ms // 1000) if result.ended_ms else str(result.started_ms // 1000),
        "exec-time": str(result.duration_ms),
        "queue-time": "0",
        "migrate_source": result.migrate_source,
        "migrate_target": result.migrate_target,
        "op-digest": result.digest or None,
        "op-restart-digest": result.restart_digest or None,
        "op-force-restart": result.restart_params or None,
        "op-secure-digest": result.secure_digest or None,
        "op-secure-params": result.secure_params or None,
    }
    return Element("lrm_rsc_op", filled(attributes))
