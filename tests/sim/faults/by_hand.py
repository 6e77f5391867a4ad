"""An administrator puts a service into maintenance, moves it by hand, and ends the maintenance."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from hashelld.cib.edit import Put
from hashelld.core.dc.summary import last_summary
from hashelld.model.resource import AttributeSet, NvPair, Primitive
from tests.sim.machines.agents import Running


if TYPE_CHECKING:
    from tests.sim.machines.host import Host
    from tests.sim.world import SimWorld

_SERVICES: Final = ("alpha", "beta", "gamma")
_SWITCHES: Final = (NvPair("maintenance", "true"), NvPair("is-managed", "false"))
_LOOK_MS: Final = 400
_LOOKS: Final = 15


class HandMove:
    """One such move. If the commit that ends the maintenance is lost, it is repeated."""

    def __init__(self, world: SimWorld) -> None:
        self._world, random = world, world.timeline.random
        self._name, self._meta = random.choice(_SERVICES), (AttributeSet((random.choice(_SWITCHES),)),)
        self._commit(self._meta)
        self._move(_LOOKS)

    def _commit(self, meta: tuple[AttributeSet, ...]) -> None:
        found, node = self._world.promises.cib.find(self._name), self._world.some_running()
        if isinstance(found, Primitive) and node:
            self._world.commit(node, Put(replace(found, meta=meta)))

    def _move(self, looks: int) -> None:
        world, timeline = self._world, self._world.timeline
        hosts = [host for host in world.hosts.values() if host.is_powered and host.name != world.arbiter]
        sources = [host for host in hosts if host.agents.is_active(self._name)]
        if len(sources) == 1 < len(hosts) and all(map(self._is_ready, hosts)) and not world.network.calm:
            target = timeline.random.choice([host for host in hosts if host not in sources])
            timeline.record(target.name, f"{self._name} is moved here by hand from {sources[0].name}")
            sources[0].agents.let_die(self._name)
            target.agents.running[self._name] = Running.YES
            target.agents.died.add(self._name)  # No status can know of it before an agent has looked.
        elif looks:
            timeline.after(_LOOK_MS, lambda: self._move(looks - 1))
            return
        timeline.after(timeline.between(1, 3_000), self._end)

    def _is_ready(self, host: Host) -> bool:
        """Does the node show an idle cluster, with the service in maintenance?"""
        if host.daemon is None or not host.is_running or host.daemon.node.state.is_leaving:
            return False
        role, tail = host.daemon.node.role, host.daemon.node.state.log.tail
        found, summary = None if tail is None else tail.cib.find(self._name), last_summary(role.summary)
        is_idle = role.told_by is not None and summary.phase == "idle" and summary.version == host.disk.content.version
        is_online = any(one.node == host.name and one.online for one in role.picture)
        return is_idle and is_online and isinstance(found, Primitive) and found.meta == self._meta

    def _end(self) -> None:
        found = self._world.promises.cib.find(self._name)
        if isinstance(found, Primitive) and found.meta == self._meta:
            self._commit(())
            self._world.timeline.after(2_000, self._end)
