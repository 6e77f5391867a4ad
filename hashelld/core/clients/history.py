"""The cluster's log as shells show it: one line of text for each entry."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from hashelld.cib.document import Cib
from hashelld.cib.edit import Edit, Put
from hashelld.cib.summary import Summaries
from hashelld.core.earlier import is_of_agent, is_told
from hashelld.core.log import BY_ADMIN, TAKEOVER_DELAY
from hashelld.core.state import NodeState
from hashelld.model.secrecy.texts import masked_command
from hashelld.model.wording import listed
from hashelld.wire.client import HistoryEntry
from hashelld.wire.codec import fitting
from hashelld.wire.log import (
    Admission,
    Author,
    Barrier,
    Change,
    Commit,
    Confirmation,
    Departure,
    ElectorateChange,
    Entry,
    Founding,
    Operation,
    PathChange,
    PathState,
    Return,
    TicketChange,
)
from hashelld.wire.marks import is_command_record, login_of, mark_of


HISTORY_BYTES_MAX: Final = 32 << 20
"""Older entries are left out of an answer, so that it can be sent."""
_COMMAND_MS: Final = 600_000
"""After this time, a pid may be that of another shell. It only decides which name is shown."""


def history(
    state: NodeState, limit: int, *, with_agents: bool = False, with_commands: bool = False
) -> tuple[HistoryEntry, ...]:
    """The newest acknowledged entries that people care about, newest last. Agents' commits do not count for `limit`."""
    log = state.log
    found = [one for one in log.past() if is_told(one) and (with_commands or not is_command_record(one.change))]
    if with_commands:  # The DC answers before a quorum has the record, and `undo` may be the very next request.
        found += (one for one in log.entries_after(log.acknowledged.serial) if is_command_record(one.change))
    counted = [at for at, entry in enumerate(found) if not is_of_agent(entry)][-limit:]
    is_cut = len(counted) == limit or not with_agents
    shown = found[counted[0] if counted else len(found) :] if is_cut else found
    summaries = Summaries((log.cib_at(shown[0].version.serial - 1) if shown else None) or Cib())
    logins = _logins([*log.past(), *log.entries_after(log.acknowledged.serial)])
    told = []
    for entry in shown:
        if isinstance(entry.change, Founding):
            summaries = Summaries(entry.change.cib)
        words = summaries.of(entry.change.edits) if isinstance(entry.change, Commit) else _words(entry.change)
        if with_agents or not is_of_agent(entry):
            agent = entry.change.agent if isinstance(entry.change, Commit) else ""
            mark = mark_of(entry.change) if with_commands else None
            login = logins.get(entry.version.serial, "")
            told.append(replace(_history_entry(entry), words=words, agent=agent, mark=mark, login=login))
    return tuple(told[len(told) - fitting(reversed(told), HISTORY_BYTES_MAX) :])


def _logins(entries: list[Entry]) -> dict[int, str]:
    """Who has called sudo, by serial. A cleanup or a fencing has no mark, but its shell then records the command."""
    found = {}
    next_marked: dict[object, Entry] = {}
    for entry in reversed(entries):
        if (author := author_of(entry.change)) is None:
            continue
        process = author.user, author.node, author.pid
        if isinstance(entry.change, Commit) or is_command_record(entry.change):
            next_marked[process] = entry
        if (marked := next_marked.get(process)) and marked.at_ms - entry.at_ms <= _COMMAND_MS:
            found[entry.version.serial] = login_of(marked.change)
    return found


def author_of(change: Change) -> Author | None:
    """Who asked for a change; None for what the cluster does by itself."""
    return change.author if isinstance(change, Commit | ElectorateChange | Operation | TicketChange) else None


def _words(change: Change) -> str:
    """An entry as a sentence, where its text is not one."""
    match change:
        case Founding():
            return f"the cluster was founded by {listed(sorted(change.electorate.votes))}"
        case ElectorateChange():
            voters = sorted(change.electorate.votes)
            who = f"{voters[0]} now votes alone" if len(voters) == 1 else f"{listed(voters)} now vote"
            return f"{who}: {change.reason}"
        case Confirmation(node=node, by=by):
            if by == TAKEOVER_DELAY:
                return f"{node} counts as off: it was not fenced, but takeover_delay has passed"
            user = by.removeprefix(BY_ADMIN)
            return f"{node} is off, as {user} has confirmed" if user != by else f"{node} is off, as {by} reports"
        case _:
            return ""


_OF_A_NODE: Final = {Departure: "left cleanly", Return: "is back", Admission: "was added as a remote node"}
_PATHS: Final[dict[PathState | None, str]] = {
    PathState.UNCERTAIN: "may be cut off by",
    PathState.CUT: "is cut off by",
    PathState.RESTORING: "gets its access back from",
    PathState.CONFIRMING: "is confirming its access through",
    None: "has access again through",
}


def _path_text(change: PathChange) -> str:
    return f"{change.node} {_PATHS[change.state]} {' '.join(change.devices)}"


def _history_entry(entry: Entry) -> HistoryEntry:
    change = entry.change
    edits: tuple[Edit, ...] = ()
    text = ""
    match change:
        case Commit():
            edits = change.edits
            named = [e.object.id if isinstance(e, Put) else f"-{e.id}" for e in change.edits]
            text = change.author.command or "changed " + " ".join(named)
        case Founding():
            text = "cluster founded by " + " ".join(sorted(change.electorate.votes))
        case ElectorateChange():
            text = f"electorate {' '.join(sorted(change.electorate.votes))}: {change.reason}"
        case Departure() | Return() | Admission():
            text = f"{change.node} {_OF_A_NODE[type(change)]}"
        case Confirmation():
            text = f"{change.node} is confirmed off by {change.by}"
        case PathChange():
            text = _path_text(change)
        case Operation() | TicketChange():
            text = change.text
        case Barrier():
            text = f"{entry.version.epoch.node} became DC"
    kind, author = "ticket" if isinstance(change, TicketChange) else type(change).__name__.lower(), author_of(change)
    # Earlier releases stored some commands with their secrets.
    text, author = masked_command(text), author and replace(author, command=masked_command(author.command))
    return HistoryEntry(version=entry.version, at_ms=entry.at_ms, kind=kind, text=text, author=author, edits=edits)
