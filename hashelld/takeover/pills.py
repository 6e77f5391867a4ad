"""Poison pills (SBD): devices that write an order to reset onto shared disks, where the target's sbd has to read it.

Such a device waits for msgwait and reports success, whether anybody has read the pill or not.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from hashelld.cib.document import Cib
from hashelld.model.agents.device import disks_in, disks_parameter
from hashelld.model.resource import Agent
from hashelld.takeover.devices import Configured, configured_devices


START_SBD: Final = "start sbd there with the disks of the device (hashell-sbd(7)), or add another device"


def is_pill(agent: Agent, parameters: Mapping[str, str]) -> bool:
    """Does a device with this agent write poison pills?"""
    return bool(disks_parameter(agent.type, parameters))


def pill_devices(cib: Cib) -> tuple[Configured, ...]:
    """The devices that write poison pills, also those that are stopped."""
    return cib.derived(_pill_devices)


def _pill_devices(cib: Cib) -> tuple[Configured, ...]:
    return tuple(one for one in configured_devices(cib) if is_pill(one.agent, one.parameters))


def disks_of(device: Configured, default: tuple[str, ...] = ()) -> tuple[str, ...]:
    """The disks that a pill device writes to. `default` are those of sbd's own file on the node that calls it."""
    return disks_in(device.parameters.get(disks_parameter(device.agent.type, device.parameters), "")) or default
