"""Keeps the notifications of clones whole and in order when plans are replaced.

A *round* is one task of a clone: the notifications before it, the operations, and the notifications after them.

- A round of which an operation was ordered is completed, even if the operation fails or the plan is abandoned. The
  notifications after it follow when its operations have ended, and name only those that were ordered.
- Until then, plans order nothing for the clone, and what needs the clone waits (`ClusterView.notifying`).
- A new plan that only does the rest of the old one tells the agents the old lists, and repeats no notification.
  Agents tell a recovery from a switchover by these lists, which a plan made halfway does not have.
- Nothing waits for a node that is lost. When it is fenced, the others are told that its instances have stopped.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterable, Iterator
from typing import Final

from msgspec.structs import replace

from hashelld.cib.document import Cib
from hashelld.cib.resources import clone_of, notifies
from hashelld.cib.view import NodeView
from hashelld.core.dc.orders import Orders
from hashelld.model.action import Action, ActionKind
from hashelld.model.history import NodeStatus
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.policy.actions.notifications import notify_meta
from hashelld.policy.graph import Placed, Transition


_TASKS: Final = ("demote", "stop", "start", "promote")
"""In the order of their rounds."""
_STATES: Final = ("active", "inactive", "promoted", "master", "unpromoted", "slave")
_LISTS: Final = tuple(f"notify_{word}_{what}" for word in (*_TASKS, *_STATES) for what in ("resource", "uname"))


class _Rounds:
    """What a plan does to one clone, continued by the plans that do the rest of it."""

    def __init__(self, actions: list[Action], placement: frozenset[Placed]) -> None:
        self.placement = placement
        self.actions = {action.label: action for action in actions}
        told = next(action.meta for action in actions if _is_told(action))
        self.lists = {name: told[name] for name in _LISTS if name in told}
        self.ordered: set[str] = set()
        """The labels of the actions that were ordered, or are in `owed`."""
        self.owed: deque[list[Action]] = deque()
        """Notifications that no transition orders, round by round."""
        self.can_go_on = True

    def operations(self, task: str) -> list[Action]:
        """The operations of a round. A pseudo action is one that fencing does."""
        return [action for action in self.actions.values() if action.operation == task]

    def is_continued_by(self, actions: list[Action], placement: frozenset[Placed]) -> bool:
        """Do these actions do the next rounds as they were planned? Later rounds may be held back for now."""
        if not (self.can_go_on and self.ordered and placement == self.placement):
            return False
        coming = {action.label for action in actions if action.operation in _TASKS}
        for task in _TASKS:
            if not coming:
                break
            left = {action.label for action in self.operations(task)} - self.ordered
            if not left <= coming:
                return False
            coming -= left
        return not coming and all(action.label in self.actions for action in actions)

    def close(self, is_off: Callable[[NodeId], bool]) -> None:
        """No transition goes on with the rounds that have begun: their last notifications are owed."""
        for task in _TASKS:
            operations = self.operations(task)
            self.ordered.update(
                a.label for a in operations if a.kind is ActionKind.PSEUDO and a.node and is_off(a.node)
            )
            left_out = [action for action in operations if action.label not in self.ordered]
            if len(left_out) == len(operations):
                continue
            self.can_go_on = self.can_go_on and not left_out
            if all(action.kind is ActionKind.PSEUDO for action in operations if action.label in self.ordered):
                self._owe(self._before(task, left_out))
            self._owe(self._after(task, left_out))

    def _owe(self, actions: Iterable[Action]) -> None:
        owed = {action.label: action for action in actions if action.label not in self.ordered}
        self.ordered.update(owed)
        if owed:
            self.owed.append(list(owed.values()))

    def _before(self, task: str, left_out: list[Action]) -> Iterator[Action]:
        """The notifications before a round. They are still to come if fencing has done its operations."""
        lists = self._lists_without(task, {(action.resource, action.node) for action in left_out})
        for action in self.actions.values():
            if action.operation == "notify" and _task(action) == task and action.meta["notify_type"] == "pre":
                yield replace(action, meta=action.meta | lists, after=())

    def _after(self, task: str, left_out: list[Action]) -> Iterator[Action]:
        """The notifications after a round that lacks these operations: for the instances that are active then."""
        missing = {(action.resource, action.node) for action in left_out}
        for action in self.actions.values():
            if action.operation != "notify" or _task(action) != task:
                continue
            is_missing = (action.resource, action.node) in missing
            is_after = action.meta["notify_type"] == "post"
            if (is_after and not (is_missing and task == "start")) or (is_missing and task == "stop"):
                after = ({} if is_after else notify_meta("post", task)) | self._lists_without(task, missing)
                yield replace(action, meta=action.meta | after, after=())

    def _lists_without(self, task: str, missing: set[tuple[ResourceId | None, NodeId | None]]) -> dict[str, str]:
        names = f"notify_{task}_resource", f"notify_{task}_uname"
        pairs = zip(self.lists[names[0]].split(), self.lists[names[1]].split(), strict=True)
        kept = [(name, node) for name, node in pairs if not missing & {(name, node), (without_number(name), node)}]
        return {name: " ".join(pair[at] for pair in kept) or " " for at, name in enumerate(names)}


class Notifications:
    """The rounds of all clones that notify, as one DC knows them."""

    def __init__(self, orders: Orders, is_joined: Callable[[NodeId], bool], is_off: Callable[[NodeId], bool]) -> None:
        self._orders = orders
        self._is_joined = is_joined
        self._is_off = is_off
        self._rounds: dict[ResourceId, _Rounds] = {}
        self._clones: dict[ResourceId | None, ResourceId] = {}
        """For the resource of an action, its clone in `_rounds`."""
        self._held: frozenset[ResourceId] = frozenset()
        """The clones that the newest plan leaves alone, because a round of an earlier one had not ended."""
        self._unreported: dict[NodeId, NodeStatus] = {}
        """What the last DC knew of the nodes that have not reported to this one."""

    def remember(self, picture: Iterable[NodeView]) -> None:
        """Keep the statuses that the last DC reported: if it is lost, nobody else tells which instances it had."""
        self._unreported = {view.node: view.status for view in picture}

    def shown(self, view: NodeView, cib: Cib) -> NodeView:
        """The view of a node that is to be fenced, with the instances of whose end the others have to be told.

        They may be out of date. That is safe, because a plan assumes anyway that anything may run on such a node.
        """
        if not (view.unclean or view.pending):
            self._unreported.pop(view.node, None)
        last = self._unreported.get(view.node)
        if last is None or not view.unclean or view.status.operations:
            return view
        known = tuple(
            result
            for result in last.operations
            if not result.is_failed and notifies(cib, without_number(result.resource))
        )
        return replace(view, status=replace(view.status, operations=known))

    def close(self) -> None:
        """The transition has ended or is abandoned."""
        for rounds in self._rounds.values():
            rounds.close(self._is_off)

    def unfinished(self) -> tuple[tuple[ResourceId, str], ...]:
        """The clones and tasks of the rounds that are under way. Call `close` first."""
        owed = ((clone, _task(actions[0])) for clone, rounds in self._rounds.items() for actions in rounds.owed)
        return tuple(sorted({*owed, *self._under_way()}))

    def adopt(self, transition: Transition, cib: Cib, unfinished: Iterable[tuple[ResourceId, str]]) -> Transition:
        """A new plan was made while these rounds were under way; returns it as it is to be carried out."""
        self._held = frozenset(clone for clone, _ in unfinished)
        for resource in {action.resource for action in transition.actions if _is_told(action)}:
            around = clone_of(cib, without_number(resource or ""))
            if around is not None:
                self._clones[resource] = around.id
        planned: dict[ResourceId, list[Action]] = {}
        for action in transition.actions:
            if action.resource in self._clones and action.operation in {*_TASKS, "notify"}:
                planned.setdefault(self._clones[action.resource], []).append(action)
        if not self._orders:  # Otherwise the plan may hold the rest of the rounds back until these have ended.
            self._rounds = {clone: one for clone, one in self._rounds.items() if clone in {*planned, *self._held}}
        for clone, actions in planned.items():
            if clone not in self._held:
                self._take(clone, actions, transition.placement)
        self._clones = {resource: clone for resource, clone in self._clones.items() if clone in self._rounds}
        return replace(transition, actions=tuple(map(self._as_told, transition.actions))) if planned else transition

    def _take(self, clone: ResourceId, actions: list[Action], placement: tuple[Placed, ...]) -> None:
        own = frozenset(placed for placed in placement if self._clones.get(placed.resource) == clone)
        rounds = self._rounds.pop(clone, None)
        if not any(map(_is_told, actions)):
            return
        if rounds is None or not rounds.is_continued_by(actions, own):
            rounds = _Rounds(actions, own)
        rounds.actions.update((action.label, _with_lists(action, rounds.lists)) for action in actions)
        self._rounds[clone] = rounds

    def _as_told(self, action: Action) -> Action:
        rounds = self._rounds_of(action)
        if rounds is None or not _is_told(action):
            return action
        if action.operation == "notify" and action.label in rounds.ordered:
            return replace(action, kind=ActionKind.PSEUDO)
        return _with_lists(action, rounds.lists)

    def on_ordered(self, action: Action) -> None:
        """An action of the transition is ordered."""
        rounds = self._rounds_of(action)
        if rounds is not None and _is_told(action):
            rounds.ordered.add(action.label)

    def on_interrupted(self) -> None:
        """A node has restarted or joined. Its agents may lack what they were told, so the next plan tells all."""
        for rounds in self._rounds.values():
            rounds.can_go_on = False

    def take_due(self) -> Iterator[Action]:
        """The owed notifications whose turn has come. Order each before taking the next."""
        for clone, rounds in self._rounds.items():
            while rounds.owed and all(clone != busy for busy, _ in self._under_way()):
                yield from (action for action in rounds.owed.popleft() if action.node and self._is_joined(action.node))

    def take_release(self) -> bool:
        """Have the rounds ended for which the newest plan leaves a clone alone? True once."""
        held = self._held and self._held.intersection(clone for clone, _ in self.unfinished())
        is_released, self._held = held != self._held, held
        return is_released

    def _under_way(self) -> Iterator[tuple[ResourceId, str]]:
        if not self._rounds:
            return
        for order in self._orders:
            action = order.action
            if _is_told(action) and action.resource in self._clones and action.node and self._is_joined(action.node):
                yield self._clones[action.resource], _task(action)

    def _rounds_of(self, action: Action) -> _Rounds | None:
        clone = self._clones.get(action.resource)
        return None if clone is None else self._rounds.get(clone)


def _is_told(action: Action) -> bool:
    """Is it a notification, or an operation of a round? Both get the lists."""
    return "notify_active_resource" in action.meta


def _task(action: Action) -> str:
    return action.meta["notify_operation"] if action.operation == "notify" else action.operation


def _with_lists(action: Action, lists: dict[str, str]) -> Action:
    return replace(action, meta=action.meta | lists) if _is_told(action) else action
