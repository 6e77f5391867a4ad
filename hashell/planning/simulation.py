"""The command `simulate`: read a cluster's state, apply assumed events, plan, and carry the plan out in memory."""

from __future__ import annotations

import time

from msgspec.structs import replace

from hashell.client.dot import draw
from hashell.editing.opening import opened
from hashell.errors import Refused, Usage, report_of
from hashell.files import name_of, read_file
from hashell.outcomes import Listing, Outcome, Simulated, Simulation
from hashell.planning.assumptions import Assumptions
from hashell.planning.engine import plan
from hashell.planning.forecast.changes import planned
from hashell.planning.forecast.preview import active
from hashell.planning.holds import new_holds
from hashell.session.session import Session
from hashell.views.graphs.transition import transition_graph
from hashelld.cib.document import Cib
from hashelld.cib.view import ClusterView
from hashelld.cib.xml.read import read_configuration
from hashelld.cib.xml.status import view_of
from hashelld.cib.xml.tree import Element, XmlRefused
from hashelld.model.action import Action, ActionKind
from hashelld.model.ids import NodeId, without_number
from hashelld.model.text import XML
from hashelld.model.wording import counted
from hashelld.policy.active import plain_name
from hashelld.policy.graph import Transition
from hashelld.policy.simulate import execute, without_departures
from hashelld.takeover.coverage import Cover
from hashelld.takeover.unfenced import not_fenced, without_fencing


def run(session: Session, files: tuple[str, ...], assumptions: Assumptions, picture: str | None) -> Outcome:
    """Run the command; `picture` is the file for a graph of the plan."""
    if picture is not None and len(files) > 1:
        raise Usage("--graph draws one plan: give one file")
    if not files:
        name = session.client.name
        view = session.view()
        assumed = assumptions.of(view)
        is_live = session.client.has_cluster or bool(session.shadow)
        unfenceable = not_fenced(view, session.status()) if is_live else ()
        found = [simulated(name, view, assumed, unfenceable=unfenceable)]
    else:
        is_brief = session.options.json and picture is None
        found = [_of_file(path, assumptions, is_brief=is_brief) for path in files]
    if picture is None or found[0].error:
        return Simulation(files=tuple(found))
    text = draw(transition_graph(found[0].plans[0].transition), picture)
    return Listing(text=text, language="text") if text else Simulation(files=tuple(found))


def _of_file(path: str, assumptions: Assumptions, *, is_brief: bool) -> Simulated:
    try:
        view, notes = _recorded(read_file(path, XML))
        assumed = assumptions.of(view)
        return replace(simulated(path, view, assumed, is_brief=is_brief), notes=notes)
    except (XmlRefused, Refused) as refused:
        return Simulated(file=path, error=str(refused).removeprefix(f"{name_of(path)}: "))
    except Exception as bug:  # noqa: BLE001 - the other files are still simulated
        return Simulated(file=path, error=report_of(bug))


def _recorded(text: str) -> tuple[ClusterView, tuple[str, ...]]:
    """The view in a file, and what was changed, left out or is unknown in it."""
    left_out: list[str] = []

    def read(root: Element) -> Cib:
        try:
            return read_configuration(root, is_strict=True)
        except XmlRefused as refused:
            cib = read_configuration(root, is_strict=False)
            left_out.append(f"{refused}: it is left out")
            return cib

    found = opened(text, read)
    return view_of(found.root, found.cib, time.time_ns() // 1_000_000), (*found.notes, *left_out)


def simulated(
    name: str,
    view: ClusterView,
    assumed: Assumptions | None = None,
    *,
    is_brief: bool = False,
    unfenceable: tuple[Cover, ...] = (),
) -> Simulated:
    """Plan for a view and carry the plan out; if actions are made to fail, also plan what the cluster does then.

    With `is_brief` the result has actions and edges, but no plans. `unfenceable` nodes are not fenced.
    """
    assumed = assumed or Assumptions()
    before, view = view, assumed.apply(view)
    transition = _with_losses(without_fencing(plan(view), unfenceable), before, assumed)
    done = execute(view, without_departures(transition), assumed.failures)
    plans = [] if is_brief else [planned(transition, active(view))]
    if done.failed and not is_brief:
        plans.append(planned(without_fencing(plan(done.view), unfenceable), active(done.view)))
    real = [at for at, action in enumerate(transition.actions) if action.kind is not ActionKind.PSEUDO]
    kept = set(real)
    return Simulated(
        file=name,
        notes=(
            *(f"{cover.text}; {cover.advice}" for cover in unfenceable if _is_unclean(view, cover.node)),
            *new_holds(view.cib, done.view.cib),
        ),
        about="" if is_brief else _about(view),
        placement=active(done.view),
        actions=tuple(_label(view, transition.actions[at]) for at in real),
        edges=_edges(transition, real),
        reasons=tuple(transition.actions[at].reason for at in real),
        blocked=transition.blocked,
        assumed=assumed.texts(),
        plans=tuple(plans),
        failed=tuple(transition.actions[at].label for at in done.failed),
        skipped=tuple(transition.actions[at].label for at in done.skipped if at in kept),
        missed=tuple(sorted(assumed.failures.keys() - {action.label for action in transition.actions})),
    )


def _with_losses(transition: Transition, before: ClusterView, assumed: Assumptions) -> Transition:
    """Give the loss of a node as the reason for a start. Without fencing, the plan no longer knows what ran there."""
    gone = dict.fromkeys(assumed.down, "has left") | dict.fromkeys(assumed.failed, "is lost")
    if not gone:
        return transition
    stopped = {one.resource for one in transition.actions if one.operation == "stop"}
    reasons = {without_number(name): f"{node} {gone[node]}" for name, node, _role in active(before) if node in gone}
    actions = (
        replace(one, reason=reasons.get(without_number(one.resource), one.reason))
        if one.operation == "start" and one.resource and one.resource not in stopped
        else one
        for one in transition.actions
    )
    return replace(transition, actions=tuple(actions))


def _is_unclean(view: ClusterView, name: NodeId) -> bool:
    node = view.node(name)
    return node is not None and node.unclean


def _label(view: ClusterView, action: Action) -> str:
    """The action's label; a resource that is no longer configured appears without its instance number."""
    if action.resource is None or ":" not in action.resource:
        return action.label
    plain = plain_name(view.cib, action.resource)
    return action.label if plain == action.resource else replace(action, resource=plain).label


def _about(view: ClusterView) -> str:
    """A summary of the view: `3 nodes online; node4 offline; quorum; 2026-07-01 12:00:00 UTC`."""
    members = [node for node in view.nodes if not node.is_remote]
    online = sum(node.online and not node.unclean for node in members)
    rest = [
        f"{node.node} {'unclean' if node.unclean else 'pending' if node.pending else 'offline'}"
        for node in members
        if node.unclean or not node.online
    ]
    moment = time.strftime("%Y-%m-%d %H:%M:%S UTC", time.gmtime(view.now_ms // 1000))
    parts = (
        f"{counted(online, 'node')} online",
        ", ".join(rest),
        "quorum" if view.has_quorum else "no quorum",
        moment,
    )
    return "; ".join(part for part in parts if part)


def _edges(transition: Transition, real: list[int]) -> tuple[tuple[int, int], ...]:
    """Which action waits for which, as indexes into `real`; pseudo events are skipped."""
    place = {at: number for number, at in enumerate(real)}
    behind: dict[int, frozenset[int]] = {}
    edges: list[tuple[int, int]] = []
    for at, action in enumerate(transition.actions):
        firsts = {place[first] for first in action.after if first in place}
        for first in action.after:
            if first in behind:
                firsts |= behind[first]
        if at in place:
            edges += [(first, place[at]) for first in sorted(firsts)]
        else:
            behind[at] = frozenset(firsts)
    return tuple(edges)
