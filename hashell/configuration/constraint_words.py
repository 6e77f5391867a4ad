"""What each constraint means, in a sentence. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import partial
from typing import Final

from msgspec.structs import replace

from hashell.configuration.concerning import constraint_rows, timeliness
from hashell.language.format_sets import Ids, format_rule
from hashell.outcomes import Table
from hashelld.cib.document import Cib
from hashelld.cib.relations import UP, After, OrderKind, With, relations_in, resources_in, sets_in
from hashelld.model.constraint import Colocation, Constraint, Location, Order, TicketConstraint
from hashelld.model.rule import Rule
from hashelld.model.score import INFINITY, format_score, parse_score
from hashelld.model.secrecy.values import masked
from hashelld.model.wording import by_count, listed


KINDS: Final[dict[type, str]] = {
    Location: "location",
    Colocation: "colocation",
    Order: "order",
    TicketConstraint: "rsc_ticket",
}
_ROLES: Final = {"promoted": "promoted", "master": "promoted", "unpromoted": "unpromoted", "slave": "unpromoted"}
_ACTIONS: Final = {
    "start": ("starts", "start", "started"),
    "stop": ("stops", "stop", "stopped"),
    "promote": ("is promoted", "are promoted", "been promoted"),
    "demote": ("is demoted", "are demoted", "been demoted"),
}
"""What one resource does, what several do, and what they then have."""
_ON_LOSS: Final = {"fence": "its node is fenced", "freeze": "it stays as it is", "demote": "it is demoted"}


def constraint_table(
    cib: Cib, now_ms: int, resources: Sequence[str] = (), kind: type | None = None, nodes: Sequence[str] = ()
) -> Table:
    """All constraints, or those that concern some resources, or those of one kind, or the locations on some nodes."""
    concerned = {row[0] for name in resources for row in constraint_rows(cib, name, now_ms)}
    found = [one for one in cib.constraints if kind in (None, type(one)) and (not resources or one.id in concerned)]
    if nodes:
        found = [one for one in found if isinstance(one, Location) and one.node in nodes]
    rows = tuple(
        (one.id, KINDS[type(one)], _strength(one), meaning_of(cib, one) + timeliness(one, now_ms)) for one in found
    )
    which = f"{KINDS[kind]} constraints" if kind else "constraints"
    named = resources or nodes
    note = f"No {which} concern {listed(named)}." if named else f"There are no {which}. See: help constraint"
    return Table(
        columns=("id", "kind", "strength", "what"),
        headings=("constraint", "meaning"),
        rows=rows,
        told=tuple((row[0], row[-1]) for row in rows),
        note="" if rows else note,
    )


def _strength(constraint: Constraint) -> str:
    if isinstance(constraint, Order):
        return constraint.kind or "Mandatory"
    return (constraint.loss_policy if isinstance(constraint, TicketConstraint) else constraint.score) or ""


def meaning_of(cib: Cib, constraint: Constraint) -> str:
    """`db runs only where web runs`, `web prefers node1 (100)`. A rule may compare with a secret, which is masked."""
    constraint = masked(constraint)
    match constraint:
        case Location():
            parts = list(_of_location(cib, constraint))
        case TicketConstraint():
            parts = [_of_ticket(cib, constraint)]
        case _:
            found = relations_in(cib, constraint)
            parts = [_together(one) if isinstance(one, With) else _after(one) for one in found]
    text = "; ".join(dict.fromkeys(parts)) or "it has no effect"
    if attribute := dict(constraint.options).get("node-attribute"):
        text += f"; nodes with the same {attribute} count as one"
    if isinstance(constraint, Order) and constraint.symmetrical is False:
        text += "; the reverse is not ordered"
    if constraint.lifetime:
        text += f"; only while {' or '.join(map(_condition, constraint.lifetime))}"
    return text


def _named(names: Sequence[str], role: str | None, joint: str = "and") -> str:
    word = _ROLES.get((role or "").lower())
    return f"the {word} {listed(names, joint)}" if word else listed(names, joint)


def _verb(names: Sequence[str], plural: str) -> str:
    """The form of a regular verb whose subject these are."""
    return by_count(len(names), f"{plural}s", plural)


def _role_in(cib: Cib, constraint: Location | TicketConstraint) -> str | None:
    """Its role, or the one that all of its sets have."""
    roles = {one.role for one in sets_in(cib, constraint)}
    return constraint.role or (roles.pop() if len(roles) == 1 else None)


def _of_location(cib: Cib, location: Location) -> Iterator[str]:
    names: Sequence[str] = resources_in(cib, location)
    if location.pattern is not None:
        verb = "does not match" if location.pattern.startswith("!") else "matches"
        names = [f"each resource that {verb} /{location.pattern.removeprefix('!')}/"]
    if not names:
        return
    role = _role_in(cib, location)
    if location.node is not None:
        yield _preference(names, role, location.score or "0", location.node)
    for rule in location.rules:
        nodes = f"nodes where {_condition(rule)}"
        if rule.id_ref is not None:
            yield f"{_named(names, rule.role or role)} {_verb(names, 'follow')} rule {rule.id_ref}"
        elif rule.score_attribute:
            yield f"{_preference(names, rule.role or role, None, nodes)}, by their {rule.score_attribute}"
        else:
            yield _preference(names, rule.role or role, rule.score or "INFINITY", nodes)


def _condition(rule: Rule) -> str:
    bare = replace(rule, score=None, score_attribute=None, role=None)
    return format_rule(bare, Ids(frozenset())).removeprefix("rule ")


def _preference(names: Sequence[str], role: str | None, written: str | None, nodes: str) -> str:
    """An infinite preference forbids no other node: the resource still fails over."""
    subject, verb = _named(names, role), partial(_verb, names)
    score = parse_score(written or "")
    if score is None:
        return f"{subject} {verb('prefer')} {nodes}"
    if score <= -INFINITY:
        return f"{subject} never {verb('run')} on {nodes}"
    if score >= INFINITY:
        return f"{subject} {verb('run')} on {nodes} whenever possible"
    if score == 0:
        return f"{subject} may run on {nodes} (0)"
    return f"{subject} {verb('prefer' if score > 0 else 'avoid')} {nodes} ({score})"


def _together(one: With) -> str:
    subject, verb = _named(one.resources, one.role), partial(_verb, one.resources)
    if "stopped" in (role.lower() for role in (one.role, one.needed_role) if role):
        other = f"{listed(one.needed)} as {one.needed_role or 'Started'} ({format_score(one.score)})"
        return f"{listed(one.resources)} as {one.role or 'Started'} is colocated with {other}"
    if one.score <= -INFINITY:
        return f"{subject} never {verb('run')} where {_named(one.needed, one.needed_role, 'or')} runs"
    place = f"where {_named(one.needed, one.needed_role)} {_verb(one.needed, 'run')}"
    if one.score >= INFINITY:
        return f"{subject} {verb('run')} only {place}"
    if one.score == 0:
        return f"{subject} may run {place} (0)"
    return f"{subject} {verb('prefer')} {'to' if one.score > 0 else 'not to'} run {place} ({one.score})"


def _after(one: After) -> str:
    if one.kind is OrderKind.SERIALIZE:
        return f"{listed((*one.needed, *one.resources))} never start or stop at the same time"
    acts = by_count(len(one.resources), *_ACTIONS.get(one.action, (one.action,) * 3)[:2])
    first = listed(one.needed, "or" if one.is_one_enough else "and")
    if (one.action, one.needed_action) != ("start", "start"):
        has = "has" if one.is_one_enough or len(one.needed) == 1 else "have"
        first += f" {has} {_ACTIONS.get(one.needed_action, (one.needed_action,) * 3)[2]}"
    if one.kind is OrderKind.OPTIONAL:
        return f"{listed(one.resources)} {acts} after {first}, if both are due (optional)"
    return f"{listed(one.resources)} {acts}{' only' if one.action in UP else ''} after {first}"


def _of_ticket(cib: Cib, constraint: TicketConstraint) -> str:
    names = resources_in(cib, constraint)
    needs = f"{_named(names, _role_in(cib, constraint))} {_verb(names, 'need')}"
    on_loss = _ON_LOSS.get((constraint.loss_policy or "").lower())
    return f"{needs} the ticket {constraint.ticket}{f'; without it, {on_loss}' if on_loss else ''}"
