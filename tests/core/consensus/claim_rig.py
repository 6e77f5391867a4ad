"""Node a of a two_node pair, with its claim and its fencer. Devices and the ping node answer when a test says so."""

from __future__ import annotations

from itertools import count
from typing import Any

from hashelld.core.consensus.two_node import TwoNodeClaim
from hashelld.core.effects import RunAgent
from hashelld.core.events import AgentEnded
from hashelld.core.fencing.fencer import Fencer
from hashelld.core.fencing.requests import FencingDone
from hashelld.core.settings import PingSettings
from hashelld.model.ids import Millis, NodeId
from hashelld.wire.fencing import LOST_QUORUM
from hashelld.wire.log import Electorate
from tests.core.fencing.fencing_rig import FABRIC, described
from tests.core.node_rig import FIRST, B, Effects, NodeRig, voters


PAIR = voters("ab", two_node=True)
POWER_DEVICE = "primitive power stonith:fence_power params pcmk_host_list=b\n"
FABRIC_DEVICE = "primitive fabric stonith:fence_scsi params pcmk_host_list=b\n"
NO_FENCING = "property stonith-enabled=false"
GATEWAY = "192.0.2.1"
PING = PingSettings(targets={GATEWAY: (GATEWAY,)}, interval_ms=10_000, timeout_ms=200)


def fenced(**fields: Any) -> FencingDone:
    """The power device's report that the first incarnation of b is off, unless `fields` say otherwise."""
    usual: dict[str, Any] = {"target": B, "incarnation": FIRST, "operation": "reboot", "ok": True, "device": "power"}
    return FencingDone(**usual | fields)


class ClaimRig(NodeRig):
    """Node a is in sync and hears b. `delay_ms` is its fencing delay; `more` is for `NodeRig`."""

    def __init__(self, electorate: Electorate = PAIR, *, delay_ms: Millis = 0, **more: Any) -> None:
        super().__init__(electorate, **{"cib": POWER_DEVICE + FABRIC_DEVICE, "heard": "b"} | more)
        self.state.in_sync = True
        runs = count(1)
        self.fencer = Fencer(self.state, lambda: next(runs), lambda _: 0)
        self.claim = TwoNodeClaim(self.state, self.fencer, lambda _now, _peer: delay_ms)
        self.calls: list[RunAgent] = []
        """All calls of devices so far."""
        for run in self.fencer.agents.look(self.state.log.cib):
            metadata = FABRIC if run.argv[0].endswith("fence_scsi") else described("on", "off", "reboot")
            self.fencer.agents.on_agent_ended(AgentEnded(run=run.run, rc=0, stdout=metadata))

    def step(self, after_ms: Millis = 0) -> Effects:
        """Let time pass, and let the claim and the fencer act."""
        self.wait(after_ms)
        self.state.ping_nodes.set_time(self.now)
        self.claim.on_time(self.now)
        self.claim.carry_out(self.now, self.fencer.on_deadline(self.now, self._objection))
        self.state.ping_nodes.on_time(self.now)
        effects = self.take()
        self.calls += effects.of(RunAgent)
        return effects

    def lose_peer(self) -> Effects:
        """The step in which b is lost."""
        self.lose(B)
        return self.step()

    def device_succeeds(self) -> None:
        ended = AgentEnded(run=self.calls[-1].run, rc=0)
        self.claim.carry_out(self.now, self.fencer.on_agent_ended(self.now, ended, self._objection))

    def gateway_answers(self) -> Effects:
        self.state.ping_nodes.on_answered(GATEWAY, self.now)
        return self.step()

    def _objection(self, _: NodeId) -> str:
        return "" if self.claim.may_fence() else LOST_QUORUM
