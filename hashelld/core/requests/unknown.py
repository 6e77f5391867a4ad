"""What the answering node does not know: on which nodes it is unclear what is running, and since when."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

import msgspec

from hashelld.cib.migratable import migratable
from hashelld.cib.view import NodeView
from hashelld.core.dc.summary import Phase, Summary
from hashelld.core.log import TAKEOVER_DELAY
from hashelld.model.ids import Millis, NodeId
from hashelld.wire.unknown import Unknown


if TYPE_CHECKING:
    from hashelld.core.machines import Machines


def is_told(machines: Machines) -> bool:
    """Does a DC report the other nodes to this one? What an earlier DC reported is out of date.

    A deleted node and a former arbiter still hear the DC, but get no more reports.
    """
    state, role = machines.state, machines.role
    is_outside = state.is_spare_arbiter(state.node) or not (state.log.is_empty or state.node in state.log.names)
    return role.heard is not None and role.told_by == role.heard and not is_outside


def nodes_of(machines: Machines) -> tuple[NodeView, ...]:
    """The nodes as the DC reports them. Of itself a node knows better; without a DC, it knows only itself."""
    state, picture = machines.state, machines.role.picture
    nodes = picture if is_told(machines) else tuple(_without_dc(machines, view) for view in picture)
    if state.is_arbiter(state.node):
        return nodes
    before = next((view for view in nodes if view.node == state.node), None)
    own = _own(machines, before)
    if own == before:
        return nodes
    return tuple(own if view is before else view for view in nodes) if before is not None else (*nodes, own)


def _own(machines: Machines, told: NodeView | None) -> NodeView:
    """This node, with the results of its own agents, even if others consider it lost."""
    status = machines.lrm.status()
    if told is None:
        node = machines.state.node
        return NodeView(node=node, pending=True, is_remote_member=machines.state.is_remote(node), status=status)
    is_pending = told.pending or not told.online
    return msgspec.structs.replace(told, unclean=False, pending=is_pending, status=status)


def _without_dc(machines: Machines, view: NodeView) -> NodeView:
    """What the last DC reported about a node; nothing, if this node does not hear that one."""
    if view.node == machines.state.node or not view.online:
        return view
    is_heard = machines.state.membership.is_heard(view.node)
    return msgspec.structs.replace(view, online=False, pending=is_heard, unclean=not is_heard)


def unknown_of(machines: Machines, nodes: tuple[NodeView, ...], summary: Summary) -> tuple[Unknown, ...]:
    """Every other node that may be running something that this node does not know of."""
    state = machines.state
    if not is_told(machines):
        configured = (node.id for node in state.log.cib.nodes if node.kind != "remote" or node.id in state.members)
        names = dict.fromkeys((*configured, *state.electorate.votes))
        others = (name for name in names if name != state.node and not state.is_arbiter(name))
        since_ms = machines.role.untold_ms + state.wall_offset_ms
        return tuple(Unknown(node=name, since_ms=since_ms) for name in others)
    return tuple(_told_unknown(machines, nodes, summary))


def _told_unknown(machines: Machines, nodes: tuple[NodeView, ...], summary: Summary) -> Iterator[Unknown]:
    """Nodes that are lost, not joined or not probed yet. The DC knows the past of a lost node if it was DC then."""
    state = machines.state
    is_settled = summary.phase == Phase.IDLE.value and not summary.blocked
    may_probe = bool(state.log.cib.resources) and not is_settled
    for view in nodes:
        since_ms = _silent_ms(machines, view.node) + state.wall_offset_ms
        is_fresh = view.online and not view.status.operations and may_probe
        if view.node == state.node or (view.online and not is_fresh):
            continue
        if view.unclean and view.status.operations:
            begun = tuple(resource for node, resource in summary.starting if node == view.node)
            arriving = sorted(state.log.cib.derived(migratable).difference(begun))  # No history tells of these.
            yield Unknown(node=view.node, since_ms=since_ms, has_history=True, resources=(*begun, *arriving))
        elif view.unclean or view.pending or _may_be_alive(machines, view):
            yield Unknown(node=view.node, since_ms=since_ms)
        elif is_fresh or view.status.operations:  # The latter has ended in maintenance.
            yield Unknown(node=view.node, since_ms=since_ms, has_history=True)


def _may_be_alive(machines: Machines, view: NodeView) -> bool:
    """Does the DC show a node as off without proof? This node may hear it, and its log may be ahead or behind."""
    state, applied = machines.state, machines.state.log.applied
    if view.online or applied is None or view.node not in state.members:
        return False
    by = applied.off_by.get(view.node)
    return by == TAKEOVER_DELAY or (by is None and not view.status.operations)


def _silent_ms(machines: Machines, node: NodeId) -> Millis:
    """Since when a node has been lost, or since when it has been there."""
    state = machines.state
    membership = state.membership
    if node not in membership.peers:
        return state.started_ms
    heard_ms = membership.heard_ms(node)
    return heard_ms if heard_ms is not None and not membership.is_heard(node) else membership.since_ms(node)
