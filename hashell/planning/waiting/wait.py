"""Waiting until the cluster has carried out what was asked of it. `reach` says which work that is."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Final, NoReturn

from msgspec.structs import replace

from hashell.errors import Failed, TimedOut
from hashell.planning.engine import plan
from hashell.planning.obstacles.find import missed_goals
from hashell.planning.obstacles.words import obstacles_of, problems_of, told
from hashell.planning.waiting.activity import ended, operation_of, under_way, with_inherited
from hashell.planning.waiting.joins import held_by_joins, joining, unproven_stops
from hashell.planning.waiting.promotions import clone_with_roles, is_score_awaited
from hashell.planning.waiting.reach import Reach, reach_of, told_failures
from hashell.planning.waiting.work import Work, begun, to_come, work_of
from hashell.session.goals import Want
from hashell.session.retry import Clock, EventClock, NotYet, wait_until
from hashell.session.running import Stage
from hashell.session.session import Session
from hashell.views.steps import fitting
from hashelld.cib.properties import properties
from hashelld.cib.resources import with_members
from hashelld.cib.view import TicketState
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
REPLAN_MS: Final = 300
"""A DC that is busy with other resources does not show that a plan is due. It gets this long to order more."""
NAMED_MAX: Final = 8
"""The message of a time-out names at most this many actions."""
_WAITING: Final = "waiting for the cluster"


def settle(
    session: Session,
    version: Version | None = None,
    timeout_ms: int | None = None,
    shows_change: Callable[[StatusIs], bool] = lambda _: True,
    clock: Clock | None = None,
) -> StatusIs:
    """Return when the version is applied and nothing is left to do for the command; `TimedOut` tells what still is.

    `shows_change` recognises a change that has no version.
    """
    return _Wait(session, lambda: _close_stage(session), version, clock, shows_change).run(timeout_ms)


def settle_all(session: Session, version: Version | None = None, timeout_ms: int | None = None) -> StatusIs:
    """The same for the whole cluster. Only the retries of what is failing already are not waited for."""
    return _Wait(session, lambda: (replace(_stage_now(session), is_whole=True),), version).run(timeout_ms)


def settle_resources(
    session: Session, names: Sequence[str], version: Version | None = None, timeout_ms: int | None = None
) -> StatusIs:
    """The same for these resources and what depends on them, whatever the command has changed."""
    return _Wait(session, lambda: (replace(_stage_now(session), awaited=tuple(names)),), version).run(timeout_ms)


def settle_stage(
    session: Session,
    stage: Stage,
    version: Version | None = None,
    timeout_ms: int | None = None,
    clock: Clock | None = None,
) -> StatusIs:
    """The same for what a step of a procedure affects: see `disturbance`."""
    return _Wait(session, lambda: (stage,), version, clock).run(timeout_ms)


def _stage_now(session: Session) -> Stage:
    return Stage(session.status(), session.applied().cib)


def _close_stage(session: Session) -> tuple[Stage, ...]:
    """The stages of the command. If the state before its change is not known, it waits for everything."""
    running = session.running
    if running.open_stage is None and (running.committed is not None or not running.stages):
        running.stages += (replace(_stage_now(session), is_whole=running.committed is not None),)
    running.stages[-1].is_closed = True
    return running.stages


class _Wait:
    """One wait. It makes plans of its own, because what a node hears of the DC's transition may be late."""

    def __init__(
        self,
        session: Session,
        find_stages: Callable[[], tuple[Stage, ...]],
        version: Version | None = None,
        clock: Clock | None = None,
        shows_change: Callable[[StatusIs], bool] = lambda _: True,
    ) -> None:
        self._session = session
        self._find_stages = find_stages
        self._stages: tuple[Stage, ...] = ()
        self._version = version
        self._clock = clock or EventClock(session.client)
        self._shows_change = shows_change
        self._begun_at = self._checked_at = self._clock.now()
        self._awaits_quorum = version is None and bool(session.running.goals)
        self._before = session.running.before
        self._seen_ms: dict[str, int] = {}
        self._idle_since: float | None = None
        self._done_ms: int | None = None
        """Since when the cluster works only for others, by its own clock."""

    def run(self, timeout_ms: int | None) -> StatusIs:
        session = self._session
        limit_ms = session.options.wait_ms if timeout_ms is None else timeout_ms
        with session.progress.waiting(_WAITING):
            done = wait_until(self._look, limit_ms / 1000, self._clock)
            if isinstance(done, NotYet) and self._was_quiet_until(self._clock.now()):
                done = self._look()  # The quiet time ended during the last look, together with the limit.
        if isinstance(done, NotYet):
            unfinished = _unfinished(session, self._seen_ms)
            raise TimedOut(f"The cluster is not idle after {format_duration(limit_ms)}: {unfinished}.")
        session.running.committed = None  # The command has waited for it.
        session.running.has_waited = True
        return done

    def _look(self) -> StatusIs | NotYet:
        session = self._session
        session.forget()
        asked_at, status, now = self._clock.now(), session.status(), self._clock.now()
        self._stages = self._stages or self._find_stages()
        self._refuse_hopeless(status, now)
        reach = reach_of(session, self._stages)
        awaited = (*_awaited(session), *_scores_awaited(session))
        self._show(status, reach, awaited)
        is_applied = self._version is None or status.version >= self._version
        may_end = is_applied and not awaited and self._shows_change(status)
        if not (may_end and _is_idle(status)):
            self._idle_since = None
        elif self._idle_since is None:
            self._idle_since = now
            if not (_may_hide_work(session) or _left(session, reach)):
                return status
        elif self._was_quiet_until(asked_at) or not _left(session, reach):
            return status
        if not (may_end and _works_only_for_others(session, reach)):
            self._done_ms = None
        elif self._done_ms is None:
            self._done_ms = status.wall_ms
        elif abs(status.wall_ms - self._done_ms) >= REPLAN_MS:
            return status
        return NotYet()

    def _was_quiet_until(self, moment: float) -> bool:
        return self._idle_since is not None and moment - self._idle_since >= QUIET_S

    def _refuse_hopeless(self, status: StatusIs, now: float) -> None:
        session, patience_s = self._session, self._session.patience.limit_s
        _refuse_unplanned(status, self._version)
        if status.dc or status.quorum.has_quorum or status.is_restricted:
            self._awaits_quorum = False
        if self._awaits_quorum and now - self._begun_at >= patience_s:  # A commit would be refused by now, too.
            _refuse_without_quorum()
        if session.running.goals and now - self._checked_at >= patience_s and any(one.unclean for one in status.nodes):
            _refuse_unfenceable(session)
            self._checked_at = self._clock.now()

    def _show(self, status: StatusIs, reach: Reach, awaited: tuple[str, ...]) -> None:
        """All actions under way are shown, because the command's own may have to wait for any of them."""
        timed = _with_times(self._session)
        self._before = self._before or status
        self._seen_ms = {step.text: self._seen_ms.get(step.text, status.wall_ms) for step in under_way(timed)}
        steps = (*ended(self._before, status, reach.bystanders), *under_way(timed, self._seen_ms))
        self._session.progress.steps(_headline(status, awaited), steps)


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
    """The status. If access rights hide the times and limits, they come from the reports and the configuration."""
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
    failures = told_failures(session, session.running.before)
    awaited = (*_awaited(session), *_scores_awaited(session))
    steps = (step.told for step in fitting(under_way(_with_times(session), seen_ms), NAMED_MAX))
    doing = (*failures, *steps, *awaited, *unclean, *status.blocked, *status.fencing)
    return ", ".join(doing) or f"its phase is {status.phase}"


def _is_idle(status: StatusIs) -> bool:
    return status.phase == "idle" and not status.in_flight and not status.pending


def _works_only_for_others(session: Session, reach: Reach) -> bool:
    """Is the DC busy, but has nothing left to do for the command, even after the actions under way?"""
    status = with_inherited(session.status(), session.applied().cib)
    if status.phase not in ("executing", "waiting") or not status.in_flight or status.fencing or status.takeovers:
        return False
    for label in status.in_flight:
        if (operation := operation_of(label)) is None or reach.waits_for(Work(*operation)):
            return False
    view = session.applied_view()
    if any(map(reach.waits_for, begun(view))):
        return False
    left = set(filter(reach.waits_for, to_come(view, session.planner)))
    if left and reach.retried:  # What follows only if a retry succeeds is part of that retry.
        anyway = {one.resource for one in to_come(view, session.planner, reach.retried)}
        return anyway.isdisjoint(one.resource for one in left)
    return not left


def _awaited(session: Session) -> tuple[str, ...]:
    """hashelld starts and moves nothing until every node has joined or is lost. In maintenance, that may never be."""
    names = [view.node for view in session.status().nodes if view.pending]
    if not names or (joining(session.view()) and not _needs_join(session)):
        return ()
    return () if properties(session.applied().cib).is_in_maintenance else (f"the DC waits for {', '.join(names)}",)


def _needs_join(session: Session) -> bool:
    """Does Pacemaker hold back what this command is about, or may that still run on the node?"""
    view, goals = session.applied_view(), session.running.goals
    if any(goal.want is Want.ON_NODE and not goal.is_implied and goal.node in joining(view) for goal in goals):
        return True
    if unproven_stops(view, goals):
        return True
    named = {*session.running.touched, *(goal.resource for goal in goals)}
    return not held_by_joins(view, session.planner).isdisjoint(with_members(view.cib, named))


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


def _left(session: Session, reach: Reach) -> bool:
    """Would anything be done for the command with the applied configuration, as it is?

    A plan leaves out what follows an operation under way, and this node knows of its own before the DC reports them.
    """
    view = session.applied_view()
    return bool(begun(view)) or any(map(reach.waits_for, work_of(plan(view, session.planner).actions)))
