"""The commands of the level `history`: changes, their effects, and earlier configurations."""

from __future__ import annotations

from collections.abc import Callable
from functools import cache
from typing import Annotated

from msgspec.structs import replace

from hashell.configuration.lifetimes import now_of
from hashell.configuration.masking import shown, shown_pair
from hashell.configuration.selection import Selector
from hashell.errors import Refused, Usage
from hashell.grammar.kinds import Kind, Limit, ShowSecrets, always, flag, node_candidates, object_candidates, word
from hashell.grammar.offers import Stem
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.language.format import format_cib, unified
from hashell.outcomes import Candidate, Listing, Message, Outcome, Table
from hashell.planning.failures.output import FailureOutput
from hashell.session.marking import keeps_commands
from hashell.session.options import Window
from hashell.session.session import Session
from hashell.status.command_steps import steps_of
from hashell.status.entries import at_version, author_of, find, ids_of, in_words, listed_or_named, told
from hashell.status.events import events, logged, operated
from hashell.status.results import answer_of, answer_told, operations_between
from hashell.status.window import is_shown, matches, moment_of, newest
from hashell.views.events import Event
from hashell.views.times import local_time
from hashelld.cib.document import Cib
from hashelld.cib.edit import touched
from hashelld.cib.resources import members_of
from hashelld.model.number import is_number
from hashelld.wire.client import GetHistory, HistoryEntry, HistoryIs
from hashelld.wire.marks import LISTED


LEVEL = "history"
ENTRIES_ASKED = 10_000
"""How far back is looked; the daemon keeps fewer."""
CLEAR = "clear"


def _versions(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    """The latest commits, the newest first, each with its time and command."""
    entries = scope.recent_entries()
    found = []
    for back, entry in enumerate(reversed(entries), 1):
        if entry.edits and str(entry.version.serial) not in before:
            what = entry.author.command if entry.author and entry.author.command else entry.text
            if " " not in what.strip():  # A bare commit says nothing about its changes.
                what = f"{what} of {' '.join(sorted(touched(entry.edits)))}"
            found.append((entry, back, f"{local_time(entry.at_ms)} {what}"))
    return [
        *(Candidate(str(entry.version.serial), about) for entry, _back, about in found),
        Stem("-", rest=lambda: [Candidate(str(back), about) for _entry, back, about in found], is_listed=False),
    ]


def _moments(_scope: Scope, _before: tuple[str, ...]) -> list[Candidate]:
    return [Candidate(ago, "ago") for ago in ("10min", "1h", "8h", "24h")]


# What is not there any more has a history, too: no name is refused.
PastResource = Annotated[
    str, Kind(name="resource", help="a resource's id, or a regular expression", offer=object_candidates, is_value=True)
]
PastNode = Annotated[
    str, Kind(name="node", help="a node's name, or a regular expression", offer=node_candidates, is_value=True)
]
VersionRef = Annotated[
    str,
    Kind(name="version", help="a version or its number, as history log prints it; -1 is the newest", offer=_versions),
]
Pattern = Annotated[
    str, word(f"a regular expression; {CLEAR} shows everything again", offer=always(Candidate(CLEAR, "hide nothing")))
]
Moment = Annotated[str, word("2h (ago), today, 12:30, 2026-07-01, or '2026-07-01 12:30'", "time", _moments)]
All = Annotated[bool, flag("also show probes and monitors that succeeded")]
Agents = Annotated[bool, flag("also show the commits of agents, such as promotion scores")]


@command(
    LEVEL,
    "log",
    aliases=("list",),
    examples=(
        "history log",
        "history log --limit 10",
        "history log web",
        "history log --since 2h",
        "history log --agents",
    ),
)
def history_log(
    session: Session, *ids: PastResource, limit: Limit = 30, since: Moment | None = None, agents: Agents = False
) -> Outcome:
    """Show who changed what and when, newest last.

    With ids, it shows only changes of these objects. Without, it also shows commands that change no configuration, such
    as `cluster run`; one that is repeated between two changes is shown once. -1 and -2 in other commands skip these.
    """
    typed = " ".join(ids)
    if typed.startswith("-") and is_number(typed[1:]):  # As in `git log -5`.
        ids, limit = (), int(typed[1:])
    if any(one.startswith("-") for one in ids):
        raise Usage("An id cannot begin with '-'. For the newest entries, write --limit NUMBER.")
    window = window_of(session, since)
    wanted = frozenset(ids)
    entries = sorted((*all_entries(session), *_other_commands(session)), key=lambda e: e.version)
    found = [e for e in entries if is_shown(logged(e), window) and (not wanted or ids_of(e) & wanted)]
    meant = [e for e in found if agents or not e.agent]
    shown, cut = newest(meant, limit, "history log")
    notes = [cut if shown else "No entries."]
    notes += ["Commits of agents are left out: --agents shows them."] if len(meant) < len(found) else []
    rows, words = (
        tuple((str(e.version), local_time(e.at_ms), *author_of(e), text(e)) for e in shown) for text in (told, in_words)
    )
    return Table(
        columns=("version", "when", "who", "where", "what"),
        rows=rows,
        told=words,
        note=" ".join(notes).strip(),
        is_log=True,
    )


@command(LEVEL, "events", examples=("history events", "history events --since 10min", "history events --all"))
def history_events(session: Session, *, limit: Limit = 50, since: Moment | None = None, all_: All = False) -> Outcome:
    """Show what happened, newest last.

    It shows commits, nodes, failures, outages, moves, and the last starts and stops.

    With --all or --json, probes and monitors that succeeded are listed, too.
    """
    return latest_events(session, "history events", set(), limit, since, wants_routine=all_ or session.options.json)


@command(LEVEL, "resource", examples=("history resource web", "history resource web.*"))
def history_resource(
    session: Session,
    resource: PastResource,
    *more: PastResource,
    limit: Limit = 50,
    since: Moment | None = None,
    all_: All = False,
) -> Outcome:
    """Show what happened to resources.

    The list includes changes, operations, failures and outages. For a group or clone, it also covers the members.
    With --all or --json, probes and monitors that succeeded are listed, too.
    """
    cib = session.applied().cib
    names = {name for given in (resource, *more) for name in (given, *members_of(cib, given))}
    table = latest_events(session, "history resource", names, limit, since, wants_routine=all_ or session.options.json)
    return with_output(session, table, names, since)


@command(LEVEL, "node", examples=("history node node1",))
def history_node(
    session: Session, node: PastNode, *more: PastNode, limit: Limit = 50, since: Moment | None = None, all_: All = False
) -> Outcome:
    """Show what happened to nodes and on them.

    It shows changes, operations, failures, losses and fencing. With --all or --json, probes and monitors that succeeded
    are listed, too.
    """
    return latest_events(
        session, "history node", {node, *more}, limit, since, wants_routine=all_ or session.options.json
    )


@command(
    LEVEL, "show", examples=("history show 3.node1:17", "history show 17 web", "history show -2", "history show 17 xml")
)
def history_show(
    session: Session, version: VersionRef, *selection: Selector, show_secrets: ShowSecrets = False
) -> Outcome:
    """Print the configuration as of an earlier change.

    With ids, it prints only these objects.
    """
    entries = all_entries(session, version)
    cib, unknown = at_version(entries, find(entries, version), session.live.cib)
    wanted = frozenset(word for word in selection if word != "xml")
    missing = sorted(wanted - {o.id for o in cib.objects})
    if missing:
        raise Refused(f"There was no {', '.join(missing)} then, or it is older than the log.")
    chosen = Cib(tuple(o for o in cib.objects if not wanted or o.id in wanted))
    seen = shown(session, chosen)
    if "xml" in selection:
        from hashell.configuration.files import as_xml

        return Listing(text=as_xml(seen), language="xml")
    remark = f"# older than the log, and changed since: {' '.join(unknown)}\n" if unknown else ""
    return Listing(text=remark + format_cib(seen), language="crm")


@command(
    LEVEL, "diff", aliases=("wdiff",), examples=("history diff 3.node1:17", "history diff 12 17", "history diff -2 -1")
)
def history_diff(
    session: Session, version: VersionRef, other: VersionRef | None = None, *, show_secrets: ShowSecrets = False
) -> Outcome:
    """Show one change in full, or compare two versions."""
    entries, now = all_entries(session, version, other), session.live.cib
    at = find(entries, version)
    first, last = (at - 1, at) if other is None else (at, find(entries, other))
    (old, unknown), (new, _later) = at_version(entries, first, now), at_version(entries, last, now)
    old, new = shown_pair(session, old, new)
    names = str(entries[first].version) if first >= 0 else "before the log", str(entries[last].version)
    lines = []
    if other is None:
        lines.append(f"# {_headline(entries[last])}")
        # What it was is older than the log.
        lines += [f"-{name}" for name in sorted(ids_of(entries[last]) & set(unknown)) if new.find(name) is None]
    text = "".join(f"{line}\n" for line in lines) + unified(old, new, *names)
    return Listing(text=text, language="diff") if text else Message(text="No difference.")


@command(LEVEL, "transitions", aliases=("peinputs",), examples=("history transitions",))
def history_transitions(session: Session, *, limit: Limit = 20, since: Moment | None = None) -> Outcome:
    """List the changes that led to operations.

    Each row counts the operations; `history transition` shows them.

    Only the newest result of each operation on a node is known: older ones are not counted.
    """
    window = window_of(session, since)
    entries = [e for e in all_entries(session) if is_shown(logged(e), window)]
    rows = []
    for at, entry in enumerate(entries):
        until_ms = entries[at + 1].at_ms if at + 1 < len(entries) else 0
        found = operations_between(session.status(), entry.at_ms, until_ms)
        failed = sum(result.is_failed for _node, result in found)
        outcome = "" if not found else f"{failed} failed" if failed else "all done"
        rows.append((str(entry.version), local_time(entry.at_ms), str(len(found)), outcome, told(entry)))
    shown, cut = newest(rows, limit, "history transitions")
    note = cut if rows else "No entries."
    return Table(
        columns=("version", "when", "operations", "outcome", "cause"), rows=tuple(shown), note=note, is_log=True
    )


@command(LEVEL, "transition", examples=("history transition", "history transition 3.node1:17"))
def history_transition(session: Session, version: VersionRef | None = None) -> Outcome:
    """Show the operations that followed a change.

    Each operation is shown with its result. The default is the last change that caused any operations.
    """
    entries, status = all_entries(session, version), session.status()
    at = _newest_with_operations(session, entries) if version is None else find(entries, version)
    if at < 0:
        return Message(text="No operation is known.", data={"operations": []})
    until_ms = entries[at + 1].at_ms if at + 1 < len(entries) else 0
    found = operations_between(status, entries[at].at_ms, until_ms)
    rows, words = (
        tuple((local_time(r.started_ms), node, r.operation, r.resource, answer(r)) for node, r in found)
        for answer in (answer_of, answer_told)
    )
    return Table(
        title=_headline(entries[at]),
        columns=("when", "node", "operation", "resource", "outcome"),
        rows=rows,
        told=words,
        note="" if rows else "No operation followed, or newer ones have taken their place.",
    )


@command(LEVEL, "latest", examples=("history latest",))
def history_latest(session: Session) -> Outcome:
    """Show what the cluster did last, once it is idle."""
    if session.client.has_cluster:
        from hashell.planning.waiting.wait import settle_all

        settle_all(session)
    return history_transition(session)


@command(LEVEL, "info", aliases=("source", "refresh"), examples=("history info",))
def history_info(session: Session) -> Outcome:
    """Show the source, extent and filters of the history.

    Every command reloads the history.
    """
    entries, status, window = all_entries(session), session.status(), session.window
    operations = sum(len(view.status.operations) for view in status.nodes)
    rows = [
        ("source", f"the log of {session.client.software} on {status.node}" if status.node else session.client.name),
        ("entries", str(len(entries))),
        ("first", local_time(entries[0].at_ms) if entries else ""),
        ("last", local_time(entries[-1].at_ms) if entries else ""),
        ("operations known", str(operations)),
        ("nodes", " ".join(session.node_names())),
        ("resources", " ".join(r.id for r in session.live.cib.resources)),
        ("shown since", local_time(window.since_ms)),
        ("shown until", local_time(window.until_ms)),
        ("hidden", " ".join(window.hidden)),
    ]
    return Table(columns=("what", "is"), rows=tuple((name, value) for name, value in rows if value))


@command(
    LEVEL, "limit", aliases=("timeframe",), examples=("history limit 2h", "history limit 12:00 13:30", "history limit")
)
def history_limit(session: Session, since: Moment | None = None, until: Moment | None = None) -> Outcome:
    """Limit the history to a period, in this shell.

    Give a start time and, optionally, an end time. Without arguments, the limit is removed.
    """
    now_ms = now_of(session)
    since_ms = 0 if since is None else moment_of(since, now_ms)
    until_ms = 0 if until is None else moment_of(until, now_ms)
    if until_ms and until_ms < since_ms:
        raise Usage(f"{until} is before {since}")
    session.window = replace(session.window, since_ms=since_ms, until_ms=until_ms)
    bounds = [f"since {local_time(since_ms)}"] if since_ms else []
    bounds += [f"until {local_time(until_ms)}"] if until_ms else []
    text = f"Showing what happened {' '.join(bounds) or 'at any time'}."
    return Message(text=text, data={"since_ms": since_ms, "until_ms": until_ms})


@command(LEVEL, "exclude", examples=("history exclude monitor", "history exclude", "history exclude clear"))
def history_exclude(session: Session, pattern: Pattern | None = None) -> Outcome:
    """Hide entries that match a regular expression.

    The filter applies until this shell exits. Without an argument, the command lists the filters.
    """
    hidden = session.window.hidden
    if pattern == CLEAR:
        hidden = ()
    elif pattern is not None:
        matches(pattern, "")  # Refuse an invalid pattern now.
        hidden = (*hidden, pattern)
    session.window = replace(session.window, hidden=hidden)
    return Message(text=f"Hidden: {' '.join(hidden) or 'nothing'}.", data={"hidden": list(hidden)})


def all_entries(session: Session, *versions: str | None) -> tuple[HistoryEntry, ...]:
    """The log, with the commits of agents, and with these versions even if `history log` leaves them out."""
    request = GetHistory(ENTRIES_ASKED, with_agents=True, with_commands=any(versions))
    return listed_or_named(session.expect(request, HistoryIs).entries, *versions)


def _other_commands(session: Session) -> list[HistoryEntry]:
    """The commands that have left nothing but their record. They are asked for apart, so they crowd out no change."""
    if not keeps_commands(session.client):
        return []
    newest_of: dict[object, HistoryEntry] = {}
    changes = 0
    for step in steps_of(session.expect(GetHistory(ENTRIES_ASKED, with_commands=True), HistoryIs).entries):
        if listed_or_named(step.entries):
            changes += 1
        elif LISTED in step.mark.flags:
            newest_of[changes, step.command, author_of(step.entries[0])] = step.entries[0]
    return list(newest_of.values())


def answer_with_incidents(session: Session) -> HistoryIs:
    """The log and all incidents."""
    return session.expect(GetHistory(ENTRIES_ASKED, with_incidents=True), HistoryIs)


def window_of(session: Session, since: str | None) -> Window:
    """The period to show: that of `history limit`, or since the given time."""
    window = session.window
    return window if since is None else replace(window, since_ms=moment_of(since, now_of(session)))


def latest_events(
    session: Session, command: str, names: set[str], limit: int, since: str | None, *, wants_routine: bool
) -> Table:
    """The events of these names, or of all. Probes and monitors that succeeded are routine."""
    is_meant = concerning(names)
    window = window_of(session, since)
    answer = answer_with_incidents(session)
    known = events(answer.entries, session.status(), answer.incidents or ())
    known = [event for event in known if wants_routine or not event.is_routine]
    found = [event for event in known if is_meant(event) and is_shown(event, window)]
    shown, cut = newest(found, limit, command)
    return Table(
        columns=("when", "what", "about", "event"),
        headings=("when", "what", "event"),
        rows=tuple((local_time(e.at_ms), e.what, e.about, e.text) for e in shown),
        told=tuple((local_time(e.at_ms), e.kind, e.told) for e in shown),
        note=cut if shown else "Nothing is known.",
        is_log=True,
    )


def with_output(session: Session, table: Table, names: set[str], since: str | None) -> Table:
    """Add what the agent or unit wrote at the newest failure that is not cleared, unless its reason has it all."""
    window, is_meant = window_of(session, since), concerning(names)
    failures = [
        (view.node, result)
        for view in session.status().nodes
        for result in (*view.status.past_failures, *view.status.operations)
        if result.is_failed and is_meant(event := operated(view.node, result)) and is_shown(event, window)
    ]
    if not failures:
        return table
    node, last = max(failures, key=lambda failure: failure[1].ended_ms)
    lines = FailureOutput(session.client, session.status(), session.applied().cib).of(node, last)
    if all(line in last.reason for line in lines):
        return table
    heading = f"Output at the last failure ({last.operation} of {last.resource} on {node}):"
    return replace(table, note="\n".join((table.note, heading, *lines)).lstrip())


def concerning(names: set[str]) -> Callable[[Event], bool]:
    """Events of these names, or all without names; one that is not a name may be a regular expression."""

    @cache
    def is_meant(name: str) -> bool:
        return name in names or any(matches(pattern, name, is_whole=True) for pattern in names)

    is_meant("")  # Refuse an invalid pattern even if nothing has happened.
    return lambda event: not names or any(map(is_meant, event.names))


def _headline(entry: HistoryEntry) -> str:
    """`3.node1:17, 2026-07-01 12:00:00, root on node1: configure load update web.crm`."""
    who = " on ".join(part for part in author_of(entry) if part)
    return f"{entry.version}, {local_time(entry.at_ms)}{f', {who}' if who else ''}: {told(entry)}"


def _newest_with_operations(session: Session, entries: tuple[HistoryEntry, ...]) -> int:
    """Where the newest entry stands that an operation followed; -1: none."""
    found = operations_between(session.status(), 0, 0)
    newest_ms = found[-1][1].started_ms if found else -1
    return max((at for at, entry in enumerate(entries) if entry.at_ms <= newest_ms), default=-1)
