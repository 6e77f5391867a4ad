"""What the DC is doing: its phase, and the summary that it sends to the other nodes with the state of the cluster.

- Daemons of different versions exchange the summary. Its fields and the values of `Phase` keep their names, and a new
  field needs a default.
- A node keeps the last summary when the DC is gone, so what it reads there may be of an earlier DC.
"""

from __future__ import annotations

from enum import Enum
from functools import lru_cache
from typing import Final

import msgspec

from hashelld.cib.view import Unmanaged
from hashelld.model.ids import NO_VERSION, NodeId, ResourceId, Version
from hashelld.policy.recoveries import Recoveries
from hashelld.wire.client import Fenced
from hashelld.wire.work import Block, Replanning, Takeover, UnderWay, Unplanned


class Phase(Enum):
    """What a node is doing; the first five are for any node, the rest for the DC."""

    STARTING = "starting"
    ELECTING = "electing"
    CLAIMING = "claiming"
    FOLLOWING = "following"
    LEAVING = "leaving"
    JOINING = "joining"
    EXECUTING = "executing"
    WAITING = "waiting"
    IDLE = "idle"


class Summary(msgspec.Struct, frozen=True):
    """What the DC is doing; sent with the state of the nodes."""

    phase: str
    version: Version
    """The newest acknowledged version of the log."""
    in_flight: tuple[str, ...]
    """The labels of the orders that are not answered yet."""
    pending: int
    """How many actions of the transition are not done, those under way included."""
    blocked: tuple[str, ...]
    fencing: tuple[str, ...]
    fenced: tuple[Fenced, ...] = ()
    """The newest finished fencing requests.

    The next DC adopts them. Without them it would believe a device that is known to be wrong about a node.
    """
    starting: tuple[tuple[NodeId, ResourceId], ...] = ()
    """Resources that were ordered to become active, without an answer yet: they may be active."""
    under_way: tuple[UnderWay, ...] = ()
    """The open orders for operations of resources. Times, here and below, are by the DC's wall clock."""
    takeovers: tuple[Takeover, ...] = ()
    replanning: Replanning | None = None
    newest_order: int = 0
    """The number of the newest order: the state of the nodes contains all that led to it."""
    unplanned: Unplanned | None = None
    is_disk_answering: bool = False
    """The DC reads the quorum disk. Said only if there are remote nodes, which cannot see that themselves."""
    unpromised: dict[NodeId, str] = {}
    """`StatusIs.unpromised`."""
    to_fence: tuple[NodeId, ...] = ()
    """The nodes that the newest plan fences. Connected ones are among them, for example after a failed stop."""
    waits: tuple[str, ...] = ()
    """What the DC has been waiting for too long, each with the way out."""
    unmanaged: Unmanaged = Unmanaged()
    recoveries: Recoveries = Recoveries()
    new: tuple[ResourceId, ...] = ()
    """`ClusterView.new`."""
    blocks: tuple[Block, ...] = ()
    """`StatusIs.blocks`."""
    left_out: tuple[NodeId, ...] = ()
    """The nodes that `waits` tells of as left out."""


NO_SUMMARY: Final = Summary("", NO_VERSION, (), 0, (), ())


@lru_cache(maxsize=1)  # A node that leaves, or holds queries back, reads the same one at every step.
def last_summary(encoded: bytes) -> Summary:
    """Decode the summary that a DC, perhaps an earlier one, has sent; `NO_SUMMARY` if none has."""
    return msgspec.msgpack.decode(encoded, type=Summary) if encoded else NO_SUMMARY
