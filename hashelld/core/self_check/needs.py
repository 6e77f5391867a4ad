"""What the primitives and fencing devices of a configuration need of one node. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from msgspec.structs import replace

from hashelld.agents.needs import (
    Need,
    Service,
    counts_link,
    interface_need,
    program_need,
    secret_needs,
    services_of,
    users_of,
)
from hashelld.cib.digest import digest
from hashelld.cib.document import Cib
from hashelld.cib.references import children_of
from hashelld.cib.resources import clone_of, effective_agent, parameter_sets, parents_of
from hashelld.cib.view import ClusterView
from hashelld.core.self_check.providers import Providers, Resolved
from hashelld.core.settings import Settings
from hashelld.model.addresses.floating import Identity
from hashelld.model.constraint import Order
from hashelld.model.resource import Agent, AttributeSet, Bundle, Primitive, Tag, Template
from hashelld.model.rule import attributes_in
from hashelld.policy.attributes import Attributes
from hashelld.policy.rules import Facts
from hashelld.policy.settings import read_settings
from hashelld.policy.state.nodes import add_nodes
from hashelld.policy.state.situation import Situation
from hashelld.takeover.devices import configured_devices


class Question(NamedTuple):
    """A view that has only this node, and the node's settings."""

    view: ClusterView
    settings: Settings


class Needs(NamedTuple):
    """What a node needs, and when that may change without a commit."""

    users: dict[Need, tuple[str, ...]]
    """The primitives that have each need. Those of fencing devices come first."""
    attributes: frozenset[str] = frozenset()
    """The node attributes that rules have asked for."""
    until_ms: int | None = None
    """When a date in a rule may change a parameter, by the wall clock."""
    addresses: Mapping[str, tuple[Identity, bool]] = {}
    """The floating addresses by resource, each with `counts_link`."""
    unique: Mapping[Identity, str] = {}
    """Those of them that only one machine may have, with their primitives. The nodes of a clone share its address."""
    services: Mapping[Service, list[str]] = {}
    """What a boot must not start, with the primitives."""


def basis_of(cib: Cib) -> str:
    """A digest of all that `needs_of` reads. Stops, moves and standby leave it as it is, so they cost no check.

    Rules and references in parameters may lead anywhere: with them, the whole configuration counts.
    """
    read: list[object] = [one for one in cib.objects if isinstance(one, Order | Tag)]
    read += [one.sets for one in cib.constraints if one.sets]  # An order may refer to them.
    for one in cib.resources:
        sets = one.params
        if isinstance(one, Primitive | Template):
            template = one.template if isinstance(one, Primitive) else None
            read.append((one.id, sets, one.agent, template, one.operations, one.operations_id, one.operations_ref))
            for operation in one.operations:
                sets += operation.params
        else:
            read.append((one.id, sets, isinstance(one, Bundle), children_of(one)))
        if sets and any(map(_leads_elsewhere, sets)):
            return digest(cib)
    return digest(read)


def needs_of(question: Question) -> Needs:
    """The needs of everything that the node could be told to run, wherever the constraints put it now."""
    cib, settings = question.view.cib, question.settings
    reader = NodeParameters(question.view)
    runnable = sorted(_primitives(cib), key=lambda one: one[1].standard != "stonith")
    programs = {agent: program_need(agent, settings.node, settings) for agent in {agent for _, agent in runnable}}
    resolved: dict[str, Resolved] = {primitive.id: reader.resolve(primitive, agent) for primitive, agent in runnable}
    providers = Providers(cib, resolved)
    fencing = {device.id: device.parameters for device in configured_devices(cib)}
    users: dict[Need, list[str]] = {}
    for primitive, agent in runnable:
        name, (_, parameters, interface) = primitive.id, resolved[primitive.id]
        given = (parameters, fencing.get(name), *reader.of_operations(primitive, agent))
        files = (programs[agent], *(need for each in given if each for need in secret_needs(agent, each)))
        # A device is called without waiting for any resource.
        paths = None if name in fencing else providers.paths.get(name)
        for need in dict.fromkeys(filter(None, files)):
            users.setdefault(replace(need, provided=paths) if paths else need, []).append(name)
        if interface and interface.attachment and not providers.attaches(name, interface.attachment):
            users.setdefault(interface, []).append(name)
    named = {need: tuple(names) for need, names in users.items()}
    addresses = {
        name: (interface.attachment.identity, counts_link(parameters))
        for name, (_, parameters, interface) in resolved.items()
        if interface and interface.attachment
    }
    unique = {identity: name for name, (identity, _) in addresses.items() if clone_of(cib, name) is None}
    services = users_of(services_of((name, one.agent, one.parameters) for name, one in resolved.items()))
    return Needs(named, reader.asked(), reader.attributes.wake_ms, addresses, unique, services)


class NodeParameters:
    """Resolves parameters as the policy engine does, without the instances and histories that a plan needs."""

    def __init__(self, view: ClusterView) -> None:
        self._view = view
        self.attributes = Attributes(view.cib, view.now_ms)
        situation = Situation(view, self.attributes, read_settings(self.attributes), None)
        add_nodes(situation)
        self._of_node = situation.nodes[0].attributes

    def resolve(self, primitive: Primitive, agent: Agent) -> Resolved:
        """The parameters on the first node of the view."""
        cib = self._view.cib
        parameters = self._values(parameter_sets(cib, primitive), agent)
        for parent in parents_of(cib, primitive.id):
            parameters = self._values(parent.params, agent) | parameters
        return Resolved(agent, parameters, interface_need(agent, parameters))

    def of_operations(self, primitive: Primitive, agent: Agent) -> list[Mapping[str, str]]:
        """The parameters that single operations have."""
        return [self._values(one.params, agent) for one in self.attributes.operations(primitive) if one.params]

    def asked(self) -> frozenset[str]:
        """The node attributes that rules have tested so far."""
        judged = self.attributes.judged
        tested = attributes_in((*judged, *self.attributes.rules.values()) if judged else ())
        return frozenset("site-name" if name == "#site-name" else name for name in tested)

    def _values(self, sets: tuple[AttributeSet, ...], agent: Agent) -> dict[str, str]:
        return self.attributes.resolve(sets, Facts(self._view.now_ms, self._of_node, agent=agent)) if sets else {}


def _primitives(cib: Cib) -> Iterator[tuple[Primitive, Agent]]:
    """That of a bundle is left out: its agent is in the container."""
    for one in cib.resources:
        is_on_host = not isinstance(cib.parent_of(one.id), Bundle)
        if isinstance(one, Primitive) and is_on_host and (agent := effective_agent(cib, one)) is not None:
            yield one, agent


def _leads_elsewhere(one: AttributeSet) -> bool:
    return bool(one.rules or one.id_ref) or any(pair.id_ref for pair in one.pairs)
