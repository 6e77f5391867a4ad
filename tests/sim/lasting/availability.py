"""At least one: with quorum and a node that can run it, a client is served again, although the fault stays.

A process alone serves nobody: it may hang, have lost its disk, or lack a part that it needs on its node. Only the
machines and the deeds of the administrators count. There are four allowances. Even then `status` must not say that a
dead service runs.

- An instance has failed where its agent gives no answer, and nothing tells it from one that works: it hangs, or it has
  no process, or no daemon ran, or it was dead in a maintenance, when people may restart it as a process that nobody
  watches. That ends when an agent has seen the copy that they have started on another node.
- Only nodes that had the fault too can run the service, because a reboot has cured them. Finding that out may cost
  another fencing, so the cluster may wait for ten minutes.
- Probes and stops fail on so many nodes that the rest would have no quorum after fencing them.
- A part is down below one that cannot stop, and could run on that node only after the node's own fencing.
"""

from __future__ import annotations

from typing import Final

from hashelld.model.ids import Millis, NodeId
from tests.sim.checks.shown import cib_on, instances_in, status_on
from tests.sim.checks.violation import Violation
from tests.sim.lasting.cluster import LOOK_EVERY_MS, Cluster
from tests.sim.lasting.limits import Limits
from tests.sim.lasting.services import INTERVAL_MS, TIMEOUT_MS, Service, colocated, needed_by
from tests.sim.machines.agents import Process


RECOVERED_MS: Final[Millis] = 75_000
"""Time for a monitor, a demote and a stop that hang, a fencing by watchdog, and the longest pause of a crash loop."""
SECOND_CHANCE_MS: Final[Millis] = 600_000
NOTICED_MS: Final[Millis] = INTERVAL_MS + TIMEOUT_MS + 5_000


class Availability:
    """Looks all the time; raises `Violation`."""

    def __init__(self, cluster: Cluster, limits: Limits) -> None:
        self._cluster, self._limits = cluster, limits
        self.down_ms: dict[str, Millis] = {}
        """Since when each part has served nobody that could run."""
        self._excused: set[str] = set()
        """Those of them that a stated limit keeps down."""
        self._doubted: set[str] = set()
        """The parts that only cured nodes could run, while others were still sick."""
        self._ran_ms: dict[tuple[NodeId, str], Millis] = {}
        self._called_ms: dict[tuple[NodeId, str], Millis] = {}
        cluster.world.on_begun.append(self._on_begun)
        self._look()
        self._read_status()

    @property
    def is_served(self) -> bool:
        """Does everything serve that could, as far as no stated limit keeps it down?"""
        return self._excused.issuperset(self.down_ms)

    def check_monitors(self) -> None:
        """At rest, the death of whatever serves on a healthy node would be noticed."""
        cluster = self._cluster
        if cluster.is_in_maintenance or not cluster.has_quorum:
            return
        for name, part in cluster.parts.items():
            for node in cluster.serving(part):
                is_healthy = cluster.is_up(node) and cluster.fault_of(node, name) is None
                if is_healthy and cluster.now - self._called_ms.get((node, name), 0) > NOTICED_MS:
                    raise Violation("at-least-one", f"{name} serves on {node}, and is not monitored")

    def _on_begun(self, node: NodeId, process: Process) -> None:
        self._called_ms[node, process.instance] = self._cluster.now

    def _look(self) -> None:
        cluster, now = self._cluster, self._cluster.now
        cluster.world.timeline.after(LOOK_EVERY_MS, self._look)
        for node, host in cluster.world.hosts.items():
            self._ran_ms.update({(node, name): now for name in host.agents.active()})
        down = [
            part.name
            for service in cluster.services
            for part in service
            if not cluster.serving(part) and self._could_run(needed_by(service, part))
        ]
        self.down_ms = {name: self.down_ms.get(name, now) for name in down}
        self._excused.clear()
        for name, since_ms in self.down_ms.items():
            if now - max(since_ms, cluster.disturbed_ms) <= self._limit_ms(name):
                continue
            if not self._limits.excuse_outage(name):
                raise Violation("at-least-one", f"{name} could run, and has served nobody since {since_ms} ms")
            self._excused.add(name)

    def _limit_ms(self, resource: str) -> Millis:
        cluster = self._cluster
        is_doubtful = any(
            cluster.cured.issuperset(cluster.fit_for(one)) for one in colocated(cluster.service_of(resource))
        )
        if is_doubtful and cluster.cured and cluster.faults:
            self._doubted.add(resource)
        return RECOVERED_MS + (SECOND_CHANCE_MS if resource in self._doubted else 0)

    def _could_run(self, parts: Service) -> bool:
        cluster = self._cluster
        if cluster.is_in_maintenance or not cluster.has_quorum:
            return False
        has_nodes = all(any(not self._is_stuck(node, one) for node in cluster.fit_for(one)) for one in colocated(parts))
        return has_nodes and not any(self._is_hidden(part.name) for part in parts)

    def _is_stuck(self, node: NodeId, parts: Service) -> bool:
        fault, agents = self._cluster.faults.get(node), self._cluster.world.hosts[node].agents
        if fault is None or not fault.prevents_stop:
            return False
        service = self._cluster.service_of(parts[0].name)
        is_above = any(one.name == fault.resource for one in service[service.index(parts[-1]) + 1 :])
        was_started = any(start[1:3] == (node, fault.resource) for start in self._cluster.world.checkers.starts)
        may_be_active = agents.is_active(fault.resource) or (was_started and agents.has_failed_stop)
        return is_above and may_be_active and not all(agents.is_running(one.name) for one in parts)

    def _is_hidden(self, resource: str) -> bool:
        cluster = self._cluster
        for node, host in cluster.world.hosts.items():
            fault = cluster.fault_of(node, resource)
            is_unseen = (node, resource) in cluster.unwitnessed and resource in host.agents.died
            if (is_unseen or resource in host.agents.servers.hung) and fault is not None and fault.gives_no_answer:
                return True
        faults = [fault for fault in cluster.faults.values() if fault.affects(resource)]
        unknown = sum({"probe", "stop"}.issubset(fault.operations) for fault in faults)
        return unknown > 1 and 2 * unknown >= len(cluster.world.names)

    def _read_status(self) -> None:
        cluster, world = self._cluster, self._cluster.world
        world.timeline.after(INTERVAL_MS, self._read_status)
        if cluster.is_in_maintenance or cluster.now - cluster.disturbed_ms < NOTICED_MS:
            return
        for dc in world.dcs():
            for shown in instances_in(world, status_on(world, dc), cib_on(world, dc)):
                if shown.resource not in cluster.parts or shown.failures or shown.activity:
                    continue
                for node in shown.nodes:
                    if cluster.now - self._ran_ms.get((node, shown.resource), cluster.now) > NOTICED_MS:
                        self._check_runs(node, shown.resource, shown.role)

    def _check_runs(self, node: NodeId, resource: str, role: str) -> None:
        if not self._cluster.world.hosts[node].agents.is_running(resource):
            raise Violation("status", f"{resource} is shown as {role} on {node}, where it is long dead")
