"""What goes wrong with links, machines, disks and agents: the nemesis's disturbances and some more, by feature."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial, wraps
from itertools import combinations
from typing import Final

from msgspec.structs import replace

from hashelld.model.ids import Millis, NodeId
from tests.sim.faults.calamities import Calamities
from tests.sim.faults.nemesis import Nemesis
from tests.sim.machines.host import Host
from tests.sim.machines.network import PLANES
from tests.sim.replans import SLOWED
from tests.sim.together.features import Feature
from tests.sim.together.schedule import FOR_EVER_MS, Deeds, Schedule
from tests.sim.world import SimWorld


SLOW_FOR_LONG_SHARE: Final = 0.8
"""Slowness shows only when something else happens meanwhile."""
SLOW_AGENT_MAX_MS: Final = 5_000
SLOW_SYNC_MAX_MS: Final = 3_000
"""A disk that is slower for long falls behind for `initdead`, and then counts as broken."""


class Mishaps(Nemesis):
    """A nemesis that a schedule drives."""

    def __init__(self, world: SimWorld, schedule: Schedule, occurred: set[Feature]) -> None:
        super().__init__(world)
        self._schedule, self._occurred = schedule, occurred
        self._calamities = Calamities(world)

    def deeds(self) -> dict[Feature, Deeds]:
        """The disturbances of each feature."""
        world, calamities = self._world, self._calamities
        gateway = (self._lose_gateway,) * 2 if world.pings is not None else ()
        stores = (self._stall_disk, calamities.fail_sync, calamities.fill_disk, calamities.damage_store)
        faults = {
            Feature.CUTS: Deeds((self._isolate, self._isolate, self._partition, *gateway), 0.15, 6),
            Feature.ONE_WAY_CUTS: Deeds((self._cut_one_way, self._mute, self._mute, self._mute, self._deafen), 0.15, 7),
            Feature.PARTIAL_CUTS: Deeds((self._cut_pair, self._cut_two_links, self._cut_two_links), 0.15, 4),
            Feature.PLANE_CUTS: Deeds((self._cut_plane, self._cut_plane, self._slow_way), 0.3, 2),
            Feature.POWER_CUTS: Deeds((*[self._switch_off] * 3, calamities.outage), 0.2, 3),
            Feature.CRASHES: Deeds((*[self._crash_daemon] * 3, self._crash_for_long), 0.7, 1),
            Feature.PAUSES: Deeds((self._pause, self._stick), 0.3, 2),
            Feature.SLOW_DISKS: Deeds((self._slow_disks,), 0.6),
            Feature.FAILING_DISKS: Deeds(stores, 0.4, 1),
            Feature.SLOW_NODES: Deeds((self._slow_nodes,), 0.5),
            Feature.SLOW_AGENTS: Deeds((self._slow_agents,), 0.8),
            Feature.FAILING_AGENTS: Deeds(
                (self._let_die, self._let_die, self._sicken, self._uninstall, *[self._take_files] * 3), 0.6
            ),
            Feature.CLOCKS: Deeds((self._set_clock,), 0.4),
        }
        for feature, some in faults.items():
            faults[feature] = replace(some, choices=tuple(self._noted(feature, deed) for deed in some.choices))
        if world.qdisk is not None:
            paths = Deeds(tuple(deed for _, deed in self._disk_deeds(world.qdisk)), 0.5, 1)
            faults |= {Feature.QUORUM_DISK: paths, Feature.ARBITER_CHANGES: paths}
        return faults

    def _noted(self, feature: Feature, deed: Callable[[], object]) -> Callable[[], None]:
        """A fault has occurred if it has left a line in the trace, and a daemon ran."""

        @wraps(deed)
        def noted() -> None:
            timeline = self._world.timeline
            before, is_alive = timeline.trace_hash, bool(self._world.running())
            deed()
            if is_alive and timeline.trace_hash != before:
                self._occurred.add(feature)

        return noted

    def _host(self) -> Host:
        usual, aim = super()._host(), self._schedule.aim()
        return usual if aim is None else self._world.hosts[aim]

    def _hosts(self) -> list[Host]:
        """One machine, some, or all: they may share their storage, or a hypervisor."""
        hosts = list(self._world.hosts.values())
        some = self._random.sample(hosts, self._random.randint(1, len(hosts)))
        return self._random.choice(([self._host()], some, hosts, hosts))

    def _span_ms(self) -> Millis:
        return self._schedule.span_ms()

    def _undo_later(self, undo: Callable[[], None], long_share: float | None = None) -> bool:
        """Returns whether the fault stays instead."""
        span_ms = self._schedule.fault_ms(long_share)
        if span_ms == FOR_EVER_MS:
            self._world.timeline.record("sim", "this fault stays")
            self._occurred.add(Feature.LASTING_FAULTS)
        else:
            self._world.timeline.after(span_ms, undo)
        return span_ms == FOR_EVER_MS

    # -- links

    def _heal_later(self, pairs: list[tuple[NodeId, NodeId]]) -> None:
        self._undo_later(partial(self._world.network.heal, pairs))

    def _cut_ways(self, pairs: list[tuple[NodeId, NodeId]]) -> None:
        for pair in pairs:
            self._world.cut_way(*pair, planes=PLANES)
        self._heal_later(pairs)

    def _mute(self) -> None:
        """Nobody hears a machine, and it hears all."""
        name = self._host().name
        self._cut_ways([(name, peer) for peer in self._world.peers_of(name)])

    def _deafen(self) -> None:
        name = self._host().name
        self._cut_ways([(peer, name) for peer in self._world.peers_of(name)])

    def _cut_two_links(self) -> None:
        """Between any machines, or between four different ones."""
        links = list(combinations(self._world.names, 2))
        first = self._random.choice(links)
        apart = [link for link in links if set(link).isdisjoint(first)]
        chosen = (first, self._random.choice(self._random.choice((links, apart or links))))
        self._cut_ways([pair for one, other in chosen for pair in ((one, other), (other, one))])

    # -- machines

    def _switch_off(self) -> None:
        """If that stays, not even a fencing device brings the machine back."""
        host = self._host()
        host.power_cut()
        if self._undo_later(host.boot):
            host.is_wanted = False

    def _crash_for_long(self) -> None:
        """No supervisor starts the daemon again; a reboot does."""
        host = self._host()
        host.crash_daemon()
        self._undo_later(host.start_daemon)

    def _set_clock(self) -> None:
        self._world.timeline.record("sim", "a wall clock is set")
        self._jump_wall()

    def _slow_disks(self) -> None:
        """Mostly a sync takes up to a third of deadtime. With a slower one, a node may be lost."""
        world, hosts = self._world, self._hosts()
        third_ms = world.deadtime_ms // 3
        slow_ms = world.timeline.between(third_ms // 10, third_ms)
        if world.timeline.chance(0.4):
            slow_ms = world.timeline.between(third_ms, min(4 * third_ms, SLOW_SYNC_MAX_MS))
            world.checkers.excused.update(host.name for host in hosts)
        self._slow_down("disk slow", hosts, slow_ms, lambda host, ms: setattr(host.disk, "slow_ms", ms))

    def _slow_nodes(self) -> None:
        slow_ms = self._world.timeline.between(10, self._world.deadtime_ms // 6)
        self._slow_down("machine slow", self._hosts(), slow_ms, lambda host, ms: setattr(host, "slow_ms", ms))

    def _slow_down(self, what: str, hosts: list[Host], slow_ms: Millis, put: Callable[[Host, Millis], None]) -> None:
        def put_all(value_ms: Millis) -> None:
            for host in hosts:
                self._world.timeline.record(host.name, f"{what} {value_ms}")
                put(host, value_ms)

        put_all(slow_ms)
        self._undo_later(partial(put_all, 0), SLOW_FOR_LONG_SHARE)

    # -- agents

    def _slow_agents(self) -> None:
        timeline, key = self._world.timeline, ("*", self._random.choice(SLOWED))
        slow_ms, span_ms = timeline.between(300, SLOW_AGENT_MAX_MS), self._schedule.span_ms(SLOW_FOR_LONG_SHARE)
        for host in self._hosts():
            timeline.record(host.name, f"{key[1]} slow {slow_ms}")
            host.agents.slow_ms[key] = slow_ms
            timeline.after(span_ms, partial(host.agents.slow_ms.pop, key, None))

    def _let_die(self) -> None:
        host = self._host()
        if active := host.agents.active():
            instance = self._random.choice(active)
            self._world.timeline.record(host.name, f"resource dies {instance}")
            host.agents.let_die(instance)
