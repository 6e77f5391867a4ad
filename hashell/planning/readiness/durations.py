"""How long the actions of a plan would take, from how long the same ones took in this cluster."""

from __future__ import annotations

import heapq
from collections.abc import Container, Mapping
from typing import Final

from hashelld.cib.properties import properties
from hashelld.cib.view import ClusterView
from hashelld.model.action import Action, ActionKind
from hashelld.model.agents.device import FENCING_DEVICE
from hashelld.model.history import OpStatus
from hashelld.model.ids import Millis, NodeId, without_number
from hashelld.policy.graph import Transition
from hashelld.takeover.coverage import Cover, Means
from hashelld.takeover.devices import DefaultDelay
from hashelld.takeover.priority_delay import delay_of
from hashelld.wire.client import StatusIs


ASSUMED_MS: Final = 1_000
"""For a start, a promotion or a fencing that has not been measured."""
BATCH_DEFAULT: Final = 30
_LIKE: Final = {"stop": "start", "demote": "promote", "promote": "start", "migrate_to": "start"}
"""What stands in for an operation that has not been measured."""


class Durations:
    """The measured durations of a cluster. It notes what it had to assume."""

    def __init__(self, view: ClusterView, status: StatusIs, default: DefaultDelay | None) -> None:
        self._batch = max(properties(view.cib).batch_limit, 0) or BATCH_DEFAULT
        self._on_node: dict[tuple[str, str, NodeId | None], Millis] = {}
        self._anywhere: dict[tuple[str, str], Millis] = {}
        for node in status.nodes:
            for result in node.status.operations:
                if result.status is OpStatus.COMPLETE and not result.is_failed:
                    key = (without_number(result.resource), result.operation)
                    self._on_node[*key, node.node] = result.duration_ms
                    self._anywhere[key] = max(result.duration_ms, self._anywhere.get(key, 0))
        self._fenced: dict[str, Millis] = {}
        """How long each level took, without the default delay of a pair."""
        for one in status.fenced:
            if one.ok and one.operation != "on":
                self._fenced[one.device] = one.duration_ms
                if default is not None and one.target == default.winner and one.duration_ms >= default.ms:
                    self._fenced[one.device] -= default.ms
        checks = status.checks.values()
        self._msgwait_ms = max((disk.msgwait_ms for check in checks for disk in check.sbd_disks), default=0)
        self.assumed: dict[str, None] = {}
        """What was not measured: `start of web`, `fencing with ipmi`."""

    def fencing_ms(self, cover: Cover) -> Millis:
        """How long it takes to fence a node through its first level, with the delays of the devices and msgwait."""
        if cover.means is Means.WATCHDOG or not cover.levels:
            return cover.watchdog_ms
        level = cover.levels[0]
        delay_ms = sum((device.delay_base_ms + device.delay_max_ms) // 2 for device in level)
        delay_ms += self._msgwait_ms * sum(device.is_pill for device in level)
        measured_ms = self._fenced.get(",".join(device.id for device in level))
        if measured_ms is not None:
            return max(measured_ms, delay_ms)
        unknown = [device for device in level if not (device.is_pill and self._msgwait_ms)]
        self.assumed.update(dict.fromkeys(f"fencing with {device.id}" for device in unknown))
        return delay_ms + ASSUMED_MS * len(unknown)

    def ends_ms(
        self, transition: Transition, began_ms: Millis, covers: Mapping[NodeId, Cover], undone: Container[int] = ()
    ) -> list[Millis]:
        """When each action would end, if no more than batch-limit of them run at once. The `undone` take no time."""
        ends: list[Millis] = []
        slots = [began_ms] * min(self._batch, len(transition.actions))
        for at, action in enumerate(transition.actions):
            ready_ms = max((ends[first] for first in action.after), default=began_ms)
            if at in undone:
                ends.append(ready_ms)
            elif action.kind is ActionKind.FENCE and action.node and action.node in covers and action.operation != "on":
                delay_ms = delay_of(action)
                is_cut = FENCING_DEVICE in action.meta
                ends.append(ready_ms + delay_ms + (ASSUMED_MS if is_cut else self.fencing_ms(covers[action.node])))
            elif action.kind is ActionKind.RESOURCE and not action.interval_ms:
                ends.append(max(ready_ms, slots[0]) + self._operation_ms(action))
                heapq.heapreplace(slots, ends[-1])
            else:
                ends.append(ready_ms)
        return ends

    def _operation_ms(self, action: Action) -> Millis:
        resource = without_number(action.resource or "")
        for operation in (action.operation, _LIKE.get(action.operation, "")):
            found = self._on_node.get((resource, operation, action.node), self._anywhere.get((resource, operation)))
            if found is not None:
                return found
        if action.operation not in ("start", "promote"):
            return 0
        self.assumed[f"{action.operation} of {resource}"] = None
        return ASSUMED_MS
