"""Which node is DC, as every node sees it: this one, another one that it hears, or none; and what the DC reports."""

from __future__ import annotations

from typing import Final

from hashelld.cib.view import NodeView
from hashelld.core.clients.connections import Clients
from hashelld.core.consensus.arbiter import Arbiter
from hashelld.core.consensus.election import Election
from hashelld.core.consensus.quorum_disk import QuorumDiskVote
from hashelld.core.dc.dc import Dc
from hashelld.core.dc.handover import heir
from hashelld.core.message_checks import NUMBER_AHEAD_MAX
from hashelld.core.state import NodeState
from hashelld.model.ids import Epoch, Millis, NodeId
from hashelld.wire.log import Confirmation, Departure, ElectorateChange, Entry


WORK_ROUNDS_MAX: Final = 8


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
        self.picture: tuple[NodeView, ...] = ()
        """The nodes, as the DC last reported them."""
        self.summary = b""
        """What the DC last said that it is doing."""
        self.missed_ms: Millis | None = now
        """Since when no DC with a quorum is heard; None: one is."""
        self.told_by: NodeId | None = None
        """The DC that reported `picture`; None: it is no longer heard, so the picture may be out of date."""
        self.untold_ms: Millis = now
        """Since when no DC has reported anything, if none does."""
        self._heard: NodeId | None = None

    @property
    def heard(self) -> NodeId | None:
        """The DC with a quorum, as far as this node hears one; itself if it is DC."""
        return self._state.node if self.dc is not None else self._heard

    # -- another node

    def listen(self, now: Millis) -> bool:
        """Which DC is heard? True: a different one than before, or none any more."""
        state = self._state
        heard = state.membership.quorate_dc() if self.dc is None else state.node
        is_other = heard != self._heard
        if is_other:
            if heard is not None:
                state.note("dc.heard", dc=heard)
            else:
                state.note("dc.missed", dc=self._heard)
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
        """From now on, the knowledge of the other nodes is getting out of date."""
        if self.told_by is not None:
            self.told_by, self.untold_ms = None, now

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

    def end(self, now: Millis, reason: str) -> None:
        """Give up the DC role; the outcome of what shells wait for is unknown."""
        dc, self.dc = self.dc, None
        self._election.rest()
        self._disk.on_office(None)
        if dc is None:
            return
        self._state.note("dc.ended", epoch=str(dc.nodes.replication.epoch), reason=reason)
        self.picture = dc.views
        self._forget_picture(now)
        self._heard = None
        self.missed_ms = now
        for origin, answer in dc.end():
            self._clients.answer(origin, answer)
        self._clients.on_dc(None)

    def hand_over(self, now: Millis, successor: NodeId | None) -> None:
        """Hand the DC role over to a successor, if there is one."""
        if successor is not None:
            self.end(now, f"handed over to {successor}")
            self._election.hand_over(now, successor)

    def judge(self, now: Millis) -> None:
        """A DC gives up its role when it does not hear a quorum, or learns of a higher epoch."""
        if self.dc is None:
            return
        state = self._state
        nodes = frozenset({state.node, *state.membership.heard})
        is_heard = state.has_quorum(nodes | state.returning(now) | self._disk.held)
        is_deposed = self._disk.is_deposed
        if is_deposed or not is_heard or self.dc.nodes.replication.is_unheeded(now):
            told = "no quorum stores its entries" if is_heard else "a quorum is not heard"
            self.end(now, "the quorum disk promised a higher number" if is_deposed else told)
            # The node that asked the disk is gone, or a change of the electorate is in this DC's way: continue at once.
            if state.has_quorum(nodes) if is_deposed else state.can_withdraw(state.reliable):
                self._election.stand_by_handover(now)
            return
        for peer in state.membership.heard:
            content = state.membership.content(peer)
            is_plausible = content is not None and content.promised.number <= state.highest + NUMBER_AHEAD_MAX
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
            if isinstance(entry.change, ElectorateChange):
                for node in entry.change.electorate.votes:
                    tail = state.log.applied
                    if tail is not None and node not in tail.previous_electorate.votes:
                        state.readmitted(node)
            if self.dc is not None:
                self.dc.on_acknowledged(now, entry)
        if entries:
            state.compact()

    def work(self, now: Millis) -> None:
        """The work of the DC, repeated until nothing more follows at once."""
        dc = self.dc
        if dc is None:
            return
        for _ in range(WORK_ROUNDS_MAX):
            found = heir(now, self._arbiter, self._state, dc.nodes)
            if found is not None:
                self._state.note("arbiter.handed-over", to=found)
                self.hand_over(now, found)
                return
            entries = dc.on_time(now, is_leaving=self._state.is_leaving)
            self.on_acknowledged(now, entries)
            for origin, answer in dc.take_answers():
                self._clients.answer(origin, answer)
            if not (entries or dc.is_busy(now)):
                break
        dc.tell(now)
        self.picture, self.summary, self.told_by = dc.views, dc.summary, self._state.node
        if dc.nodes.hand_over_to is not None:
            self._state.note("fence.handed-over", to=dc.nodes.hand_over_to)
            self.hand_over(now, dc.nodes.hand_over_to)
