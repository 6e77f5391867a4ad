"""A node counts no more failures of a recurring monitor than there really were."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING

from hashelld.model.ids import NodeId
from tests.sim.checks.violation import Violation


if TYPE_CHECKING:
    from tests.sim.machines.agents import Process
    from tests.sim.world import SimWorld

Monitor = tuple[NodeId, str, int]
"""Machine, instance and interval."""


class FailCounts:
    """Watches what agents answer. A failure is an unexpected answer that differs from the monitor's last one."""

    def __init__(self, world: SimWorld) -> None:
        self._world = world
        self._last: dict[Monitor, int | None] = {}
        self.failures: Counter[Monitor] = Counter()
        world.on_ended.append(self._ended)

    def _ended(self, machine: NodeId, process: Process, rc: int | None) -> None:
        daemon, told = self._world.hosts[machine].daemon, process.effect.environment
        if daemon is None or process.is_fence or process.operation == "notify":
            return
        status = daemon.node.machines.lrm.status()
        for counted in status.failures:
            real = self.failures[machine, counted.resource, counted.interval_ms]
            if counted.interval_ms and counted.resource == process.instance and counted.count > real:
                raise Violation(7, f"{machine} counts {counted.count} failures of {counted.resource}, not {real}")
        interval_ms = int(told.get("OCF_RESKEY_CRM_meta_interval", "0"))
        if not interval_ms:  # After a start, a stop or a probe, the monitors begin anew.
            self._last = {key: last for key, last in self._last.items() if key[:2] != (machine, process.instance)}
            return
        if rc is None and self._world.timeline.now < process.began_ms + process.effect.timeout_ms:
            return  # It was cancelled.
        monitor = machine, process.instance, interval_ms
        is_known = any((one.resource, one.interval_ms) == monitor[1:] for one in status.operations)
        is_new = not is_known or monitor not in self._last or self._last[monitor] != rc
        self._last[monitor] = rc
        if is_new and rc != int(told.get("OCF_RESKEY_CRM_meta_op_target_rc", "0")):
            self.failures[monitor] += 1
