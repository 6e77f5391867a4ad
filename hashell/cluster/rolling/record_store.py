"""The cluster as one rolling run uses it: looks that outlast a restart of the daemon, and changes of the record."""

from __future__ import annotations

from collections.abc import Callable, Collection
from typing import Final, TypeVar

from msgspec.structs import replace

from hashell.cluster.rolling.record import SET, RollingRecord, as_object, record_in
from hashell.cluster.rolling.snapshot import RollingSnapshot
from hashell.errors import Failed, Refused, TimedOut, Unreachable
from hashell.planning.disturbance import disturbing, unproven
from hashell.planning.waiting.wait import settle_stage
from hashell.session.draft import Conflicted
from hashell.session.retry import Clock, NotYet, wait_until
from hashell.session.running import Stage
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.cib.edit import Delete, Edit, Put
from hashelld.model.duration import format_duration
from hashelld.model.ids import Version


PATIENCE_MS: Final = 120_000
"""How long a run waits for what normally takes a moment."""

T = TypeVar("T")


class Displaced(Failed):
    """Another shell has changed or deleted the record. This one must not do anything more."""


class RecordStore:
    """Each change of the record is made only if nobody else has changed it: so only one shell carries a run out."""

    def __init__(self, session: Session, clock: Clock, within_ms: int) -> None:
        self.session = session
        self.clock = clock
        self.within_ms = within_ms
        """How long a run waits for what may take long."""
        self.stored: RollingRecord | None = None
        """The record as this shell has read or written it last."""
        self._version: Version | None = None
        self._stage: Stage | None = None

    @property
    def patience_ms(self) -> int:
        """How long to wait for what normally takes a moment."""
        return min(PATIENCE_MS, self.within_ms)

    @property
    def record(self) -> RollingRecord:
        """The record of a run that has begun."""
        assert self.stored is not None
        return self.stored

    def snapshot(self) -> RollingSnapshot:
        """The cluster as it is now."""
        self.session.forget()
        return RollingSnapshot(self.session.status(), self.session.applied_view())

    def wait(self, doing: str, look: Callable[[], T | NotYet], limit_ms: int) -> T:
        """Wait until `look` has a result; raises `TimedOut`. That the daemon does not answer is waited out, too."""

        def tolerant() -> T | NotYet:
            try:
                found = look()
            except (Unreachable, TimedOut) as silence:
                found = NotYet(str(silence).partition("\n")[0].removesuffix("."))
            if isinstance(found, NotYet):
                self.session.progress.update(f"{doing}: {found.reason}")
            return found

        with self.session.progress.waiting(doing):
            found = wait_until(tolerant, limit_ms / 1000, self.clock)
        if isinstance(found, NotYet):
            raise TimedOut(f"after {format_duration(limit_ms)} of {doing}: {found.reason}")
        return found

    def disturb(self, record: RollingRecord, nodes: Collection[str] = (), resources: Collection[str] = ()) -> None:
        """From now on, `wait_idle` waits for what concerns these, and for all work that has not begun yet."""
        now = self.wait("waiting for the cluster", self.snapshot, self.patience_ms)
        failing = unproven(now.view, record.failing)
        self._stage = disturbing(now.status, now.view, failing, nodes=nodes, resources=resources)

    def wait_idle(self, doing: str, judge: Callable[[RollingSnapshot], str], limit_ms: int) -> RollingSnapshot:
        """Wait until the cluster has nothing left to do for the run, and `judge` misses nothing."""
        stage = self._stage
        assert stage is not None
        ends_s = self.clock.now() + limit_ms / 1000

        def look() -> RollingSnapshot | NotYet:
            settle_stage(self.session, stage, self._version, max(round(ends_s - self.clock.now()), 1) * 1000)
            snapshot = RollingSnapshot(self.session.status(), self.session.applied_view())
            self._check(snapshot.cib)
            return NotYet(missing) if (missing := judge(snapshot)) else snapshot

        return self.wait(doing, look, limit_ms)

    def save(
        self, record: RollingRecord | None, edits: Callable[[Cib], tuple[Edit, ...]] = lambda _: (), limit_ms: int = 0
    ) -> None:
        """Replace or (None) delete the record, in one commit with other edits. Raises `Displaced`."""
        sent: list[RollingRecord | None] = []

        def attempt() -> NotYet | None:
            self.session.forget()
            applied, status = self.session.applied(), self.session.status()
            if status.dc is None or not status.quorum.has_quorum:
                return NotYet("there is no DC with a quorum")
            if self._version is not None and applied.version < self._version:
                return NotYet("this node does not have the last commit yet")
            if (found := record_in(applied.cib)) in sent:  # Only the answer was lost.
                self.stored, self._version = found, applied.version
                return None
            self._check(applied.cib)
            sent.append(new := None if record is None else replace(record, changed_ms=status.wall_ms))
            try:
                own = Delete(SET) if new is None else Put(as_object(new))
                self._version = self.session.commit((own, *edits(applied.cib))).version
            except Conflicted:
                sent.pop()
                return NotYet("others keep changing the configuration")
            self.stored = new
            return None

        try:
            self.wait("recording how far the run has come", attempt, limit_ms or self.patience_ms)
        except (KeyboardInterrupt, TimedOut, Refused):
            self._catch_up(sent)
            raise
        finally:
            self.session.running.committed = None  # The run waits for its commits itself.

    def _catch_up(self, sent: list[RollingRecord | None]) -> None:
        """A commit that was interrupted may have been made."""
        self.session.forget()
        try:
            if sent and (found := record_in(self.session.applied().cib)) in sent:
                self.stored = found
        except (Unreachable, TimedOut, Refused):
            return

    def _check(self, cib: Cib) -> None:
        found = record_in(cib)
        if found == self.stored:
            return
        if found is None:
            raise Displaced("Somebody aborted this rolling run, or deleted its record. This shell stops here.")
        where = f" on {found.runner}" if found.runner else ""
        raise Displaced(
            f"Another shell{where} has taken over the rolling run. To follow it: cluster rolling --continue"
        )
