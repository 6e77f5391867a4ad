"""Cluster properties of old versions that Pacemaker refuses today."""

from __future__ import annotations

from types import MappingProxyType
from typing import Final


_STACKS: Final = ("heartbeat", "openais", "classic openais", "classic openais (with plugin)", "cman")
GONE: Final = MappingProxyType(
    {
        "expected-quorum-votes": "the nodes and the quorum section of the daemon's file say it",
        "notification-agent": "use an alert",
        "notification-recipient": "use an alert",
        "default-resource-failure-stickiness": "use rsc_defaults migration-threshold",
    }
)
"""Cluster properties that have had no effect for a long time, and what replaces them."""
MOVED: Final = MappingProxyType(
    {
        "default-resource-stickiness": ("rsc_defaults", "resource-stickiness"),
        "default-migration-threshold": ("rsc_defaults", "migration-threshold"),
        "is-managed-default": ("rsc_defaults", "is-managed"),
        "default-action-timeout": ("op_defaults", "timeout"),
    }
)
"""Cluster properties that are defaults of resources or operations now."""


def is_gone(name: str, value: str | None) -> bool:
    """Has a property, with this value, no effect any more?"""
    hyphenated = name.replace("_", "-")
    return hyphenated in GONE or (hyphenated == "cluster-infrastructure" and value in _STACKS)


def is_obsolete(name: str, value: str | None) -> bool:
    """Is a property left out or moved when it is set?"""
    return is_gone(name, value) or name.replace("_", "-") in MOVED
