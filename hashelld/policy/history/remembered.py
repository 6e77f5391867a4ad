"""What a node remembers of deleted resources (hashelld-safety(7), A node remembers what it runs)."""

from __future__ import annotations

from hashelld.model.history import StopTerms
from hashelld.model.ids import ResourceId
from hashelld.policy.history.match_items import is_configured, item_of
from hashelld.policy.history.observation import Observation
from hashelld.policy.state.items import Item
from hashelld.policy.state.node import Node
from hashelld.policy.state.operation import Op
from hashelld.policy.state.stages import Stage


def is_remembered(node: Node, name: str) -> bool:
    """Has the node a record of this instance?"""
    return node.view is not None and name in node.view.status.started and name in node.view.status.agents


def deleted_on(notes: Observation, node: Node) -> list[Item]:
    """The deleted resources that the node has a record of, with the operations that they had."""
    started: dict[ResourceId, StopTerms] = {} if node.view is None else node.view.status.started
    found = []
    for name, terms in started.items():
        if name in notes.left_out:
            continue
        is_deleted = is_remembered(node, name) and not is_configured(notes.situation, name)
        if is_deleted and (item := item_of(notes, name, node)) is not None and item.is_removed:
            item.ops = _operations(terms) if terms.stop_ms else item.ops
            item.is_managed &= not terms.stays
            found.append(item)
    return found


def presume_active(notes: Observation, item: Item, node: Node) -> None:
    """After a restart of the daemon or a cleanup, no result tells of it. It counts as active until it is probed."""
    is_there = node.is_online or node.is_awaited or node.is_maintenance
    if is_there and node.index not in item.known and not item.obstacle:
        item.present[node.index] = None
        item.stage = max(item.stage, Stage.STARTED)
        notes.activate(item, node.index, Stage.STARTED)


def _operations(terms: StopTerms) -> dict[tuple[str, int], Op]:
    return {
        ("stop", 0): Op("stop", 0, timeout_ms=terms.stop_ms, on_fail=terms.on_fail),
        ("demote", 0): Op("demote", 0, timeout_ms=terms.demote_ms),
        ("monitor", 0): Op("monitor", 0, timeout_ms=terms.stop_ms),
    }
