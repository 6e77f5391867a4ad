"""Whether a device can fence a node, as the device says when it is asked for its list or for the node's state.

- No answer counts as no. A device that does not know the node may still report it as off, and its resources would then
  run twice.
- A device's list is used again for `LIST_AGE_MAX_MS`, and after that only if the device fails to give a new one. It is
  not used once the device's agent or parameters have changed: they may lead to another device.
"""

from __future__ import annotations

import msgspec

from hashelld.agents.fence import STATUS_OFF, STATUS_ON
from hashelld.agents.outlet import listed_in
from hashelld.core.events import AgentEnded
from hashelld.core.fencing.requests import LIST_AGE_MAX_MS, Request, why_failed
from hashelld.model.ids import Millis
from hashelld.takeover.devices import Device
from hashelld.takeover.hosts import Check


class Answer(msgspec.Struct, frozen=True):
    """Can the device fence the node?"""

    is_yes: bool
    reason: str = ""
    """Why not."""
    is_final: bool = True
    """False: there was no answer, so the device may be asked again."""


class Questions:
    """The answers of devices; their lists of nodes are remembered."""

    __slots__ = ("_lists",)

    def __init__(self) -> None:
        self._lists: dict[str, _Listed] = {}

    def known(self, now: Millis, request: Request) -> Answer | None:
        """The answer from a recent list of the device; None: the device has to be asked."""
        listed = self._listed(request.device) if request.check is Check.LIST else None
        return None if listed is None or now - listed.at_ms >= LIST_AGE_MAX_MS else listed.answer(request)

    def answer(self, now: Millis, request: Request, event: AgentEnded) -> Answer:
        """Interpret what the device's agent returned for `list` or `status`."""
        device = request.device
        if request.check is Check.STATUS:
            if event.rc in (STATUS_ON, STATUS_OFF):
                return Answer(is_yes=True)
            why = why_failed(device, "status", event)
            return Answer(is_yes=False, reason=f"does not report the state of {request.target}: {why}", is_final=False)
        names = listed_in(event.stdout) if event.rc == 0 else None
        if names is not None:
            self._lists[device.id] = _Listed(device, names, now)
        listed = self._listed(device)
        if listed is not None:  # An old list is better than none.
            return listed.answer(request)
        why = "has no list" if event.rc == 0 else why_failed(device, "list", event)
        return Answer(is_yes=False, reason=f"does not report which nodes it can fence: {why}", is_final=False)

    def _listed(self, device: Device) -> _Listed | None:
        """What a device with this very configuration has listed."""
        listed = self._lists.get(device.id)
        is_same = listed is not None and (listed.device.agent, listed.device.parameters) == (
            device.agent,
            device.parameters,
        )
        return listed if is_same else None


class _Listed(msgspec.Struct, frozen=True):
    device: Device
    names: frozenset[str]
    at_ms: Millis

    def answer(self, request: Request) -> Answer:
        plug = request.device.plug
        is_known = plug.lower() in self.names
        return Answer(is_yes=is_known, reason="" if is_known else f"does not know {plug}")
