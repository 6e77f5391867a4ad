"""Node a with a poison-pill device. Tests decide what it sees of its own sbd."""

from __future__ import annotations

from typing import Any

from hashelld.core.events import SbdSeen
from hashelld.core.fencing.pills import Pills
from tests.core.node_rig import Effects, NodeRig


DEVICE = "primitive pill stonith:fence_sbd params devices=/x"
RUNNING, GONE = SbdSeen(process="1", slots={"/x": "a"}), SbdSeen()


class PillsRig(NodeRig):
    def __init__(self, cib: str = DEVICE, sbd: SbdSeen | None = None, **more: Any) -> None:
        super().__init__(cib=cib, **more)
        self.pills = Pills(self.state)
        self.first_effects = self.turn()
        if sbd is not None:
            self.see(sbd)

    def turn(self) -> Effects:
        self.pills.on_time(self.now)
        return self.take()

    def see(self, sbd: SbdSeen) -> list[str]:
        """Returns the log events."""
        self.pills.on_seen(self.now, sbd)
        return self.take().notes
