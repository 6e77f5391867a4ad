"""Tells nodes whether a live migration may arrive on them.

A migration arrives without an order to its target. A target that has stopped all that it knows of could count as off,
by its watchdog or by leaving, and then get the resource (hashelld-safety(7), The target knows of a migration).

- `migrate_to` is ordered only when the target's present daemon has answered that it expects a migration.
- A node is told that none is coming only when all nodes are accounted for, no order or history shows an unfinished
  migration to it, and it was probed after the last gap in that knowledge.
- Until then, it may not leave, nor end in its own maintenance.

A target with a watchdog answers only when that is armed. A new daemon expects a migration, too. If the source's daemon
ends during the migration of a renamed resource, the probe of the new id finds the guest. That of a deleted resource has
to be stopped by hand.
"""

from __future__ import annotations

from typing import Final

import msgspec

from hashelld.cib.maintenance import is_in_maintenance
from hashelld.core.dc.nodes.nodes import CANNOT_LEAVE, ClusterNodes
from hashelld.core.repeats import UNSENT, Sent
from hashelld.core.state import NodeState
from hashelld.model.action import Action
from hashelld.model.ids import Incarnation, Millis, NodeId
from hashelld.wire.peer import ExpectMigration


MAY_ARRIVE: Final = (
    "a live migration may still arrive from a node that is lost or has not joined; bring that node back, or have it"
    " fenced"
)


class _Told(msgspec.Struct):
    """The newest message to one incarnation of a node."""

    incarnation: Incarnation
    message: ExpectMigration
    sent: Sent | None
    """None once it is answered."""


class MigrationTargets:
    """What this DC has told each node, and the migrations that wait for an answer."""

    def __init__(self, state: NodeState, cluster_nodes: ClusterNodes) -> None:
        self._state = state
        self._nodes = cluster_nodes
        self._told: dict[NodeId, _Told] = {}
        state.expects_migration = state.may_get_migration
        self._expecting: set[NodeId] = {state.node} if state.expects_migration else set()
        """The nodes that expect a migration by their joins, or were told to, and are not told otherwise yet."""
        self._number = 0
        self._held: dict[int, Action] = {}
        """By their indexes in the transition under way."""

    def on_join(self, node: NodeId, *, is_expecting: bool) -> None:
        """A node has joined. What it was told may not have arrived, so that stays as it is."""
        if is_expecting and self._current(node) is None:
            self._expecting.add(node)

    def why_kept(self, now: Millis, node: NodeId, *, is_running: bool) -> str:
        """Why the node must stay, if a migration may still arrive. `is_running`: it would leave resources running.

        Plans rely on the last status of a daemon that ends in its node's own maintenance. One that ends under
        `maintenance-mode` alone is lost, so nothing is concluded from its status.
        """
        if node not in self._expecting or self._is_clear(now, node):
            return ""
        is_maintained = is_in_maintenance(self._state.log.cib, node)
        if is_running and not is_maintained:
            return ""
        if self._lacks_a_sender(now):
            return MAY_ARRIVE
        way_out = f"run node ready {node}" if is_maintained else "it leaves when that has ended"
        return f"a live migration to it may be unfinished; {way_out}"

    def holds(self, now: Millis, index: int, action: Action) -> bool:
        """Is it a migration whose target has to be told first? `take_ready` then returns it when that is done."""
        target = _target_of(action)
        if target is None:
            return False
        self._expecting.add(target)
        self._tell(now, target, is_expected=True)
        if self._is_expecting(target):
            return False
        self._held[index] = action
        return True

    def marked(self, action: Action) -> Action:
        """Set `is_precaution` if it is a probe that only looks for a migration, on a node that cannot have got one."""
        node, resource, unmanaged = action.node, action.resource, self._nodes.reprobes.told
        if node is None or resource is None or not self._nodes.arrivals.is_outdated(node, resource):
            return action
        was_unmanaged = resource in unmanaged.resources or node in unmanaged.nodes
        if node in self._expecting or was_unmanaged or not action.is_probe:
            return action
        return msgspec.structs.replace(action, is_precaution=True)

    def take_ready(self) -> list[tuple[int, Action]]:
        """The migrations that were held back, and whose targets have answered."""
        ready = [(index, one) for index, one in self._held.items() if self._is_expecting(_target_of(one))]
        for index, _ in ready:
            del self._held[index]
        return ready

    def drop(self) -> None:
        """The transition was abandoned."""
        self._held.clear()

    def on_answer(self, peer: NodeId, number: int) -> None:
        """A node has taken a message."""
        told = self._current(peer)
        if told is not None and told.message.number == number:
            told.sent = None

    def on_time(self, now: Millis) -> None:
        """Tell the nodes to which no migration can be under way any more, and repeat what was not answered."""
        for node in sorted(one for one in self._expecting if self._is_clear(now, one)):
            self._expecting.discard(node)
            self._tell(now, node, is_expected=False)
            if self._nodes.kept.pop(node, None) is not None:
                self._nodes.replan(f"no migration can arrive on {node} any more", is_routine=True)
        for node in self._expecting.intersection(self._nodes.kept):
            if self._lacks_a_sender(now):  # Plans may not reach its departure again before that node is fenced.
                self._nodes.kept[node] = f"{CANNOT_LEAVE}: {MAY_ARRIVE}"
        for node in self._told:
            told = self._current(node)
            if told is not None and told.sent is not None and now >= self._state.repeats.due_ms(node, told.sent):
                self._send(now, node, told)

    def deadline(self) -> Millis | None:
        """When a message is to be repeated."""
        due_ms = self._state.repeats.due_ms
        current = ((node, self._current(node)) for node in self._told)
        return min((due_ms(node, told.sent) for node, told in current if told and told.sent), default=None)

    def _is_clear(self, now: Millis, node: NodeId) -> bool:
        cluster_nodes = self._nodes
        if not cluster_nodes.is_there(node) or not cluster_nodes.replication.has_barrier:
            return False
        if self._lacks_a_sender(now):
            return False
        actions = (*self._held.values(), *(order.action for order in cluster_nodes.orders))
        if any(action.meta.get("migrate_target") == node for action in actions):
            return False
        statuses = {one: cluster_nodes.status_of(one) for one in cluster_nodes.places if cluster_nodes.is_there(one)}
        return not cluster_nodes.arrivals.may_arrive(node, statuses)

    def _lacks_a_sender(self, now: Millis) -> bool:
        """May a node that has not joined be sending a resource?"""
        members, cluster_nodes = self._state.members, self._nodes
        absent = (one for one in cluster_nodes.places if one in members and not cluster_nodes.is_there(one))
        return not all(self._sends_nothing(now, one) for one in absent)

    def _sends_nothing(self, now: Millis, absent: NodeId) -> bool:
        state = self._state
        has_ended = state.absences.left_running(absent) is not None
        return has_ended or state.off_nodes.is_off(absent) or self._nodes.is_left_out(now, absent)

    def _current(self, node: NodeId) -> _Told | None:
        told = self._told.get(node)
        return told if told is not None and told.incarnation == self._state.incarnation_of(node) else None

    def _is_expecting(self, node: NodeId | None) -> bool:
        told = None if node is None else self._current(node)
        return told is not None and told.message.is_expected and told.sent is None

    def _tell(self, now: Millis, node: NodeId, *, is_expected: bool) -> None:
        told = self._current(node)
        if told is None or told.message.is_expected != is_expected:
            self._number += 1
            message = ExpectMigration(self._number, is_expected)
            told = self._told[node] = _Told(self._state.incarnation_of(node), message, UNSENT)
            self._send(now, node, told)

    def _send(self, now: Millis, node: NodeId, told: _Told) -> None:
        state = self._state
        if node == state.node:
            state.expects_migration, told.sent = told.message.is_expected, None
        else:
            told.sent = (told.sent or UNSENT).again(now)
            state.send(node, told.message)


def _target_of(action: Action) -> NodeId | None:
    return NodeId(action.meta["migrate_target"]) if action.operation == "migrate_to" else None
