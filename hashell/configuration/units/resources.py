"""What a configuration says about units: which are resources, where they run, and what watches them. Pure."""

from __future__ import annotations

from collections.abc import Iterator
from functools import cached_property
from typing import Final

from hashelld.agents.ocf import URL
from hashelld.cib.attribute_sets import nested_rules
from hashelld.cib.document import Cib
from hashelld.cib.relations import Relation, With, is_required, resources_in, with_needed
from hashelld.cib.resources import clone_of, copies_of, effective_agent, parameters_of, provided_path
from hashelld.model.agents.units import may_be_unit, unit_name
from hashelld.model.constraint import Location
from hashelld.model.option import parse_boolean
from hashelld.model.resource import Agent, Primitive, value_of
from hashelld.model.rule import AttributeTest
from hashelld.policy.attributes import Attributes


_CHECKS: Final = {Agent("ocf", "hashell", "Check"): "command", Agent("ocf", "hashell", "Track"): "process"}
"""Agents that set a node attribute, and the parameter with which they can watch a server."""


class UnitResources:
    """The resources of one configuration."""

    def __init__(self, cib: Cib) -> None:
        self._cib = cib
        primitives = (one for one in cib.resources if isinstance(one, Primitive))
        self._primitives = [(one, agent) for one in primitives if (agent := effective_agent(cib, one))]
        self.agents: dict[str, Agent] = {one.id: agent for one, agent in self._primitives if may_be_unit(agent)}
        """The resources that are units."""
        self.owners: dict[str, str] = {}
        """The resource for each unit and mount point. An init script counts as the unit of its name."""
        for one, agent in self._primitives:
            if may_be_unit(agent) or agent.standard == "lsb":
                self.owners[unit_name(agent.type)] = one.id
            elif path := provided_path(agent.type, parameters_of(cib, one)):
                self.owners[path] = one.id

    def unit_of(self, resource: str) -> str:
        """The name of its unit, which may be an alias."""
        return unit_name(self.agents[resource].type)

    def is_everywhere(self, resource: str) -> bool:
        """Is it in a clone with an instance for each node?"""
        if clone_of(self._cib, resource) is None:
            return False
        count, _ = self._cib.derived(copies_of)[resource]
        return count >= len(self._cib.nodes)

    def are_together(self, first: str, second: str) -> bool:
        """Does a group or a mandatory colocation keep one of them on the node of the other?"""
        return second in self._with_hosts([first]) or first in self._with_hosts([second])

    def is_accepted(self, resource: str) -> bool:
        """Has the user switched its validation off?"""
        primitive = self._cib.find(resource)
        assert isinstance(primitive, Primitive)
        written = (one for one in self._attributes.operations(primitive) if one.name == "validate-all")
        values = (one.option("enabled") or value_of(one.meta, "enabled") or "" for one in written)
        return any(parse_boolean(value) is False for value in values)

    @cached_property
    def watched(self) -> frozenset[str]:
        """The resources that a URL follows, or that a rule places by the result of a check."""
        attributes = {
            parameters_of(self._cib, one).get("attribute") or f"check-{one.id}"
            for one, agent in self._primitives
            if agent in _CHECKS and parameters_of(self._cib, one).get(_CHECKS[agent])
        }
        names: list[str] = [one.id for one, agent in self._primitives if agent == URL]
        for location in (one for one in self._cib.constraints if isinstance(one, Location)):
            if not attributes.isdisjoint(_attributes_in(location)):
                names += resources_in(self._cib, location)
        return frozenset(self._with_hosts(names))

    @cached_property
    def _attributes(self) -> Attributes:
        return Attributes(self._cib)

    def _with_hosts(self, names: list[str]) -> tuple[str, ...]:
        return with_needed(self._cib, names, _is_on_same_node)


def _is_on_same_node(relation: Relation) -> bool:
    return isinstance(relation, With) and is_required(relation)


def _attributes_in(location: Location) -> Iterator[str | None]:
    for rule in nested_rules(location.rules):
        yield rule.score_attribute
        yield from (one.attribute for one in rule.conditions if isinstance(one, AttributeTest))
