"""How a node tells the cluster that it is cut off from the network of some addresses: by a transient attribute.

The addresses then move if they can, and no failure is counted.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final, NamedTuple

from hashelld.model.number import is_number


PING_NODES: Final = "ping-nodes"
"""The meta attribute that names hosts by which the network of an address is watched."""
AUTO, NONE = "auto", "none"
"""Its other values: the network is watched with the witnesses that the node finds, or not at all."""
_PREFIX: Final = "#cut-off-"


class CutOffFrom(NamedTuple):
    """The network on this interface works for another node, but not for this one."""

    interface: str
    resources: tuple[str, ...]
    """The addresses that belong there."""
    why: str
    """For people."""
    since_ms: int = 0
    """When the network fell silent, by the node's wall clock; 0 if it works at times."""

    @property
    def name(self) -> str:
        """That of the attribute."""
        return _PREFIX + self.interface

    @property
    def value(self) -> str:
        """That of the attribute."""
        return f"{' '.join(self.resources)};{self.since_ms};{self.why}"


def cut_off_from(attributes: Mapping[str, str]) -> list[CutOffFrom]:
    """What the transient attributes of a node say."""
    found = []
    for name, value in attributes.items():
        if name.startswith(_PREFIX):
            resources, since, why, *_ = *value.split(";", 2), "", ""
            since_ms = int(since) if is_number(since) else 0
            found.append(CutOffFrom(name.removeprefix(_PREFIX), tuple(resources.split()), why, since_ms))
    return found
