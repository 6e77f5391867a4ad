"""Which resource needs which: by colocations, orders and tickets, and as members of a group. Pure."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from itertools import combinations, pairwise, product
from typing import Final

import msgspec
from msgspec.structs import replace

from hashell.outcomes import Branch
from hashelld.cib.document import Cib
from hashelld.cib.resources import containers_of, members_of, resource_names_of
from hashelld.model.constraint import Colocation, Order, ResourceSet, TicketConstraint
from hashelld.model.ids import ResourceId
from hashelld.model.option import parse_boolean
from hashelld.model.resource import Group, Primitive, Tag, Template, value_of
from hashelld.model.score import INFINITY, format_score
from hashelld.model.wording import listed
from hashelld.policy.settings import score_of


DEPTH_MAX: Final = 6
"""A deeper tree would leave no room for its text."""
_DOES: Final = {"start": "starts", "stop": "stops", "promote": "is promoted", "demote": "is demoted"}
_OTHER: Final = "{}"
"""Stands for the needed resource in the words of a need."""

Describe = Callable[[str], Branch]
"""Makes the branch of a name, with its state."""


class Need(msgspec.Struct, frozen=True):
    """`resource` depends on `needed`. `words` say how, after the name of `resource`."""

    resource: str
    needed: str
    words: str
    constraint: str = ""
    """Empty between the members of a group."""


def tree_of(cib: Cib, name: str, describe: Describe) -> Branch:
    """A resource with all that it needs, and all that needs it."""
    needs = tuple(needs_of(cib))
    return replace(
        describe(name),
        needs=_Walk(cib, needs, describe, is_down=True).below(name),
        needed_by=_Walk(cib, needs, describe, is_down=False).below(name),
    )


def forest_of(cib: Cib, describe: Describe) -> tuple[Branch, ...]:
    """All outermost resources. Those that need no other are roots; below each stands what needs it."""
    walk = _Walk(cib, tuple(needs_of(cib)), describe, is_down=False, is_outermost=True)
    names = resource_names_of(cib)
    dependent = {other for name in names for other in walk.related(name)}
    ranked = sorted(names, key=lambda name: name in dependent)  # In a circle, every resource needs another.
    return tuple(replace(describe(name), needed_by=walk.below(name)) for name in ranked if name not in walk.opened)


class _Walk:
    """Follows needs in one direction. Each resource is opened once."""

    def __init__(
        self, cib: Cib, needs: Iterable[Need], describe: Describe, *, is_down: bool, is_outermost: bool = False
    ) -> None:
        self._cib = cib
        self._describe = describe
        self._is_down = is_down
        self._is_outermost = is_outermost
        self._from: dict[str, list[Need]] = {}
        for need in needs:
            self._from.setdefault(need.resource if is_down else need.needed, []).append(need)
        self.opened: set[str] = set()

    def related(self, name: str) -> dict[str, list[Need]]:
        """The next resources, each with its needs. What holds for a member or a container holds for the resource."""
        own = (name, *members_of(self._cib, name))
        found: dict[str, list[Need]] = {}
        for need in (need for part in (*own, *containers_of(self._cib, name)) for need in self._from.get(part, ())):
            other = need.needed if self._is_down else need.resource
            if other not in own:
                shown = (other, *containers_of(self._cib, other))[-1] if self._is_outermost else other
                found.setdefault(shown, []).append(need)
        return found

    def below(self, name: str, depth: int = 1, told: frozenset[Need] = frozenset()) -> tuple[Branch, ...]:
        """The branches of a resource, without the needs that are `told` on the way to it."""
        self.opened.add(name)
        related = {other: needs for other, needs in self.related(name).items() if not told.issuperset(needs)}
        told = told.union(*related.values())
        return tuple(self._branch(other, needs, depth, told) for other, needs in related.items())

    def _branch(self, name: str, needs: list[Need], depth: int, told: frozenset[Need]) -> Branch:
        constraints = tuple(dict.fromkeys(need.constraint for need in needs if need.constraint))
        branch = replace(self._describe(name), relation=_relation(needs), constraints=constraints)
        if name in self.opened:
            return replace(branch, is_repeated=True)
        if depth >= DEPTH_MAX:
            return replace(branch, has_more=any(not told.issuperset(more) for more in self.related(name).values()))
        inner = self.below(name, depth + 1, told)
        return replace(branch, needs=inner) if self._is_down else replace(branch, needed_by=inner)


def _relation(needs: Iterable[Need]) -> str:
    """`web runs with vip and starts after it`."""
    words: dict[tuple[str, str], dict[str, None]] = {}
    for need in needs:
        words.setdefault((need.resource, need.needed), {})[need.words] = None
    return "; ".join(
        f"{resource} {listed([one.replace(_OTHER, 'it' if at else needed) for at, one in enumerate(ways)])}"
        for (resource, needed), ways in words.items()
    )


def needs_of(cib: Cib) -> Iterator[Need]:
    """All direct needs. Sets, tags and templates are read as the policy engine reads them."""
    for group in cib.resources:
        if isinstance(group, Group):
            ways = (("collocated", f"runs with {_OTHER}"), ("ordered", f"starts after {_OTHER}"))
            words = [text for option, text in ways if parse_boolean(value_of(group.meta, option) or "") is not False]
            yield from (Need(then, first, text) for first, then in pairwise(group.members) for text in words)
    for constraint in cib.constraints:
        match constraint:
            case Colocation():
                yield from _of_colocation(cib, constraint)
            case Order():
                yield from _of_order(cib, constraint)
            case TicketConstraint():
                named = [constraint.resource or "", *(name for one in constraint.sets for name in one.members)]
                ticket = f"ticket {constraint.ticket}"
                yield from (Need(name, ticket, f"needs {_OTHER}", constraint.id) for name in _resources(cib, named))
            case _:
                continue


def _of_colocation(cib: Cib, colocation: Colocation) -> Iterator[Need]:
    if all(
        isinstance(cib.find(name or ""), Tag | Template) for name in (colocation.resource, colocation.with_resource)
    ):
        return  # It does not say which resources belong together, and has no effect.
    sets = [_opened(cib, one) for one in colocation.sets] or [
        _opened(cib, ResourceSet(members=(name or ResourceId(""),), sequential=False, role=role))
        for name, role in ((colocation.resource, colocation.role), (colocation.with_resource, colocation.with_role))
    ]
    score = score_of(colocation.score, 0)
    for one in sets:
        inner = score if one.score is None else score_of(one.score, 0)
        if inner and one.sequential is not False:
            pairs = pairwise(one.members) if inner > 0 else combinations(one.members, 2)
            yield from (Need(then, first, _with(inner, one, one), colocation.id) for first, then in pairs)
    for left, right in pairwise(sets) if score else ():
        for name, needed in product(_first(left), _last(right)):
            yield Need(name, needed, _with(score, left, right), colocation.id)


def _with(score: int, dependent: ResourceSet, primary: ResourceSet) -> str:
    verb = {"promoted": "be promoted", "master": "be promoted"}.get((dependent.role or "").lower(), "run")
    role = (primary.role or "started").lower()
    other = _OTHER if role == "started" else f"{_OTHER} ({role})"
    if abs(score) < INFINITY:
        return f"prefers {'not ' if score < 0 else ''}to {verb} with {other} (score {format_score(score)})"
    if score < 0:
        return f"must not {verb} with {other}"
    return f"{'runs' if verb == 'run' else 'is promoted'} with {other}"


def _of_order(cib: Cib, order: Order) -> Iterator[Need]:
    ends = ((order.first, order.first_action), (order.then, order.then_action or order.first_action))
    sets = [_opened(cib, one) for one in order.sets] or [
        _opened(cib, ResourceSet(members=(name or ResourceId(""),), sequential=False, action=action))
        for name, action in ends
    ]
    for one in sets:
        for first, then in pairwise(one.members) if one.sequential is not False else ():
            yield Need(then, first, _after(one.kind or order.kind, one, one), order.id)
    for before, behind in pairwise(sets):
        for needed, name in product(_last(before), _first(behind)):
            yield Need(name, needed, _after(order.kind, before, behind), order.id)


def _after(kind: str | None, first: ResourceSet, then: ResourceSet) -> str:
    waited, does = (_DOES.get((one.action or "start").lower(), one.action) for one in (first, then))
    if (kind or "").lower() == "serialize":
        return f"never starts or stops together with {_OTHER}"
    remarks = (
        " (optional)" if (kind or "").lower() == "optional" else "",
        " (or another of its set)" if first.require_all is False else "",
    )
    return f"{does} after {_OTHER}{'' if waited == does == 'starts' else f' {waited}'}{''.join(remarks)}"


def _first(one: ResourceSet) -> tuple[str, ...]:
    return one.members if one.sequential is False else one.members[:1]


def _last(one: ResourceSet) -> tuple[str, ...]:
    return one.members if one.sequential is False else one.members[-1:]


def _opened(cib: Cib, one: ResourceSet) -> ResourceSet:
    return replace(one, members=tuple(map(ResourceId, _resources(cib, one.members))))


def _resources(cib: Cib, names: Iterable[str]) -> Iterator[str]:
    """The names, with the resources of tags and templates in their place."""
    for name in filter(None, names):
        match cib.find(name):
            case Tag(members=members):
                yield from members
            case Template():
                yield from (one.id for one in cib.resources if isinstance(one, Primitive) and one.template == name)
            case _:
                yield name
