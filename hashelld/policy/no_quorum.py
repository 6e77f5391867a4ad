"""What a node without quorum does on its own: probes, then stops and demotions in the configured order."""

from __future__ import annotations

from collections.abc import Collection
from typing import Final

import msgspec

from hashelld.cib.document import DEFAULT_SETS, PROPERTY, Cib, Properties
from hashelld.cib.properties import NoQuorum
from hashelld.cib.resources import parents_of
from hashelld.cib.view import ClusterView, NodeView
from hashelld.model.action import Action, ActionKind
from hashelld.model.history import ActionResult, NodeStatus, Role
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.model.option import parse_boolean
from hashelld.model.resource import AttributeSet, Clone, Group, NvPair, Primitive, value_of
from hashelld.policy.graph import Transition
from hashelld.policy.history.report import active
from hashelld.policy.plan import plan
from hashelld.policy.settings import settings_of
from hashelld.policy.state.ticket_needs import all_granted, needs_of


_ALONE: Final = (("stonith-enabled", "false"), ("stop-orphan-resources", "true"))
_STOP_ALL: Final = ("stop-all-resources", "true")
_DOWN: Final = frozenset({"stop", "demote"})
_LEFT_ALONE: Final = (("is-managed", False), ("maintenance", True))


def all_probes(cib: Cib, node: NodeId, now_ms: int) -> tuple[Action, ...]:
    """The probes that a DC would order on a node of which nothing is known."""
    blank = _alone(cib, NodeStatus(node=node))
    view = ClusterView(cib=_with_properties(cib, (_STOP_ALL, *_ALONE)), nodes=(blank,), now_ms=now_ms, dc=node)
    return tuple(
        msgspec.structs.replace(action, after=(), reason="no quorum")
        for action in plan(view).actions
        if action.is_probe
    )


def stop_everything(cib: Cib, status: NodeStatus, node: NodeId) -> Transition:
    """Demote and stop all managed resources that are active on the node.

    This is decided by the node's own report; an operation that is under way counts as active, and a failed stop is
    tried again.
    """
    return _down(cib, status, node, _STOP_ALL, has_quorum=True)


def demote_everything(cib: Cib, status: NodeStatus, node: NodeId) -> Transition:
    """no-quorum-policy=demote: demote promoted instances, and stop all resources without roles.

    Instances of promotable clones keep running unpromoted, unless something that they need stops; so do resources with
    requires=nothing (Pacemaker's no_quorum_demote).
    """
    return _down(cib, status, node, ("no-quorum-policy", "demote"), has_quorum=False)


def without_tickets(cib: Cib, status: NodeStatus, node: NodeId, lacking: Collection[str], *, stops: bool) -> Transition:
    """Stop or demote only what needs one of these tickets, and what has to go down before it.

    A node cannot fence by itself, so it stops for loss-policy=fence. With `stops`, it also does for `demote`.
    """
    operations: dict[str, set[str]] = {}
    for need in needs_of(cib):
        if need.ticket in lacking and need.loss_policy != "freeze":
            only_demotes = need.is_for_promotion and need.loss_policy in ("demote", "fence") and not stops
            operations.setdefault(need.primitive, set()).update({"demote"} if only_demotes else _DOWN)
    actions, wanted = stop_everything(cib, status, node).actions, set[int]()
    for index, action in reversed(list(enumerate(actions))):
        if index in wanted or action.operation in operations.get(without_number(action.resource or ""), ()):
            wanted.update((index, *action.after))
    places = {index: at for at, index in enumerate(sorted(wanted))}
    return Transition(
        tuple(
            msgspec.structs.replace(
                actions[index], after=tuple(places[first] for first in actions[index].after), reason="no ticket"
            )
            for index in places
        )
    )


def independent_of(transition: Transition, resources: frozenset[ResourceId]) -> Transition:
    """The actions of a transition that are not for these resources, and do not wait for one that is."""
    kept: dict[int, int] = {}
    actions: list[Action] = []
    for index, action in enumerate(transition.actions):
        if action.resource not in resources and all(first in kept for first in action.after):
            kept[index] = len(actions)
            actions.append(msgspec.structs.replace(action, after=tuple(kept[first] for first in action.after)))
    return Transition(tuple(actions))


def left_alone(cib: Cib, status: NodeStatus) -> frozenset[ResourceId]:
    """The active resources that are not managed, by their own options or those around them. This needs no plan."""

    def is_left_alone(name: str) -> bool:
        metas = [
            one.meta for one in (cib.find(name), *parents_of(cib, name)) if isinstance(one, Primitive | Group | Clone)
        ]
        return any(parse_boolean(value_of(meta, key) or "") is value for meta in metas for key, value in _LEFT_ALONE)

    return frozenset(name for name in active(status) if is_left_alone(without_number(name)))


def as_without_dc(view: ClusterView) -> ClusterView:
    """How hashelld treats a cluster without quorum: with `ignore`, running resources continue, and nothing starts.

    (In Pacemaker, there is a DC without quorum, which would start them.)
    """
    if view.has_quorum or view.is_of_pacemaker or settings_of(view).no_quorum is not NoQuorum.IGNORE:
        return view
    return msgspec.structs.replace(view, cib=_with_properties(view.cib, (("no-quorum-policy", "freeze"),)))


def _alone(cib: Cib, status: NodeStatus) -> NodeView:
    """The view of the node itself. Rules may choose the parameters of its agents by its kind."""
    configured = cib.node(status.node)
    is_remote = configured is not None and configured.is_remote
    return NodeView(node=status.node, online=True, is_remote_member=is_remote, status=status)


def _with_properties(cib: Cib, wanted: tuple[tuple[str, str], ...]) -> Cib:
    """With an additional set in front of all others, so that its values count."""
    pairs = tuple(NvPair(name, value) for name, value in wanted)
    return Cib((*cib.objects, Properties(id=DEFAULT_SETS[PROPERTY], kind=PROPERTY, set=AttributeSet(pairs))))


def _down(cib: Cib, status: NodeStatus, node: NodeId, wanted: tuple[str, str], *, has_quorum: bool) -> Transition:
    running = tuple(
        ActionResult(resource=resource, operation="promote" if role is Role.PROMOTED else "start", call=call)
        for call, (resource, role) in enumerate(active(status).items(), start=1)
    )
    alone = _alone(cib, NodeStatus(node=node, operations=running, started=status.started))
    view = ClusterView(cib=_with_properties(cib, (wanted, *_ALONE)), nodes=(alone,), has_quorum=has_quorum, dc=node)
    # Without its ticket, loss-policy=freeze would keep a resource running, and others would stop more than is asked.
    return _only_down(plan(msgspec.structs.replace(view, tickets=all_granted(cib))))


def _only_down(transition: Transition) -> Transition:
    through: dict[int, tuple[int, ...]] = {}  # For each action: its new place, or those of the kept ones before it.
    actions: list[Action] = []
    for index, action in enumerate(transition.actions):
        after = sorted({at for first in action.after for at in through[first]})
        if action.kind is ActionKind.RESOURCE and action.operation in _DOWN:
            through[index] = (len(actions),)
            actions.append(msgspec.structs.replace(action, after=tuple(after), reason="no quorum"))
        else:
            through[index] = tuple(after)
    return Transition(tuple(actions))
