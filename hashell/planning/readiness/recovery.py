"""Where the plans lead after a loss, and how long they take."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from functools import partial
from typing import Final

import msgspec
from msgspec.structs import replace

from hashell.planning.engine import next_plan, whole_plan
from hashell.planning.lacks import Lacks, Missing
from hashell.planning.readiness.durations import Durations
from hashelld.cib.view import ClusterView, NodeView
from hashelld.forecast.foresee import active_of
from hashelld.forecast.rounds import ROUNDS_MAX, rounds_until_idle
from hashelld.model.action import Action, ActionKind
from hashelld.model.agents.unasked import BARRED, UNANSWERED, UNPROBED
from hashelld.model.history import ActionResult, OpStatus, Role
from hashelld.model.ids import Millis, NodeId, ResourceId, without_number
from hashelld.model.score import PROMOTION_SCORE
from hashelld.policy.active import observed
from hashelld.policy.graph import Blocked, Transition
from hashelld.policy.plan import Plan, Planner
from hashelld.policy.simulate import carry_out
from hashelld.policy.unasked import found_copies
from hashelld.takeover.coverage import Cover, Means


_UP: Final = frozenset({"start", "promote", "migrate_from"})
_ROUNDS_PER_FAILURE: Final = 3
"""A node that lacks something takes a plan each for the start, the stop and its fencing."""


class Recovery(msgspec.Struct, frozen=True, kw_only=True):
    """Where the plans lead."""

    view: ClusterView
    plan: Plan | None = None
    """The last plan. It may lack resources that rest."""
    planner: Planner = msgspec.field(default_factory=Planner)
    """It has made the plans, and so knows what rests."""
    blocked: tuple[Blocked, ...] = ()
    up_ms: dict[tuple[str, NodeId], Millis] = {}
    """When each instance was last started or promoted."""
    fenced_ms: Millis = 0
    """When the last node was fenced; 0 if none was."""
    failed: dict[tuple[str, NodeId], Missing] = {}
    """The instances of which an operation has failed, because their node lacks something."""
    broken: set[tuple[str, NodeId]] = set()
    """Those of them that do not serve. One whose stop could not even be called keeps running."""
    failed_stops: set[NodeId] = set()
    """The nodes on which a stop has failed for which a recovery waited."""


def recover(
    view: ClusterView,
    durations: Durations,
    covers: Mapping[NodeId, Cover],
    *,
    began_ms: Millis = 0,
    scored: frozenset[str] = frozenset(),
    lacks: Lacks | None = None,
    rounds: int | None = None,
) -> Recovery:
    """Let every action succeed, except what `lacks` prevent, and the fencing of nodes that `covers` has no means for.

    The agents of the resources in `scored` are expected to give each instance that starts a promotion score.
    """
    unfenceable = [cover for cover in covers.values() if cover.means is Means.NONE]
    up_ms: dict[tuple[str, NodeId], Millis] = {}
    fenced_ms = 0
    plan, transition = None, Transition()
    failed: dict[tuple[str, NodeId], Missing] = {}
    broken: set[tuple[str, NodeId]] = set()
    failed_stops: set[NodeId] = set()
    limit = rounds or ROUNDS_MAX + _ROUNDS_PER_FAILURE * len(lacks.nodes if lacks else ())
    carry = partial(_carry_out, scored=scored, lacks=lacks)
    planner = Planner()
    for one in rounds_until_idle(
        view, unfenceable, make_plan=partial(next_plan, planner=planner), limit=limit, carry=carry
    ):
        plan, transition, view = one.plan, one.transition, one.after
        undone = _undone(transition, lacks)
        ends = durations.ends_ms(transition, began_ms, covers, undone)
        for at, (action, end_ms) in enumerate(zip(transition.actions, ends, strict=True)):
            if missing := undone.get(at):
                failed[action.resource or "", missing.node] = missing
                if action.operation in _UP or not _is_given_back(action, missing):
                    broken.add((action.resource or "", missing.node))
                if action.ends_hold:
                    failed_stops.add(missing.node)
            if at in undone:
                continue
            if action.kind is ActionKind.FENCE and action.operation != "on":
                fenced_ms = max(fenced_ms, end_ms)
            elif action.kind is ActionKind.RESOURCE and action.operation in _UP and action.resource and action.node:
                up_ms[action.resource, action.node] = end_ms
        began_ms = max(ends, default=began_ms)
    return Recovery(
        view=view,
        plan=plan,
        planner=planner,
        blocked=transition.blocked,
        up_ms=up_ms,
        fenced_ms=fenced_ms,
        failed=failed,
        broken=broken,
        failed_stops=failed_stops,
    )


def scored_by_agents(view: ClusterView) -> frozenset[str]:
    """The resources whose agents have set a promotion score on some node."""
    names = (name for node in view.nodes for name in node.status.attributes)
    return frozenset(name.removeprefix(PROMOTION_SCORE) for name in names if name.startswith(PROMOTION_SCORE))


def with_scores(view: ClusterView, nodes: Collection[str], scored: Collection[str]) -> ClusterView:
    """What the agents of `scored` do on these nodes: a stop deletes the promotion score, and a start gives one.

    A new instance is taken to catch up with another standby. Without one, it gets the lowest score.
    """
    if not (nodes and scored):
        return view
    roles = {(str(without_number(name)), node): role for name, node, role in active_of(observed(view))}

    def scoring(node: NodeView) -> NodeView:
        attributes = dict(node.status.attributes)
        for name in scored:
            key = f"{PROMOTION_SCORE}{name}"
            standbys = (one for one in view.nodes if roles.get((name, one.node)) == Role.UNPROMOTED.value)
            usual = next((one.status.attributes[key] for one in standbys if key in one.status.attributes), "1")
            score = attributes.pop(key, usual)
            if (name, node.node) in roles:
                attributes[key] = score
        return replace(node, status=replace(node.status, attributes=attributes))

    return replace(view, nodes=tuple(scoring(one) if one.node in nodes else one for one in view.nodes))


def with_found_copies(view: ClusterView) -> ClusterView:
    """The view with the DC's note of the copies that run beside held ones. The loss of such a copy ends the hold."""
    if not any(one.operation == UNANSWERED for node in view.nodes for one in node.status.operations):
        return view
    return replace(view, unmanaged=replace(view.unmanaged, found=found_copies(whole_plan(view).situation)))


def unprobed(view: ClusterView, resource: ResourceId, missing: Missing) -> ClusterView:
    """The view once a node has failed to look for a lost resource. One that never had the agent is not in doubt."""
    node = view.node(missing.node)
    assert node is not None
    if not any(one.resource == resource and one.status is OpStatus.COMPLETE for one in node.status.operations):
        return view
    mark = ActionResult(resource=resource, operation=UNPROBED, status=OpStatus.CANCELLED, reason=missing.text)
    others = (one for one in node.status.operations if one.resource != resource)
    marked = replace(node, status=replace(node.status, operations=(*others, mark)))
    return replace(view, nodes=tuple(marked if one is node else one for one in view.nodes), down=(*view.down, resource))


def _undone(transition: Transition, lacks: Lacks | None) -> dict[int, Missing | None]:
    """The actions that fail, each with its cause, and those that wait for them in vain."""
    undone: dict[int, Missing | None] = {}
    if lacks is None or not lacks.nodes:
        return undone
    for at, action in enumerate(transition.actions):
        if any(first in undone for first in action.after):
            undone[at] = None
        elif missing := lacks.against(action):
            undone[at] = missing
    return undone


def _is_given_back(action: Action, missing: Missing) -> bool:
    """Without its agent, a probe finds the resource stopped, and a fencing device or the end of a hold fails."""
    if action.is_probe or action.ends_hold or not missing.is_uncallable:
        return False
    return action.agent is not None and action.agent.standard != "stonith"


def _with_mark(view: ClusterView, action: Action, missing: Missing) -> ClusterView:
    assert action.resource is not None, action.label
    kind = BARRED if action.operation == "start" else UNANSWERED
    mark = ActionResult(resource=action.resource, operation=kind, status=OpStatus.CANCELLED, reason=missing.text)
    nodes = (
        replace(node, status=replace(node.status, operations=(*node.status.operations, mark)))
        if node.node == action.node
        else node
        for node in view.nodes
    )
    return replace(view, nodes=tuple(nodes))


def _carry_out(view: ClusterView, transition: Transition, scored: frozenset[str], lacks: Lacks | None) -> ClusterView:
    """The view after a transition. Started instances get the lowest promotion score, so a running one is preferred."""
    undone = _undone(transition, lacks)
    for at, missing in undone.items():
        if missing and _is_given_back(transition.actions[at], missing):
            view, undone[at] = _with_mark(view, transition.actions[at], missing), None
    failures = {
        transition.actions[at].label: missing.rc_of(transition.actions[at]) for at, missing in undone.items() if missing
    }
    # Without a node, an action does nothing. `carry_out` alone would go on after a probe that finds no agent.
    begun = (
        replace(one, node=None) if at in undone and not undone[at] else one for at, one in enumerate(transition.actions)
    )
    view = carry_out(view, replace(transition, actions=tuple(begun)) if undone else transition, failures)
    if not scored:
        return view
    scores: dict[NodeId | None, dict[str, str]] = {}
    for action in (one for at, one in enumerate(transition.actions) if at not in undone):
        if action.kind is ActionKind.RESOURCE and action.operation == "start" and action.resource in scored:
            scores.setdefault(action.node, {})[f"{PROMOTION_SCORE}{action.resource}"] = "1"
    nodes = (
        replace(node, status=replace(node.status, attributes=scores[node.node] | node.status.attributes))
        if node.node in scores
        else node
        for node in view.nodes
    )
    return replace(view, nodes=tuple(nodes))
