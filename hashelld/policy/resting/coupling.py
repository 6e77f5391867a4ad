"""The ways in which resources depend on each other without a container or a constraint that links them.

While one of them is in use, no resource is left out of a plan. Whoever adds such a way to the policy engine has to add
it here, too. The load of the nodes is not among them, because `Turn` records it.

Everything is also planned while a node is fenced or leaves, and after a change of a node, its attributes, a fail count,
a property, a default, a tag or a template.
"""

from __future__ import annotations

from hashelld.model.agents.device import FENCING_DEVICE
from hashelld.model.resource import Bundle
from hashelld.policy.placing.tickets import cannot_wait
from hashelld.policy.state.build_items import ITEMS_MAX
from hashelld.policy.state.items import Item
from hashelld.policy.state.node import Node
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Needs


def is_coupled(situation: Situation) -> bool:
    """May resources that no constraint links depend on each other, or on the time?"""
    return (
        situation.settings.placement != "default"
        or situation.attributes.has_dates_or_references
        or len(situation.items) + sum(one.size for one in situation.resting.values()) > ITEMS_MAX
        or any(map(_is_shared, situation.nodes))
        or any(map(_needs_others, situation.items))
        or any(node.id in situation.view.unmanaged.nodes and not node.is_maintenance for node in situation.nodes)
        or cannot_wait(situation)
    )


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
        or FENCING_DEVICE in item.meta  # Also if it names no device yet: a commit may add that one.
        or "container" in item.meta
        or "remote-node" in item.meta
        or (item.is_removed and _has_run(item))
    )


def _has_run(deleted: Item) -> bool:
    """Then any other resource may be its service under a new id."""
    results = (one for results in deleted.results.values() for one in results)
    return bool(deleted.active) or any(one.operation == "stop" for one in results)
