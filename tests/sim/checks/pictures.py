"""S19: what a node has put together from differences is what their sender had."""

from __future__ import annotations

from functools import lru_cache
from typing import TYPE_CHECKING

import msgspec

from hashelld.core.dc.incidents.recorder import Memory, decoded_memory
from hashelld.wire.peer import Envelope, PictureChange, Report
from tests.sim.checks.violation import Violation


if TYPE_CHECKING:
    from hashelld.cib.view import NodeView
    from hashelld.core.node import Node
    from hashelld.model.history import NodeStatus
    from hashelld.model.ids import Epoch, Incarnation, NodeId


class Pictures:
    """Notes each status and each picture where it is made, and compares the copies with that."""

    def __init__(self) -> None:
        self._statuses: dict[tuple[NodeId, Incarnation, int], NodeStatus] = {}
        self._pictures: dict[tuple[Epoch, int], tuple[tuple[NodeView, ...], bytes, bytes]] = {}
        self.compared = 0

    def after_step(self, node: Node, taken: object) -> None:
        """A node has taken an event or a message."""
        state, dc, status = node.state, node.role.dc, node.machines.lrm.status()
        known = self._statuses.setdefault((state.node, state.incarnation, status.serial), status)
        if known is not status:
            self._compare(f"{state.node}'s status with the serial {status.serial}", status, known)
        if dc is not None and (edition := (dc.nodes.replication.epoch, dc.pictures.number)) not in self._pictures:
            self._pictures[edition] = (dc.pictures.views, dc.pictures.summary, dc.recorder.memory())
        if not isinstance(taken, Envelope):
            return
        if isinstance(taken.body, Report) and dc is not None and dc.nodes.is_joined(taken.sender):
            copy = dc.nodes.statuses[taken.sender].table.status()
            sent = self._statuses.get((taken.sender, state.membership.incarnation(taken.sender), copy.serial), copy)
            self._compare(f"{state.node}'s copy of the status of {taken.sender}", copy, sent)
        if isinstance(taken.body, PictureChange) and (picture := self._pictures.get(node.role.told.edition)):
            views, summary, memory = picture
            self._compare(f"{state.node}'s picture of the nodes", node.role.picture, views)
            self._compare(f"{state.node}'s summary", node.role.summary, summary)
            self._compare(f"{state.node}'s memory", _read(node.role.memory), _read(memory))

    def _compare(self, what: str, copy: object, sent: object) -> None:
        self.compared += copy is not sent
        if copy is not sent and copy != sent:
            raise Violation("S19", f"{what} is\n{copy}\nand not\n{sent}")


@lru_cache(maxsize=16)
def _read(encoded: bytes) -> Memory:
    """The memory without services of which nothing is known: merely asking for one makes it."""
    memory = decoded_memory(encoded)
    assert memory is not None
    services = {name: one for name, one in memory.services.items() if one.up or one.found or one.assumed_off or one.gap}
    return msgspec.structs.replace(memory, services=services)
