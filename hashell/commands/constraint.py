"""The level `constraint`: where resources run, with what, and in which order. The words are those of pcs."""

from __future__ import annotations

from functools import partial
from typing import Annotated, Final

from hashell.configuration.objects import resource_of
from hashell.grammar.kinds import Kind, ResourceRef
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate, Outcome
from hashell.session.session import Session
from hashelld.model.constraint import Colocation, Location, Order, TicketConstraint


LEVEL: Final = "constraint"


def _offered(name: str, scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    from hashell.compat.pcs.in_levels import offered

    return offered(scope, (LEVEL, name, *before))


def _accepts(name: str, scope: Scope, word: str, before: tuple[str, ...]) -> bool:
    from hashell.compat.pcs.in_levels import is_acceptable

    return is_acceptable(scope, (LEVEL, name, *before), word)


def _constraints(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    from hashell.configuration.constraint_words import meaning_of

    cib = scope.cib()
    return [Candidate(one.id, meaning_of(cib, one)) for one in cib.constraints if one.id not in before]


def _words_of(name: str) -> Kind:
    """The words of a command. The names among them are checked, like the arguments of other commands."""
    offer, accepts = partial(_offered, name), partial(_accepts, name)
    return Kind(name="resource or node", offer=offer, is_known_only=True, accepts=accepts, is_value=True)


LocationWord = Annotated[str, _words_of("location")]
ColocationWord = Annotated[str, _words_of("colocation")]
OrderWord = Annotated[str, _words_of("order")]
TicketWord = Annotated[str, _words_of("ticket")]
ConstraintRef = Annotated[
    str, Kind(name="constraint", help="a constraint's id", offer=_constraints, is_known_only=True, takes_patterns=True)
]


@command(LEVEL, "list", aliases=("config", "show", "ref"), examples=("constraint list", "constraint list web"))
def constraint_list(session: Session, *resources: ResourceRef) -> Outcome:
    """List the constraints, each with its meaning.

    With resources, it lists those that concern them. `constraint` alone does the same as `constraint list`. One whose
    time is over, such as a ban for an hour, is marked as expired. See hashell-constraints(7).
    """
    from hashell.configuration.constraint_words import constraint_table

    return constraint_table(session.cib(), session.view().now_ms, resources)


@command(
    LEVEL,
    "location",
    examples=(
        "constraint location web prefers node1=100",
        "constraint location web avoids node3",
        "constraint location web rule score=-INFINITY rack eq b",
    ),
    in_web=True,
)
def constraint_location(session: Session, *words: LocationWord) -> Outcome:
    """Prefer or avoid a node for a resource.

    The words are RESOURCE prefers NODE[=SCORE] …, RESOURCE avoids NODE[=SCORE] …, or RESOURCE rule [score=SCORE]
    EXPRESSION. The score is INFINITY by default. A resource then returns to the node that it prefers as soon as it can,
    and never runs on one that it avoids.

    Without words, the command lists the location constraints. See hashell-constraints(7).
    """
    return _shown_or_changed(session, "location", Location, words)


@command(
    LEVEL,
    "colocation",
    examples=(
        "constraint colocation add web with vip",
        "constraint colocation add vip with Promoted db-clone",
        "constraint colocation add web with db -100",
    ),
    in_web=True,
)
def constraint_colocation(session: Session, *words: ColocationWord) -> Outcome:
    """Keep resources on the same node, or apart.

    The words are add [ROLE] RESOURCE with [ROLE] OTHER [SCORE] [id=ID]. RESOURCE follows OTHER. The score is INFINITY
    by default: RESOURCE then runs only where OTHER runs. With -INFINITY it never runs there.

    For several resources, write set RESOURCE …. To delete the constraint, write delete RESOURCE OTHER. Without words,
    the command lists the colocations. See hashell-constraints(7).
    """
    return _shown_or_changed(session, "colocation", Colocation, words)


@command(
    LEVEL,
    "order",
    examples=(
        "constraint order db then web",
        "constraint order promote db-clone then start web",
        "constraint order set disk db web",
    ),
    in_web=True,
)
def constraint_order(session: Session, *words: OrderWord) -> Outcome:
    """Start one resource before another.

    The words are [ACTION] FIRST then [ACTION] RESOURCE [kind=Optional] [id=ID]. RESOURCE starts only after FIRST, and
    stops before it. With kind=Optional, that holds only when both start or stop anyway.

    For several resources, write set RESOURCE …. To take a resource out of all orders, write delete RESOURCE. Without
    words, the command lists the orders. See hashell-constraints(7).
    """
    return _shown_or_changed(session, "order", Order, words)


@command(LEVEL, "ticket", examples=("constraint ticket add site-a web loss-policy=stop",), in_web=True)
def constraint_ticket(session: Session, *words: TicketWord) -> Outcome:
    """Run a resource only while the cluster holds a ticket.

    The words are add TICKET [ROLE] RESOURCE [loss-policy=POLICY] [id=ID], or delete TICKET RESOURCE. Without words, the
    command lists these constraints. See hashell-sites(7).
    """
    return _shown_or_changed(session, "ticket", TicketConstraint, words)


@command(LEVEL, "delete", aliases=("remove",), destroys=True, examples=("constraint delete web-home",), in_web=True)
def constraint_delete(session: Session, constraint: ConstraintRef, *more: ConstraintRef) -> Outcome:
    """Delete constraints."""
    from hashell.compat.pcs.in_levels import change

    return change(session, (LEVEL, "delete", constraint, *more))


def _shown_or_changed(session: Session, name: str, kind: type, words: tuple[str, ...]) -> Outcome:
    """`location show resources web` of pcs lists only those of web, and `show nodes node1` those that name node1."""
    from hashell.compat.pcs.in_levels import SHOWING, change
    from hashell.configuration.constraint_words import constraint_table

    if words and words[0] not in SHOWING:
        return change(session, (LEVEL, name, *words))
    cib = session.cib()
    if kind is Location and words[1:2] == ("nodes",):
        return constraint_table(cib, session.view().now_ms, kind=kind, nodes=words[2:])
    resources = [resource_of(cib, word).id for word in words[1:] if word != "resources"]
    return constraint_table(cib, session.view().now_ms, resources, kind)
