"""Events that are no reason to interrupt anything in a cluster at rest; `sequence` checks that nothing moves (A6).

They are commits that change no resource, cleanups, daemons that restart at once, and a node in standby that leaves and
joins. Probes are slow, so that plans are made while it is not known yet what runs where. All resources need a
transient attribute that no agent sets again.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Final

from hashelld.core.events import Terminate
from hashelld.model.ids import Millis, NodeId, ResourceId
from hashelld.wire.client import Cleanup
from tests.sim.attributes.watch import needing_uplink
from tests.sim.checks.convergence import calm, converge
from tests.sim.configuration import mark, with_attribute
from tests.sim.machines.clients import Commission


if TYPE_CHECKING:
    from tests.sim.world import SimWorld

EVENTS: Final = 12
PAUSES_MS: Final = (5, 100, 1_000)
PROBES_MS: Final = (20, 20, 300, 2_000)
NOTICED_MS: Final[Millis] = 500
"""By then the DC has begun what a cleanup or a commit leads to."""
LIMIT_MS: Final[Millis] = 90_000


class Harmless:
    """The events in a cluster that has converged, and whose agents `SequenceWatch` watches."""

    def __init__(self, world: SimWorld, parts: Sequence[str]) -> None:
        self._world = world
        self._parts = parts
        self._random = world.timeline.random
        self._idle: NodeId | None = None
        """The node in standby."""
        self._commits = 0

    def rest(self, idle: NodeId | None) -> None:
        """From now on nothing may move. Before, all failures are found and forgotten: they would be a reason."""
        world, self._idle = self._world, idle
        for part in self._parts:
            world.answer(world.dc(), Cleanup(resource=ResourceId(part)))
        world.committed(world.dc(), needing_uplink(world))
        cib = world.promises.cib
        standby = {node.id: "on" if node.id == idle else None for node in cib.nodes}
        world.committed(world.dc(), *(with_attribute(cib, name, "standby", value) for name, value in standby.items()))
        world.run(NOTICED_MS)
        converge(world, LIMIT_MS)
        assert world.sequence is not None
        world.sequence.rules.is_at_rest = True

    def play(self, *events: Callable[[], None]) -> None:
        """Let these events happen at random, or all that can; then the cluster has to converge."""
        world, random = self._world, self._random
        joins = () if self._idle is None else (self.leave_and_join,)
        events = events or (
            self.commit_nothing,
            self.clean_up,
            self.refresh,
            self.restart_one,
            self.restart_all,
            *joins,
        )
        for _ in range(EVENTS):
            for host in world.hosts.values():
                host.agents.slow_ms[random.choice(self._parts), "monitor"] = random.choice(PROBES_MS)
            random.choice(events)()
            world.run(world.timeline.between(1, random.choice(PAUSES_MS)))
        calm(world)
        converge(world, LIMIT_MS)

    def commit_nothing(self) -> None:
        """A commit that only leads to a new plan."""
        self._commits += 1
        name = f"harmless{self._commits}"
        Commission(self._world, name, (mark(name),), base=self._world.promises.version)

    def clean_up(self) -> None:
        """A healthy resource is cleaned up on one node, or on all."""
        if (node := self._world.some_running()) is not None:
            only = self._random.choice((None, *self._world.names))
            self._world.ask(node, Cleanup(resource=ResourceId(self._random.choice(self._parts)), node=only))

    def refresh(self) -> None:
        """All resources are probed again on one node, or on all."""
        if (node := self._world.some_running()) is not None:
            self._world.ask(node, Cleanup(node=self._random.choice((None, *self._world.names)), is_refresh=True))

    def restart_one(self) -> None:
        """A daemon is killed, and its supervisor restarts it."""
        self._restart([self._random.choice(self._world.names)])

    def restart_all(self) -> None:
        """The same with all daemons at once."""
        self._restart(self._world.names)

    def leave_and_join(self) -> None:
        """The node in standby leaves, and comes back."""
        assert self._idle is not None
        world, host = self._world, self._world.hosts[self._idle]
        world.until(self._have_all_joined, LIMIT_MS, "all nodes have joined")
        world.daemon(host.name).take(Terminate())
        world.until(lambda: host.daemon is None, LIMIT_MS, f"{host.name} leaves")
        host.start_daemon()

    def _restart(self, names: Sequence[NodeId]) -> None:
        world = self._world
        world.until(self._have_all_joined, LIMIT_MS, "all nodes have joined")
        for name in names:
            world.hosts[name].crash_daemon(restart_after_ms=world.timeline.between(100, 400))

    def _have_all_joined(self) -> bool:
        world = self._world
        if len(world.running()) < len(world.names) or len(world.dcs()) != 1:
            return False
        dc = world.daemon(world.dc()).node.role.dc
        return dc is not None and all(dc.nodes.is_joined(name) for name in world.peers_of(NodeId(world.dc())))
