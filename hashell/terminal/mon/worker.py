"""The threads of `mon`: one follows the cluster, and each job has another.

Each thread has its own connection, so the screen stays current while a command waits for the cluster.
"""

from __future__ import annotations

import io
import queue
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, nullcontext, suppress
from typing import Final

from msgspec.structs import replace

from hashell.client.follow import ANSWER_MS, RETRY_S, Follower
from hashell.client.port import Client
from hashell.errors import HashellError, message_of
from hashell.interrupts import Interruptible, raise_if_ending, uninterrupted
from hashell.outcomes import StatusReport
from hashell.run import run_line
from hashell.session.session import Session
from hashell.terminal.follow import News
from hashell.terminal.mon.jobs import Asks, Done, Happened, Job, Looked, Lost, Result, Said, Told, Waits
from hashell.terminal.mon.lines import result_of
from hashell.views.progress import Progress
from hashell.views.redaction.streams import complain, safe
from hashell.views.redaction.typed import without_controls
from hashelld.wire.client import Changed, GetStatus, StatusIs


EVENT_MS: Final = 150
PAUSE_S: Final = 0.1
"""The shortest pause between two requests for the status, however many events arrive."""
BUSY_S: Final = 1.0
"""The status is read this often while seconds are counted in it."""
QUIET_S: Final = 3.0
"""Otherwise it is read this often: a daemon that was killed sends no event."""
AGED_S: Final = 30.0
"""The report is made again after this time in any case: rules and findings depend on the time."""
BACKLOG: Final = 50

Tell = Callable[[Told], None]


class Worker(Follower):
    """Runs the threads, which all call `tell`. While they run, nothing else may use the session."""

    def __init__(self, session: Session, tell: Tell) -> None:
        super().__init__("hashell-mon", lambda: nullcontext(session.client), silence_ms=EVENT_MS, retry_s=RETRY_S)
        self._session = session
        self._tell = tell
        self._asked_s = self._looked_s = 0.0
        self._report: StatusReport | None = None
        self._news: News | None = None
        self._changing: list[Interruptible[None]] = []
        self._answers: list[queue.SimpleQueue[bool]] = []

    def stop(self, timeout_s: float | None = None) -> None:
        """End the threads and wait for them; then the caller may use the session again. Ctrl-C interrupts the jobs."""
        self._ended.set()
        for answers in self._answers:
            answers.put(item=False)
        try:
            raise_if_ending()
            super().stop(timeout_s)
            self._await_jobs()
        except KeyboardInterrupt:
            with uninterrupted():
                for thread in self._changing:
                    thread.interrupt()
            raise_if_ending()
            complain("Interrupted. The cluster still carries out what it has already received.\n")

    def _await_jobs(self) -> None:
        if all(thread.ended.wait(PAUSE_S) for thread in self._changing):
            return
        with suppress(OSError):  # The terminal may have hung up.
            complain("Waiting for the last command to finish. To interrupt it: Ctrl-C\n")
        for thread in self._changing:
            thread.ended.wait()

    def submit(self, job: Job) -> None:
        """Begin a job."""
        thread = Interruptible(lambda: self._serve(job), "hashell-mon-job")
        if not job.only_reads:
            self._changing = [*(one for one in self._changing if one.is_alive()), thread]
        thread.start()

    def on_connected(self, client: Client) -> None:
        """Tell the present state, and what has happened."""
        self._look(self._status())
        self._read_news()

    def on_event(self, client: Client, event: Changed | None) -> None:
        """Tell the new state after an event, after `wake`, and after some time."""
        before = self._report
        assert before is not None, "on_connected has looked"
        if event is None and not self._woken.is_set():
            self._look_if_due(before)
            return
        self._woken.clear()
        if event is not None and event.what == "cib":
            # The configuration is here sooner than the status, which may need several questions.
            self._look(before.status)
        # What was read last is drawn before other questions take the processor.
        self._woken.wait(max(0.0, self._looked_s + PAUSE_S - time.monotonic()))
        self._look(self._status())
        self._read_news()

    def on_lost(self, error: Exception) -> None:
        """Tell that the screen is not current."""
        self._tell(Lost(safe(message_of(error))))

    def _look_if_due(self, before: StatusReport) -> None:
        """Ask without an event. A report of hundreds of resources is costly, so it is only made if it may differ."""
        is_busy = bool(before.status.in_flight or before.status.takeovers)
        if time.monotonic() - self._asked_s < (BUSY_S if is_busy else QUIET_S):
            return
        status = self._status()
        is_other = _gist(status) != _gist(before.status)
        if is_other or is_busy or time.monotonic() - self._looked_s >= AGED_S:
            self._look(status)
        if is_other:
            self._read_news()

    def _status(self) -> StatusIs:
        status = self._session.expect(GetStatus(), StatusIs, ANSWER_MS)
        self._asked_s = time.monotonic()
        return status

    def _look(self, status: StatusIs) -> None:
        """Tell the present configuration with this status."""
        outcome = run_line(self._session, "status", status).outcome
        assert isinstance(outcome, StatusReport), "status has one kind of outcome"
        self._report = replace(outcome, status=status)  # The next report is made from it, so it must not be masked.
        self._tell(Looked(without_controls(outcome)))
        self._looked_s = time.monotonic()

    def _read_news(self) -> None:
        if self._news is None:
            news = News(self._session)
            events, self._news = news.latest(self._session, BACKLOG), news
        else:
            events = self._news.fresh(self._session)
        if events:
            self._tell(Happened(without_controls(tuple(events))))

    def _serve(self, job: Job) -> None:
        try:
            with closing(self._session.client.another()) as client:
                results = run_job(job, self._session, client, self._tell, self._ask)
        except Exception as error:  # noqa: BLE001 - the screen waits for the end of every job
            results = tuple(Result(error=message_of(error)) for _line in job.lines)
        self._tell(Done(job.ticket, results))
        if not job.only_reads:
            self.wake()

    def _ask(self, ticket: int, question: str) -> bool:
        """Wait for the user's answer. Once the screen is left, the answer is no."""
        answers: queue.SimpleQueue[bool] = queue.SimpleQueue()
        self._answers.append(answers)
        if self._ended.is_set():
            return False
        self._tell(Waits(ticket, "waiting for your answer"))
        self._tell(Asks(ticket, safe(question), answers.put))
        is_agreed = answers.get()
        self._tell(Waits(ticket, ""))
        return is_agreed


def run_job(
    job: Job, outer: Session, client: Client, tell: Tell, ask: Callable[[int, str], bool]
) -> tuple[Result, ...]:
    """Run the lines of a job in a session of their own, with the user's options."""
    session = Session(
        client,
        replace(outer.options, json=False, yes=outer.options.yes or job.is_agreed),
        ask_user=None if job.only_reads else lambda question: ask(job.ticket, question),
        agents=outer.agents,
        programs=outer.probes,
        patience=outer.patience,
        make_progress=lambda: _Telling(job.ticket, tell),
    )
    session.window = outer.window
    status = None
    if len(job.lines) > 1:
        with suppress(HashellError):  # Each line then tells the error.
            status = session.status()
    results = tuple(result_of(session, line, status) for line in job.lines)
    if not job.only_reads:
        outer.window = session.window
    return results


def _gist(status: StatusIs) -> object:
    """A status without what changes by itself."""
    return replace(status, wall_ms=0, links=(), view=None), [(link.node, link.presence) for link in status.links]


class _Stream(io.StringIO):
    def __init__(self, written: Callable[[str], None]) -> None:
        super().__init__()
        self._written = written

    def write(self, text: str) -> int:
        self._written(text)
        return len(text)


class _Telling(Progress):
    """The progress of a job, which goes to the screen."""

    def __init__(self, ticket: int, tell: Tell) -> None:
        super().__init__(_Stream(lambda text: tell(Said(ticket, text))))
        self._ticket = ticket
        self._tell = tell

    @contextmanager
    def waiting(self, text: str) -> Iterator[None]:
        self.update(text)
        try:
            yield
        finally:
            self.update("")

    def update(self, text: str) -> None:
        self._tell(Waits(self._ticket, safe(text)))
