"""The commands of the level `history` that show incidents: failures, outages, fencings, and lost nodes.

In `history outages`, a group is one row however often the cluster tries to start it meanwhile. So is a crash loop in
which the resource never works for more than a second.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Annotated

from msgspec.structs import replace

from hashell.commands.history import Moment, concerning, window_of, with_output
from hashell.errors import Refused
from hashell.grammar.kinds import Kind, Limit, node_candidates, object_candidates
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate, Incidents, Outcome, Table
from hashell.session.session import Session
from hashell.status.events import happened
from hashell.status.window import is_shown, newest
from hashell.views.incident_text import cause_of, grouped, lasted, merged, outcome_of, told
from hashell.views.times import local_time
from hashelld.model.incident import DOUBLE, FAILED, FAILURE, FENCING, LOST, OUTAGE, RESTARTED, WRONG_KEY, Incident
from hashelld.wire.client import GetHistory, HistoryIs


LEVEL = "history"


def _names(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    nodes = node_candidates(scope, before)
    return [*nodes, *object_candidates(scope, before)]


Name = Annotated[str, Kind(name="name", help="a resource or a node, or a regular expression", offer=_names)]


@command(LEVEL, "failures", examples=("history failures", "history failures web --since 12h", "history failures node1"))
def history_failures(session: Session, *names: Name, limit: Limit = 50, since: Moment | None = None) -> Outcome:
    """Show failed operations.

    Each entry shows the agent's output and how the cluster reacted. Failures are listed for up to 90 days, even after
    recovery or a cleanup. Every node shows the same list.
    """
    columns = ("when", "resource", "node", "failure", "times", "then")
    shown = _shown(_selected(session, names, since, (FAILURE,)), limit, "history failures", columns, _failure)
    rows = tuple((local_time(one.at_ms), one.resource, _failure_told(one)) for one in shown.incidents)
    shown = replace(shown, narrow_table=Table(columns=("when", "resource", "failure"), rows=rows))
    return replace(shown, table=with_output(session, shown.table, set(names), since))


@command(LEVEL, "outages", examples=("history outages", "history outages web --since 2026-07-01"))
def history_outages(session: Session, *names: Name, limit: Limit = 50, since: Moment | None = None) -> Outcome:
    """Show when and how long resources were down, and why.

    An outage begins when the resource last worked: with the last monitor that succeeded, with the last sign of life of
    a lost node, or with the stop when the cluster moved or restarted the resource. It ends when the resource has been
    started again. Resources that you stopped yourself are not listed. For a clone, an outage begins when no instance
    works; for a promotable clone, when none is promoted.

    A group is one row, and so is a crash loop. Planned interruptions, such as by standby, a move, a restart or a node
    that leaves, are listed apart. With --json, each member of a group and each crash is listed, with its service and
    is_planned.
    """
    found = _selected(session, names, since, (OUTAGE,))
    outages, cut = newest([one for one in found if not merged(one).is_planned], limit, "history outages")
    planned, planned_cut = newest([one for one in found if merged(one).is_planned], limit, "history outages")
    members = tuple(sorted((one for together in (*outages, *planned) for one in together), key=lambda one: one.at_ms))
    title, if_none = ("Outages", "None.") if planned else ("", "Nothing is recorded.")
    return Incidents(
        incidents=members,
        table=_outages(outages, title, cut if outages else if_none),
        planned_table=_outages(planned, "Planned", planned_cut) if planned else None,
        note=f"{cut} Planned: {planned_cut}".lstrip() if planned_cut else cut,
    )


@command(LEVEL, "fencings", examples=("history fencings", "history fencings node2 --since 7d"))
def history_fencings(session: Session, *names: Name, limit: Limit = 50, since: Moment | None = None) -> Outcome:
    """Show which nodes were fenced, and why.

    Each entry includes the device, the duration and the result.
    """
    columns = ("when", "node", "operation", "result", "device", "by", "took", "why")
    shown = _shown(_selected(session, names, since, (FENCING,)), limit, "history fencings", columns, _fencing)
    rows = tuple((local_time(one.at_ms), lasted(one), told(one)) for one in shown.incidents)
    status = session.status()
    if status.dc is None and status.fenced:
        later = "Without a DC, new attempts are not recorded yet. To see them: node fence-history"
        table = replace(shown.table, note=f"{shown.table.note} {later}".lstrip())
        shown = replace(shown, table=table, note=f"{shown.note} {later}".lstrip())
    return replace(shown, narrow_table=Table(columns=("when", "took", "fencing"), rows=rows))


@command(LEVEL, "splits", examples=("history splits", "history splits --since 24h"))
def history_splits(session: Session, *names: Name, limit: Limit = 50, since: Moment | None = None) -> Outcome:
    """Show lost nodes, and resources that ran twice.

    A resource can run on several nodes at once if the network between them fails and they are not fenced. If that has
    happened, compare its data on those nodes. The command also lists hosts with a wrong cluster key.
    """
    columns = ("since", "lasted", "what", "event")
    found = _selected(session, names, since, (LOST, DOUBLE, WRONG_KEY))
    return _shown(found, limit, "history splits", columns, _split)


def _shown(
    found: list[list[Incident]],
    limit: int,
    command: str,
    columns: tuple[str, ...],
    row_of: Callable[[Incident], tuple[str, ...]],
) -> Incidents:
    shown, cut = newest([together[0] for together in found], limit, command)
    table = Table(columns=columns, rows=tuple(map(row_of, shown)), note=cut if shown else "Nothing is recorded.")
    return Incidents(incidents=tuple(shown), table=table, note=cut)


def _selected(
    session: Session, names: tuple[str, ...], since: str | None, kinds: tuple[str, ...]
) -> list[list[Incident]]:
    """The incidents that are asked for; those of a group that count as one are in one list."""
    known = session.expect(GetHistory(1, with_incidents=True), HistoryIs).incidents
    if known is None:
        who = f"{session.client.software} keeps" if session.client.software else "A file has"
        raise Refused(f"{who} no record of incidents. To see what is known: history events")
    window, is_meant = window_of(session, since), concerning(set(names))
    found = [(happened(*together), together) for together in grouped(one for one in known if one.kind in kinds)]
    return [together for event, together in found if is_meant(event) and is_shown(event, window)]


def _outages(found: Sequence[list[Incident]], title: str, note: str) -> Table:
    rows = tuple(_outage(merged(together)) for together in found)
    columns = ("since", "lasted", "resource", "cause", "then")
    return Table(title=title, columns=columns, rows=rows, note=note)


def _failure(one: Incident) -> tuple[str, ...]:
    return local_time(one.at_ms), one.resource, one.node, cause_of(one), str(one.times), outcome_of(one)


def _failure_told(one: Incident) -> str:
    """The failure, which names the node, and what followed."""
    often = f", {one.times} times" if one.times > 1 else ""
    is_in_place = one.outcome == RESTARTED and one.to in ("", one.node)
    return f"{cause_of(one)}{often}; {'restarted' if is_in_place else outcome_of(one)}"


def _outage(one: Incident) -> tuple[str, ...]:
    return local_time(one.at_ms), lasted(one) or "lasts", one.resource, one.reason, outcome_of(one)


def _fencing(one: Incident) -> tuple[str, ...]:
    failed = f"FAILED: {one.error}" + (f" ({one.times} times)" if one.times > 1 else "")
    result = failed if one.outcome == FAILED else one.outcome
    return local_time(one.at_ms), one.node, one.operation, result, one.device, one.by, lasted(one), one.reason


def _split(one: Incident) -> tuple[str, ...]:
    return local_time(one.at_ms), lasted(one) or "lasts", one.kind, told(one)
