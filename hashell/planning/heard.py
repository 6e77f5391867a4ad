"""Which daemons the answering node is in contact with."""

from __future__ import annotations

from hashelld.model.ids import NodeId
from hashelld.wire.client import StatusIs


def heard_nodes(status: StatusIs) -> set[NodeId]:
    """The answering node, and the peers whose heartbeats are not late."""
    return {status.node, *(link.node for link in status.links if link.presence == "alive")}
