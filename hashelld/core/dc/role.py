"""Which node is DC, as this node sees it: this one, another one that it hears, or none; and what the DC reports.

A DC gives up its role, and with it all its plans and open orders:

- when it does not hear a quorum, or no quorum stores its barrier within `initdead`;
- when a change of the electorate has kept it from a quorum for `initdead`, and it can withdraw that change;
- when it learns of a higher epoch, from a peer or from the quorum disk (hashelld-safety(7), One DC in an epoch);
- when its daemon did not run for more than `deadtime` (hashelld-safety(7), A pause ends the office);
- when it hands over, or its disk fails.

In each case another DC may be elected. If this one went on, both would give orders.
"""

from __future__ import annotations

from typing import Final

from hashelld.cib.view import NodeView
from hashelld.core import clean_stops
from hashelld.core.clients.connections import Clients
from hashelld.core.clients.earlier_nodes import begins_command
from hashelld.core.consensus.arbiter import Arbiter
from hashelld.core.consensus.election import Election
from hashelld.core.consensus.quorum_disk import QuorumDiskVote
from hashelld.core.dc.dc import Dc
from hashelld.core.dc.handover import Offers
from hashelld.core.dc.pictures.told import Told
from hashelld.core.dc.summary import last_summary
from hashelld.core.effects import Level
from hashelld.core.message_checks import AHEAD_TOLERATED
from hashelld.core.state import NodeState
from hashelld.model.ids import Epoch, Millis, NodeId
from hashelld.wire.log import Confirmation, Departure, ElectorateChange, Entry


WORK_ROUNDS_MAX: Final = 8
"""The DC does at most this many rounds of work for one event, so that other events get their turn."""


class DcRole:
    """The DC role as one node sees it. `dc` is set while this node is DC."""

    def __init__(
        self,
        now: Millis,
        state: NodeState,
        disk: QuorumDiskVote,
        election: Election,
        arbiter: Arbiter,
        clients: Clients,
    ) -> None:
        self._state = state
        self._disk = disk
        self._election = election
        self._arbiter = arbiter
        self._clients = clients
        self.dc: Dc | None = None
        """The DC's work; None unless this node is DC.

        Plans, orders and the DC's entries all come from it, so dropping it ends them at once. It must never be kept for
        another epoch.
        """
        self.offers = Offers(state)
        self.told = Told()
        """What the last DC, perhaps this node, has reported."""
        self.missed_ms: Millis | None = now
        """Since when no DC with a quorum is heard; None while one is.

        The wait before `no-quorum-policy` is applied counts from here. If this were renewed without a reason, a node
        that is cut off would keep its resources running while others take them over.
        """
        self.told_by: NodeId | None = None
        """The DC that reported `picture`; None if it is not heard any more, so that the picture may be outdated."""
        self.untold_ms: Millis = now
        """When `told_by` became None."""
        self._heard: NodeId | None = None

    @property
    def picture(self) -> tuple[NodeView, ...]:
        """The nodes, as the DC last reported them.

        It may be outdated, so a new DC does not take it for the nodes' statuses. It uses it only for incidents, and to
        find unfinished migrations.
        """
        return self.told.nodes()

    @property
    def summary(self) -> bytes:
        """The encoded `Summary` that the DC last reported."""
        return self.told.summary

    @property
    def memory(self) -> bytes:
        """What the last DC, perhaps this node, knew of services and results. Only the record of incidents uses it."""
        return self.told.memory()

    @property
    def heard(self) -> NodeId | None:
        """The DC with a quorum, as far as this node hears one; itself if it is DC."""
        return self._state.node if self.dc is not None else self._heard

    # -- another node

    def listen(self, now: Millis) -> bool:
        """Find out which DC is heard. Returns whether that has changed, also to none."""
        state = self._state
        heard = state.membership.quorate_dc() if self.dc is None else state.node
        is_other = heard != self._heard
        if is_other:
            if heard is not None:
                state.note("dc.heard", dc=heard)
            else:
                is_planned = self._heard is not None and clean_stops.explains_missed(state, self._heard)
                state.note("dc.missed", Level.INFO if is_planned else None, dc=self._heard)
            if self._heard is not None and self.told_by != heard:
                self._forget_picture(now)
            self._heard = heard
            self._clients.on_dc(heard)
        if heard is not None:
            self.missed_ms = None
        elif self.missed_ms is None:
            self.missed_ms = now
        return is_other

    def _forget_picture(self, now: Millis) -> None:
        """Mark the picture as possibly outdated from now on. Its content is kept."""
        if self.told_by is not None:
            self.told_by, self.untold_ms = None, now

    def told_until_ms(self, now: Millis) -> Millis:
        """Until when `picture` and `memory` were current."""
        return now if self.told_by is not None else self.untold_ms

    def on_gap(self, now: Millis) -> None:
        """This node was not running: it is not DC any more, and a DC is missed from now on."""
        self.end(now, "the daemon was blocked")
        self._forget_picture(now)
        self.missed_ms = now

    # -- this node

    def begin(self, dc: Dc) -> None:
        """This node is DC."""
        self.dc = dc
        self._heard = self._state.node
        self._clients.on_dc(self._heard)

    def end(self, now: Millis, reason: str, *, is_planned: bool = False) -> None:
        """Give up the DC role; the outcome of what shells wait for is unknown."""
        dc, self.dc = self.dc, None
        self._election.rest()
        self._disk.on_office(None)
        if dc is None:
            return
        level = Level.INFO if is_planned else None
        self._state.note("dc.ended", level, epoch=str(dc.nodes.replication.epoch), reason=reason)
        self.told.show(dc.pictures.views, self.summary, dc.recorder.memory())
        self._forget_picture(now)
        self._heard = None
        self.missed_ms = now
        for origin, answer in dc.end():
            self._clients.answer(origin, answer)
        self._clients.on_dc(None)

    def hand_over(self, now: Millis, successor: NodeId) -> None:
        """Hand the DC role over to a successor that is ready."""
        self.offers.add(successor)
        if self.dc is not None:
            self.dc.tell(now, is_last=True)
        self.end(now, f"handed over to {successor}", is_planned=True)
        self._election.hand_over(now, successor)

    def judge(self, now: Millis) -> None:
        """Give up the DC role if this node has lost its quorum, or a peer or the disk has promised a higher epoch."""
        if self.dc is None:
            return
        state = self._state
        nodes = frozenset({state.node, *state.membership.heard})
        # A peer whose daemon has just restarted counts for a moment, so that a restart does not cost the quorum.
        is_heard = state.has_quorum(nodes | state.returning(now) | self._disk.held)
        is_deposed = self._disk.is_deposed
        if is_deposed or not is_heard or self.dc.nodes.replication.is_unheeded(now):
            reason = "no quorum stores its entries" if is_heard else "a quorum is not heard"
            if not (is_deposed or is_heard) and clean_stops.explains_lost_quorum(state):
                self.end(now, "a node that voted for it was stopped", is_planned=True)
            else:
                self.end(now, "the quorum disk promised a higher number" if is_deposed else reason)
            # Stand again at once if the nodes are a quorum without the disk, or by the previous electorate.
            if state.has_quorum(nodes) if is_deposed else state.can_withdraw(state.reliable):
                self._election.stand_by_handover(now)
            return
        for peer in state.membership.heard:
            content = state.membership.content(peer)
            # A number far above all known ones is ignored, or one broken peer could use up all numbers.
            is_plausible = content is not None and content.promised.number <= state.highest + AHEAD_TOLERATED
            if content is not None and is_plausible and content.promised > self.dc.nodes.replication.epoch:
                self.on_higher_epoch(now, content.promised)
                return

    def on_higher_epoch(self, now: Millis, epoch: Epoch) -> None:
        """There is a higher epoch: a DC with a lower one is no longer DC."""
        self._state.highest = max(self._state.highest, epoch.number)
        if self.dc is not None and epoch > self.dc.nodes.replication.epoch:
            self.end(now, f"epoch {epoch} is higher")

    def on_acknowledged(self, now: Millis, entries: tuple[Entry, ...]) -> None:
        """Entries are acknowledged, on a DC or on another node."""
        state = self._state
        for entry in entries:
            if isinstance(entry.change, Departure | Confirmation):
                state.off_nodes.on_confirmed(now, entry.change.node)
            if isinstance(entry.change, Departure) and state.off_nodes.has_left(entry.change.node):
                state.note("peer.left", peer=entry.change.node)
            if isinstance(entry.change, ElectorateChange):
                for node in entry.change.electorate.votes:
                    tail = state.log.applied
                    if tail is not None and node not in tail.previous_electorate.votes:
                        state.readmitted(node)
            if begins_command(entry) and self._is_picture_before(entry):
                self._clients.earlier_nodes.keep(entry, self.picture)
            if self.dc is not None:
                self.dc.on_acknowledged(now, entry)
        if entries:
            state.absences.follow_log()
            state.watchdog_promises.follow_log(None if self.dc is None else self.dc.nodes.replication.epoch)
            state.compact()

    def _is_picture_before(self, entry: Entry) -> bool:
        """Does the picture show the cluster just before this entry? Not on a node that is catching up."""
        return self.told_by == entry.version.epoch.node and last_summary(self.summary).version < entry.version

    def _is_at_rest(self, now: Millis) -> bool:
        """Is there a DC that has no reason to hand over, as far as this node knows?"""
        if self.dc is None:
            return self._heard is not None
        nodes = self.dc.nodes
        return not self._arbiter.is_here and not any(nodes.is_unaccounted(now, node) for node in nodes.places)

    def work(self, now: Millis) -> None:
        """The work of the DC, repeated until nothing more follows at once."""
        dc = self.dc
        self.offers.on_time(now, is_at_rest=self._is_at_rest(now))
        if dc is None:
            return
        for _ in range(WORK_ROUNDS_MAX):
            successor = dc.nodes.successors.of_arbiter(dc.nodes.is_joined) if self._arbiter.may_offer(now) else None
            if successor is not None:
                self._arbiter.offered(now)
                self._state.note("arbiter.handed-over", to=successor)
                self.hand_over(now, successor)
                return
            entries = dc.on_time(now, is_leaving=self._state.is_leaving)
            self.on_acknowledged(now, entries)
            for origin, answer in dc.take_answers():
                self._clients.answer(origin, answer)
            if not (entries or dc.is_busy(now)):
                break
        dc.tell(now)
        self.told.show(dc.pictures.views, dc.pictures.summary)
        self.told_by = self._state.node
        if dc.nodes.hand_over_to is not None:
            self._state.note("fence.handed-over", to=dc.nodes.hand_over_to)
            self.hand_over(now, dc.nodes.hand_over_to)
