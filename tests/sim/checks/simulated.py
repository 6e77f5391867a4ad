"""What runs where in a simulated cluster, and the rules of `sequence` for it."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING

from hashelld.cib.document import Cib
from hashelld.model.constraint import Location
from hashelld.model.ids import NodeId
from hashelld.model.resource import value_of
from hashelld.model.rule import AttributeTest
from tests.sim.checks.notified import Notified
from tests.sim.checks.sequence import MOVING, Sequence
from tests.sim.sets import colocations_of


if TYPE_CHECKING:
    from tests.sim.machines.agents import Process
    from tests.sim.machines.host import Host
    from tests.sim.stack import Tie, Unit
    from tests.sim.world import SimWorld


class SimWhereabouts:
    """See `Whereabouts`."""

    def __init__(self, world: SimWorld) -> None:
        self._world = world

    def nodes(self) -> tuple[NodeId, ...]:
        """See `Whereabouts`."""
        return self._world.names

    def has_power(self, node: NodeId) -> bool:
        """See `Whereabouts`."""
        return self._world.hosts[node].is_powered

    def is_active(self, node: NodeId, part: str) -> bool:
        """See `Whereabouts`."""
        return self._world.hosts[node].agents.is_active(part)

    def is_promoted(self, node: NodeId, part: str) -> bool:
        """See `Whereabouts`."""
        return self._world.hosts[node].agents.is_promoted(part)

    def in_flight(self, node: NodeId, part: str) -> list[str]:
        """See `Whereabouts`."""
        processes = self._world.hosts[node].agents.processes
        return [process.operation for process in processes if process.instance == part and not process.is_over]

    def acts_alone(self, node: NodeId) -> bool:
        """See `Whereabouts`."""
        daemon = self._world.hosts[node].daemon
        return daemon is not None and daemon.node.no_quorum.is_applied

    def moves_role(self, node: NodeId, tie: Tie) -> bool:
        """As in Pacemaker, what needs the promoted instance but need not run with it then goes on.

        The other instance may have to start first.
        """
        world, host, first = self._world, self._world.hosts[node], tie.first
        logs = [h.daemon.node.state.log for h in world.hosts.values() if h.daemon is not None]
        cib = max(logs, key=lambda log: log.acknowledged).cib if logs else Cib()
        if tie.is_near or host.daemon is None or host.daemon.node.state.is_leaving:
            return False
        is_standby = _is_standby(cib, node)
        names = {name for unit in (first, tie.then) for name in (unit.name, *unit.parts)}
        if is_standby or any(value_of(found.meta, "target-role") for found in cib.resources if found.id in names):
            return False
        others = [other for name, other in world.hosts.items() if name != node and _may_prefer(cib, first, name)]
        able = (other for other in others if other.agents.is_active(first.parts[0]) or _is_able(cib, other))
        return any(other.is_powered for other in able)


class SequenceWatch:
    """Tells the rules what the simulated agents do."""

    def __init__(self, world: SimWorld, units: Iterable[Unit], ties: Iterable[Tie]) -> None:
        units = tuple(units)
        self.rules = Sequence(SimWhereabouts(world), units, ties)
        self.notified = Notified(world, units)
        self._parts = {part for unit in units for part in unit.parts}
        self.on_ended: Callable[[], None] | None = None
        """Called when any agent has ended."""
        self.on_action: Callable[[], None] | None = None
        """Called when an agent that changes something begins or ends."""
        world.sequence = self
        world.cloned.update(part for unit in units if unit.is_clone for part in unit.parts)
        world.promoted_max.update(
            (part, unit.promoted_max) for unit in units if unit.promoted_max for part in unit.parts
        )

    def runs(self, machine: NodeId, process: Process) -> None:
        """An agent begins."""
        self.rules.begins(machine, process.instance, process.operation)
        self.notified.runs(machine, process)
        if process.instance in self._parts:
            self._tell(process.operation)

    def ended(self, machine: NodeId, process: Process, rc: int | None) -> None:
        """An agent ended; `rc` is None when it was killed."""
        is_probe = process.effect.environment.get("OCF_RESKEY_CRM_meta_interval") == "0"
        self.rules.ended(machine, process.instance, process.operation, rc, is_probe=is_probe)
        self.notified.ended(machine, process, rc)
        if self.on_ended is not None:
            self.on_ended()
        self._tell(process.operation)

    def _tell(self, operation: str) -> None:
        if self.on_action is not None and operation in {*MOVING, "notify"}:
            self.on_action()


def _is_standby(cib: Cib, node: NodeId) -> bool:
    at = cib.node(node)
    return at is not None and value_of(at.attributes, "standby") is not None


def _is_able(cib: Cib, host: Host) -> bool:
    """Can it start resources?"""
    is_staying = host.daemon is not None and not host.daemon.node.state.is_leaving
    return is_staying and not _is_standby(cib, host.name)


def _may_prefer(cib: Cib, unit: Unit, node: NodeId) -> bool:
    """Does its location name the node? A resource that is colocated with it passes on its own preferences, too."""
    if any(found.with_resource == unit.name for found in colocations_of(cib)):
        return True
    place = cib.find(f"place-{unit.name}")
    rules = place.rules if isinstance(place, Location) else ()
    tests = (test for rule in rules for test in rule.conditions)
    return any(isinstance(test, AttributeTest) and test.value == node for test in tests)
