"""`pcs constraint order`, `colocation` and `ticket` between single resources, and `constraint remove`."""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import Final

from hashell.compat.pcs.constraints.locations import INFINITY, constrained, role_of, score_of, without_rule
from hashell.compat.pcs.job import Changed, Job, check_new_id, free_id
from hashell.compat.pcs.line import pairs
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashell.compat.pcs.resources.removing import without
from hashell.configuration.monitors import ROLES
from hashelld.cib.document import Cib
from hashelld.cib.edit import Delete, Put, apply
from hashelld.model.constraint import Colocation, Constraint, Order, TicketConstraint
from hashelld.model.ids import ConstraintId
from hashelld.model.resource import Group


ACTIONS: Final = ("start", "promote", "stop", "demote")
KINDS: Final = ("Optional", "Mandatory", "Serialize")
LOSS: Final = ("fence", "stop", "freeze", "demote")
_SCORE_WORD: Final = re.compile(r"[+-]?(?:\d+|INFINITY)\Z")
_TICKET: Final = re.compile(r"[A-Za-z0-9-]{1,63}\Z")
_ORDER_OPTIONS: Final = ("id", "kind", "require-all", "score", "symmetrical")
_SYMMETRY: Final = {"symmetrical": "symmetrical=true", "nonsymmetrical": "symmetrical=false"}
_COLOCATION_OPTIONS: Final = ("id", "influence", "node-attribute", "rsc-role", "score", "with-rsc-role")


def given(options: dict[str, str], known: Iterable[str], kind: str) -> dict[str, str]:
    """The options, if all of them are known."""
    known = tuple(known)
    unknown = [name for name in options if name not in known]
    if unknown:
        listed = ", ".join(f"'{name}'" for name in known)
        raise PcsRefused(f"invalid {kind} option '{unknown[0]}', allowed options are: {listed}")
    return options


def one_of(options: dict[str, str], name: str, values: Iterable[str]) -> str | None:
    """The value of an option that only has these values."""
    value = options.get(name)
    known = {one.lower(): one for one in values}
    if value is not None and value.lower() not in known:
        raise PcsRefused(f"'{value}' is not a valid {name} value, use {', '.join(map(repr, known.values()))}")
    return None if value is None else known[value.lower()]


def truth(options: dict[str, str], name: str) -> bool | None:
    """The value of an option that is true or false."""
    text = one_of(options, name, ("false", "true"))
    return None if text is None else text == "true"


def kind_of(options: dict[str, str]) -> str | None:
    """The kind of an order. Old lines have a score in its place, where 0 means that the order is optional."""
    if "score" not in options:
        return one_of(options, "kind", KINDS)
    if "kind" in options:
        raise PcsRefused("you cannot specify both kind and score")
    return "Mandatory" if score_of(options["score"]).strip("+-0") else "Optional"


def put_new(job: Job, made: Constraint, is_same: Iterable[Constraint]) -> Changed:
    """Add a constraint, unless another one says the same."""
    found = next(iter(is_same), None)
    if found is not None and not job.is_forced:
        raise PcsRefused(f"duplicate constraint already exists, use --force to override\n  (id:{found.id})")
    return Changed(apply(job.cib, (Put(made),)))


def name_for(job: Job, options: dict[str, str], generated: str) -> ConstraintId:
    """The id that was given, or the one that pcs makes up."""
    wanted = options.get("id")
    return ConstraintId(check_new_id(job.cib, wanted, "constraint id") if wanted else free_id(job.cib, generated))


def order(job: Job) -> Changed:
    """`constraint order [ACTION] A then [ACTION] B [kind=…]`."""
    words = [_SYMMETRY.get(word, word) if job.cib.find(word) is None else word for word in job.words]
    if words.count("then") > 1:
        raise PcsUsage("Multiple 'then's cannot be specified. Use 'constraint order set' for more than two resources.")
    if "then" not in words:
        raise PcsUsage
    at = words.index("then")
    end = next((i for i in range(at + 1, len(words)) if "=" in words[i]), len(words))
    first_action, first = _acting(words[:at])
    then_action, then = _acting(words[at + 1 : end])
    options = given(pairs(words[end:]), _ORDER_OPTIONS, "order")
    kind, score = kind_of(options), options.get("score")
    made = Order(
        id=name_for(job, options, f"order-{first}-{then}-{score or kind or 'mandatory'}"),
        first=constrained(job, first),
        then=constrained(job, then),
        first_action=first_action,
        then_action=then_action,
        kind=kind,
        symmetrical=truth(options, "symmetrical"),
        options=(("require-all", options["require-all"].lower()),) if truth(options, "require-all") is not None else (),
    )

    def meaning(one: Order) -> tuple[object, ...]:
        return one.first, one.then, one.first_action or "start", one.then_action or "start"

    same = (
        one for one in job.cib.constraints if isinstance(one, Order) and one.first and meaning(one) == meaning(made)
    )
    _refuse_against_group(job, made)
    return put_new(job, made, same)


def _refuse_against_group(job: Job, made: Order) -> None:
    """Neither resource could start, because each would wait for the other. pcs also refuses the harmless direction."""
    group = job.cib.parent_of(made.first or "")
    is_start = (made.first_action, made.then_action) == ("start", "start")
    if isinstance(group, Group) and is_start and made.then in group.members[: group.members.index(made.first)]:
        raise PcsRefused("Cannot create an order constraint for resources in the same group")


def _acting(words: list[str]) -> tuple[str, str]:
    if len(words) == 2 and words[0] in ACTIONS:
        return words[0], words[1]
    if len(words) != 1:
        raise PcsUsage
    return "start", words[0]


def order_remove(job: Job) -> Changed:
    """`constraint order remove ID…`: take resources out of all orders."""
    if not job.words:
        raise PcsUsage
    cib = job.cib
    for name in job.words:
        orders = [one for one in cib.constraints if isinstance(one, Order)]
        others = Cib(tuple(o for o in cib.objects if not isinstance(o, Order)))
        left = without(Cib(tuple(orders)), frozenset({name}))
        if left.objects == tuple(orders):
            raise PcsRefused("No matching resources found in ordering list")
        cib = Cib((*others.objects, *left.objects))
    return Changed(cib)


def _with_role(words: list[str]) -> tuple[str | None, str]:
    """`[ROLE] RESOURCE`; the words are used up."""
    if not words:
        raise PcsUsage
    role = ROLES.get(words[0].lower()) if len(words) > 1 and words[1] != "with" and "=" not in words[1] else None
    if role is not None and not _SCORE_WORD.match(words[1]):
        words.pop(0)
        return role, words.pop(0)
    return None, words.pop(0)


def colocation(job: Job) -> Changed:
    """`constraint colocation add [ROLE] A with [ROLE] B [SCORE] [NAME=VALUE…]`; in old lines without `with`."""
    words = list(job.words)
    role, resource = _with_role(words)
    if words[:1] == ["with"]:
        words.pop(0)
    with_role, other = _with_role(words)
    # Only a score that stands alone shows in the id.
    typed = score_of(words.pop(0)) if words and "=" not in words[0] else None
    options = given(pairs(words), _COLOCATION_OPTIONS, "colocation")
    roles = [role_of(options.get(name)) for name in ("rsc-role", "with-rsc-role")]
    for word, option in ((role, roles[0]), (with_role, roles[1]), (typed, options.get("score"))):
        if word and option and word != option:
            raise PcsRefused(f"'{word}' and '{option}' contradict each other")
    more = tuple((name, options[name]) for name in ("node-attribute", "influence") if name in options)
    made = Colocation(
        id=name_for(job, options, f"colocation-{resource}-{other}-{typed or INFINITY}"),
        resource=constrained(job, resource),
        with_resource=constrained(job, other),
        role=role or roles[0],
        with_role=with_role or roles[1],
        score=score_of(options.get("score", typed or INFINITY)),
        options=more,
    )

    def meaning(one: Colocation) -> tuple[object, ...]:
        return one.resource, one.with_resource, one.role or "Started", one.with_role or "Started"

    same = (
        one for one in job.cib.constraints
        if isinstance(one, Colocation) and one.resource and meaning(one) == meaning(made)
    )  # fmt: skip
    return put_new(job, made, same)


def colocation_remove(job: Job) -> Changed:
    """`constraint colocation remove A B`."""
    if len(job.words) != 2:
        raise PcsUsage
    pair = set(job.words)
    gone = tuple(
        Delete(one.id)
        for one in job.cib.constraints
        if isinstance(one, Colocation) and {one.resource, one.with_resource} == pair
    )
    if not gone:
        raise PcsRefused("No matching resources found in ordering list")
    return Changed(apply(job.cib, gone))


def check_ticket(name: str) -> None:
    """Refuse a ticket's name that booth would not take."""
    if _TICKET.match(name) is None:
        raise PcsRefused(f"booth ticket name '{name}' is not valid, use up to 63 alphanumeric characters or dash")


def ticket(job: Job) -> Changed:
    """`constraint ticket add TICKET [ROLE] RESOURCE [loss-policy=…]`."""
    if len(job.words) < 2:
        raise PcsUsage
    name, *words = job.words
    check_ticket(name)
    role, resource = _with_role(words)
    options = given(pairs(words), ("id", "loss-policy"), "ticket constraint")
    suffix = f"-{role}" if role else ""
    made = TicketConstraint(
        id=name_for(job, options, f"ticket-{name}-{resource}{suffix}"),
        ticket=name,
        resource=constrained(job, resource),
        role=role,
        loss_policy=one_of(options, "loss-policy", LOSS),
    )
    same = (
        one for one in job.cib.constraints
        if isinstance(one, TicketConstraint)
        and (one.ticket, one.resource, one.role) == (made.ticket, made.resource, made.role)
    )  # fmt: skip
    return put_new(job, made, same)


def ticket_remove(job: Job) -> Changed:
    """`constraint ticket remove TICKET RESOURCE`."""
    if len(job.words) != 2:
        raise PcsUsage
    name, resource = job.words
    tickets = [one for one in job.cib.constraints if isinstance(one, TicketConstraint) and one.ticket == name]
    left = without(Cib(tuple(tickets)), frozenset({resource})).objects
    if left == tuple(tickets):
        raise PcsRefused("no matching ticket constraint found")
    kept = {one.id for one in left}
    gone = tuple(Delete(one.id) for one in tickets if one.id not in kept)
    return Changed(apply(job.cib, (*map(Put, left), *gone)))


def remove(job: Job) -> Changed:
    """`constraint remove ID…`: constraints, or rules of locations."""
    if not job.words:
        raise PcsUsage
    cib = job.cib
    known = {one.id for one in cib.constraints}
    for name in job.words:
        after = apply(cib, (Delete(name),)) if name in known else without_rule(cib, name)
        if after is None:
            raise PcsRefused(f"Unable to find constraint - '{name}'")
        cib = after
    return Changed(cib)
