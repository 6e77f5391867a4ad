"""A request to fence a node that names its operation is carried out with that one, or refused."""

from __future__ import annotations

from typing import TYPE_CHECKING

from hashelld.core.properties import counts_on_watchdogs
from hashelld.model.ids import NodeId
from hashelld.takeover.devices import levels_for, why_unread
from hashelld.takeover.pills import START_SBD
from hashelld.takeover.topology import has_watchdog_level
from hashelld.takeover.watchdog import by_hand
from hashelld.wire.client import FENCE_OPERATIONS, FenceNode


if TYPE_CHECKING:
    from hashelld.core.machines import Machines


def objection(machines: Machines, request: FenceNode) -> str:
    """Why the node might be fenced in another way than the request says; empty if it would not."""
    state, node, operation = machines.state, request.node, request.operation
    if not request.confirm and (unread := _unread(machines, node)):
        return f"no device can fence {node}: {unread}; {START_SBD}"
    if not request.confirm and (unpromised := _unpromised(machines, node)):
        return f"no device can fence {node}, and its watchdog does not count: {unpromised}; {by_hand(node)}"
    if not operation or request.confirm:
        return ""
    if operation not in FENCE_OPERATIONS:
        return f"'{operation}' is not a fencing operation: use off or reboot"
    if operation != "off" or node not in state.members:
        return ""
    if state.off_nodes.is_off(node):
        return f"{node} counts as off, so it is not fenced. To cut its power: node power {node} off"
    if not levels_for(state.log.cib, node, machines.fencer.agents.caller):
        return f"no fencing device can switch {node} off"
    return ""


def _unread(machines: Machines, node: NodeId) -> str:
    """Why a node cannot be fenced that has only poison pills. A request would leave it unclean for no purpose."""
    state, cib = machines.state, machines.state.log.cib
    if node not in state.members or not machines.pills.objection(node):
        return ""
    has_watchdog = counts_on_watchdogs(cib, state.settings, state.electorate) and has_watchdog_level(cib, node)
    if has_watchdog or state.off_nodes.is_off(node) or levels_for(cib, node, machines.fencer.agents.caller):
        return ""
    return why_unread(cib, node, machines.fencer.agents.caller, has_to_end=False)


def _unpromised(machines: Machines, node: NodeId) -> str:
    """The same for a node that has only its watchdog."""
    state, dc = machines.state, machines.role.dc
    if dc is None or node not in state.members or state.off_nodes.is_off(node):
        return ""
    return "" if levels_for(state.log.cib, node, machines.fencer.agents.caller) else dc.nodes.why_not_stopped(node)
