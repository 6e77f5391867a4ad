"""The constraints that concern one resource, and what each says about it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hashell.planning.expiry import remark
from hashelld.cib.document import Cib
from hashelld.cib.moves import node_of
from hashelld.cib.references import names_in
from hashelld.cib.relations import Relation, With, relations_in, resources_behind, resources_in
from hashelld.cib.resources import containers_of
from hashelld.model.constraint import Colocation, Constraint, Location, Order, TicketConstraint
from hashelld.model.regex.matching import search
from hashelld.model.regex.program import BadPattern
from hashelld.model.wording import listed


def constraint_rows(cib: Cib, resource: str, now_ms: int) -> Iterator[tuple[str, str, str, str]]:
    """The id, kind, strength and meaning of each constraint of a resource or its containers."""
    own = (resource, *containers_of(cib, resource))
    for one in cib.constraints:
        named: list[str] = [name for name in resources_in(cib, one) if name in own]
        if isinstance(one, Location) and one.pattern is not None and _matches(one.pattern, own[-1]):
            named = [f"/{one.pattern}/"]
        elif resource in names_in(one) and not named:  # A template was asked for.
            named = list(resources_behind(cib, resource)) or [resource]
        if not named:
            continue
        match one:
            case Location():
                where = f"on {node_of(one)}" if node_of(one) else "by its rules"
                yield one.id, "location", one.score or "", f"{listed(named)} {where}{timeliness(one, now_ms)}"
            case Colocation():
                yield one.id, "colocation", one.score or "0", _meaning(cib, one, named) + timeliness(one, now_ms)
            case Order():
                yield one.id, "order", one.kind or "Mandatory", _meaning(cib, one, named) + timeliness(one, now_ms)
            case TicketConstraint():
                yield one.id, "rsc_ticket", one.loss_policy or "", f"{listed(named)} needs ticket {one.ticket}"


def timeliness(constraint: Constraint, now_ms: int) -> str:
    """` (expired)` or ` (not yet in effect)`, if dates keep the whole constraint from counting now."""
    rules = constraint.rules if isinstance(constraint, Location) else ()
    lifetime = constraint.lifetime if isinstance(constraint, Location | Order) else ()  # Others ignore theirs.
    return remark(rules, now_ms) or remark(lifetime, now_ms)


def _matches(pattern: str, outermost: str) -> bool:
    """The engine compares a pattern only with resources that are inside no other."""
    try:
        is_found = search(pattern.removeprefix("!"), outermost) is not None
    except BadPattern:
        return False
    return is_found != pattern.startswith("!")


def _meaning(cib: Cib, constraint: Colocation | Order, named: Sequence[str]) -> str:
    parts = []
    for relation in relations_in(cib, constraint):
        if ours := [name for name in named if name in relation.resources]:
            parts.append(_words(relation, ours, relation.needed))
        elif ours := [name for name in named if name in relation.needed]:
            parts.append(_words(relation, relation.resources, ours))
    return "; ".join(parts) or f"no effect on {listed(named)}"


def _words(relation: Relation, resources: Sequence[str], needed: Sequence[str]) -> str:
    if isinstance(relation, With):
        return f"{listed(resources)} with {listed(needed)}"
    firsts = listed(relation.needed, "or") if relation.is_one_enough else listed(needed)
    return f"{firsts} before {listed(resources)}"
