"""Carries out a transition: which actions may begin, which are under way, and when it is complete.

Rule: an action begins when everything that it waits for is done. After a failure, nothing more begins.
"""

from __future__ import annotations

import heapq
from collections.abc import Iterable
from typing import Final

from hashelld.core.load import Limits, Load, is_limited
from hashelld.model.action import LEFT_RUNNING, Action, ActionKind
from hashelld.model.ids import NodeId
from hashelld.policy.graph import Transition


ENDING: Final = frozenset({"stop", "demote", "migrate_to"})
"""Operations after which less is running."""

_AGAIN: Final = {"stop": "start", "demote": "promote"}
_NEVER: Final = -1
"""In place of the number of actions that an action waits for: counting down does not bring it to zero."""


class TransitionRun:
    """One transition under way. Actions with lower indexes begin first."""

    __slots__ = (
        "_blockers",
        "_done",
        "_free",
        "_in_flight",
        "_is_aborted",
        "_limited",
        "_limits",
        "_restarts",
        "_transition",
        "_unlock",
    )

    def __init__(self, transition: Transition, limits: Limits) -> None:
        assert limits.in_cluster > 0
        actions = transition.actions
        self._transition = transition
        self._limits = limits
        self._blockers = [len(set(action.after)) for action in actions]
        self._unlock: list[list[int]] = [[] for _ in actions]
        for index, action in enumerate(actions):
            for before in set(action.after):
                assert 0 <= before < len(actions), f"{action.label} waits for action {before}, which does not exist"
                self._unlock[before].append(index)
        self._free: list[int] = []
        self._limited: list[int] = []
        self._in_flight: set[int] = set()
        self._restarts = _prompt_restarts(actions, self._unlock)
        self._done = 0
        self._is_aborted = False
        roots = [index for index, blockers in enumerate(self._blockers) if blockers == 0]
        assert self._reachable(roots) == len(actions), "a transition's actions wait for each other"
        for index in roots:
            self._queue(index)

    def ready(
        self,
        unsettled: frozenset[NodeId] = frozenset(),
        looked_at: frozenset[NodeId] = frozenset(),
        earlier: Iterable[Action] = (),
    ) -> list[tuple[int, Action]]:
        """The actions to dispatch now; they are under way until `on_done`. Pseudo actions complete here.

        Nothing is stopped on the nodes in `unsettled`, nor on a node that is being probed (by this transition, or by an
        earlier one: `looked_at`): what a probe finds may have to stop first. Until all probes are done, nothing is
        stopped on other nodes either, unless it can start there again meanwhile: a resource that was not probed yet
        seems to be stopped, and its node seems to have room, so the reason for the stop may be a mistake.

        The actions in `earlier` are under way for transitions before this one, and count against the limits.
        """
        begun: list[int] = []
        while self._free:
            index = heapq.heappop(self._free)
            if self._transition.actions[index].kind is ActionKind.PSEUDO:
                self._complete(index)
            else:
                begun.append(index)
        waiting: list[int] = []
        actions = self._transition.actions
        looked_at |= under_first_look(actions[index] for index in (*self._in_flight, *self._limited))
        load = Load(self._limits, (actions[index] for index in self._in_flight), earlier)
        while self._limited and not load.is_closed:
            index = heapq.heappop(self._limited)
            node = actions[index].node
            is_open = node in unsettled or node in looked_at or (bool(looked_at) and index not in self._restarts)
            if (is_open and actions[index].operation in ENDING) or not load.fits(actions[index]):
                waiting.append(index)
                continue
            begun.append(index)
            load.add(actions[index])
        if waiting:
            self._limited = sorted((*waiting, *self._limited))
        self._in_flight.update(begun)
        return [(index, self._transition.actions[index]) for index in sorted(begun)]

    def on_done(self, index: int, ok: bool) -> None:  # noqa: FBT001 -- the result is the second half of the event
        """The result of an action; after a failure, nothing more is dispatched. A repeated result is ignored."""
        if not self._take_back(index):
            return
        if ok:
            self._complete(index)
        else:
            self._is_aborted = True
            self._free, self._limited = [], []

    def give_up(self, index: int) -> None:
        """An action has failed: leave out what waits for it, and go on with the rest."""
        left_out = [index] if self._take_back(index) else []
        for failed in left_out:
            self._done += 1
            for waiting in self._unlock[failed]:
                if self._blockers[waiting] > 0:
                    self._blockers[waiting] = _NEVER
                    left_out.append(waiting)

    def _take_back(self, index: int) -> bool:
        """Note that an action has ended; False if it was not under way."""
        if index not in self._in_flight:
            return False
        self._in_flight.discard(index)
        return True

    @property
    def has_effects(self) -> bool:
        """Does it do more than notify, and let nodes go that leave resources running?"""
        return any(
            action.kind is not ActionKind.PSEUDO and action.operation != "notify" and LEFT_RUNNING not in action.meta
            for action in self._transition.actions
        )

    @property
    def in_flight(self) -> frozenset[int]:
        """Indexes of the actions that were dispatched and have no result."""
        return frozenset(self._in_flight)

    @property
    def remaining(self) -> int:
        """How many actions are not done, those under way included."""
        return len(self._transition.actions) - self._done

    @property
    def is_finished(self) -> bool:
        """Is nothing under way, and can nothing more begin?"""
        if self._in_flight:
            return False
        return self.remaining == 0 or self._is_aborted

    def _queue(self, index: int) -> None:
        if self._is_aborted:
            return
        heapq.heappush(self._limited if is_limited(self._transition.actions[index]) else self._free, index)

    def _complete(self, index: int) -> None:
        self._done += 1
        for waiting in self._unlock[index]:
            self._blockers[waiting] -= 1
            if self._blockers[waiting] == 0:
                self._queue(waiting)

    def _reachable(self, roots: list[int]) -> int:
        """How many actions can be reached by completing those before them."""
        blockers, reached = self._blockers.copy(), roots.copy()
        for index in reached:
            for waiting in self._unlock[index]:
                blockers[waiting] -= 1
                if blockers[waiting] == 0:
                    reached.append(waiting)
        return len(reached)


def _prompt_restarts(actions: tuple[Action, ...], unlock: list[list[int]]) -> frozenset[int]:
    """Indexes of resources that stop on a node and start there again, without waiting for a probe or a move."""
    at = {(a.resource, a.node, a.operation): index for index, a in enumerate(actions) if a.kind is ActionKind.RESOURCE}
    endings = {
        index: at.get((action.resource, action.node, _AGAIN.get(action.operation, "")))
        for index, action in enumerate(actions)
        if action.operation in ENDING
    }
    restarts = {index: again for index, again in endings.items() if again is not None}
    if not restarts:
        return frozenset()
    pending = [i for i, action in enumerate(actions) if _is_probe(action) or (i in endings and i not in restarts)]
    late = set(pending)
    while pending:
        waiting = set(unlock[pending.pop()]) - late
        late |= waiting
        pending += waiting
    return frozenset(index for index, again in restarts.items() if again not in late)


def under_first_look(orders: Iterable[Action]) -> frozenset[NodeId]:
    """On which nodes do some of these actions probe?"""
    return frozenset(action.node for action in orders if _is_probe(action) and action.node is not None)


def _is_probe(action: Action) -> bool:
    return action.kind is ActionKind.RESOURCE and action.operation == "monitor" and not action.interval_ms
