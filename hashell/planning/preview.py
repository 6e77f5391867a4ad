"""What the cluster would do, and why. It is computed here, with the same code as on the DC."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from hashell.outcomes import Planned, Why
from hashell.planning.changes import Placement, changes_of, steps_of, untouched
from hashell.planning.engine import briefly, plan
from hashell.planning.rounds import rounds_until_idle
from hashell.planning.unpromised import awaiting_confirmation, with_starts_held
from hashell.session.intent import Event
from hashell.session.session import Session
from hashelld.cib.maintenance import may_leave_running
from hashelld.cib.view import ClusterView
from hashelld.model.action import LEFT_RUNNING, Action, ActionKind
from hashelld.model.ids import NodeId, ResourceId
from hashelld.policy.active import active_in, observed
from hashelld.policy.explain import explain
from hashelld.policy.explanation import Explanation
from hashelld.policy.graph import Transition
from hashelld.policy.no_quorum import as_without_dc
from hashelld.policy.plan import Planner
from hashelld.policy.state.situation import Situation
from hashelld.takeover.coverage import Coverage
from hashelld.wire.client import StatusIs


def foresee(view: ClusterView, diff: str, status: StatusIs | None = None) -> Planned:
    """Everything that the cluster would do until it is idle, with the draft's difference."""
    return briefly(view, lambda: planned(until_idle(view, status=status)[0], active(view), diff))


def until_idle(
    view: ClusterView, events: Sequence[Event] = (), planner: Planner | None = None, status: StatusIs | None = None
) -> tuple[Transition, ClusterView]:
    """All plans until the cluster is idle as one, and the view after them. Each event comes when it is idle.

    With the cluster's `status`, nodes that nothing can fence are not fenced. A restricted user may not see the devices.
    """
    planner = planner or Planner()
    unfenceable = () if status is None or status.is_restricted else Coverage(view.cib, status).unfenceable()
    transitions: list[Transition] = []
    for event in (None, *events):
        view = view if event is None else event(view)
        view = view if status is None else with_starts_held(view, status)
        for one in rounds_until_idle(view, unfenceable, planner=planner):
            transitions.append(one.transition)
            view = one.after
    actions: list[Action] = []
    for transition in transitions:
        if transition.actions:
            _append(actions, transition)
    return replace(transitions[-1], actions=tuple(actions), wake_ms=transitions[0].wake_ms), view


def planned(transition: Transition, before: Placement, diff: str = "") -> Planned:
    """A plan with its summary; `before` says where resources were active before it."""
    steps = steps_of(transition)
    changes = changes_of(transition, steps)
    return Planned(transition=transition, diff=diff, changes=changes, steps=steps, unchanged=untouched(before, changes))


def active(view: ClusterView) -> Placement:
    """The resource, node and role of every active instance, sorted."""
    return active_of(observed(view))


def active_of(situation: Situation) -> Placement:
    """The same for a situation whose histories were read."""
    return tuple((one.resource, one.node, one.role) for one in active_in(situation))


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


def left_running(view: ClusterView, node: str) -> str:
    """Unmanaged resources that are running on a node, so that the node cannot leave; empty if it can.

    Pacemaker lets a node leave even if it leaves something running.
    """
    if view.feature_set or may_leave_running(view.cib, NodeId(node), has_watchdog=bool(view.has_watchdog)):
        return ""
    nodes = tuple(replace(one, is_leaving=True) if one.node == node else one for one in view.nodes)
    actions = plan(replace(view, nodes=nodes)).actions
    leaving = (action for action in actions if action.kind is ActionKind.SHUTDOWN and action.node == node)
    return next((action.meta.get(LEFT_RUNNING, "") for action in leaving), "")


def explain_placement(session: Session, resource: ResourceId, node: NodeId | None) -> Why:
    """Explain why a resource runs where it does; with `node`, only what concerns that node."""
    view = as_without_dc(session.view())
    has_lost = any(one.unclean or one.pending for one in view.nodes)
    view = with_starts_held(view, session.status()) if has_lost else view
    found = briefly(view, lambda: explain(view, resource))
    if has_lost:
        found = _as_held(found, awaiting_confirmation(view.cib, session.status()))
    return Why(found if node is None else _at(found, node))


def _as_held(found: Explanation, held: dict[NodeId, str]) -> Explanation:
    """A resource that may run on a node whose watchdog does not count is not moved, whatever the plan says."""
    for node, why in held.items():
        if node in found.running_on:
            return replace(found, summary=f"may still run on {node}, and is not taken over, because {why}")
        if not found.running_on and found.planned_on:
            return replace(found, summary=f"does not start while {node} is lost, because {why}")
    return found


def _at(explanation: Explanation, node: NodeId) -> Explanation:
    parts = tuple(part for part in explanation.parts if node in (part.now, part.node))
    return replace(
        explanation,
        parts=parts,
        scores=tuple(score for score in explanation.scores if score.node == node),
        promotion=tuple(score for score in explanation.promotion if score.node == node),
        summary=_about(explanation, node) or (parts[0].summary if parts else explanation.summary),
    )


def _about(explanation: Explanation, node: NodeId) -> str:
    """Why the resource does not run on this node; empty if it does, or if the node is unknown."""
    why = next((score.why_not for score in explanation.scores if score.node == node), "")
    return f"not on {node}: {why}" if why else ""
