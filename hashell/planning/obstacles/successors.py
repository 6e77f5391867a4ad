"""Whether a clone without a primary would get one if nodes came back from standby."""

from __future__ import annotations

from collections.abc import Collection

from msgspec.structs import replace

from hashell.planning.engine import whole_plan
from hashell.planning.obstacles.suspects import without_attribute
from hashelld.cib.view import ClusterView
from hashelld.forecast.rounds import rounds_until_idle
from hashelld.model.ids import NodeId, without_number
from hashelld.model.unplannable import Unplannable
from hashelld.policy.placing.succession import with_unrated


def is_promoted_with(view: ClusterView, primitive: str, nodes: Collection[NodeId]) -> bool:
    """Does the end of their standby lead to a promotion? The DC takes the score of a copy that starts."""
    for node in nodes:
        view = without_attribute(node, "standby")(view)
    rounds = rounds_until_idle(replace(view, cib=with_unrated(view.cib, primitive, nodes)), make_plan=whole_plan)
    actions = (action for one in rounds for action in one.transition.actions)
    try:
        return any(one.operation == "promote" and without_number(one.resource or "") == primitive for one in actions)
    except Unplannable:
        return False
