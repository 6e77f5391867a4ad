"""What the property tests ask about a plan: its actions, and whether the cluster becomes idle."""

from __future__ import annotations

from msgspec.structs import replace

from hashelld.cib.document import Cib
from hashelld.cib.view import ClusterView
from hashelld.model.action import ActionKind
from hashelld.model.constraint import Location
from hashelld.model.ids import ResourceId
from hashelld.policy.graph import Transition
from hashelld.policy.plan import Plan, plan
from hashelld.policy.simulate import carry_out


ROUNDS_MAX = 2
"""Active instances of a clone get new numbers, after which a resource with an anti-colocation may move once."""


def labels(transition: Transition) -> list[str]:
    return sorted(action.label for action in transition.actions)


def becomes_idle(view: ClusterView) -> bool:
    """Does the cluster have nothing to do after a few plans?"""
    for _round in range(ROUNDS_MAX + 2):
        transition = plan(view)
        if not transition.actions:
            return True
        view = carry_out(view, transition)
    return False


def stopped_in_vain(view: ClusterView) -> list[str]:
    """The healthy resources that a plan stops for a move without their start, although they may stay.

    One may stay if a plan leaves it alone once a constraint ties it to its node.
    """
    made = Plan(view)
    done, found = _operations(made.transition), []
    for item in made.situation.primitives():
        if item.is_failed or item.clone or item.home is None or len(item.active) != 1 or item.home in item.active:
            continue
        node, home = made.situation.node_id(item.active[0]), made.situation.node_id(item.home)
        if (item.id, "stop", node) in done and not {(item.id, "start", home), (item.id, "migrate_from", home)} & done:
            tie = Location(id="stay", resource=ResourceId(item.top.id), node=node, score="INFINITY")
            if (item.id, "stop", node) not in _operations(plan(replace(view, cib=Cib((*view.cib.objects, tie))))):
                found.append(item.id)
    return found


def _operations(transition: Transition) -> set[tuple[str | None, str, str | None]]:
    return {(one.resource, one.operation, one.node) for one in transition.actions if one.kind is ActionKind.RESOURCE}
