"""Two nodes (two_node): a node that has lost its peer makes sure that the peer is off, then continues alone.

Only a node whose log is up to date may do so. Instead of fencing, it is enough that the peer left cleanly, or that its
store is empty (hashelld-arbitration(7), TWO NODES).
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

import msgspec

from hashelld.core.effects import Effect
from hashelld.core.fencing.fencer import Fencer
from hashelld.core.fencing.requests import FencingDone
from hashelld.core.log import TAKEOVER_DELAY
from hashelld.core.membership.presence import Presence
from hashelld.core.properties import fencing_operation, has_fencing
from hashelld.core.quorum.ping_nodes import Reach
from hashelld.core.state import NodeState
from hashelld.model.ids import Incarnation, Millis, NodeId


RETRY_MS: Final = 5_000
_SILENT: Final = "claim-ping"


class Confirmed(msgspec.Struct, frozen=True):
    """The peer is off, or has left, since this incarnation of it."""

    peer: NodeId
    incarnation: Incarnation
    by: str


class TwoNodeClaim:
    """The claim of one node to continue alone. `confirmed` is set when it may, and cleared when the peer is heard
    again.
    """

    def __init__(self, state: NodeState, fencer: Fencer, delay_ms: Callable[[Millis, NodeId], Millis]) -> None:
        self._state = state
        self._fencer = fencer
        self._delay_ms = delay_ms
        self.confirmed: Confirmed | None = None
        self._is_begun = False
        self._is_fencing = False
        self._retry_ms: Millis | None = None
        self._unqualified_ms: Millis | None = None
        """When the ping nodes were last known not to answer since the peer was lost."""

    @property
    def peer(self) -> NodeId | None:
        """The other node of a pair; None if the cluster is no pair, or is changing."""
        electorate = self._state.electorate
        is_pair = electorate.two_node and len(electorate.votes) == 2 and self._state.node in electorate.votes
        if not is_pair or not self._state.log.is_settled:
            return None
        return next(name for name in electorate.votes if name != self._state.node)

    @property
    def is_possible(self) -> bool:
        """May this node continue alone if it loses its peer? Until then, its resources are frozen."""
        state = self._state
        return self.peer is not None and state.in_sync and state.may_vote and not state.is_leaving

    def is_wanted(self) -> bool:
        """Is the peer lost, so that this node has to act?"""
        peer = self.peer
        if peer is None or not self.is_possible:
            return False
        state = self._state
        return state.membership.presence(peer) is Presence.LOST or state.off_nodes.is_off(peer) or state.is_blank(peer)

    @property
    def freezes(self) -> bool:
        """Do resources here keep running, whatever no-quorum-policy says? Not if ping nodes are lost, too."""
        return self.is_possible and not (self._is_in_doubt() and self._reach is Reach.NO)

    def may_fence(self) -> bool:
        """May this node call a fencing device?"""
        return self.is_wanted() and self._reach is Reach.YES

    def _is_in_doubt(self) -> bool:
        """Is the peer only silent? A peer that left, or whose store is empty, cannot be running anything."""
        state, peer = self._state, self.peer
        if peer is None or self.confirmed is not None or not self.is_wanted():
            return False
        return not state.off_nodes.is_off(peer) and not state.is_blank(peer)

    @property
    def _reach(self) -> Reach:
        return self._state.qualification(frozenset({self._state.node}))

    def on_time(self, now: Millis) -> None:
        """Take the next step."""
        peer = self.peer
        if peer is None or not self.is_wanted():
            self.rest()
            return
        state = self._state
        if not self._is_begun:
            self._is_begun = True
            state.note("claim.begun", peer=peer)
        incarnation = state.incarnation_of(peer)
        if self.confirmed is not None:
            if self.confirmed.incarnation != incarnation:
                self.confirmed = None
            return
        self._make_sure(now, peer, incarnation)

    def _make_sure(self, now: Millis, peer: NodeId, incarnation: Incarnation) -> None:
        """The peer is off, or has to be fenced."""
        state = self._state
        if state.off_nodes.is_off(peer):
            self._confirm(peer, incarnation, "left")
        elif state.is_blank(peer):
            self._confirm(peer, incarnation, "empty store")
        elif not self._is_qualified(now, peer) or now < self._heard_by_ms:
            return
        elif not has_fencing(state.log.cib):
            if now >= self._takeover_ms(peer):
                self._confirm(peer, incarnation, TAKEOVER_DELAY)
        elif not state.log.cib.is_in_maintenance:
            self._fence(now, peer, incarnation)

    def _is_qualified(self, now: Millis, peer: NodeId) -> bool:
        """Do enough ping nodes answer? A node that has lost them, too, may be the one that is cut off."""
        state, reach = self._state, self._reach
        if reach is Reach.NO:
            self._unqualified_ms = now
        if reach is Reach.NO and _SILENT not in state.notices:
            state.note("claim.unqualified", peer=peer)
            state.notices[_SILENT] = (
                f"{peer} is lost, and ping nodes do not answer: this node does not take over, because "
                "it may be the one that is"
                f" cut off; if you know that {peer} is off: node fence {peer} --confirm"
            )
        elif reach is Reach.YES:
            state.notices.pop(_SILENT, None)
        return reach is Reach.YES

    def deadline(self, now: Millis) -> Millis | None:
        """When something is due because time has passed."""
        peer = self.peer
        if peer is None or not self._is_begun or self.confirmed is not None:
            return None
        is_fencing = has_fencing(self._state.log.cib)
        moments = (self._retry_ms, self._heard_by_ms) if is_fencing else (self._takeover_ms(peer),)
        return min((moment for moment in moments if moment is not None and moment > now), default=None)

    def on_confirmed_by_hand(self, peer: NodeId, user: str) -> bool:
        """The administrator confirms that the peer is off. False: this node is not waiting for that."""
        if peer != self.peer or not self.is_wanted():
            return False
        self._confirm(peer, self._state.incarnation_of(peer), f"admin {user}")
        return True

    def on_fenced(self, now: Millis, done: FencingDone) -> None:
        """Fencing ended. Its confirmation holds only for the incarnation of the peer that was lost."""
        self._is_fencing = False
        state = self._state
        if done.target != self.peer or not self.is_wanted():
            return
        is_doubtful = self._fencer.history.is_doubtful(done)
        if done.ok and done.incarnation == state.incarnation_of(done.target) and not is_doubtful:
            self._confirm(done.target, done.incarnation, done.device)
            return
        reason = done.reason or f"{done.device} was wrong about {done.target} before"
        state.note("claim.failed", peer=done.target, reason=reason)
        state.notices["claim"] = f"fencing of {done.target} failed ({reason}); resources are frozen"
        self._retry_ms = now + RETRY_MS

    def _fence(self, now: Millis, peer: NodeId, incarnation: Incarnation) -> None:
        if self._is_fencing or (self._retry_ms is not None and now < self._retry_ms):
            return
        device = self._has_fenced(peer, incarnation)
        if device:
            self._confirm(peer, incarnation, device)
            return
        self._is_fencing, self._retry_ms = True, None
        cib = self._state.log.cib
        operation, delay_ms = fencing_operation(cib), self._delay_ms(now, peer)
        outcomes = self._fencer.request(now, cib, peer, incarnation, operation, delay_ms, has_to_end=True)
        self.carry_out(now, outcomes)

    def _has_fenced(self, peer: NodeId, incarnation: Incarnation) -> str:
        """The device with which this node fenced the peer as DC, if the peer fell silent at that moment."""
        found = self._fencer.history.success(peer, incarnation)
        if found is None or not found.done.ends_daemon:
            return ""
        heard_ms = self._state.membership.heard_ms(peer)
        has_echo = heard_ms is not None and heard_ms > found.ended_ms + self._state.settings.warntime_ms
        return "" if has_echo else found.done.device

    def carry_out(self, now: Millis, outcomes: list[Effect | FencingDone]) -> None:
        """Forward what the fencer returned."""
        for outcome in outcomes:
            if isinstance(outcome, FencingDone):
                self.on_fenced(now, outcome)
            else:
                self._state.emit(outcome)

    def _confirm(self, peer: NodeId, incarnation: Incarnation, by: str) -> None:
        self.confirmed = Confirmed(peer, incarnation, by)
        self._drop_notices()
        self._state.note("claim.confirmed", peer=peer, by=by)

    def rest(self) -> None:
        """Begin anew: the peer is heard, or this node is DC."""
        if self._is_fencing and self.peer is not None:
            self._fencer.cancel(self.peer, self._state.incarnation_of(self.peer))
        self.confirmed, self._is_begun, self._is_fencing, self._retry_ms = None, False, False, None
        self._unqualified_ms = None
        self._drop_notices()

    def _drop_notices(self) -> None:
        for key in ("claim", _SILENT):
            self._state.notices.pop(key, None)

    @property
    def _heard_by_ms(self) -> Millis:
        """After an outage of the network, a ping node may answer before the peer is heard: give the peer its time.

        While this node was cut off, the peer may have taken over.
        """
        return 0 if self._unqualified_ms is None else self._unqualified_ms + self._state.settings.deadtime_ms

    def _takeover_ms(self, peer: NodeId) -> Millis:
        """For the whole delay, was the peer not heard while the ping nodes answered?"""
        began_ms = max(self._state.membership.since_ms(peer), self._unqualified_ms or 0)
        return max(began_ms + self._state.settings.takeover_ms, self._heard_by_ms)
