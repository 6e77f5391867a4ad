"""Probes what becomes managed again, before anything else is done with it (hashelld-safety(7), Look before managing).

People start, stop and promote unmanaged resources by hand, on any node, so the histories may be untrue afterwards. Each
plan of the DC notes what is unmanaged, whatever the reason is. When a later plan finds a resource managed, it probes it
on all nodes; when a node has left maintenance, it probes all resources there. Until the answers have come, it leaves
out the other actions of these resources, and of those that are linked with them.

A node that has left counts as running nothing. So before it leaves, it probes what may have been started there.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator

from msgspec.structs import replace

from hashelld.cib.view import Unmanaged
from hashelld.model.action import Action, ActionKind
from hashelld.model.agents.unasked import BARRED
from hashelld.model.history import OCF_NOT_RUNNING
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.policy.actions.probes import probe_op
from hashelld.policy.graph import Transition
from hashelld.policy.history.migrations import is_migrating_from
from hashelld.policy.history.remembered import is_remembered
from hashelld.policy.ordering.steps import RUNNABLE, Graph, Step
from hashelld.policy.reasons.actions import Reasons
from hashelld.policy.state.items import Item, is_discovered
from hashelld.policy.state.links import Links
from hashelld.policy.state.node import Node
from hashelld.policy.state.parameters import last_beginning, own_digest
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Stage
from hashelld.policy.transition.write_actions import Writer
from hashelld.policy.unasked import found_copies


_Places = dict[int, Item]
"""Nodes on which a resource has to be probed, each with the instance that has the history there."""


def with_reprobes(situation: Situation, graph: Graph, transition: Transition) -> tuple[Transition, Unmanaged]:
    """The transition with the probes that are due, and what the next plan has to know."""
    unmanaged, due = _follow(situation)
    if not due:
        return transition, unmanaged
    held = situation.cib.derived(Links).reached(map(without_number, due))
    actions = _without(transition.actions, held, {situation.node_id(at) for places in due.values() for at in places})
    writer = Writer(situation, Reasons(situation, graph))
    for places in due.values():
        for at, item in _next(places).items():
            first = len(actions)
            for step in _steps(situation, item, at):
                actions.append(writer.action(step, tuple(range(first, len(actions)))))
    return replace(transition, actions=tuple(actions)), unmanaged


def _follow(situation: Situation) -> tuple[Unmanaged, dict[ResourceId, _Places]]:
    """What is unmanaged now, and which probes are due. A node that is out of reach gets its probes when it is back."""
    before, nodes = situation.view.unmanaged, situation.nodes
    released = {node.id for node in nodes if node.id in before.nodes and not node.is_maintenance}
    leaving = [node for node in nodes if node.is_leaving]
    were_unmanaged = set(before.resources)
    resources: list[ResourceId] = []
    probes: dict[ResourceId, tuple[NodeId, ...]] = {}
    due: dict[ResourceId, _Places] = {}
    for name, items in _by_name(situation).items():
        owed = released.union(before.probes.get(name, ()))
        is_unmanaged = not all(item.is_managed or item.why_held or item.why_unasked or item.spared_on for item in items)
        if name in before.probes and _is_busy(_places(situation, items, owed)):
            is_unmanaged = name in were_unmanaged  # A pending probe hides the one before it, which may decide this.
        if is_unmanaged:
            resources.append(name)
            owed.intersection_update(node.id for node in leaving)
        elif name in were_unmanaged:
            owed.update(node.id for node in nodes)
        for node in leaving:
            is_doubted = node.id not in before.leaving and (is_unmanaged or node.is_maintenance)
            if is_doubted and not any(node.index in item.stages for item in items):
                owed.add(node.id)
        if places := _places(situation, items, owed):
            due[name] = places
        elif owed and _has_all_primaries(items):  # So nobody has promoted a standby whose agent does not answer.
            owed.difference_update(situation.node_id(at) for item in items for at in item.held_on)
        left = (node for node in nodes if node.id in owed and (node.index in places or _is_still_owed(node, items)))
        if owed and (names := tuple(node.id for node in left)):
            probes[name] = names
    in_maintenance = tuple(sorted(node.id for node in nodes if node.is_maintenance))
    probing = tuple(node.id for node in leaving if resources or node.is_maintenance)
    return Unmanaged(tuple(sorted(resources)), in_maintenance, probes, probing, found=found_copies(situation)), due


def _has_all_primaries(items: list[Item]) -> bool:
    found = sum(item.stage is Stage.PROMOTED and item.is_managed and not item.is_failed for item in items)
    return found > 0 and items[0].clone is not None and found >= items[0].clone.promoted_max


def _places(situation: Situation, items: list[Item], names: Collection[NodeId]) -> _Places:
    nodes = [node for node in situation.nodes if node.id in names] if names else []
    return {node.index: item for node in nodes if (item := _to_probe(situation, items, node)) is not None}


def _is_still_owed(node: Node, items: list[Item]) -> bool:
    """A restarted daemon gets its first probe in the usual way. Until that answers, its record may have an old role."""
    name = items[0].history_id
    is_unprobed = node.is_online and is_remembered(node, name) and not any(node.index in one.known for one in items)
    return is_unprobed or _is_out_of_reach(node, name)


def _is_out_of_reach(node: Node, name: str) -> bool:
    """Can the node not be asked now? Other rules then keep the resource from starting elsewhere."""
    is_unasked = name in node.unasked and node.unasked[name][1].operation != BARRED
    return node.is_pending or node.is_unclean or is_unasked


def _by_name(situation: Situation) -> dict[ResourceId, list[Item]]:
    """The instances of each primitive that can be probed. Nobody starts a fencing device by hand."""
    found: dict[ResourceId, list[Item]] = {}
    for item in situation.primitives():
        if not (item.is_device or item.obstacle or item.is_removed):
            found.setdefault(ResourceId(item.history_id), []).append(item)
    return found


def _to_probe(situation: Situation, items: list[Item], node: Node) -> Item | None:
    """The instance to probe. A node without a history gets its first probe in the usual way.

    What runs with outdated parameters and has no start record is not probed: the new ones would miss it.
    Nor is the source of a migration probed: a probe that finds nothing would prevent the stop that ends the migration.
    """
    at = node.index
    if not node.is_online or _is_out_of_reach(node, items[0].history_id) or is_migrating_from(items, at):
        return None
    if (active := next((item for item in items if at in item.stages), None)) is not None:
        begun = None if is_remembered(node, active.history_id) else last_beginning(active, at)
        return active if begun is None or begun.digest in ("", own_digest(situation, active, at)) else None
    known = (item for item in items if at in item.present and is_discovered(item.top, item, at))
    return next(known, None) if node.discovers else None


def _is_busy(places: _Places) -> bool:
    return any(result.is_under_way for at, item in places.items() for result in item.results.get(at, ()))


def _next(places: _Places) -> _Places:
    """The nodes with the highest role come first. Otherwise a moved resource would seem to run twice for a moment."""
    stages = {at: item.stages.get(at, Stage.STOPPED) for at, item in places.items()}
    highest = max(stages.values())
    return {} if _is_busy(places) else {at: item for at, item in places.items() if stages[at] is highest}


def _steps(situation: Situation, item: Item, at: int) -> Iterator[Step]:
    """The monitors end first: they expect the old state, and would report the new one as a failure."""
    reason = "it may have been changed by hand"
    for name, interval_ms in item.recurring.get(at, ()):
        yield Step(0, ActionKind.CANCEL, item, at, name, RUNNABLE, interval_ms, reason=reason)
    op = probe_op(situation, item)
    yield Step(0, ActionKind.RESOURCE, item, at, "monitor", RUNNABLE, op=op, expected_rc=OCF_NOT_RUNNING, reason=reason)


def _without(actions: tuple[Action, ...], resources: Collection[str], nodes: Collection[NodeId]) -> list[Action]:
    """Leave out the actions of these resources, the departures of these nodes, and all that waits for them."""
    kept: list[Action] = []
    indexes: dict[int, int] = {}
    for index, action in enumerate(actions):
        is_departure = action.kind is ActionKind.SHUTDOWN and action.node in nodes
        is_held = is_departure or without_number(action.resource or "") in resources
        if not is_held and all(first in indexes for first in action.after):
            indexes[index] = len(kept)
            kept.append(replace(action, after=tuple(indexes[first] for first in action.after)))
    return kept
