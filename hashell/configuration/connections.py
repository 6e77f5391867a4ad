"""Pacemaker reaches a remote node through a connection resource; hashelld needs none. Converts both ways. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from typing import Final

from msgspec.structs import replace

from hashell.editing.change import delete
from hashelld.cib.document import Cib, Object, key_of
from hashelld.cib.edit import EditRefused, Put, apply
from hashelld.cib.properties import properties
from hashelld.cib.references import names_in
from hashelld.cib.relations import resources_in
from hashelld.cib.resources import effective_agent, parameters_of, parents_of, stopped_by
from hashelld.cib.verify.verifier import REMOTE
from hashelld.model.constraint import Colocation, Location, Order, TicketConstraint
from hashelld.model.ids import ConstraintId, NodeId, ResourceId
from hashelld.model.node import REMOTE as KIND
from hashelld.model.node import Node
from hashelld.model.option import parse_boolean
from hashelld.model.resource import (
    AttributeSet,
    Bundle,
    Clone,
    Group,
    NvPair,
    Operation,
    Primitive,
    Tag,
    Template,
    pairs_of,
    value_of,
    with_value,
)
from hashelld.model.wording import listed


_MAINTENANCE: Final = "maintenance"
_MONITOR: Final = Operation("monitor", (NvPair("interval", "60s"), NvPair("timeout", "30s")))
_WORDS: Final[dict[type, str]] = {
    Location: "location",
    Colocation: "colocation",
    Order: "order",
    TicketConstraint: "rsc_ticket",
    Group: "group",
    Tag: "tag",
    Template: "template",
}


def connections_in(cib: Cib) -> dict[str, str]:
    """The connection resources, each with the host name or address of its node."""
    return {one.id: _server_of(cib, one) for one in _connections(cib)}


def _connections(cib: Cib) -> list[Primitive]:
    return [one for one in cib.resources if isinstance(one, Primitive) and effective_agent(cib, one) == REMOTE]


def _server_of(cib: Cib, connection: Primitive) -> str:
    return parameters_of(cib, connection).get("server") or connection.id


def as_nodes(cib: Cib, names: Collection[str], stored: Cib | None = None) -> tuple[Cib, tuple[str, ...]]:
    """The configuration with remote nodes in place of these connections, and sentences that say what was dropped.

    A node that only `stored` has is left out, unless it has to change: the caller keeps such nodes.
    """
    notes: list[str] = []
    for connection in (one for one in _connections(cib) if one.id in names):
        try:
            without = _without(cib, connection)
        except EditRefused as refusal:
            notes.append(f"{connection.id}: the connection resource cannot be dropped: {refusal}")
            continue
        name = NodeId(connection.id)
        old = cib.node(name) or (stored or Cib()).node(name)
        state = _state_of(cib, connection)
        node = replace(old or Node(id=name), kind=KIND)
        if state:
            node = replace(node, attributes=with_value(node.attributes, state, "on"))
        notes += (f"{name}: {text}" for text in _told(cib, without, connection, state))
        cib = without if node == old else _with_node(without, node)
    return cib, tuple(notes)


def _without(cib: Cib, connection: Primitive) -> Cib:
    """A template that only this connection used goes with it."""
    rest = apply(cib, delete(cib, (connection.id,), cascade=True))
    template = connection.template
    is_spare = template is not None and not any(template in names_in(one) for one in rest.resources)
    return apply(rest, delete(rest, (template or "",), cascade=True)) if is_spare else rest


def _with_node(cib: Cib, node: Node) -> Cib:
    """A new node stands behind the others."""
    if cib.node(node.id) is not None:
        return apply(cib, (Put(node),))
    at = max((at + 1 for at, one in enumerate(cib.objects) if isinstance(one, Node)), default=0)
    return Cib((*cib.objects[:at], node, *cib.objects[at:]))


def _state_of(cib: Cib, connection: Primitive) -> str:
    """Pacemaker runs nothing on a node whose connection is stopped, and touches nothing if it is unmanaged."""
    if stopped_by(cib, connection.id):
        return "standby"
    meta = tuple(one for owner in (connection, *parents_of(cib, connection.id)) for one in owner.meta)
    is_managed, is_paused = (parse_boolean(value_of(meta, name) or "") for name in ("is-managed", _MAINTENANCE))
    return _MAINTENANCE if is_managed is False or is_paused else ""


def _told(before: Cib, after: Cib, connection: Primitive, state: str) -> Iterator[str]:
    yield "the connection resource becomes a remote node" + (
        f" in {state}, as the connection was idle" if state else ""
    )
    settings = [pair.name for pair in pairs_of((*connection.params, *connection.meta, *connection.utilization))]
    settings = [*(name for name in settings if name != "server"), *(f"op {one.name}" for one in connection.operations)]
    if settings:
        yield f"dropped with the connection: its settings {listed(dict.fromkeys(settings))}"
    left = {key_of(one): one for one in after.objects}
    others = [one for one in before.objects if one.id != connection.id and left.get(key_of(one)) != one]
    if dropped := [_called(one) for one in others if key_of(one) not in left]:
        yield f"dropped with the connection: {listed(dropped)}"
    if changed := [_called(one) for one in others if key_of(one) in left]:
        yield f"the connection is taken out of {listed(changed)}"
    yield from _tickets(before, connection.id)


def _called(item: Object) -> str:
    return f"{_WORDS.get(type(item), '')} {item.id}".lstrip()


def _tickets(cib: Cib, connection: str) -> Iterator[str]:
    """All that runs on a remote node needs the ticket of its connection."""
    names = {connection, *(one.id for one in parents_of(cib, connection))}
    for one in cib.constraints:
        if isinstance(one, TicketConstraint) and not names.isdisjoint(resources_in(cib, one)):
            yield f"what runs there no longer needs the ticket {one.ticket}: give these resources an rsc_ticket"


def lost_tickets(cib: Cib) -> Iterator[str]:
    """A sentence for each ticket that protects resources only through a connection."""
    return (f"{name}: {text}" for name in connections_in(cib) for text in _tickets(cib, name))


def with_connections(cib: Cib, servers: Mapping[str, str]) -> Cib:
    """The configuration with a connection resource for each of these remote nodes, unless its name is in use."""
    added: list[Object] = []
    full = [node.id for node in cib.nodes if not node.is_remote]
    for name, server in servers.items():
        if not isinstance(cib.find(name), Node):
            continue
        params = (AttributeSet((NvPair("server", server),)),)
        added.append(Primitive(id=ResourceId(name), agent=REMOTE, params=params, operations=(_MONITOR,)))
        if not properties(cib).is_symmetric:
            added += (
                Location(id=ConstraintId(f"{name}-through-{node}"), resource=ResourceId(name), node=node, score="0")
                for node in full
            )
    return Cib((*cib.objects, *added))


def name_clashes(cib: Cib, names: Collection[str]) -> Iterator[str]:
    """A connection has the name of its node, so no other object may have it."""
    for name in names:
        if not isinstance(cib.find(name), Node | None) and name not in connections_in(cib):
            yield f"{name} is a remote node, and its connection resource needs this name: configure rename {name} NEW"


def only_connecting(cib: Cib) -> Cib:
    """The configuration with each resource in maintenance, except the connections."""
    free = {name for one in connections_in(cib) for name in (one, *(parent.id for parent in parents_of(cib, one)))}
    return Cib(
        tuple(
            replace(one, meta=with_value(with_value(one.meta, _MAINTENANCE, None), _MAINTENANCE, "true"))
            if isinstance(one, Primitive | Group | Clone | Bundle) and one.id not in free
            else one
            for one in cib.objects
        )
    )


def is_only_connecting(cib: Cib) -> bool:
    """Are there connections, and is every other resource in maintenance?"""
    connections = connections_in(cib)
    others = (one for one in cib.resources if isinstance(one, Primitive) and one.id not in connections)
    return bool(connections) and all(value_of(one.meta, _MAINTENANCE) == "true" for one in others)
