"""The working graph: steps that may turn out to be necessary or impossible, and the edges that pass this on."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

import msgspec

from hashelld.model.action import ActionKind
from hashelld.policy.state.items import Item
from hashelld.policy.state.operation import Op


OPTIONAL: Final = 1
"""It need not happen."""
RUNNABLE: Final = 2
"""It is possible now."""
PSEUDO: Final = 4
"""Nothing is run: it is done as soon as it is reached."""
SHOWN: Final = 8
"""An optional pseudo event that is kept because a required step waits for it."""
MIGRATABLE: Final = 16
"""Part of a live migration: the steps before it need not stay done all the time."""
NEEDS_ANY: Final = 32
"""It is possible as soon as `required_before` of its first steps (edges with MIN_RUNNABLE) are."""
BUSY: Final = 128
"""It is under way, or another action on its item is: it is not ordered, and later steps wait (see `under_way`)."""


class Edge:
    """The meaning of an edge from a first step to a then step; plain bits, because they are tested often."""

    SEQUENCE: Final = 1
    """Only the order, if both happen."""
    THEN_IMPLIES_FIRST: Final = 2
    """If `then` is required and not part of a live migration, `first` is not part of one either."""
    FIRST_IMPLIES_THEN: Final = 4
    """If `first` is required, `then` is, too."""
    FIRST_IMPLIES_THEN_SAME_NODE: Final = 8
    """The same, if both are on one node."""
    NESTED_PROBE: Final = 16
    """`first` is a probe on a remote node whose connection `then` may move."""
    PROMOTED_THEN_IMPLIES_FIRST: Final = 32
    """If `then` is required and its item is or will be promoted, `first` is required; a migration becomes a restart."""
    UNMIGRATABLE_BLOCKS: Final = 64
    """`first` is part of the live migration that `then` is: it is required with it, and left out without it."""
    ASYMMETRIC: Final = 128
    """`then` cannot go up before `first` has, but keeps running when `first` stops."""
    UNRUNNABLE_BLOCKS: Final = 256
    """`then` is not possible if `first` is not."""
    INTERMEDIATE_STOP: Final = 512
    """`first` is a stop between: it is needed if `then` is; otherwise `then` is not possible."""
    FIRST_ELSE_THEN: Final = 1024
    """`then` is only an event because of `first`: if that is not possible, `then` has to be carried out."""
    SHOWS_FIRST: Final = 2048
    """A required `then` that has an effect keeps an optional pseudo `first` in the transition."""
    SHOWS_THEN: Final = 4096
    """A required `first` keeps an optional pseudo `then` in the transition."""
    SAME_NODE_OR_TARGET: Final = 8192
    """It counts only if both are on one node, or if `first` migrates to the node of `then`."""
    REQUIRED_SAME_NODE: Final = 16384
    """It counts only if `first` is required and both are on one node."""
    SAME_NODE: Final = 32768
    """It counts only if both are on one node."""
    MIN_RUNNABLE: Final = 65536
    """One of several `first`, of which a `then` with NEEDS_ANY needs some."""
    THEN_CANCELS_FIRST: Final = 131072
    """A required `then` makes `first` unnecessary."""
    UNLESS_MIGRATING: Final = 262144
    """It does not count while `first` is part of a live migration."""


class Step(msgspec.Struct, eq=False):
    """One possible action."""

    index: int
    kind: ActionKind
    item: Item | None
    node: int | None
    task: str
    """start, stop, promote, demote, monitor, notify, migrate_to, migrate_from, reload-agent, delete, clear_failcount,
    stonith's off/reboot/on, do_shutdown; of collectives also running, stopped, promoted, demoted; names of other pseudo
    events are free."""
    flags: int
    interval_ms: int = 0
    op: Op | None = None
    expected_rc: int = 0
    reason: str = ""
    cause: Step | None = None
    """The step that made this one necessary or impossible."""
    blocker: Step | None = None
    """The step that made this one impossible."""
    meta: dict[str, str] = {}
    """More meta attributes for the agent (CRM_meta_…): notifications, source and target of a migration."""
    required_before: int = 0
    before: list[tuple[Step, int]] = []
    after: list[tuple[Step, int]] = []

    def __repr__(self) -> str:
        words = [w for w, f in (("optional", OPTIONAL), ("runnable", RUNNABLE), ("pseudo", PSEUDO)) if self.flags & f]
        return f"<{self.item.id if self.item else ''}_{self.task}_{self.interval_ms}@{self.node} {' '.join(words)}>"

    @property
    def is_required(self) -> bool:
        """Does it have to happen?"""
        return not self.flags & OPTIONAL

    @property
    def is_runnable(self) -> bool:
        """Is it possible now?"""
        return bool(self.flags & RUNNABLE)

    @property
    def is_pseudo(self) -> bool:
        """Is it done as soon as it is reached?"""
        return bool(self.flags & PSEUDO)

    @property
    def is_busy(self) -> bool:
        """Do others wait for it, although it cannot be ordered now?"""
        return bool(self.flags & BUSY and (self.flags & SHOWN or not self.flags & OPTIONAL))

    @property
    def is_probe(self) -> bool:
        """Is it a probe of a resource?"""
        return self.task == "monitor" and not self.interval_ms

    def require(self, cause: Step | None = None) -> bool:
        """Make it required; was it optional before?"""
        if not self.flags & OPTIONAL:
            return False
        self.flags &= ~OPTIONAL
        self.cause = self.cause or cause
        return True

    def block(self, cause: Step | None = None) -> bool:
        """Make it impossible; was it possible before?"""
        if not self.flags & RUNNABLE:
            return False
        self.flags &= ~RUNNABLE
        self.cause = self.cause or cause
        self.blocker = self.blocker or cause
        return True


class Graph:
    """All steps, found by item and task."""

    def __init__(self) -> None:
        self.steps: list[Step] = []
        self._by_task: dict[tuple[int, str], list[Step]] = {}
        self.fencings: dict[int, Step] = {}
        """By node: the step that fences it."""
        self.shutdowns: dict[int, Step] = {}
        self.behind: dict[int, list[tuple[Step, int]]] = {}
        """By step of a group, clone or bundle: the steps that were linked after it, and come after its completion."""

    def add(self, kind: ActionKind, item: Item | None, node: int | None, task: str, flags: int) -> Step:
        """A new step; the steps of an item with one task are found again with `find`."""
        step = Step(len(self.steps), kind, item, node, task, flags)
        self.steps.append(step)
        if item is not None:
            self._by_task.setdefault((item.index, task), []).append(step)
        return step

    def event(self, item: Item, task: str, flags: int = OPTIONAL | RUNNABLE) -> Step:
        """The pseudo event of an item with this task; it is made if it does not exist."""
        found = self._by_task.get((item.index, task))
        return found[0] if found else self.add(ActionKind.PSEUDO, item, None, task, flags | PSEUDO)

    def find(self, item: Item, task: str) -> list[Step]:
        """The steps of an item with this task, on any node (recurring monitors and probes are both `monitor`)."""
        return self._by_task.get((item.index, task), [])

    def find_on(self, item: Item, task: str, node: int | None) -> Step | None:
        """The step of an item with this task on a node; not a recurring one."""
        for step in self._by_task.get((item.index, task), ()):
            if step.node == node and not step.interval_ms:
                return step
        return None

    def probes(self, item: Item) -> list[Step]:
        """The planned probes of an item."""
        return [step for step in self.find(item, "monitor") if not step.interval_ms]

    def link(self, first: Step, then: Step, edge: int) -> None:
        """Add an edge. A step is never linked to itself."""
        if first is then:
            return
        first.after.append((then, edge))
        then.before.append((first, edge))

    def link_all(self, firsts: Iterable[Step], thens: Iterable[Step], edge: int) -> None:
        """Edges from each to each."""
        followers = list(thens)
        for first in firsts:
            for then in followers:
                self.link(first, then, edge)
