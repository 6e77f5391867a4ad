"""Whether a clone without a primary would get one if nodes came back from standby."""

from __future__ import annotations

from collections.abc import Collection

from msgspec.structs import replace

from hashell.planning.engine import whole_plan
from hashelld.cib.edit import Put, apply
from hashelld.cib.values import with_values
from hashelld.cib.view import ClusterView, NodeView
from hashelld.forecast.rounds import rounds_until_idle
from hashelld.model.ids import NodeId, without_number
from hashelld.model.unplannable import Unplannable
from hashelld.policy.placing.succession import with_unrated


def is_promoted_with(view: ClusterView, primitive: str, nodes: Collection[NodeId]) -> bool:
    """Does the end of their standby lead to a promotion? The DC takes the score of a copy that starts."""

    def online(node: NodeView) -> NodeView:
        attributes = {name: value for name, value in node.status.attributes.items() if name != "standby"}
        return replace(node, status=replace(node.status, attributes=attributes)) if node.node in nodes else node

    edits = tuple(Put(with_values(one, {("attributes", "standby"): None})) for one in view.cib.nodes if one.id in nodes)
    cib = with_unrated(apply(view.cib, edits), primitive, nodes)
    rounds = rounds_until_idle(replace(view, cib=cib, nodes=tuple(map(online, view.nodes))), make_plan=whole_plan)
    actions = (action for one in rounds for action in one.transition.actions)
    try:
        return any(one.operation == "promote" and without_number(one.resource or "") == primitive for one in actions)
    except Unplannable:
        return False
