"""Warnings about the cluster that a change leaves behind. A dry run and the change itself give the same."""

from __future__ import annotations

import time
from collections.abc import Iterator
from typing import Final

from hashell.errors import HashellError
from hashell.planning.forecast.forecasts import Forecast
from hashell.planning.forecast.renames import dangers_of_renames, restarts_by_renames
from hashell.planning.holds import new_holds
from hashell.session.session import Session
from hashelld.cib.holds import holding
from hashelld.cib.resources import promotable_primitives
from hashelld.cib.view import NodeView
from hashelld.model.unplannable import Unplannable
from hashelld.model.wording import listed


BUDGET_S: Final = 0.2
"""After so much processor time, the loss of no further node is planned for."""


def cautions(session: Session, found: Forecast) -> tuple[str, ...]:
    """What is worse after a change than before it, a sentence each."""
    if session.options.stages_failure:
        return ()
    return (*restarts_by_renames(found), *dangers(found), *_held_by_fencing(session, found), *_exposed(session, found))


def dangers(found: Forecast) -> Iterator[str]:
    """Those of the cautions that a user at a terminal has to agree to."""
    yield from dangers_of_renames(found)
    if holding(found.before.cib):
        yield from new_holds(found.before.cib, found.after.cib)
    if found.before.cib.derived(promotable_primitives):
        from hashell.planning.stale_copies import left_with_stale_copies

        yield from left_with_stale_copies(found.before, found.after)


def _held_by_fencing(session: Session, found: Forecast) -> Iterator[str]:
    """A fencing that was open before the change may take long, or fail."""
    view = found.before
    may_be_open = view.is_of_hashelld and view.has_quorum and any(map(_may_be_fenced, view.nodes))
    if not may_be_open or session.running.has_waited or session.running.meant_to_stop:
        return
    from hashell.planning.engine import plan
    from hashelld.takeover.unfenced import fenced_by

    try:
        names = fenced_by(plan(view))
        if names:  # The change may end a fencing, as a confirmation does.
            names &= fenced_by(found.planned.transition) or fenced_by(plan(found.after))
    except Unplannable:
        return
    if names:
        yield f"moves, starts and restarts wait until the fencing of {listed(sorted(names))} has succeeded"


def _may_be_fenced(node: NodeView) -> bool:
    return node.unclean or node.fence_requested or any(one.operation == "stop" for one in node.status.failures)


def _exposed(session: Session, found: Forecast) -> tuple[str, ...]:
    """The services that would not survive the loss of a node any more."""
    if session.running.meant_to_stop:
        return ()  # What needs a stopped resource stops with it, and is told; all others only get more room.
    if not found.placement or not found.after.has_quorum or len(found.after.nodes) < 2:
        return ()
    if any(change.verb == "fence" for change in found.planned.changes):
        return ()  # The forecast ends with the node off, but a fenced node usually boots and joins again.
    from hashell.planning.engine import briefly
    from hashell.planning.readiness.worse import concerned_part, worse

    try:
        status = session.status()
    except HashellError:  # The change is made, and may have stopped the daemon that answered.
        return ()

    def compared() -> tuple[str, ...]:
        before, idle = concerned_part(found.before, found.after, status) or (found.before, found.idle)
        end_s = time.thread_time() + BUDGET_S
        return worse(before, idle, status, lambda: time.thread_time() < end_s)

    try:
        return briefly(found.after, compared)
    except Unplannable:  # It concerns a loss that may never happen, or the configuration before the change.
        return ()
