"""Runs in which plans are replaced all the time, with order constraints, and slow and failing agents.

All disturbances make the DC plan again while actions are under way: commits that change nothing, parameters, monitors
that end, cleanups, moves, nodes in standby, daemons that restart, a DC that ends. `sequence` and `notified` check
the agents, and `witness` the status. When the cluster has come to rest, the events of `harmless` follow.
"""

from __future__ import annotations

from typing import Final

from hashelld.cib.document import Cib
from hashelld.cib.edit import Edit, Put
from hashelld.core.events import Terminate
from hashelld.model.ids import Millis, ResourceId
from hashelld.wire.client import Cleanup
from tests.sim.attributes.watch import AttributeWatch
from tests.sim.checks.convergence import calm, converge
from tests.sim.checks.simulated import SequenceWatch
from tests.sim.checks.violation import Violation
from tests.sim.checks.witness import Witness
from tests.sim.configuration import device, mark, properties, with_attribute
from tests.sim.faults.settings import Faults
from tests.sim.harmless import Harmless
from tests.sim.machines.clients import Commission
from tests.sim.stack import Stack
from tests.sim.world import SimWorld


SETTLE_MS: Final[Millis] = 30_000
COMMIT_MS: Final[Millis] = 2_000
CONVERGE_MS: Final[Millis] = 90_000
WITNESS_MS: Final[Millis] = 330
"""Every status is checked so often. It costs as much as a plan."""
SLOWNESS_MS: Final = (0, 0, 0, 500, 2_000, 4_000)
SLOWED: Final = ("start", "stop", "promote", "demote", "monitor", "migrate_to", "migrate_from", "notify")
PROMPTNESS: Final = 0.7
"""The share of actions whose beginning or end is followed by a disturbance."""
FAULTS: Final = Faults(agent_fails=0.01, stop_fails=0.002)


class Interferer:
    """Disturbs again and again, so that no plan gets old."""

    def __init__(self, world: SimWorld, stack: Stack) -> None:
        self._world = world
        self._stack = stack
        self._random = world.timeline.random
        self._count = 0
        self._is_on = True
        self._absent_ms: Millis = 0
        """Until then one machine may be away: only one at a time."""
        self._deeds = (
            (10, self._commit_nothing),
            (8, self._change),
            (4, self._clean_up),
            (3, self._stand_by),
            (4, self._slow_down),
            (2, self._kill_resource),
            (2, self._restart_daemon),
            (1, self._leave),
        )
        self._has_deed = False
        """A disturbance is planned."""
        if world.sequence is not None:
            world.sequence.on_action = self._on_action
        self._plan()

    def stop(self) -> None:
        """No more disturbances."""
        self._is_on = False

    def _plan(self) -> None:
        """Disturb from time to time, whatever happens."""
        if self._is_on:
            self._act()
            self._world.timeline.after(self._world.timeline.between(10, self._random.choice((600, 3_000))), self._plan)

    def _on_action(self) -> None:
        """Disturb after most single actions, while the next ones have just been ordered or are under way."""
        if not self._has_deed and self._random.random() < PROMPTNESS:
            self._has_deed = True
            self._world.timeline.after(self._world.timeline.between(1, self._random.choice((5, 50, 400))), self._act)

    def _act(self) -> None:
        self._has_deed = False
        if self._is_on:
            self._random.choices(self._deeds, [weight for weight, _ in self._deeds])[0][1]()

    def commit(self, *edits: Edit) -> None:
        """Commit on the newest document."""
        self._count += 1
        Commission(self._world, f"change{self._count}", edits, base=self._world.promises.version)

    def _commit_nothing(self) -> None:
        self.commit(mark(f"mark{self._count}"))

    def _change(self) -> None:
        self.commit(*self._stack.change(self._world.promises.cib))

    def _clean_up(self) -> None:
        node = self._world.some_running()
        if node is not None:
            chosen = self._random.choice((None, ResourceId(self._random.choice(self._stack.parts))))
            self._world.ask(node, Cleanup(resource=chosen))

    def _stand_by(self) -> None:
        world = self._world
        cib = world.promises.cib
        places = [name for name in world.names if name != world.arbiter]
        name, value = self._random.choice(places), self._random.choice(("on", None))
        others = (with_attribute(cib, other, "standby", None) for other in places if other != name)
        self.commit(with_attribute(cib, name, "standby", value), *others)

    def _slow_down(self) -> None:
        part = self._random.choice(self._stack.parts)
        operation = self._random.choice(SLOWED)
        host = self._world.hosts[self._random.choice(self._world.names)]
        host.agents.slow_ms[part, operation] = self._random.choice(SLOWNESS_MS)

    def _kill_resource(self) -> None:
        host = self._world.hosts[self._random.choice(self._world.names)]
        active = [part for part in self._stack.parts if host.agents.is_active(part)]
        if active:
            part = self._random.choice(active)
            self._world.timeline.record(host.name, f"resource dies {part}")
            host.agents.let_die(part)

    def _is_complete(self, for_ms: Millis) -> bool:
        """Are all nodes there, so that one may be away for this long?"""
        now, hosts = self._world.timeline.now, self._world.hosts.values()
        if now < self._absent_ms or any(host.daemon is None for host in hosts) or len(self._world.dcs()) != 1:
            return False
        self._absent_ms = now + for_ms
        return True

    def _restart_daemon(self) -> None:
        if self._is_complete(8_000):
            host = self._world.hosts[self._random.choice(self._world.names)]
            host.crash_daemon(restart_after_ms=self._world.timeline.between(100, 400))

    def _leave(self) -> None:
        if self._is_complete(20_000):
            host = self._world.hosts[self._random.choice(self._world.names)]
            self._world.daemon(host.name).take(Terminate())
            self._world.timeline.after(self._world.timeline.between(5_000, 15_000), host.start_daemon)


def stacked(world: SimWorld) -> Stack:
    """Boot, and commit resources with order constraints."""
    stack = Stack(world.timeline.random, world.names, may_notify=True)
    world.timeline.record("configuration", "first", stack.text())
    SequenceWatch(world, stack.units, stack.ties)
    Witness(world, WITNESS_MS)
    world.boot()
    fenced = (properties(stonith_enabled="true"), Put(device(world.names)))
    first = Commission(world, "configuration", (*fenced, *stack.restore(Cib())))
    end = world.timeline.now + SETTLE_MS
    while first.outcome is None and world.timeline.now < end:
        world.run(100)
    return stack


def play(world: SimWorld, disturbed_ms: Millis) -> None:
    """One run."""
    stack = stacked(world)
    interferer = Interferer(world, stack)
    attributes = AttributeWatch(world, world.timeline.between(0, 1 << 30))
    world.run(disturbed_ms)
    interferer.stop()
    attributes.stop()
    calm(world)
    end = world.timeline.now + SETTLE_MS
    while (edits := stack.restore(world.promises.cib)) and world.timeline.now < end:
        interferer.commit(*edits)
        world.run(COMMIT_MS)
    if edits:
        raise Violation(7, f"these edits are not committed {SETTLE_MS} ms after healing: {edits}")
    converge(world, CONVERGE_MS, tidy=True)
    assert world.sequence is not None
    world.sequence.notified.at_rest()
    harmless = Harmless(world, stack.parts)
    places = [name for name in world.names if name != world.arbiter]
    harmless.rest(world.timeline.random.choice(places) if places[1:] and world.timeline.chance(0.5) else None)
    harmless.play()
