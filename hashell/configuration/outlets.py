"""Switching and asking a single fencing device by hand, for one node."""

from __future__ import annotations

from typing import Final

import msgspec

from hashell.client.device_calls import DeviceCaller
from hashell.client.port import AgentCall, Ended
from hashell.configuration.agents import cause_of
from hashell.errors import Refused
from hashell.session.session import Session
from hashelld.agents.fence import STATUS_OFF, STATUS_ON, completed, timeout_of
from hashelld.agents.outlet import listed_in
from hashelld.cib.document import Cib
from hashelld.cib.properties import properties
from hashelld.cib.resources import fencing_devices
from hashelld.model.agents.abilities import abilities_of
from hashelld.model.resource import Agent
from hashelld.model.secrecy.names import STARS
from hashelld.takeover.devices import Configured, configured_devices
from hashelld.takeover.hosts import named_hosts


_STATES: Final = {STATUS_ON: "on", STATUS_OFF: "off"}


class Answered(msgspec.Struct, frozen=True):
    """What a device said: the state of its outlet after the action, or why it failed."""

    device: str
    state: str = ""
    reason: str = ""


def devices_for(session: Session, caller: DeviceCaller, cib: Cib, node: str) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """The devices that are for a node, and those that may be for another one: nothing tells which nodes they know."""
    known = {name: _known(session, caller, cib, _configured(cib, name)) for name in fencing_devices(cib)}
    unsure = tuple(name for name, nodes in known.items() if nodes is None)
    return tuple(name for name, nodes in known.items() if nodes and node.lower() in nodes), unsure


def _known(session: Session, caller: DeviceCaller, cib: Cib, device: Configured) -> frozenset[str] | None:
    """The nodes that a device is for, in lower case: by its lists, or as it says itself; None if nothing tells."""
    if named := named_hosts(device.agent, device.parameters):
        return frozenset(named)
    ended = session.probes.run_agent(_call(session, caller, cib, device, "list", ""))
    return listed_in(ended.out) if ended.code == 0 else None


def switch(session: Session, caller: DeviceCaller, cib: Cib, device: str, action: str, node: str) -> Answered:
    """Run a device's action for a node on this machine: `on`, `off`, `status` or `monitor`."""
    found = _configured(cib, device)
    if action == "status" and not found.agent.type.startswith("fence_"):
        raise Refused(f"{found.agent} cannot report the state of a node: use monitor to check the device itself.")
    ended = session.programs.run_agent(_call(session, caller, cib, found, action, node))
    return Answered(device, *_read(found.agent, action, ended))


def _read(agent: Agent, action: str, ended: Ended) -> tuple[str, str]:
    if action == "status" and ended.code in _STATES:
        return _STATES[ended.code], ""
    if ended.code == 0:
        return ("working" if action == "monitor" else action), ""
    return "", cause_of(agent, ended) or f"the agent ended with {ended.code}"


def _configured(cib: Cib, name: str) -> Configured:
    return next(device for device in configured_devices(cib) if device.id == name)


def _call(session: Session, caller: DeviceCaller, cib: Cib, device: Configured, action: str, node: str) -> AgentCall:
    if session.status().hides_secrets and any(STARS in value for value in device.parameters.values()):
        raise Refused(f"You may not read the password of {device.id}, so it is not called. Ask as root.")
    metadata = session.agents.metadata(device.agent)
    parameters = device.parameters if metadata is None else completed(abilities_of(metadata), device.parameters)
    timeout_ms = timeout_of(parameters, action, properties(cib).fencing_timeout_ms)
    return caller.call(device.agent, parameters, action, node, timeout_ms)
