"""Completion inside constraints: location, colocation, order and rsc_ticket."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from hashell.grammar.completion import values
from hashell.grammar.completion.rules import ROLE, ROLES, RULE, SCORES, in_rule
from hashell.grammar.kinds import resource_candidates, ticket_candidates
from hashell.grammar.offers import END, Hint, Offers, OfResource, Stem, pair, unused, words
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate
from hashelld.cib.resources import containers_of, is_device, members_of


_ID: Final = (Hint("ID", "a name for the new constraint"),)
ACTIONS: Final = words("start", "stop", "promote", "demote")
KINDS: Final = words(
    "Mandatory::: the second needs the first",
    "Optional::: only if both start or stop in the same transition",
    "Serialize::: never at the same time, in any order",
)
DISCOVERY: Final = pair(
    "resource-discovery",
    "on which nodes it is probed",
    words(
        "always:: on every node", "never:: not on this node", "exclusive:: only on the nodes that are marked exclusive"
    ),
)
_BRACKETS: Final = {"(": ")", "[": "]"}
_OPENING: Final = words("(:: resources that do not depend on each other", "[:: resources of which one is enough")
_SEQUENTIAL: Final = pair("sequential", "each member depends on the one before", values.BOOLEANS)
_REQUIRE_ALL: Final = pair("require-all", "all members are needed, not only one", values.BOOLEANS)
SYMMETRICAL: Final = pair("symmetrical", "stop in the reverse order", values.BOOLEANS)
_LOSS_POLICY: Final = pair(
    "loss-policy",
    "what happens when the ticket is lost",
    words("stop:: stop them", "demote:: demote them", "fence:: fence their nodes", "freeze:: leave them as they are"),
)


def location(scope: Scope, typed: tuple[str, ...]) -> Offers:
    """`location ID RESOURCE [role=ROLE] SCORE: NODE`, or with rules."""
    if not typed:
        return _ID
    if len(typed) == 1:
        return [*_members(scope, (), ""), Candidate("{", "several resources")]
    is_set = typed[1].startswith("{")
    closed = next((at for at, word in enumerate(typed) if word.endswith("}")), None) if is_set else 1
    if closed is None:
        return [*_members(scope, typed[2:], "", ROLES), Candidate("}", "the end of the resources")]
    rest = typed[closed + 1 :]
    if RULE.text in rest:
        return in_rule(scope, rest, (Candidate(RULE.text, "another rule"),), is_scored=True) or (END,)
    if rest and rest[-1].endswith(":"):
        return values.nodes(scope)
    if any(word.endswith(":") for word in rest):
        return (END,)
    return unused((*SCORES, RULE, ROLE, DISCOVERY), rest)


def colocation(scope: Scope, typed: tuple[str, ...]) -> Offers:
    """`colocation ID SCORE: RESOURCE[:ROLE] RESOURCE[:ROLE]`, or with sets."""
    if len(typed) < 2:
        return SCORES if typed else _ID
    return _related(scope, typed[2:], ("follows the other", "placed first"), ROLES, colocation_options(scope))


def colocation_options(scope: Scope) -> tuple[Stem, ...]:
    """What may follow the resources of a colocation."""
    return (
        Stem(
            "node-attribute=",
            "treat nodes with the same value of this attribute as one place",
            rest=lambda: values.names_of(values.node_attributes(scope)),
        ),
        pair("influence", "the other may move so that this one can run", values.BOOLEANS),
    )


def order(scope: Scope, typed: tuple[str, ...]) -> Offers:
    """`order ID [KIND:] RESOURCE[:ACTION] RESOURCE[:ACTION]`, or with sets."""
    if not typed:
        return _ID
    given = typed[2:] if typed[1:] and typed[1].endswith(":") else typed[1:]
    related = _related(scope, given, ("first", "then"), ACTIONS, (SYMMETRICAL,))
    return (*(KINDS if len(typed) == 1 else ()), *related)


def ticket(scope: Scope, typed: tuple[str, ...]) -> Offers:
    """`rsc_ticket ID TICKET: RESOURCE[:ROLE] … [loss-policy=…]`."""
    if len(typed) == 1:
        known = (Candidate(f"{one.text}:", one.description) for one in ticket_candidates(scope))
        return (*known, Hint("TICKET:", "the name of a ticket, and a colon"))
    return _related(scope, typed[2:], ("needs the ticket",), ROLES, (_LOSS_POLICY,)) if typed else _ID


def _related(
    scope: Scope, typed: tuple[str, ...], notes: tuple[str, ...], marks: Offers, options: tuple[Stem, ...]
) -> Offers:
    """Members, brackets and options. `notes` describes each of the members that the constraint needs."""
    if any(word.startswith(tuple(one.text for one in options)) for word in typed):
        return (*unused(options, typed), END)
    names = tuple(name for word in typed if "=" not in word and (name := word.strip("()[]").partition(":")[0]))
    signs = [sign for word in typed for sign in word if sign in "()[]"]
    members = _members(scope, names, notes[len(names)] if len(names) < len(notes) and not signs else "", marks)
    if signs and signs[-1] in _BRACKETS:
        closing = (Candidate(_BRACKETS[signs[-1]], "the end of the set"), _SEQUENTIAL, _REQUIRE_ALL)
        return (*members, *(() if typed[-1] in _BRACKETS else closing))
    return (*members, *(options if len(names) >= len(notes) else ()), *_OPENING)


def _members(scope: Scope, named: tuple[str, ...], note: str, marks: Offers = ()) -> Iterator[Candidate]:
    """Resources, and after a colon their roles or actions.

    First come those that a constraint should name: groups and clones rather than their members, and no fencing devices.
    What contains a resource of the constraint, or is inside one, comes last.
    """
    cib = scope.cib()
    near = {other for name in named for other in (*containers_of(cib, name), *members_of(cib, name))}
    found = sorted(
        resource_candidates(scope, named),
        key=lambda one: (one.text in near, cib.parent_of(one.text) is not None, is_device(cib, cib.find(one.text))),
    )
    for one in found:
        parent = cib.parent_of(one.text)
        about = one.description if parent is None else f"part of {parent.id}"
        yield OfResource(one.text, f"{about}; {note}" if note else about)
    yield from (Stem(f"{one.text}:", rest=lambda: marks, is_listed=False) for one in found if marks)
