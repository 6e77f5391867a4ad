"""Reverses the commits of one command, and says who is in the way."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import Final

import msgspec

from hashell.commands.history import ENTRIES_ASKED
from hashell.configuration.masking import shown_pair
from hashell.errors import Refused
from hashell.language.format import unified
from hashell.session.session import Session
from hashell.status.command_steps import Step, standing, step_with, steps_of
from hashell.status.entries import at_version, find
from hashelld.cib.diff import Conflict, difference, rebase
from hashelld.cib.document import Cib, key_of
from hashelld.cib.edit import apply, touched
from hashelld.cib.procedures import SET_IDS
from hashelld.cib.references import names_in
from hashelld.model.wording import listed, stated
from hashelld.wire.client import CibIs, GetCib, GetHistory, HistoryEntry, HistoryIs


_TOLD: Final = 3
"""So many later commands are named."""


class Log(msgspec.Struct, frozen=True):
    """The cluster's log, and the commands in it."""

    entries: tuple[HistoryEntry, ...]
    steps: list[Step]
    user: str
    """The name under which the cluster knows this shell's user; empty if it does not tell commands apart."""
    groups: tuple[str, ...] | None
    """The groups of that user, if access rights limit what the user may change."""

    def named(self, version: str) -> Step:
        """The command that has made a version, which is counted as `history log` shows them."""
        return step_with(self.steps, self.entries[find(self.entries, version)])

    def after(self, step: Step) -> list[Step]:
        """The standing commands that have changed something since this one began."""
        return [one for one in standing(self.steps) if one != step and one.entries[-1].version > step.version]


def read_log(session: Session) -> Log:
    """Ask the cluster for its log."""
    answer = session.expect(GetHistory(ENTRIES_ASKED, with_agents=True, with_commands=True), HistoryIs)
    return Log(answer.entries, steps_of(answer.entries), answer.user, answer.groups)


def reversed_in(session: Session, log: Log, step: Step, cib: Cib) -> Cib:
    """The configuration without what a command has changed. The records of procedures stay as they are."""
    if not step.is_whole:
        raise Refused(f"The log is too short: it has only the end of {step.told}. Nothing was changed.")
    present = cib
    for entry in reversed(step.commits):
        if changed := touched(entry.edits).difference(SET_IDS):
            before, after = around(session, log, entry)
            back = tuple(edit for edit in difference(after, before) if touched((edit,)) <= changed)
            edits, conflicts = rebase(after, cib, back)
            if conflicts:
                raise Refused(_changed_again(session, log, step, conflicts))
            cib = apply(cib, edits)
    if session.level != "configure":  # A draft may be incomplete until its commit.
        _refuse_users(log, step, present, cib)
    return cib


def around(session: Session, log: Log, entry: HistoryEntry) -> tuple[Cib, Cib]:
    """The configuration before and after a commit."""
    before, after = (known_at(session, entry.version.serial + offset) for offset in (-1, 0))
    if before is not None and after is not None:
        return before, after
    now, at, changed = session.live.cib, log.entries.index(entry), touched(entry.edits).difference(SET_IDS)
    before, untold = at_version(log.entries, at - 1, now) if at else (Cib(), tuple(changed))
    if unknown := sorted(changed & set(untold)):
        raise Refused(f"The log is too short to show what {stated(unknown, 'was')} before version {entry.version}.")
    return before, at_version(log.entries, at, now)[0]


def known_at(session: Session, serial: int) -> Cib | None:
    """The configuration of an earlier version, if the cluster still has it."""
    answer = session.client.ask(GetCib(serial))
    return answer.cib if isinstance(answer, CibIs) and answer.version.serial == serial else None


def in_the_way(what: str, step: Step, later: Sequence[Step]) -> str:
    """A refusal that names later commands, with their authors and times."""
    lines = [f"{what} since version {step.version}; nothing was changed.", f"  To take back: {step.told}"]
    return "\n".join((*lines, *(f"  Version {one.version}: {one.told}" for one in later[-_TOLD:])))


def _changing(log: Log, step: Step, names: Collection[str]) -> list[Step]:
    """The later commands that have changed these objects. Those of people come last: agents write often."""
    later = [one for one in log.after(step) if not one.changed.isdisjoint(names)]
    return sorted(later, key=lambda one: not one.is_automatic)


def _refuse_users(log: Log, step: Step, present: Cib, after: Cib) -> None:
    """Refuse to delete what newer objects refer to."""
    gone = set(map(key_of, present.objects)).difference(map(key_of, (*after.objects, *present.nodes)))
    if users := {one.id: used for one in after.objects if (used := names_in(one) & gone)}:
        needed = listed(sorted(frozenset().union(*users.values())))
        what = f"{stated(tuple(users), 'has')} come to depend on {needed}"
        raise Refused(in_the_way(what, step, _changing(log, step, users)))


def _changed_again(session: Session, log: Log, step: Step, conflicts: tuple[Conflict, ...]) -> str:
    then = Cib(tuple(one.base for one in conflicts if one.base is not None))
    now = Cib(tuple(one.theirs for one in conflicts if one.theirs is not None))
    names = tuple(dict.fromkeys(one.id for one in (*then.objects, *now.objects)))
    diff = unified(*shown_pair(session, then, now), f"version {step.version}", "now").rstrip()
    return f"{in_the_way(stated(names, 'was changed again'), step, _changing(log, step, names))}\n{diff}"
