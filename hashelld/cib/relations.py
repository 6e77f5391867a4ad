"""What starts after what, and what runs with what: groups, orders and colocations as values.

Pairs, sets, tags and templates are read as the policy engine reads them, but no rule is evaluated. A relation joins two
lists, because two tags of 500 resources would make 250,000 pairs.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from enum import Enum
from itertools import pairwise
from typing import Final, TypeVar

import msgspec
from msgspec.structs import replace

from hashelld.cib.document import Cib
from hashelld.cib.references import own_sets
from hashelld.cib.resources import containers_of, members_of
from hashelld.model.constraint import Colocation, Constraint, Order, ResourceSet
from hashelld.model.ids import ResourceId
from hashelld.model.option import parse_boolean
from hashelld.model.resource import Bundle, Clone, Group, Primitive, Tag, Template, value_of
from hashelld.model.score import INFINITY, Score, parse_score


UP: Final = frozenset({"start", "promote"})
DOWN: Final = frozenset({"stop", "demote"})

Names = tuple[ResourceId, ...]


class OrderKind(Enum):
    """How strict an order is."""

    MANDATORY = "mandatory"
    OPTIONAL = "optional"
    SERIALIZE = "serialize"


class After(msgspec.Struct, frozen=True):
    """Each of `resources` begins its action when all of `needed` have completed theirs."""

    source: Order | Group
    resources: Names
    needed: Names
    kind: OrderKind = OrderKind.MANDATORY
    action: str = "start"
    needed_action: str = "start"
    is_one_enough: bool = False
    """With require-all=false, no particular one of `needed` has to run."""


class With(msgspec.Struct, frozen=True):
    """Each of `resources` is placed relative to each of `needed`. The roles are as written; the score may be 0."""

    source: Colocation | Group
    resources: Names
    needed: Names
    score: Score = INFINITY
    role: str | None = None
    needed_role: str | None = None


Relation = After | With
_Relation = TypeVar("_Relation", After, With)


def relations_of(cib: Cib) -> tuple[Relation, ...]:
    """All direct relations, in the order of the configuration."""
    return cib.derived(_relations)


def orders_of(cib: Cib) -> Iterator[After]:
    """The relations that put one action before another. Serialize only keeps actions from running together."""
    return (one for one in relations_of(cib) if isinstance(one, After) and one.kind is not OrderKind.SERIALIZE)


def is_required(relation: Relation) -> bool:
    """Are its resources kept from starting, or from a role, if any of the needed ones does not run?"""
    if isinstance(relation, With):
        return relation.score >= INFINITY
    is_upwards = relation.action in UP and relation.needed_action in UP
    return is_upwards and relation.kind is OrderKind.MANDATORY and not relation.is_one_enough


def has_effect(relation: Relation) -> bool:
    """Is it anything but a colocation with the score 0?"""
    return isinstance(relation, After) or relation.score != 0


def with_needed(cib: Cib, names: Iterable[str], through: Callable[[Relation], bool] = is_required) -> tuple[str, ...]:
    """These resources and all that they need, directly or not, with their members. The nearest come first."""
    return reached(cib, names, ((one.resources, one.needed) for one in relations_of(cib) if through(one)))


def with_dependents(
    cib: Cib, names: Iterable[str], through: Callable[[Relation], bool] = is_required
) -> tuple[str, ...]:
    """These resources and all that need them, directly or not, with their members. The nearest come first."""
    return reached(cib, names, ((one.needed, one.resources) for one in relations_of(cib) if through(one)))


def reached(cib: Cib, names: Iterable[str], links: Iterable[tuple[Names, Names]]) -> tuple[str, ...]:
    """Follow links from their first list to their second. The link of a group or clone counts for its members."""
    targets: dict[Names, list[Names]] = {}
    for origin, target in links:
        targets.setdefault(origin, []).append(target)
    origins: dict[str, list[Names]] = {}
    for origin in targets:
        for member in origin:
            origins.setdefault(member, []).append(origin)
    found: dict[str, None] = {}
    pending = list(names)
    for name in pending:
        if name in found:
            continue
        found[name] = None
        pending += members_of(cib, name)
        for whole in (name, *containers_of(cib, name)):
            for origin in origins.pop(whole, ()):
                pending += (other for target in targets.pop(origin, ()) for other in target)
    return tuple(found)


def resources_behind(cib: Cib, name: str) -> Names:
    """The resources of a tag or template. Any other name stands for itself."""
    return cib.derived(_tags_and_templates).get(name, (ResourceId(name),))


def resources_in(cib: Cib, constraint: Constraint) -> Names:
    """The resources that a constraint names: directly, or by sets, tags and templates. Patterns are not matched."""
    return tuple(dict.fromkeys(name for one in _sets_of(cib, constraint) for name in one.members))


def sets_in(cib: Cib, constraint: Constraint) -> tuple[ResourceSet, ...]:
    """The sets of a constraint. One with `$id-ref` is replaced by the set that it refers to."""
    return tuple(one if one.id_ref is None else cib.derived(sets_by_id).get(one.id_ref, one) for one in constraint.sets)


def sets_by_id(cib: Cib) -> dict[str, ResourceSet]:
    """The sets to which a constraint can refer."""
    return {name: one for owner in cib.constraints for name, one in own_sets(owner)}


def is_ordered(group: Group) -> bool:
    """Do the members start one after the other?"""
    return parse_boolean(value_of(group.meta, "ordered") or "") is not False


def relations_in(cib: Cib, source: Group | Order | Colocation) -> Iterator[Relation]:
    """The relations of one group or constraint."""
    if isinstance(source, Group):
        is_collocated = parse_boolean(value_of(source.meta, "collocated") or "") is not False
        for later, earlier in _neighbours(tuple(dict.fromkeys(source.members))):
            if is_collocated:
                yield With(source, later, earlier)
            if is_ordered(source):
                yield After(source, later, earlier)
    elif isinstance(source, Order):
        for after in _of_order(cib, source):
            yield from _without_self(after) if after.action == after.needed_action else (after,)
    else:
        for together in _of_colocation(cib, source):
            yield from _without_self(together)


def _relations(cib: Cib) -> tuple[Relation, ...]:
    sources = (one for one in cib.objects if isinstance(one, Group | Order | Colocation))
    return tuple(relation for source in sources for relation in relations_in(cib, source))


def _of_colocation(cib: Cib, colocation: Colocation) -> Iterator[With]:
    """Within a set, a member follows the one before it. But a set follows the set after it."""
    if _is_several(cib, colocation.resource) and _is_several(cib, colocation.with_resource):
        return  # It does not say which resources belong together, and has no effect.
    sets = _sets_of(cib, colocation)
    score = parse_score(colocation.score or "") or 0
    for one in sets:
        if one.sequential is not False:
            inner = parse_score(one.score or colocation.score or "") or 0
            for later, earlier in _all_pairs(one.members) if inner < 0 else _neighbours(one.members):
                yield With(colocation, later, earlier, inner, one.role, one.role)
    for left, right in pairwise(sets):
        resources = left.members if left.sequential is False else left.members[:1]
        needed = right.members if right.sequential is False else right.members[-1:]
        yield With(colocation, resources, needed, score, left.role, right.role)


def _of_order(cib: Cib, order: Order) -> Iterator[After]:
    sets = _sets_of(cib, order)
    for one in sets:
        kind = _kind(one.kind or order.kind)
        if kind is OrderKind.SERIALIZE:
            pairs = _all_pairs(one.members)
        elif one.sequential is not False:
            pairs = _neighbours(one.members)
        else:
            continue
        yield from (After(order, later, earlier, kind, _action(one), _action(one)) for later, earlier in pairs)
    for first, then in pairwise(sets):
        if not first.members or not then.members:
            continue
        between = After(order, then.members, first.members, _kind(order.kind), _action(then), _action(first))
        if first.require_all is False and between.needed_action not in DOWN:
            yield replace(between, is_one_enough=len(first.members) > 1)
        else:
            resources = then.members[:1] if _is_chain(then) else then.members
            needed = first.members[-1:] if _is_chain(first) else first.members
            yield replace(between, resources=resources, needed=needed)


def _is_chain(one: ResourceSet) -> bool:
    """Does one end of the set stand for it towards the next set?

    Unless sequential=true is written, the engine orders each member. That only differs if the set has its own kind.
    """
    return one.kind is None if one.sequential is None else one.sequential


def _kind(text: str | None) -> OrderKind:
    return next((kind for kind in OrderKind if kind.value == (text or "").lower()), OrderKind.MANDATORY)


def _action(one: ResourceSet) -> str:
    return (one.action or "start").lower()


def _neighbours(names: Names) -> Iterator[tuple[Names, Names]]:
    """Each name with the one before it."""
    return (((later,), (earlier,)) for earlier, later in pairwise(names))


def _all_pairs(names: Names) -> Iterator[tuple[Names, Names]]:
    """Each name with all before it. Halving keeps the lists short."""
    if len(names) > 1:
        middle = len(names) // 2
        yield from _all_pairs(names[:middle])
        yield names[middle:], names[:middle]
        yield from _all_pairs(names[middle:])


def _without_self(relation: _Relation) -> Iterator[_Relation]:
    """Split a relation whose lists overlap, as tags may: a resource does not need itself. No part has an empty list."""
    shorter, longer = sorted((relation.resources, relation.needed), key=len)
    shared = set(shorter).intersection(longer)
    parts = [(relation.resources, relation.needed)]
    if shared:
        both: Names = tuple(sorted(shared))
        parts = [
            (tuple(name for name in relation.resources if name not in shared), relation.needed),
            (both, tuple(name for name in relation.needed if name not in shared)),
            *_all_pairs(both),
            *_all_pairs(both[::-1]),
        ]
    return (replace(relation, resources=ours, needed=needed) for ours, needed in parts if ours and needed)


def _sets_of(cib: Cib, constraint: Constraint) -> list[ResourceSet]:
    """Any constraint as sets that contain only resources."""
    if constraint.sets:
        return [_opened(cib, one) for one in sets_in(cib, constraint)]

    def end(name: str | None, *, role: str | None = None, action: str | None = None) -> ResourceSet:
        members = resources_behind(cib, name) if name else ()
        return ResourceSet(members=members, sequential=False, role=role, action=action)

    if isinstance(constraint, Order):
        then_action = constraint.then_action
        if not (then_action or _is_several(cib, constraint.first) or _is_several(cib, constraint.then)):
            then_action = constraint.first_action
        return [end(constraint.first, action=constraint.first_action), end(constraint.then, action=then_action)]
    own = end(constraint.resource, role=constraint.role)
    if isinstance(constraint, Colocation):
        return [own, end(constraint.with_resource, role=constraint.with_role)]
    return [own]


def _opened(cib: Cib, one: ResourceSet) -> ResourceSet:
    return replace(one, members=tuple(name for member in one.members for name in resources_behind(cib, member)))


def _is_several(cib: Cib, name: str | None) -> bool:
    return name in cib.derived(_tags_and_templates)


def _tags_and_templates(cib: Cib) -> dict[str, Names]:
    """A tag may also contain nodes, constraints, templates and tags. These do not count."""
    found: dict[str, list[str]] = {}
    for one in cib.objects:
        if isinstance(one, Primitive) and one.template:
            found.setdefault(one.template, []).append(one.id)
        elif isinstance(one, Template):
            found.setdefault(one.id, [])
        elif isinstance(one, Tag):
            found[one.id] = [
                name for name in one.members if isinstance(cib.find(name), Primitive | Group | Clone | Bundle)
            ]
    return {name: tuple(map(ResourceId, members)) for name, members in found.items()}
