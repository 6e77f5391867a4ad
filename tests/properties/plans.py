"""What the property tests ask about a plan: its actions, and whether the cluster becomes idle."""

from __future__ import annotations

from hashelld.cib.view import ClusterView
from hashelld.policy.graph import Transition
from hashelld.policy.plan import plan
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
