"""The operations that a cluster has yet to finish, and the resources that keep failing. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from typing import NamedTuple

from msgspec.structs import replace

from hashell.planning.forecast.consequences import changed, finished
from hashell.planning.forecast.preview import active, until_idle
from hashell.session.intent import Intent
from hashelld.cib.resources import containers_of
from hashelld.cib.view import ClusterView, NodeView
from hashelld.model.action import Action, ActionKind
from hashelld.model.history import ActionResult
from hashelld.model.ids import without_number
from hashelld.model.resource import Clone
from hashelld.policy.active import observed
from hashelld.policy.plan import Planner
from hashelld.wire.client import Cleanup


Place = tuple[str, str]
"""A primitive and a node."""


class Work(NamedTuple):
    """An operation of a primitive. An action on a node, such as its fencing, has no resource."""

    resource: str
    node: str
    operation: str

    @classmethod
    def of(cls, node: str, result: ActionResult) -> Work:
        """The operation that a node reports."""
        return cls(without_number(result.resource), node, result.operation)


def work_of(actions: Iterable[Action]) -> set[Work]:
    """The actions that somebody has to carry out."""
    real = (one for one in actions if one.kind is not ActionKind.PSEUDO)
    return {Work(without_number(one.resource or ""), one.node or "", one.operation) for one in real}


def begun(view: ClusterView) -> set[Work]:
    """What the nodes report as under way."""
    return {
        Work.of(node.node, one)
        for node in view.nodes
        for one in node.status.operations
        if node.online and one.is_under_way
    }


def to_come(view: ClusterView, planner: Planner, failing: Collection[Place] = ()) -> set[Work]:
    """What follows the operations under way, until the cluster is idle.

    Everything succeeds, even a retry. With `failing`, the starts under way there fail, and nothing is tried again.
    """
    view = replace(finished(view, failing), has_retries=view.is_of_hashelld and not failing)
    return work_of(until_idle(view, planner=planner)[0].actions)


def caused(before: ClusterView, after: ClusterView, planner: Planner) -> set[Work]:
    """What the cluster does after a change, and would not do without it."""
    work = to_come(after, planner)
    return work - to_come(before, planner) if work else work


def tried_in_vain(nodes: Iterable[NodeView]) -> set[Place]:
    """Where another start is a retry. The first recovery after a crash is none."""
    counts = ((node.node, one) for node in nodes for one in node.status.failures)
    return {(without_number(one.resource), node) for node, one in counts if one.in_a_row or not one.interval_ms}


def failing_in(view: ClusterView, planner: Planner) -> set[Place]:
    """Where a further failure is no news: anywhere for a primitive that its failures keep down.

    If other instances of a clone work, only the nodes count on which it keeps failing.
    """
    counts = [(node.node, one) for node in view.nodes for one in node.status.failures]
    if not counts:
        return set()
    failed: set[str] = {without_number(one.resource) for _node, one in counts}
    looping: set[Place] = {(without_number(one.resource), node) for node, one in counts if one.in_a_row}
    down = failed - {name for name, _node in working(view) - looping}
    if down:  # One that is stopped for another reason has only an old fail count.
        cleaned = changed(finished(view), Intent(requests=(Cleanup(),)))
        down &= {without_number(name) for name, _node, _role in active(until_idle(cleaned, planner=planner)[1])}
    instances = {(name, node) for name, node in looping if _is_cloned(view, name)}
    return instances | {(name, node.node) for name in down for node in view.nodes}


def working(view: ClusterView) -> set[Place]:
    """Where primitives have started, and have not failed since."""
    situation = observed(view)
    healthy = (item for item in situation.primitives() if not item.is_failed and item.pending != "start")
    return {(item.base_id, situation.node_id(at)) for item in healthy for at in item.active}


def _is_cloned(view: ClusterView, name: str) -> bool:
    return any(isinstance(view.cib.find(outer), Clone) for outer in containers_of(view.cib, name))
