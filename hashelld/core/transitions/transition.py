"""Carries out a transition: which actions may begin, which are under way, and when it is complete.

Rule: an action begins when everything that it waits for is done; a stop also waits for locks (`relations`).
After a failure, nothing more begins. After a probe that has found something else than the plan assumed, only other
probes do.
Only the making of a `TransitionRun` looks at all actions. After that, a call costs no more in a larger transition.
"""

from __future__ import annotations

import heapq
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from hashelld.core.transitions.load import Key, Limits, Load, Place, is_limited, key_of, place_of
from hashelld.core.transitions.relations import Lock, Relations
from hashelld.model.action import LEFT_RUNNING, Action, ActionKind
from hashelld.model.agents.device import FENCING_DEVICE
from hashelld.model.agents.unasked import TRIAL
from hashelld.model.ids import NodeId, ResourceId
from hashelld.policy.graph import Transition


ENDING: Final = frozenset({"stop", "demote", "migrate_to"})
"""Operations after which less is running."""

_AGAIN: Final = {"stop": "start", "demote": "promote"}
_NEVER: Final = -1
"""In place of the number of actions that an action waits for: counting down does not bring it to zero."""


class TransitionRun:
    """One transition under way. Actions with lower indexes begin first, except for probes: see `_turns`."""

    def __init__(self, transition: Transition, limits: Limits, relations: Relations | None = None) -> None:
        """Without `relations`, actions wait only for what the transition says."""
        assert limits.in_cluster > 0
        actions = transition.actions
        self._transition = transition
        self._relations = relations
        self._blockers = [len(set(action.after)) for action in actions]
        self._unlock: list[list[int]] = [[] for _ in actions]
        for index, action in enumerate(actions):
            for before in set(action.after):
                assert 0 <= before < len(actions), f"{action.label} waits for action {before}, which does not exist"
                self._unlock[before].append(index)
        self._free: list[int] = []
        self._waiting: set[int] = set()
        """The actions that wait for nothing but room, or were not checked for locks yet."""
        self._lanes: dict[Place, list[tuple[int, int]]] = {}
        """Heaps of turns and indexes. An action that has left `_waiting` is dropped when it comes to the top."""
        self._in_flight: set[int] = set()
        self._load = Load(limits)
        self._locks: Counter[Lock] = Counter()
        """Those of the probes that wait for room or are under way, and of the orders of earlier transitions."""
        self._locked: dict[Lock, list[int]] = {}
        """The actions that wait for each lock."""
        self._has_endings = any(action.operation in ENDING for action in actions)
        self._families = [relations.family_of(one.resource) if relations else "" for one in actions]
        self._left = Counter(family for family, one in zip(self._families, actions, strict=True) if _has_effect(one))
        self.has_finished_family = False
        """Everything is done that it changes in some family of resources."""
        self._by_key: dict[Key, list[int]] = {}
        self._restarts = _prompt_restarts(actions, self._unlock)
        self._done = 0
        self._left_out: set[int] = set()
        self._is_aborted = False
        roots = [index for index, blockers in enumerate(self._blockers) if blockers == 0]
        reached = self._reachable(roots)
        assert len(reached) == len(actions), "a transition's actions wait for each other"
        self._turns = _turns(actions, self._unlock, reached) if limits.starts_early else range(len(actions))
        for index in roots:
            self._queue(index)

    def heed(self, orders: Iterable[Action]) -> None:
        """These orders of earlier transitions are open. What they lock is left to a plan that knows their results."""
        for action in orders:
            if self._relations is not None and self._has_endings and action.operation in ENDING:
                self._locks.update(self._relations.locks_of_ending(action))
            else:
                self._locks.update(self._locks_of(action))

    def ready(
        self, earlier: Sequence[Action] = (), most: int | None = None, extra: int = 0
    ) -> list[tuple[int, Action]]:
        """The actions to dispatch now; they are under way until `on_done`. Pseudo actions complete here.

        The actions in `earlier` are under way for transitions before this one, and count against the limits.
        `most` is a further limit on those of this one. `extra` is room beyond the limit for the cluster.

        Fencing comes last. It may be refused at once, in every plan, which ends the transition before the rest begins.
        """
        begun: list[int] = []
        actions = self._transition.actions
        while self._free:
            index = heapq.heappop(self._free)
            if actions[index].kind is ActionKind.PSEUDO:
                self._complete(index)
            else:
                begun.append(index)
        self._load.extra = extra
        if self._waiting and (earlier or not self._load.is_full):
            begun += self._admit(earlier, most)
        self._in_flight.update(begun)
        begun.sort(key=lambda index: (actions[index].kind is ActionKind.FENCE, index))
        return [(index, actions[index]) for index in begun]

    def _locks_of(self, action: Action) -> Sequence[Lock]:
        if self._relations is None or not self._has_endings or not action.is_probe:
            return ()
        return self._relations.locks_of_probe(action)

    def _needs_only_room(self, index: int) -> bool:
        """Could the action begin if there were room? If it has to wait for a lock, it is put aside."""
        if index not in self._waiting:
            return False
        action = self._transition.actions[index]
        if self._relations is None or not self._locks or action.operation not in ENDING:
            return True
        for lock in self._relations.heeded_by(action, is_restart=index in self._restarts):
            if lock in self._locks:
                self._waiting.remove(index)
                self._locked.setdefault(lock, []).append(index)
                return False
        return True

    def _admit(self, earlier: Sequence[Action], most: int | None) -> list[int]:
        """Take what there is room for. What an earlier plan has ordered needs none: it runs once."""
        begun: list[int] = []
        foreign: list[Place] = []
        for action in filter(is_limited, earlier):
            same = [index for index in self._like(action) if self._needs_only_room(index)]
            begun += map(self._take, same)
            if not same:
                foreign.append(place_of(action))
        for place in foreign:
            self._load.add(place)
        lanes = list(self._lanes)
        while not self._load.is_full and (most is None or len(self._in_flight) + len(begun) < most):
            lanes = [lane for lane in lanes if self._has_waiting(lane) and self._load.fits(lane)]
            if not lanes:
                break
            begun.append(self._take(min(self._lanes[lane][0] for lane in lanes)[1]))
        for place in foreign:
            self._load.add(place, -1)
        return begun

    def _has_waiting(self, lane: Place) -> bool:
        heap = self._lanes[lane]
        while heap and not self._needs_only_room(heap[0][1]):
            heapq.heappop(heap)
        if not heap:
            del self._lanes[lane]
        return bool(heap)

    def _take(self, index: int) -> int:
        self._waiting.remove(index)
        self._load.add(place_of(self._transition.actions[index]))
        return index

    def like(self, action: Action) -> list[Action]:
        """The actions of this transition that do what this one does, perhaps with other parameters."""
        return [self._transition.actions[index] for index in self._like(action)]

    def _like(self, action: Action) -> Sequence[int]:
        if not self._by_key:  # Most transitions are never asked.
            for index, own in enumerate(self._transition.actions):
                self._by_key.setdefault(key_of(own), []).append(index)
        return self._by_key.get(key_of(action), ())

    def on_done(self, index: int, ok: bool) -> None:  # noqa: FBT001 -- the result is the second half of the event
        """The result of an action; after a failure, nothing more is dispatched. A repeated result is ignored."""
        if not self._take_back(index):
            return
        if ok:
            self._complete(index)
        else:
            self._is_aborted = True
            self._free, self._waiting = [], set()

    def keep_probing(self, index: int) -> bool:
        """The plan is void, and this action is over. Go on only with the probes that wait for room. Do any?"""
        if not self._is_aborted:
            self._waiting = {waiting for waiting in self._waiting if self._transition.actions[waiting].is_probe}
        self._is_aborted, self._free = True, []
        self._take_back(index)
        return bool(self._waiting)

    def give_up(self, index: int) -> None:
        """An action has failed: leave out what waits for it, and go on with the rest."""
        left_out = [index] if self._take_back(index) else []
        for failed in left_out:
            self._done += 1
            for waiting in self._unlock[failed]:
                if self._blockers[waiting] > 0:
                    self._blockers[waiting] = _NEVER
                    left_out.append(waiting)
        self._left_out.update(left_out)

    def _take_back(self, index: int) -> bool:
        """Note that an action has ended; False if it was not under way."""
        if index not in self._in_flight:
            return False
        self._in_flight.discard(index)
        action = self._transition.actions[index]
        if is_limited(action):
            self._load.add(place_of(action), -1)
        for lock in self._locks_of(action):
            self._locks[lock] -= 1
            if not self._locks[lock]:
                del self._locks[lock]
                for waiting in self._locked.pop(lock, ()):
                    self._queue(waiting)
        return True

    def effects(self) -> Iterator[Action]:
        """Its actions that change what plans see, but none that was given up."""
        for index, action in enumerate(self._transition.actions):
            if _has_effect(action) and index not in self._left_out:
                yield action

    def fencing_index(self, target: NodeId, device: ResourceId | None) -> int | None:
        """The index of the action under way that fences a node, or cuts off its storage with this device."""
        for index in self._in_flight:
            action = self._transition.actions[index]
            is_fencing = action.kind is ActionKind.FENCE and action.operation != "on"
            if is_fencing and action.node == target and action.meta.get(FENCING_DEVICE) == device:
                return index
        return None

    @property
    def in_flight(self) -> frozenset[int]:
        """Indexes of the actions that were dispatched and have no result."""
        return frozenset(self._in_flight)

    @property
    def remaining(self) -> int:
        """How many actions are not done, those under way included."""
        return len(self._transition.actions) - self._done

    @property
    def lacks_room(self) -> bool:
        """Did the limits keep `ready` from beginning an action?"""
        return bool(self._waiting)

    @property
    def is_finished(self) -> bool:
        """Is nothing under way, and can nothing more begin?"""
        if self._in_flight:
            return False
        return self.remaining == 0 or (self._is_aborted and not self._waiting)

    def _queue(self, index: int) -> None:
        if self._is_aborted:
            return
        action = self._transition.actions[index]
        if not is_limited(action):
            heapq.heappush(self._free, index)
            return
        self._waiting.add(index)
        heapq.heappush(self._lanes.setdefault(place_of(action), []), (self._turns[index], index))
        for lock in self._locks_of(action):
            self._locks[lock] += 1

    def _complete(self, index: int) -> None:
        self._done += 1
        if (family := self._families[index]) and _has_effect(self._transition.actions[index]):
            self._left[family] -= 1
            self.has_finished_family |= not self._left[family]
        for waiting in self._unlock[index]:
            self._blockers[waiting] -= 1
            if self._blockers[waiting] == 0:
                self._queue(waiting)

    def _reachable(self, roots: list[int]) -> list[int]:
        """The actions that can be reached, each after those that it waits for."""
        blockers, reached = self._blockers.copy(), roots.copy()
        for index in reached:
            for waiting in self._unlock[index]:
                blockers[waiting] -= 1
                if blockers[waiting] == 0:
                    reached.append(waiting)
        return reached


def _has_effect(action: Action) -> bool:
    """It has none if it only notifies or tries, or lets a node go with its resources."""
    is_idle = action.kind is ActionKind.PSEUDO or action.operation in ("notify", TRIAL)
    return not is_idle and LEFT_RUNNING not in action.meta


def _turns(actions: tuple[Action, ...], unlock: list[list[int]], reached: list[int]) -> Sequence[int]:
    """For each action, its turn when there is no room for all: a probe has that of the first action that needs it.

    So a resource is probed on all nodes and started before the next one is probed. But if anything is to stop, probes
    keep their places, because stops may wait for them.
    """
    turns = list(range(len(actions)))
    if any(action.operation in ENDING for action in actions):
        return turns
    needed_at: dict[int, int] = {}
    for index in reversed(reached):
        if actions[index].kind is not ActionKind.PSEUDO and not actions[index].is_probe:
            needed_at[index] = index
        elif later := [needed_at[then] for then in unlock[index] if then in needed_at]:
            turns[index] = needed_at[index] = min(later)
    return turns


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
    pending = [i for i, action in enumerate(actions) if action.is_probe or (i in endings and i not in restarts)]
    late = set(pending)
    while pending:
        waiting = set(unlock[pending.pop()]) - late
        late |= waiting
        pending += waiting
    return frozenset(index for index, again in restarts.items() if again not in late)
