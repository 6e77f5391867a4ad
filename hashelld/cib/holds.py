"""How the configuration stores which node is the primary of a clone, and which nodes are held (`hold-lost-primary`).

A mark is a permanent node attribute, named after the clone's first primitive, so it outlasts the deletion of the clone.
Each hold also has a location constraint that is derived from its mark; plans obey that.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final, TypeAlias, TypeGuard

from hashelld.cib.document import Cib, Object
from hashelld.cib.moves import placed_as
from hashelld.cib.resources import clone_of, inherited_meta, members_of, promoted_max_of
from hashelld.cib.values import values_of, with_values
from hashelld.model.constraint import Location
from hashelld.model.ids import ConstraintId, NodeId, ResourceId
from hashelld.model.node import Node
from hashelld.model.option import parse_boolean
from hashelld.model.resource import Clone, Primitive, Resource, pairs_of
from hashelld.model.score import PROMOTION_SCORE


OPTION: Final = "hold-lost-primary"
MARK: Final = "hashell-primary-"
CONSTRAINT: Final = "hashell-held-"
CURRENT: Final = "current"
"""The instance may have been promoted, and was not cleanly demoted since."""
LOST: Final = "lost"
"""Another instance may have been promoted since then: the node is held."""

Marks: TypeAlias = Mapping[tuple[str, NodeId], str]
"""`CURRENT` or `LOST`, by primitive and node."""


def holding(cib: Cib) -> Mapping[str, ResourceId]:
    """The clones that hold a lost primary, by their first primitives."""
    return cib.derived(_holding)


def lacks_hold(cib: Cib, resource: Resource) -> bool:
    """Is it in a clone that could hold a lost primary, and whose configuration does not mention the option?"""
    clone, meta = clone_of(cib, resource.id), inherited_meta(cib, resource)
    is_unique = parse_boolean(meta.get("globally-unique", ""))
    return clone is not None and promoted_max_of(cib, clone.id) == 1 and not is_unique and OPTION not in meta


def marks_of(cib: Cib) -> Marks:
    """All marks, also those of deleted resources."""
    return cib.derived(_marks)


def held_nodes(cib: Cib, clone: str) -> tuple[NodeId, ...]:
    """The nodes on which no plan probes or starts a clone until a person releases them."""
    return _marked(cib, clone, LOST)


def last_primaries(cib: Cib, clone: str) -> tuple[NodeId, ...]:
    """The node that is the primary, or was when it failed; none after a clean demotion."""
    return _marked(cib, clone, CURRENT)


def primitives_with(cib: Cib, resource: str) -> tuple[str, ...]:
    """All primitives of the clone that a resource is, or is in. The first one names the marks."""
    whole = placed_as(cib, resource)
    return tuple(name for name in members_of(cib, whole) if isinstance(cib.find(name), Primitive)) or (resource,)


def is_hold(item: Object | None) -> TypeGuard[Location]:
    """Is this the constraint of a hold?"""
    return isinstance(item, Location) and item.id.startswith(CONSTRAINT)


def with_marks(cib: Cib, marks: Marks) -> Cib:
    """The configuration with exactly these marks and their constraints; the same object if it has them."""
    held = (key for key, value in marks.items() if value == LOST and isinstance(cib.find(key[0]), Resource))
    wanted = {one.id: one for one in (_constraint(cib, name, node) for name, node in held if cib.node(node))}
    if marks == marks_of(cib) and wanted == cib.derived(_constraints):
        return cib
    objects = [
        _with_own(one, marks) if isinstance(one, Node) else wanted.pop(one.id, None) if is_hold(one) else one
        for one in cib.objects
    ]
    return Cib((*filter(None, objects), *wanted.values()))


def with_holds_of(present: Cib, wanted: Cib) -> Cib:
    """A configuration that is to replace the present one: it neither drops a mark nor brings an old one back."""
    lost_last = sorted(marks_of(present).items(), key=lambda pair: pair[1] == LOST)
    marks = {(_renamed(present, wanted, name, node), node): value for (name, node), value in lost_last}
    # Of a node that was removed, nothing newer is known.
    marks |= {key: LOST for key, value in marks_of(wanted).items() if value == LOST and not present.node(key[1])}
    return with_marks(wanted, marks)


def without_scores(cib: Cib, clone: str, node: NodeId) -> Cib:
    """The configuration without the permanent promotion scores of a clone on a node."""
    scores = {("attributes", PROMOTION_SCORE + name): None for name in primitives_with(cib, clone)}
    return Cib(tuple(with_values(o, scores) if isinstance(o, Node) and o.id == node else o for o in cib.objects))


def why_kept(before: Cib, after: Cib, kept: Cib) -> str:
    """Why a commit is refused that would lead to `after`, but to `kept` with the holds; empty if it is not."""
    for one in before.derived(_constraints).values():
        if after.find(one.id) is None and kept.find(one.id) == one:
            return (
                f"{one.id} keeps the lost primary of {one.resource} stopped on {one.node}, so it cannot be deleted;"
                f" to end the hold: resource release {one.resource} {one.node}"
            )
    if kept == before != after:
        return f"only the cluster writes {MARK}* and {CONSTRAINT}*; to end a hold: resource release CLONE NODE"
    return ""


def _holding(cib: Cib) -> dict[str, ResourceId]:
    found: dict[str, ResourceId] = {}
    for clone in cib.resources:
        if isinstance(clone, Clone) and promoted_max_of(cib, clone.id) == 1:
            child = cib.find(clone.child)
            meta = inherited_meta(cib, child) if isinstance(child, Resource) else {}
            if parse_boolean(meta.get(OPTION, "")) and not parse_boolean(meta.get("globally-unique", "")):
                found[primitives_with(cib, clone.id)[0]] = clone.id
    return found


def _marks(cib: Cib) -> Marks:
    pairs = ((node.id, pair) for node in cib.nodes for pair in pairs_of(node.attributes))
    return {(one.name.removeprefix(MARK), node): one.value or "" for node, one in pairs if one.name.startswith(MARK)}


def _marked(cib: Cib, clone: str, wanted: str) -> tuple[NodeId, ...]:
    marks = marks_of(cib).items()
    return tuple(node for (name, node), value in marks if value == wanted and name in primitives_with(cib, clone))


def _constraints(cib: Cib) -> dict[ConstraintId, Location]:
    return {one.id: one for one in cib.constraints if is_hold(one)}


def _constraint(cib: Cib, name: str, node: NodeId) -> Location:
    return Location(
        id=ConstraintId(f"{CONSTRAINT}{name}-on-{node}"),
        resource=placed_as(cib, name),
        node=node,
        score="-inf",
        options=(("resource-discovery", "never"),),
    )


def _with_own(node: Node, marks: Marks) -> Object:
    old = dict.fromkeys(name for name in values_of(node) if name[1].startswith(MARK))
    new = {("attributes", MARK + name): value for (name, at), value in marks.items() if at == node.id}
    return with_values(node, {**old, **new})


def _renamed(present: Cib, wanted: Cib, name: str, node: NodeId) -> str:
    """The name of a mark after a change. If both primitive and clone are renamed, only the constraint has followed."""
    constraint = wanted.find(_constraint(present, name, node).id)
    names = (name, placed_as(present, name), constraint.resource if is_hold(constraint) else None)
    return next((primitives_with(wanted, n)[0] for n in names if n and isinstance(wanted.find(n), Resource)), name)
