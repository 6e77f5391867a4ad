"""Requests of shells: answered here, by this node as DC, or by the DC on another node."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hashelld.agents.shims.requests import Get, Set
from hashelld.cib.properties import properties
from hashelld.core.clients.acl import primitives_of
from hashelld.core.clients.connections import Origin
from hashelld.core.consensus.new_arbiters import refusal_before_dc
from hashelld.core.dc.nodes.locks import release
from hashelld.core.dc.tickets.office import refusal as ticket_refusal
from hashelld.core.effects import CutOff, TellLog
from hashelld.core.events import ClientAsked
from hashelld.core.fencing.failed_stops import forgive
from hashelld.core.fencing.pills import AWAITED
from hashelld.core.lrm.member import CONFIRMED, REFRESH
from hashelld.core.requests.agent_commands import AgentCommands
from hashelld.core.requests.chosen_fencing import objection
from hashelld.core.requests.forecasts import Forecasts
from hashelld.core.requests.queries import Queries
from hashelld.core.requests.records import record_cleanup, write_records
from hashelld.core.requests.service_logs import ServiceLogs
from hashelld.core.requests.sizes import oversize
from hashelld.core.requests.status import status_of
from hashelld.core.requests.transient import TransientCommands, done
from hashelld.model.ids import ID_LENGTH_MAX, Millis, NodeId, ResourceId, without_number
from hashelld.model.incident import DISTRUST
from hashelld.model.wording import counted
from hashelld.wire.access_tokens import ListTokens, MakeToken, RevokeToken, UseToken
from hashelld.wire.client import (
    ISOLATION_MAX_MS,
    ISOLATION_MIN_MS,
    Acknowledge,
    AgentAsk,
    AgentTold,
    Answer,
    AskCommit,
    ChangeQuorum,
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
    Isolate,
    LogIs,
    MakeCommit,
    RecordCommand,
    Refused,
    Request,
    SetAttribute,
    SetTicket,
    Subscribe,
)
from hashelld.wire.log import BY_TOOL, Author, Operation
from hashelld.wire.marks import read_mark
from hashelld.wire.work import MEND_PLANNING


if TYPE_CHECKING:
    from hashelld.core.dc.dc import Dc
    from hashelld.core.machines import Machines


_NO_QUORUM = Refused(
    "no-quorum", "there is no DC with a quorum: nothing was changed; 'hashell cluster health' shows what is missing"
)


_AS_AGENT = Refused("invalid", f"the id of a commit may not begin with '{BY_TOOL}': that marks agents")
_WITHOUT_DISK = Refused("disk", "the disk of this node has failed: nothing was changed; ask on another node")
_ELSEWHERE = Refused("invalid", "only the node itself answers this")


class Requests:
    """Passes every request to the part or node that can answer it."""

    def __init__(self, machines: Machines) -> None:
        self._machines = machines
        self._agents = AgentCommands(machines)
        self._transient = TransientCommands(machines)
        self._queries = Queries(machines)
        self._forecasts = Forecasts(machines)
        self.service_logs = ServiceLogs(machines)
        self._own_end: tuple[Author, FenceNode] | None = None
        """Who asked this node, as DC, to have itself fenced, and how."""

    def on_asked(self, now: Millis, event: ClientAsked) -> None:
        """A request of a shell on this node."""
        machines = self._machines
        refused = machines.tokens.refusal(now, event.client)
        if refused is not None:
            machines.state.reply(event.client, event.ticket, refused)
            return
        if self._queries.is_restricted(event):
            machines.state.reply(event.client, event.ticket, AgentTold(is_for_shell=True))
            return
        refused = machines.clients.refusal(event.client, event.author, event.request)
        if refused is not None:
            machines.clients.reply(event.client, event.ticket, refused)
        elif isinstance(event.request, GetLog):
            self._tell_log(now, event, event.request)
        elif isinstance(event.request, MakeCommit):
            self._commit(now, event, event.request)
        elif not self._queries.holds(now, event):
            self._carry_out(now, event)

    def _commit(self, now: Millis, event: ClientAsked, request: MakeCommit) -> None:
        meant = self._machines.clients.meant(event.author, request)
        if isinstance(meant, Refused):
            self._machines.clients.reply(event.client, event.ticket, meant)
        else:
            self._carry_out(now, replace(event, request=meant))

    def _tell_log(self, now: Millis, event: ClientAsked, request: GetLog) -> None:
        machines = self._machines
        if request.resource is None:
            machines.state.emit(TellLog(event.client, event.ticket, request.limit))
        elif request.node is None or request.node == machines.state.node:
            self._tell_words(now, Origin(event.ticket, event.client), request.resource, request)
        elif machines.state.membership.is_heard(request.node):
            self._forward(event, request.node, request)
        else:
            refused = Refused("unknown-node", f"node '{request.node}' is not online")
            machines.clients.reply(event.client, event.ticket, refused)

    def _tell_words(self, now: Millis, origin: Origin, resource: ResourceId, request: GetLog) -> None:
        machines = self._machines
        if request.after is None:
            said = machines.lrm.last_words.of(primitives_of(machines.state.log.cib, resource))
            machines.clients.answer(origin, LogIs((), said))
        elif refused := self.service_logs.on_request(now, origin, resource, request):
            machines.clients.answer(origin, refused)

    def answer_held(self, now: Millis) -> None:
        """Answer the queries that have waited for the DC's report, and a forecast that is ready."""
        self._forecasts.answer_ended()
        for event in self._queries.released(now):
            self._carry_out(now, event)

    def _carry_out(self, now: Millis, event: ClientAsked) -> None:
        ask = event.request
        meant = self._queries.answer(now, ask) or self._agents.resolve(ask) if isinstance(ask, AgentAsk) else ask
        if isinstance(ask, AgentAsk) and isinstance(meant, MakeCommit) and self._machines.role.heard is None:
            self._machines.lrm.on_no_dc(ResourceId(ask.resource))
        request = self._transient.begin(now, event, meant) if isinstance(meant, Get | Set) else meant
        if request is not None:
            self._pass(now, event, request)

    def _pass(self, now: Millis, event: ClientAsked, request: Request | AgentTold) -> None:
        machines = self._machines
        answer = self._answer_here(now, event, request)
        if isinstance(request, ChangeQuorum):
            answer = refusal_before_dc(machines.state, request, machines.role.heard)
        if answer is not None:
            machines.clients.reply(event.client, event.ticket, answer)
            return
        if isinstance(request, AgentTold | ForceStart | UseToken):
            return  # The first is answered now, the second once this node is DC, the third by the world.
        if isinstance(request, SetAttribute):
            self._forward(event, request.node, request)
        elif refused := self._not_for_dc(request):
            machines.clients.reply(event.client, event.ticket, refused)
        elif machines.role.dc is not None:
            self._decide(now, machines.role.dc, event.author, request, Origin(event.ticket, client=event.client))
        elif machines.role.heard is not None:
            if isinstance(request, SetTicket):
                request = replace(request, wall_ms=now + machines.state.wall_offset_ms)
            self._forward(event, machines.role.heard, request)
        else:
            machines.clients.reply(event.client, event.ticket, self._without_dc(event.author, request))

    def _not_for_dc(self, request: Request) -> Refused | None:
        """Why a request does not go to the DC."""
        match request:
            case FenceNode() if self._machines.role.dc is None and (why := objection(self._machines, request)):
                return Refused("invalid", why)
            case SetTicket():
                return self._ticket_refusal(request)
            case GetForecast() if self._machines.role.heard is None:
                return Refused("invalid", "there is no DC that makes forecasts")
            case _:
                return None

    def pass_on(self) -> None:
        """This node was to be fenced while it was DC, and has handed over: ask the new DC."""
        asked, dc = self._own_end, self._machines.member.dc
        own = self._machines.state.node
        if asked is not None and dc is not None and dc != own:
            self._own_end = None
            self._machines.clients.forward(b"", 0, dc, *asked)

    def _answer_here(self, now: Millis, event: ClientAsked, request: Request | AgentTold) -> Answer | None:
        """The answer if this node can give it by itself; None for everything else."""
        match request:
            case AgentTold():
                return request
            case MakeToken() | UseToken() | ListTokens() | RevokeToken():
                return self._machines.tokens.answer(now, event.client, event.ticket, event.author, request)
            case MakeCommit() if request is event.request:
                return _AS_AGENT if request.id.startswith(BY_TOOL) else oversize(self._machines.state, request)
            case GetStatus():
                return status_of(self._machines, now)
            case Isolate():
                return self._isolate(now, event.author, request)
            case Acknowledge():
                return self._acknowledge(now, event.author, request)
            case ForceStart():
                return self._force_start(now, event, request)
            case SetAttribute(node=owner) if owner == self._machines.state.node:
                return self._set_attribute(now, event.author, request)
            case SetAttribute(node=owner) if not self._machines.state.membership.is_heard(owner):
                return Refused("unknown-node", f"node '{owner}' is not online")
            case _:
                return self._machines.clients.answer_locally(event.client, event.ticket, request)

    def _ticket_refusal(self, request: SetTicket) -> Refused | None:
        """Why the change of a ticket is not even tried. booth ignores that, so it is logged."""
        state = self._machines.state
        refused = _NO_QUORUM if self._machines.role.heard is None else ticket_refusal(request)
        if refused is not None:
            state.note("ticket.refused", ticket=request.ticket[:80], reason=refused.text)
        return refused

    def _force_start(self, now: Millis, event: ClientAsked, request: ForceStart) -> Answer | None:
        if self._machines.pills.is_awaited:
            return Refused("invalid", AWAITED)
        origin = Origin(event.ticket, event.client)
        return self._machines.force.on_request(now, event.author, request, origin, self._machines.role.heard)

    def _set_attribute(self, now: Millis, author: Author, request: SetAttribute) -> Answer:
        refusal = self._machines.attributes.own.write(now, request)
        if not refusal:
            self._note(author, f"{'removed' if request.value is None else 'set'} {request.name} of {request.node}")
        return done(request, refusal)

    def _isolate(self, now: Millis, author: Author, request: Isolate) -> Answer:
        if not ISOLATION_MIN_MS <= request.for_ms <= ISOLATION_MAX_MS:
            span = f"{ISOLATION_MIN_MS // 1000} to {ISOLATION_MAX_MS // 1000} s"
            return Refused("invalid", f"a node is cut off for {span}")
        self._note(author, f"cut {self._machines.state.node} off for {request.for_ms} ms")
        self._machines.state.emit(CutOff(now + request.for_ms))
        return Done(f"{self._machines.state.node} is cut off for {request.for_ms} ms")

    def _acknowledge(self, now: Millis, author: Author, request: Acknowledge) -> Answer:
        """Write the acknowledgements here. They reach the other nodes as incidents do, also after a split."""
        machines, state = self._machines, self._machines.state
        known = {one.id: one for one in (*state.incidents.shown(), *state.incidents.of_kind(DISTRUST))}
        for name in request.ids:
            if name not in known:
                return Refused("invalid", f"there is no incident '{name}'")
            if not known[name].is_over and known[name].kind != DISTRUST:
                return Refused("invalid", f"the incident '{name}' is not over, so it cannot be acknowledged yet")
        fresh = [known[name] for name in dict.fromkeys(request.ids) if not known[name].acknowledged_by]
        records = tuple(state.incidents.acknowledgement(one, author.user, now + state.wall_offset_ms) for one in fresh)
        write_records(machines, now, records, is_urgent=True)
        state.await_disk()
        text = f"acknowledged {counted(len(fresh), 'incident')}"
        self._note(author, text)
        return Done(text)

    def _forward(self, event: ClientAsked, to: NodeId, request: Request) -> None:
        if self._machines.state.is_store_broken:
            self._machines.clients.reply(event.client, event.ticket, _WITHOUT_DISK)
        else:
            self._machines.clients.forward(event.client, event.ticket, to, event.author, request)

    def on_forwarded_here(self, now: Millis, peer: NodeId, ticket: int, author: Author, request: Request) -> None:
        """A shell of another node asks this DC, sets an attribute of this node, or asks what its agents said."""
        dc = self._machines.role.dc
        origin = Origin(ticket, peer=peer)
        refused = self._machines.clients.judge(author, request)
        if refused is not None:
            self._machines.clients.answer(origin, refused)
        elif isinstance(request, SetAttribute):
            is_own = request.node == self._machines.state.node
            self._machines.clients.answer(origin, self._set_attribute(now, author, request) if is_own else _ELSEWHERE)
        elif isinstance(request, GetLog) and request.resource is not None:
            self._tell_words(now, origin, request.resource, request)
        elif dc is None:
            self._machines.clients.answer(origin, _NO_QUORUM)
        else:
            self._decide(now, dc, author, request, origin)

    def _decide(self, now: Millis, dc: Dc, author: Author, request: Request, origin: Origin) -> None:
        answer: Answer | None
        match request:
            case MakeCommit():
                answer = dc.commits.on_commit(now, author, request, origin)
            case GetForecast():
                answer = self._forecasts.on_request(now, dc, request, origin)
            case Cleanup():
                answer = self._clean_up(now, dc, author, request)
            case RecordCommand():
                answer = self._record_command(now, dc, author, request)
            case FenceNode():
                answer = self._fence(now, dc, author, request)
            case SetTicket():
                answer = dc.tickets.on_request(now, author, request, origin)
            case ChangeQuorum():
                answer = dc.quorum_changes.on_request(now, author, request, origin)
            case (
                GetCib()
                | GetStatus()
                | GetHistory()
                | AskCommit()
                | Subscribe()
                | SetAttribute()
                | AgentAsk()
                | GetLog()
                | Isolate()
                | Acknowledge()
                | ForceStart()
                | MakeToken()
                | UseToken()
                | ListTokens()
                | RevokeToken()
            ):
                answer = _ELSEWHERE
        if answer is not None:
            self._machines.clients.answer(origin, answer)

    def _note(self, author: Author, text: str) -> None:
        """Log which user did what, and from where."""
        self._machines.state.note(
            "request.done", user=author.user, uid=author.uid, pid=author.pid, at=author.node, what=text
        )

    def _record(self, now: Millis, dc: Dc, author: Author, text: str) -> None:
        """The same in the log of the cluster, for what is not a change of the configuration."""
        self._note(author, text)
        if dc.nodes.replication.has_barrier:
            wall_ms = now + self._machines.state.wall_offset_ms
            dc.nodes.replication.order(Operation(author.signature(), text), wall_ms)

    def _record_command(self, now: Millis, dc: Dc, author: Author, request: RecordCommand) -> Answer:
        if len(request.mark) > ID_LENGTH_MAX or read_mark(request.mark) is None:
            return Refused("invalid", "the mark of the command cannot be read")
        if not dc.nodes.replication.has_barrier:
            return _NO_QUORUM
        signed = author.signature(request.command)
        record = Operation(replace(signed, command=request.mark), signed.command)
        return Done(version=dc.nodes.replication.order(record, now + self._machines.state.wall_offset_ms))

    def _clean_up(self, now: Millis, dc: Dc, author: Author, request: Cleanup) -> Answer:
        state = self._machines.state
        running = (without_number(name) for node in dc.nodes.places for name in dc.nodes.status_of(node).started)
        if request.resource is not None and not (state.log.cib.find(request.resource) or request.resource in running):
            return Refused("unknown-resource", f"no resource '{request.resource}' in this configuration")
        joined = [n for n in dc.nodes.places if n == state.node or dc.nodes.is_joined(n)]
        released = self._release(now, dc, author, request)
        if request.node is not None and request.node not in joined:
            return released or Refused("unknown-node", f"node '{request.node}' is not online")
        nodes = tuple(joined) if request.node is None else (request.node,)
        meant = (None,) if request.resource is None else primitives_of(state.log.cib, request.resource)
        if request.is_confirmed and request.node is not None:
            started = sorted(set(map(without_number, dc.nodes.status_of(request.node).started)))
            for name in started:
                if name in meant or (request.resource is None and state.log.cib.find(name) is None):
                    dc.controller.clean_up(now, name, nodes, CONFIRMED)
        for resource in meant:
            forgive(state, nodes, resource)
            record_cleanup(self._machines, now, request.node, resource)
        kind = REFRESH if request.is_refresh and request.resource is None else ""
        is_queued = dc.cleanups.on_request(now, meant, nodes, kind)
        what = f"{request.resource or 'all resources'} on {', '.join(nodes)}"
        text = f"{'refreshed' if request.is_refresh else 'cleaned up'} {what}"
        if is_queued:
            why = "it is repeated too often to run at once, and is lost if the DC changes first"
            text = f"queued the {'refresh' if request.is_refresh else 'cleanup'} of {what}: {why}"
        self._record(now, dc, author, text)
        return Done(text, is_refreshed=request.is_refresh, is_queued=is_queued)

    def _release(self, now: Millis, dc: Dc, author: Author, request: Cleanup) -> Done | None:
        """A cleanup that names a node ends its shutdown locks. None if there were none."""
        state = self._machines.state
        meant = None if request.resource is None else primitives_of(state.log.cib, request.resource)
        released = [] if request.node is None else release(state, request.node, meant)
        if not released:
            return None
        dc.nodes.replan("a shutdown lock was released")
        text = f"released the shutdown lock of {', '.join(released)} on {request.node}"
        self._record(now, dc, author, text)
        return Done(text, is_refreshed=request.is_refresh, released=tuple(released))

    def _fence(self, now: Millis, dc: Dc, author: Author, request: FenceNode) -> Answer:
        state = self._machines.state
        if request.node not in dc.nodes.configured:
            return Refused("unknown-node", f"no node '{request.node}' in this cluster")
        if state.is_arbiter(request.node):
            return Refused("invalid", f"{request.node} is the arbiter: it runs no resources and need not be fenced")
        if not request.confirm:
            if request.node == state.node and len(dc.nodes.configured) == 1:
                return Refused("invalid", "the only node of a cluster cannot be fenced")
            if not properties(state.log.cib).has_fencing:  # Its resources would run twice.
                return Refused(
                    "invalid",
                    "fencing is disabled (stonith-enabled=false): configure a device and enable fencing, or "
                    f"power off {request.node} by hand and confirm it: node fence {request.node} --confirm",
                )
            if dc.controller.attempts.failure:  # It would be fenced at some later time, when nobody expects it.
                return Refused("invalid", f"no node is fenced while planning fails: {MEND_PLANNING}")
            if why := objection(self._machines, request):
                return Refused("invalid", why)
            if request.node == state.node:
                self._own_end = author, request
            dc.controller.dc_fencing.on_requested(request.node)
            requests = dc.nodes.fence_requests
            requests[request.node] = request.operation or requests.get(request.node, "")
            dc.nodes.replan(f"fencing of {request.node} was requested")
            self._record(now, dc, author, f"asked for {request.node} to be fenced")
            return Done(f"fencing of {request.node} is requested")
        if request.node == state.node or state.membership.is_heard(request.node):
            return Refused("invalid", f"{request.node} is alive: it cannot be confirmed off")
        wall_ms = now + state.wall_offset_ms
        incarnation = state.incarnation_of(request.node)
        self._record(now, dc, author, f"confirmed that {request.node} is off")
        by = f"admin {author.user}"
        dc.nodes.confirm(request.node, incarnation, by, wall_ms)
        return Done(f"{request.node} is taken to be off, as you confirmed")

    def _without_dc(self, author: Author, request: Request) -> Answer:
        if isinstance(request, FenceNode) and request.confirm:
            if self._machines.claim.on_confirmed_by_hand(request.node, author.user):
                self._note(author, f"confirmed that {request.node} is off")
                return Done(f"{request.node} is taken to be off, as you confirmed")
            return Refused("invalid", f"{request.node} is not lost, or this node may not continue alone")
        if isinstance(request, MakeCommit):
            applied = self._machines.state.log.applied
            if applied is not None and request.id in applied.commits:
                return Committed(applied.commits[request.id])
        return _NO_QUORUM
