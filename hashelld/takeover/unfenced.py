"""What is left of a plan if a node cannot be fenced. The policy engine asks for fencing without knowing the devices."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from msgspec.structs import replace

from hashelld.cib.view import ClusterView, NodeView
from hashelld.model.action import Action, ActionKind
from hashelld.model.agents.device import FENCING_DEVICE
from hashelld.model.ids import NodeId
from hashelld.policy.graph import Blocked, Transition
from hashelld.takeover.coverage import Cover, Coverage, Means
from hashelld.wire.client import NODE_LEVEL, StatusIs
from hashelld.wire.work import awaiting_reset


RETRIED_WITHIN_MS: Final = 60_000
"""The DC has begun its next attempt this long after a failure, if it still wants the fencing."""


def not_fenced(view: ClusterView, status: StatusIs) -> tuple[Cover, ...]:
    """The nodes that a forecast must not count as fenced: their fencing keeps failing, or they have no device.

    A restricted user may not see the devices.
    """
    return (*failing(view, status), *(() if status.is_restricted else Coverage(view.cib, status).unfenceable()))


def failing(view: ClusterView, status: StatusIs) -> tuple[Cover, ...]:
    """The nodes that hashelld is trying to fence in vain. A request that only the view has is a new attempt."""
    asked = {one.node for one in view.nodes if one.fence_requested}
    asked -= {one.node for one in status.nodes if one.fence_requested}
    wanted = {one.node for one in status.nodes if view.is_of_hashelld and _may_be_wanted(one, status)} - asked
    wanted -= awaiting_reset(status.takeovers)
    newest = {one.target: one for one in status.fenced if one.target in wanted and one.level == NODE_LEVEL}
    return tuple(
        Cover(node=node, means=Means.NONE, why=one.reason, is_failing=True)
        for node, one in newest.items()
        if not one.ok and status.wall_ms - one.ended_ms < RETRIED_WITHIN_MS + one.duration_ms
    )


def _may_be_wanted(node: NodeView, status: StatusIs) -> bool:
    return status.phase != "idle" and (node.unclean or node.fence_requested or bool(node.status.failures))


def without_fencing(transition: Transition, unfenceable: Iterable[Cover]) -> Transition:
    """The transition without the fencing of these nodes, and without what waits for it, which is listed as blocked."""
    covers = {cover.node: cover for cover in unfenceable}
    if not covers:
        return transition
    waiting: dict[int, Cover] = {}
    places: dict[int, int] = {}
    actions: list[Action] = []
    blocked: dict[Blocked, None] = {}
    for at, action in enumerate(transition.actions):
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


def fenced_by(transition: Transition) -> set[NodeId]:
    """The nodes that a transition fences."""
    return {action.node for action in transition.actions if action.node is not None and _fences_node(action)}


def _fences_node(action: Action) -> bool:
    return action.kind is ActionKind.FENCE and action.operation != "on" and FENCING_DEVICE not in action.meta
