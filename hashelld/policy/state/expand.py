"""Expands the configuration to nodes and items, before any history is read."""

from __future__ import annotations

from collections.abc import Mapping

from hashelld.cib.view import ClusterView
from hashelld.model.resource import Bundle, Clone, Group, Primitive, Tag
from hashelld.policy.attributes import Attributes
from hashelld.policy.settings import read_settings
from hashelld.policy.state.build_items import Builder
from hashelld.policy.state.bundles import add_bundle
from hashelld.policy.state.connections import add_guests, link_connections, link_containers
from hashelld.policy.state.nodes import add_nodes
from hashelld.policy.state.resting import Resting
from hashelld.policy.state.situation import Ledger, Premises, Situation


def expand(view: ClusterView, ledger: Ledger | None = None, resting: Mapping[str, Resting] | None = None) -> Situation:
    """The nodes and items of a view, without `resting`. Later phases report all scores to the ledger."""
    attributes = Attributes(view.cib, view.now_ms, is_own=view.is_of_hashelld)
    situation = Situation(view, attributes, read_settings(attributes, has_watchdog=view.has_watchdog), ledger)
    situation.resting = resting or {}
    add_nodes(situation)
    _read_names(situation)
    builder = Builder(situation)
    inside = _inside(situation)
    for resource in builder.resources.values():
        if resource.id in inside or resource.id in situation.resting:
            continue
        if isinstance(resource, Bundle):
            if view.is_of_pacemaker:
                add_bundle(builder, resource)
            elif view.is_of_hashelld:
                builder.add_blocked_bundle(resource)
        else:
            builder.add_top(resource)
    if view.is_of_pacemaker:
        add_guests(builder)
        link_connections(situation)
    link_containers(situation)
    situation.top.sort(key=lambda item: -item.priority)
    situation.wake_at(attributes.wake_ms)
    situation.configured = len(situation.items)
    situation.premises = Premises(situation.has_device, builder.has_unfencing, len(builder.counted))
    return situation


def _inside(situation: Situation) -> set[str]:
    """The ids of resources inside groups, clones and bundles."""
    found: set[str] = set()
    for resource in situation.cib.resources:
        if isinstance(resource, Group):
            found.update(resource.members)
        elif isinstance(resource, Clone | Bundle) and resource.child is not None:
            found.add(resource.child)
    return found


def _read_names(situation: Situation) -> None:
    """Read tags and templates, which stand for several resources in constraints."""
    users: dict[str, list[str]] = {}
    for found in situation.cib.objects:
        if isinstance(found, Tag):
            situation.tags[found.id] = found.members
        elif isinstance(found, Primitive) and found.template:
            users.setdefault(found.template, []).append(found.id)
    situation.templates = {template: tuple(primitives) for template, primitives in users.items()}
