"""Tells a daemon that was stopped from one that has failed, so that a clean stop causes no warning.

Only the daemon's log, the record of incidents and the time for a unit's stop use this. It relies on entries that are
not acknowledged yet and on what peers say of themselves, so no vote, fencing or takeover may depend on it.

After a clean stop, events such as `peer.lost` have the level `info` or `debug`. A node still logs an error if it is
left without quorum, or finds none within `initdead` after its start.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from hashelld.cib.properties import properties
from hashelld.core.log import LEFT
from hashelld.core.membership.presence import Presence, PresenceChanged


if TYPE_CHECKING:
    from hashelld.cib.view import NodeView
    from hashelld.core.state import NodeState
    from hashelld.model.ids import NodeId


def on_presence(state: NodeState, change: PresenceChanged, picture: tuple[NodeView, ...]) -> None:
    """The presence of a peer has changed. `picture` is what the DC last reported."""
    if change.is_new_incarnation or change.after is Presence.ALIVE:
        state.shown_leaving -= {change.peer}
    elif any(view.node == change.peer and view.is_leaving for view in picture):
        state.shown_leaving |= {change.peer}


def has_stopped(state: NodeState, peer: NodeId) -> bool:
    """Is the peer's silence that of a clean stop?

    That it said it would leave is not enough, because it may have crashed on its way. That only counts where no
    departure is recorded: in the maintenance of the cluster, and when all nodes stop together.
    """
    tail = state.log.tail
    if tail is not None and tail.off_by.get(peer) == LEFT and tail.off.get(peer) == state.incarnation_of(peer):
        return True
    if state.absences.left_running(peer) is not None:
        return True
    is_leaving = peer in state.shown_leaving or peer in state.membership.leaving
    return is_leaving and (properties(state.log.cib).is_in_maintenance or _are_all_leaving(state))


def is_paused(state: NodeState, peer: NodeId) -> bool:
    """Was its daemon stopped in maintenance, and does it only count as off because fencing is disabled?"""
    return state.off_nodes.is_assumed_off(peer) and has_stopped(state, peer)


def explains_lost_quorum(state: NodeState) -> bool:
    """Have all missing voters stopped cleanly, while this node leaves too, or one of a pair can continue alone?"""
    voters = state.electorate.votes.keys()
    missing = voters - state.membership.heard - {state.node}
    is_half_of_pair = state.electorate.two_node and len(voters) == 2 and len(missing) == 1
    return (state.is_leaving or is_half_of_pair) and all(has_stopped(state, peer) for peer in missing)


def is_cluster_ending(state: NodeState) -> bool:
    """Does this node leave a cluster in which no DC will follow, because the other voters have stopped or are off?"""
    heard = state.membership.heard
    missing = state.electorate.votes.keys() - heard - {state.node}
    if not all(has_stopped(state, peer) or state.off_nodes.is_off(peer) for peer in missing):
        return False
    return _are_all_leaving(state) or (bool(missing) and not state.has_quorum(frozenset({state.node, *heard})))


def explains_missed(state: NodeState, dc: NodeId) -> bool:
    """Has this DC given up its role because it, or the other node of its pair, was stopped?"""
    if not state.membership.is_heard(dc):
        return has_stopped(state, dc)
    voters = state.electorate.votes if state.electorate.two_node else {}
    # After a quick restart, the new daemon may be heard before the DC has said that it gave up.
    is_back = properties(state.log.cib).is_in_maintenance and any(map(state.membership.is_restarting, voters))
    is_alone = is_back or any(has_stopped(state, peer) for peer in voters)
    return dc in state.membership.leaving or state.is_arbiter(dc) or is_alone


def _are_all_leaving(state: NodeState) -> bool:
    return state.is_leaving and state.membership.heard <= state.membership.leaving
