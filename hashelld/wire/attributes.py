"""Transient attributes between nodes, and what one daemon keeps of them for the next."""

from __future__ import annotations

import msgspec

from hashelld.model.ids import Millis, NodeId, Number
from hashelld.wire.client import SetAttribute


class Write(msgspec.Struct, frozen=True, array_like=True):
    """An agent's change of a transient attribute of any node."""

    change: SetAttribute
    is_private: bool = False
    counter: Number = 0
    """The counter of that node's newest incarnation that the writer knew."""
    at_ms: int = 0
    """When it was made, by the wall clock of the node that has or sends this."""


class WriteAttribute(msgspec.Struct, frozen=True, array_like=True, tag="write-attribute"):
    """The attribute's node carries the write out. Any other receiver holds it until that node is back."""

    ticket: int
    write: Write
    is_late: bool = False
    """It was held while the attribute's node was away."""


class ReadAttribute(msgspec.Struct, frozen=True, array_like=True, tag="read-attribute"):
    """Asks for one of the receiver's own attributes."""

    ticket: int
    name: str


class Reading(msgspec.Struct, frozen=True, array_like=True):
    """A transient attribute of one node."""

    effective: str | None = None
    """What plans see."""
    newest: str | None = None
    """What was set last, even if it is private or its delay is not over."""
    is_known: bool = False
    """It was set or deleted at some time."""


class AttributeAnswer(msgspec.Struct, frozen=True, array_like=True, tag="attribute-answer"):
    """The answer to a read or a write."""

    ticket: int
    reading: Reading = Reading()
    refusal: str = ""
    """Why a write was not carried out."""


class KeptAttributes(msgspec.Struct, frozen=True, kw_only=True):
    """What a daemon leaves for the next one on the same machine, until a reboot."""

    since: Number
    """The counter of the first incarnation that had these attributes."""
    effective: dict[str, str] = {}
    private: dict[str, str] = {}
    delayed: dict[str, tuple[Millis, str | None]] = {}
    """What is to change, and when by the machine's boot clock."""
    held: dict[NodeId, dict[str, Write]] = {}
    """Writes for nodes that are away, by node and name."""
