"""The stop of a restart, and the pins that bring everything back. Both end whatever happens to the command."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from typing import Final
from zlib import crc32

from msgspec.structs import replace

from hashell.configuration.lifetimes import end_of
from hashell.configuration.objects import commit_temporary, settle, take_back, with_meta
from hashell.errors import Failed, Refused, TimedOut
from hashell.planning.holds import is_postgresql
from hashell.session.session import Session
from hashell.settings import HASHELLD
from hashelld.cib.document import Cib
from hashelld.cib.edit import Edit, Put, apply, touched
from hashelld.cib.holds import primitives_with
from hashelld.cib.moves import is_for_promoted, node_of
from hashelld.cib.resources import is_to_stop, outermost_of, promotable_primitives, stopped_by
from hashelld.cib.restarts import RESTARTING, TARGET_ROLE, ending_edits, is_pin, pin_id, unpinning_edits
from hashelld.cib.view import ClusterView
from hashelld.model.constraint import Location
from hashelld.model.history import Role
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.model.rule import AttributeTest, DateTest, Rule
from hashelld.model.score import PROMOTION_SCORE
from hashelld.wire.marks import RESTART


_PIN_SCORE: Final = "100000"
"""It beats usual preferences, but no ban, failure or move. INFINITY would also hide the promotion scores of a clone."""
_PIN_MARGIN_MS: Final = 600_000
"""A pin that nobody deletes expires so long after the wait for the stop."""

_Place = tuple[ResourceId, NodeId, bool]
"""An outermost resource, a node that runs it, and whether its promoted role is meant."""


def stop_edits(cib: Cib, names: Iterable[str]) -> tuple[Edit, ...]:
    """The edits that stop resources for a restart, unless they are stopped already."""
    wanted = (name for name in names if not is_to_stop(cib.find(name)))
    return tuple(edit for name in wanted for edit in with_meta(cib, name, TARGET_ROLE, RESTARTING))


def pin_edits(session: Session, stop: tuple[Edit, ...]) -> tuple[Edit, ...]:
    """Pin all that this stop would disturb: a stopped resource has no stickiness, and its node looks emptier.

    A promoted role that another instance takes over meanwhile stays there, with what has followed it: the restarted
    instance may be behind. Each restart has its own pins, also for what another one has stopped: that may end first.
    """
    from hashell.planning.forecast.preview import until_idle

    def idle(view: ClusterView, edits: tuple[Edit, ...]) -> ClusterView:
        return until_idle(replace(view, cib=apply(cib, edits)), planner=session.planner)[1]

    def pins_of(names: set[ResourceId]) -> tuple[Edit, ...]:
        """A clone gets them for all its nodes: a single one would also draw the promoted role."""
        return tuple(Put(_pin(start, place, owner)) for place in sorted(before) if place[0] in names)

    if session.status().unplanned is not None:
        return ()
    cib, restart = session.applied().cib, f"{session.applied().version} {sorted(touched(stop))}"
    owner = f"{crc32(restart.encode()):08x}"
    start = idle(session.applied_view(), ())
    before = _places(session, start)
    pinned: set[ResourceId] = set()
    while True:
        stopped = idle(start, (*stop, *pins_of(pinned)))
        during, after = _places(session, stopped), _places(session, idle(stopped, pins_of(pinned)))
        disturbed = {name for name, _, _ in before - (during & after)}
        if disturbed <= pinned:
            break
        pinned |= disturbed
    if any(is_promoted for _, _, is_promoted in during - before):
        pinned -= {name for name, _, _ in during - before}
    running = {name for name, _, _ in before}
    for pin in filter(is_pin, cib.constraints):
        if pin.resource and pin.resource not in running and (node := node_of(pin)):
            before.add((pin.resource, node, is_for_promoted(pin)))
            pinned.add(pin.resource)
    return pins_of(pinned)


def _places(session: Session, view: ClusterView) -> set[_Place]:
    from hashell.planning.forecast.preview import active

    found = set()
    for instance, node, role in active(view, session.planner):
        name = ResourceId(outermost_of(view.cib, without_number(instance)))
        if view.cib.find(name) is not None:
            found |= {(name, NodeId(node), False), (name, NodeId(node), role == Role.PROMOTED.value)}
    return found


def _pin(view: ClusterView, place: _Place, owner: str) -> Location:
    """The pin of a promoted role counts only while the agent agrees: it would otherwise overrule a negative score."""
    name, node, is_promoted = place
    tests = [AttributeTest(attribute="#uname", operation="eq", value=node)]
    if is_promoted:
        scores = (PROMOTION_SCORE + one for one in primitives_with(view.cib, name))
        known = {key for one in view.nodes for key in one.status.attributes}
        known.update(pair.name for one in view.cib.nodes for part in one.attributes for pair in part.pairs)
        tests += (AttributeTest(attribute=one, operation="gt", value="0") for one in scores if one in known)
    role = Role.PROMOTED.value if is_promoted else None
    rule = Rule(conditions=tuple(tests), score=_PIN_SCORE, role=role)
    return Location(id=pin_id(name, node, owner, is_promoted=is_promoted), resource=name, rules=(rule,))


def _expiring(session: Session, pins: tuple[Edit, ...]) -> Iterator[Edit]:
    """The pins with the date at which they end by themselves."""
    test = DateTest(operation="lt", end=end_of(session, session.options.wait_ms + _PIN_MARGIN_MS))
    for pin in filter(is_pin, (edit.object for edit in pins if isinstance(edit, Put))):
        yield Put(replace(pin, rules=tuple(replace(one, conditions=(*one.conditions, test)) for one in pin.rules)))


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
def stopped_for_restart(session: Session, stop: tuple[Edit, ...], pins: tuple[Edit, ...]) -> Iterator[None]:
    """Commit the stop and wait for it. Take it back after the block, and the pins after the starts.

    If the shell dies, hashelld's DC does that.
    """
    before, names = session.applied().cib, sorted(touched((*stop, *pins)))
    try:
        try:
            try:
                _commit_stop(session, stop, pins)
            except Refused:
                names = []  # A stop that is there now belongs to someone else's restart.
                raise
            settle(session, session.running.committed)
            yield
        finally:
            take_back(session, lambda now: ending_edits(before, now, names))
        settle(session)
    except (KeyboardInterrupt, TimedOut):
        if session.client.software == HASHELLD:
            names = []  # The starts are still to come, and need the pins.
        raise
    finally:
        take_back(session, lambda now: unpinning_edits(now, names))


def _commit_stop(session: Session, stop: tuple[Edit, ...], pins: tuple[Edit, ...]) -> None:
    """A user whose role allows no constraints may still restart."""
    with session.marking.flagged(RESTART):
        try:
            commit_temporary(session, (*stop, *_expiring(session, pins)))
        except Refused as refusal:
            if not (pins and refusal.problems[0].code == "permission"):
                raise
            commit_temporary(session, stop)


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
