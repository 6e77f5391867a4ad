"""`node attribute`, `utilization` and `status-attr`."""

from __future__ import annotations

from msgspec.structs import replace

from hashell.configuration.changes import set_at_once
from hashell.configuration.objects import with_attribute
from hashell.configuration.values import OnlyValue, change_text, chosen, name_to_change, show_values
from hashell.errors import Refused
from hashell.grammar.kinds import NodeRef, SetVerb
from hashell.grammar.registry import command
from hashell.grammar.value_kinds import (
    AttributeName,
    AttributeValue,
    CapacityName,
    CapacityValue,
    TransientName,
    TransientValue,
)
from hashell.outcomes import Message, Outcome
from hashell.session.session import Session
from hashelld.cib.edit import Edit, Put
from hashelld.model.node import Node
from hashelld.model.resource import pairs_of, value_of, with_value
from hashelld.wire.client import Done, SetAttribute


@command(
    "node",
    "attribute",
    examples=("node attribute node1 set rack 7", "node attribute node1 show", "node attribute node1 delete rack"),
    in_web=True,
)
def node_attribute(
    session: Session,
    node: NodeRef,
    action: SetVerb,
    name: AttributeName | None = None,
    value: AttributeValue | None = None,
    *,
    value_: OnlyValue = False,
) -> Outcome:
    """Set, delete or show a permanent attribute of a node."""
    found = session.cib().node(node)
    sets = found.attributes if found else ()
    if action == "show":
        given = {p.name: p.value or "" for p in pairs_of(sets)}
        return show_values(session, chosen(node, "attribute", given, name), is_bare=value_)
    option = name_to_change("node attribute", action, name, value, is_bare=value_)
    if action == "delete" and value_of(sets, option) is None:
        raise Refused(f"{node} has no attribute '{option}'.")
    return set_at_once(
        session, with_attribute(session.applied().cib, node, option, value), change_text(node, option, value)
    )


@command(
    "node",
    "utilization",
    examples=("node utilization node1 set memory 4096", "node utilization node1 show"),
    in_web=True,
)
def node_utilization(
    session: Session,
    node: NodeRef,
    action: SetVerb,
    name: CapacityName | None = None,
    value: CapacityValue | None = None,
    *,
    value_: OnlyValue = False,
) -> Outcome:
    """Set, delete or show a capacity of a node.

    Resources with utilization share it.
    """
    found = session.cib().node(node)
    sets = found.utilization if found else ()
    if action == "show":
        return show_values(
            session, chosen(node, "capacity", {p.name: p.value or "" for p in pairs_of(sets)}, name), is_bare=value_
        )
    option = name_to_change("node utilization", action, name, value, is_bare=value_)
    if action == "delete" and value_of(sets, option) is None:
        raise Refused(f"{node} has no capacity '{option}'.")
    configured = session.applied().cib.node(node) or Node(id=node)
    changed = replace(configured, utilization=with_value(configured.utilization, option, value))
    edits: tuple[Edit, ...] = () if changed == configured else (Put(changed),)
    return set_at_once(session, edits, change_text(node, option, value))


@command(
    "node",
    "status-attr",
    aliases=("status_attr",),
    examples=("node status-attr node1 set pingd 100", "node status-attr node1 show"),
    in_web=True,
)
def node_status_attr(
    session: Session,
    node: NodeRef,
    action: SetVerb,
    name: TransientName | None = None,
    value: TransientValue | None = None,
    *,
    value_: OnlyValue = False,
) -> Outcome:
    """Set, delete or show a transient attribute of a node.

    It lasts until the node reboots or leaves the cluster.
    """
    transient = next((view.status.attributes for view in session.status().nodes if view.node == node), {})
    if action == "show":
        return show_values(session, chosen(node, "transient attribute", transient, name), is_bare=value_)
    option = name_to_change("node status-attr", action, name, value, is_bare=value_)
    if action == "delete" and option not in transient:
        raise Refused(f"{node} has no transient attribute '{option}'.")
    session.expect(SetAttribute(node=node, name=option, value=value), Done)
    return Message(text=change_text(node, option, value), data={"node": node, "name": option, "value": value})
