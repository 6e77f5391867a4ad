"""What the cluster would do, and why. It is computed here, with the same code as on the DC."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from msgspec.structs import replace

from hashell.outcomes import Planned, Why
from hashell.outcomes.explanation import Explanation
from hashell.planning.engine import briefly, next_plan, plan
from hashell.planning.explain import explain
from hashell.planning.forecast.changes import joined, planned
from hashell.planning.holds import holds_in
from hashell.planning.whatif import all_joined
from hashell.session.session import Session
from hashelld.cib.maintenance import may_leave_running
from hashelld.cib.moves import placed_as
from hashelld.cib.view import ClusterView, Event
from hashelld.forecast.course import Placement
from hashelld.forecast.foresee import active_of
from hashelld.forecast.rounds import transitions_until_idle
from hashelld.model.action import LEFT_RUNNING, ActionKind
from hashelld.model.ids import NodeId, ResourceId
from hashelld.policy.graph import Transition
from hashelld.policy.no_quorum import as_without_dc
from hashelld.policy.plan import Planner
from hashelld.takeover.unpromised import awaiting_confirmation, with_starts_held
from hashelld.wire.client import StatusIs


def foresee(view: ClusterView, diff: str, status: StatusIs | None = None, planner: Planner | None = None) -> Planned:
    """Everything that the cluster would do until it is idle, with the draft's difference."""
    return briefly(view, lambda: planned(until_idle(view, (), planner, status)[0], active(view, planner), diff))


def until_idle(
    view: ClusterView, events: Sequence[Event] = (), planner: Planner | None = None, status: StatusIs | None = None
) -> tuple[Transition, ClusterView]:
    """The transitions of `transitions_until_idle` as one, and the view after them."""
    transitions, after = transitions_until_idle(view, events, partial(next_plan, planner=planner or Planner()), status)
    return joined(transitions), after


def active(view: ClusterView, planner: Planner | None = None) -> Placement:
    """The resource, node and role of every active instance, sorted. A planner that has made plans needs less work."""
    return active_of((planner or Planner()).observed(view))


def left_running(view: ClusterView, node: str) -> str:
    """Unmanaged resources that are running on a node, so that the node cannot leave; empty if it can.

    Pacemaker lets a node leave even if it leaves something running.
    """
    if view.is_of_pacemaker or may_leave_running(view.cib, NodeId(node), has_watchdog=bool(view.has_watchdog)):
        return ""
    nodes = tuple(replace(one, is_leaving=True) if one.node == node else one for one in view.nodes)
    actions = plan(replace(view, nodes=nodes)).actions
    leaving = (action for action in actions if action.kind is ActionKind.SHUTDOWN and action.node == node)
    return next((action.meta.get(LEFT_RUNNING, "") for action in leaving), "")


def explain_placement(session: Session, resource: ResourceId, node: NodeId | None) -> Why:
    """Explain why a resource runs where it does; with `node`, only what concerns that node."""
    view = as_without_dc(session.view())
    if view.is_of_hashelld and not view.has_quorum:
        view = all_joined(view)
    has_lost = any(one.unclean or one.pending for one in view.nodes)
    view = with_starts_held(view, session.status()) if has_lost else view
    found = briefly(view, lambda: explain(view, resource))
    if has_lost:
        found = _as_held(found, awaiting_confirmation(view.cib, session.status()))
    held = {one.node: one for one in holds_in(view.cib) if one.clone == placed_as(view.cib, resource)}
    scores = (
        replace(one, why_not=f"{hold.text}: {hold.command}") if (hold := held.get(one.node)) else one
        for one in found.scores
    )
    found = replace(found, scores=tuple(scores))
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
