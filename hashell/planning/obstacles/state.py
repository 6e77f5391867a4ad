"""Is a goal reached in a state of the cluster? Pure."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable
from itertools import takewhile
from typing import Final

from hashell.session.goals import Goal, Want
from hashelld.cib.document import RSC_DEFAULTS
from hashelld.model.ids import without_number
from hashelld.model.option import parse_boolean
from hashelld.model.wording import listed, shortened
from hashelld.policy.active import active_in
from hashelld.policy.state.items import Item
from hashelld.policy.state.node import Node
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind, Stage


NAMED_MAX: Final = 6


class State:
    """Where resources are. `blocked` names those that need an action which the cluster cannot take."""

    def __init__(self, situation: Situation, blocked: Collection[str] = ()) -> None:
        self.situation = situation
        self.blocked = blocked
        self.lost = [one for one in situation.nodes if one.view is not None and one.view.unclean and not one.is_online]
        self._parts: dict[str, list[Item]] = {}
        for item in situation.items:
            self._parts.setdefault(without_number(item.base_id), []).extend(item.primitives())

    def lack(self, goal: Goal) -> str:
        """What is not as the goal wants it, as a sentence without its full stop. Empty if the goal is reached."""
        return _LACKS[goal.want](self, goal)

    def parts(self, name: str) -> list[Item]:
        """The primitives of a resource, with all their instances."""
        return self._parts.get(name, [])

    def nodes(self, name: str, *, is_promoted: bool = False) -> list[str]:
        """Where a part of a resource is active, or promoted. What is inside a bundle is on its container's node."""
        parts = (one for one in self.parts(name) if not is_promoted or one.stage is Stage.PROMOTED)
        return sorted({self.situation.node_id(host) for one in parts for at in one.active for host in self._hosts(at)})

    def is_retried(self, name: str) -> bool:
        """Does a resource run nowhere after its failures, while the cluster keeps trying?"""
        from hashelld.policy.placing.location_scores import is_retried

        return not self.nodes(name) and any(is_retried(self.situation, one) for one in self.parts(name))

    def node(self, name: str) -> Node | None:
        """A node by its name."""
        return next((one for one in self.situation.nodes if one.id == name), None)

    def _hosts(self, at: int) -> Iterable[int]:
        guest = self.situation.nodes[at].guest
        return guest.active if guest is not None and guest.is_bundle_container else (at,)


def _is_disabled(part: Item) -> bool:
    """Has the user stopped it, and not a failure?"""
    return part.is_disabled and not part.stays_stopped


def _enabled(parts: Iterable[Item]) -> Iterable[Item]:
    """The parts before the first one that the user has stopped: in a group, those after it stop with it."""
    return takewhile(lambda one: not _is_disabled(one), parts)


def _running(state: State, goal: Goal) -> str:
    """One instance of a clone or bundle is enough."""
    parts = state.parts(goal.resource)
    lost = {one.index for one in state.lost}
    active = {one.base_id for one in parts if not lost.issuperset(one.active)}
    wanted = dict.fromkeys(one.base_id for one in (_enabled(parts) if goal.is_implied else parts))
    missing = [name for name in wanted if name not in active]
    if not missing or (active and parts[0].top.kind is Kind.BUNDLE):
        return ""
    if active:
        return f"{goal.resource} runs without {shortened(missing, NAMED_MAX)}"
    return f"{goal.resource} {'has not started yet' if state.is_retried(goal.resource) else 'cannot start'}"


def _stopped(state: State, goal: Goal) -> str:
    nodes = state.nodes(goal.resource)
    parts = state.parts(goal.resource)
    lost = [
        node.id
        for node in state.lost
        if (node.id in nodes or not any(node.index in one.known for one in parts))
        and not all(map(node.is_cut_from, parts))
    ]
    if lost and set(nodes) <= set(lost):
        return f"{goal.resource} may still run on {listed(lost)}"
    return f"{goal.resource} keeps running on {listed(nodes)}" if nodes else ""


def _promoted(state: State, goal: Goal) -> str:
    return "" if state.nodes(goal.resource, is_promoted=True) else f"{goal.resource} cannot be promoted"


def _demoted(state: State, goal: Goal) -> str:
    nodes = state.nodes(goal.resource, is_promoted=True)
    return f"{goal.resource} stays promoted on {listed(nodes)}" if nodes else ""


def _on_node(state: State, goal: Goal) -> str:
    """A resource that the user has stopped goes there when it is started."""
    nodes = state.nodes(goal.resource, is_promoted=goal.is_of_role)
    parts = state.parts(goal.resource)
    if not nodes and all(map(_is_disabled, parts)):
        return ""
    if goal.node in nodes:
        members = (one for one in _enabled(parts) if one.top.kind is Kind.GROUP)
        missing = [one.id for one in members if goal.node not in state.nodes(one.id)]
        return f"{goal.resource} runs on {goal.node} without {shortened(missing, NAMED_MAX)}" if missing else ""
    verb = "is not promoted on" if goal.is_of_role else "does not move to" if nodes else "cannot start on"
    return f"{goal.resource} {verb} {goal.node}"


def _off_node(state: State, goal: Goal) -> str:
    if goal.node not in state.nodes(goal.resource, is_promoted=goal.is_of_role):
        return ""
    return f"{goal.resource} {'stays promoted' if goal.is_of_role else 'keeps running'} on {goal.node}"


def _together(state: State, goal: Goal) -> str:
    nodes = state.nodes(goal.resource)
    for other in goal.others:
        if apart := [node for node in nodes if node not in state.nodes(other)]:
            return f"{goal.resource} keeps running on {listed(apart)}, without {other}"
    return ""


def _apart(state: State, goal: Goal) -> str:
    nodes = state.nodes(goal.resource)
    for other in goal.others:
        if shared := [node for node in nodes if node in state.nodes(other)]:
            return f"{goal.resource} keeps running on {listed(shared)}, with {other}"
    return ""


def _new_parameters(state: State, goal: Goal) -> str:
    active = (one for one in state.parts(goal.resource) if one.active)
    is_held = any(not one.is_managed or one.base_id in state.blocked for one in active)
    return f"{goal.resource} keeps running with the parameters that it was started with" if is_held else ""


def _managed(state: State, goal: Goal) -> str:
    is_managed = all(one.is_managed for one in state.parts(goal.resource))
    return "" if is_managed else f"The cluster still does not manage {goal.resource}"


def _unmanaged(state: State, goal: Goal) -> str:
    names = dict.fromkeys(one.base_id for one in state.parts(goal.resource) if one.is_managed and one.source)
    return f"The cluster still manages {shortened(names, NAMED_MAX)}" if names else ""


def _node_empty(state: State, goal: Goal) -> str:
    names = dict.fromkeys(one.resource for one in active_in(state.situation) if one.node == goal.node)
    return f"{goal.node} keeps running {shortened(names, NAMED_MAX)}" if names else ""


def _node_usable(state: State, goal: Goal) -> str:
    node, settings = state.node(goal.node), state.situation.settings
    if node is None:
        return ""
    is_closed = node.is_standby or node.is_maintenance or not (node.is_online or node.is_pending)
    if parse_boolean(state.situation.cib.property_value("is-managed", RSC_DEFAULTS) or "") is False:
        is_closed |= not any(one.is_managed for one in state.situation.primitives())
    return (
        f"{goal.node} takes no resources"
        if is_closed or settings.is_in_maintenance or settings.stops_everything
        else ""
    )


def _node_managed(state: State, goal: Goal) -> str:
    node = state.node(goal.node)
    is_left_alone = state.situation.settings.is_in_maintenance or (node is not None and node.is_maintenance)
    return f"The cluster still does not manage {goal.node}" if is_left_alone else ""


def _no_maintenance(state: State, _goal: Goal) -> str:
    situation = state.situation
    is_left = any(one.is_maintenance for one in situation.nodes) or any(one.is_maintenance for one in situation.items)
    return "A part of the cluster stays in maintenance" if is_left else ""


_LACKS: Final[dict[Want, Callable[[State, Goal], str]]] = {
    Want.RUNNING: _running,
    Want.STOPPED: _stopped,
    Want.PROMOTED: _promoted,
    Want.DEMOTED: _demoted,
    Want.ON_NODE: _on_node,
    Want.OFF_NODE: _off_node,
    Want.TOGETHER: _together,
    Want.APART: _apart,
    Want.NEW_PARAMETERS: _new_parameters,
    Want.MANAGED: _managed,
    Want.UNMANAGED: _unmanaged,
    Want.NODE_EMPTY: _node_empty,
    Want.NODE_USABLE: _node_usable,
    Want.NODE_MANAGED: _node_managed,
    Want.NO_MAINTENANCE: _no_maintenance,
}
