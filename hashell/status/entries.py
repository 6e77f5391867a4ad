"""The entries of the cluster's log: what they say, which one a user means, and the configuration at each. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Final

from hashell.errors import NoSuch
from hashelld.cib.document import Cib, Object, candidate_keys, key_of
from hashelld.cib.edit import Delete, Edit, Put
from hashelld.model.ids import Epoch, NodeId, Version
from hashelld.model.secrecy.texts import masked_command
from hashelld.wire.client import HistoryEntry
from hashelld.wire.marks import person_of


FOUNDING: Final = "founding"
_NODE: Final = "node:"
"""Begins the keys of nodes."""
_COMMITTING: Final = ("commit", "up", "back", "end", "cd", "quit", "exit", "bye")
"""The commands that commit a draft, or ask whether to do so. They say nothing of what is in it."""


def author_of(entry: HistoryEntry) -> tuple[str, str]:
    """Who, and on which node; empty for what nobody in particular did."""
    if entry.author is None:
        return "", ""
    who = f"agent of {entry.agent}" if entry.agent else person_of(entry.author.user, entry.login)
    return who, entry.author.node or ""


def told(entry: HistoryEntry) -> str:
    """What an entry says, without secrets: the command of a commit, unless that was just `commit`."""
    if not entry.edits:
        return masked_command(entry.text or (entry.author.command if entry.author else "") or entry.kind)
    if entry.text:
        return _changed(entry) if _is_committing(entry.text) else masked_command(entry.text)
    program = entry.author.command if entry.author is not None else ""  # Pacemaker knows only that.
    return f"{_changed(entry)} (with {program})" if len(program.split()) == 1 else _changed(entry)


def in_words(entry: HistoryEntry) -> str:
    """The same for people. A command that does not name what it has changed is followed by that."""
    text = told(entry)
    if not entry.edits:
        return entry.words or text
    changed = _changed(entry)
    named = set(re.findall(r"[\w-]+", text)) & {*ids_of(entry), *re.findall(r"([\w-]+)=", changed)}
    return text if named or changed in text else f"{text}: {changed}"


def _is_committing(command: str) -> bool:
    """Does the line only commit a draft? Its words may be abbreviated."""
    words = [word for word in command.split() if not word.startswith("-")]
    if len(words) > 1 and "configure".startswith(words[0]):
        del words[0]
    return not words or any(name.startswith(words[0]) for name in _COMMITTING)


def _changed(entry: HistoryEntry) -> str:
    """What a commit has changed. Access rights may hide its words, and its edits do not tell what is new."""
    if entry.words:
        return masked_command(entry.words)
    put = [edit.object.id for edit in entry.edits if isinstance(edit, Put)]
    gone = [edit.id for edit in entry.edits if isinstance(edit, Delete) and edit.id not in put]
    return "; ".join(f"{verb} {' '.join(names)}" for verb, names in (("set", put), ("deleted", gone)) if names)


def ids_of(entry: HistoryEntry) -> frozenset[str]:
    """The objects that an entry changed."""
    return frozenset(_id(edit) for edit in entry.edits)


def read_version(text: str) -> Version | None:
    """A version as people see it (`3.node1:17`); None if the text is none."""
    found = re.fullmatch(r"(\d{1,20})(?:\.([^:\s]+))?:(\d{1,20})", text)
    return found and Version(Epoch(int(found[1]), NodeId(found[2] or "")), int(found[3]))


def listed_or_named(entries: tuple[HistoryEntry, ...], *named: str | None) -> tuple[HistoryEntry, ...]:
    """Without the entries that only record a command for `undo`, unless they are named: `status` shows any version."""
    return tuple(
        one
        for one in entries
        if one.edits or one.mark is None or str(one.version) in named or str(one.version.serial) in named
    )


def find(entries: tuple[HistoryEntry, ...], wanted: str) -> int:
    """Where the entry of a version stands (`3.node1:17`, or its serial alone).

    -1 is the newest and -2 the one before, without the commits of agents and the mere records of commands.
    """
    counted = [at for at, entry in enumerate(entries) if not entry.agent and (entry.edits or entry.mark is None)]
    if re.fullmatch(r"-\d{1,18}", wanted) and -len(counted) <= int(wanted) < 0:
        return counted[int(wanted)]
    for at, entry in enumerate(entries):
        if wanted in (str(entry.version), str(entry.version.serial)):
            return at
    raise NoSuch(f"The history has no version '{wanted}'. Versions are in the first column of history log.")


def at_version(entries: tuple[HistoryEntry, ...], at: int, now: Cib) -> tuple[Cib, tuple[str, ...]]:
    """The configuration after an entry, and the ids of what cannot be told: it was made before the log begins.

    Objects stand in the order of the configuration of now; those that are gone come last.
    """
    keys = {key_of(o) for o in now.objects}
    keys |= {key_of(edit.object) for entry in entries for edit in entry.edits if isinstance(edit, Put)}
    known = {key: state for entry in entries[: at + 1] for key, state in _states(entry.edits, keys)}
    later = {key for entry in entries[at + 1 :] for key, _state in _states(entry.edits, keys)}
    began_empty = bool(entries) and entries[0].kind == FOUNDING
    objects: list[Object] = []
    for found in now.objects:
        key = key_of(found)
        state = known.pop(key, None if key in later else found)
        objects += [] if state is None else [state]
    objects += [state for state in known.values() if state is not None]
    told_of = {key for entry in entries[: at + 1] for key, _state in _states(entry.edits, keys)}
    # A founding brings nodes with it, and nothing else.
    untold = (key for key in later - told_of if key.startswith(_NODE) or not began_empty)
    return Cib(tuple(objects)), tuple(sorted(key.removeprefix(_NODE) for key in untold))


def _states(edits: tuple[Edit, ...], keys: set[str]) -> Iterator[tuple[str, Object | None]]:
    """What edits make of objects, by their keys; None: deleted."""
    for edit in edits:
        if isinstance(edit, Put):
            yield key_of(edit.object), edit.object
        else:
            yield next((key for key in candidate_keys(edit.id) if key in keys), edit.id), None


def _id(edit: Edit) -> str:
    return edit.object.id if isinstance(edit, Put) else edit.id
