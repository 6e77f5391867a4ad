"""A cluster that fences with poison pills: the device always reports success, and only an sbd that runs acts on it."""

from __future__ import annotations

from functools import partial
from typing import Any, Final

from msgspec.structs import replace

from hashelld.cib.edit import Put
from hashelld.core.events import SbdSeen
from hashelld.model.agents.device import SBD_AGENT
from hashelld.model.ids import NodeId
from hashelld.model.resource import AttributeSet, NvPair
from tests.sim.configuration import device
from tests.sim.machines.host import Host
from tests.sim.machines.network import PLANES
from tests.sim.world import SimWorld


DISK: Final = "/dev/pills"
LOOP_MS: Final = 1_000
MSGWAIT_MS: Final = 4_000


class SbdWorld(SimWorld):
    """Each machine starts its sbd when it boots, unless that is disabled there. sbd's file names one disk."""

    def __init__(self, *given: Any, needs_sbd: bool = False, **named: Any) -> None:
        self.sbd: dict[NodeId, tuple[int, int]] = {}
        """For each machine on which sbd was started and not ended: in which boot, and which start it was."""
        self.disabled: set[str] = set()
        self.slots: set[NodeId] = set()
        """The machines for which a pill waits."""
        self._booted: dict[NodeId, int] = {}
        self._starts = 0
        super().__init__(*given, **named)
        self.on_daemon_start.append(self._on_daemon_start)
        for host in self.hosts.values():
            host.settings = replace(host.settings, needs_sbd=needs_sbd and host.name != self.arbiter)

    def has_sbd(self, name: NodeId) -> bool:
        """Does sbd run on a machine?"""
        return self.hosts[name].is_powered and name in self.sbd and self.sbd[name][0] == self.hosts[name].boots

    def start_sbd(self, *names: str) -> None:
        """Enable and start sbd, which first erases its slot."""
        self.disabled -= set(names)
        for host in map(self.host, names):
            if host.is_powered and not self.has_sbd(host.name):
                self._starts += 1
                self.sbd[host.name] = (host.boots, self._starts)
                self.slots.discard(host.name)
                self.timeline.record(host.name, "sbd-start")
                self.timeline.after(LOOP_MS, partial(self._read, host, self.sbd[host.name]))

    def end_sbd(self, *names: str) -> None:
        """End and disable sbd."""
        self.disabled |= set(names)
        for name in names:
            self.timeline.record(name, "sbd-end")
            self.sbd.pop(NodeId(name), None)

    def _on_daemon_start(self, host: Host) -> None:
        if self._booted.get(host.name) != host.boots and host.name not in self.disabled:
            self.start_sbd(host.name)
        self._booted[host.name] = host.boots

    def _read(self, host: Host, start: tuple[int, int]) -> None:
        if not self.has_sbd(host.name) or self.sbd[host.name] != start:
            return
        if host.name in self.slots:
            super().fence_acts(host.name, host.name, "reboot")
        else:
            self.timeline.after(LOOP_MS, partial(self._read, host, start))

    def sbd_of(self, name: NodeId) -> SbdSeen:
        """See `SimWorld`."""
        for delay_ms in {1, 1 + self.hosts[name].slow_ms}:  # The node may join once its loop has read this.
            self.timeline.after(delay_ms, self.links_changed)
        if not self.has_sbd(name):
            return SbdSeen(default_disks=(DISK,))
        return SbdSeen(process=str(self.sbd[name]), default_disks=(DISK,), places={DISK: DISK}, slots={DISK: name})

    def _is_connected(self, one: NodeId, other: NodeId, planes: tuple[str, ...] = PLANES) -> bool:
        daemons = (self.hosts[one].daemon, self.hosts[other].daemon)
        is_waiting = any(daemon is not None and daemon.node.machines.pills.is_awaited for daemon in daemons)
        return not is_waiting and super()._is_connected(one, other, planes)

    def _is_pill(self, machine: NodeId, target: NodeId) -> bool:
        calls = [one for one in self.hosts[machine].agents.processes if one.target == target]
        return calls[-1].effect.argv[0].endswith(SBD_AGENT)

    def fence_begins(self, machine: NodeId, target: NodeId, action: str) -> None:
        """A pill is written at once, and the call then takes msgwait."""
        super().fence_begins(machine, target, action)
        slow_ms = self.hosts[machine].agents.slow_ms
        slow_ms.pop((target, action), None)
        if self._is_pill(machine, target):
            self.slots.add(target)
            slow_ms[target, action] = MSGWAIT_MS

    def fence_acts(self, machine: NodeId, target: NodeId, action: str) -> None:
        """A pill device does nothing more."""
        if not self._is_pill(machine, target):
            super().fence_acts(machine, target, action)


def pill(world: SimWorld, **parameters: str) -> Put:
    """The device of the usual configuration, with more parameters."""
    plain = device(world.names, SBD_AGENT)
    pairs = (*plain.params[0].pairs, *(NvPair(name, value) for name, value in parameters.items()))
    return Put(replace(plain, params=(AttributeSet(pairs),)))
