"""Which fencing devices are started on this node. Like any other resource, they stay so when the daemon restarts.

A device runs no process that a probe could find. If it were forgotten, it would start again, perhaps on another node.
It counts for the load there, so healthy resources would move to balance that.
"""

from __future__ import annotations

from hashelld.core.effects import KeepDevices
from hashelld.model.action import Action
from hashelld.model.history import ActionResult
from hashelld.model.ids import ResourceId


class StartedDevices:
    """Begins with the devices that the last daemon since the boot had started."""

    def __init__(self, started: frozenset[ResourceId]) -> None:
        self._started = started

    def __contains__(self, device: ResourceId | None) -> bool:
        return device in self._started

    def on_result(self, action: Action, result: ActionResult) -> list[KeepDevices]:
        """An operation of any resource has ended."""
        is_device = action.agent is not None and action.agent.standard == "stonith"
        if action.operation == "stop" and result.resource in self._started:
            self._started -= {result.resource}
        elif action.operation == "start" and is_device and not result.is_failed:
            self._started |= {result.resource}
        else:
            return []
        return [KeepDevices(self._started)]
