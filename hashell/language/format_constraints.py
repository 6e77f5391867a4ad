"""Writes constraints and their resource sets as text."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from hashell.language.format_sets import Ids, format_rule
from hashell.language.quoting import quote_value, quote_word
from hashell.language.sets import FORCE_SETS
from hashelld.model.constraint import Colocation, Constraint, Location, Order, ResourceSet, TicketConstraint


_OPENINGS: Final = frozenset({"(", "["})
_INSTANCES: Final = ("rsc-instance", "with-rsc-instance", "first-instance", "then-instance")
_SCORE_ATTRIBUTE: Final = "score-attribute"


def constraint_lines(constraint: Constraint, ids: Ids) -> list[str]:
    """The lines of a constraint's statement. Each rule is on its own line."""
    lines = [" ".join(_words(constraint, ids))]
    if isinstance(constraint, Location):
        lines.extend(format_rule(rule, ids) for rule in constraint.rules)
    if constraint.lifetime:
        lines.append(" ".join(("lifetime", *(format_rule(rule, ids) for rule in constraint.lifetime))))
    return lines


def _words(constraint: Constraint, ids: Ids) -> Iterator[str]:
    match constraint:
        case Location():
            return _location(constraint, ids)
        case Colocation():
            return _colocation(constraint, ids)
        case Order():
            return _order(constraint, ids)
        case TicketConstraint():
            return _ticket(constraint, ids)


def _location(location: Location, ids: Ids) -> Iterator[str]:
    yield from ("location", location.id)
    if location.sets:
        yield from ("{", *_set_words(location.sets, ids), "}")
    elif location.pattern is not None:
        yield quote_word(f"/{location.pattern}/")
    else:
        yield quote_word(location.resource or "")
    if location.role is not None:
        yield f"role={quote_value(location.role)}"
    yield from _options(location.options)
    if location.node is not None:
        yield from (f"{location.score or '0'}:", quote_word(location.node))


def _colocation(colocation: Colocation, ids: Ids) -> Iterator[str]:
    options = dict(colocation.options)
    yield from ("colocation", colocation.id, f"{options.pop(_SCORE_ATTRIBUTE, None) or colocation.score or '0'}:")
    if colocation.sets:
        yield from _forced(colocation.sets, ids, 2)
    else:
        yield _end(colocation.resource, colocation.role, options, "rsc-instance")
        yield _end(colocation.with_resource, colocation.with_role, options, "with-rsc-instance")
    yield from _options(tuple(options.items()))


def _order(order: Order, ids: Ids) -> Iterator[str]:
    options = dict(order.options)
    yield from ("order", order.id)
    if order.kind is not None:
        yield f"{order.kind}:"
    if order.sets:
        yield from _forced(order.sets, ids, 2)
    else:
        yield _end(order.first, order.first_action, options, "first-instance")
        yield _end(order.then, order.then_action, options, "then-instance")
    if order.symmetrical is not None:
        yield f"symmetrical={str(order.symmetrical).lower()}"
    yield from _options(tuple(options.items()))


def _ticket(constraint: TicketConstraint, ids: Ids) -> Iterator[str]:
    options = dict(constraint.options)
    yield from ("rsc_ticket", constraint.id, quote_word(f"{constraint.ticket}:"))
    if constraint.sets:
        yield from _forced(constraint.sets, ids, 1)
    else:
        yield _end(constraint.resource, constraint.role, options, "rsc-instance")
    if constraint.loss_policy is not None:
        yield f"loss-policy={quote_value(constraint.loss_policy)}"
    yield from _options(tuple(options.items()))


def _end(resource: str | None, detail: str | None, options: dict[str, str], instance: str) -> str:
    """A resource with its role or action, or else with its instance number, which is removed from the options."""
    detail = detail if detail is not None else options.pop(instance, None)
    return f"{resource or ''}:{detail}" if detail is not None else resource or ""


def _options(options: tuple[tuple[str, str], ...]) -> Iterator[str]:
    return (f"{name}={quote_value(value)}" for name, value in options)


def _forced(sets: tuple[ResourceSet, ...], ids: Ids, plain_count: int) -> Iterator[str]:
    """The sets, after the word `_rsc_set_` if they would otherwise be read as plain resources."""
    words = list(_set_words(sets, ids))
    if len(words) <= plain_count and not _OPENINGS & set(words):
        yield FORCE_SETS
    yield from words


def _set_words(sets: tuple[ResourceSet, ...], ids: Ids) -> Iterator[str]:
    before: ResourceSet | None = None
    for one in sets:
        is_glued = before is not None and _is_plain(before, ids) and _detail(before) == _detail(one)
        yield from _members(one) if _is_plain(one, ids) and not is_glued else _bracketed(one, ids)
        before = one


def _is_plain(one: ResourceSet, ids: Ids) -> bool:
    """Can the set be written without brackets?"""
    is_default = one.sequential is not False and one.require_all is not False
    return is_default and bool(one.members) and not any(_details(one, ids))


def _bracketed(one: ResourceSet, ids: Ids) -> Iterator[str]:
    any_will_do = one.require_all is False
    yield "[" if any_will_do else "("
    yield from _members(one)
    if one.sequential is not False and one.id_ref is None:
        yield "sequential=true"
    yield from _details(one, ids)
    yield "]" if any_will_do else ")"


def _details(one: ResourceSet, ids: Ids) -> Iterator[str]:
    options = (("score", one.score), ("kind", one.kind), ("ordering", one.ordering), ("$id-ref", one.id_ref))
    yield from (f"{name}={quote_value(value)}" for name, value in options if value is not None)
    yield from ids.option(one.id)


def _members(one: ResourceSet) -> Iterator[str]:
    detail = _detail(one)
    return (f"{member}:{detail}" if detail is not None else str(member) for member in one.members)


def _detail(one: ResourceSet) -> str | None:
    return one.role if one.role is not None else one.action
