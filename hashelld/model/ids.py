"""Basic types used everywhere: ids, milliseconds, epochs, versions, incarnations."""

from typing import Annotated, Final, NewType

import msgspec

from hashelld.model.pattern import pattern


NodeId = NewType("NodeId", str)
ResourceId = NewType("ResourceId", str)
ConstraintId = NewType("ConstraintId", str)

Millis = int
"""Milliseconds of CLOCK_BOOTTIME. The variable's name tells whether it is a point in time or a duration."""
LONG_AGO_MS: Final[Millis] = -(1 << 62)
"""The time of what has never happened: every wait since then is over."""

NUMBER_HIGHEST: Final = 1 << 62
"""Upper limit for epochs, serials and incarnations: it fits into a store, and there is always a next number."""
Number = Annotated[int, msgspec.Meta(ge=0, le=NUMBER_HIGHEST)]
"""A counter whose range is checked when it is decoded."""

ID_PATTERN: Final = pattern(r"[A-Za-z_][A-Za-z0-9_.-]*\Z")
_NODE_NAME: Final = pattern(r"[A-Za-z0-9_][A-Za-z0-9_.-]*\Z")
ID_LENGTH_MAX: Final = 255


def is_id(text: str) -> bool:
    """Is this a valid object id (an XML NCName of at most 255 characters)?"""
    return len(text) <= ID_LENGTH_MAX and ID_PATTERN.match(text) is not None


def is_node_name(text: str) -> bool:
    """Can a member of a cluster have this name? A host name or an IPv4 address will do; it fits into generated ids."""
    return len(text) <= ID_LENGTH_MAX and _NODE_NAME.match(text) is not None


def without_number(name: str) -> ResourceId:
    """The configured resource that a name stands for: `db` for the instance `db:1`, and for `db` itself."""
    base, colon, number = name.rpartition(":")
    return ResourceId(base if colon and number.isdigit() else name)


def is_account(text: str) -> bool:
    """Can this be the name of a user or group of the operating system (any word of at most 255 characters)?"""
    return 0 < len(text) <= ID_LENGTH_MAX and text.isprintable() and not any(char.isspace() for char in text)


class Epoch(msgspec.Struct, frozen=True, order=True, array_like=True):
    """The term of one DC: a number, and the node that may be DC in it. Epochs compare by number, then by node."""

    number: Number
    node: NodeId

    def __str__(self) -> str:
        return f"{self.number}.{self.node}" if self.node else str(self.number)


class Version(msgspec.Struct, frozen=True, order=True, array_like=True):
    """A CIB version: the epoch in which the newest entry was ordered, and its serial number, which has no gaps."""

    epoch: Epoch
    serial: Number

    def __str__(self) -> str:
        return f"{self.epoch}:{self.serial}"


class Incarnation(msgspec.Struct, frozen=True, order=True, array_like=True):
    """Identifies one start of a node's daemon: a counter kept on disk, and a random part."""

    counter: Number
    token: str

    def __str__(self) -> str:
        return f"{self.counter}-{self.token}"


NO_EPOCH: Final = Epoch(0, NodeId(""))
NO_VERSION: Final = Version(NO_EPOCH, 0)
NO_INCARNATION: Final = Incarnation(0, "")
