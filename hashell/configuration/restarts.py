"""The stop of a restart, which ends whatever happens to the command."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import contextmanager

from msgspec.structs import replace

from hashell.configuration.objects import commit_temporary, settle, take_back, with_meta
from hashell.errors import Failed, Refused
from hashell.planning.holds import is_postgresql
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.cib.edit import Edit, apply, touched
from hashelld.cib.resources import is_to_stop, outermost_of, promotable_primitives, stopped_by
from hashelld.cib.restarts import RESTARTING, TARGET_ROLE, ending_edits
from hashelld.model.history import Role
from hashelld.wire.marks import RESTART


def stop_edits(cib: Cib, names: Iterable[str]) -> tuple[Edit, ...]:
    """The edits that stop resources for a restart, unless they are stopped already."""
    wanted = (name for name in names if not is_to_stop(cib.find(name)))
    return tuple(edit for name in wanted for edit in with_meta(cib, name, TARGET_ROLE, RESTARTING))


def check_primaries_stay(session: Session, stop: tuple[Edit, ...]) -> None:
    """Raise `Refused` if the stop would reach a primary of PostgreSQL, also through a group or a constraint.

    The lock file of pgsql then keeps it stopped. PAF starts it as a standby, which fails if a limit was lowered.
    """
    cib = session.applied().cib
    databases = {one.id for one in cib.derived(promotable_primitives) if is_postgresql(cib, one.id)}
    if not databases or session.options.is_forced_by_user:
        return
    from hashell.planning.forecast.preview import active, until_idle

    view = session.applied_view()
    staying = set(active(view)).intersection(active(until_idle(view)[1]))
    stopped = until_idle(replace(view, cib=apply(cib, stop)))[1]
    for name, node, role in sorted(staying.difference(active(stopped))):
        if name in databases and role == Role.PROMOTED.value:
            clone = outermost_of(cib, name)
            raise Refused(
                f"This would stop the primary of {clone} on {node}, which may not start again. Nothing was stopped.\n"
                '  To restart PostgreSQL safely, see "Change settings" in man hashell-databases.\n'
                "  To do it anyway, use hashell's own resource restart with --force."
            )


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
