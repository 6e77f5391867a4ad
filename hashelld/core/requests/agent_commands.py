"""What agents ask with Pacemaker's commands: answers to queries, and requests for changes."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import msgspec

from hashelld.agents.shims.parse import understand
from hashelld.agents.shims.requests import (
    ERROR,
    NO_SUCH,
    NOT_FOUND,
    Ban,
    Fact,
    FixedAnswer,
    ForShell,
    Get,
    Place,
    Set,
    Slot,
    Tell,
)
from hashelld.answers.resource_values import configured_resource
from hashelld.cib.document import DEFAULT_SETS, OP_DEFAULTS, PROPERTY, RSC_DEFAULTS, Cib, Properties
from hashelld.cib.edit import Edit, Put
from hashelld.cib.numbers import node_numbers
from hashelld.cib.properties import properties, with_property
from hashelld.model.constraint import Location
from hashelld.model.ids import ConstraintId, NodeId, ResourceId, without_number
from hashelld.model.node import Node as ConfiguredNode
from hashelld.model.resource import AttributeSet, Bundle, Clone, Group, Primitive, value_of, with_value
from hashelld.wire.client import AgentAsk, AgentTold, MakeCommit
from hashelld.wire.log import BY_TOOL, FOR_RESOURCE


if TYPE_CHECKING:
    from hashelld.core.machines import Machines


_KINDS: Final = {Place.CRM_CONFIG: PROPERTY, Place.RSC_DEFAULTS: RSC_DEFAULTS, Place.OP_DEFAULTS: OP_DEFAULTS}
_NODE_FIELDS: Final = {Place.NODES: "attributes", Place.NODE_UTILIZATION: "utilization"}
_RESOURCE_FIELDS: Final = {Place.PARAMS: "params", Place.META: "meta", Place.UTILIZATION: "utilization"}
_RESOURCE_LENGTH_MAX: Final = 200
_Sets = tuple[AttributeSet, ...]
_Owner = ConfiguredNode | Primitive | Group | Clone | Bundle


class AgentCommands:
    """Turns the words of an agent's command into an answer, or into the request that carries out the change."""

    def __init__(self, machines: Machines) -> None:
        self._machines = machines
        self._commits = 0

    def resolve(self, ask: AgentAsk) -> AgentTold | MakeCommit | Get | Set:
        """The answer, the commit to make instead, or what is wanted of a transient attribute."""
        match understand(ask.words, ask.resource):
            case FixedAnswer(code=code, out=out, err=err):
                return AgentTold(code, out, err)
            case ForShell():
                return AgentTold(is_for_shell=True)
            case Get() | Set() as wish:
                return self._of_value(ask, wish)
            case Tell(fact=fact, number=number):
                return self._tell(fact, number)
            case Ban(resource=resource, node=node):
                return self._ban(ask, resource, node)

    def _of_value(self, ask: AgentAsk, wish: Get | Set) -> AgentTold | MakeCommit | Get | Set:
        slot = wish.slot
        if slot.owner and (slot.place is Place.STATUS or slot.place in _NODE_FIELDS):
            node = self._node_named(slot.owner)
            if node is None:
                return AgentTold(NOT_FOUND, err=f"{ask.words[0]}: Could not map name={slot.owner} to a UUID\n")
            wish = msgspec.structs.replace(wish, slot=msgspec.structs.replace(slot, owner=node))
        if slot.place is Place.STATUS:
            return wish
        return self._get(ask.words[0], wish) if isinstance(wish, Get) else self._set(ask, wish.slot, wish.value)

    def _node_named(self, name: str) -> NodeId | None:
        """Like Pacemaker, this ignores the case: pgsql writes the names of nodes in lower case."""
        nodes = self._machines.state.configured
        return NodeId(name) if name in nodes else next((one for one in nodes if one.lower() == name.lower()), None)

    @property
    def _own(self) -> NodeId:
        return self._machines.state.node

    @property
    def _cib(self) -> Cib:
        return self._machines.state.log.cib

    # Queries.

    def _get(self, program: str, wish: Get) -> AgentTold:
        slot = wish.slot
        found = self._values(slot)
        if not found and wish.default is not None:
            found = {self._own: wish.default}
        if not found:
            return AgentTold(NOT_FOUND, err=f"{program}: Error performing operation: {NO_SUCH}\n")
        return AgentTold(out="".join(wish.line(owner, value) for owner, value in found.items()))

    def _values(self, slot: Slot) -> dict[str, str]:
        """The values of a name by their owners."""
        if slot.place in _KINDS:
            value = self._property(slot)
        elif slot.place in _NODE_FIELDS:
            node = self._cib.node(NodeId(slot.owner) or self._own)
            value = None if node is None else value_of(_sets(node, _NODE_FIELDS[slot.place]) or (), slot.name)
        else:
            found = configured_resource(self._cib, slot.owner)
            value = None if found is None else value_of(_sets(found, _RESOURCE_FIELDS[slot.place]) or (), slot.name)
        return {} if value is None else {slot.owner or self._own: value}

    def _property(self, slot: Slot) -> str | None:
        if not slot.owner:
            kind = _KINDS[slot.place]
            if kind == PROPERTY:
                return properties(self._cib).values.given(slot.name)
            return self._cib.property_value(slot.name, kind)
        found = self._cib.find(slot.owner)
        return value_of((found.set,), slot.name) if isinstance(found, Properties) else None

    def _tell(self, fact: Fact, number: str) -> AgentTold:
        lines = self._lines(fact, number)
        if not lines:
            return AgentTold(NOT_FOUND, err=f"crm_node: no node has the number {number}\n")
        return AgentTold(out="".join(f"{line}\n" for line in lines))

    def _lines(self, fact: Fact, number: str) -> list[str]:
        state = self._machines.state
        # PAF sets a score for each member, and waits until it can read it. An arbiter has no attributes.
        present = {self._own, *(one for one in state.membership.heard if self._cib.node(one) is not None)}
        numbers = node_numbers(self._cib, self._own, *sorted(present))
        match fact:
            case Fact.NAME:
                return [self._own]
            case Fact.NUMBER:
                return [numbers[self._own]]
            case Fact.NAME_OF:
                return [name for name, known in numbers.items() if known == number]
            case Fact.LIST:
                return [f"{at} {name} {'member' if name in present else 'lost'}" for name, at in numbers.items()]
            case Fact.MEMBERS:
                return ["".join(f"{name} " for name in sorted(present))]
            case Fact.QUORUM:
                return [str(int(self._machines.role.heard is not None))]
            case Fact.MAP:
                return _cluster_map(self._machines.state.settings.cluster_name, numbers, number)

    # Changes.

    def _set(self, ask: AgentAsk, slot: Slot, value: str | None) -> AgentTold | MakeCommit:
        if self._values(slot).get(slot.owner or self._own) == value:
            return AgentTold()
        edit = self._edit(slot, value)
        if edit is None:
            return AgentTold(NOT_FOUND, err=f"{ask.words[0]}: no '{slot.owner}' in the configuration: {NO_SUCH}\n")
        return self._commit(ask, edit)

    def _edit(self, slot: Slot, value: str | None) -> Edit | None:
        """The edit that changes a permanent value; None if its owner is not configured."""
        if slot.place in _KINDS:
            return self._edit_option(slot, value)
        owner: _Owner | None
        if slot.place in _NODE_FIELDS:
            field, owner = _NODE_FIELDS[slot.place], self._cib.node(NodeId(slot.owner) or self._own)
        else:
            field, owner = _RESOURCE_FIELDS[slot.place], configured_resource(self._cib, slot.owner)
        sets = None if owner is None else _sets(owner, field)
        if owner is None or sets is None:
            return None
        return Put(msgspec.structs.replace(owner, **{field: with_value(sets, slot.name, value)}))

    def _edit_option(self, slot: Slot, value: str | None) -> Edit:
        """The same for a cluster property or default, in the set that is named or in the usual one."""
        kind = _KINDS[slot.place]
        name = slot.owner or DEFAULT_SETS[kind]
        found = self._cib.find(name)
        known = found if isinstance(found, Properties) else Properties(id=name, kind=kind)
        return Put(with_property(known, slot.name, value))

    def _ban(self, ask: AgentAsk, resource: str, node: str) -> AgentTold | MakeCommit:
        found = configured_resource(self._cib, resource)
        if found is None:
            return AgentTold(NOT_FOUND, err=f"crm_resource: Resource '{resource}' not found\n")
        name = found.id
        while (parent := self._cib.parent_of(name)) is not None and not isinstance(parent, Group):
            name = parent.id
        at = NodeId(node) or self._own
        banned = ConstraintId(f"cli-ban-{name}-on-{at}")
        return self._commit(ask, Put(Location(id=banned, resource=ResourceId(name), node=at, score="-INFINITY")))

    def _commit(self, ask: AgentAsk, edit: Edit) -> AgentTold | MakeCommit:
        """Agents may use names that hashell does not know: the commit is forced."""
        if self._machines.state.log.is_empty:
            return AgentTold(ERROR, err=f"{ask.words[0]}: there is no configuration yet\n")
        self._commits += 1
        agent = FOR_RESOURCE + without_number(ask.resource)[:_RESOURCE_LENGTH_MAX] if ask.resource else ""
        return MakeCommit(
            id=f"{BY_TOOL}{self._own}-{self._machines.state.incarnation.token}-{self._commits}{agent}",
            base=self._machines.state.log.acknowledged,
            edits=(edit,),
            command=" ".join(ask.words),
            force=True,
        )


def _sets(owner: _Owner, field: str) -> _Sets | None:
    """The attribute sets in a field of an object; None if it has no such field."""
    found: _Sets | None = getattr(owner, field, None)
    return found


def _cluster_map(cluster: str, numbers: dict[NodeId, str], beginning: str) -> list[str]:
    """The lines of `corosync-cmapctl` whose keys begin like this."""
    lines = [f"totem.cluster_name (str) = {cluster}"]
    for name, number in numbers.items():
        node = f"nodelist.node.{number}"
        lines += [f"{node}.name (str) = {name}", f"{node}.nodeid (u32) = {number}"]
    return [line for line in lines if line.startswith(beginning)]
