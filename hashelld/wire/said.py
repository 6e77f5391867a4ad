"""What an agent said, as a daemon tells it to a shell."""

import msgspec

from hashelld.model.ids import NodeId, ResourceId


class Said(msgspec.Struct, frozen=True):
    """The last lines that an agent logged in one run, and its exit reason."""

    node: NodeId
    resource: ResourceId
    operation: str
    interval_ms: int
    ended_ms: int
    """When the run ended, by the wall clock of its node."""
    lines: tuple[str, ...]
