"""`crm_resource --get-parameter`: the value that holds for a resource, wherever it is configured.

Agents ask for this in every operation. So the histories are read only if a rule makes the value depend on the node.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from hashelld.agents.shims.requests import NOT_FOUND, FixedAnswer, Place, Slot
from hashelld.cib.document import RSC_DEFAULTS, Cib
from hashelld.cib.resources import effective_agent, parents_of, template_of
from hashelld.model.ids import without_number
from hashelld.model.resource import AttributeSet, Bundle, Clone, Group, Primitive
from hashelld.policy.attributes import META_SUFFIX, PARAMS_SUFFIX, UTILIZATION_SUFFIX, Attributes
from hashelld.policy.rules import Facts
from hashelld.policy.state.situation import Situation


_Resource = Primitive | Group | Clone | Bundle
_SETS: Final = {
    Place.PARAMS: ("params", PARAMS_SUFFIX),
    Place.META: ("meta", META_SUFFIX),
    Place.UTILIZATION: ("utilization", UTILIZATION_SUFFIX),
}
"""For each place, the field of a resource and the kind of its sets."""
PLACES: Final = frozenset(_SETS)
_OF_INSTANCES: Final = {"resource-stickiness": "1", "globally-unique": "false"}
"""What holds for the instances of a clone if nothing is configured."""


def configured_resource(cib: Cib, name: str) -> _Resource | None:
    """A configured resource by its id, or by the id of one of its instances."""
    found = cib.find(name) or cib.find(without_number(name))
    return found if isinstance(found, _Resource) else None


def not_found(name: str) -> FixedAnswer:
    """The answer for a resource that does not exist."""
    return FixedAnswer(NOT_FOUND, err=f"crm_resource: Resource '{name}' not found\n")


def value_answer(cib: Cib, now_ms: int, slot: Slot, observed: Callable[[], Situation]) -> FixedAnswer:
    """Print a parameter, meta attribute or utilization of the resource `slot.owner`."""
    resource = configured_resource(cib, slot.owner)
    if resource is None:
        return not_found(slot.owner)
    attributes = Attributes(cib, now_ms)
    field, kind = _SETS[slot.place]
    around = () if slot.place is Place.UTILIZATION else parents_of(cib, resource.id)
    layers = [_own_sets(cib, one, field) for one in (resource, *around)]
    is_conditional = any(attributes.is_conditional(sets, kind=kind) for sets in layers)
    node = _node_attributes(observed(), slot.owner) if is_conditional and slot.place is not Place.UTILIZATION else None
    facts = Facts(now_ms, node, agent=effective_agent(cib, resource))
    found = [attributes.resolve(sets, facts, kind=kind) for sets in layers]
    if slot.place is Place.META:
        found += [attributes.cluster(RSC_DEFAULTS, facts), _implied(resource, around)]
    value = next((values[slot.name] for values in found if slot.name in values), None)
    if value is None:
        return FixedAnswer(NOT_FOUND, err=f"crm_resource: Attribute '{slot.name}' not found for '{slot.owner}'\n")
    return FixedAnswer(out=f"{value}\n")


def _own_sets(cib: Cib, resource: _Resource, field: str) -> tuple[AttributeSet, ...]:
    """The sets of a resource, behind those of its template."""
    template = template_of(cib, resource) if isinstance(resource, Primitive) else None
    return (*getattr(template, field, ()), *getattr(resource, field, ()))


def _implied(resource: _Resource, around: tuple[_Resource, ...]) -> dict[str, str]:
    """The meta attributes that follow from being a clone, or a part of one."""
    is_master = any(isinstance(one, Clone) and one.is_master for one in (resource, *around))
    is_instance = any(isinstance(one, Clone) for one in around)
    return (_OF_INSTANCES if is_instance else {}) | ({"promotable": "true"} if is_master else {})


def _node_attributes(situation: Situation, name: str) -> dict[str, str] | None:
    """The attributes of the one node on which a resource is active. Of a clone's instances, the first one counts."""
    item = situation.by_id.get(name) or next((one for one in situation.items if one.base_id == name), None)
    active = [] if item is None else item.active_nodes()
    return situation.nodes[active[0]].attributes if len(active) == 1 else None
