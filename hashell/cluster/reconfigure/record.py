"""What a change of hashelld.toml has to remember. Every node has a copy, so that any of them can go on or go back."""

from __future__ import annotations

from hashlib import sha256

import msgspec

from hashelld.forecast.course import Placement


class Before(msgspec.Struct, frozen=True, kw_only=True):
    """The cluster before the change, and so how it has to be afterwards."""

    was_in_maintenance: bool = False
    maintenance_value: str | None = None
    """The property as it was written; None if it was not set."""
    online: tuple[str, ...] = ()
    voters: tuple[str, ...] = ()
    hears_arbiter: bool = False
    places: Placement = ()
    failing: tuple[str, ...] | msgspec.UnsetType = msgspec.UNSET
    """The resources that kept failing. They need not stay as they are. Old records leave this out."""
    boots: dict[str, str] = {}
    """The boot id of each node."""
    outside: tuple[str, ...] | msgspec.UnsetType = msgspec.UNSET
    """The nodes that their old addresses kept out of the cluster; all, if none had a DC. Left out if there are none."""


class ReconfigureRecord(msgspec.Struct, frozen=True, kw_only=True):
    """One change. It is on all nodes before anything else happens, and is removed last."""

    id: str
    old: dict[str, bytes]
    """The file with which each node has worked."""
    known: tuple[str, ...]
    """The digests of all files that nodes may have during the change. Any other one was written by somebody else."""
    before: Before
    is_in_turns: bool = False
    """It changes the arbiter or the quorum disk, so the daemons restart one after the other."""


def digest_of(content: bytes) -> str:
    """What `Record.known` has for a file."""
    return sha256(content).hexdigest()
