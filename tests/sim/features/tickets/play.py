"""Random runs of a site whose boothd renews, hangs and revokes, while machines, daemons and clocks fail."""

from __future__ import annotations

from functools import partial
from random import Random
from typing import Final

from hashelld.cib.edit import Edit
from hashelld.wire.client import Committed, Done, SetTicket
from tests.sim.checks.convergence import calm, converge
from tests.sim.configuration import properties
from tests.sim.faults.nemesis import Nemesis
from tests.sim.features.play import Play
from tests.sim.features.tickets.steps import GUARDED, TICKET, need, wall_s, written
from tests.sim.features.tickets.watch import TicketWatch
from tests.sim.machines.clients import Commission, Workload
from tests.sim.machines.timeline import between
from tests.sim.modes import Mode
from tests.sim.runs import CONVERGE_MS, SETTLE_MS, configure, faults_of
from tests.sim.world import SimWorld


SIZES: Final = (2, 3, 3, 4)
EXPIRE_S: Final = 8
DISTURBED_MS: Final = 40_000
QUIET_MS: Final = 30_000
"""After the nemesis, only the site as a whole has trouble: so the checks of an undisturbed site apply."""
BY_HAND: Final = SetTicket(ticket=TICKET, is_granted=True)


class Site:
    """What booth and administrators write, and what happens to all machines at once."""

    def __init__(self, world: SimWorld, watch: TicketWatch, random: Random) -> None:
        self._world, self._watch = world, watch
        self._random = random
        self._is_owner: bool | None = True
        """None: boothd hangs, or does not run."""
        self.is_on = True
        self._renew()
        world.timeline.after(between(self._random, 4_000, 12_000), self._change)

    def stop(self) -> None:
        """Write nothing more."""
        self.is_on = False

    def finish(self) -> None:
        """Stop. A site that has the ticket keeps it, by a grant that does not expire."""
        self.stop()
        if self._is_owner and (node := self._world.some_running()) is not None:
            self._watch.write(node, BY_HAND)

    def _renew(self) -> None:
        if not self.is_on:
            return
        world, node = self._world, self._world.some_running()
        if node is not None and self._is_owner is not None:
            self._watch.write(node, written(wall_s(world, node) + EXPIRE_S, is_granted=self._is_owner))
        world.timeline.after(500 * EXPIRE_S, self._renew)

    def _change(self) -> None:
        if not self.is_on:
            return
        deeds = (self._win, self._win, self._lose, self._hang, self._by_hand, self._power_cut, self._restart)
        deed = self._random.choice(deeds)
        self._world.timeline.record("site", deed.__name__)
        deed()
        self._world.timeline.after(between(self._random, 3_000, 18_000), self._change)

    def _win(self) -> None:
        self._is_owner = True

    def _lose(self) -> None:
        self._is_owner = False

    def _hang(self) -> None:
        """Often all clocks are set back, too."""
        self._is_owner = None
        if self._random.random() < 0.5:
            for host in self._world.hosts.values():
                host.jump_wall(-600_000)

    def _by_hand(self) -> None:
        self._is_owner = None
        revoke, clean_up = SetTicket(ticket=TICKET, is_granted=False), SetTicket(ticket=TICKET, is_cleanup=True)
        if (node := self._world.some_running()) is not None:
            self._watch.write(node, self._random.choice((BY_HAND, BY_HAND, revoke, clean_up)))

    def _power_cut(self) -> None:
        """The arbiter is somewhere else."""
        self._is_owner, world = None, self._world
        for host in (host for host in world.hosts.values() if host.name != world.arbiter):
            host.power_cut()
            world.timeline.after(between(self._random, 1_500, 4_000), host.boot)

    def _restart(self) -> None:
        for host in self._world.hosts.values():
            host.crash_daemon(self._world.supervisor_ms())


def make_world(seed: int, nodes: int, *, verbose: bool) -> SimWorld:
    """A fenced cluster, in each quorum mode."""
    modes = tuple(Mode)
    mode = modes[seed // len(SIZES) % len(modes)] if seed % 3 else Mode.PLAIN
    return SimWorld(nodes, seed, faults_of(seed), mode=mode, verbose=verbose)


def act(world: SimWorld) -> None:
    """Boot, configure, disturb, heal; at the end everything runs with a grant by hand."""
    world.boot()
    configure(world)
    _configure_tickets(world)
    watch = TicketWatch(world, (GUARDED, "disk", "service"))
    site, workload, nemesis = Site(world, watch, world.timeline.random), Workload(world, every_ms=1_500), Nemesis(world)
    world.run(DISTURBED_MS)
    nemesis.stop()
    workload.stop()
    calm(world)
    world.run(QUIET_MS)
    site.stop()
    world.run(5_000)
    calm(world)
    world.until(partial(_is_granted, world, watch), CONVERGE_MS, "a grant by hand")
    converge(world, CONVERGE_MS, tidy=True)


def _configure_tickets(world: SimWorld) -> None:
    """The loss-policy is set when the resources have stopped: `fence` would hit the nodes that run them."""
    choose = world.timeline.random.choice
    policy, quorum = choose(("stop", "stop", "fence")), choose(("stop", "stop", "freeze", "demote"))
    _commit(world, need(), need("stack"), properties(stonith_enabled="true", no_quorum_policy=quorum))
    world.run(3_000)
    if policy == "fence":
        world.checkers.excused.update(world.names)
        world.promises.fenced_with_ticket.add(GUARDED)
    _commit(world, need(policy=policy))


def _commit(world: SimWorld, *edits: Edit) -> None:
    commits = world.checkers.commits
    commission = Commission(world, f"tickets{len(commits)}", edits, base=max(commits.values()))
    world.until(lambda: isinstance(commission.outcome, Committed), SETTLE_MS, "the constraints")


def _is_granted(world: SimWorld, watch: TicketWatch) -> bool:
    node = world.some_running()
    asked = None if node is None else watch.write(node, BY_HAND)
    world.run(1_000)
    calm(world)
    return asked is not None and isinstance(asked.answer, Done)


PLAY: Final = Play(sizes=SIZES, world=make_world, act=act)
