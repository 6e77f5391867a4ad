"""Everything that may keep the cluster from a goal, each with what its command would change. Pure.

Orders, and colocations that keep resources together, are no suspects: they protect data, so nobody is told to delete
them. What holds the resource at their other end is one.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator
from functools import partial
from typing import Final

import msgspec
from msgspec.structs import replace

from hashell.outcomes.obstacles import Obstacle
from hashell.planning import whatif
from hashell.planning.forecast.consequences import changed
from hashell.planning.holds import holds_in, release_edits
from hashell.planning.obstacles.state import State
from hashell.planning.tickets import ticket_lines
from hashell.session.goals import Goal, Want
from hashell.session.intent import Intent
from hashelld.cib.document import PROPERTY, RSC_DEFAULTS, Cib, Properties
from hashelld.cib.edit import Delete, Put, apply
from hashelld.cib.holds import CONSTRAINT
from hashelld.cib.moves import is_ban, is_move, moves_of, node_of
from hashelld.cib.properties import MAINTENANCE, MANAGED_BY_DEFAULT, STOP_ALL, STOP_REMOVED
from hashelld.cib.references import children_of
from hashelld.cib.relations import has_effect, reached, relations_of
from hashelld.cib.resources import containers_of, members_of
from hashelld.cib.view import ClusterView, Event
from hashelld.model.constraint import Colocation, Location
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.model.option import parse_boolean
from hashelld.model.resource import Primitive, Resource, value_of, with_value
from hashelld.model.score import INFINITY, parse_score
from hashelld.model.wording import listed
from hashelld.policy.state.stages import STAGES, Stage
from hashelld.wire.client import Cleanup, FenceNode, Request, SetAttribute, SetTicket


NO_QUORUM: Final = Obstacle("no-quorum", "", "The cluster has no quorum. To see the way out", "cluster quorum")
LOST: Final = "lost"
RULE: Final = "rule"
_NEEDS_NODE: Final = frozenset({Want.RUNNING, Want.PROMOTED, Want.ON_NODE, Want.NODE_USABLE})
"""These goals need a node that takes a resource. For the others, the cluster only has to be free to act."""
_LAST: Final = {"location": 1, "held": 1, RULE: 2, "colocation": 3, "stickiness": 4}
"""To delete a constraint is the last resort; and a failback works only when nothing else is in the way."""
_OPTIONS: Final[dict[tuple[str, str, bool | None], tuple[str, str]]] = {
    (PROPERTY, MAINTENANCE, True): ("maintenance", "The cluster is in maintenance"),
    (PROPERTY, STOP_ALL, True): ("stopped", "All resources are kept stopped"),
    (PROPERTY, STOP_REMOVED, False): ("unmanaged", "Deleted resources are left running"),
    (PROPERTY, MANAGED_BY_DEFAULT, False): ("unmanaged", "Resources are not managed by default"),
    (RSC_DEFAULTS, "is-managed", False): ("unmanaged", "Resources are not managed by default"),
    (RSC_DEFAULTS, "maintenance", True): ("maintenance", "Resources are in maintenance by default"),
}
_ONLY_FOR: Final = {STOP_ALL: _NEEDS_NODE, STOP_REMOVED: frozenset({Want.STOPPED, Want.NODE_EMPTY})}
_ROLE: Final = "target-role"


class Suspect(msgspec.Struct, frozen=True):
    """A possible obstacle. `end` returns the cluster as it is after the obstacle's command."""

    obstacle: Obstacle
    end: Event


def suspects_of(state: State, goal: Goal) -> list[Suspect]:
    """In the order in which to end them. Where one of two would do, the earlier one is the better advice."""
    view = state.situation.view
    related = _related(state, goal)
    configured = list(_configured(view.cib, goal, related))
    if goal.before is not None:
        old = {one.obstacle for one in _configured(goal.before, goal, related)}
        configured = [one for one in configured if one.obstacle in old]
    found = [*_failures(state, goal, related), *configured, *_nodes(state, goal)]
    if not view.has_quorum:
        found.insert(0, Suspect(NO_QUORUM, lambda one: whatif.quorum(one, is_there=True)))
    if goal.want in _NEEDS_NODE and not goal.is_implied:  # All sites get the same configuration, and one the ticket.
        found += _tickets(view)
    if goal.want is Want.ON_NODE:
        found += _stickiness(state, goal, related)
    return sorted(found, key=lambda one: _LAST.get(one.obstacle.kind, 0))


def why_unmanaged(cib: Cib, name: str) -> Obstacle | None:
    """The first setting that takes a primitive out of the cluster's hands: its own, an inherited one, or a default."""
    suspects = _configured(cib, Goal(Want.MANAGED, name), (name, *containers_of(cib, name)))
    return next((one.obstacle for one in suspects), None)


def _related(state: State, goal: Goal) -> Collection[str]:
    """The resources that groups, clones and constraints connect with those of the goal."""
    cib = state.situation.cib
    if not goal.resource and goal.want is not Want.NODE_EMPTY:
        return {one.id for one in cib.resources}
    links = [(one.resources, one.needed) for one in relations_of(cib) if has_effect(one)]
    links += [((one.id,), children_of(one)) for one in cib.resources]
    names = [goal.resource] if goal.resource else [one.id for one in cib.resources if goal.node in state.nodes(one.id)]
    return set(reached(cib, names, (*links, *((target, origin) for origin, target in links))))


def _configured(cib: Cib, goal: Goal, related: Collection[str]) -> Iterator[Suspect]:
    inner = members_of(cib, goal.resource)
    for one in cib.resources:
        if one.id in inner:
            yield from _overrides(one, goal)
    if goal.want is Want.UNMANAGED:
        return
    own = {goal.resource, *inner, *containers_of(cib, goal.resource)}
    for one in cib.resources:
        if one.id in related:
            is_other = goal.resource and one.id not in own
            subject = f"{goal.resource} waits for {one.id}, which" if is_other else one.id
            yield from _of_resource(cib, one, goal, subject)
    if goal.want in _NEEDS_NODE:
        yield from _moves(cib, goal, related)
        yield from _constraints(cib, goal, related)
    yield from _of_cluster(cib, goal)


def _of_cluster(cib: Cib, goal: Goal) -> Iterator[Suspect]:
    """A set with rules cannot be changed by naming an option; `maintenance off` removes its own from every set."""
    for holder in (one for one in cib.objects if isinstance(one, Properties)):
        for pair in holder.set.pairs:
            is_on = parse_boolean(pair.value or "")
            name = pair.name.replace("_", "-")
            kind, text = _OPTIONS.get((holder.kind, name, is_on), ("", ""))
            if not kind or goal.want not in _ONLY_FOR.get(name, Want):
                continue
            value = "false" if is_on else "true"
            command = f"configure edit {holder.id}" if holder.set.rules else f"configure {holder.kind} {name}={value}"
            about, command = ("", "maintenance off") if name == MAINTENANCE else (name, command)
            yield Suspect(Obstacle(kind, about, text, command), _with_option(holder.id, pair.name, value))


def _of_resource(cib: Cib, resource: Resource, goal: Goal, subject: str) -> Iterator[Suspect]:
    name = resource.id

    def suspect(kind: str, state: str, command: str, option: str, value: str | None = None) -> Suspect:
        obstacle = Obstacle(kind, name, f"{subject} is {state}", f"{command} {name}")
        return Suspect(obstacle, _with_meta((name,), option, value))

    default = cib.property_value(_ROLE, RSC_DEFAULTS) if not containers_of(cib, name) else None
    stage = STAGES.get((value_of(resource.meta, _ROLE) or default or "").lower())
    if goal.want in _NEEDS_NODE and stage is Stage.STOPPED:
        yield suspect("stopped", "stopped", "resource start", _ROLE, "Started")
    if goal.want in _NEEDS_NODE and stage is Stage.UNPROMOTED:
        yield suspect("demoted", "kept unpromoted", "resource promote", _ROLE, "Promoted")
    if _flag(resource, "maintenance"):
        yield suspect("maintenance", "in maintenance", "maintenance off", "maintenance")
    if _flag(resource, "is-managed") is False:
        yield suspect("unmanaged", "not managed", "resource manage", "is-managed")


def _overrides(member: Resource, goal: Goal) -> Iterator[Suspect]:
    """A member's own meta attribute wins over that of its group or clone."""
    options: dict[str, bool] = {}
    if goal.want is Want.UNMANAGED:
        options = {"is-managed": _flag(member, "is-managed") is True, "maintenance": not _flag(member, "maintenance")}
    elif goal.want in (Want.STOPPED, Want.DEMOTED):
        options = {_ROLE: True}
    for option, is_against in options.items():
        if is_against and (value := value_of(member.meta, option)) is not None:
            text, command = f"{member.id} has its own {option}={value}", f"resource meta {member.id} delete {option}"
            yield Suspect(Obstacle("override", member.id, text, command), _with_meta((member.id,), option, None))


def _flag(resource: Resource, name: str) -> bool | None:
    return parse_boolean(value_of(resource.meta, name) or "")


def _moves(cib: Cib, goal: Goal, related: Collection[str]) -> Iterator[Suspect]:
    """After a move, the command names the node: without it, `resource clear` would take back that move, too."""
    is_by_node = bool(goal.node) or goal.before is not None
    alike: dict[tuple[str, str], list[Location]] = {}
    for one in moves_of(cib):
        if one.resource in related and (is_ban(one) or goal.node not in ("", node_of(one))):
            alike.setdefault((str(one.resource), (node_of(one) or "") if is_by_node else ""), []).append(one)
    for (name, node), moves in alike.items():
        kind, verb = ("ban", "is banned from") if is_ban(moves[0]) else ("move", "was moved to")
        text = f"{name} {verb} {listed(sorted(node_of(one) or 'a node' for one in moves))}"
        yield Suspect(Obstacle(kind, name, text, f"resource clear {name} {node}".strip()), _without(*moves))


def _constraints(cib: Cib, goal: Goal, related: Collection[str]) -> Iterator[Suspect]:
    """A rule is only shown. It may keep a resource from a node that has no network, or an outdated copy of the data."""
    for one in cib.constraints:
        if not isinstance(one, Location | Colocation) or is_move(one.id) or one.id.startswith(CONSTRAINT):
            continue
        if one.resource not in related and isinstance(cib.find(one.resource or ""), Primitive):
            continue
        score, subject = parse_score(one.score or "") or 0, one.resource or "resources"
        if isinstance(one, Colocation):
            kind, is_against = "colocation", score <= -INFINITY
            text = f"The colocation {one.id} keeps {subject} away from {one.with_resource or 'each other'}"
        elif one.rules:
            kind, is_against = RULE, any((parse_score(rule.score or "") or 0) < 0 for rule in one.rules)
            text = f"A rule of the location {one.id} forbids it. Repair what it tests, or correct it; see"
        else:
            kind, is_against = "location", score < 0 or (score >= INFINITY and goal.node not in ("", one.node))
            text = f"The location {one.id} keeps {subject} {'off' if score < 0 else 'on'} {one.node}"
        if is_against:
            command = f"configure show {one.id}" if kind == RULE else f"constraint delete {one.id}"
            yield Suspect(Obstacle(kind, one.id, text, command), _without(one))
    for hold in (one for one in holds_in(cib) if one.clone in related):
        obstacle = Obstacle("held", hold.clone, hold.text, hold.command)
        yield Suspect(obstacle, _edited(partial(release_edits, clone=hold.clone, node=hold.node)))


def _failures(state: State, goal: Goal, related: Collection[str]) -> Iterator[Suspect]:
    cleaned = {one.base_id for one in state.parts(goal.resource)} if goal.is_cleaned else set()
    failed: dict[ResourceId, set[str]] = {}
    for node in state.situation.view.nodes:
        results = (one.resource for one in node.status.operations if one.is_failed)
        for name in (*(one.resource for one in node.status.failures), *results):
            failed.setdefault(without_number(name), set()).add(node.node)
    for name, nodes in failed.items():
        if name in related and name not in cleaned:
            text = f"{name} has failed on {listed(sorted(nodes))}"
            if state.is_retried(name):
                text += ", but the cluster keeps trying"
            yield Suspect(Obstacle("failure", name, text, f"resource cleanup {name}"), _after(Cleanup(name, None)))


def _nodes(state: State, goal: Goal) -> Iterator[Suspect]:
    for node in state.situation.nodes:
        name, is_needed = node.id, goal.want in _NEEDS_NODE
        if node in state.lost:
            text = f"{name} is lost, and cannot be fenced. Only if you have made sure that it is powered off"
            obstacle = Obstacle(LOST, name, text, f"node fence {name} --confirm")
            yield Suspect(obstacle, _after(FenceNode(node=name, confirm=True)))
        if is_needed and node.is_full and not (node.is_online or node.is_pending or node.is_unclean):
            is_own = state.situation.view.is_of_hashelld
            command = f"cluster start {name}" if is_own else f"on {name}: systemctl start pacemaker"
            yield Suspect(Obstacle("offline", name, f"{name} is offline", command), _started(name))
        if is_needed and node.is_standby:
            obstacle = Obstacle("standby", name, f"{name} is in standby", f"node online {name}")
            yield Suspect(obstacle, without_attribute(name, "standby"))
        if node.is_maintenance and goal.want is not Want.UNMANAGED:
            obstacle = Obstacle("maintenance", name, f"{name} is in maintenance", f"node ready {name}")
            yield Suspect(obstacle, without_attribute(name, "maintenance"))


def _tickets(view: ClusterView) -> Iterator[Suspect]:
    """A grant by hand while another site has the ticket would run its resources twice."""
    for one in ticket_lines(view):
        name = one.ticket
        if not one.is_granted:
            text = f"The ticket {name} {one.told}. If no other site has it"
            command = f"{'booth' if one.is_of_booth else 'cluster ticket'} grant {name}"
            yield Suspect(Obstacle("ticket", name, text, command), _after(SetTicket(ticket=name, is_granted=True)))
        if one.is_standby:
            obstacle = Obstacle("ticket", name, f"The ticket {name} is in standby", f"cluster ticket activate {name}")
            yield Suspect(obstacle, _after(SetTicket(ticket=name, is_standby=False)))


def _stickiness(state: State, goal: Goal, related: Collection[str]) -> Iterator[Suspect]:
    sticky = {name for name in related if any(one.stickiness > 0 for one in state.parts(name))}
    if sticky and (nodes := state.nodes(goal.resource, is_promoted=goal.is_of_role)):
        text = f"Stickiness holds {goal.resource} on {listed(nodes)}"
        obstacle = Obstacle("stickiness", goal.resource, text, f"failback {goal.resource}")
        yield Suspect(obstacle, _with_meta(sticky, "resource-stickiness", "0"))


# What the commands change.


def _edited(edit: Callable[[Cib], Collection[Put | Delete]]) -> Event:
    return lambda view: replace(view, cib=apply(view.cib, tuple(edit(view.cib))))


def _with_option(holder: str, name: str, value: str) -> Event:
    def edits(cib: Cib) -> list[Put]:
        sets = (one for one in cib.objects if isinstance(one, Properties) and one.id == holder)
        return [Put(replace(one, set=with_value((one.set,), name, value)[0])) for one in sets]

    return _edited(edits)


def _with_meta(names: Collection[str], option: str, value: str | None) -> Event:
    def edits(cib: Cib) -> list[Put]:
        return [Put(replace(one, meta=with_value(one.meta, option, value))) for one in cib.resources if one.id in names]

    return _edited(edits)


def _without(*constraints: Location | Colocation) -> Event:
    return _edited(lambda _cib: [Delete(one.id) for one in constraints])


def without_attribute(node: NodeId, name: str) -> Event:
    """Delete an attribute of a node, both the permanent and the transient one."""

    def edits(cib: Cib) -> list[Put]:
        found = cib.node(node)
        return [] if found is None else [Put(replace(found, attributes=with_value(found.attributes, name, None)))]

    return lambda view: _after(SetAttribute(node=node, name=name))(_edited(edits)(view))


def _started(node: NodeId) -> Event:
    return lambda view: whatif.node_up(view, node)


def _after(request: Request) -> Event:
    return lambda view: changed(view, Intent(requests=(request,)))
