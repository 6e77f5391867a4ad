"""What a plan does about nodes that cannot call an agent (hashelld-safety(7), "Could not ask" is no answer).

A resource that such a node runs is stuck: it stays, and so does what it needs. Any other avoids the node.
"""

from __future__ import annotations

from collections.abc import Iterator

from hashelld.model.action import ActionKind
from hashelld.model.history import ActionResult
from hashelld.model.unasked import HELD, mark_text
from hashelld.policy.history.observation import ban, block
from hashelld.policy.ordering.steps import RUNNABLE, Graph
from hashelld.policy.state.items import Item
from hashelld.policy.state.node import Node
from hashelld.policy.state.parameters import own_digest, own_operation_digest
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Stage


def heed_marks(situation: Situation) -> None:
    """Hold or ban the resources that have a mark. Call it after `observe`."""
    for item, node, mark in _marked(situation):
        text, is_active = mark_text(mark, node.id), node.index in item.active
        if mark.operation == HELD and item.is_managed and (is_active or node.index in _to_stop(item)):
            item.is_managed, item.why_unasked = False, text
            item.held_on += item.active
            if item.is_recovering:
                block(item, text)  # Nothing may start after it.
        elif not is_active and not _is_outdated(situation, item, node, mark):
            ban(item, node.index, text)


def fence_for_tickets(situation: Situation) -> None:
    """Fence a node that cannot stop what has lost its ticket: another site may start it at any moment."""
    is_any_held = any(item.why_unasked for node in situation.nodes for item, _ in node.unasked.values())
    for item in situation.primitives() if is_any_held and situation.settings.has_fencing else ():
        if (item.why_unasked or item.why_held) and _has_lost_ticket(situation, item):
            for at in item.active:
                situation.nodes[at].condemn(f"{item.called} has lost its ticket, and cannot be stopped there")
                item.is_managed, item.why_unasked = True, ""


def cancel_outdated(situation: Situation, graph: Graph) -> None:
    """Remove the marks that are about other parameters than today's. The node would try those for ever."""
    for item, node, mark in _marked(situation):
        if _is_outdated(situation, item, node, mark):
            step = graph.add(ActionKind.CANCEL, item, node.index, mark.operation, RUNNABLE)
            step.reason = "its parameters changed since"


def _marked(situation: Situation) -> Iterator[tuple[Item, Node, ActionResult]]:
    for node in situation.nodes:
        for item, mark in node.unasked.values() if node.is_online and not node.is_unclean else ():
            yield item, node, mark


def _to_stop(item: Item) -> tuple[int, ...]:
    """The nodes on which a migration has left something to stop."""
    return (*item.dangling, *item.forced_stops)


def _is_outdated(situation: Situation, item: Item, node: Node, mark: ActionResult) -> bool:
    if not mark.digest or mark.digest == own_digest(situation, item, node.index):
        return False
    return all(mark.digest != own_operation_digest(situation, item, op, node.index) for op in item.ops.values())


def _has_lost_ticket(situation: Situation, item: Item) -> bool:
    """A ticket in standby is still this site's."""
    if not (item.lacks_ticket or (item.lacks_ticket_for_promotion and item.stage is Stage.PROMOTED)):
        return False
    names = (name for around in (item, item.parent or item, item.top) for name, _ in around.tickets)
    return any(state is None or not state.is_granted for state in map(situation.view.tickets.get, names))
