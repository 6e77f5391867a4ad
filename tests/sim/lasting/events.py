"""What has happened to a cluster, as values. `limits` looks for its causes among them."""

from __future__ import annotations

from enum import Enum, auto
from typing import NamedTuple

from hashelld.model.ids import Millis, NodeId


class What(Enum):
    """The kinds of events."""

    DEATH = auto()
    HANG = auto()
    CRASH = auto()
    FENCING = auto()
    DAEMON_RESTART = auto()
    CLEANUP = auto()
    MAINTENANCE_ON = auto()
    MAINTENANCE_OFF = auto()
    DEMOTED_BY_HAND = auto()
    PROMOTED_BY_HAND = auto()


class Event(NamedTuple):
    """One without a node or a resource concerns all. A fencing has the resource whose stop has failed, or ""."""

    at_ms: Millis
    what: What
    node: NodeId | None = None
    resource: str | None = None
