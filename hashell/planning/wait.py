"""Waiting until the cluster has carried out what was asked of it."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Final, NoReturn

from msgspec.structs import replace

from hashell.errors import Failed, TimedOut
from hashell.planning.activity import ended, under_way
from hashell.planning.engine import plan
from hashell.planning.failures import fresh_failures
from hashell.planning.joins import held_by_joins, joining
from hashell.planning.obstacles.find import missed_goals
from hashell.planning.obstacles.words import obstacles_of, problems_of, told
from hashell.planning.promotions import clone_with_roles, is_score_awaited
from hashell.session.goals import Want
from hashell.session.retry import Clock, EventClock, NotYet, wait_until
from hashell.session.session import Session
from hashell.views.steps import fitting
from hashelld.cib.properties import properties
from hashelld.cib.resources import members_of
from hashelld.cib.view import TicketState
from hashelld.model.action import ActionKind
from hashelld.model.constraint import Location
from hashelld.model.duration import format_duration
from hashelld.model.history import read_fail_count_name
from hashelld.model.ids import Version
from hashelld.model.score import parse_score
from hashelld.model.wording import counted
from hashelld.policy.pending import pending_operations
from hashelld.wire.client import SetAttribute, SetTicket, StatusIs
from hashelld.wire.work import MEND_PLANNING


QUIET_S: Final = 3.0
"""A DC that does nothing for so long will not do more, even if we would."""
NAMED_MAX: Final = 8
"""The message of a time-out names at most this many actions."""
_WAITING: Final = "waiting until the cluster is idle"


def settle(
    session: Session,
    version: Version | None = None,
    timeout_ms: int | None = None,
    shows_change: Callable[[StatusIs], bool] = lambda _: True,
    clock: Clock | None = None,
) -> StatusIs:
    """Return when the version is applied and nothing is left to do; `TimedOut` tells what still is.

    What a node other than the DC hears of the transition may be late. So the state is planned with here: the change is
    carried out when nothing would be done any more. `shows_change` recognises a change that has no version.
    """
    limit_ms = session.options.wait_ms if timeout_ms is None else timeout_ms
    clock = clock or EventClock(session.client)
    begun_at = checked_at = clock.now()
    idle_since: float | None = None
    awaits_quorum = version is None and bool(session.running.goals)
    before = session.running.before
    seen_ms: dict[str, int] = {}

    def look() -> StatusIs | NotYet:
        nonlocal awaits_quorum, idle_since, checked_at, before, seen_ms
        session.forget()
        asked_at, status, now = clock.now(), session.status(), clock.now()
        _refuse_unplanned(status, version)
        awaits_quorum = awaits_quorum and not (status.dc or status.quorum.has_quorum or status.is_restricted)
        if awaits_quorum and now - begun_at >= session.patience.limit_s:  # A commit would be refused by now, too.
            _refuse_without_quorum()
        if (
            session.running.goals
            and now - checked_at >= session.patience.limit_s
            and any(one.unclean for one in status.nodes)
        ):
            _refuse_unfenceable(session)
            checked_at = clock.now()
        timed = _with_times(session)
        before = before or status
        seen_ms = {step.text: seen_ms.get(step.text, status.wall_ms) for step in under_way(timed)}
        awaited = (*_awaited(session), *_scores_awaited(session))
        session.progress.steps(_headline(status, awaited), (*ended(before, status), *under_way(timed, seen_ms)))
        if not (_is_idle(status, version) and not awaited and shows_change(status)):
            idle_since = None
        elif idle_since is None:
            idle_since = now
            if not (_may_hide_work(session) or _left(session)):
                return status
        elif asked_at - idle_since >= QUIET_S or not _left(session):
            return status
        return NotYet()

    with session.progress.waiting(_WAITING):
        idle = wait_until(look, limit_ms / 1000, clock)
        if isinstance(idle, NotYet) and idle_since is not None and clock.now() - idle_since >= QUIET_S:
            idle = look()  # The quiet time ended during the last look, together with the limit.
    if isinstance(idle, NotYet):
        raise TimedOut(f"The cluster is not idle after {format_duration(limit_ms)}: {_unfinished(session, seen_ms)}.")
    session.running.committed = None  # The command has waited for it.
    session.running.has_waited = True
    return idle


def _refuse_without_quorum() -> NoReturn:
    from hashell.planning.obstacles.suspects import NO_QUORUM

    raise Failed(f"The cluster cannot act.\n  {NO_QUORUM}", code="no-quorum")


def _refuse_unfenceable(session: Session) -> None:
    """Raise `Failed` if a goal waits for a lost node that nothing can fence: the DC would never become idle."""
    from hashell.planning.obstacles.suspects import LOST

    missed = missed_goals(session, [goal for goal in session.running.goals if not goal.is_optional])
    if any(one.kind == LOST for one in obstacles_of(missed)):
        heading = "" if session.running.committed is None else "The change was made, but:\n"
        raise Failed(f"{heading}{told(missed)}", problems=problems_of(missed))


def _refuse_unplanned(status: StatusIs, version: Version | None) -> None:
    """Raise `Failed` if the DC cannot plan with this version or a later one: it will not become idle."""
    if status.unplanned is not None and status.unplanned.failure and (version is None or status.version >= version):
        raise Failed(f"The cluster cannot act, because {status.unplanned.text}. To correct that, {MEND_PLANNING}.")


def _with_times(session: Session) -> StatusIs:
    """The status. An older daemon tells no times and limits; the nodes' reports and the configuration have them."""
    status = session.status()
    online = [view for view in status.nodes if view.online]
    if status.under_way or not any(one.is_under_way for view in online for one in view.status.operations):
        return status
    return replace(status, under_way=pending_operations(session.applied().cib, online, status.wall_ms))


def _headline(status: StatusIs, awaited: tuple[str, ...]) -> str:
    """What is waited for, apart from the actions that run."""
    takeovers = (f"the takeover from {one.node} waits for {one.awaited}" for one in status.takeovers)
    if reason := next(iter((*takeovers, *awaited)), ""):
        return f"waiting: {reason}"
    if not status.dc:
        return "waiting for a DC"
    return f"{_WAITING}, {counted(status.pending, 'action')} to come" if status.pending else _WAITING


def showing(settings: Sequence[SetAttribute | SetTicket]) -> Callable[[StatusIs], bool]:
    """The `shows_change` for transient attributes, fail counts and tickets that were set."""
    return lambda status: all(_shows(status, setting) for setting in settings)


def _shows(status: StatusIs, setting: SetAttribute | SetTicket) -> bool:
    if isinstance(setting, SetTicket):
        state = (status.view.tickets if status.view else {}).get(setting.ticket, TicketState())
        return setting.is_granted in (None, state.is_granted) and setting.is_standby in (None, state.is_standby)
    node = next((view.status for view in status.nodes if view.node == setting.node and view.online), None)
    if node is None:
        return True
    if (failed := read_fail_count_name(setting.name)) is None:
        return node.attributes.get(setting.name) == setting.value
    counts = (one.count for one in node.failures if (one.resource, one.operation, one.interval_ms) == failed)
    count, wanted = next(counts, 0), parse_score(setting.value or "0") or 0
    return count >= wanted if wanted else not count


def _unfinished(session: Session, seen_ms: Mapping[str, int]) -> str:
    """What kept the cluster busy at the last look."""
    status = session.status()
    unclean = (f"{view.node} is not fenced yet" for view in status.nodes if view.unclean)
    failures, awaited = fresh_failures(session), (*_awaited(session), *_scores_awaited(session))
    steps = (step.told for step in fitting(under_way(_with_times(session), seen_ms), NAMED_MAX))
    doing = (*failures, *steps, *awaited, *unclean, *status.blocked, *status.fencing)
    return ", ".join(doing) or f"its phase is {status.phase}"


def _is_idle(status: StatusIs, version: Version | None) -> bool:
    is_there = version is None or status.version >= version
    return is_there and status.phase == "idle" and not status.in_flight and not status.pending


def _awaited(session: Session) -> tuple[str, ...]:
    """hashelld starts and moves nothing until every node has joined or is lost. In maintenance, that may never be."""
    names = [view.node for view in session.status().nodes if view.pending]
    if not names or (joining(session.view()) and not _needs_join(session)):
        return ()
    return () if properties(session.applied().cib).is_in_maintenance else (f"the DC waits for {', '.join(names)}",)


def _needs_join(session: Session) -> bool:
    """Does Pacemaker hold back what this command is about?"""
    view, goals = session.applied_view(), session.running.goals
    if any(goal.want is Want.ON_NODE and not goal.is_implied and goal.node in joining(view) for goal in goals):
        return True
    named = {*session.running.touched, *(goal.resource for goal in goals)}
    return not held_by_joins(view).isdisjoint(part for name in named for part in (name, *members_of(view.cib, name)))


def _scores_awaited(session: Session) -> tuple[str, ...]:
    """The cluster is idle until an agent sets a promotion score. That is waited for if the command names its clone."""
    if not session.running.touched:
        return ()
    cib = session.applied().cib
    if properties(cib).is_in_maintenance:
        return ()  # No monitor runs that could set one.
    located = (found.resource for name in session.running.touched if isinstance(found := cib.find(name), Location))
    clones = {clone_with_roles(cib, name) for name in (*session.running.touched, *located) if name}
    awaited = (name for name in sorted(filter(None, clones)) if is_score_awaited(session.status(), cib, name))
    return tuple(f"the agent of {name} has not set a promotion score yet" for name in awaited)


def _may_hide_work(session: Session) -> bool:
    """Pacemaker's CIB is read before its phase. During a join, a plan from the middle of a move lacks the start."""
    return bool(joining(session.view()))


def _left(session: Session) -> bool:
    """Would anything be done with the applied configuration, as it is?

    A plan leaves out what follows an operation under way, and this node knows of its own before the DC reports them.
    """
    view = replace(session.view(), cib=session.applied().cib)
    if any(result.is_under_way for node in view.nodes if node.online for result in node.status.operations):
        return True
    return any(action.kind is not ActionKind.PSEUDO for action in plan(view, session.planner).actions)
