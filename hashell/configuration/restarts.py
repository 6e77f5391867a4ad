"""The stop of a restart, which ends whatever happens to the command."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import contextmanager

from hashell.configuration.objects import commit_temporary, settle, take_back, with_meta
from hashell.errors import Failed, Refused
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.cib.edit import Edit, touched
from hashelld.cib.resources import is_to_stop, stopped_by
from hashelld.cib.restarts import RESTARTING, TARGET_ROLE, ending_edits
from hashelld.wire.marks import RESTART


def stop_edits(cib: Cib, names: Iterable[str]) -> tuple[Edit, ...]:
    """The edits that stop resources for a restart, unless they are stopped already."""
    wanted = (name for name in names if not is_to_stop(cib.find(name)))
    return tuple(edit for name in wanted for edit in with_meta(cib, name, TARGET_ROLE, RESTARTING))


@contextmanager
def stopped_for_restart(session: Session, stop: tuple[Edit, ...]) -> Iterator[None]:
    """Commit the stop and wait for it; take it back after the block. If the shell dies, hashelld's DC does that."""
    before, names = session.applied().cib, sorted(touched(stop))
    try:
        try:
            with session.marking.flagged(RESTART):
                commit_temporary(session, stop)
        except Refused:
            names = []  # A stop that is there now belongs to someone else's restart.
            raise
        settle(session, session.running.committed)
        yield
    finally:
        take_back(session, lambda now: ending_edits(before, now, names))


def check_not_stopped(session: Session, before: Cib, names: Iterable[str]) -> None:
    """Raise `Failed` if someone has stopped one of the resources during its restart."""
    lines = []
    for name in names:
        stopped = stopped_by(session.applied().cib, name)
        if stopped and not stopped_by(before, name):
            lines.append(
                f"{name} stays stopped, because someone stopped {stopped} during the restart. See who: history log"
            )
    if lines:
        raise Failed("\n".join(lines))
