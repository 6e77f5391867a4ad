"""Builds situations from text, for tests of single phases. Later phases are run, or their results are set by hand."""

from __future__ import annotations

from hashelld.cib.view import Stack
from hashelld.model.action import ActionKind
from hashelld.model.score import Score
from hashelld.policy.actions.start_stop import add_actions
from hashelld.policy.history.read_all import observe
from hashelld.policy.ordering.steps import OPTIONAL, PSEUDO, RUNNABLE, Graph, Step
from hashelld.policy.placing.assign import place
from hashelld.policy.placing.colocation_scores import Colocations
from hashelld.policy.placing.location_scores import apply_criteria, apply_locations
from hashelld.policy.placing.read_colocations import read_colocations
from hashelld.policy.placing.tickets import apply_tickets
from hashelld.policy.state.expand import expand
from hashelld.policy.state.items import Item
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Stage
from tests.build import cluster


def situation(text: str, *, is_ours: bool = False) -> Situation:
    """The situation of a described cluster. All resources are stopped and their state is known on all nodes.

    Histories count as Pacemaker's, unless they are `is_ours`.
    """
    view = cluster(text)
    found = expand(view if is_ours else view.under(Stack.PACEMAKER), None)
    for item in found.primitives():
        item.known.update(node.index for node in found.nodes)
        item.present.update(dict.fromkeys(item.known))
        item.next = Stage.STOPPED
    return found


def active(item: Item, *nodes: int, stage: Stage = Stage.STARTED) -> None:
    """Make the item active on a node."""
    item.active = list(nodes)
    item.stages = dict.fromkeys(nodes, stage)
    item.stage = stage


def wanted(item: Item, node: int, stage: Stage = Stage.STARTED) -> None:
    """Plan the item for a node."""
    item.home, item.next = node, stage


def stays(item: Item, node: int, stage: Stage = Stage.STARTED) -> None:
    """Make the item active on a node, and plan it for the same node."""
    active(item, node, stage=stage)
    wanted(item, node, stage)


def scored(text: str) -> Situation:
    """A described cluster with scores for locations, health, failures and stickiness, but not for colocations."""
    found = expand(cluster(text))
    observe(found)
    read_colocations(found)
    apply_locations(found)
    apply_tickets(found)
    apply_criteria(found)
    return found


def placed(text: str) -> Situation:
    """A described cluster after placement: each resource has its node and role."""
    found = scored(text)
    place(found, Colocations(found))
    return found


def scores(found: Situation, name: str) -> dict[str, Score]:
    """The scores of an item by node; nodes that are not allowed are left out."""
    table = found.by_id[name].table
    return {node.id: table.score(node.index) for node in found.nodes if table.allows(node.index)}


def homes(found: Situation) -> dict[str, str]:
    """The planned node of each resource, marked if it is promoted; resources without a node are left out."""
    return {
        item.id: found.node_id(item.home) + ("*" if item.next is Stage.PROMOTED else "")
        for item in found.primitives()
        if item.home is not None
    }


def acted(found: Situation) -> Graph:
    """The steps of all resources, without the order between different resources."""
    graph = Graph()
    add_actions(found, graph)
    return graph


def described(graph: Graph) -> list[str]:
    """All steps: `start web@0`, `(stop web@0)` optional, `!start web@0` not possible, `~stop web@0` an event."""
    return [describe(step) for step in graph.steps]


def required(graph: Graph) -> list[str]:
    """The steps that are needed."""
    return [describe(step) for step in graph.steps if not step.flags & OPTIONAL]


def describe(step: Step) -> str:
    """One step in short form."""
    kind = "cancel " if step.kind is ActionKind.CANCEL else ""
    name = "" if step.item is None else f" {step.item.id}"
    interval = f"/{step.interval_ms}" if step.interval_ms else ""
    at = "" if step.node is None else f"@{step.node}"
    marks = ("" if step.flags & RUNNABLE else "!") + ("~" if step.flags & PSEUDO else "")
    text = f"{marks}{kind}{step.task}{interval}{name}{at}"
    return f"({text})" if step.flags & OPTIONAL else text


def edge(graph: Graph, first: str, then: str) -> int:
    """The edges between two steps, given as in `describe` but without marks; 0 if there are none."""
    found = 0
    for step in graph.steps:
        if _plain(step) == first:
            for other, bits in step.after:
                if _plain(other) == then:
                    found |= bits
    return found


def _plain(step: Step) -> str:
    return describe(step).strip("()").lstrip("!~")
