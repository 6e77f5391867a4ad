"""Ends the stop of a `resource restart` whose shell does not, because it was killed or its node has died.

- The shell marks the commit of the stop. So every DC finds it in the log, with the configuration before it.
- The stop ends when two looks in a row find it finished. A shell that is alive comes first, and no clocks are compared.
- Its pins end in the same way, once what they hold is back, or the cluster is at rest.
- A wrong guess is safe: this only changes the configuration, and the next plan decides what may start.

Without its shell, the resource starts 2 to 4 s after its stop has finished. If nothing starts it, `status` and `check`
report the unfinished restart after 15 seconds, or after 10 minutes while the cluster is busy.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import Final

import msgspec
from msgspec.structs import replace

from hashelld.cib.document import Cib, Object, key_of
from hashelld.cib.edit import Put
from hashelld.cib.holds import primitives_with
from hashelld.cib.moves import is_for_promoted, node_of, placed_as
from hashelld.cib.resources import is_to_stop, with_members
from hashelld.cib.restarts import ending_edits, is_pin, is_restart_stop, unpinning_edits
from hashelld.core.dc.nodes.nodes import ClusterNodes
from hashelld.core.state import NodeState
from hashelld.model.constraint import Location
from hashelld.model.history import ActionResult, NodeStatus, OpStatus
from hashelld.model.ids import Millis, without_number
from hashelld.wire.log import Author, Commit, Entry
from hashelld.wire.marks import RESTART, Mark, read_mark


LOOK_MS: Final = 2_000
"""The time between two looks. It is what a shell needs to see the stop, and does not depend on the network's timers."""


class _Restart(msgspec.Struct):
    author: Author
    mark: Mark
    before: Cib
    names: list[str]
    """The resources that it has stopped, and its constraints. One that a user has also stopped stays, for an undo."""
    was_finished: bool = False
    """What the last look has found."""

    def stops_in(self, cib: Cib) -> list[Object]:
        """The objects that still have its stop."""
        return [item for item in map(cib.find, self.names) if item is not None and is_restart_stop(item)]


class RestartStops:
    """The part of one DC."""

    def __init__(self, state: NodeState, nodes: ClusterNodes) -> None:
        self._state, self._nodes = state, nodes
        self._restarts: list[_Restart] = []
        self._look_ms: Millis = 0
        for entry in state.log.past():
            self.on_acknowledged(entry)

    def on_acknowledged(self, entry: Entry) -> None:
        """Note the restart that a commit begins, and forget those that it ends."""
        commit = entry.change
        if not isinstance(commit, Commit):
            return
        if self._restarts:
            self._forget_ended(commit)
        mark = read_mark(commit.id)
        if mark is None or RESTART not in mark.flags:
            return
        before = self._state.log.cib_at(entry.version.serial - 1)
        if before is None:
            return
        made = (one.object for one in commit.edits if isinstance(one, Put))
        own = (key_of(one) for one in made if is_restart_stop(one) or is_pin(one))
        if names := [name for name in own if not is_to_stop(before.find(name))]:
            self._restarts.append(_Restart(commit.author, mark, before, names))

    def _forget_ended(self, commit: Commit) -> None:
        ended = set()
        for edit in commit.edits:
            if not isinstance(edit, Put):
                ended.add(edit.id)
            elif not is_to_stop(edit.object):
                ended.add(key_of(edit.object))
        for restart in self._restarts:
            restart.names = [name for name in restart.names if name not in ended]
        self._restarts = [one for one in self._restarts if one.names]

    def deadline(self) -> Millis | None:
        """When the next look is due."""
        cib = self._state.log.cib
        is_open = any(one.stops_in(cib) or unpinning_edits(cib, one.names) for one in self._restarts)
        return self._look_ms if is_open else None

    def on_time(self, now: Millis, *, is_idle: bool) -> None:
        """Look at the stops, if that is due."""
        if self.deadline() is None or now < self._look_ms:
            return
        self._look_ms = now + LOOK_MS
        if not (self._nodes.replication.has_barrier and self._nodes.has_all(now)):
            return
        statuses = [self._nodes.status_of(node) for node in self._nodes.places if self._nodes.is_there(node)]
        # A new DC has no orders for the operations that the last one has begun.
        is_at_rest = is_idle and not any(one.is_under_way for status in statuses for one in status.operations)
        cib = self._state.log.cib
        for restart in self._restarts:
            if stops := restart.stops_in(cib):
                is_finished = is_at_rest or all(_has_stopped(cib, item, statuses) for item in stops)
            else:
                pins = (one for one in map(cib.find, restart.names) if isinstance(one, Location))
                is_finished = is_at_rest or all(_is_back(cib, pin, statuses) for pin in pins)
            if is_finished and restart.was_finished:
                self._end(now, restart)
            restart.was_finished = is_finished

    def _end(self, now: Millis, restart: _Restart) -> None:
        """The commit has the author and the mark of the stop, so that `undo` takes both for one command."""
        state, log = self._state, self._state.log
        assert log.tail is not None
        # A commit under way may end the restart, or even begin the next one.
        if any(one.cib.find(name) != log.cib.find(name) for one in log.unapplied for name in restart.names):
            return
        edits = ending_edits(restart.before, log.tail.cib, restart.names) or unpinning_edits(log.cib, restart.names)
        if not edits:
            return
        mark = replace(restart.mark, number=restart.mark.number + 1, flags=restart.mark.flags.replace(RESTART, ""))
        name = f"restart_{state.epoch.number}_{log.version.serial}{mark}"
        commit = Commit(id=name, author=restart.author, edits=edits, base=log.version)
        self._nodes.replication.order(commit, now + state.wall_offset_ms)
        state.note("restart.continued", user=restart.author.user, what=" ".join(restart.names))


def _has_stopped(cib: Cib, stop: Object, statuses: Collection[NodeStatus]) -> bool:
    """Is nothing left to stop of a resource, or of the instance that a constraint bans?"""
    name = stop.id
    if isinstance(stop, Location):
        name = placed_as(cib, stop.resource or "")
        statuses = [one for one in statuses if one.node == node_of(stop)]
    parts = with_members(cib, (name,))
    return all(parts.isdisjoint(_not_stopped(one)) for one in statuses)


def _is_back(cib: Cib, pin: Location, statuses: Collection[NodeStatus]) -> bool:
    """Has all that a pin holds started on its node again, or been promoted? Other resources may be busy for long."""
    wanted = ("promote",) if is_for_promoted(pin) else ("start", "promote")
    results = (one for status in statuses if status.node == node_of(pin) for one in _newest(status))
    back = {without_number(one.resource) for one in results if one.operation in wanted and not one.is_under_way}
    return back.issuperset(primitives_with(cib, pin.resource or ""))


def _not_stopped(status: NodeStatus) -> set[str]:
    """The resources that a node may still run. A failed stop counts as ended: the restart cannot do more."""
    return {
        without_number(one.resource)
        for one in _newest(status)
        if one.is_under_way or not (one.operation == "stop" or one.finds_stopped)
    }


def _newest(status: NodeStatus) -> Collection[ActionResult]:
    """The last operation of each instance that does not recur."""
    results = (one for one in status.operations if not one.interval_ms and one.status is not OpStatus.CANCELLED)
    return {one.resource: one for one in sorted(results, key=lambda one: (one.is_under_way, one.call))}.values()
