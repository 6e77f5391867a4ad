"""Constraints between sets of resources: `pcs constraint (order|colocation|ticket) set A B … set C … setoptions …`."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from hashell.compat.pcs.constraints.locations import constrained, score_of
from hashell.compat.pcs.constraints.relations import (
    ACTIONS,
    KINDS,
    LOSS,
    check_ticket,
    given,
    name_for,
    one_of,
    put_new,
    truth,
)
from hashell.compat.pcs.job import Changed, Job
from hashell.compat.pcs.line import pairs, parts
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashell.configuration.monitors import ROLES
from hashelld.model.constraint import Colocation, Order, ResourceSet, TicketConstraint


_OPTIONS: Final = ("action", "require-all", "role", "sequential")
_NAMED_MAX: Final = 3
"""So many resources show in the id that pcs makes up: by their first and last letters."""


def _read(job: Job, kind: str) -> tuple[tuple[ResourceSet, ...], dict[str, str], str]:
    """The sets, the options of the constraint, and the id that pcs makes up."""
    found = parts(job.words, ("set", "setoptions"), "set")
    groups = found.get("set", [])
    if not job.words or not all(groups):
        raise PcsUsage
    sets = tuple(_set(job, words) for words in groups)
    options = pairs(word for words in found.get("setoptions", ()) for word in words)
    named = [member for one in sets for member in one.members][:_NAMED_MAX]
    letters = "".join(f"{member[0]}{member[-1]}" for member in named)
    return sets, options, f"{kind}_set_{letters}"


def _set(job: Job, words: tuple[str, ...]) -> ResourceSet:
    end = next((at for at, word in enumerate(words) if "=" in word), len(words))
    options = given(pairs(words[end:]), _OPTIONS, "set")
    if not end:
        raise PcsUsage
    role = ROLES.get(options.get("role", "").lower())
    if "role" in options and role is None:
        names = "'Master', 'Promoted', 'Slave', 'Started', 'Stopped', 'Unpromoted'"
        raise PcsRefused(f"'{options['role']}' is not a valid role value, use {names}")
    return ResourceSet(
        members=tuple(constrained(job, word) for word in words[:end]),
        sequential=truth(options, "sequential"),
        require_all=truth(options, "require-all"),
        role=role,
        action=one_of(options, "action", ACTIONS),
    )


def _plain(sets: tuple[ResourceSet, ...]) -> list[ResourceSet]:
    return [replace(one, id=None, role=one.role and ROLES.get(one.role.lower())) for one in sets]


def order(job: Job) -> Changed:
    """`constraint order set …`."""
    sets, options, name = _read(job, "order")
    given(options, ("id", "kind", "symmetrical"), "order")
    made = Order(
        id=name_for(job, options, name),
        sets=sets,
        kind=one_of(options, "kind", KINDS),
        symmetrical=truth(options, "symmetrical"),
    )
    same = (one for one in job.cib.constraints if isinstance(one, Order) and _plain(one.sets) == _plain(sets))
    return put_new(job, made, same)


def colocation(job: Job) -> Changed:
    """`constraint colocation set …`."""
    sets, options, name = _read(job, "colocation")
    given(options, ("id", "score"), "colocation")
    made = Colocation(id=name_for(job, options, name), sets=sets, score=score_of(options.get("score", "INFINITY")))
    same = (one for one in job.cib.constraints if isinstance(one, Colocation) and _plain(one.sets) == _plain(sets))
    return put_new(job, made, same)


def ticket(job: Job) -> Changed:
    """`constraint ticket set … setoptions ticket=TICKET`."""
    sets, options, name = _read(job, "ticket")
    given(options, ("id", "loss-policy", "ticket"), "ticket constraint")
    if not options.get("ticket"):
        raise PcsRefused("required option 'ticket' is missing")
    check_ticket(options["ticket"])
    made = TicketConstraint(
        id=name_for(job, options, name),
        ticket=options["ticket"],
        sets=sets,
        loss_policy=one_of(options, "loss-policy", LOSS),
    )
    same = (
        one for one in job.cib.constraints
        if isinstance(one, TicketConstraint) and one.ticket == made.ticket and _plain(one.sets) == _plain(sets)
    )  # fmt: skip
    return put_new(job, made, same)
