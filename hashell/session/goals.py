"""What the user wants of the cluster. A command states it; `hashell.planning.obstacles` finds what hinders it."""

from __future__ import annotations

from enum import Enum, auto

import msgspec

from hashelld.cib.document import Cib


class Want(Enum):
    """A state of a resource, of a node, or of the cluster."""

    RUNNING = auto()
    STOPPED = auto()
    PROMOTED = auto()
    DEMOTED = auto()
    ON_NODE = auto()
    OFF_NODE = auto()
    TOGETHER = auto()
    APART = auto()
    NEW_PARAMETERS = auto()
    MANAGED = auto()
    UNMANAGED = auto()
    NODE_EMPTY = auto()
    NODE_USABLE = auto()
    NODE_MANAGED = auto()
    NO_MAINTENANCE = auto()


class Goal(msgspec.Struct, frozen=True):
    """A state that the current command is to bring about."""

    want: Want
    resource: str = ""
    node: str = ""
    others: tuple[str, ...] = ()
    """The other resources of TOGETHER and APART."""
    is_of_role: bool = False
    """ON_NODE or OFF_NODE concerns only the promoted role."""
    is_implied: bool = False
    """The user has not said it in so many words. It counts only if a known obstacle is in its way."""
    is_optional: bool = False
    """The command has done its job without it: an obstacle is told, but is no failure."""
    is_cleaned: bool = False
    """The failures of the resource were just cleared. The status may still show them, but they are no obstacle."""
    before: Cib | None = None
    """The configuration before the command. What the command itself has added is wanted, and so no obstacle."""
