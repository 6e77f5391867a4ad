"""Two nodes (two_node): a node that has lost its peer makes sure that the peer is off, then continues alone.

The quorum of a pair is both nodes. In a *claim*, the confirmation that the peer is off replaces the peer's vote
(hashelld-safety(7), TWO NODES).

- Only a node that is in sync may claim. One that has just started may lack what its peer acknowledged alone.
- Only devices that end the peer's daemon count, whether the claim calls them or a DC did. A peer that is merely cut off
  from its storage would claim, too.
- No device is needed if the peer left cleanly, ended in its own maintenance or says that it has lost stored data,
  or if an administrator confirms that it is off. A peer that has lost data can neither vote nor claim. It is not off:
  it has to join, or be fenced, before anything is taken over from it.
- A confirmation holds for one incarnation of the peer. A later one may be running resources again.
- With ping nodes, a node acts against a silent peer only while they answer: it may be the one that is cut off.
- A node that has lost its gateway, too, waits before it fences, so that a peer that clients can reach wins.
- Unless the user has written a delay, one node waits by default, so that the two do not switch each other off.
- Resources keep running during a claim, unless the ping nodes are lost, too. Every failover would otherwise begin with
  an outage on the survivor.

With fencing disabled, a claim succeeds after `takeover_delay`, and nothing keeps both nodes from continuing alone.

A node that is not in sync waits for a force-start if its peer has lost data: the peer may have gone on alone, and
forgotten it.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

import msgspec

from hashelld.cib.document import Cib
from hashelld.cib.properties import properties
from hashelld.core import clean_stops
from hashelld.core.effects import Effect, Level
from hashelld.core.fencing.failed_stops import stays_off
from hashelld.core.fencing.fencer import Fencer
from hashelld.core.fencing.requests import FencingDone
from hashelld.core.fencing.retries import Retries
from hashelld.core.log import DAMAGED_STORE, EMPTY_STORE, MAINTENANCE, TAKEOVER_DELAY
from hashelld.core.membership.presence import Presence
from hashelld.core.quorum.ping_nodes import Reach
from hashelld.core.state import NodeState
from hashelld.model.ids import Incarnation, Millis, NodeId
from hashelld.takeover.devices import DefaultDelay, Device, default_delay, leaves_running, levels_for
from hashelld.wire import work
from hashelld.wire.features import DEFAULT_DELAY


SILENT_NOTICE: Final = "claim-ping"
TIE_WAIT_MS: Final[Millis] = 10_000
"""On a one-way link, both nodes begin together. If no delay parts them, the one that still hears waits so long."""
ISOLATED_WAIT_MS: Final[Millis] = 20_000
"""An isolated node waits for the longest fencing delay, and then gives its peer's device so long to cut the power."""


class Confirmed(msgspec.Struct, frozen=True):
    """This incarnation of the peer is off, or has left. `by` names the device, the person or the reason."""

    peer: NodeId
    incarnation: Incarnation
    by: str


class TwoNodeClaim:
    """The claim of one node to continue alone."""

    def __init__(self, state: NodeState, fencer: Fencer, delay_ms: Callable[[Millis, NodeId], Millis]) -> None:
        self._state = state
        self._fencer = fencer
        self._delay_ms = delay_ms
        self.confirmed: Confirmed | None = None
        """While this is set, the node may elect itself. It is cleared when the lost peer is back, or a later
        incarnation of it is known: the node would otherwise become DC beside a peer that runs.
        """
        self._is_begun = False
        self._is_fencing = False
        self._retries = Retries()
        self._unqualified_ms: Millis | None = None
        """When the ping nodes were last known not to answer since the peer was lost. Waiting times count from here:
        until then, this node may have been the one that was cut off.
        """
        self._is_isolated = False
        self._yields_until_ms: Millis = 0
        self._tie_ends_ms: Millis = 0

    @property
    def peer(self) -> NodeId | None:
        """The other node of a pair; None if the cluster is not a pair, or its electorate is changing.

        A claim changes the electorate, and only one change may be under way at a time.
        """
        electorate = self._state.electorate
        is_pair = electorate.two_node and len(electorate.votes) == 2 and self._state.node in electorate.votes
        if not is_pair or not self._state.log.is_settled:
            return None
        return next(name for name in electorate.votes if name != self._state.node)

    @property
    def is_possible(self) -> bool:
        """May this node claim if it loses its peer?"""
        state = self._state
        return self.peer is not None and state.in_sync and state.may_vote and not state.is_leaving

    @property
    def has_default_delay(self) -> bool:
        """Is this a pair whose daemons both know the default delay?

        One of 0.5.0 waits `TIE_WAIT_MS` on a one-way link, whichever node it is. That would cancel the default out.
        """
        content = None if self.peer is None else self._state.membership.content(self.peer)
        return content is not None and content.has(DEFAULT_DELAY) and DEFAULT_DELAY in self._state.settings.features

    def is_wanted(self) -> bool:
        """May this node claim, and is its peer lost, off, or without a vote?"""
        peer = self.peer
        if peer is None or not self.is_possible:
            return False
        state = self._state
        return state.membership.presence(peer) is Presence.LOST or self._is_off(peer) or bool(self._loss(peer))

    @property
    def is_for_messages(self) -> bool:
        """Has a claim begun because the peer's messages stand still? Then the peer has to begin its own at once."""
        return self._is_begun and self.peer in self._state.membership.still

    @property
    def freezes(self) -> bool:
        """Do resources here keep running, whatever no-quorum-policy says? Not if ping nodes are lost, too."""
        return self.is_possible and not (self._is_in_doubt() and self._reach is Reach.NO)

    def may_fence(self) -> bool:
        """May this node call a fencing device?"""
        return self.is_wanted() and self._reach is Reach.YES

    def _is_in_doubt(self) -> bool:
        """Is the peer only silent, so that it may be claiming, too? One that is off or has lost stored data cannot."""
        peer = self.peer
        if peer is None or self.confirmed is not None or not self.is_wanted():
            return False
        return not self._is_off(peer) and not self._loss(peer) and not self._has_ended(peer)

    def _loss(self, peer: NodeId) -> str:
        """What the peer says that it has lost, as the reason of a claim; empty if that is no reason.

        This node is in sync, so it has all that was acknowledged, unless the peer went on alone without fencing it. A
        peer that has entries of a later epoch may have done so. A peer whose disk has just failed is about to end.
        """
        state = self._state
        if state.is_blank(peer):
            return EMPTY_STORE
        content = state.membership.content(peer)
        if content is None or not state.membership.is_heard(peer) or content.is_voter or content.is_leaving:
            return ""
        return DAMAGED_STORE if content.cluster and content.stored.epoch <= state.log.version.epoch else ""

    def _has_ended(self, peer: NodeId) -> bool:
        """Has the peer's daemon ended in the maintenance of its node? Its resources stay there."""
        left = self._state.absences.left_running(peer)
        return left is not None and left.incarnation == self._state.incarnation_of(peer)

    def _is_off(self, peer: NodeId) -> bool:
        """Does the log say that the peer is off? Not by devices that only cut off its access, as a DC may use them."""
        state, applied = self._state, self._state.log.applied
        if applied is None or not state.off_nodes.is_off(peer):
            return False
        return not leaves_running(applied.cib, peer, applied.off_by[peer], self._fencer.agents.caller)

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
            self._tie_ends_ms = now + TIE_WAIT_MS if self._is_tied(now, peer) else 0
            state.note("claim.begun", Level.DEBUG if clean_stops.has_stopped(state, peer) else None, peer=peer)
        incarnation = state.incarnation_of(peer)
        if self.confirmed is not None:
            if self.confirmed.incarnation != incarnation:
                self.confirmed = None
            return
        self._make_sure(now, peer, incarnation)

    def _make_sure(self, now: Millis, peer: NodeId, incarnation: Incarnation) -> None:
        """Confirm that the peer is off, fence it, or wait.

        In maintenance no device is called: the claim waits for the administrator's confirmation.
        """
        state = self._state
        if self._is_off(peer):
            self._confirm(peer, incarnation, "left")
        elif loss := self._loss(peer):
            self._confirm(peer, incarnation, loss)
        elif self._has_ended(peer):
            self._confirm(peer, incarnation, MAINTENANCE)
        elif not self._is_qualified(now, peer) or now < self._heard_by_ms:
            return
        elif not properties(state.log.cib).has_fencing:
            if now >= self._takeover_ms(peer):
                self._confirm(peer, incarnation, TAKEOVER_DELAY)
        elif not properties(state.log.cib).is_in_maintenance and not self._yields(now, peer):
            self._fence(now, peer, incarnation)

    def _yields(self, now: Millis, peer: NodeId) -> bool:
        """Does this node let its peer fence first? If both are isolated, they wait alike, and the delays decide.

        When the network comes back, the gateway may answer before the peer is heard. So the wait goes on for a moment.
        """
        state, was_isolated = self._state, self._is_isolated
        self._is_isolated = state.membership.is_isolated and not self._is_fencing
        lost_ms = state.membership.since_ms(peer)
        if self._is_isolated and not was_isolated:
            self._yields_until_ms = lost_ms + self._longest_delay_ms(state.log.cib, peer) + ISOLATED_WAIT_MS
            if now < self._yields_until_ms:
                state.note("claim.isolated", peer=peer)
        elif was_isolated and not self._is_isolated:
            self._yields_until_ms = min(self._yields_until_ms, now + min(now - lost_ms, state.settings.deadtime_ms))
        return now < max(self._yields_until_ms, self._tie_ends_ms)

    def _is_tied(self, now: Millis, peer: NodeId) -> bool:
        """Would this node and the peer, whose beats still arrive, switch each other off?"""
        if not self._state.membership.is_one_way(peer):
            return False
        cib = self._state.log.cib
        if self._default(cib, peer) is not None or self._default_ms(peer):
            return False
        own, its = (
            self._delay_ms(now, target)
            + next((one.delay_base_ms + one.agent_delay_ms for one in self._devices(cib, target)), 0)
            for target in (self._state.node, peer)
        )
        return own == its

    def _default(self, cib: Cib, peer: NodeId) -> DefaultDelay | None:
        if not self.has_default_delay:
            return None
        state = self._state
        return default_delay(
            cib, (state.node, peer), state.settings.deadtime_ms, self._fencer.agents.caller.abilities_of
        )

    def _default_ms(self, peer: NodeId) -> Millis:
        """How long this node waits by default before it fences the peer. A peer that is leaving never claims.

        A DC applies a commit before its member learns that it is acknowledged. If such a commit changes the default,
        the member cannot know how long the DC waits. So it lets the DC go first under either configuration.
        """
        state, log = self._state, self._state.log
        if peer in state.membership.leaving:
            return 0
        is_member = log.version.epoch.node != state.node
        stored = log.tail.cib if is_member and log.tail is not None else log.cib
        default, coming = self._default(log.cib, peer), self._default(stored, peer)
        if default != coming:
            longest_ms = max(self._longest_delay_ms(cib, peer) for cib in (log.cib, stored))
            return longest_ms + max(one.ms for one in (default, coming) if one is not None)
        return default.ms if default is not None and default.winner == peer else 0

    def _longest_delay_ms(self, cib: Cib, peer: NodeId) -> Millis:
        """Before the fencing of either node. Both nodes get the same result; 0.5.0 leaves out the agents' delays."""
        devices = (*self._devices(cib, self._state.node), *self._devices(cib, peer))
        delays = (one.delay_max_ms + (one.agent_delay_ms if self.has_default_delay else 0) for one in devices)
        default = self._default(cib, peer)
        before_ms = properties(cib).priority_fencing_delay_ms if default is None else default.ms
        return before_ms + max(delays, default=0)

    def _devices(self, cib: Cib, target: NodeId) -> list[Device]:
        return [device for level in levels_for(cib, target, self._fencer.agents.caller) for device in level]

    def _is_qualified(self, now: Millis, peer: NodeId) -> bool:
        """Do enough ping nodes answer? A node that has lost them, too, may be the one that is cut off."""
        state, reach = self._state, self._reach
        if reach is Reach.NO:
            self._unqualified_ms = now
        if reach is Reach.NO and SILENT_NOTICE not in state.notices:
            state.note("claim.unqualified", peer=peer)
            state.notices[SILENT_NOTICE] = (
                f"{peer} is lost, and ping nodes do not answer: this node does not take over, because "
                "it may be the one that is"
                f" cut off; if you know that {peer} is off: node fence {peer} --confirm"
            )
        elif reach is Reach.YES:
            state.notices.pop(SILENT_NOTICE, None)
        return reach is Reach.YES

    def deadline(self, now: Millis) -> Millis | None:
        """When something is due because time has passed."""
        peer = self.peer
        if peer is None or not self._is_begun or self.confirmed is not None:
            return None
        is_fencing = properties(self._state.log.cib).has_fencing
        before_fencing = (self._retries.due_ms(peer), self._heard_by_ms, self._yields_until_ms, self._tie_ends_ms)
        moments = before_fencing if is_fencing else (self._takeover_ms(peer),)
        return min((moment for moment in moments if moment > now), default=None)

    def waiting(self, peer: NodeId) -> tuple[str, Millis | None]:
        """What a claim that is wanted waits for (`Takeover.waits_for`), and until when if time ends the wait."""
        if self.confirmed is not None:
            return work.ELECTION, None
        if SILENT_NOTICE in self._state.notices:
            return work.CONFIRMATION, None
        if properties(self._state.log.cib).has_fencing:
            until_ms = max(self._yields_until_ms, self._tie_ends_ms)
            is_yielding = until_ms and not self._is_fencing and not self._retries.due_ms(peer)
            return (work.FENCING_DELAY, until_ms) if is_yielding else self._fencer.waiting(peer)
        return work.TAKEOVER_DELAY, self._takeover_ms(peer)

    def on_confirmed_by_hand(self, peer: NodeId, user: str) -> bool:
        """The administrator confirms that the peer is off. False: this node is not waiting for that."""
        if peer != self.peer or not self.is_wanted():
            return False
        self._confirm(peer, self._state.incarnation_of(peer), f"admin {user}")
        return True

    def on_fenced(self, now: Millis, done: FencingDone) -> None:
        """Fencing ended. A success counts only for the incarnation of the peer that is lost now.

        It does not count if the device has been wrong about this incarnation before: the peer is silent whether the
        device is right or not. Nor does it count if the devices leave the peer's daemon running: the result may be that
        of a request that this node made while it was DC.
        """
        self._is_fencing = False
        state = self._state
        if done.target != self.peer or not self.is_wanted():
            return
        is_off = done.ok and done.ends_daemon and not self._fencer.history.is_doubtful(done)
        if is_off and done.incarnation == state.incarnation_of(done.target):
            self._believe(now, done)
            return
        reason = done.reason or f"{done.device} was wrong about {done.target} before"
        if done.ok and not done.ends_daemon:
            reason = f"{done.device} only cuts off its access"
        elif done.ok and not is_off:
            # If it stayed in the history as a success, `_has_fenced` would believe it at the next attempt.
            failed = msgspec.structs.replace(done, ok=False, reason=reason, is_survived=True)
            self._fencer.history.correct(now, done, failed)
        level = self._retries.on_failed(now, done.target, done.began_ms, reason)
        state.note("claim.failed", level, peer=done.target, reason=reason)
        state.notices["claim"] = f"fencing of {done.target} failed ({reason}); resources are frozen"

    def _fence(self, now: Millis, peer: NodeId, incarnation: Incarnation) -> None:
        if self._is_fencing or now < self._retries.due_ms(peer):
            return
        if done := self._has_fenced(peer, incarnation):
            self._believe(now, done)
            return
        self._is_fencing = True
        cib = self._state.log.cib
        operation = "off" if stays_off(self._state, peer) else properties(cib).fence_operation
        delay_ms, is_repeat = self._delay_ms(now, peer) + self._default_ms(peer), self._retries.is_repeat(now, peer)
        outcomes = self._fencer.request(
            now, cib, peer, incarnation, operation, delay_ms, has_to_end=True, is_repeat=is_repeat
        )
        self.carry_out(now, outcomes)

    def _has_fenced(self, peer: NodeId, incarnation: Incarnation) -> FencingDone | None:
        """The success with which this node has fenced the peer already, if the peer then fell silent.

        A DC that fences its peer loses its quorum by that, and has to claim. It need not fence the peer a second time,
        unless the peer was heard for longer than warntime after the device's report.
        """
        success = self._fencer.history.success(peer, incarnation)
        if success is None or not success.done.ends_daemon or self._fencer.history.is_doubtful(success.done):
            return None
        heard_ms = self._state.membership.heard_ms(peer)
        has_echo = heard_ms is not None and heard_ms > success.ended_ms + self._state.settings.warntime_ms
        return None if has_echo else success.done

    def _believe(self, now: Millis, done: FencingDone) -> None:
        self._fencer.distrust.on_fenced(now, done)
        self._confirm(done.target, done.incarnation, done.device)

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
        level = Level.INFO if clean_stops.has_stopped(self._state, peer) else None
        self._state.note("claim.confirmed", level, peer=peer, by=by)

    def rest(self) -> None:
        """End the claim and withdraw its fencing request: it is not wanted any more, or this node is DC."""
        if self._is_fencing and self.peer is not None:
            self._fencer.cancel(self.peer, self._state.incarnation_of(self.peer))
        self.confirmed, self._is_begun, self._is_fencing = None, False, False
        self._retries.clear()
        self._unqualified_ms, self._is_isolated, self._yields_until_ms = None, False, 0
        self._drop_notices()

    def _drop_notices(self) -> None:
        for key in ("claim", SILENT_NOTICE):
            self._state.notices.pop(key, None)

    @property
    def _heard_by_ms(self) -> Millis:
        """Until when the peer gets time to be heard after the ping nodes answer again.

        When the network comes back, a ping node may answer first. The peer may be healthy, and may have taken over.
        """
        return 0 if self._unqualified_ms is None else self._unqualified_ms + self._state.settings.deadtime_ms

    def _takeover_ms(self, peer: NodeId) -> Millis:
        """When a claim without fencing succeeds. The delay begins anew whenever the ping nodes do not answer."""
        began_ms = max(self._state.membership.since_ms(peer), self._unqualified_ms or 0)
        return max(began_ms + self._state.settings.takeover_ms, self._heard_by_ms)
