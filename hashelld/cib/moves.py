"""The location constraints of move and ban: how they are named, made and found.

They have the names that Pacemaker's `crm_resource` gives them, after the resource that the user has named. A location
of any part of a clone or bundle places the whole of it, so all these parts share their constraints.
"""

from __future__ import annotations

from typing import Final, TypeGuard

from msgspec.structs import replace

from hashelld.cib.document import Cib
from hashelld.cib.edit import Delete, Edit, Put
from hashelld.cib.resources import members_of, parents_of
from hashelld.model.constraint import Location
from hashelld.model.ids import ConstraintId, NodeId, ResourceId
from hashelld.model.resource import Group
from hashelld.model.rule import AttributeTest, DateTest, Rule
from hashelld.model.score import INFINITY, format_score


PREFER: Final = "cli-prefer-"
BAN: Final = "cli-ban-"
FAILBACK: Final = "failback-"
REBUILD: Final = "rebuild-"
"""It follows one of these in the names of the constraints of a failback."""


def preference(resource: ResourceId, node: NodeId, role: str | None = None) -> Location:
    """The constraint that moves a resource, or its instance with this role, to a node."""
    return Location(id=preference_id(resource), resource=resource, node=node, score=format_score(INFINITY), role=role)


def preference_id(resource: str) -> ConstraintId:
    """The name of the constraint that moves a resource."""
    return ConstraintId(f"{PREFER}{resource}")


def ban(resource: ResourceId, node: NodeId, role: str | None = None) -> Location:
    """The constraint that keeps a resource, or this role of it, away from a node."""
    name = ConstraintId(f"{BAN}{resource}-on-{node}")
    return Location(id=name, resource=resource, node=node, score=format_score(-INFINITY), role=role)


def rebuild_ban(clone: ResourceId, node: NodeId) -> Location:
    """The constraint that keeps a database from being probed or started on a node whose data is to be replaced."""
    name = ConstraintId(f"{REBUILD}{clone}-on-{node}")
    return replace(ban(clone, node), id=name, options=(("resource-discovery", "never"),))


def is_rebuild_ban(item: object) -> TypeGuard[Location]:
    """Is this such a constraint?"""
    if not (isinstance(item, Location) and item.id.startswith("rebuild-") and item.resource and item.node):
        return False
    return item.id == rebuild_ban(item.resource, item.node).id


def until(location: Location, end: str | None) -> Location:
    """A constraint for one node that ends at a given time, if one is given."""
    if end is None:
        return location
    tests = (
        AttributeTest(attribute="#uname", operation="eq", value=location.node),
        DateTest(operation="lt", end=end),
    )
    return replace(location, node=None, score=None, rules=(Rule(conditions=tests, score=location.score),))


def move_edits(cib: Cib, *made: Location) -> tuple[Edit, ...]:
    """The edits that add new constraints, and delete the earlier ones that would contradict them.

    These are all for the same node, and for a preference also that of an earlier move to another node.
    """
    names = {one.id for one in made}
    stale = (
        old.id
        for new in made
        for old in moves_of(cib, new.resource)
        if node_of(old) == node_of(new) or (not is_ban(new) and old.id == preference_id(old.resource or ""))
    )
    return (*(Delete(name) for name in dict.fromkeys(stale) if name not in names), *map(Put, made))


def moves_of(cib: Cib, resource: str | None = None, node: str | None = None) -> tuple[Location, ...]:
    """The constraints of move and ban; only those of a resource, and only those for a node, if these are given."""
    whole = None if resource is None else placed_as(cib, resource)
    is_group = whole is not None and isinstance(cib.find(whole), Group)
    names = None if whole is None else (whole, *(() if is_group else members_of(cib, whole)))
    return tuple(
        one
        for one in cib.constraints
        if isinstance(one, Location)
        and is_move(one.id)
        and (names is None or one.resource in names)
        and node in (None, node_of(one))
    )


def placed_as(cib: Cib, resource: str) -> ResourceId:
    """What a location of this resource places: the clone or bundle around it, or else the resource itself."""
    return next((one.id for one in parents_of(cib, resource) if not isinstance(one, Group)), ResourceId(resource))


def is_move(name: str) -> bool:
    """Is this the name of a constraint of move or ban?"""
    return name.startswith((PREFER, BAN))


def is_ban(location: Location) -> bool:
    """Was this constraint made by a ban?"""
    return location.id.startswith(BAN)


def is_for_promoted(location: Location) -> bool:
    """Does it concern only the promoted role?"""
    roles = (location.role, *(rule.role for rule in location.rules))
    return any((role or "").lower() in ("promoted", "master") for role in roles)


def node_of(location: Location) -> NodeId | None:
    """The node in a constraint of move or ban; in one with a time limit, the node is in its rule."""
    for rule in location.rules:
        for test in rule.conditions:
            if isinstance(test, AttributeTest) and test.attribute == "#uname" and test.value is not None:
                return NodeId(test.value)
    return location.node
