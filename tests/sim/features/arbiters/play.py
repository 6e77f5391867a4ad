"""Random runs in which an administrator adds, removes and replaces arbiters and quorum disks, whatever happens."""

from __future__ import annotations

from collections.abc import Iterator
from random import Random
from typing import Final

from hashelld.cib.edit import Delete
from hashelld.core.dc.nodes.quorum_changes import READY_MS
from hashelld.model.ids import Millis
from hashelld.wire.client import ChangeQuorum
from tests.sim.checks.convergence import calm, converge
from tests.sim.faults.nemesis import Nemesis
from tests.sim.faults.reforms import Reformer
from tests.sim.features.arbiters.world import PATH, ChangingWorld
from tests.sim.features.play import Play
from tests.sim.machines.clients import Workload
from tests.sim.machines.qdisk import Path
from tests.sim.modes import Mode
from tests.sim.runs import CONVERGE_MS, configure, faults_of
from tests.sim.world import SimWorld


DISTURBED_MS: Final = 60_000
MODES: Final = (Mode.PLAIN, Mode.TIE_BREAKER, Mode.PLAIN, Mode.SHRINKING, Mode.WEIGHTED, Mode.SHRINKING_TIE_BREAKER)
QUIET_MS: Final = 2_000
"""After this time no request is on its way any more."""


class Administrator:
    """Follows the manual, but asks too early and too often. Each step says how long it is until the next one."""

    def __init__(self, world: ChangingWorld) -> None:
        self._world = world
        self._random = Random(world.timeline.random.getrandbits(32))
        self._steps = self._work()
        self._taken_out: bytes = bytes(world.shared.data)
        self.is_on = True
        self.has_arbiter = False
        """The files name the arbiter."""
        self._act()

    def finish(self) -> None:
        """Ask for nothing more, and restart the daemons whose files have changed."""
        world, self.is_on = self._world, False
        world.switch_extra(is_on=self.has_arbiter)
        for host in map(world.host, world.nodes):
            if host.daemon is not None and host.daemon.node.state.settings != host.settings:
                host.crash_daemon(200)

    def _act(self) -> None:
        if self.is_on:
            self._world.timeline.after(next(self._steps), self._act)

    def _work(self) -> Iterator[Millis]:
        world, chance = self._world, self._random.random
        while True:
            self.has_arbiter = chance() < 0.5
            wish = ChangeQuorum(arbiter=world.extra) if self.has_arbiter else ChangeQuorum(disk=PATH)
            yield from self._prepare(wish)
            while not self._has_one():
                if world.known_cib.node(world.extra) is not None and (node := world.some_running()):
                    world.commit(node, Delete(f"node:{world.extra}"))  # The workload has configured it.
                yield self._ask(wish)
            yield self._random.randint(1, 9_000)
            is_broken = chance() < 0.4
            if is_broken:
                self._set_health(is_well=False)
            yield from self._remove()
            self._taken_out = bytes(world.shared.data)
            if is_broken:
                self._set_health(is_well=True)

    def _prepare(self, wish: ChangeQuorum) -> Iterator[Millis]:
        """A new or an old arbiter or disk; and files that name it."""
        world, chance = self._world, self._random.random
        is_new = chance() < 0.5
        if self.has_arbiter and is_new:
            world.renew_extra()
        elif is_new:
            world.shared.replace(f"disk-{world.timeline.now}")
        elif not self.has_arbiter:
            world.shared.data = bytearray(self._taken_out)
        before = [world.host(name).settings for name in world.nodes]
        (world.name_arbiter if self.has_arbiter else world.name_disk)()
        for name, settings in zip(world.nodes, before, strict=True):
            if world.host(name).settings != settings:
                world.host(name).crash_daemon(200)
                yield self._ask(wish) if chance() < 0.5 else 1_500
        if self.has_arbiter:
            world.switch_extra(is_on=True)

    def _remove(self) -> Iterator[Millis]:
        world, tries = self._world, 0
        while self._has_one():
            tries += 1
            if tries == 5:
                self._set_health(is_well=True)  # The nodes may need it to get a quorum back.
            may_pair = len(world.founding.votes) == 2 and world.may_pair and self._random.random() < 0.6
            arbiter, disk = ("", None) if self.has_arbiter else (None, "")
            yield self._ask(ChangeQuorum(arbiter=arbiter, disk=disk, two_node=may_pair or None))
            if not self._has_one():
                yield QUIET_MS

    def _set_health(self, *, is_well: bool) -> None:
        if self.has_arbiter:
            self._world.switch_extra(is_on=is_well)
        else:
            self._world.shared.set_path(Path.WELL if is_well else self._random.choice((Path.HANGS, Path.FAILS)))

    def _has_one(self) -> bool:
        electorate = self._world.electorate
        return electorate.arbiter is not None or electorate.network_arbiter is not None

    def _ask(self, wish: ChangeQuorum) -> Millis:
        running = [name for name in self._world.running() if name != self._world.extra]
        if running:
            self._world.ask(self._random.choice(running), wish)
        return self._random.randint(200, 2_000)


def make_world(seed: int, nodes: int, *, verbose: bool) -> SimWorld:
    """With fencing in every other round of the sizes and modes. A pair without it is not `two_node`: that is UNSAFE."""
    turn = seed // len(PLAY.sizes)
    mode, stonith = MODES[turn % len(MODES)], turn // len(MODES) % 2 == 0
    if nodes == 2 and mode is Mode.PLAIN and not stonith:
        mode = Mode.WAIT_FOR_ALL
    return ChangingWorld(nodes, seed, faults_of(seed), mode=mode, stonith=stonith, verbose=verbose)


def act(world: SimWorld) -> None:
    """In a third of the runs, votes, modes and members change as well."""
    assert isinstance(world, ChangingWorld)
    world.boot()
    configure(world)
    others = [Workload(world, every_ms=500).stop, Nemesis(world).stop]
    if world.timeline.chance(1 / 3):
        others.append(Reformer(world).stop)
    administrator = Administrator(world)
    world.run(DISTURBED_MS)
    for stop in others:
        stop()
    administrator.finish()
    calm(world)
    world.run(2 * READY_MS)
    world.switch_extra(is_on=world.electorate.network_arbiter is not None)  # Without a vote, it joins no DC.
    converge(world, CONVERGE_MS, tidy=True)


PLAY: Final = Play(sizes=(2, 3, 2, 4), world=make_world, act=act)
