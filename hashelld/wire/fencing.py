"""Messages and records about fencing that nodes exchange."""

from typing import Final

import msgspec

from hashelld.model.ids import Incarnation, NodeId, Number, ResourceId, Version


LOST_QUORUM: Final = "lost quorum"
BACK: Final = "the node is back"
GIVEN_UP: Final = (LOST_QUORUM, BACK)
"""The reasons of fencings that the cluster has ended itself. They say nothing about the devices."""


class CallDevice(msgspec.Struct, frozen=True, array_like=True, tag="call-device"):
    """The DC has a member run a fencing agent once (core.fencing.delegates). It is never sent again."""

    run: Number
    version: Version
    """The newest acknowledged entry: the device is meant as it is configured there."""
    device: ResourceId
    target: NodeId
    incarnation: Incarnation
    operation: str
    timeout_ms: Number
    ends_daemon: bool
    """The DC counts on the device to end all that runs on the target."""
    is_reset: bool = False
    """The agent is to reboot, whatever action the device has for the operation."""


class AskDeviceCall(msgspec.Struct, frozen=True, array_like=True, tag="call-device?"):
    """The DC has no result of this call yet. With `is_cancelled`, the member kills the agent."""

    run: Number
    is_cancelled: bool = False


class DeviceCalled(msgspec.Struct, frozen=True, array_like=True, tag="device-called"):
    """How the agent has ended. `rc` is None after a timeout, and with `error` if it did not run."""

    run: Number
    rc: int | None = None
    stdout: str = ""
    stderr: str = ""
    error: str = ""


class StopFencings(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """How often in a row a node was fenced for a failed stop (core.fencing.failed_stops)."""

    times: dict[ResourceId, int]
    incarnation: Incarnation
    """The one that was fenced last, or is being fenced."""
    stays_off: bool = False
    """That fencing switches the node off, whatever stonith-action says."""
    last_ms: dict[ResourceId, int] = {}
    """When the stops failed for which it was fenced (wall-clock milliseconds). A cleanup removes that."""
