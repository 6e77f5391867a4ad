"""A simulated store: writes take time, survive a crash only when they are done, and may be reported falsely."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable
from copy import copy
from enum import Enum
from typing import Final

from hashelld.core.effects import Persist, Record, Remembered, Stored
from hashelld.model.ids import NO_VERSION, Incarnation, Millis, NodeId, Version
from hashelld.model.incident import Incident
from hashelld.wire.log import Checkpoint, Electorate, ElectorateChange, Entry, Founding
from tests.sim.checks.violation import Violation
from tests.sim.faults.settings import Faults
from tests.sim.machines.timeline import Timeline


WITH_ELECTORATE: Final = (ElectorateChange, Founding)


class Trouble(Enum):
    """How a store fails."""

    NONE = "well"
    SYNC_FAILS = "EIO on fsync"
    """Once: the write may or may not be on disk."""
    UNWRITABLE = "full or read-only"
    """Nothing is written; a new daemon cannot write its incarnation, and ends."""


class Content:
    """What is on the disk."""

    def __init__(self) -> None:
        self.counter = 0
        self.promised = 0
        self.voted: NodeId | None = None
        self.checkpoint: Checkpoint | None = None
        self.entries: tuple[Entry, ...] = ()
        self.acknowledged: Version | None = None
        self.remembered: dict[NodeId, Remembered] = {}
        self.may_vote = True
        self.was_set_aside = False
        self.damaged_file = ""
        self.incidents: dict[str, Incident] = {}

    @property
    def version(self) -> Version:
        """The version of the newest stored entry."""
        if self.entries:
            return self.entries[-1].version
        return self.checkpoint.version if self.checkpoint is not None else NO_VERSION

    @property
    def electorate(self) -> Electorate | None:
        """The newest electorate in the log."""
        for entry in reversed(self.entries):
            if isinstance(entry.change, WITH_ELECTORATE):
                return entry.change.electorate
        return self.checkpoint.electorate if self.checkpoint is not None else None

    @property
    def settled_electorate(self) -> Electorate | None:
        """The newest electorate that is known to be acknowledged."""
        known = self.acknowledged or NO_VERSION
        for entry in reversed(self.entries):
            if isinstance(entry.change, WITH_ELECTORATE) and entry.version <= known:
                return entry.change.electorate
        return self.checkpoint.electorate if self.checkpoint is not None else None

    def apply(self, write: Persist) -> None:
        """Apply one atomic write."""
        if write.promised is not None:
            if write.promised < self.promised:
                raise Violation(1, f"the promise went back from {self.promised} to {write.promised}")
            self.promised = write.promised
            self.voted = write.voted
        if write.truncate_after is not None:
            self.entries = tuple(e for e in self.entries if e.version.serial <= write.truncate_after.serial)
        if write.checkpoint is not None:
            at = write.checkpoint.version.serial
            kept = () if write.replaces_log else tuple(e for e in self.entries if e.version.serial > at)
            self.checkpoint, self.entries, self.was_set_aside = write.checkpoint, kept, False
        if write.entries:
            self._append(write.entries)
        if write.acknowledged is not None:
            self.acknowledged = write.acknowledged
        if write.may_vote is not None:
            self.may_vote = write.may_vote
            self.damaged_file = "" if write.may_vote else self.damaged_file
        if write.remember is not None:
            self.remembered = {**self.remembered, **write.remember}

    def keep(self, record: Record) -> None:
        """Take incidents, which need not survive a power cut."""
        news = {one.id: one for one in record.incidents}
        self.incidents = {name: one for name, one in (self.incidents | news).items() if name not in record.dropped}

    def _append(self, entries: tuple[Entry, ...]) -> None:
        serial = self.version.serial
        for entry in entries:
            serial += 1
            if entry.version.serial != serial:
                raise Violation(0, f"the log has a gap: {entry.version} behind {self.version}")
        self.entries = (*self.entries, *entries)
        self.was_set_aside = False


_Item = tuple[Persist, Callable[[int], None], Callable[[str], None]]
"""A write, and the functions to call when it is done or has failed."""


class Disk:
    """One node's store; `applied` is called for every write that reached the disk."""

    def __init__(self, timeline: Timeline, faults: Faults, applied: Callable[[Persist], None]) -> None:
        self._timeline = timeline
        self._faults = faults
        self._applied = applied
        self.content = Content()
        self.is_dead = False
        """Writes are never answered."""
        self.trouble = Trouble.NONE
        self.slow_ms: Millis = 0
        """Every write takes this much longer."""
        self.is_damaged = False
        """Bytes flipped: the next daemon that opens the file sets it aside."""
        self.is_lying = False
        self._flushed = copy(self.content)
        self._busy_until: Millis = 0
        self._pending: deque[_Item] = deque()

    @property
    def is_stalled(self) -> bool:
        """Would a write have to wait for long?"""
        return self._busy_until > self._timeline.now + 200

    def stall(self, span_ms: Millis) -> None:
        """Write nothing for a while."""
        self._busy_until = max(self._busy_until, self._timeline.now) + span_ms

    def mend(self) -> None:
        """Repair the disk: writes work again, at normal speed."""
        self.trouble, self.slow_ms = Trouble.NONE, 0

    def write(self, write: Persist, done: Callable[[int], None], failed: Callable[[str], None]) -> None:
        """Begin a write; calls `done` with its token, or `failed` with a reason, and then nothing more is written."""
        timeline = self._timeline
        latency = timeline.between(1, self._faults.disk_latency_max_ms) + self.slow_ms
        self._busy_until = max(self._busy_until, timeline.now) + latency
        item = (write, done, failed)
        self._pending.append(item)
        timeline.at(self._busy_until, lambda: self._finish(item))

    @property
    def is_idle(self) -> bool:
        """Is nothing being written?"""
        return not self._pending

    def has_pending(self, token: int, done: Callable[[int], None]) -> bool:
        """Is this write still pending?"""
        return any(item[0].token == token and item[1] == done for item in self._pending)

    def drop_unsynced(self) -> None:
        """Pending writes never reach the disk."""
        self._pending.clear()

    def process_ended(self) -> None:
        """The daemon died: the first pending writes may be on disk, and the rest is lost."""
        for _ in range(self._timeline.between(0, len(self._pending))):
            self._apply(self._pending.popleft()[0])
        self._pending.clear()
        self._busy_until = self._timeline.now

    def power_cut(self) -> None:
        """Like `process_ended`, but a lying disk also loses writes that it reported as done."""
        self.process_ended()
        if self.is_lying:
            self.content = self._flushed
        self._flushed = copy(self.content)

    def flush(self) -> None:
        """A lying disk really writes for once."""
        self._flushed = copy(self.content)

    def wipe(self, *, set_aside: bool) -> None:
        """The disk was replaced, or (`set_aside`) its file was corrupt."""
        self.is_damaged = False
        self.content = Content()
        self.content.was_set_aside = set_aside
        self._flushed = copy(self.content)

    def snapshot(self) -> Content:
        """A copy of the disk's content."""
        return copy(self.content)

    def restore(self, content: Content) -> None:
        """Put back an older copy."""
        self.content = copy(content)
        self._flushed = copy(content)

    def lose_writes_since(self, content: Content) -> None:
        """The end of the file was damaged. The store goes on with an older log, and knows it."""
        older = copy(content)
        older.counter, older.may_vote, older.damaged_file = self.content.counter, False, "hashelld.sqlite.corrupt-1"
        self.restore(older)

    def load(self, token: str) -> Stored:
        """What a new daemon reads, with its new incarnation already written."""
        content = self.content
        content.counter = max(
            content.counter + 1, self._timeline.now // 1000
        )  # As in the real store: never below the clock.
        if not self.is_lying:
            self.flush()
        return Stored(
            incarnation=Incarnation(content.counter, token),
            promised=content.promised,
            voted=content.voted,
            checkpoint=content.checkpoint,
            entries=content.entries,
            acknowledged=content.acknowledged,
            remembered=dict(content.remembered),
            may_vote=content.may_vote,
            was_set_aside=content.was_set_aside,
            damaged_file=content.damaged_file,
            incidents=tuple(content.incidents.values()),
        )

    def _finish(self, item: _Item) -> None:
        if self.is_dead or not self._pending or self._pending[0] is not item:
            return
        if self._timeline.now < self._busy_until and len(self._pending) == 1:
            self._timeline.at(self._busy_until, lambda: self._finish(item))  # It stalled meanwhile.
            return
        self._pending.popleft()
        if self.trouble is not Trouble.NONE:
            self._fail(item)
            return
        self._apply(item[0])
        item[1](item[0].token)

    def _fail(self, item: _Item) -> None:
        """Like the thread of the real store: report the failure, and end."""
        reason = self.trouble.value
        if self.trouble is Trouble.SYNC_FAILS:
            self.trouble = Trouble.NONE
            if self._timeline.chance(0.5):
                self._apply(item[0])
        self._pending.clear()
        item[2](reason)

    def _apply(self, write: Persist) -> None:
        self.content.apply(write)
        if not self.is_lying:
            self._flushed = copy(self.content)
        self._applied(write)
