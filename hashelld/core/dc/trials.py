"""Before a resource with secrets stops for a restart or a move, the node that is to start it shows that it can.

A new secret is easily forgotten on one node. The trial then fails, the node reports a mark, and the next plan leaves
the resource running (`hashelld.policy.unasked`).
"""

from __future__ import annotations

from msgspec.structs import replace

from hashelld.cib.view import ClusterView
from hashelld.core.transitions.transition import ENDING
from hashelld.model.action import Action, ActionKind
from hashelld.model.agents.unasked import MARKS, TRIAL
from hashelld.model.history import STARTS
from hashelld.model.secrecy.references import referred
from hashelld.policy.graph import Transition


def with_trials(transition: Transition, view: ClusterView) -> Transition:
    """The transition with the trials at its end, so that all other actions keep their indexes."""
    actions = list(transition.actions)
    starts = [one for one in actions if one.operation in STARTS and _has_secrets(one)]
    if not starts:
        return transition
    marked = {(node.node, r.resource) for node in view.nodes for r in node.status.operations if r.operation in MARKS}
    for start in starts:
        endings = _endings_before(actions, start)
        if (start.node, start.resource) not in marked and any(actions[at].resource == start.resource for at in endings):
            for at in endings:
                actions[at] = replace(actions[at], after=(*actions[at].after, len(actions)))
            actions.append(replace(start, operation=TRIAL, start_delay_ms=0, after=()))
    return replace(transition, actions=tuple(actions))


def _has_secrets(action: Action) -> bool:
    is_ocf = action.kind is ActionKind.RESOURCE and action.agent is not None and action.agent.standard == "ocf"
    return is_ocf and any(referred(value) is not None for value in action.parameters.values())


def _endings_before(actions: list[Action], start: Action) -> list[int]:
    """The stops, demotions and migrations that a start waits for, directly or not."""
    seen, pending = set(start.after), list(start.after)
    while pending:
        earlier = set(actions[pending.pop()].after) - seen
        seen |= earlier
        pending += earlier
    return [at for at in seen if actions[at].kind is ActionKind.RESOURCE and actions[at].operation in ENDING]
