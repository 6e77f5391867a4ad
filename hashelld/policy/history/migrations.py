"""Migrations in a history: which halves are done, and where the resource may be active as a result."""

from __future__ import annotations

from hashelld.model.history import ACTIVITIES, OCF_NOT_RUNNING, ActionResult, OpStatus
from hashelld.model.ids import NodeId
from hashelld.policy.history.observation import Observation
from hashelld.policy.state.items import Item
from hashelld.policy.state.node import Node
from hashelld.policy.state.stages import Stage


_EVENTS = frozenset({"start", "stop", "migrate_to", "migrate_from"})


class Migrating:
    """One half of a migration in a node's history, seen together with the history of the other node."""

    __slots__ = ("_item", "_node", "_notes", "_result", "_source", "_target")

    def __init__(self, notes: Observation, item: Item, node: Node, result: ActionResult) -> None:
        self._notes = notes
        self._item = item
        self._node = node
        self._result = result
        self._source = self._index(result.migrate_source)
        self._target = self._index(result.migrate_target)

    def succeed(self, stage: Stage) -> Stage:
        """migrate_to succeeded: half done, done with a copy left here, or long ago. Returns the role here."""
        item, at, target = self._item, self._node.index, self._target
        arrival = self._arrival()
        is_newer_here = self._has_event_after(at, self._result)
        if is_newer_here and (arrival is not None or self._is_own):
            # A restarted hashelld daemon has no history: that an operation is missing there means nothing.
            return stage
        is_newer_there = self._is_superseded(target, arrival)
        if is_newer_here and is_newer_there:
            return stage
        if arrival is not None and arrival.status is OpStatus.COMPLETE and not arrival.is_failed:
            item.dangling.append(at)
            return Stage.STOPPED
        is_there = not is_newer_there and self._is_online(target)
        if arrival is not None and arrival.is_failed:
            self._be_active_there(is_there=is_there)
        elif target is not None and self._is_online(target) and self._is_unknown_on(target):
            return Stage.STARTED
        elif is_there and target is not None:
            self._notes.activate(item, target, Stage.STARTED)
            if self._node.is_online:
                item.migrating_from, item.migrating_to = at, target
        elif not is_newer_here:
            self._give_up()
        return Stage.STARTED

    def fail_to(self) -> None:
        """migrate_to failed: the resource is active here, and perhaps on the target, too."""
        target = self._target
        if self._is_own and self._has_event_after(self._node.index, self._result):
            return  # The target was stopped first, or is probed again. Its times prove nothing: clocks may differ.
        arrival = self._arrival()
        if not self._is_superseded(target, arrival):
            if target is not None and self._is_online(target) and not self._is_to_probe(target):
                self._notes.activate(self._item, target, Stage.STARTED)
        elif not self._has_event_after(self._node.index, self._result):
            self._item.dangling.append(self._node.index)

    def fail_from(self) -> None:
        """migrate_from failed: the resource may still be active on the source, too."""
        source = self._source
        if source is None or not self._is_online(source):
            return
        departure = self._other("migrate_to", source)
        if not self._is_superseded(source, departure) and not self._is_to_probe(source):
            self._notes.activate(self._item, source, Stage.STARTED)

    def _be_active_there(self, *, is_there: bool) -> None:
        if is_there and self._target is not None:
            self._notes.activate(self._item, self._target, Stage.STARTED)
        else:
            self._give_up()

    def _give_up(self) -> None:
        """The result is unknown: the resource is recovered, and not migrated any more."""
        item = self._item
        item.is_failed = item.is_recovering = True
        item.allows_migration = False
        later = (one for one in self._history(self._node.index) if one.call > self._result.call and not one.interval_ms)
        if self._is_own and self._node.is_online and any(one.finds_stopped for one in later):
            item.dangling.append(self._node.index)  # Only a stop here ends the migration, whatever a probe has found.

    @property
    def _is_own(self) -> bool:
        """Do the histories come from hashelld?"""
        return not self._notes.situation.view.is_of_pacemaker

    def _index(self, name: NodeId | None) -> int | None:
        return None if name is None else self._notes.situation.node_by_id.get(name)

    def _is_online(self, at: int | None) -> bool:
        return at is not None and self._notes.situation.nodes[at].is_online

    def _history(self, at: int | None) -> list[ActionResult]:
        return [] if at is None else self._notes.histories[at].get(self._result.resource, [])

    def _arrival(self) -> ActionResult | None:
        """migrate_from on the target. If other operations followed there, it may belong to an earlier migration.

        Then the copy on the target is not known to have stopped. (Pacemaker takes it for this migration's.)
        """
        arrival = self._other("migrate_from", self._target)
        is_past = arrival is not None and self._is_own and self._has_event_after(self._target, arrival)
        return None if is_past else arrival

    def _other(self, operation: str, at: int | None) -> ActionResult | None:
        """The other half of this migration, in the history of the other node."""
        for result in self._history(at):
            if result.operation == operation and (result.migrate_source, result.migrate_target) == (
                self._result.migrate_source,
                self._result.migrate_target,
            ):
                return result
        return None

    def _has_event_after(self, at: int | None, moment: ActionResult) -> bool:
        """Was the resource started, stopped or migrated on a node since then?"""
        is_here = moment in self._history(at)
        return any(
            result.operation in _EVENTS
            and result is not moment
            and not self._is_only_ending(result)
            and _is_newer(result, moment, is_same_node=is_here)
            for result in self._history(at)
        )

    def _is_only_ending(self, result: ActionResult) -> bool:
        """Is it a stop by hashelld that has not ended? Until it has, nothing has changed."""
        return self._is_own and result.operation == "stop" and result.status is OpStatus.PENDING

    def _is_superseded(self, at: int | None, other: ActionResult | None) -> bool:
        """Does a node (the other one) have newer results, so that the migration's result there does not matter?"""
        moment = self._result if other is None else other
        if self._has_event_after(at, moment):
            return True
        is_same_node = other is not None
        return any(
            result.operation == "monitor"
            and result.rc == OCF_NOT_RUNNING
            and result.status is OpStatus.COMPLETE
            and _is_newer(result, moment, is_same_node=is_same_node)
            for result in self._history(at)
        )

    def _is_to_probe(self, at: int) -> bool:
        """Will a probe find out whether it is active there? Pacemaker forgets a history only to probe again."""
        return not self._is_own and self._is_unknown_on(at)

    def _is_unknown_on(self, at: int) -> bool:
        return not any(result.status is not OpStatus.PENDING for result in self._history(at))


def _is_newer(result: ActionResult, moment: ActionResult, *, is_same_node: bool) -> bool:
    """On one node, call numbers show the order; between nodes, only the time does."""
    if is_same_node and result.status is not OpStatus.PENDING and moment.status is not OpStatus.PENDING:
        if result.call != moment.call:
            return result.call > moment.call
    elif is_same_node:
        return result.status is OpStatus.PENDING
    return bool(moment.ended_ms) and result.ended_ms > moment.ended_ms


def is_migrating_from(items: list[Item], at: int) -> bool:
    """Has one of these instances been sent away from the node, and not been stopped there yet?"""
    done = [one.operation for item in items for one in item.results.get(at, ()) if one.operation in ACTIVITIES]
    return done[-1:] == ["migrate_to"]
