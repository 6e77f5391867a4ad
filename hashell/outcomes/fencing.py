"""What fencing devices say about nodes, and when nodes were fenced, as values."""

from __future__ import annotations

import enum

import msgspec


class PowerState(enum.Enum):
    """What came of a question to a device."""

    ON = "on"
    OFF = "off"
    WORKING = "working"
    """The device works, but cannot tell the state of a node."""
    NOT_ITS_NODE = "not-its-node"
    """The device works, and does not know the node."""
    FAILED = "failed"
    NOT_ASKED = "not-asked"


class PowerAnswer(msgspec.Struct, frozen=True, kw_only=True):
    """What a device said about `node` when `asked_from` called it."""

    node: str
    device: str
    asked_from: str
    state: PowerState
    reason: str = ""
    """Why it is neither on nor off."""
    lost_disks: tuple[str, ...] = ()
    """The SBD disks that have failed, if the others are enough."""


class LastFenced(msgspec.Struct, frozen=True, kw_only=True):
    """When a node was last fenced with success. A user's confirmation that it is off does not count."""

    node: str
    at_ms: int = 0
    """Milliseconds since 1970; 0 if the cluster's record has no such fencing."""
    device: str = ""
    """Pacemaker does not tell it."""
    by: str = ""
    """The node that called the device."""
