"""What is left to people, and which nodes may therefore end their daemons while resources run there."""

from __future__ import annotations

from typing import Final

from hashelld.cib.document import RSC_DEFAULTS, Cib
from hashelld.cib.properties import properties
from hashelld.cib.resources import parents_of
from hashelld.model.ids import NodeId
from hashelld.model.option import parse_boolean
from hashelld.model.resource import Clone, Group, Primitive, value_of


_LEFT_ALONE: Final = (("is-managed", False), ("maintenance", True))


def is_in_maintenance(cib: Cib, node: NodeId) -> bool:
    """Does the configuration put this node itself into maintenance? `maintenance-mode` is not looked at."""
    configured = cib.node(node)
    return configured is not None and bool(parse_boolean(value_of(configured.attributes, "maintenance") or ""))


def is_left_alone(cib: Cib, name: str) -> bool:
    """Is a resource not managed, by its own options or those around it?"""
    metas = [one.meta for one in (cib.find(name), *parents_of(cib, name)) if isinstance(one, Primitive | Group | Clone)]
    return any(parse_boolean(value_of(meta, key) or "") is value for meta in metas for key, value in _LEFT_ALONE)


def may_be_unmanaged(cib: Cib, name: str) -> bool:
    """Is that so, or so by default, or is the cluster or any of its nodes in maintenance?"""
    settings = properties(cib)
    if settings.is_in_maintenance or not settings.is_managed_by_default or is_left_alone(cib, name):
        return True
    if any(parse_boolean(cib.property_value(key, RSC_DEFAULTS) or "") is value for key, value in _LEFT_ALONE):
        return True
    return any(is_in_maintenance(cib, node.id) for node in cib.nodes)


def may_leave_running(cib: Cib, node: NodeId, *, has_watchdog: bool) -> bool:
    """May the daemon of a node end, and leave its resources running?

    Not in the node's own maintenance if the cluster counts on watchdogs: a daemon that ends disarms its watchdog, and a
    DC that does not know of that would take the node for reset.
    """
    return properties(cib).is_in_maintenance or (is_in_maintenance(cib, node) and not has_watchdog)


def why_kept(cib: Cib, node: NodeId, running: str) -> str:
    """Why a node that may not leave these resources running cannot leave, and what helps."""
    if is_in_maintenance(cib, node):
        return (
            f"{running} runs there, and other nodes rely on its watchdog; "
            f"run node ready {node}, or keep everything running with maintenance on"
        )
    return f"{running} runs there and is not managed; stop it, or keep it running with node maintenance {node}"
