"""`pcs constraint [config]`: constraints as pcs lists them."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import Final

from hashell.compat.pcs.constraints import locations as added
from hashell.compat.pcs.constraints.show_rules import described, score_text
from hashell.compat.pcs.job import Job, Shown
from hashell.compat.pcs.refusal import PcsUsage
from hashell.planning.expiry import remark
from hashelld.cib.references import names_in
from hashelld.model.constraint import Colocation, Constraint, Location, Order, ResourceSet, TicketConstraint
from hashelld.model.score import parse_score


Kind = type[Location] | type[Order] | type[Colocation] | type[TicketConstraint]


_KINDS: Final[tuple[Kind, ...]] = (Colocation, Location, Order, TicketConstraint)


def everything(job: Job) -> Shown:
    """`constraint [config]`."""
    if job.words:
        raise PcsUsage
    parts = (locations(job), orders(job), colocations(job), tickets(job))
    return Shown("\n".join(part.text for part in parts))


def _of(job: Job, kind: Kind) -> list[Constraint]:
    return [one for one in job.cib.constraints if isinstance(one, kind)]


def _id(job: Job, name: str) -> str:
    return f" (id:{name})" if job.has("--full") else ""


def is_asked_for(job: Job, constraint: Constraint) -> bool:
    """Does it pass the filter `resources [ID…]` or `nodes [NODE…]`, which only lists of locations have?"""
    by, *names = job.words or ("resources",)
    if by not in ("resources", "nodes"):
        raise PcsUsage
    if not names or not isinstance(constraint, Location):
        return True
    if by == "nodes":
        return constraint.node in names
    names = [name.removeprefix("resource%").removeprefix("%") for name in names]
    return f"regexp%{constraint.pattern}" in names or not names_in(constraint).isdisjoint(names)


def locations(job: Job) -> Shown:
    """`constraint location [config [resources [ID…] | nodes [NODE…]]]`."""
    found = [one for one in job.cib.constraints if isinstance(one, Location) and is_asked_for(job, one)]
    grouped: dict[tuple[str, str], list[Location]] = {}
    for one in found:
        if job.words[:1] == ("nodes",) and one.node and not one.sets:
            grouped.setdefault(("Node", one.node), []).append(one)
        elif not one.sets:
            grouped.setdefault(_subject(one), []).append(one)
    lines = ["Location Constraints:"]
    for (title, name), same in sorted(grouped.items(), key=lambda item: (item[0][0] != "Resource pattern", item[0])):
        lines += [
            f"  {title}: {name}",
            *(f"    {line}" for line in _location_lines(job, same, is_by_node=title == "Node")),
        ]
    return Shown("\n".join((*lines, *_set_lines(job, found))))


def _subject(location: Location) -> tuple[str, str]:
    return ("Resource", location.resource) if location.resource else ("Resource pattern", location.pattern or "")


def _location_lines(job: Job, locations: list[Location], *, is_by_node: bool) -> list[str]:
    lines: list[str] = []
    plain = [one for one in locations if not one.rules]
    titles = ("Allowed to run:", "Not allowed to run:") if is_by_node else ("Enabled on:", "Disabled on:")
    for title, is_wanted in zip(titles, (True, False), strict=True):
        same = [one for one in plain if ((parse_score(one.score or "0") or 0) >= 0) is is_wanted]
        lines += [title] if same else []
        for one in same:
            role = f" (role:{one.role})" if one.role else ""
            what = ": ".join(_subject(one)) if is_by_node else f"Node: {one.node}"
            lines.append(
                f"  {what} (score:{score_text(one.score)}){role}{_remarks(dict(one.options), '=')}{_id(job, one.id)}"
            )
    for one in locations:
        if one.rules:
            now_ms = job.view().now_ms
            lines.append(f"Constraint{remark(one.rules, now_ms)}: {one.id}{_remarks(dict(one.options), '=')}")
            for name, rule in added.rules_of(one):
                lines += [f"  {line}" for line in described(rule, name, has_ids=job.has("--full"), now_ms=now_ms)]
    return lines


def _remarks(options: Mapping[str, str], sign: str) -> str:
    return "".join(f" ({name}{sign}{value})" for name, value in options.items())


def _set(job: Job, owner: Constraint, at: int, resource_set: ResourceSet) -> str:
    options = {
        "action": resource_set.action,
        "require-all": None if resource_set.require_all is None else str(resource_set.require_all).lower(),
        "role": resource_set.role,
        "sequential": None if resource_set.sequential is None else str(resource_set.sequential).lower(),
    }
    given = [f"{name}={value}" for name, value in options.items() if value]
    return " ".join(("set", *resource_set.members, *given)) + _id(job, resource_set.id or f"{owner.id}-{at}")


def _with_sets(job: Job, title: str, constraints: Iterable[Constraint], plain: Callable[[Constraint], str]) -> Shown:
    if job.words:
        raise PcsUsage
    constraints = list(constraints)
    lines = [title, *(f"  {plain(one)}{_id(job, one.id)}" for one in constraints if not one.sets)]
    return Shown("\n".join((*lines, *_set_lines(job, constraints))))


def _set_lines(job: Job, constraints: Iterable[Constraint]) -> list[str]:
    in_sets = [one for one in constraints if one.sets]
    lines = ["  Resource Sets:"] if in_sets else []
    for one in in_sets:
        sets = " ".join(_set(job, one, at, each) for at, each in enumerate(one.sets))
        options = _options(one)
        lines.append(f"    {sets}{f' setoptions {options}' if options else ''}{_id(job, one.id)}")
    return lines


def _options(constraint: Constraint) -> str:
    match constraint:
        case Order():
            symmetrical = None if constraint.symmetrical is None else str(constraint.symmetrical).lower()
            given = {"kind": constraint.kind, "symmetrical": symmetrical}
        case Colocation():
            given = {"score": score_text(constraint.score)}
        case TicketConstraint():
            given = {"loss-policy": constraint.loss_policy, "ticket": constraint.ticket}
        case _:
            given = {"node": constraint.node, "score": constraint.score and score_text(constraint.score)}
    return " ".join(f"{name}={value}" for name, value in given.items() if value)


def orders(job: Job) -> Shown:
    """`constraint order [config]`."""

    def line(one: Constraint) -> str:
        assert isinstance(one, Order)
        more = "" if one.symmetrical in (None, True) else " (non-symmetrical)"
        first, then = one.first_action or "start", one.then_action or "start"
        return f"{first} {one.first} then {then} {one.then} (kind:{one.kind or 'Mandatory'}){more}"

    return _with_sets(job, "Ordering Constraints:", _of(job, Order), line)


def colocations(job: Job) -> Shown:
    """`constraint colocation [config]`."""

    def line(one: Constraint) -> str:
        assert isinstance(one, Colocation)
        roles = f" (rsc-role:{one.role})" if one.role else ""
        roles += f" (with-rsc-role:{one.with_role})" if one.with_role else ""
        more = _remarks(dict(one.options), ":")
        return f"{one.resource} with {one.with_resource} (score:{score_text(one.score)}){more}{roles}"

    return _with_sets(job, "Colocation Constraints:", _of(job, Colocation), line)


def tickets(job: Job) -> Shown:
    """`constraint ticket [config]`."""

    def line(one: Constraint) -> str:
        assert isinstance(one, TicketConstraint)
        return " ".join(filter(None, (one.role, one.resource, _options(one))))

    return _with_sets(job, "Ticket Constraints:", _of(job, TicketConstraint), line)


def references(job: Job) -> Shown:
    """`constraint ref ID…`."""
    if not job.words:
        raise PcsUsage
    lines: list[str] = []
    for name in job.words:
        found: list[str] = [one.id for kind in _KINDS for one in _of(job, kind) if name in names_in(one)]
        lines += [f"Resource: {name}", *(f"  {one}" for one in found or ["No Matches."])]
    return Shown("\n".join(lines))
