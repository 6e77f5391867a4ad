"""What is left of a plan if a node cannot be fenced. The policy engine asks for fencing without knowing the devices."""

from __future__ import annotations

from collections.abc import Iterable

from msgspec.structs import replace

from hashelld.model.action import Action, ActionKind
from hashelld.model.device import FENCING_DEVICE
from hashelld.policy.graph import Blocked, Transition
from hashelld.takeover.coverage import Cover


def without_fencing(transition: Transition, unfenceable: Iterable[Cover]) -> Transition:
    """The transition without the fencing of these nodes, and without what waits for it, which is listed as blocked."""
    covers = {cover.node: cover for cover in unfenceable}
    waiting: dict[int, Cover] = {}
    places: dict[int, int] = {}
    actions: list[Action] = []
    blocked: dict[Blocked, None] = {}
    for at, action in enumerate(transition.actions if covers else ()):
        cover = next((waiting[first] for first in action.after if first in waiting), None)
        if action.node is not None and _fences_node(action):
            cover = covers.get(action.node, cover)
        if cover is None:
            places[at] = len(actions)
            actions.append(replace(action, after=tuple(places[first] for first in action.after)))
            continue
        waiting[at] = cover
        if action.kind is ActionKind.RESOURCE and action.resource and action.operation in ("start", "promote"):
            blocked[Blocked(action.resource, action.node, cover.text)] = None
    if not waiting:
        return transition
    return replace(transition, actions=tuple(actions), blocked=(*transition.blocked, *blocked))


def until_fenced(transition: Transition) -> Transition:
    """The transition without what waits for the fencing of a node."""
    later: set[int] = set()
    fencings = {at for at, action in enumerate(transition.actions) if _fences_node(action)}
    places: dict[int, int] = {}
    actions: list[Action] = []
    for at, action in enumerate(transition.actions):
        if any(first in later or first in fencings for first in action.after):
            later.add(at)
        else:
            places[at] = len(actions)
            actions.append(replace(action, after=tuple(places[first] for first in action.after)))
    return replace(transition, actions=tuple(actions))


def _fences_node(action: Action) -> bool:
    return action.kind is ActionKind.FENCE and action.operation != "on" and FENCING_DEVICE not in action.meta
