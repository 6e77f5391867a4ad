"""The connections of the `mon` screen to the cluster: one thread follows events, another runs commands from keys.

Each thread has its own connection, so the screen stays current while a command waits for the cluster.
"""

from __future__ import annotations

import queue
import sys
import threading
import time
from collections.abc import Callable
from contextlib import nullcontext
from typing import Final

import msgspec

from hashell.client.follow import Follower
from hashell.client.port import Client
from hashell.errors import message_of
from hashell.outcomes import Outcome, StatusReport
from hashell.run import run_line
from hashell.session import Session
from hashelld.wire.client import Changed, StatusIs


EVENT_MS: Final = 150
PAUSE_S: Final = 0.1
"""The shortest pause between two requests for the status, however many events arrive."""
RETRY_S: Final = 2.0


class Done(msgspec.Struct, frozen=True):
    """The result of a command line: an outcome or an error."""

    outcome: Outcome | None = None
    error: str = ""


Then = Callable[[Done], None]


class Worker(Follower):
    """Runs both threads; while they run, nothing else may use the sessions.

    Other threads may read its attributes at any time: their values are replaced, never modified.
    """

    __slots__ = ("_changed", "_jobs", "_looked_s", "_running", "_serving", "_session", "report", "trouble", "words")

    def __init__(self, session: Session, changed: Callable[[], None]) -> None:
        super().__init__("hashell-mon", lambda: nullcontext(session.client), silence_ms=EVENT_MS, retry_s=RETRY_S)
        self._session = session
        self._serving = Session(session.client.another(), session.options, agents=session.agents)
        self._changed = changed
        self._jobs: queue.SimpleQueue[tuple[str, Then] | None] = queue.SimpleQueue()
        self._looked_s = 0.0
        self._running = threading.Thread(target=self._serve, name="hashell-mon-keys", daemon=True)
        self.report: StatusReport | None = None
        self.trouble = ""
        self.words: tuple[str, ...] = ()
        """Arguments of the status command: bynode, full."""

    def start(self) -> None:
        """Start both threads."""
        super().start()
        self._running.start()

    def stop(self, timeout_s: float | None = None) -> None:
        """End the threads and wait for them; then the caller may use the session again. Ctrl-C ends the waiting."""
        self._jobs.put(None)
        super().stop(timeout_s)
        self._running.join(PAUSE_S)
        if not self._running.is_alive():
            return
        try:
            sys.stderr.write("Waiting for the last command to finish. To leave without waiting: Ctrl-C\n")
            self._running.join()
        except KeyboardInterrupt:
            sys.stderr.write("The cluster still carries out the last command.\n")

    def submit(self, line: str, then: Then) -> None:
        """Queue a command line; the thread that runs it calls `then` with the result."""
        self._jobs.put((line, then))

    def on_connected(self, client: Client) -> None:
        """Show the present state."""
        self._look()

    def on_event(self, client: Client, event: Changed | None) -> None:
        """Show the new state after an event, and also without one after `wake`."""
        if event is None and not self._woken.is_set():
            return
        self._woken.clear()
        if event is not None and event.what == "cib" and self.report is not None:
            # The configuration is here sooner than the status, which may need several questions.
            self._look(self.report.status)
        # What was read last is drawn before other questions take the processor.
        self._woken.wait(max(0.0, self._looked_s + PAUSE_S - time.monotonic()))
        self._look()

    def on_lost(self, error: Exception) -> None:
        """Show that the screen is not current."""
        self.trouble = message_of(error).partition("\n")[0]
        self._changed()

    def _look(self, status: StatusIs | None = None) -> None:
        """Show the present configuration, with this status or with the present one."""
        outcome = run_line(self._session, " ".join(("status", *self.words)), status).outcome
        if isinstance(outcome, StatusReport):
            self.report, self.trouble = outcome, ""
            self._changed()
        self._looked_s = time.monotonic()

    def _serve(self) -> None:
        while (job := self._jobs.get()) is not None:
            line, then = job
            then(self._done(line))
            self.wake()
            self._changed()
        self._serving.client.close()

    def _done(self, line: str) -> Done:
        try:
            return Done(run_line(self._serving, line).outcome)
        except Exception as error:  # noqa: BLE001 - the next key must work, even if this one failed
            return Done(error=message_of(error))
