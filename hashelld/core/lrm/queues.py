"""The queues of the local resource manager: one for each resource, with what waits and what is running."""

from __future__ import annotations

import heapq
from collections import deque
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from typing import Final, TypeAlias

import msgspec

from hashelld.core.effects import Effect, RunAgent
from hashelld.core.lrm.results import Began
from hashelld.core.numbering import Numbering
from hashelld.model.action import INTERVAL_ORIGIN, Action
from hashelld.model.history import OCF_ERR_UNIMPLEMENTED, ActionResult
from hashelld.model.ids import Epoch, Millis, NodeId, ResourceId
from hashelld.wire.differences import Operation


LOCAL: Final = NodeId("~")
"""Not the name of a node: orders of this epoch come from this node only."""
REMEMBERED_MAX: Final = 4_096
"""So many answers are kept for repeated orders; older orders are refused by the sequence of messages."""
WOKEN_PER_TURN_MAX: Final = 16
"""So many monitors begin in one step, because the loop waits while a process is made. Others follow a moment later."""
EARLY_SHARE: Final = 20
EARLY_MS_HIGHEST: Final = 1_000
"""A monitor may run early, together with one that is due: by a twentieth of its interval, and by this much at most.

From then on both are due at the same time. Most of what a monitor costs the daemon is the waking up.
"""


class OrderKey(msgspec.Struct, frozen=True, array_like=True):
    """Identifies an order: the epoch of the DC, and its number in it."""

    epoch: Epoch
    call: int


class OrderDone(msgspec.Struct, frozen=True):
    """An order's answer."""

    key: OrderKey
    result: ActionResult


class StatusChanged(msgspec.Struct, frozen=True):
    """`Lrm.status()` has changed."""


LrmOutput: TypeAlias = Effect | OrderDone | StatusChanged


@dataclass(slots=True, eq=False)
class Recurring:
    """A recurring monitor. `key` is the order that its first run answers."""

    action: Action
    due: Millis | None
    key: OrderKey | None
    is_ended: bool = False
    good_ms: int = 0
    """When it succeeded last (wall-clock milliseconds)."""
    said: frozenset[str] = frozenset()
    """What its agent logged in the last run."""
    last: ActionResult | None = None
    """Its newest result that was recorded, or that of the monitor that it has replaced."""
    failures: int = 0
    """How many of its runs in a row have failed."""
    calm_ms: Millis = 0
    """A run that begins earlier does not end the report of a late one."""
    restored_ms: tuple[Millis, ...] = ()
    """When it has lately put its address back."""

    @property
    def early_ms(self) -> Millis:
        """How much sooner than after its interval it may run again. One with an origin keeps to the clock."""
        action = self.action
        return 0 if INTERVAL_ORIGIN in action.meta else min(action.interval_ms // EARLY_SHARE, EARLY_MS_HIGHEST)


class Monitors:
    """The recurring monitors of a node, found by their resources."""

    def __init__(self) -> None:
        self._of: dict[ResourceId, dict[Operation, Recurring]] = {}

    def __iter__(self) -> Iterator[Recurring]:
        return (recurring for own in self._of.values() for recurring in own.values())

    def of(self, resource: ResourceId) -> dict[Operation, Recurring]:
        """A copy of those of one resource."""
        return dict(self._of.get(resource, {}))

    def put(self, operation: Operation, recurring: Recurring) -> None:
        """Add one."""
        self._of.setdefault(operation[0], {})[operation] = recurring

    def pop(self, operation: Operation) -> Recurring | None:
        """Take one out, if it is there."""
        own = self._of.get(operation[0], {})
        found = own.pop(operation, None)
        if not own:
            self._of.pop(operation[0], None)
        return found


@dataclass(slots=True, eq=False)
class Job:
    """A run that is waiting: an order, or a recurring monitor that is due."""

    action: Action
    key: OrderKey | None
    not_before: Millis
    recurring: Recurring | None = None
    word: str = ""
    """The operation's name for the agent, if the agent does not know it by the usual one."""
    ordered: Action | None = None
    """The probe as it was ordered, while it runs with the parameters of the start."""
    first_result: ActionResult | None = None
    """The result of that run, if it counts although the probe runs again as ordered."""
    with_old_secrets: Action | None = None
    """The probe as started, which got no answer, while it runs with configured secrets or parameters instead."""
    refusal: tuple[int, str] | None = None
    """How the agent has refused that probe."""
    first_ms: Millis | None = None
    """When it began for the first time."""
    repeats: int = 0
    """How often it was put back, because its agent could not be called."""
    has_awaited_advice: bool = False
    is_outdated: bool = False
    """The node has joined again since it began. It must not begin a second time: the DC may not know of it."""

    @property
    def is_own_trial(self) -> bool:
        """Does it only show this node whether the agent can be called again?"""
        return self.key is None and self.recurring is None and not self.is_own_stop

    @property
    def is_own_stop(self) -> bool:
        """Does it repeat a failed stop?"""
        return self.key is None and self.action.operation == "stop"

    def needs_older_word(self, rc: int | None) -> bool:
        """Has an OCF 1.0 agent rejected the OCF 1.1 name for reloading parameters?"""
        return self.action.operation == "reload-agent" and not self.word and rc == OCF_ERR_UNIMPLEMENTED

    def with_last_good(self, result: ActionResult) -> ActionResult:
        """The result; if it is that of a recurring monitor that failed, with the time when it last succeeded."""
        if self.recurring is None:
            return result
        if not result.is_failed:
            self.recurring.good_ms = result.ended_ms
            return result
        return msgspec.structs.replace(result, good_ms=self.recurring.good_ms)


@dataclass(slots=True, eq=False)
class Run:
    """An agent that is running."""

    job: Job
    began: Began
    started: Millis
    is_cancelled: bool = False
    replaced: ActionResult | None = None
    """The result in whose place the history shows it as pending."""
    effect: RunAgent | None = None
    is_continued: bool = False
    """Its script has run before, and has left systemd at work."""
    ends_ms: Millis | None = None
    """The limit of a unit's stop for which a recovery waits."""
    is_for_recovery: bool = False
    """That limit stays."""
    disk_error: str = ""
    """Why the stop of a unit is cut short."""
    awaits_dc: bool = False
    """Its agent has tried to change the configuration while there was no DC."""


@dataclass(slots=True, eq=False)
class Queue:
    """The queue of a resource. `run` is the number of its running agent."""

    jobs: deque[Job] = field(default_factory=deque)
    run: int | None = None

    def take(self, is_meant: Callable[[Job], bool]) -> list[Job]:
        """Take jobs out of the queue."""
        taken = [job for job in self.jobs if is_meant(job)]
        self.jobs = deque(job for job in self.jobs if not is_meant(job))
        return taken


class Orders:
    """The orders that came: each is begun at most once, and gets its first answer when it comes again."""

    def __init__(self) -> None:
        self._open: set[OrderKey] = set()
        self._answers: dict[OrderKey, ActionResult] = {}

    def answer(self, key: OrderKey) -> ActionResult | None:
        """The answer, if the order is done."""
        return self._answers.get(key)

    def accept(self, key: OrderKey) -> bool:
        """An order is to be carried out. False: this is under way already."""
        is_new = key not in self._open
        self._open.add(key)
        return is_new

    def is_open(self, key: OrderKey) -> bool:
        """Does somebody wait for its answer?"""
        return key in self._open

    def end(self, key: OrderKey, result: ActionResult) -> None:
        """It is answered."""
        self._open.discard(key)
        self._answers[key] = result
        if len(self._answers) > REMEMBERED_MAX:
            del self._answers[next(iter(self._answers))]

    def drop(self, key: OrderKey) -> None:
        """It was not begun, and is forgotten."""
        self._open.discard(key)

    def begun(self, epoch: Epoch) -> tuple[int, ...]:
        """Which orders of an epoch are being carried out, or were, as far as this is remembered."""
        return tuple(sorted(key.call for key in (*self._open, *self._answers) if key.epoch == epoch))


class Wake(msgspec.Struct, frozen=True):
    """When to look at a queue again: a monitor is due, or (None) the first job has waited long enough."""

    at: Millis
    resource: ResourceId
    recurring: Recurring | None
    early_ms: Millis = 0
    """So much earlier will do, too."""

    @property
    def is_wanted(self) -> bool:
        """Is this still true? The monitor may have ended, or be due at another time."""
        return self.recurring is None or (not self.recurring.is_ended and self.recurring.due == self.at)


class Wakes:
    """When to look at which queue, the earliest first."""

    def __init__(self) -> None:
        self._heap: list[tuple[Millis, int, Wake]] = []
        self._numbers = Numbering()

    def add(self, at: Millis, resource: ResourceId, recurring: Recurring | None = None, early_ms: Millis = 0) -> None:
        """Look at a resource's queue at that time."""
        heapq.heappush(self._heap, (at, self._numbers.take(), Wake(at, resource, recurring, early_ms)))

    def take(self, now: Millis) -> Iterator[Wake]:
        """The queues whose time has come and, if there are any, those that may go with them."""
        for taken in range(WOKEN_PER_TURN_MAX):
            at = self.deadline()
            if at is None or at - (self._heap[0][2].early_ms if taken else 0) > now:
                return
            yield heapq.heappop(self._heap)[2]

    def deadline(self) -> Millis | None:
        """The earliest time that is still valid."""
        while self._heap and not self._heap[0][2].is_wanted:
            heapq.heappop(self._heap)
        return self._heap[0][0] if self._heap else None


def resource_of(action: Action) -> ResourceId:
    """The resource in whose queue an action belongs."""
    assert action.resource is not None, action.label
    return action.resource
