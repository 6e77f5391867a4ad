"""Tells which resources mount a file system, and where."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

import msgspec

from hashelld.cib.resources import provided_path
from hashelld.model.agents.units import may_be_unit, path_of_unit
from hashelld.model.option import parse_boolean
from hashelld.model.resource import Agent


BIND_OPTIONS: Final = frozenset({"bind", "rbind"})


class MountPoint(msgspec.Struct, frozen=True):
    """Where a resource mounts something."""

    directory: str
    """It may lead through symbolic links."""
    unit: str = ""
    """The unit of systemd that mounts it. Only its file says whether it is a bind mount."""
    is_bind: bool = False


def mount_point(agent: Agent | None, parameters: Mapping[str, str]) -> MountPoint | None:
    """The mount point of a `Filesystem` or of a mount unit; None for any other resource."""
    if agent is None:
        return None
    if may_be_unit(agent):
        return MountPoint(path_of_unit(agent.type), unit=agent.type) if agent.type.endswith(".mount") else None
    directory = provided_path(agent.type, parameters)
    if agent.type != "Filesystem" or not directory:
        return None
    options = parameters.get("options", parameters.get("4", "")).split(",")
    return MountPoint(directory, is_bind=not BIND_OPTIONS.isdisjoint(options))


def is_forced(parameters: Mapping[str, str]) -> bool:
    """May the stop of a mount with these parameters end processes? Newer agents take a list, as `move,safe`."""
    return False not in map(parse_boolean, parameters.get("force_unmount", "").split(","))
