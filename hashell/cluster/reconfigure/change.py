"""Carries out a change of hashelld.toml, or takes it back. The order is what keeps resources running:

- A daemon is stopped only when it knows of the maintenance. Then it leaves its resources, and disarms its watchdog.
  One that its address keeps out of the cluster cannot learn of it, and is stopped only if it runs nothing.
- All daemons end before one starts, so that none meets a peer with other timers or addresses. Only for another arbiter
  or quorum disk they take turns.
- The maintenance ends only when every node is heard. A missing one would be fenced; or, worse, taken for reset by a
  watchdog that is not armed, while its resources run.
"""

from __future__ import annotations

import signal
import syslog
import time
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from functools import partial
from typing import Final

from hashell.cluster.procedures.recording import running
from hashell.cluster.procedures.watch import interruptions, missing, places_of, status_now
from hashell.cluster.reconfigure import checks
from hashell.cluster.reconfigure.nodes import FAILED, OLD, Nodes
from hashell.cluster.reconfigure.plan import ReconfigurePlan
from hashell.cluster.rejoin import missing_of
from hashell.cluster.waiting import STEADY_S
from hashell.editing.change import set_property, unset_property
from hashell.errors import Failed, HashellError
from hashell.interrupts import handled, keeping_exit_code
from hashell.session.draft import Conflicted
from hashell.session.intent import Intent
from hashell.session.retry import Clock, NotYet, wait_until
from hashell.session.session import COMMIT_ATTEMPTS_MAX, Session
from hashell.views.layout import one_line
from hashell.views.redaction.streams import safe
from hashelld.cib.edit import Edit
from hashelld.cib.properties import MAINTENANCE, properties
from hashelld.config.file import DEFAULT_PATH
from hashelld.model.ids import Epoch
from hashelld.model.unplannable import Unplannable
from hashelld.model.wording import stated
from hashelld.wire.client import StatusIs


PATIENCE_S: Final = 60.0
"""For a cluster that has worked before."""
PROBES_S: Final = 300.0
SCRIPT_S: Final = 120.0
NOTE, HOLD, STOP, START, AWAIT, RELEASE = STEPS = (
    "Record the old files on every node",
    "Put the cluster into maintenance: resources keep running without monitors, and no node is fenced",
    "Stop all daemons",
    f"Write the new files, keep the old ones as {OLD}, and start all daemons",
    "Wait until the cluster has formed, and has found every resource where it ran; otherwise go back",
    "End the maintenance, unless it was on before",
)
START_OLD, AWAIT_OLD = "Write the old files, and start all daemons", "Wait until the cluster has formed, and has probed"
TURN: Final = "{}: write its file, restart its daemon, and wait until it has joined again"
STEPS_BACK: Final = (NOTE, HOLD, STOP, START_OLD, AWAIT_OLD, RELEASE)
_STOPPED: Final = (HashellError, Unplannable, OSError, KeyboardInterrupt)


class Change:
    """One change, with the way back."""

    def __init__(self, session: Session, nodes: Nodes, plan: ReconfigurePlan, within_s: float) -> None:
        self._session = session
        self._nodes = nodes
        self._plan = plan
        self._before = plan.record.before
        self._outside = self._before.outside or ()
        self._within_s = within_s
        self._sockets = {node: config.socket for node, config in plan.configs.items()}
        self._inside = {node: socket for node, socket in self._sockets.items() if node not in self._outside}
        self._is_touched = plan.is_resumed
        """May a daemon have been stopped?"""
        self._has_lapses = False
        """Has a step of the way back failed on a node?"""
        self.is_undone = False
        """Have all nodes got their old files back after a failure?"""
        self.warnings: list[str] = []

    def forward(self) -> None:
        """Give all nodes the new files. Raises `Failed`, which says how the cluster is left."""
        with _through_hangups():
            try:
                self._note()
                self._hold()
                files = {OLD: self._plan.record.old, DEFAULT_PATH: self._plan.new}
                if self._plan.record.is_in_turns:
                    self._take_turns(files)
                else:
                    self._restart(START, files)
                    text = AWAIT_OLD if self._outside else AWAIT
                    self._await(text, tuple(self._sockets), self._within_s, self._sockets)
                self._check_new()
            except _STOPPED as failure:
                reason = _reason(failure)
                if self._outside and self._is_touched:  # The cluster cannot form with the old files either.
                    raise _stuck(reason) from None
                self._tell(self._session.progress.warn, f"{reason}. Going back to the old files.")
                self._go_back(f"{reason}.\nThe rollback also failed: ", {FAILED: self._plan.new})
                self.is_undone = not self._has_lapses
                left = "stays in maintenance, as it was" if self._before.was_in_maintenance else "is not in maintenance"
                nodes = "Except as noted below, the nodes" if self._has_lapses else "All nodes"
                told = f"{reason}.\n{nodes} have their old files, and the cluster {left}."
                raise _logged("\n".join((told, *self.warnings))) from None
            try:
                self._release()
            except _STOPPED as failure:
                raise _stuck(f"All nodes have the new files, but {_reason(failure)}") from None

    def back(self) -> None:
        """Give all nodes the files that they had before an unfinished change."""
        with _through_hangups():
            self._go_back("", {})

    def _go_back(self, prefix: str, kept: Mapping[str, Mapping[str, bytes]]) -> None:
        try:
            if self._is_touched:
                if self._plan.is_resumed:
                    self._note(is_needed=False)
                self._hold()
                files = {DEFAULT_PATH: self._plan.record.old, **kept}
                self._restart(START_OLD, files, is_needed=False)
                within_s = PATIENCE_S if self._has_lapses else max(self._within_s, PATIENCE_S)
                self._await(AWAIT_OLD, self._before.online, within_s, self._inside)
                self._release()
            else:
                self._end_maintenance()
        except _STOPPED as failure:
            raise _stuck("\n".join((f"{prefix}{_reason(failure)}", *self.warnings))) from None

    def _note(self, *, is_needed: bool = True) -> None:
        with self._step(NOTE):
            self._judge(self._nodes.note(self._plan.record, SCRIPT_S), is_needed=is_needed)

    def _hold(self) -> None:
        """After an earlier stop, daemons that do not answer have stored the maintenance before they ended."""
        session = self._session

        def look() -> NotYet | None:
            known = self._nodes.in_maintenance(self._sockets)
            unaware = [node for node, knows in known.items() if knows is False or not (knows or self._is_touched)]
            serving = self._nodes.in_service({node: self._sockets[node] for node in self._outside})
            unaware = [node for node in unaware if node in self._inside or node in serving]
            return NotYet(stated(unaware, "does not know of the maintenance")) if unaware else None

        self._turn(holds_maintenance=True)
        with self._step(HOLD):
            session.forget()
            try:
                cib = session.applied().cib
            except HashellError:
                if self._inside and not self._is_touched:
                    raise
            else:
                if self._inside and not properties(cib).is_in_maintenance:
                    self._commit(lambda: set_property(session.applied().cib, MAINTENANCE, "true"))
            _wait(look, PATIENCE_S)
            if self._inside and not self._is_touched:
                _wait(self._idle, PROBES_S)

    def _restart(self, text: str, files: Mapping[str, Mapping[str, bytes]], *, is_needed: bool = True) -> None:
        """On the way back, a node that fails does not keep the others from getting their files."""
        self._is_touched = True
        limit_s = SCRIPT_S + 3 * self._plan.deadtime_ms / 1000
        with self._step(STOP):
            self._judge(self._nodes.stop(limit_s), is_needed=is_needed)
        by_node = {node: {path: contents[node] for path, contents in files.items()} for node in self._sockets}
        with self._step(text):
            self._judge(self._nodes.start(by_node, SCRIPT_S), is_needed=is_needed)

    def _take_turns(self, files: Mapping[str, Mapping[str, bytes]]) -> None:
        """The files agree in timers and addresses, so the other daemons can run on while one restarts."""
        self._is_touched = True
        for node in self._sockets:
            self._turn(node)
            with self._step(TURN.format(node)):
                before = status_now(self._session)
                own = {path: contents[node] for path, contents in files.items()}
                self._judge(self._nodes.start({node: own}, SCRIPT_S + self._within_s), is_needed=True)
                _wait(partial(self._rejoined, node, before), self._within_s)
        self._turn()
        _wait(self._idle, PROBES_S)

    def _turn(self, node: str = "", *, holds_maintenance: bool | None = None) -> None:
        if (run := running(self._session)) is not None:
            run.turn(node, holds_maintenance=holds_maintenance)

    def _rejoined(self, node: str, before: StatusIs) -> NotYet | None:
        try:
            now = status_now(self._session)
        except HashellError as silence:
            return NotYet(str(silence))
        if lacking := missing_of(node, before, now):
            return NotYet(f"{node} was restarted, but {lacking}")
        return _unless(checks.unformed(now, self._sockets, self._sockets, self._before))

    def _commit(self, edits: Callable[[], tuple[Edit, ...]]) -> None:
        """Others may set other properties at the same moment."""
        for _attempt in range(COMMIT_ATTEMPTS_MAX - 1):
            with suppress(Conflicted):
                self._session.commit(edits())
                return
        self._session.commit(edits())

    def _judge(self, failures: list[str], *, is_needed: bool) -> None:
        if failures and is_needed:
            raise Failed("; ".join(failures))
        self._has_lapses |= bool(failures)
        self.warnings += (failure for failure in failures if failure not in self.warnings)

    def _check_new(self) -> None:
        _wait(lambda: _unless("; ".join(self._nodes.unheard(self._sockets))), self._within_s)
        wanted = tuple(place for place in self._before.places if place[1] not in self._plan.rebooted)
        if lost := missing(wanted, places_of(self._session)):
            raise Failed(f"With the new files, {lost}")

    def _await(self, text: str, online: tuple[str, ...], within_s: float, heard: Collection[str]) -> None:
        """Wait until the cluster has formed, and is idle under one DC. Probes may take longer than it takes to form."""
        session = self._session
        since: dict[Epoch, float] = {}

        def formed() -> NotYet | None:
            try:
                return _unless(checks.unformed(status_now(session), heard, online, self._before))
            except HashellError as silence:
                return NotYet(str(silence))

        def steady() -> NotYet | None:
            if lacking := formed() or self._idle():
                since.clear()
                if time.monotonic() > ends and formed():
                    raise Failed(f"The cluster has not formed within {within_s:g} s: {lacking.reason}")
                return lacking
            begun = since.setdefault(session.status().epoch, time.monotonic())
            return None if time.monotonic() - begun >= STEADY_S else NotYet("the cluster does not keep its DC")

        ends = time.monotonic() + within_s
        with self._step(text):
            _wait(steady, within_s + PROBES_S)

    def _idle(self) -> NotYet | None:
        """Even the attempt of a failing service has to end: a daemon cannot hand an operation over to the next."""
        if busy := checks.unsettled(status_now(self._session)):
            self._tell(self._session.progress.update, f"waiting, because {busy}")
        return _unless(busy)

    def _release(self) -> None:
        """The cluster has no reason to act, unless a resource has ended meanwhile, or a node has come back."""
        session = self._session
        session.forget()
        if lost := missing(self._before.places, places_of(session)):
            self.warnings.append(f"Meanwhile, {lost}.")
        elif not (session.options.force or self._outside) and (
            harm := interruptions(session, Intent(edits=self._ending()), self._before.failing or ())
        ):
            raise Failed(f"at the end of the maintenance the cluster would {harm}")
        self._end_maintenance()

    def _end_maintenance(self) -> None:
        with self._step(RELEASE):
            self._session.forget()
            self._commit(self._ending)
            self.warnings += self._nodes.forget(SCRIPT_S)
            self._turn(holds_maintenance=self._before.was_in_maintenance)

    def _ending(self) -> tuple[Edit, ...]:
        if not self._inside:
            return ()
        cib, value = self._session.applied().cib, self._before.maintenance_value
        if self._before.was_in_maintenance or not properties(cib).is_in_maintenance:
            return ()
        return unset_property(cib, MAINTENANCE) if value is None else set_property(cib, MAINTENANCE, value)

    @contextmanager
    def _step(self, text: str) -> Iterator[None]:
        """Show a step. A terminal that is gone must not end the work."""
        progress, shown = self._session.progress, ExitStack()
        self._tell(progress.event, text)
        with suppress(OSError):
            shown.enter_context(progress.waiting(text))
        try:
            yield
        finally:
            with suppress(OSError):
                shown.close()

    def _tell(self, write: Callable[[str], None], text: str) -> None:
        with suppress(OSError):
            write(text)


def _unless(reason: str) -> NotYet | None:
    return NotYet(reason) if reason else None


def _wait(look: Callable[[], NotYet | None], limit_s: float) -> None:
    if lacking := wait_until(look, limit_s, Clock()):
        raise Failed(lacking.reason)


def _reason(failure: BaseException) -> str:
    return "The command was interrupted" if isinstance(failure, KeyboardInterrupt) else str(failure).rstrip(".")


def _stuck(reason: str) -> Failed:
    return _logged(
        f"{reason}\n"
        "The cluster may still be in maintenance: resources keep running, but nothing is monitored or recovered.\n"
        "  To continue, on any node: the same command\n"
        "  For the old files:        cluster reconfigure --back\n"
        "  If a node stays down:     make sure that it is off; then node fence NODE --confirm, and "
        "maintenance off --force\n"
        "  If all nodes are online:  maintenance off --force, and then the same command"
    )


def _logged(text: str) -> Failed:
    """The user's terminal may be gone."""
    syslog.syslog(syslog.LOG_ERR, f"hashell cluster reconfigure: {safe(one_line(text))}")
    return Failed(text)


@contextmanager
def _through_hangups() -> Iterator[None]:
    """The work goes on if the terminal is lost, and so do the programs that it runs. SIGTERM acts as Ctrl-C does."""
    with keeping_exit_code(), handled((signal.SIGHUP,), None):
        yield
