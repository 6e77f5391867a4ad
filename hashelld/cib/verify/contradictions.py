"""Finds constraints that contradict each other: one requires (inf) what another forbids (-inf).

Those of move and ban may contradict others on purpose.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterator

from hashelld.cib.moves import is_move
from hashelld.cib.verify.verifier import Verifier
from hashelld.model.constraint import Colocation, Constraint, Location
from hashelld.model.options import canonical_role
from hashelld.model.score import INFINITY, parse_score


def check_contradictions(verifier: Verifier) -> None:
    """Object if one constraint requires a placement that another one forbids."""
    seen: dict[Hashable, tuple[bool, Constraint]] = {}
    for found in verifier.cib.constraints:
        for key, is_demanded in _absolutes(found):
            was_demanded, other = seen.setdefault(key, (is_demanded, found))
            if was_demanded is not is_demanded:
                wants = ("requires", "forbids") if is_demanded else ("forbids", "requires")
                message = f"{found.id} {wants[0]} what {other.id} {wants[1]}"
                verifier.objection(found, "contradiction", message, hint="remove one of them, or use a finite score")


def _absolutes(constraint: Constraint) -> Iterator[tuple[Hashable, bool]]:
    """The placements that a constraint unconditionally requires (True) or forbids (False)."""
    is_passing = is_move(constraint.id) or bool(constraint.lifetime)
    if is_passing or not isinstance(constraint, Location | Colocation):
        return
    score = parse_score(constraint.score or "")
    if score is None or abs(score) < INFINITY:
        return
    if isinstance(constraint, Location):
        if constraint.resource is not None and constraint.node is not None:
            yield (constraint.resource, constraint.node, _role(constraint.role)), score > 0
    elif constraint.resource is not None and constraint.with_resource is not None and not constraint.options:
        one, other = (
            (constraint.resource, _role(constraint.role)),
            (constraint.with_resource, _role(constraint.with_role)),
        )
        yield frozenset((one, other)), score > 0


def _role(role: str | None) -> str:
    return canonical_role(role or "Started") or ""
