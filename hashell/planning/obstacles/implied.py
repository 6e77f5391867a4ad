"""The goals that a change of the configuration implies: a new resource is to run, a deleted one to stop. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from msgspec.structs import replace

from hashell.session.goals import Goal, Want
from hashelld.cib.document import Cib, Object
from hashelld.cib.edit import Delete, Edit, Put
from hashelld.cib.moves import is_for_promoted, is_move, node_of
from hashelld.cib.relations import With, relations_in, resources_in
from hashelld.cib.resources import is_promotable, members_of, outermost_of
from hashelld.forecast.course import essence_of
from hashelld.model.constraint import Colocation, Location
from hashelld.model.node import Node
from hashelld.model.option import parse_boolean
from hashelld.model.resource import AttributeSet, Bundle, Clone, Group, Primitive, pairs_of, value_of
from hashelld.model.score import INFINITY, parse_score
from hashelld.policy.state.stages import STAGES, Stage


_Runnable = Primitive | Group | Clone | Bundle
_WITH_ROLES: Final = {Stage.PROMOTED: Want.PROMOTED, Stage.UNPROMOTED: Want.DEMOTED}


def implied_goals(before: Cib, edits: Sequence[Edit]) -> tuple[Goal, ...]:
    """The goals of edits to a configuration."""
    put = [edit.object for edit in edits if isinstance(edit, Put)]
    deleted = [edit.id for edit in edits if isinstance(edit, Delete)]
    replaced = {*deleted, *(one.id for one in put)}
    after = Cib((*(one for one in before.objects if one.id not in replaced), *put))
    locations = [one for one in after.constraints if isinstance(one, Location)]
    goals = [goal for one in put for goal in _of_object(before, after, one, locations)]
    goals += (goal for name in deleted for goal in _of_deleted(before, name))
    renamed = _renamed(before, put, deleted) if put and deleted else set()
    return tuple(replace(goal, is_implied=True, before=before) for goal in goals if goal.resource not in renamed)


def goals_of_meta(cib: Cib, resource: str, name: str, value: str | None) -> tuple[Goal, ...]:
    """What the user wants who sets a meta attribute, or (None) deletes it."""
    if name == "target-role":
        stage = STAGES.get((value or "").lower(), Stage.STARTED)
        otherwise = Want.STOPPED if stage is Stage.STOPPED else Want.RUNNING
        want = _WITH_ROLES.get(stage, otherwise) if is_promotable(cib, resource) else otherwise
        return (Goal(want, resource, is_implied=value is None),)
    if name in ("is-managed", "maintenance"):
        is_left_alone = parse_boolean(value or "") is (name == "maintenance")
        return (Goal(Want.UNMANAGED if is_left_alone else Want.MANAGED, resource),)
    return ()


def _renamed(before: Cib, put: Sequence[Object], deleted: Sequence[str]) -> set[str]:
    """Both ids of each service that only gets another one. That is done in maintenance so that it keeps running."""
    old = [(one.id, essence_of(one)) for one in map(before.find, deleted) if isinstance(one, Primitive)]
    new = [(one.id, essence_of(one)) for one in put if isinstance(one, Primitive) and before.find(one.id) is None]
    return {name for was, one in old for now, other in new if one == other for name in (was, now)}


def _of_object(before: Cib, after: Cib, new: Object, locations: Sequence[Location]) -> Iterator[Goal]:
    if isinstance(new, Node):
        yield from _of_node(before.node(new.id) or Node(id=new.id), new)
    elif isinstance(new, _Runnable):
        yield from _of_resource(before, new)
    elif isinstance(new, Location):
        yield from _of_location(before, new, locations)
    elif isinstance(new, Colocation):
        yield from _of_colocation(after, new)


def _of_node(old: Node, new: Node) -> Iterator[Goal]:
    for name, begun, ended in (
        ("standby", Want.NODE_EMPTY, Want.NODE_USABLE),
        ("maintenance", None, Want.NODE_MANAGED),
    ):
        was_on, is_on = (bool(parse_boolean(value_of(one.attributes, name) or "")) for one in (old, new))
        if was_on != is_on and (want := begun if is_on else ended):
            yield Goal(want, node=new.id)


def _of_resource(before: Cib, new: _Runnable) -> Iterator[Goal]:
    old = before.find(new.id)
    if not isinstance(old, _Runnable):
        if isinstance(new, Primitive | Bundle):
            yield Goal(Want.RUNNING, new.id)
        return
    was, now = _values(old.meta), _values(new.meta)
    for name in was | now:
        if was.get(name) != now.get(name):
            yield from goals_of_meta(before, new.id, name, now.get(name))
    if _values(old.params) != _values(new.params):
        yield Goal(Want.NEW_PARAMETERS, new.id)


def _values(sets: tuple[AttributeSet, ...]) -> dict[str, str | None]:
    return {pair.name: pair.value for pair in pairs_of(sets)}


def _of_location(before: Cib, new: Location, locations: Sequence[Location]) -> Iterator[Goal]:
    """A preference is a goal only if it is the resource's highest: a lower one says where it fails over to."""
    node, score, is_of_role = node_of(new) if is_move(new.id) else new.node, _score(new), is_for_promoted(new)
    if node is None:
        return
    for name in _located(before, new):
        if score <= -INFINITY:
            yield Goal(Want.OFF_NODE, name, node, is_of_role=is_of_role)
        elif score > 0:
            top = outermost_of(before, name)
            family = {top, *members_of(before, top)}
            rivals = (one for one in locations if one.resource in family and one.node != node and not is_move(one.id))
            if is_move(new.id) or all(_score(one) < score for one in rivals):
                yield Goal(Want.ON_NODE, name, node, is_of_role=is_of_role)


def _score(location: Location) -> int:
    return parse_score(location.score or next((rule.score for rule in location.rules), "") or "") or 0


def _located(cib: Cib, location: Location) -> Iterator[str]:
    """The resources of a configuration that a location names, also by a set, tag or template."""
    return (name for name in resources_in(cib, location) if isinstance(cib.find(name), _Runnable))


def _of_colocation(after: Cib, new: Colocation) -> Iterator[Goal]:
    if "node-attribute" in dict(new.options):
        return
    for one in relations_in(after, new):
        if isinstance(one, With) and abs(one.score) >= INFINITY and not (one.role or one.needed_role):
            want = Want.TOGETHER if one.score > 0 else Want.APART
            yield from (Goal(want, name, others=one.needed) for name in one.resources)


def _of_deleted(before: Cib, name: str) -> Iterator[Goal]:
    old = before.find(name)
    if isinstance(old, Primitive):
        yield Goal(Want.STOPPED, name)
    elif isinstance(old, Location) and _score(old) <= -INFINITY:
        yield from (Goal(Want.RUNNING, one) for one in _located(before, old))
