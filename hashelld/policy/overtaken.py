"""What nodes have reported of their own accord while a plan was made: attributes, and what monitors have found.

These are the only changes that can go on for ever while the DC orders nothing (hashelld-safety(7), A slow plan is
checked against the present).
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final, TypeVar

import msgspec
from msgspec.structs import replace

from hashelld.cib.view import ClusterView, NodeView
from hashelld.model.action import Action
from hashelld.model.history import NodeStatus
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.model.score import PROMOTION_SCORE, parse_score


_ACTIVATING: Final = frozenset({"start", "promote", "migrate_to", "migrate_from"})
_Key = TypeVar("_Key")


class Reports(msgspec.Struct, frozen=True):
    """The differences between two views."""

    attributes: frozenset[tuple[NodeId, str]] = frozenset()
    resources: frozenset[tuple[NodeId, ResourceId]] = frozenset()
    """Those with another result of a recurring monitor, or another fail count."""
    reranked: frozenset[str] = frozenset()
    """The resources whose promotion scores put the nodes into another order, or name other nodes."""

    @property
    def topics(self) -> set[tuple[str, NodeId, str]]:
        """What has changed, without the values."""
        return {*(("attribute", *one) for one in self.attributes), *(("resource", *one) for one in self.resources)}

    def forbid(self, action: Action) -> bool:
        """Would this action of the earlier view's plan start or promote a resource of which there is news?"""
        if action.operation not in _ACTIVATING or action.resource is None:
            return False
        name = without_number(action.resource)
        is_reranked = action.operation == "promote" and name in self.reranked
        return is_reranked or any(without_number(resource) == name for _, resource in self.resources)


def reports_between(before: ClusterView, after: ClusterView) -> Reports | None:
    """What nodes have reported between two views; None if anything else differs but the time."""
    if _without_reports(before) != _without_reports(after):
        return None
    attributes: set[tuple[NodeId, str]] = set()
    resources: set[tuple[NodeId, ResourceId]] = set()
    for old, new in zip(before.nodes, after.nodes, strict=True):
        attributes.update((old.node, name) for name in _differing(old.status.attributes, new.status.attributes))
        resources.update(
            (old.node, key[0])
            for key in _differing(_monitors_and_failures(old.status), _monitors_and_failures(new.status))
        )
    scores = {name for _, name in attributes if name.startswith(PROMOTION_SCORE)}
    reranked = (
        name.removeprefix(PROMOTION_SCORE) for name in scores if _ranking(before, name) != _ranking(after, name)
    )
    return Reports(frozenset(attributes), frozenset(resources), frozenset(map(without_number, reranked)))


def _without_reports(view: ClusterView) -> ClusterView:
    return replace(view, now_ms=0, nodes=tuple(map(_node_without_reports, view.nodes)))


def _node_without_reports(node: NodeView) -> NodeView:
    single = tuple(result for result in node.status.operations if not result.interval_ms)
    return replace(node, status=replace(node.status, operations=single, attributes={}, failures=(), past_failures=()))


def _monitors_and_failures(status: NodeStatus) -> dict[tuple[ResourceId, str, int, str], object]:
    recurring = (result for result in status.operations if result.interval_ms)
    return {
        (one.resource, one.operation, one.interval_ms, kind): one
        for kind, some in (("result", recurring), ("count", status.failures), ("past", status.past_failures))
        for one in some
    }


def _differing(old: Mapping[_Key, object], new: Mapping[_Key, object]) -> list[_Key]:
    return [key for key in {**old, **new} if old.get(key) != new.get(key)]


def _ranking(view: ClusterView, name: str) -> list[tuple[NodeId, bool]]:
    """The nodes that have this score, the best first, and whether it is positive."""
    values = ((node.node, node.status.attributes.get(name)) for node in view.nodes)
    scores = {node: parse_score(value) or 0 for node, value in values if value is not None}
    return [(node, scores[node] > 0) for node in sorted(scores, key=lambda node: -scores[node])]
