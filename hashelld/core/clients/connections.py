"""The shells that are connected to this node: their subscriptions, and the requests whose answers they wait for."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final
from zlib import crc32

import msgspec
from msgspec.structs import replace

from hashelld.cib.digest import digest
from hashelld.core.clients.acl import AclCheck
from hashelld.core.clients.earlier_nodes import EarlierNodes
from hashelld.core.clients.history import history
from hashelld.core.effects import Reply
from hashelld.core.repeats import Sent
from hashelld.core.state import NodeState
from hashelld.model.ids import NO_EPOCH, Millis, NodeId, Version
from hashelld.wire.access_tokens import ListTokens, MakeToken, RevokeToken, UseToken
from hashelld.wire.client import (
    Acknowledge,
    AgentAsk,
    Answer,
    AskCommit,
    Changed,
    ChangeQuorum,
    CibIs,
    Cleanup,
    Committed,
    Done,
    FenceNode,
    ForceStart,
    GetCib,
    GetForecast,
    GetHistory,
    GetLog,
    GetStatus,
    HistoryIs,
    Isolate,
    MakeCommit,
    RecordCommand,
    Refused,
    Request,
    SetAttribute,
    SetTicket,
    Subscribe,
)
from hashelld.wire.log import Author
from hashelld.wire.peer import Forward, Forwarded


USER_REQUESTS_MAX: Final = 100
"""So many requests of one user can wait for the DC, and so many commits at the DC. This does not restrict root."""
AGAIN_FACTOR: Final = 4
"""A commit that the DC has not answered for so many `again_ms` is sent to it again."""
SHOWN_MAX: Final = 1000


class Origin(msgspec.Struct, frozen=True):
    """Where an answer goes: to a shell of this node (`client`), or to another node."""

    ticket: int
    client: bytes | None = None
    peer: NodeId | None = None


def too_many(author: Author, waiting: Iterable[Author]) -> Refused | None:
    """Refuse a request of a user who has too many among those that wait."""
    if author.uid == 0 or author.is_trusted or sum(one.user == author.user for one in waiting) < USER_REQUESTS_MAX:
        return None
    text = f"{USER_REQUESTS_MAX} requests of {author.user} are waiting already; nothing was changed, try again"
    return Refused("busy", text)


class _Forwarded:
    __slots__ = ("client", "dc", "message", "sent", "ticket")

    def __init__(self, client: bytes, ticket: int, dc: NodeId, message: Forward) -> None:
        self.client = client
        self.ticket = ticket
        self.dc = dc
        self.message = message
        self.sent: Sent | None = None
        """None: it was not sent yet."""


class Clients:
    """The shells of this node, their subscriptions, and the requests that the DC is answering for them."""

    def __init__(self, state: NodeState) -> None:
        self.refused = 0
        """How many requests were refused by access rights."""
        self.earlier_nodes = EarlierNodes()
        self._state = state
        self._acl_check = AclCheck(state)
        self._authors: dict[bytes, Author] = {}
        self._subscribers: dict[bytes, int] = {}
        """The ticket of each connection's newest subscription. Shells subscribe again after a silence."""
        self._forwarded: dict[int, _Forwarded] = {}
        self._early: list[tuple[bytes, int, Committed | Done]] = []
        """Changes that are acknowledged, but that this node's log does not contain yet."""
        self._ticket = crc32(str(state.incarnation).encode()) << 20
        """Each daemon of this node counts from another number: it may get answers to requests of the one before it."""
        self._told: tuple[object, object] = ("", "")

    def refusal(self, client: bytes, author: Author, request: Request) -> Refused | None:
        """Why this may not be asked; None if it may. The user is remembered for the answer."""
        self._authors[client] = author
        return self.judge(author, request) or too_many(author, (one.message.author for one in self._forwarded.values()))

    def judge(self, author: Author, request: Request) -> Refused | None:
        """The same for a request that came from another node."""
        refused = self._acl_check.refusal(author, request)
        if refused is not None:
            self.refused += 1
            self._state.note(
                "request.refused",
                request=type(request).__struct_config__.tag,
                user=author.user,
                uid=author.uid,
                pid=author.pid,
                at=author.node,
                reason=refused.text,
            )
        return refused

    def meant(self, author: Author, request: MakeCommit) -> MakeCommit | Refused:
        """The commit of a shell of this node, with the secrets that its stars stand for."""
        return self._acl_check.meant(author, request)

    def answer(self, origin: Origin, answer: Answer) -> None:
        """Send an answer back to where the request came from."""
        if origin.client is not None:
            self.reply(origin.client, origin.ticket, answer)
        elif origin.peer is not None:
            self._state.send(origin.peer, Forwarded(origin.ticket, answer))

    def reply(self, client: bytes, ticket: int, answer: Answer, *, is_prompt: bool = False) -> None:
        """Answer a shell of this node with what its user may see. If the shell is gone, the answer is dropped."""
        author = self._authors.get(client)
        if author is not None:
            self._state.emit(Reply(client, ticket, self._acl_check.shown(author, answer), is_prompt))

    def answer_locally(self, client: bytes, ticket: int, request: Request) -> Answer | None:
        """The answer to what any node can read from its own log; None for everything else."""
        match request:
            case GetCib(serial=serial, with_nodes=with_nodes):
                found = self._configuration(serial)
                return replace(found, nodes=self.earlier_nodes.at(found.version.serial)) if with_nodes else found
            case GetHistory():
                return self._history(self._authors.get(client), request)
            case AskCommit(id=commit_id):
                applied = self._state.log.applied
                if applied is not None and commit_id in applied.commits:
                    return Committed(applied.commits[commit_id])
                return Refused("unknown-commit", f"this node knows of no acknowledged commit '{commit_id}'")
            case Subscribe():
                self._subscribers[client] = ticket
                return Changed("status")
            case (
                GetStatus()
                | GetForecast()
                | GetLog()
                | AgentAsk()
                | Isolate()
                | Acknowledge()
                | RecordCommand()
                | MakeToken()
                | UseToken()
                | ListTokens()
                | RevokeToken()
            ):
                return None
            case MakeCommit() | Cleanup() | FenceNode() | SetAttribute() | SetTicket() | ChangeQuorum() | ForceStart():
                return None

    def _history(self, author: Author | None, request: GetHistory) -> HistoryIs:
        state = self._state
        entries = history(
            state, min(request.limit, SHOWN_MAX), with_agents=request.with_agents, with_commands=request.with_commands
        )
        user = author.user if author is not None and request.with_commands else ""
        incidents = state.incidents.shown() if request.with_incidents else None
        return HistoryIs(entries, incidents, user)

    def _configuration(self, serial: int | None) -> CibIs:
        """The applied configuration, or an earlier one if this node's log still has it."""
        log = self._state.log
        if serial is not None and serial < log.acknowledged.serial:
            earlier = log.cib_at(serial)
            versions = (entry.version for entry in log.past() if entry.version.serial == serial)
            if earlier is not None and serial >= log.base_serial:
                return CibIs(log.point(serial)[0], digest(earlier), earlier)
            if earlier is not None:  # Of a version that was folded into the next one, only the serial is known.
                return CibIs(next(versions, Version(NO_EPOCH, serial)), digest(earlier), earlier)
        return CibIs(log.acknowledged, digest(log.cib), log.cib, log.applied.by_agents if log.applied else {})

    def forward(self, client: bytes, ticket: int, dc: NodeId, author: Author, request: Request) -> int:
        """Ask the DC, or the node that a request is about; returns the ticket of the forwarded request."""
        self._ticket += 1
        message = Forward(self._ticket, author, request)
        self._forwarded[self._ticket] = _Forwarded(client, ticket, dc, message)
        self._state.send(dc, message)
        return self._ticket

    def _forward_again(self, now: Millis) -> None:
        """Messages may be lost. A commit that is sent again gets its first answer (its id tells); other requests just
        wait.
        """
        repeats = self._state.repeats
        for found in self._forwarded.values():
            if found.sent is None:
                found.sent = Sent(now)
            elif now >= repeats.due_ms(found.dc, found.sent, AGAIN_FACTOR * repeats.again_ms):
                found.sent = found.sent.again(now)
                if isinstance(found.message.request, MakeCommit):
                    self._state.send(found.dc, found.message)

    def on_forwarded(self, peer: NodeId, ticket: int, answer: Answer) -> None:
        """The DC's answer. A commit is confirmed to the shell only when this node's configuration contains it."""
        found = self._forwarded.get(ticket)
        if found is None or found.dc != peer:
            return
        del self._forwarded[ticket]
        if isinstance(answer, Committed | Done) and self._is_early(answer):
            self._early.append((found.client, found.ticket, answer))
        else:
            self.reply(found.client, found.ticket, answer)

    def _is_early(self, answer: Committed | Done) -> bool:
        return answer.version is not None and answer.version > self._state.log.acknowledged

    def on_dc(self, dc: NodeId | None) -> None:
        """There is a new DC: the outcome of what was forwarded to the old one is unknown."""
        for ticket, found in list(self._forwarded.items()):
            if found.dc != dc:
                del self._forwarded[ticket]
                text = f"the DC {found.dc} was lost before it answered; whether the change was made is unknown"
                self.reply(found.client, found.ticket, Refused("lost", text))
        if dc is None:
            self._tell_early(is_waiting=False)

    def _tell_early(self, *, is_waiting: bool) -> None:
        early, self._early = self._early, []
        for client, ticket, answer in early:
            if is_waiting and self._is_early(answer):
                self._early.append((client, ticket, answer))
            else:
                self.reply(client, ticket, answer)

    def on_gone(self, client: bytes) -> None:
        """A shell disconnected."""
        self._authors.pop(client, None)
        self._subscribers.pop(client, None)
        for ticket in [t for t, found in self._forwarded.items() if found.client == client]:
            del self._forwarded[ticket]

    def tell(self, now: Millis, status: object, cib: object) -> None:
        """Tell subscribers what has changed since they were told last, and shells that their commits are done."""
        self._tell_early(is_waiting=True)
        self._forward_again(now)
        before, self._told = self._told, (status, cib)
        for client, ticket in self._subscribers.items():
            if before[1] != cib:
                self._state.reply(client, ticket, Changed("cib"))
            elif before[0] != status:
                self._state.reply(client, ticket, Changed("status"))
