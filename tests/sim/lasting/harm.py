"""No useless harm: each fencing, and each stop of a running instance, has a cause on the machines.

A node may be fenced if its daemon or store is gone, or reset if it has no quorum. Otherwise a stop or demote must have
failed there, and one of these must still be true when the power is cut:

- The resource runs, or is promoted, twice.
- The administrators allow another node to run a part of its service, and the resource has run on this node, or a part
  of the service serves nobody or is on a node that they have closed.

It does not matter whether the fencing then helps, because the cluster may be in doubt. But it must not repeat.
The one allowance: a fencing that was under way when its cause ended cannot be called off.

An instance may be stopped if it has to leave its node, or if it or a part that it depends on has failed or moved.
An agent that gives no answer is no failure.
"""

from __future__ import annotations

from collections import Counter
from functools import partial
from typing import Final

from hashelld.model.history import OCF_NOT_RUNNING, OCF_OK, OCF_RUNNING_PROMOTED
from hashelld.model.ids import Millis, NodeId
from tests.sim.checks.violation import Violation
from tests.sim.lasting.cluster import LOOK_EVERY_MS, NEVER, Cluster
from tests.sim.lasting.limits import Limits
from tests.sim.lasting.services import FAILING, Kind, Part, colocated
from tests.sim.machines.agents import Process
from tests.sim.machines.host import Host


DEVICE_MS: Final[Millis] = 2_000
"""A device cuts the power at most so long after the cause has ended."""
LOSS_MS: Final[Millis] = 15_000
"""A watchdog may still reset a node so long after the cause has ended, or the quorum is back."""
CAUSE_MS: Final[Millis] = 75_000
"""A failure explains stops for so long: as long as a recovery may take."""
FENCINGS_MAX: Final = 2
"""Of one node, while nothing new happens."""
_ENDING: Final = ("stop", "demote")


class Harm:
    """Watches agents and power; raises `Violation`."""

    def __init__(self, cluster: Cluster, limits: Limits) -> None:
        self._cluster, self._limits = cluster, limits
        self._failed_ms: dict[str, Millis] = {}
        self._ran: set[tuple[NodeId, str]] = set()
        """The instances that have run since their last stop that left no process."""
        self._stuck: set[tuple[NodeId, str]] = set()
        """The instances whose stop or demote has failed since then."""
        self._fenceable_ms: dict[NodeId, Millis] = {}
        """When there was last a cause to fence a node."""
        self._unquorate_ms = NEVER
        self._fencings: Counter[tuple[NodeId, Millis]] = Counter()
        self._fencings_for_stops: Counter[tuple[NodeId, Millis]] = Counter()
        self.fenced_ms = NEVER
        """When a node was last fenced or reset."""
        cluster.world.on_begun.append(self._on_begun)
        cluster.world.on_ended.append(self._on_ended)
        cluster.world.on_power_cut.insert(0, self._on_power_cut)  # Before a reboot cures the fault.
        for node, host in cluster.world.hosts.items():
            host.agents.on_uncalled.append(partial(self._on_uncalled, node))
        self._look()

    def _look(self) -> None:
        cluster = self._cluster
        cluster.world.timeline.after(LOOK_EVERY_MS, self._look)
        if not cluster.has_quorum:
            self._unquorate_ms = cluster.now
        self._ran.update((node, name) for node, host in cluster.world.hosts.items() for name in host.agents.active())
        self._note_causes()

    # -- fencings

    def _on_power_cut(self, host: Host) -> None:
        cluster, node = self._cluster, host.name
        if node != cluster.crashing:
            self._judge_fencing(node)
        self._ran = {one for one in self._ran if one[0] != node}
        self._stuck = {one for one in self._stuck if one[0] != node}

    def _judge_fencing(self, node: NodeId) -> None:
        cluster, now = self._cluster, self._cluster.now
        self.fenced_ms = now
        self._note_causes()
        self._fencings[node, cluster.disturbed_ms] += 1
        self._limits.on_fencing(node)
        if any(at == node for at, _ in self._stuck):
            self._fencings_for_stops[node, cluster.disturbed_ms] += 1
        times, for_stops = (one[node, cluster.disturbed_ms] for one in (self._fencings, self._fencings_for_stops))
        if times > FENCINGS_MAX and not self._limits.excuse_fencings(node, times, for_stops):
            raise Violation("no-useless-harm", f"{node} is fenced again and again")
        if not cluster.is_up(node) or now - self._unquorate_ms < LOSS_MS:
            return
        if now - self._fenceable_ms.get(node, NEVER) <= (DEVICE_MS if cluster.world.watchdog is None else LOSS_MS):
            return
        if stuck := sorted(name for at, name in self._stuck if at == node):
            raise Violation("no-useless-harm", f"{node} is fenced, although nothing can come of ending {stuck} there")
        raise Violation("no-useless-harm", f"{node} is fenced, although nothing has to stop there")

    def _note_causes(self) -> None:
        self._fenceable_ms.update(
            {node: self._cluster.now for node, name in self._stuck if self._has_to_end(node, name)}
        )

    def _has_to_end(self, node: NodeId, resource: str) -> bool:
        cluster = self._cluster
        if resource == FAILING.name or self._is_doubled(cluster.parts[resource]):
            return True
        service, others = cluster.service_of(resource), set(cluster.world.names) - {node}
        may_move = cluster.is_committing or any(others - cluster.closed_to(part.name) for part in service)
        is_waiting = any(not cluster.serving(part) or self._is_misplaced(part.name) for part in service)
        return may_move and ((node, resource) in self._ran or is_waiting)

    def _is_doubled(self, part: Part) -> bool:
        machines = [host.agents for host in self._cluster.world.hosts.values()]
        if part.kind is Kind.SINGLE:
            return sum(one.is_active(part.name) for one in machines) > 1
        return sum(one.is_promoted(part.name) for one in machines) > 1

    def _is_misplaced(self, resource: str) -> bool:
        cluster = self._cluster
        closed = cluster.closed_to(resource) | {node for node in cluster.world.names if not cluster.is_up(node)}
        return any(cluster.world.hosts[node].agents.is_active(resource) for node in closed)

    # -- agents

    def _on_begun(self, node: NodeId, process: Process) -> None:
        cluster, name = self._cluster, process.instance
        if name not in cluster.parts:
            return
        is_ending = process.operation in _ENDING and cluster.world.hosts[node].agents.is_running(name)
        if is_ending and not cluster.is_up(node):
            self._failed_ms[name] = cluster.now  # It has lost its node.
        if is_ending and not self._has_cause(node, name):
            raise Violation("no-useless-harm", f"{node} {process.operation}s {name}, which runs well")

    def _on_uncalled(self, node: NodeId, process: Process) -> None:
        if process.operation in _ENDING and process.instance in (*self._cluster.parts, FAILING.name):
            self._stuck.add((node, process.instance))
            self._note_causes()

    def _on_ended(self, node: NodeId, process: Process, rc: int | None) -> None:
        cluster, name = self._cluster, process.instance
        if name not in (*cluster.parts, FAILING.name):
            return
        if self._is_failure(process, rc):
            self._failed_ms[name] = cluster.now
        if process.operation in _ENDING and rc != OCF_OK:
            self._stuck.add((node, name))
            self._note_causes()
        elif process.operation == "stop" and not cluster.world.hosts[node].agents.is_running(name):
            self._stuck.discard((node, name))
            self._ran.discard((node, name))

    # -- stops

    def _is_failure(self, process: Process, rc: int | None) -> bool:
        if rc in (OCF_OK, OCF_RUNNING_PROMOTED):
            return False
        if process.is_refused:
            return process.operation != "monitor"
        return not (process.is_probe and rc == OCF_NOT_RUNNING)

    def _has_cause(self, node: NodeId, resource: str) -> bool:
        cluster = self._cluster
        if not cluster.is_up(node) or cluster.now - self._unquorate_ms < CAUSE_MS:
            return True
        for parts in colocated(cluster.service_of(resource)):
            if any(self._is_unsettled(part.name) for part in parts):
                return True
            if cluster.parts[resource] in parts:
                break
        return False

    def _is_unsettled(self, resource: str) -> bool:
        """Has it failed or moved lately, or is it still to move?"""
        cluster, hosts = self._cluster, self._cluster.world.hosts
        if cluster.now - max(cluster.touched_ms[resource], self._failed_ms.get(resource, NEVER)) < CAUSE_MS:
            return True
        is_dead = any(
            resource in host.agents.died or cluster.is_useless(node, resource) for node, host in hosts.items()
        )
        is_stuck = any(name == resource for _, name in self._stuck)
        return is_dead or is_stuck or self._is_misplaced(resource)
