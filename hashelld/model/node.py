"""A node in the configuration."""

from typing import Final

from hashelld.model.ids import NodeId
from hashelld.model.resource import AttributeSet, Unknown
from hashelld.model.written import Arranged


REMOTE: Final = "remote"
"""The `kind` of a remote node."""


class Node(Arranged, frozen=True, omit_defaults=True, kw_only=True, tag="node"):
    """A configured node. Standby and maintenance are the permanent attributes with these names."""

    id: NodeId
    """The node's name (`uname`)."""
    number: str | None = None
    """The numeric id before the name (`1: node1`), kept for Pacemaker's XML."""
    kind: str | None = None
    description: str | None = None
    score: str | None = None
    """The node's score for every resource, added to the resources' own preferences."""
    attributes: tuple[AttributeSet, ...] = ()
    utilization: tuple[AttributeSet, ...] = ()
    unknown: Unknown | None = None

    @property
    def is_remote(self) -> bool:
        """Is it written as `node NAME:remote`?"""
        return self.kind == REMOTE
