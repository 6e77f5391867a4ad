"""The self-checks of all nodes. Each node sends its own to every peer when it changes, until the peer confirms it.

The cluster's safety must not depend on them. So their messages need no DC, epoch or disk, are no sign of life,
and make the node draw no conclusions. An incarnation and a serial say which report is the newest.

A report also has the node's sight of the arbiter, links and ping nodes, and the fingerprints of its keys. The simulator
gives these events their own random numbers, so a seed plays the same with and without them.
"""

from __future__ import annotations

from typing import NamedTuple

from msgspec.structs import replace

from hashelld import __version__
from hashelld.core.effects import PeersAccept
from hashelld.core.events import Event, KeysLoaded, MachineChecked, MessageHeard
from hashelld.core.repeats import UNSENT, Sent
from hashelld.core.self_check.needs import basis_of
from hashelld.core.self_check.own import OwnCheck
from hashelld.core.state import NodeState
from hashelld.model.ids import Incarnation, Millis, NodeId
from hashelld.wire.peer import CheckHeard, CheckTold, Envelope
from hashelld.wire.self_check import SelfCheck


class _Sent(NamedTuple):
    incarnation: Incarnation
    serial: int
    last: Sent | None
    """None: the peer has confirmed it."""


class SelfChecks:
    """One node's part in the exchange."""

    def __init__(self, state: NodeState, own: OwnCheck) -> None:
        self._state, self._own = state, own
        self._told = CheckTold(0, "", SelfCheck(daemon_version=__version__))
        self._sent: dict[NodeId, _Sent] = {}
        self._received: dict[NodeId, tuple[Incarnation, CheckTold]] = {}
        self._accepted: dict[NodeId, tuple[str, ...]] = {}
        self.changes = 0
        """Rises with each new report of any node."""

    def known(self) -> dict[NodeId, SelfCheck]:
        """`Setup.checks`."""
        state = self._state
        basis = state.log.cib.derived(basis_of)
        reports = {peer: self._report_of(peer) for peer in state.membership.heard} | {state.node: self._told}
        return {
            node: replace(told.check, is_current=told.basis == basis) for node, told in sorted(reports.items()) if told
        }

    def of_peer(self, peer: NodeId) -> SelfCheck | None:
        """The newest report of the peer's present daemon."""
        return told.check if (told := self._report_of(peer)) else None

    def daemon_version(self, peer: NodeId) -> str:
        """`LinkStatus.daemon_version`. A peer that is not heard has none: it may have been upgraded since."""
        if peer not in self._state.membership.heard:
            return ""
        return told.check.daemon_version if (told := self._report_of(peer)) else ""

    def takes(self, now: Millis, event: Event) -> bool:
        """Handle an event if it belongs to the self-check; False for any other."""
        if isinstance(event, MessageHeard) and isinstance(event.envelope.body, (CheckTold, CheckHeard)):
            self._on_message(event.envelope, event.envelope.body)
            return True
        if isinstance(event, MachineChecked):
            self._own.on_checked(event)
        elif isinstance(event, KeysLoaded):
            self._own.keys = event
        else:
            return False
        self.on_time(now)
        return True

    def on_time(self, now: Millis) -> None:
        """Renew this node's report, and send it to the peers that do not have it."""
        state = self._state
        self._own.on_time(now)
        check, told = self._own.report(now), self._told
        basis = self._own.basis
        # That a commit has made the last report old, the peers see by themselves.
        is_implied = not basis and told.basis != state.log.cib.derived(basis_of)
        if check != told.check or (basis != told.basis and not is_implied):
            self._told = CheckTold(told.serial + 1, basis, check)
            self.changes += 1
        self._sent = {peer: self._tell(now, peer) for peer in sorted(state.membership.heard)}
        self._pass_keys_on()

    def _tell(self, now: Millis, peer: NodeId) -> _Sent:
        state, sent, serial = self._state, self._sent.get(peer), self._told.serial
        incarnation = state.membership.incarnation(peer)
        if sent is None or sent.serial != serial or sent.incarnation != incarnation:
            sent = _Sent(incarnation, serial, UNSENT)
        if sent.last is None or now < state.repeats.due_ms(peer, sent.last):
            return sent
        state.send(peer, self._told)
        return sent._replace(last=sent.last.again(now))

    def _on_message(self, envelope: Envelope, body: CheckTold | CheckHeard) -> None:
        state, peer = self._state, envelope.sender
        is_for_this = (envelope.receiver, envelope.receiver_incarnation) == (state.node, state.incarnation)
        if not is_for_this or envelope.sender_incarnation != state.membership.incarnation(peer):
            return
        if isinstance(body, CheckHeard):
            if (sent := self._sent.get(peer)) is not None and sent.serial == body.serial:
                self._sent[peer] = sent._replace(last=None)
            return
        before = self._report_of(peer)
        if before is None or body.serial > before.serial:
            self._received[peer] = envelope.sender_incarnation, body
            self.changes += 1
            self._pass_keys_on()
        state.send(peer, CheckHeard(body.serial))

    def _report_of(self, peer: NodeId) -> CheckTold | None:
        incarnation, told = self._received.get(peer, (None, None))
        return told if incarnation == self._state.membership.incarnation(peer) else None

    def _pass_keys_on(self) -> None:
        """A node that was removed from the cluster has no say: a new key may be meant to shut it out."""
        peers = self._state.membership.heard.intersection(self._state.configured)
        accepted = {peer: told.check.keys if (told := self._report_of(peer)) else () for peer in peers}
        if accepted != self._accepted:
            self._accepted = accepted
            self._state.emit(PeersAccept(accepted))
