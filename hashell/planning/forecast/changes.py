"""The summary of a transition: what happens to each resource and node, in which step, and why."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Final

from msgspec.structs import replace

from hashell.outcomes import Change, Planned
from hashelld.forecast.course import Placement
from hashelld.model.action import Action, ActionKind
from hashelld.model.agents.device import FENCING_DEVICE
from hashelld.model.history import STARTS
from hashelld.policy.graph import Transition


_MOVES: Final = frozenset(
    {"stop", "start", "demote", "promote", "migrate_to", "migrate_from", "reload", "reload-agent"}
)
_RELOADS: Final = frozenset({"reload", "reload-agent"})
_FENCINGS: Final = {"on": "unfence", "off": "fence", "reboot": "fence"}


class _Work:
    """The operations on one resource on one node."""

    def __init__(self) -> None:
        self.operations: set[str] = set()
        self.reasons: list[str] = []
        self.first = 0
        self.last = 0
        self.starts_first = False
        """It starts before it is stopped: the resource only passes through the node."""

    def add(self, action: Action, step: int) -> None:
        self.starts_first |= action.operation == "start" and not self.operations
        self.operations.add(action.operation)
        if action.reason:
            self.reasons.append(action.reason)
        self.first = min(self.first or step, step)
        self.last = max(self.last, step)

    @property
    def arrives(self) -> bool:
        return bool(self.operations & STARTS) and not self.operations & {"stop", "migrate_to"}

    @property
    def leaves(self) -> bool:
        return bool(self.operations & {"stop", "migrate_to"}) and "start" not in self.operations


def planned(transition: Transition, before: Placement, diff: str = "") -> Planned:
    """A plan with its summary; `before` says where resources were active before it."""
    steps = steps_of(transition)
    changes = changes_of(transition, steps)
    return Planned(transition=transition, diff=diff, changes=changes, steps=steps, unchanged=untouched(before, changes))


def joined(transitions: Sequence[Transition]) -> Transition:
    """Transitions that follow each other, as one."""
    actions: list[Action] = []
    for transition in transitions:
        if transition.actions:
            _append(actions, transition)
    return replace(transitions[-1], actions=tuple(actions), wake_ms=transitions[0].wake_ms)


def _append(actions: list[Action], transition: Transition) -> None:
    """Append the actions of the next plan; they wait for all earlier ones."""
    offset = len(actions)
    ends = set(range(offset)).difference(*(action.after for action in actions))
    if offset:
        actions.append(Action(kind=ActionKind.PSEUDO, operation="plan", after=tuple(sorted(ends))))
    start = len(actions)
    for action in transition.actions:
        after = tuple(at + start for at in action.after) or ((offset,) if offset else ())
        actions.append(replace(action, after=after))


def steps_of(transition: Transition) -> tuple[int, ...]:
    """The earliest step of each action, from 1. A pseudo event takes no step of its own."""
    steps: list[int] = []
    for action in transition.actions:
        before = max((steps[first] for first in action.after), default=0)
        steps.append(before if action.kind is ActionKind.PSEUDO else before + 1)
    return tuple(steps)


def changes_of(transition: Transition, steps: Sequence[int]) -> tuple[Change, ...]:
    """What happens to nodes and resources, by first step. The same change on several nodes is listed once."""
    found: list[Change] = []
    resources: dict[str, dict[str, _Work]] = {}
    for action, step in zip(transition.actions, steps, strict=True):
        if action.kind is ActionKind.FENCE:
            is_cut = FENCING_DEVICE in action.meta
            found.append(_of_node("cut off" if is_cut else _FENCINGS.get(action.operation, "fence"), action, step))
        elif action.kind is ActionKind.SHUTDOWN:
            found.append(_of_node("let go", action, step))
        elif action.resource is not None and action.node is not None and action.operation in _MOVES:
            of_resource = resources.setdefault(action.resource, {})
            of_resource.setdefault(action.node, _Work()).add(action, max(step, 1))
    for resource, work in resources.items():
        found += _of_resource(resource, work)
    return _merged(sorted(found, key=lambda change: change.first_step))


def _of_node(verb: str, action: Action, step: int) -> Change:
    return Change(
        verb=verb,
        nodes=(str(action.node),),
        detail=action.meta.get(FENCING_DEVICE, action.operation if action.operation in ("off", "reboot") else ""),
        reason=action.reason,
        first_step=step,
        last_step=step,
    )


def _of_resource(resource: str, work: dict[str, _Work]) -> list[Change]:
    leaving = [node for node in work if work[node].leaves]
    arriving = [node for node in work if work[node].arrives]
    if leaving and len(arriving) == 1:
        moved = [work[node] for node in (*leaving, arriving[0])]
        is_live = any("migrate_to" in one.operations for one in moved)
        rest = [_at(resource, node, work[node]) for node in work if node not in (*leaving, *arriving)]
        return [_change("migrate" if is_live else "move", resource, leaving, moved, to=arriving[0]), *rest]
    return [_at(resource, node, work[node]) for node in work]


def _at(resource: str, node: str, work: _Work) -> Change:
    done = work.operations
    if {"stop", "start"} <= done:
        verb = "start and stop" if work.starts_first else "restart"
    elif {"demote", "promote"} <= done:
        verb = "re-promote"
    elif done & _RELOADS:
        verb = "reload"
    else:
        verb = next(
            (name for name in ("start", "stop", "promote", "demote") if name in done),
            "migrate" if "migrate_to" in done else "finish migration of",
        )
    return _change(verb, resource, [node], [work])


def _change(verb: str, resource: str, nodes: Sequence[str], work: Sequence[_Work], to: str | None = None) -> Change:
    last = work[-1].operations
    is_up = "promote" in last and verb not in ("promote", "re-promote")
    return Change(
        verb=verb,
        resource=resource,
        nodes=tuple(nodes),
        to=to,
        detail="Promoted" if is_up else "",
        reason=next((reason for one in work for reason in one.reasons), ""),
        first_step=min(one.first for one in work),
        last_step=max(one.last for one in work),
    )


def _merged(changes: Iterable[Change]) -> tuple[Change, ...]:
    """Merge changes that differ only in the node."""
    found: dict[tuple[object, ...], Change] = {}
    for change in changes:
        where = change.to if change.to is not None else ""
        key = (change.verb, change.resource, where, change.detail, change.reason)
        before = found.get(key)
        if before is None or change.to is not None:
            found[key if before is None else (*key, change.nodes)] = change
            continue
        found[key] = replace(
            before,
            nodes=(*before.nodes, *change.nodes),
            first_step=min(before.first_step, change.first_step),
            last_step=max(before.last_step, change.last_step),
        )
    return tuple(found.values())


def untouched(before: Placement, changes: Iterable[Change]) -> tuple[str, ...]:
    """The active resources that do not change, each once."""
    touched = {change.resource for change in changes}
    return tuple(dict.fromkeys(resource for resource, _node, _role in before if resource not in touched))
