"""Groups the entries of the log into steps, one for each command, and finds those of a user. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

import msgspec

from hashell.status.entries import author_of, in_words, told
from hashell.views.times import local_time
from hashelld.cib.agents_values import DRBD_BAN
from hashelld.cib.edit import Delete, Put, touched
from hashelld.cib.moves import PREFER, is_move
from hashelld.cib.procedures import SET_IDS
from hashelld.cib.restarts import is_pin
from hashelld.model.ids import Version
from hashelld.wire.client import HistoryEntry
from hashelld.wire.marks import AUTOMATIC, PROCEDURE, UNFINISHED, Mark, person_of


_NO_MARK: Final = Mark(step="")


class Step(msgspec.Struct, frozen=True):
    """The entries of one command, the oldest first."""

    entries: tuple[HistoryEntry, ...]

    @property
    def version(self) -> Version:
        """The version by which it is named."""
        return (self.commits or self.entries)[0].version

    @property
    def commits(self) -> tuple[HistoryEntry, ...]:
        """The entries that have changed the configuration."""
        return tuple(one for one in self.entries if one.edits)

    @property
    def changed(self) -> frozenset[str]:
        """The ids of what it has changed, without the records of procedures."""
        return frozenset(name for one in self.entries for name in touched(one.edits)).difference(SET_IDS)

    @property
    def mark(self) -> Mark:
        """The mark of its last entry that has one; an empty one if an earlier release has stored none."""
        return next((one.mark for one in reversed(self.entries) if one.mark), _NO_MARK)

    @property
    def person(self) -> str:
        """Who has run it."""
        return person_of(author_of(self.entries[0])[0], self.mark.login)

    @property
    def command(self) -> str:
        """What it was, as `history log` says it. What only the first of several commits has changed is left out."""
        entry = next((one for one in self.entries if one.mark), self.entries[0])
        return told(entry) if len(self.commits) > 1 else in_words(entry)

    @property
    def told(self) -> str:
        """`resource stop web (by anna on node1, 2026-07-01 12:30:00)`."""
        node = author_of(self.entries[0])[1]
        who = f"{self.person or 'an unknown user'}{f' on {node}' if node else ''}"
        return f"{self.command} (by {who}, {local_time(self.entries[0].at_ms)})"

    @property
    def is_automatic(self) -> bool:
        """Was it made by an agent, DRBD's handler or the demo?"""
        is_handler = not self.mark.undoes and {name.startswith(DRBD_BAN) for name in self.changed} == {True}
        return bool(self.entries[0].agent) or AUTOMATIC in self.mark.flags or is_handler

    @property
    def is_procedure(self) -> bool:
        """Is it a part of work on machines, such as a rolling run?"""
        return PROCEDURE in self.mark.flags or any(touched(one.edits) & SET_IDS.keys() for one in self.entries)

    @property
    def is_whole(self) -> bool:
        """Does the log still have its first commit?"""
        return not (self.entries[0].mark or _NO_MARK).number


def steps_of(entries: Sequence[HistoryEntry]) -> list[Step]:
    """The commands in a log, in the order in which they ended."""
    groups: list[list[HistoryEntry]] = []
    marked: dict[tuple[str, str], list[HistoryEntry]] = {}
    latest: dict[object, list[HistoryEntry]] = {}
    for entry in entries:
        if (author := entry.author) is None:
            continue
        process = author.user, author.node, author.pid, entry.agent
        group = marked.get((author.user, entry.mark.step)) if entry.mark else None
        if group is None and process in latest and _continues(latest[process], entry):
            group = latest[process]
        if group is None:
            groups.append(group := [])
        group.append(entry)
        latest[process] = group
        if entry.mark:
            marked[author.user, entry.mark.step] = group
    return sorted((Step(tuple(group)) for group in groups), key=lambda one: one.entries[-1].version)


def step_with(steps: Sequence[Step], entry: HistoryEntry) -> Step:
    """The command that has made an entry."""
    return next((one for one in steps if entry in one.entries), Step((entry,)))


def standing(steps: Sequence[Step]) -> list[Step]:
    """The commands that were not taken back, without the undos themselves. An undo that was taken back is void."""
    undone: set[int] = set()
    found = []
    for step in reversed(steps):
        if step.version.serial in undone:
            continue
        if not step.mark.undoes:
            found.append(step)
        elif UNFINISHED not in step.mark.flags:
            undone.add(step.mark.undoes)
    return found[::-1]


def interrupted_undo(steps: Sequence[Step], step: Step) -> Step | None:
    """The undo that has reversed the commits of a command, but has not seen its resources arrive."""
    last = next((one for one in reversed(steps) if one.mark.undoes == step.version.serial), None)
    return last if last is not None and UNFINISHED in last.mark.flags else None


def own_steps(steps: Sequence[Step], user: str, login: str) -> list[Step]:
    """The standing commands that are, or may be, this person's: without a mark, the caller of sudo is not known."""
    person = person_of(user, login)
    return [
        one
        for one in standing(steps)
        if not one.is_automatic and (one.person == person or (one.person == user and not one.mark.step))
    ]


def _continues(group: list[HistoryEntry], entry: HistoryEntry) -> bool:
    """Does an entry belong to the last command of its process, although no marks say so?

    The daemon logs a cleanup or a fencing itself, before the shell's record. Old entries and Pacemaker have no marks
    at all; there, the commands that commit twice are recognized by their second commit.
    """
    first = group[0]
    if first.mark or first.agent:
        return False
    if len(group) > 1:  # Only a restart has a third commit, which deletes its pins.
        pins = {edit.object.id for edit in first.edits if isinstance(edit, Put) and is_pin(edit.object)}
        return len(group) == 2 and bool(pins) and not entry.mark and touched(entry.edits) == pins
    if not first.edits or not entry.edits or entry.mark:
        return not first.edits and not entry.edits and entry.mark is not None and not entry.mark.undoes
    if first.author != entry.author or entry.author is None:
        return False
    words = entry.author.command.split()
    if "restart" in words[:3]:
        return touched(first.edits) >= touched(entry.edits)
    made = {edit.object.id for edit in first.edits if isinstance(edit, Put) and is_move(edit.object.id)}
    is_temporary = any(name.startswith(PREFER) or name.endswith("-restart") for name in made)
    return is_temporary and all(isinstance(edit, Delete) for edit in entry.edits) and touched(entry.edits) == made
