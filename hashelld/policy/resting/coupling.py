"""The ways in which resources depend on each other without a container or a constraint that links them.

While one of them is in use, no resource is left out of a plan. Whoever adds such a way to the policy engine has to add
it here, too. The load of the nodes is not among them, because `Turn` records it.

Everything is also planned while a node is fenced or leaves, and after a change of a node, its attributes, a fail count,
a property, a default, a tag or a template.
"""

from __future__ import annotations

from typing import Final

from hashelld.cib.document import Cib
from hashelld.cib.references import sections_of
from hashelld.model.agents.device import FENCING_DEVICE
from hashelld.model.constraint import Location
from hashelld.model.resource import Bundle
from hashelld.policy.attributes import has_date
from hashelld.policy.placing.tickets import cannot_wait
from hashelld.policy.state.build_items import ITEMS_MAX
from hashelld.policy.state.items import Item
from hashelld.policy.state.links import is_local
from hashelld.policy.state.node import Node
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Needs


_COUPLING_META: Final = frozenset({FENCING_DEVICE, "container", "remote-node"})
"""They name another resource or a node. They count also if that does not exist yet: a commit may add it."""


def is_coupled(situation: Situation) -> bool:
    """May resources that no constraint links depend on each other, or on the time?"""
    dated = situation.cib.derived(dated_locations)
    return (
        situation.settings.placement != "default"
        or situation.attributes.has_dates_or_references(apart_from=(rule for one in dated for rule in one.rules))
        or len(situation.items) + sum(one.size for one in situation.resting.values()) > ITEMS_MAX
        or any(map(_is_shared, situation.nodes))
        or any(map(_needs_others, situation.items))
        or any(node.id in situation.view.unmanaged.nodes and not node.is_maintenance for node in situation.nodes)
        or cannot_wait(situation)
    )


def dated_locations(cib: Cib) -> list[Location]:
    """The locations whose dates concern only the resources that they name. Every plan places those resources."""
    locations = (one for one in cib.constraints if isinstance(one, Location) and is_local(one))
    return [one for one in locations if any(map(has_date, one.rules))]


def has_coupling_meta(cib: Cib) -> bool:
    """May a resource be coupled by a meta attribute, whether a situation has that resource or not?"""
    sets = (each for one in cib.objects for section in sections_of(one) for each in section.sets)
    return any(pair.name in _COUPLING_META for each in sets for pair in each.pairs)


def _is_shared(node: Node) -> bool:
    """May the state of the node follow from a resource, or does it say more about resources than their histories?"""
    if node.is_remote or node.is_unclean or node.is_standby_on_fail:
        return True
    return node.view is not None and bool(node.view.outdated or node.view.status.locks or node.view.status.containers)


def _needs_others(item: Item) -> bool:
    """Does it depend on a resource or a node that no constraint names?"""
    return (
        isinstance(item.source, Bundle)
        or item.needs is Needs.UNFENCING
        or item.is_remote_connection
        or not _COUPLING_META.isdisjoint(item.meta)
        or (item.is_removed and _has_run(item))
    )


def _has_run(deleted: Item) -> bool:
    """Then any other resource may be its service under a new id."""
    results = (one for results in deleted.results.values() for one in results)
    return bool(deleted.active) or any(one.operation == "stop" for one in results)
