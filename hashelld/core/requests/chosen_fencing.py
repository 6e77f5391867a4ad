"""A request to fence a node that names its operation is carried out with that one, or refused."""

from __future__ import annotations

from typing import TYPE_CHECKING

from hashelld.cib.properties import properties
from hashelld.model.ids import NodeId
from hashelld.model.wording import listed
from hashelld.takeover.devices import levels_for
from hashelld.wire.client import FENCE_OPERATIONS, FenceNode
from hashelld.wire.features import CHOSEN_FENCING


if TYPE_CHECKING:
    from hashelld.core.machines import Machines


def objection(machines: Machines, request: FenceNode) -> str:
    """Why the node might be fenced in another way than the request says; empty if it would not.

    An older daemon drops the operation, and any peer can become DC before the node is fenced. So all have to know it.
    """
    state, node, operation = machines.state, request.node, request.operation
    if not operation or request.confirm:
        return ""
    if operation not in FENCE_OPERATIONS:
        return f"'{operation}' is not a fencing operation: use off or reboot"
    usual, older = properties(state.log.cib).fence_operation, older_peers(machines)
    if older and operation != usual:
        return f"an older hashelld on {listed(older)} fences only by stonith-action ({usual}): upgrade it first"
    if operation != "off" or node not in state.members:
        return ""
    if state.off_nodes.is_off(node):
        return f"{node} counts as off, so it is not fenced. To cut its power: node power {node} off"
    if not levels_for(state.log.cib, node, machines.fencer.agents.caller):
        return f"no fencing device can switch {node} off"
    return ""


def older_peers(machines: Machines) -> tuple[NodeId, ...]:
    """The peers that are heard and cannot choose. Their release also lacks the agents Track and Vrrp."""
    state, peers = machines.state, machines.state.membership
    return tuple(one for one in peers.lacking(CHOSEN_FENCING) if peers.is_heard(one) and not state.is_arbiter(one))
