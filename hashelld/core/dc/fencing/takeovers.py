"""What the DC waits for before it starts the resources of a lost node elsewhere. Only the status uses this."""

from __future__ import annotations

from hashelld.cib.maintenance import is_in_maintenance
from hashelld.cib.properties import properties
from hashelld.core.dc.fencing.survivors import Survivors
from hashelld.core.dc.nodes.nodes import ClusterNodes
from hashelld.core.fencing.fencer import Fencer
from hashelld.core.state import NodeState
from hashelld.model.ids import Millis, NodeId
from hashelld.takeover.devices import levels_for
from hashelld.wire.work import CONFIRMATION, QUORUM_DISK, RESTART_GRACE, TAKEOVER_DELAY, WATCHDOG, Takeover


Waiting = tuple[str, Millis | None]
"""What is waited for (`Takeover.waits_for`), and when that ends."""


def takeover(state: NodeState, node: NodeId, waiting: Waiting) -> Takeover:
    """A wait as it is reported, with its time by the wall clock."""
    waits_for, due_ms = waiting
    return Takeover(node=node, waits_for=waits_for, due_ms=0 if due_ms is None else due_ms + state.wall_offset_ms)


def is_replaceable(state: NodeState, node: NodeId) -> bool:
    """Is it another node that is not heard, and whose resources would start elsewhere once it counts as off?"""
    if node == state.node or node not in state.members or state.is_arbiter(node) or state.membership.is_heard(node):
        return False
    if state.off_nodes.is_off(node) or properties(state.log.cib).is_in_maintenance:
        return False
    return not is_in_maintenance(state.log.cib, node)


def takeovers_of(
    now: Millis, state: NodeState, cluster_nodes: ClusterNodes, fencer: Fencer, survivors: Survivors
) -> tuple[Takeover, ...]:
    """The takeovers that this DC waits with."""
    found = []
    for node in cluster_nodes.places:
        if not is_replaceable(state, node):
            continue
        if state.membership.is_restarting(node):
            found.append(takeover(state, node, (RESTART_GRACE, state.membership.grace_ends_ms(node))))
        elif cluster_nodes.is_unaccounted(now, node):
            found.append(takeover(state, node, _for_lost(now, node, state, cluster_nodes, fencer, survivors)))
    return tuple(found)


def unpromised_of(state: NodeState, cluster_nodes: ClusterNodes) -> dict[NodeId, str]:
    """`StatusIs.unpromised`. A connected node is left out: it is just about to promise.

    A lost node is named in maintenance, too, so that the shell can tell what the end of the maintenance leads to.
    """
    if state.settings.watchdog is None or state.log.applied is None:
        return {}

    def is_lasting(node: NodeId) -> bool:
        is_connected = node == state.node or node in state.membership.near
        return not is_connected and state.absences.left_running(node) is None

    nodes = (node for node in cluster_nodes.places if node in state.members and not state.off_nodes.is_off(node))
    return {node: why for node in filter(is_lasting, nodes) if (why := cluster_nodes.why_not_stopped(node))}


def _for_lost(
    now: Millis, node: NodeId, state: NodeState, cluster_nodes: ClusterNodes, fencer: Fencer, survivors: Survivors
) -> Waiting:
    cib = state.log.cib
    has_fencing = properties(cib).has_fencing
    levels = levels_for(cib, node, fencer.agents.caller) if has_fencing else ()
    if cluster_nodes.why_not_stopped(node) and not levels:
        return CONFIRMATION, None
    if has_fencing:
        waiting = fencer.waiting(node)
        is_distrusted = bool(levels) and all(fencer.distrust.why(node, level) for level in levels)
        is_stuck = survivors.has_given_up(node) or (is_distrusted and waiting[0] != WATCHDOG)
        return (CONFIRMATION, None) if is_stuck else waiting
    due_ms = cluster_nodes.takeover_ms(node)
    needs_disk = state.electorate.arbiter is not None and not state.has_quorum(state.reliable)
    return (QUORUM_DISK, None) if needs_disk and now >= due_ms else (TAKEOVER_DELAY, due_ms)
