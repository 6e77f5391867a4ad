"""Compares every node's `status` with the truth all through a run, also during cuts and without quorum.

A status may say that it does not know. What it shows as known must be true, or have been true so recently that the news
can still be on its way.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from hashell.outcomes.status import UNKNOWN, Instance
from hashelld.core.membership.heartbeats import RECENT
from hashelld.core.membership.presence import LOSSY_STILL_FACTOR, message_patience_ms
from hashelld.model.ids import Millis, NodeId, without_number
from hashelld.model.incident import DOUBLE
from tests.sim.checks.protection import is_safe
from tests.sim.checks.shown import cib_on, instances_in, status_on
from tests.sim.checks.violation import Violation
from tests.sim.machines.agents import Process, Running


if TYPE_CHECKING:
    from hashelld.wire.client import StatusIs
    from tests.sim.machines.host import Host
    from tests.sim.world import SimWorld

NOTE_EVERY_MS: Final = 100
LOOK_EVERY_MS: Final = 700
"""Each node is asked so often. Few timers are a multiple of it."""
HOPS: Final = 2
"""News goes from a node to the DC, and from there to the others."""
_NEVER: Final[Millis] = -(1 << 40)
_TELLING: Final = frozenset({"start", "stop", "promote", "demote", "monitor", "migrate_to", "migrate_from"})
_STATES: Final = {
    "Started": (Running.YES, Running.PROMOTED),
    "Unpromoted": (Running.YES,),
    "Promoted": (Running.PROMOTED,),
    "Stopped": (Running.NO,),
}
"""What may be true of an instance that is shown with a role. While a role changes, it is shown as started."""


class _Timeline:
    """The states of the instances on one machine: the present ones, and when the others ended."""

    def __init__(self) -> None:
        self.present: dict[str, Running] = {}
        self._ended_ms: dict[tuple[str, Running], Millis] = {}

    def set(self, now: Millis, states: dict[str, Running]) -> None:
        if states == self.present:
            return
        for name in self.present.keys() | states.keys():
            if self.state(name) is not states.get(name, Running.NO):
                self._ended_ms[name, self.state(name)] = now
        self.present = states

    def state(self, name: str) -> Running:
        return self.present.get(name, Running.NO)

    def was(self, name: str, states: tuple[Running, ...], since_ms: Millis) -> bool:
        return self.state(name) in states or any(self._ended_ms.get((name, one), _NEVER) >= since_ms for one in states)


class StatusTruth:
    """Compares until it is stopped; raises a `Violation` when a status is not true."""

    def __init__(self, world: SimWorld) -> None:
        self._world = world
        self._is_on = True
        self._true = {name: _Timeline() for name in world.names}
        self._seen = {name: _Timeline() for name in world.names}
        """What agents saw last. No cluster knows of a death before an agent has seen it."""
        self._held_ms: dict[NodeId, Millis] = dict.fromkeys(world.names, _NEVER)
        """When a node's messages last had to wait for its disk or for a slow link."""
        self._dc_ms: dict[NodeId, Millis] = dict.fromkeys(world.names, world.timeline.now)
        self._up_ms: dict[NodeId, Millis] = dict(self._dc_ms)
        self._slow_ms: dict[NodeId, Millis] = dict.fromkeys(world.names, _NEVER)
        self._named: dict[NodeId, tuple[NodeId | None, Millis]] = {}
        """The DC that each node names, and since when. One may be DC for so short a time that no look sees it."""
        self._shown: dict[NodeId, tuple[object, tuple[Instance, ...]]] = {}
        """The newest instances of each status, and what they were made from: making them costs as much as a plan."""
        self._looked_ms = _NEVER
        self._version = world.promises.version
        self._has_warned = False
        """Has any status said UNSAFE?"""
        self._doubled: set[str] = set()
        """What has run on several nodes at once, or has seemed to because one copy had died unseen."""
        self.looks = 0
        for host in world.hosts.values():
            self._seen[host.name].set(world.timeline.now, _running(host))
        world.on_ended.append(self._on_ended)
        self._tick()

    def stop(self) -> None:
        """Compare no more."""
        self._is_on = False

    # -- the truth

    def _tick(self) -> None:
        world = self._world
        if not self._is_on:
            return
        now = world.timeline.now
        world.timeline.after(NOTE_EVERY_MS, self._tick)
        self._note(now)
        may_warn = not self._has_warned and world.promises.version != self._version and not self._is_safe()
        self._version = world.promises.version
        if may_warn or now - self._looked_ms >= LOOK_EVERY_MS:
            self._looked_ms = now
            for name in world.running():
                self._judge(status_on(world, name))
            self._judge_doubles()

    def _is_safe(self) -> bool:
        world = self._world
        return is_safe(world.promises.cib, world.hosts[world.names[0]].settings, is_pair=world.founding.two_node)

    def _note(self, now: Millis) -> None:
        world = self._world
        delayed = {node for pair, delay_ms in world.network.delay_ms.items() if delay_ms for node in pair}
        for name, host in world.hosts.items():
            self._true[name].set(now, _running(host))
            if not host.is_powered:
                self._seen[name].set(now, {})
            if host.disk.is_stalled or (host.disk.is_dead and host.daemon is not None) or name in delayed:
                self._held_ms[name] = now
            if host.slow_ms:
                self._slow_ms[name] = now
            if host.is_running:
                self._up_ms[name] = now
            if host.daemon is not None and host.is_running and host.daemon.node.machines.role.dc is not None:
                self._dc_ms[name] = now

    def _on_ended(self, machine: NodeId, process: Process, rc: int | None) -> None:
        if not self._is_on or process.is_fence or process.operation not in _TELLING:
            return
        now, name = self._world.timeline.now, without_number(process.instance)
        for host in self._world.hosts.values() if process.operation == "migrate_to" else (self._world.hosts[machine],):
            self._true[host.name].set(now, _running(host))
        if sum(self._may_seem_running(node, name) for node in self._world.names) > 1:
            self._doubled.add(name)
        if rc is not None:
            self._seen[machine].set(now, {**self._seen[machine].present, name: self._true[machine].state(name)})

    def _may_seem_running(self, node: NodeId, name: str) -> bool:
        agents = self._world.hosts[node].agents
        return agents.is_active(name) or name in agents.died

    def _since_ms(self, status: StatusIs, node: NodeId) -> Millis:
        """What was true on a node at this time, or later, may be the newest that the answering node can know."""
        world, now = self._world, self._world.timeline.now
        settings = world.hosts[node].settings
        way = (status.node, status.dc or status.node, node)
        hop_ms = message_patience_ms(settings.deadtime_ms) + settings.deadtime_ms
        lossy_ms = LOSSY_STILL_FACTOR * settings.deadtime_ms
        span_ms = lossy_ms + RECENT * settings.keepalive_ms
        if any(world.network.is_lossy(way[1], end, span_ms) for end in (way[0], way[2])):
            hop_ms = lossy_ms
        news_ms = HOPS * hop_ms + world.faults.work_max_ms
        is_held = any(now - self._held_ms[one] <= news_ms for one in way)
        return now - news_ms - (settings.initdead_ms if is_held else 0)

    # -- what is shown

    def _judge(self, status: StatusIs) -> None:
        self.looks += 1
        self._has_warned |= bool(status.quorum.unsafe)
        for said, truth in (*self._wrong_cluster(status), *self._wrong_nodes(status), *self._wrong_resources(status)):
            raise Violation("status", f"{status.node} says at {self._world.timeline.now} ms: {said}; {truth}")

    def _wrong_cluster(self, status: StatusIs) -> Iterator[tuple[str, str]]:
        world, dc = self._world, status.dc
        cib, settings = cib_on(world, status.node), world.hosts[status.node].settings
        if not status.quorum.unsafe and not is_safe(cib, settings, is_pair=status.quorum.two_node):
            yield "nothing is UNSAFE", "its configuration cannot prevent two copies"
        has_set_clock = any(host.wall_jump_ms for host in world.hosts.values())  # The record compares wall clocks.
        for one in status.incidents:
            is_known = all(map(world.promises.protection.was_covered, one.nodes)) and not has_set_clock
            if one.kind == DOUBLE and is_known and without_number(one.resource) not in self._doubled:
                yield f"{one.resource} has run on {list(one.nodes)} at the same time", "it has not"
        if status.node not in self._named or self._named[status.node][0] != dc:
            self._named[status.node] = (dc, world.timeline.now)
        named_ms = self._named[status.node][1]
        if dc is not None and max(self._dc_ms[dc], named_ms) < self._since_ms(status, dc) - settings.restart_grace_ms:
            yield f"the DC is {dc}", "it is not"

    def _wrong_nodes(self, status: StatusIs) -> Iterator[tuple[str, str]]:
        unknown = {one.node for one in status.unknown or ()}
        for view in status.nodes:
            node = view.node
            if node == status.node or node in unknown or view.unclean or view.pending or node not in self._true:
                continue
            since_ms, true = self._since_ms(status, node), self._true[node]
            if view.online and self._up_ms[node] < since_ms - self._world.hosts[node].settings.restart_grace_ms:
                yield f"{node} is online", "its daemon does not run"
            known = map(without_number, self._world.hosts[node].agents.active())
            running = [name for name in known if not true.was(name, (Running.NO,), since_ms)]
            if not view.online and running:
                yield f"{node} is off", f"it runs {running}"

    def _wrong_resources(self, status: StatusIs) -> Iterator[tuple[str, str]]:
        for one in self._instances(status):
            said = f"{one.resource} {one.role} on {list(one.nodes)}, perhaps on {list(one.may_run_on)}"
            if one.role == UNKNOWN and not one.may_run_on:
                yield said, "it is not said where it may run"
            for node in self._world.names if one.role == "Stopped" else one.nodes:
                if not self._may_believe(status, node, one.resource, _STATES[one.role]):
                    yield said, f"on {node}, it is {_WORDS[self._true[node].state(one.resource)]}"

    def _may_believe(self, status: StatusIs, node: NodeId, resource: str, states: tuple[Running, ...]) -> bool:
        """A node knows at once what its own agents have seen. A migration brings a resource without any of them."""
        true, seen = self._true[node], self._seen[node]
        is_unseen_death = Running.NO not in states and seen.state(resource) in states
        if true.state(resource) in states or is_unseen_death:
            return True
        since_ms = self._since_ms(status, node)
        if node == status.node and seen.state(resource) not in states and self._slow_ms[node] < since_ms:
            return False
        if node != status.node and self._is_just_back(status, node, since_ms):
            return True
        return true.was(resource, states, since_ms) or (
            Running.NO not in states and seen.was(resource, states, since_ms)
        )

    def _is_just_back(self, status: StatusIs, node: NodeId, since_ms: Millis) -> bool:
        """News from the time of a cut begins its way when the cut ends."""
        ground, now, dc = self._world.ground, self._world.timeline.now, status.dc or status.node
        return any(
            ground.throughout(now, dc, end, 0) and not ground.throughout(now, dc, end, now - since_ms)
            for end in (status.node, node)
        )

    def _instances(self, status: StatusIs) -> tuple[Instance, ...]:
        cib = cib_on(self._world, status.node)
        unknown = [(one.node, one.has_history, one.resources) for one in status.unknown or ()]
        source = (cib, status.nodes, unknown)
        known = next((shown for made_from, shown in self._shown.values() if made_from == source), None)
        self._shown[status.node] = (source, instances_in(self._world, status, cib) if known is None else known)
        return self._shown[status.node][1]

    def _judge_doubles(self) -> None:
        world = self._world
        if self._has_warned:
            return
        places: defaultdict[str, list[NodeId]] = defaultdict(list)
        for node, true in self._true.items():
            for name, state in true.present.items():
                is_harmless = node in world.cut and name in world.protected
                if not is_harmless and (state is Running.PROMOTED or not world.promises.is_cloned(name)):
                    places[name].append(node)
        for name, nodes in places.items():
            if len(nodes) > world.promises.promoted_max(name):
                raise Violation("status", f"{name} is active on {nodes}, and no status has said UNSAFE")


_WORDS: Final = {Running.NO: "stopped", Running.YES: "running and not promoted", Running.PROMOTED: "promoted"}


def _running(host: Host) -> dict[str, Running]:
    return {without_number(name): state for name, state in host.agents.running.items() if state is not Running.NO}
