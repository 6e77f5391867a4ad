"""A promoted role does not move for the sake of a resource that would be stopped by that move.

As in Pacemaker, a resource that is colocated with a promotable clone passes its stickiness on to the clone, even if any
role will do for it. That may draw the promoted role to its node. If the resource has to stop for this, it loses its
stickiness, so the next plan takes the move back and starts it again, and so on without end.
"""

from __future__ import annotations

from hashelld.policy.ordering.steps import Graph
from hashelld.policy.state.items import ColocationPair, Item
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Stage


def drawn_clones(situation: Situation, graph: Graph) -> frozenset[str]:
    """The clones whose role this plan moves, perhaps because of the stickiness of a resource that it stops."""
    if situation.view.is_of_pacemaker:
        return frozenset()
    clones = [item for item in situation.top if item.is_promotable and _of_any_role(item) and _moves_role(item)]
    if not clones:
        return frozenset()
    sticky = (item for item in situation.primitives() if item.stickiness > 0 and not item.is_failed)
    stopped = {item.top for item in sticky if any(s.is_required and s.cause for s in graph.find(item, "stop"))}
    return frozenset(clone.id for clone in clones if stopped - {clone})


def ignore_dependents(clone: Item) -> None:
    """Resources for which any role will do have no influence on it."""
    for tie in _of_any_role(clone):
        tie.has_influence = False


def _of_any_role(clone: Item) -> list[ColocationPair]:
    return [tie for tie in clone.ties_of if tie.primary_stage is not Stage.PROMOTED and tie.score > 0]


def _moves_role(clone: Item) -> bool:
    """Does a healthy instance keep running, but give its role to another one?"""
    changes = {(part.stage is Stage.PROMOTED, part.next) for part in clone.primitives() if not part.is_failed}
    return changes >= {(True, Stage.UNPROMOTED), (False, Stage.PROMOTED)}
