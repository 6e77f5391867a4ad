"""Entries that the history keeps although agents' commits or renewals of tickets have pushed them out of the log.

An agent may commit in every monitor, and booth renews a ticket for ever. Without this, users could go back no further
than a few minutes.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from itertools import groupby
from typing import Final

import msgspec

from hashelld.cib.document import Cib, key_of
from hashelld.cib.edit import Edit, Put, apply
from hashelld.wire.log import Barrier, Checkpoint, Commit, Earlier, Entry, Founding, TicketChange
from hashelld.wire.marks import is_command_record


BYTES_MAX: Final = 2 << 20
"""They are part of a checkpoint, which has to fit into one message."""
_TOGETHER: Final = "several commits of agents"


def is_of_agent(entry: Entry) -> bool:
    """Is it the commit of an agent?"""
    return isinstance(entry.change, Commit) and bool(entry.change.agent)


def is_renewal(entry: Entry) -> bool:
    """Does it only repeat the state of a ticket, with a later time?"""
    return isinstance(entry.change, TicketChange) and not entry.change.text


def is_told(entry: Entry) -> bool:
    """Does it belong into the history?"""
    return not isinstance(entry.change, Barrier) and not is_renewal(entry)


def extended(base: Checkpoint | None, dropped: Iterable[Entry], room: int) -> Earlier | None:
    """What is kept when the entries after a base are dropped: the newest `room` that are not agents', and all after."""
    known = Earlier(Cib(), ()) if base is None else base.earlier or Earlier(base.cib, ())
    entries = list(_folded(filter(is_told, (*known.entries, *dropped))))
    first, size = len(entries), 0
    while first > 0 and room > 0 and (size := size + len(msgspec.msgpack.encode(entries[first - 1]))) <= BYTES_MAX:
        first -= 1
        room -= not (is_of_agent(entries[first]) or is_command_record(entries[first].change))
    if first == len(entries):
        return None
    cib, edits = known.cib, list[Edit]()
    for change in (entry.change for entry in entries[:first]):
        if isinstance(change, Founding):
            cib, edits = change.cib, []
        elif isinstance(change, Commit):
            edits += change.edits
    return Earlier(apply(cib, tuple(edits)), tuple(entries[first:]))


def documents(earlier: Earlier) -> dict[int, Cib]:
    """The configuration after each of the entries, and before each that stands for one version, by serial."""
    found, cib = {}, earlier.cib
    for entry in earlier.entries:
        if not is_of_agent(entry):
            found[entry.version.serial - 1] = cib
        found[entry.version.serial] = cib = _after(cib, entry)
    return found


def _after(cib: Cib, entry: Entry) -> Cib:
    if isinstance(entry.change, Founding):
        return entry.change.cib
    return apply(cib, entry.change.edits) if isinstance(entry.change, Commit) else cib


def _folded(entries: Iterable[Entry]) -> Iterator[Entry]:
    """Commits of agents that follow each other become one. They only ever put whole objects."""
    for is_agents, group in groupby(entries, is_of_agent):
        run = list(group)
        commits = [entry.change for entry in run if isinstance(entry.change, Commit)]
        if not is_agents or len(run) == 1:
            yield from run
            continue
        edits = {key_of(edit.object): edit for one in commits for edit in one.edits if isinstance(edit, Put)}
        author = msgspec.structs.replace(commits[-1].author, command=_TOGETHER)
        change = msgspec.structs.replace(commits[-1], edits=tuple(edits.values()), author=author)
        yield msgspec.structs.replace(run[-1], change=change)
