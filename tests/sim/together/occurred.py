"""Which features of its cluster a run has really used. Faults and administrators report their own."""

from __future__ import annotations

from typing import Final

from hashelld.cib.properties import properties
from hashelld.core.fencing.watchdog import WATCHDOG
from hashelld.core.log import TAKEOVER_DELAY
from hashelld.model.agents.device import SBD_AGENT
from hashelld.model.history import OCF_OK
from hashelld.model.ids import NodeId
from hashelld.wire.log import Confirmation, ElectorateChange
from tests.sim.features.arbiters.world import ChangingWorld
from tests.sim.features.tickets.steps import GUARDED
from tests.sim.machines.agents import Process
from tests.sim.machines.host import Host
from tests.sim.stack import Stack
from tests.sim.together.features import Feature, Setup
from tests.sim.world import SimWorld


LOOK_MS: Final = 500


class Occurrences:
    """A resource counts when it has started, fencing when it has been used, a policy when a node has applied it."""

    def __init__(self, world: SimWorld, setup: Setup, stack: Stack, found: set[Feature]) -> None:
        self._world, self._setup, self._found = world, setup, found
        self._started = {
            Feature.GROUPS: {unit.parts[-1] for unit in stack.units if unit.parts[1:] and not unit.is_clone},
            Feature.CLONES: {unit.parts[0] for unit in stack.units if unit.is_clone and not unit.promoted_max},
            Feature.ORDERS: {tie.then.parts[0] for tie in stack.ties},
        }
        """The primitives whose start shows a feature."""
        world.on_ended.append(self._on_ended)
        self._look()

    def await_ticket(self) -> None:
        """From now on, a resource needs the ticket."""
        self._started[Feature.TICKETS] = {GUARDED}

    def _on_ended(self, machine: NodeId, process: Process, rc: int | None) -> None:
        if process.is_fence and process.operation.startswith(("off", "reboot")):
            self._found.add(Feature.SBD if process.effect.argv[0].endswith(SBD_AGENT) else Feature.DEVICES)
        elif process.operation == "migrate_to":
            self._found.add(Feature.MIGRATION)
        elif process.operation == "promote":
            self._found.add(Feature.ROLES)
        elif process.operation == "start" and rc == OCF_OK:
            self._found.update(feature for feature, parts in self._started.items() if process.instance in parts)
            if machine in self._world.remotes:
                self._found.add(Feature.REMOTE_NODES)

    def _look(self) -> None:
        world = self._world
        world.timeline.after(LOOK_MS, self._look)
        for host in world.hosts.values():
            self._look_at(host)
        watchdog = Feature.WATCHDOGS if self._setup.has_fencing else Feature.WATCHDOG_DELAY
        seen = {
            watchdog: bool(world.resets),
            Feature.LONG_TIMERS: Feature.LONG_TIMERS in self._setup and bool(world.dcs()),
            Feature.PACKET_LOSS: world.network.has_lost,
            Feature.ARBITER_CHANGES: isinstance(world, ChangingWorld) and bool(world.changes),
        }
        self._found.update(feature for feature, is_seen in seen.items() if is_seen)

    def _look_at(self, host: Host) -> None:
        if host.daemon is None:
            return
        node, content = host.daemon.node, host.disk.content
        if node.no_quorum.is_applied and host.daemon.node.state.log.cib.resources:
            self._found.add(Feature(f"policy-{properties(node.state.log.cib).no_quorum_policy}"))
        if host.name not in self._world.dcs():
            return
        electorate = content.settled_electorate
        if electorate is not None and electorate.network_arbiter is not None:
            self._found.add(Feature.ARBITER)
        if electorate is not None and electorate.arbiter is not None:
            self._found.add(Feature.QUORUM_DISK)
        delay = Feature.NO_FENCING if self._world.watchdog is None else Feature.WATCHDOG_DELAY
        for change in (entry.change for entry in content.entries):
            if isinstance(change, Confirmation) and change.by in (WATCHDOG, TAKEOVER_DELAY):
                self._found.add(Feature.WATCHDOGS if change.by == WATCHDOG else delay)
            elif isinstance(change, ElectorateChange) and Feature.VOTE_CHANGES in self._setup:
                self._found.add(Feature.VOTE_CHANGES)
