"""Finds constraints that contradict each other: one requires (inf) what another forbids (-inf).

Those of move and ban may contradict others on purpose.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from itertools import product
from typing import NamedTuple

from hashelld.cib.document import Cib
from hashelld.cib.moves import is_move
from hashelld.cib.relations import With, relations_in
from hashelld.cib.verify.verifier import Verifier
from hashelld.model.constraint import Colocation, Constraint, Location
from hashelld.model.options import canonical_role
from hashelld.model.score import INFINITY, parse_score


_End = tuple[str, str]
"""A resource with a role, or a node without one."""


class _Demand(NamedTuple):
    """Each of `ends` has to be with each of `others`, or must not be."""

    source: Location | Colocation
    is_required: bool
    ends: frozenset[_End]
    others: frozenset[_End]


def check_contradictions(verifier: Verifier) -> None:
    """Object if one constraint requires a placement that another one forbids."""
    told = set()
    for later, earlier in _clashes(verifier.cib):
        if later.source.id not in told:
            told.add(later.source.id)
            wants = ("requires", "forbids") if later.is_required else ("forbids", "requires")
            message = f"{later.source.id} {wants[0]} what {earlier.source.id} {wants[1]}"
            verifier.objection(later.source, "contradiction", message, hint="remove one of them, or use a finite score")


def with_old_contradictions(before: Cib, after: Cib) -> set[str]:
    """The constraints that are objected to in `after` only for placements that were contradictory in `before`, too."""
    old = {pair for clash in _clashes(before) for pair in _disputed(*clash)}
    clashes = list(_clashes(after))
    new = {later.source.id for later, earlier in clashes if not old.issuperset(_disputed(later, earlier))}
    return {later.source.id for later, _ in clashes if later.source.id not in new}


def _disputed(one: _Demand, other: _Demand) -> Iterator[frozenset[_End]]:
    return map(frozenset, product(one.ends & other.ends, one.others & other.others))


def _clashes(cib: Cib) -> Iterator[tuple[_Demand, _Demand]]:
    """Each demand with the earlier ones that want the opposite, in either direction."""
    seen: dict[tuple[_End, bool], list[_Demand]] = {}
    for demand in (one for constraint in cib.constraints for one in _demands(cib, constraint)):
        for end in sorted(demand.ends):
            for earlier in seen.get((end, not demand.is_required), ()):
                if not demand.others.isdisjoint(earlier.others):
                    yield demand._replace(ends=frozenset({end})), earlier
        for one in (demand, demand._replace(ends=demand.others, others=demand.ends)):
            for end in one.ends:
                seen.setdefault((end, one.is_required), []).append(one)


def _demands(cib: Cib, constraint: Constraint) -> Iterator[_Demand]:
    """What a constraint demands unconditionally. A location's tag is not opened: a member may be an exception to it."""
    if is_move(constraint.id) or constraint.lifetime:
        return
    if isinstance(constraint, Location) and constraint.resource and constraint.node:
        score = parse_score(constraint.score or "") or 0
        if abs(score) >= INFINITY:
            node = frozenset({(constraint.node, "")})
            yield _Demand(constraint, score > 0, _ends([constraint.resource], constraint.role), node)
    elif isinstance(constraint, Colocation) and not constraint.options:
        for one in relations_in(cib, constraint):
            if isinstance(one, With) and abs(one.score) >= INFINITY:
                ends, others = _ends(one.resources, one.role), _ends(one.needed, one.needed_role)
                yield _Demand(constraint, one.score > 0, ends, others)


def _ends(names: Iterable[str], role: str | None) -> frozenset[_End]:
    role = canonical_role(role or "Started") or ""
    return frozenset((name, role) for name in names)
