"""Resources that no node can run, because what they must run with is on different nodes.

As in Pacemaker, a resource follows what it must run with: that does not move for its sake. So if two such resources
prefer different nodes, a third one that must run with both stays stopped, and so does what starts only after it.
"""

from __future__ import annotations

from collections.abc import Iterator

from hashelld.cib.document import Cib
from hashelld.model.constraint import Colocation
from hashelld.model.ids import NodeId
from hashelld.model.resource import Primitive
from tests.sim.checks.whereabouts import Whereabouts
from tests.sim.sets import colocations_of, orders_of


def is_torn(where: Whereabouts, cib: Cib, resource: str) -> bool:
    """Is everything there that a primitive must run with, but never on one node? Or does it wait for such a one?"""
    names = set(_names(cib, resource))
    for order in orders_of(cib):
        is_needed = order.then in names and order.kind in {None, "Mandatory"}
        if is_needed and order.first is not None and _is_missing(where, cib, order.first):
            return True
    places = []
    for found in colocations_of(cib):
        if found.resource in names and _is_mandatory(found):
            assert found.with_resource is not None
            places.append(_places(where, cib, found.with_resource, is_promoted=found.with_role == "Promoted"))
            if not places[-1]:
                return _is_missing(where, cib, found.with_resource)
    return bool(places) and not set.intersection(*places)


def _is_missing(where: Whereabouts, cib: Cib, name: str) -> bool:
    """Is a part of it active nowhere, for the same reason?"""
    return any(
        not any(where.is_active(node, part) for node in where.nodes()) and is_torn(where, cib, part)
        for part in _parts(cib, name)
    )


def _is_mandatory(found: Colocation) -> bool:
    return found.role is None and (found.score or "inf").lower() in {"inf", "infinity"}


def _places(where: Whereabouts, cib: Cib, name: str, *, is_promoted: bool) -> set[NodeId]:
    """The nodes on which all of a resource is active, or promoted."""
    parts, is_right = _parts(cib, name), where.is_promoted if is_promoted else where.is_active
    return {node for node in where.nodes() if where.has_power(node) and all(is_right(node, part) for part in parts)}


def _parts(cib: Cib, name: str) -> list[str]:
    """The primitives of a resource."""
    return [found.id for found in cib.resources if isinstance(found, Primitive) and name in _names(cib, found.id)]


def _names(cib: Cib, resource: str) -> Iterator[str]:
    """Its own name, and those of its group and clone."""
    yield resource
    parent = cib.parent_of(resource)
    if parent is not None:
        yield from _names(cib, parent.id)
