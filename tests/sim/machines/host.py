"""One simulated machine: power, disk, agents, and the daemon with its event loop and heartbeat thread."""

from __future__ import annotations

from typing import TYPE_CHECKING

from hashelld.core.events import (
    ClockSet,
)
from hashelld.core.lrm.member import Goodbye
from hashelld.core.settings import Settings
from hashelld.model.ids import Millis, NodeId
from hashelld.wire.attributes import KeptAttributes
from hashelld.wire.peer import Lease
from tests.sim.machines.agents import Agents
from tests.sim.machines.daemon import WALL_MS, Daemon
from tests.sim.machines.disk import Disk, Trouble
from tests.sim.machines.watchdog import SimWatchdog


if TYPE_CHECKING:
    from tests.sim.world import SimWorld


class Host:
    """One machine. Its clock started at its own boot, so times of two machines cannot be compared."""

    def __init__(self, name: NodeId, world: SimWorld, settings: Settings) -> None:
        self.name = name
        self.settings = settings
        self._world = world
        self._timeline = world.timeline
        self.disk = Disk(world.timeline, world.faults, lambda write: world.stored(self, write))
        self.agents = Agents(name, world.timeline, world.faults, world, lambda other: world.hosts[other].agents)
        self.equipment = self.agents.equipment
        self.watchdog = SimWatchdog(self, world)
        self.daemon: Daemon | None = None
        self.kept: KeptAttributes | None = None
        """The transient attributes that a daemon has noted since the boot."""
        self.leases: tuple[Lease, ...] = ()
        """The same for the leases of tickets."""
        self.boots = 0
        self.was_killed = False
        """Its last daemon did not end by itself."""
        self.is_powered = False
        self.is_paused = False
        self.is_stuck = False
        self.slow_ms: Millis = 0
        """The machine is busy: events wait up to so long for a turn of the daemon's loop."""
        self.cpu_percent = 0
        """The part of a processor that the daemon gets; 0 if work takes no time."""
        self.resumed_ms: Millis = -1
        self.base_ms: Millis = 0
        self.clock_rate_ppm = 1_000_000
        """The speed of its clock, set while the machine is off; a million is exact."""
        self.wall_jump_ms = 0
        self.is_wanted = True
        """Is it to be booted, and its daemon restarted?"""
        self.asked_to_leave = False

    @property
    def local_now(self) -> Millis:
        """CLOCK_BOOTTIME of this machine."""
        return self.local(self._timeline.now)

    @property
    def wall_offset_ms(self) -> int:
        """Wall clock minus boot time."""
        return WALL_MS + self._timeline.now - self.local_now + self.wall_jump_ms

    @property
    def is_running(self) -> bool:
        """Does its daemon run, neither paused nor stuck?"""
        return self.daemon is not None and not self.is_paused and not self.is_stuck

    def virtual(self, local: Millis) -> Millis:
        """The first simulated time at which the machine's clock shows this."""
        return -((self.base_ms - local) * 1_000_000 // self.clock_rate_ppm)

    def local(self, moment: Millis) -> Millis:
        """What the machine's clock shows at a simulated time."""
        return self.base_ms + moment * self.clock_rate_ppm // 1_000_000

    # -- power and processes

    def boot(self) -> None:
        """Power the machine on, and start its daemon."""
        if self.is_powered or not self.is_wanted:
            return
        self.is_powered = True
        self.boots += 1
        self.is_paused = self.is_stuck = False
        self.base_ms += self._timeline.between(0, 50_000) - self.local_now
        self._timeline.record(self.name, "boot")
        self.start_daemon()

    def start_daemon(self) -> None:
        """Start the daemon, like a supervisor."""
        if not self.is_powered or self.daemon is not None or not self.is_wanted:
            return
        if self.disk.trouble is Trouble.UNWRITABLE:
            self._timeline.record(self.name, "daemon-start fails", self.disk.trouble)
            self._timeline.after(self._world.supervisor_ms(), self.start_daemon)
            return
        if self.disk.is_damaged:
            self._timeline.record(self.name, "store set aside")
            self.disk.wipe(set_aside=True)
            self._world.checkers.forget(self.name)
        self.agents.end_orphans()
        self.asked_to_leave = False
        self.disk.is_dead = False
        self.daemon = Daemon(self, self._world, self.settings)
        self._timeline.record(self.name, "daemon-start", self.daemon.incarnation)
        self._world.promises.on_daemon_start(self, self.daemon.incarnation)
        for listener in self._world.on_daemon_start:
            listener(self)
        self.was_killed = False
        self._world.links_changed()
        self._world.network.reconnected(self.name)
        self.daemon.start()

    def crash_daemon(self, restart_after_ms: Millis | None = None) -> None:
        """kill -9; agents and resources keep running."""
        if self.daemon is None:
            return
        self._timeline.record(self.name, "daemon-killed")
        # A daemon that had left the cluster, and only waited for its disk, has ended as it would have anyway.
        self.was_killed = self.daemon.node.machines.member.goodbye is not Goodbye.GRANTED
        self._end_daemon()
        self.disk.process_ended()
        if restart_after_ms is not None:
            self._timeline.after(restart_after_ms, self.start_daemon)

    def daemon_exited(self, code: int) -> None:
        """The daemon ended; the supervisor restarts it unless it left the cluster."""
        self._end_daemon()
        self.disk.process_ended()
        if code != 0:
            self._timeline.after(self._world.supervisor_ms(), self.start_daemon)

    def power_cut(self) -> None:
        """Cut the power: only the disk's content survives."""
        if not self.is_powered:
            return
        self._timeline.record(self.name, "power-cut")
        self._world.promises.on_power_cut(self)
        for listener in self._world.on_power_cut:
            listener(self)
        self.is_powered = False
        self.watchdog.power_off()
        self.agents.power_off()
        self.kept, self.leases = None, ()
        self._end_daemon()
        self.disk.power_cut()
        self.is_paused = self.is_stuck = False

    def reset(self) -> None:
        """The watchdog fires: the machine reboots."""
        self._timeline.record(self.name, "watchdog")
        self.power_cut()
        self._world.boot_later(self)

    def _end_daemon(self) -> None:
        if self.daemon is not None:
            self.daemon.is_gone = True
            self.daemon = None
        if self._world.qdisk is not None:
            self._world.qdisk.process_ended(self.name)
        self.agents.forget_daemon()
        self._world.daemon_ended(self)

    def pause(self) -> None:
        """SIGSTOP: the event loop and the heartbeat thread stand still, but not the kernel."""
        self._timeline.record(self.name, "paused")
        self.is_paused = True
        self._world.links_changed()

    def stick(self) -> None:
        """Only the event loop hangs."""
        self._timeline.record(self.name, "stuck")
        self.is_stuck = True
        self._world.links_changed()

    def resume(self) -> None:
        """SIGCONT, or the event loop runs again."""
        if not (self.is_paused or self.is_stuck):
            return
        self._timeline.record(self.name, "resumed")
        self.is_paused = self.is_stuck = False
        self.resumed_ms = self._timeline.now
        self._world.links_changed()
        if self.daemon is not None:
            self.daemon.resume()

    def jump_wall(self, by_ms: int) -> None:
        """Set the wall clock."""
        self.wall_jump_ms += by_ms
        if self.daemon is not None:
            self.daemon.take(ClockSet(self.wall_offset_ms))
