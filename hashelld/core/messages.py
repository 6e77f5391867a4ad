"""Passes the messages of peers to the parts that handle them."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from hashelld.core.events import MessageHeard
from hashelld.core.lrm.member import NOT_JOINED
from hashelld.model.ids import Epoch, Millis, NodeId
from hashelld.wire.attributes import AttributeAnswer, ReadAttribute, WriteAttribute
from hashelld.wire.client import GetLog, SetAttribute
from hashelld.wire.fencing import AskDeviceCall, CallDevice, DeviceCalled
from hashelld.wire.peer import (
    Append,
    Appended,
    EndYourself,
    Envelope,
    ExpectMigration,
    ExpectMigrationHeard,
    Forward,
    Forwarded,
    Handover,
    Install,
    Join,
    JoinRequest,
    LeaveGranted,
    LeaveRequest,
    Order,
    OrderResult,
    Picture,
    PictureChange,
    PictureMissed,
    PreVote,
    PreVoteAnswer,
    Pulse,
    Refusal,
    Report,
    ReportMissed,
    ResultHeard,
    Status,
    Vote,
    VoteAnswer,
)
from hashelld.wire.undecodable import UNDECODABLE


if TYPE_CHECKING:
    from hashelld.core.dc.dc import Dc
    from hashelld.core.machines import Machines
    from hashelld.core.requests.shells import Requests


_OF_DC: Final = (
    Append, Install, JoinRequest, Order, ResultHeard, ReportMissed, Picture, PictureChange, LeaveGranted, Handover,
    EndYourself, ExpectMigration, CallDevice, AskDeviceCall,
)  # fmt: skip
"""In an epoch, only its own node sends these."""


class Messages:
    """The incoming messages of one node."""

    def __init__(self, machines: Machines, requests: Requests) -> None:
        self._machines = machines
        self._requests = requests
        self._role = machines.role

    def on_message(self, now: Millis, event: MessageHeard) -> None:  # noqa: C901, PLR0912 - one case a message
        """Check a message, then handle it."""
        envelope = event.envelope
        self._notice_delay(now, event)
        reason = self._machines.message_checks.refusal(now, event)
        if reason is not None:
            self._machines.state.note("peer.refused", peer=envelope.sender, reason=reason)
            return
        peer, body = envelope.sender, envelope.body
        if self._machines.state.needs_upgrade(peer) and not isinstance(body, Pulse):
            return
        self._notice_link(now, peer, event.beat_sent_ms or now)
        match body:
            case PreVote():
                self._machines.election.on_prevote(now, peer, body, is_dc=self._role.dc is not None)
            case PreVoteAnswer():
                self._machines.election.on_prevote_answer(now, peer, body)
            case Vote():
                self._machines.election.on_vote(now, peer, body, is_dc=self._role.dc is not None)
            case VoteAnswer():
                self._machines.election.on_vote_answer(peer, body)
            case Pulse():
                self._machines.message_checks.answer(now, peer, body)
            case Refusal():
                self._role.on_higher_epoch(now, envelope.epoch)
                if body.reason == NOT_JOINED and self._role.dc is not None:
                    self._role.dc.nodes.on_not_joined(peer)
            case ReadAttribute() | WriteAttribute() | AttributeAnswer():
                self._machines.attributes.on_message(now, peer, body)
            case Join() | JoinRequest() if self._machines.attributes.holds_for(peer):
                pass  # The DC asks again. By then the peer has the attributes that were set while it was away.
            case Forward(request=SetAttribute() | GetLog()):
                self._requests.on_forwarded_here(now, peer, body.ticket, body.author, body.request)
            case _:
                if self._role.dc is not None:
                    self._on_message_to_dc(now, self._role.dc, event)
                self._on_message_to_member(now, event)

    def is_routine(self, envelope: Envelope) -> bool:
        """Is it one of the messages by which a DC and a member show each other that there is nothing to do?"""
        state, dc, body = self._machines.state, self._role.dc, envelope.body
        if envelope.epoch != state.epoch or not state.membership.is_heard(envelope.sender):
            return False
        if isinstance(body, ResultHeard):
            return True
        if isinstance(body, OrderResult):  # A repeat.
            return dc is not None and dc.controller.orders.get(envelope.sender, body.call) is None
        if isinstance(body, Appended):
            if dc is None or dc.controller.disk_wait.until_ms is not None:
                return False
            return dc.nodes.replication.is_known(envelope.sender, body)
        if not isinstance(body, Append) or body.entries or envelope.sender != self._machines.member.dc:
            return False
        return body.previous == body.acknowledged == state.log.acknowledged == state.log.version

    def _notice_link(self, now: Millis, peer: NodeId, beat_sent_ms: Millis) -> None:
        """A message shows that repeats are worth it again only if both nodes hear each other."""
        state = self._machines.state
        content = state.membership.content(peer)
        if state.membership.is_heard(peer) and content is not None and state.node in content.hears:
            state.repeats.on_message(now, peer, now - beat_sent_ms - 2 * state.settings.keepalive_ms)

    def _notice_delay(self, now: Millis, event: MessageHeard) -> None:
        """A DC is behind if it reads the message of a connected peer later than `deadtime`, even a stale one."""
        dc, state = self._role.dc, self._machines.state
        if dc is None or event.beat_sent_ms is None or not state.membership.is_heard(event.envelope.sender):
            return
        if now - event.beat_sent_ms > state.settings.deadtime_ms:
            dc.controller.catch_up()

    def _on_message_to_dc(self, now: Millis, dc: Dc, event: MessageHeard) -> None:
        peer, body = event.envelope.sender, event.envelope.body
        if event.envelope.epoch > dc.nodes.replication.epoch:
            self._role.on_higher_epoch(now, event.envelope.epoch)
            return
        match body:
            case Appended():
                dc.nodes.replication.on_appended(now, peer, body)
            case Join() | Status() | Report() | PictureMissed():
                self._on_news_of_member(now, dc, event.envelope)
            case OrderResult(call=call, result=result):
                self._machines.state.send(peer, ResultHeard(call))
                dc.on_result(peer, call, result)
            case ExpectMigrationHeard(number=number) if event.envelope.epoch == dc.nodes.replication.epoch:
                dc.controller.migration_targets.on_answer(peer, number)
            case LeaveRequest():
                dc.on_leave_request(now, peer)
            case Forward(ticket=ticket, author=author, request=request):
                self._requests.on_forwarded_here(now, peer, ticket, author, request)
            case _:
                pass

    def _on_news_of_member(self, now: Millis, dc: Dc, envelope: Envelope) -> None:
        peer, body = envelope.sender, envelope.body
        match body:
            case Join() | Status() if body.status.node != peer:
                pass  # Every node reports for itself.
            case Join() if envelope.epoch == dc.nodes.replication.epoch:
                dc.on_join(now, peer, body)
            case Status():
                dc.on_status(peer, body)
            case Report(change=change) if dc.nodes.is_joined(peer):
                if not dc.on_change(peer, change):
                    self._machines.state.send(peer, ReportMissed(change.base))
            case PictureMissed(base=base):
                dc.pictures.on_missed(peer, base)
            case _:
                pass

    def _on_message_to_member(self, now: Millis, event: MessageHeard) -> None:  # noqa: C901, PLR0912, PLR0915 - one case each
        peer, epoch, body = event.envelope.sender, event.envelope.epoch, event.envelope.body
        if isinstance(body, _OF_DC) and epoch.node != peer:
            return
        match body:
            case Append() | Install() if self._machines.state.is_store_broken:
                pass  # It would show versions that its next daemon does not have.
            case JoinRequest() | Order() if self._machines.state.is_store_broken:
                pass  # The DC would get no answer, and these would interfere with the node's own stops.
            case Append():
                self._yield_to(now, epoch)
                self._machines.state.leases.take(now, body.leases)
                self._role.on_acknowledged(now, self._machines.member_replication.on_append(peer, epoch, body))
            case Install():
                self._yield_to(now, epoch)
                self._role.on_acknowledged(now, self._machines.member_replication.on_install(peer, epoch, body))
            case JoinRequest(void=void, fenced_by=fenced_by):
                self._yield_to(now, epoch)
                self._machines.attributes.own.on_off(now, body.outlived)
                self._machines.member.fenced_by = fenced_by
                self._machines.election.seen_all = True
                self._machines.member.on_join_request(now, peer, epoch, void)
            case Order(call=call, action=action):
                self._machines.member.on_order(now, peer, epoch, call, action)
            case ResultHeard(call=call):
                self._machines.member.on_result_heard(now, call)
            case ReportMissed(base=base):
                self._machines.member.on_report_missed(now, peer, base)
            case Picture() | PictureChange():
                self._on_picture(now, peer, epoch, body)
            case LeaveGranted(is_running=is_running):
                if self._machines.state.is_leaving and (is_running or not self._machines.stop_all.is_serving()):
                    self._machines.member.leave(is_running=is_running)
            case EndYourself(reason=reason):
                self._machines.state.end(reason)
            case ExpectMigration():
                self._machines.member.on_expect_migration(peer, epoch, body)
            case CallDevice():
                self._machines.delegated_calls.on_call(epoch, body)
            case AskDeviceCall():
                self._machines.delegated_calls.on_asked(epoch, body)
            case DeviceCalled():
                self._machines.delegates.on_answer(peer, epoch, body)
            case Handover():
                self._machines.election.stand_by_handover(now, peer)
            case Forwarded(ticket=ticket, answer=answer):
                self._machines.clients.on_forwarded(peer, ticket, answer)
            case _:
                pass

    def _yield_to(self, now: Millis, epoch: Epoch) -> None:
        """The epoch of another DC is at least as high as the promised one: this node is no longer DC."""
        if self._role.dc is not None and epoch > self._role.dc.nodes.replication.epoch:
            self._role.end(now, f"epoch {epoch} is higher")

    def _on_picture(self, now: Millis, peer: NodeId, epoch: Epoch, body: Picture | PictureChange) -> None:
        state, member, told = self._machines.state, self._machines.member, self._role.told
        if peer != member.dc:
            return
        try:
            news, is_current = told.take(epoch, body)
        except UNDECODABLE:
            state.note("peer.refused", peer=peer, reason="no picture")
            return
        if is_current:
            self._role.told_by = peer
            if (serial := told.serial_of(state.node)) is not None:
                member.on_picture(serial)
        elif isinstance(body, PictureChange):
            state.send(peer, PictureMissed(body.base))
        state.absences.merge(news.absences)
        member.on_incidents(now, news.incidents, body.digest)
