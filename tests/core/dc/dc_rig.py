"""Node a as DC. Tests decide which peers join and store its log, and what its plans and devices do."""

from __future__ import annotations

from itertools import count
from typing import Any

from hashelld.core.consensus.quorum_disk import QuorumDiskVote
from hashelld.core.dc.fencing.fencing import DcFencing
from hashelld.core.dc.handover import Offers
from hashelld.core.dc.nodes.nodes import ClusterNodes
from hashelld.core.dc.nodes.voters import Voters
from hashelld.core.events import AgentEnded
from hashelld.core.fencing.fencer import Fencer
from hashelld.model.action import Action, ActionKind
from hashelld.model.agents.device import FENCING_DEVICE
from hashelld.model.history import NodeStatus
from hashelld.model.ids import Epoch, Millis, NodeId, ResourceId
from hashelld.wire.log import Barrier, Change, Electorate, PathChange, PathState
from hashelld.wire.peer import Appended, Join
from tests.core.fencing.fencing_rig import FABRIC, POWER
from tests.core.node_rig import FIRST, A, C, NodeRig


IPMI = "primitive ipmi stonith:fence_x params pcmk_host_check=none\n"
SAN = "primitive san stonith:fence_scsi params pcmk_host_check=none meta provides=unfencing\n"
NAS = SAN.replace("san", "nas")
INDEX = 7
"""Of the action under way."""


def access(state: PathState | None, devices: str = "san") -> PathChange:
    """An entry about the access of c; None: it is open."""
    return PathChange(node=C, incarnation=FIRST, devices=tuple(map(ResourceId, devices.split())), state=state)


class DcRig(NodeRig):
    """The DC of epoch 2, which no peer has joined yet."""

    def __init__(self, electorate: Electorate | str = "abc", *, has_barrier: bool = True, **given: Any) -> None:
        super().__init__(electorate, **given)
        self.disk = QuorumDiskVote(self.state)
        self.fencer = Fencer(self.state, count(1).__next__, lambda _: 0)
        self.elect(has_barrier=has_barrier)

    def elect(self, *, has_barrier: bool = True) -> None:
        """It is elected in the next epoch."""
        state = self.state
        state.accept(Epoch(state.promised + 1, A))
        self.nodes = ClusterNodes(state, self.disk, self.fencer.agents, Offers(state), self.now)
        self.voters = Voters(state, self.disk, self.nodes)
        self.add(Barrier(), epoch=state.epoch, is_acknowledged=has_barrier)
        self.nodes.take_replan_reasons()

    def join(self, peer: NodeId) -> None:
        self.nodes.on_join(peer, Join(NodeStatus(node=peer)))

    def store(self, peer: NodeId) -> None:
        """The peer reports that it has stored the whole log."""
        self.nodes.replication.on_appended(self.now, peer, Appended(self.state.log.version, matches=True))

    def ordered(self) -> list[Change]:
        """What it has appended to the log since effects were last taken."""
        return [entry.change for write in self.take().writes for entry in write.entries]


class RecordedSteps:
    """The controller's side of `Steps`: it keeps what it is told."""

    def __init__(self) -> None:
        self.transition_number = 1
        self.index: int | None = INDEX
        self.awaited: list[tuple[int, int]] = []
        self.ended: list[tuple[int, int, bool]] = []
        self.left_out: list[int] = []
        self.rests_until_ms: Millis | None = None
        self.orders: list[tuple[int, NodeId | None]] = []
        self.switches: list[str] = []

    def fencing_index(self, target: NodeId, device: ResourceId | None) -> int | None:
        return self.index

    def wait_for(self, serial: int, index: int) -> None:
        self.awaited.append((serial, index))

    def finished(self, transition: int, index: int, *, is_ok: bool) -> None:
        self.ended.append((transition, index, is_ok))

    def leave_out(self, index: int) -> None:
        self.left_out.append(index)

    def rest_until(self, moment: Millis) -> None:
        self.rests_until_ms = moment

    def order(self, now: Millis, wall_ms: int, transition: int, index: int, action: Action) -> None:
        self.orders.append((transition, action.node))

    def order_switch(self, now: Millis, wall_ms: int, action: Action) -> None:
        self.switches.append(f"{action.node}: {action.resource} {action.operation}")


class FencingDc(DcRig):
    """The DC of a, b and c, which hear each other. `fabric` is the metadata of fence_scsi."""

    def __init__(self, cib: str = IPMI, *, fabric: str = FABRIC, **given: Any) -> None:
        super().__init__(cib=cib, heard="bc", **given)
        for run in self.fencer.agents.look(self.state.log.cib):
            self.fencer.agents.on_agent_ended(
                AgentEnded(run=run.run, rc=0, stdout=fabric if "scsi" in run.label else POWER)
            )
        self.steps = RecordedSteps()
        self.fencing = DcFencing(self.steps, self.state, self.nodes, self.fencer)

    def all_lose_c(self) -> None:
        self.hear("b", hears=(A,))
        self.lose(C)

    def begin(self, operation: str = "off", node: NodeId = C, device: str = "", delay_s: int = 0) -> None:
        """A planned action begins; with a device, it only cuts off the node's access."""
        meta = {"priority-fencing-delay": str(delay_s)} | ({FENCING_DEVICE: device} if device else {})
        self.fencing.begin(self.now, 0, INDEX, Action(kind=ActionKind.FENCE, node=node, operation=operation, meta=meta))
        self.fencing.on_time(self.now, 0)

    def acknowledge(self) -> None:
        """A quorum has stored one more entry."""
        log = self.state.log
        (entry,) = log.acknowledge(log.point(log.acknowledged.serial + 1)[0])
        self.fencing.on_acknowledged(entry)
        self.fencing.on_time(self.now, 0)
