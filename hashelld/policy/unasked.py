"""What a plan does about nodes that cannot call an agent (hashelld-safety(7), "Could not ask" is no answer).

A resource that such a node runs is stuck: it stays, and so does what it needs, or what could only move with it.
That ends when it has failed, or when a recovery waits for it (`gains`). Any other resource avoids the node.

The node may no longer run it: a user may have moved it by hand. A copy that is *found* on another node is then held
too, because a start elsewhere might be a second one. But it is monitored, and the hold ends when it fails or is lost.

- A node with a held resource does not leave. It is still fenced when a ticket is lost, and reset by its watchdog
  without quorum: others rely on these stops.
- If a node cannot probe a stopped resource, that starts nowhere. If a recovery waits, the node gets a stop in place of
  the probe, unless it is in maintenance. That stop leads to fencing like any other, even if this costs the quorum. If
  no other node may run the resource, the node is spared, and what the resource needs is not restarted under it.
- A held instance may have been promoted by hand. If no primary is found, none is promoted until the held standbys have
  answered, stopped or been fenced. The same holds for one whose probe has failed.
- All nodes keep a note of found copies, for the next DC.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping
from typing import Final

from hashelld.model.action import ActionKind
from hashelld.model.agents.unasked import UNANSWERED, UNPROBED, is_lost_file, mark_text
from hashelld.model.history import OCF_RUNNING_PROMOTED, ActionResult
from hashelld.model.ids import NodeId, ResourceId
from hashelld.policy.history.consequences import note_known
from hashelld.policy.history.migrations import is_migrating_from
from hashelld.policy.history.observation import ban, block
from hashelld.policy.ordering.steps import RUNNABLE, Graph
from hashelld.policy.state.items import Item
from hashelld.policy.state.node import Node
from hashelld.policy.state.parameters import own_digest, own_operation_digest
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Stage


_NEXT_MARK: Final = -1
"""In `Unmanaged.found`, in place of the time of a mark that its node has yet to report again."""


def heed_marks(situation: Situation, waiting: Mapping[str, str], released: Collection[tuple[str, str]]) -> None:
    """Hold or ban the resources that have a mark, and hold those of `waiting_to_move`. Call it after `observe`."""
    for name, text in waiting.items():
        _hold(situation.by_id[name], text)
    for item, node, mark in _marked(situation):
        text, is_active = mark_text(mark, node.id), node.index in item.active
        _keep_count(item, text)
        if mark.operation == UNANSWERED and item.is_managed and (is_active or node.index in _to_stop(item)):
            failure = item.failures.get(node.index)
            if _is_superseded(item, mark) or _must_give_way(situation, item, mark):
                item.released_on += (node.index,)
                item.is_failed = item.is_recovering = True
                ban(item, node.index, text)
            elif (failure is not None and not failure.is_ignored) or (item.history_id, node.id) in released:
                item.released_on += (node.index,)
                if item.may_be_promoted:  # Only a stop settles its role.
                    item.is_failed = item.is_recovering = True
            else:
                item.awaits_answer_on += (node.index,)
                _hold_with_found(situation, item, text)
        elif not is_active and not _is_outdated(situation, item, node, mark):
            _heed_unstarted(situation, item, node, mark, is_released=(item.history_id, node.id) in released)


def found_copies(situation: Situation) -> tuple[tuple[ResourceId, int, NodeId], ...]:
    """What the next plan has to know: once a found copy has ended, no history shows that it was the one that served."""
    before = situation.view.unmanaged
    found = {(name, _NEXT_MARK, node) for name, _, node in before.found if _awaits_report(situation, name)}
    for item, node, mark in _marked(situation):
        name = mark.resource
        if mark.operation != UNANSWERED or node.index not in (*item.awaits_answer_on, *item.released_on):
            continue
        found.update((name, mark.started_ms, node) for node in _found_before(situation, mark))
        if name in before.resources:
            continue
        for _, at in _found(situation, item):
            if situation.node_id(at) not in before.probes.get(name, ()):
                found.add((name, mark.started_ms, situation.node_id(at)))
    return tuple(sorted(found))


def _awaits_report(situation: Situation, name: ResourceId) -> bool:
    """Has a node that remembers the resource yet to say something of it, as after the restart of its daemon?"""
    views = (view for view in situation.view.nodes if name in view.status.started)
    return any(
        not view.online or not any(one.resource == name and not one.is_under_way for one in view.status.operations)
        for view in views
    )


def _found_before(situation: Situation, mark: ActionResult) -> list[NodeId]:
    """Where earlier plans have found copies during this hold."""
    notes = situation.view.unmanaged.found
    return [
        node for name, since_ms, node in notes if name == mark.resource and since_ms in (mark.started_ms, _NEXT_MARK)
    ]


def is_too_sick_to_probe(node: Node, item: Item) -> bool:
    """Can the node not probe the item, and would it carry out a stop in place of the probe?"""
    _, mark = node.unasked.get(item.history_id, (None, None))
    if mark is None or mark.operation != UNPROBED:
        return False
    return not (node.is_maintenance or node.view is None)


def has_lost_file(node: Node, item: Item) -> bool:
    """Can the node not probe the item, because an agent or secret is gone that it had?"""
    _, mark = node.unasked.get(item.history_id, (None, None))
    return mark is not None and is_lost_file(mark)


def waiting_to_move(situation: Situation, without_marks: Callable[[], Situation]) -> dict[str, str]:
    """The healthy resources that were placed nowhere only because one on their node is held, each with the reason."""
    reasons = {
        at: f"{node.id} cannot call the agent of {item.called}"
        for item, node, _ in _marked(situation)
        if item.why_unasked and not item.is_failed
        for at in (node.index, *(at for _, at in _found(situation, item)))
        if not situation.nodes[at].is_leaving
    }
    if not reasons:
        return {}
    homeless = {
        item.id: reasons[item.active[0]]
        for item in situation.primitives()
        if item.home is None and not item.is_failed and len(item.active) == 1 and item.active[0] in reasons
    }
    if not homeless:
        return {}
    placed = (item for item in without_marks().primitives() if item.home is not None)
    return {item.id: homeless[item.id] for item in placed if item.id in homeless}


def fence_for_tickets(situation: Situation) -> None:
    """Fence a node that cannot stop what has lost its ticket: another site may start it at any moment."""
    is_any_held = any(item.why_unasked for node in situation.nodes for item, _ in node.unasked.values())
    if not is_any_held or not situation.settings.has_fencing:
        return
    for item in situation.primitives():
        if (item.why_unasked or item.why_held) and _has_lost_ticket(situation, item):
            for at in item.active:
                situation.nodes[at].condemn(f"{item.called} has lost its ticket, and cannot be stopped there")
                item.is_managed, item.why_unasked = True, ""


def cancel_outdated(situation: Situation, graph: Graph) -> None:
    """Remove the marks that are about other parameters than today's. The node would try those for ever.

    Also end the doubt about a node that has lost a file, once the resource runs elsewhere: it would block failovers.
    """
    for item, node, mark in _marked(situation):
        is_found = is_lost_file(mark) and _is_serving(situation, item)
        if is_found or _is_outdated(situation, item, node, mark):
            step = graph.add(ActionKind.CANCEL, item, node.index, mark.operation, RUNNABLE)
            step.reason = "it runs on another node" if is_found else "its parameters changed since"


def _hold(item: Item, text: str) -> None:
    item.is_managed, item.why_unasked = False, text
    item.held_on += item.active
    if item.is_recovering:
        block(item, text)  # Nothing may start after it.


def _hold_with_found(situation: Situation, item: Item, text: str) -> None:
    """Hold the found copies, too. What runs with the resource stays with those, and not with the doubtful one."""
    found = _found(situation, item)
    for one in dict.fromkeys((item, *(one for one, _ in found if one.is_managed))):
        _hold(one, text)
    if found:
        item.held_on = [at for one, at in found if one is item]


def _keep_count(item: Item, text: str) -> None:
    """A surplus instance that may run counts for clone-max: no other one starts in its place."""
    alike = namesakes_of(item) if item.is_surplus and item.active else []
    room = max(0, most_copies(item) - sum(bool(one.active) for one in alike))
    for one in [one for one in alike if not one.active][room:]:
        if one.is_managed:
            _hold(one, text)


def _found(situation: Situation, item: Item) -> list[tuple[Item, int]]:
    """The healthy copies on nodes that answer, if there are too many together with the held ones."""
    copies = [(one, at) for one in namesakes_of(item) for at in one.active]
    if len(copies) <= most_copies(item) or any(is_migrating_from([one], at) for one, at in copies):
        return []
    return [(one, at) for one, at in copies if _is_sound(situation, one, at) and not _is_marked(situation, one, at)]


def _must_give_way(situation: Situation, item: Item, mark: ActionResult) -> bool:
    """Has a found copy ended, or were too many found? The recovery then waits for the stop of the held one."""
    alike = namesakes_of(item)
    for at in map(situation.node_by_id.get, _found_before(situation, mark)):
        if at is None:
            continue
        is_unprobed = situation.nodes[at].is_online and not any(at in one.known for one in alike)
        if not (is_unprobed or any(at in one.active and _is_sound(situation, one, at) for one in alike)):
            return True
    return len(_found(situation, item)) > most_copies(item)


def namesakes_of(item: Item) -> list[Item]:
    """The items with its name in histories: all instances of an anonymous clone, otherwise itself."""
    return [one for one in item.top.primitives() if one.history_id == item.history_id]


def most_copies(item: Item) -> int:
    """How many copies with its name in histories may run."""
    return item.clone.instance_max if item.clone is not None and item.is_anonymous else 1


def _is_sound(situation: Situation, item: Item, at: int) -> bool:
    failure = item.failures.get(at)
    return not situation.nodes[at].is_unclean and (failure is None or failure.is_ignored)


def _is_marked(situation: Situation, item: Item, at: int) -> bool:
    _, mark = situation.nodes[at].unasked.get(item.history_id, (None, None))
    return mark is not None and mark.operation == UNANSWERED


def _is_superseded(item: Item, mark: ActionResult) -> bool:
    """Was it promoted when its agent last answered, and has another primary been found since? That one has to stay."""
    if item.clone is None or mark.rc != OCF_RUNNING_PROMOTED:
        return False
    others = [one for one in item.clone.primitives() if one.base_id == item.base_id and one.stage is Stage.PROMOTED]
    found = sum(not (one.is_failed or one.is_shown_blocked) for one in others)
    return found >= item.clone.promoted_max > 0


def _heed_unstarted(situation: Situation, item: Item, node: Node, mark: ActionResult, *, is_released: bool) -> None:
    """Ban the item from the node. If it runs nowhere and a recovery waits, a stop or a fencing ends the doubt."""
    at = node.index
    if item.is_managed and not item.active and is_too_sick_to_probe(node, item):
        if is_released:
            _count_as_active(item, at)
            item.is_failed = item.is_recovering = True
            item.released_on += (at,)
        else:
            item.awaits_answer_on += (at,)
    ban(item, at, mark_text(mark, node.id))


def _count_as_active(item: Item, at: int) -> None:
    item.stage = item.stages[at] = Stage.UNPROMOTED if item.is_promotable else Stage.STARTED
    item.active.append(at)
    note_known(item, at)


def _marked(situation: Situation) -> Iterator[tuple[Item, Node, ActionResult]]:
    for node in situation.nodes:
        if node.is_online and not node.is_unclean:
            for item, mark in node.unasked.values():
                yield item, node, mark


def _is_serving(situation: Situation, item: Item) -> bool:
    """Does an instance run in its highest role, where the cluster manages it and its agent answers?"""
    stage = Stage.PROMOTED if item.is_promotable else Stage.STARTED
    healthy = (
        one
        for one in namesakes_of(item)
        if one.is_managed and one.stage is stage and not (one.is_failed or one.pending)
    )
    seen = ((one, at) for one in healthy for at in one.active if situation.nodes[at].is_online and at in one.known)
    return any(not _is_marked(situation, one, at) for one, at in seen)


def _to_stop(item: Item) -> tuple[int, ...]:
    """The nodes on which a migration has left something to stop."""
    return (*item.dangling, *item.forced_stops)


def _is_outdated(situation: Situation, item: Item, node: Node, mark: ActionResult) -> bool:
    if not mark.digest or mark.digest == own_digest(situation, item, node.index):
        return False
    return all(mark.digest != own_operation_digest(situation, item, op, node.index) for op in item.ops.values())


def _has_lost_ticket(situation: Situation, item: Item) -> bool:
    is_needed = item.lacks_ticket or (item.lacks_ticket_for_promotion and item.stage is Stage.PROMOTED)
    return is_needed and is_ticket_revoked(situation, item)


def is_ticket_revoked(situation: Situation, item: Item) -> bool:
    """May another site have one of its tickets? A ticket in standby is still this site's."""
    names = (name for around in (item, item.top) for name, _ in around.tickets)
    return any(state is None or not state.is_granted for state in map(situation.view.tickets.get, names))
