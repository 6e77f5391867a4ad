"""Wait for the expected reactions in a crash test, and report each with the time that it took."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

import msgspec

from hashell.cluster.crash_test.snapshot import CrashSnapshot
from hashell.errors import TimedOut, Unreachable
from hashell.planning.waiting.reach import reach_of
from hashell.planning.waiting.wait import settle_stage
from hashell.session.retry import Clock, NotYet, wait_until
from hashell.session.running import Stage
from hashell.session.session import Session
from hashell.views.incident_text import span_text
from hashelld.wire.client import StatusIs


LOOK_S: Final = 0.05
"""The pause between two looks, and so the precision of the measured times."""


class Step(msgspec.Struct, frozen=True):
    """An event, and the time since the step began; None if the time does not matter."""

    text: str
    took_ms: int | None = None


class NotSeen(Exception):
    """An expected event did not happen. The test ends, and has failed."""


class Watch:
    """The progress of one crash test."""

    def __init__(self, session: Session, stage: Stage, clock: Clock, within_ms: int) -> None:
        self.session = session
        self._stage = stage
        self.bystanders = reach_of(session, (stage,)).bystanders
        """The resources that were busy or failing before, and that the test does not answer for."""
        self.within_ms = within_ms
        self.steps: list[Step] = []
        self.wrong: list[str] = []
        """Everything that went wrong."""
        self._progress = session.progress
        self._clock = clock
        self._begun = clock.now()

    def begin(self, text: str) -> None:
        """Begin a step: times are measured from now on."""
        self._progress.heading(text)
        self._begun = self._clock.now()

    def seen(self, text: str) -> None:
        """Report an event that has just happened, with its time."""
        took_ms = round((self._clock.now() - self._begun) * 1000)
        self.steps.append(Step(text, took_ms))
        self._progress.event(text, span_text(took_ms))

    def note(self, text: str) -> None:
        """Report something without a time."""
        self.steps.append(Step(text))
        self._progress.event(text)

    def miss(self, text: str) -> None:
        """Record that something went wrong."""
        self.wrong.append(text)

    def status(self) -> StatusIs | None:
        """The present status; None while the daemon does not answer."""
        self.session.forget()
        try:
            return self.session.status()
        except (Unreachable, TimedOut):
            self.session.client.close()
            return None

    def wait(self, what: str, is_so: Callable[[StatusIs], bool], limit_ms: int | None = None) -> StatusIs:
        """Wait until `is_so` is true of the status, and return it. Raises `NotSeen` after the time limit."""
        limit_s = (self.within_ms if limit_ms is None else limit_ms) / 1000

        def look() -> StatusIs | NotYet:
            status = self.status()
            if status is None:
                return NotYet(f"{what}; hashelld does not answer")
            return status if is_so(status) else NotYet(what)

        with self._progress.waiting(f"waiting until {what}"):
            status = wait_until(look, limit_s, self._clock)
        if isinstance(status, NotYet):
            raise NotSeen(f"did not happen within {limit_s:g} s: {status.reason}")
        return status

    def look(self) -> CrashSnapshot:
        """The cluster as it was at the end of the last wait."""
        return CrashSnapshot(self.session.status(), self.session.applied_view(), self.bystanders)

    def settle(self) -> None:
        """Wait until the cluster has finished all that the test affects."""
        try:
            settle_stage(self.session, self._stage, timeout_ms=self.within_ms, clock=self._clock)
        except TimedOut as late:
            raise NotSeen(str(late)) from None
        except Unreachable as silence:
            self.session.client.close()
            raise NotSeen(str(silence)) from None
