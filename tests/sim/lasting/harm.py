"""No useless harm: each fencing has a gain, and each stop of a running instance has a cause.

A node may be fenced if its daemon or store is gone, or reset if it has no quorum. Otherwise the fencing has to be
followed by a start or promotion, of a service that was stuck there, which succeeds or had a chance: its node has not
failed too, or a reboot has cured it.
The allowance: if something else is done to the cluster in between, that may have taken the gain away.

An instance may be stopped if it has to leave its node, or if it or a part that it depends on has failed or moved.
An agent that gives no answer is no failure.
"""

from __future__ import annotations

from collections import Counter
from functools import partial
from typing import Final, NamedTuple

from hashelld.model.history import OCF_NOT_RUNNING, OCF_OK, OCF_RUNNING_PROMOTED
from hashelld.model.ids import Millis, NodeId
from tests.sim.checks.violation import Violation
from tests.sim.lasting.cluster import LOOK_EVERY_MS, NEVER, Cluster
from tests.sim.lasting.services import FAILING, colocated
from tests.sim.machines.agents import Process
from tests.sim.machines.host import Host


GAIN_WITHIN_MS: Final[Millis] = 45_000
LOSS_MS: Final[Millis] = 15_000
"""A watchdog may still reset a node so long after the quorum is back."""
CAUSE_MS: Final[Millis] = 75_000
"""A failure explains stops for so long: as long as a recovery may take."""
FENCINGS_MAX: Final = 2
"""Of one node, while nothing new happens."""


class Fencing(NamedTuple):
    """A node with a working daemon has lost its power."""

    at_ms: Millis
    node: NodeId
    stuck: set[str]
    """The parts that may gain from it."""


class Harm:
    """Watches agents and power; raises `Violation`."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._failed_ms: dict[str, Millis] = {}
        self._unable_ms: dict[tuple[NodeId, str], Millis] = {}
        """When a start, promotion or stop last failed."""
        self._unquorate_ms = NEVER
        self._fencings: Counter[tuple[NodeId, Millis]] = Counter()
        self.unproven: list[Fencing] = []
        """The fencings that have had no gain yet."""
        cluster.world.on_begun.append(self._on_begun)
        cluster.world.on_ended.append(self._on_ended)
        cluster.world.on_power_cut.insert(0, self._on_power_cut)  # Before a reboot cures the fault.
        for node, host in cluster.world.hosts.items():
            host.agents.on_uncalled.append(partial(self._on_uncalled, node))
        self._look()

    def _look(self) -> None:
        cluster, now = self._cluster, self._cluster.now
        cluster.world.timeline.after(LOOK_EVERY_MS, self._look)
        if not cluster.has_quorum:
            self._unquorate_ms = now
        self.unproven = [one for one in self.unproven if cluster.disturbed_ms < one.at_ms]
        for fenced_ms, node, _ in self.unproven:
            if now - fenced_ms > GAIN_WITHIN_MS:
                raise Violation("no-useless-harm", f"the fencing of {node} at {fenced_ms} ms has gained nothing")

    def _on_power_cut(self, host: Host) -> None:
        cluster, node, now = self._cluster, host.name, self._cluster.now
        if node == cluster.crashing:
            return
        self._fencings[node, cluster.disturbed_ms] += 1
        if self._fencings[node, cluster.disturbed_ms] > FENCINGS_MAX:
            raise Violation("no-useless-harm", f"{node} is fenced again and again")
        if not cluster.is_up(node) or now - self._unquorate_ms < LOSS_MS:
            return
        stuck = [name for name in cluster.parts if cluster.fault_of(node, name) and self._has_cause(node, name)]
        waiting = {part.name for name in stuck for part in cluster.service_of(name)}
        if not cluster.world.active_on(FAILING.name) and cluster.fault_of(node, FAILING.name):
            waiting.add(FAILING.name)
        if not waiting:
            raise Violation("no-useless-harm", f"{node} is fenced, although nothing has to stop there")
        self.unproven.append(Fencing(now, node, waiting))

    def _on_begun(self, node: NodeId, process: Process) -> None:
        cluster, name = self._cluster, process.instance
        if process.operation in ("start", "promote") and not self._is_in_vain(node, name):
            self._on_gain(name)
        if name not in cluster.parts:
            return
        is_ending = process.operation in ("stop", "demote") and cluster.world.hosts[node].agents.is_running(name)
        if is_ending and not cluster.is_up(node):
            self._failed_ms[name] = cluster.now  # It has lost its node.
        if is_ending and not self._has_cause(node, name):
            raise Violation("no-useless-harm", f"{node} {process.operation}s {name}, which runs well")

    def _on_uncalled(self, node: NodeId, process: Process) -> None:
        """Only the attempt has shown that this node cannot call the agent either."""
        if process.operation in ("start", "promote"):
            if not self._is_in_vain(node, process.instance):
                self._on_gain(process.instance)
            self._unable_ms[node, process.instance] = self._cluster.now

    def _on_gain(self, resource: str) -> None:
        self.unproven = [one for one in self.unproven if resource not in one.stuck]

    def _is_in_vain(self, node: NodeId, resource: str) -> bool:
        has_failed = self._unable_ms.get((node, resource), NEVER) >= self._cluster.disturbed_ms
        return has_failed and (resource == FAILING.name or self._cluster.fault_of(node, resource) is not None)

    def _on_ended(self, node: NodeId, process: Process, rc: int | None) -> None:
        if process.operation in ("start", "promote") and rc == OCF_OK:
            self._on_gain(process.instance)
        if process.instance in (*self._cluster.parts, FAILING.name) and self._is_failure(process, rc):
            self._failed_ms[process.instance] = self._cluster.now
            if process.operation != "monitor":
                self._unable_ms[node, process.instance] = self._cluster.now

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
        closed = cluster.standby | cluster.banned[resource] | {node for node in hosts if not cluster.is_up(node)}
        is_dead = any(resource in host.agents.died for host in hosts.values())
        return is_dead or any(hosts[node].agents.is_active(resource) for node in closed)
