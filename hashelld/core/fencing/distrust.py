"""Keeps the records of devices that a node has survived (hashelld-safety(7), A wrong device stays distrusted).

They are stored and passed on with the incidents. So they outlast all daemons, and a node without a DC can end one.

A distrusted device is still called for a node that is heard. If that falls silent, the device is trusted for it again,
and for all nodes if it is the survivor. `acknowledge DEVICE` also ends the distrust; time does not. A node that was
away learns of a record when it joins, or within seconds of becoming DC.
"""

from __future__ import annotations

from msgspec.structs import replace

from hashelld.core.fencing.agents import FenceAgents
from hashelld.core.fencing.requests import FencingDone
from hashelld.core.membership.presence import Presence
from hashelld.core.state import NodeState
from hashelld.model.ids import Millis, NodeId
from hashelld.model.incident import DISTRUST, Incident
from hashelld.takeover.devices import Level
from hashelld.takeover.distrust import Distrusted, distrusted, marks_of


class Distrust:
    """Reads and writes the records in this node's copy of the incidents."""

    def __init__(self, state: NodeState, agents: FenceAgents) -> None:
        self._state = state
        self._agents = agents

    def all(self) -> tuple[Distrusted, ...]:
        """What is distrusted now."""
        return distrusted(self._state.log.cib, self._state.incidents.of_kind(DISTRUST), self._agents.caller)

    def why(self, target: NodeId, level: Level) -> str:
        """Why the word of a level does not count for a node; empty if it does."""
        found = self._against(target, {device.id for device in level})
        return f"distrusted since {found[0].record.node} has survived its fencing" if found else ""

    def can_watch(self, target: NodeId) -> bool:
        """Would this node notice that a device has not switched the target off?"""
        return target != self._state.node and self._state.membership.presence(target) is Presence.ALIVE

    def on_survived(self, now: Millis, done: FencingDone) -> None:
        """The target is alive although these devices have reported it as off."""
        state = self._state
        marks = marks_of(state.log.cib, done.target, self._agents.caller)
        wrong = " ".join(sorted(mark for name, mark in marks.items() if name in done.device.split(",")))
        if wrong:
            record = Incident(
                id=f"{DISTRUST}.{done.target}.{done.incarnation}.{wrong}",
                kind=DISTRUST,
                at_ms=now + state.wall_offset_ms,
                node=done.target,
                status=wrong,
                reason=f"has survived its fencing by {done.device}",
            )
            self._write(record)

    def on_fenced(self, now: Millis, done: FencingDone) -> None:
        """The target is gone after a success. That proves nothing if its daemon was about to end anyway."""
        said = self._state.membership.content(done.target)
        if not done.is_trial or (said is not None and said.is_leaving):
            return
        for record in (one.record for one in self._against(done.target, set(done.device.split(",")))):
            if record.node == done.target:
                self._write(replace(record, ended_ms=now + self._state.wall_offset_ms))
            else:
                self._write(replace(record, nodes=(*record.nodes, done.target)))

    def _against(self, target: NodeId, devices: set[str]) -> list[Distrusted]:
        return [one for one in self.all() if one.holds_for(target) and not devices.isdisjoint(one.devices)]

    def _write(self, record: Incident) -> None:
        state = self._state
        known = state.incidents.get(record.id)
        change = state.incidents.merge((replace(record, revision=0 if known is None else known.revision + 1),))
        if change is not None:
            state.emit(change)
            state.await_disk()
