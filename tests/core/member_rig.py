"""Node a with all its parts, as a member that has joined its DC b. Tests decide when its agents end."""

from __future__ import annotations

from hashelld.core.effects import RunAgent
from hashelld.core.events import AgentEnded, Event, Woken
from hashelld.core.node import Node
from hashelld.core.state import NodeState
from hashelld.model.ids import Millis
from hashelld.wire.peer import Body, JoinRequest, Order
from tests.core.lrm.lrm_rig import act
from tests.core.node_rig import FOUNDED, A, B, Effects, NodeRig


def order(call: int, operation: str) -> Order:
    """An order for the resource vip."""
    return Order(call, act(operation, node=A))


def agents(effects: Effects) -> list[str]:
    """The operations whose agents begin."""
    return [agent.label.split("_")[1] for agent in effects.of(RunAgent)]


class MemberRig(NodeRig):
    """One of three nodes. Order 1 has started the resource vip here. `cib` has further statements."""

    def __init__(self, cib: str = "") -> None:
        super().__init__(cib=f"primitive vip ocf:heartbeat:Dummy\n{cib}", heard="c")
        self.hear(B, is_quorate_dc=True, promised=FOUNDED)
        self.node.start(self.now)
        self.tell(JoinRequest())
        self.end_agent(self.tell(order(1, "start")))

    def make_state(self) -> NodeState:
        self.node = Node(self.now, self.settings, self.stored, lambda low, _: low)
        return self.node.state

    def step(self, event: Event) -> Effects:
        return Effects(self.node.step(self.now, event))

    def tell(self, body: Body) -> Effects:
        """A message of the DC arrives."""
        return self.step(self.message(B, body, epoch=FOUNDED))

    def end_agent(self, effects: Effects) -> Effects:
        """The only agent among these effects succeeds."""
        (agent,) = effects.of(RunAgent)
        return self.step(AgentEnded(run=agent.run, rc=0))

    def run(self, span_ms: Millis) -> Effects:
        """Time passes while the daemon runs."""
        effects = Effects()
        for _ in range(span_ms // self.settings.keepalive_ms):
            self.wait(self.settings.keepalive_ms)
            effects += self.step(Woken())
        return effects
