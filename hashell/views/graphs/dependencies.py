"""Which resource needs which: by colocations, orders and tickets, and as members of a group. Pure."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from itertools import product
from typing import Final

import msgspec
from msgspec.structs import replace

from hashell.outcomes import Branch
from hashelld.cib.document import Cib
from hashelld.cib.relations import After, OrderKind, With, has_effect, relations_of, resources_in
from hashelld.cib.resources import containers_of, members_of, outermost_of, resource_names_of
from hashelld.model.constraint import TicketConstraint
from hashelld.model.resource import Group
from hashelld.model.score import INFINITY, format_score
from hashelld.model.wording import listed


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
                shown = outermost_of(self._cib, other) if self._is_outermost else other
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
    """All direct needs, in words."""
    for one in filter(has_effect, relations_of(cib)):
        words = _after(one) if isinstance(one, After) else _with(one)
        source = "" if isinstance(one.source, Group) else one.source.id
        yield from (Need(name, needed, words, source) for name, needed in product(one.resources, one.needed))
    for constraint in cib.constraints:
        if isinstance(constraint, TicketConstraint):
            ticket = f"ticket {constraint.ticket}"
            yield from (Need(name, ticket, f"needs {_OTHER}", constraint.id) for name in resources_in(cib, constraint))


def _with(relation: With) -> str:
    score = relation.score
    verb = {"promoted": "be promoted", "master": "be promoted"}.get((relation.role or "").lower(), "run")
    role = (relation.needed_role or "started").lower()
    other = _OTHER if role == "started" else f"{_OTHER} ({role})"
    if abs(score) < INFINITY:
        return f"prefers {'not ' if score < 0 else ''}to {verb} with {other} (score {format_score(score)})"
    if score < 0:
        return f"must not {verb} with {other}"
    return f"{'runs' if verb == 'run' else 'is promoted'} with {other}"


def _after(relation: After) -> str:
    waited, does = (_DOES.get(action, action) for action in (relation.needed_action, relation.action))
    if relation.kind is OrderKind.SERIALIZE:
        return f"never starts or stops together with {_OTHER}"
    remarks = (
        " (optional)" if relation.kind is OrderKind.OPTIONAL else "",
        " (or another of its set)" if relation.is_one_enough else "",
    )
    return f"{does} after {_OTHER}{'' if waited == does == 'starts' else f' {waited}'}{''.join(remarks)}"
