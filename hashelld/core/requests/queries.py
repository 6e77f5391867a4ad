"""What agents ask about the whole cluster, with `crm_mon`, `cibadmin -Q` and `crm_resource`; and when it is answered.

An agent must see everything that had ended when its operation was ordered: a replica that is told of a promotion asks
at once who is promoted. But an order can overtake the DC's report of the cluster. So a query waits until this node has
a report that the DC made after the newest order, and the configuration that belongs to it.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable
from typing import TYPE_CHECKING, Final

import msgspec

from hashelld.agents import shims
from hashelld.agents.shims.parse import understand
from hashelld.agents.shims.requests import FixedAnswer, ForShell, Get, Place
from hashelld.answers.resource_values import PLACES
from hashelld.answers.roles import with_first_monitors
from hashelld.answers.snapshot import Snapshot
from hashelld.answers.times import LastChange, last_change
from hashelld.cib.document import Cib
from hashelld.core.clients.acl import rights_for
from hashelld.core.clients.history import author_of
from hashelld.core.dc.summary import last_summary
from hashelld.core.events import ClientAsked
from hashelld.core.lrm.queues import OrderKey
from hashelld.core.requests.status import view_of
from hashelld.core.requests.unknown import is_told, nodes_of
from hashelld.model.ids import Millis
from hashelld.model.unplannable import Unplannable
from hashelld.wire.client import AgentAsk, AgentTold
from hashelld.wire.log import TicketChange
from hashelld.wire.marks import is_command_record


if TYPE_CHECKING:
    from hashelld.core.machines import Machines


REPORT_WAIT_MS: Final = 5_000
"""So long after an order, or `deadtime` if that is longer, queries stop waiting for the report. The DC repeats a lost
one well within this time.
"""
QUEUE_MAX: Final = 256
"""More queries than these are answered at once."""
CPU_MS: Final = 100
"""An answer holds up the loop for this much processor time at most. A shell needs longer than that to start."""
TRIES_MAX: Final = 3
"""After so many answers that failed or took too long, a shell answers all queries about this configuration."""
_CACHED_MAX: Final = 4
"""So many states are kept after `cibadmin -Q` has printed them."""
_FOR_SHELL: Final = AgentTold(is_for_shell=True)


class _Waiting(msgspec.Struct, frozen=True):
    event: ClientAsked
    order: OrderKey
    until_ms: Millis


class Queries:
    """Holds queries back while this node's knowledge is behind, and answers those about resources and the cluster."""

    def __init__(self, machines: Machines) -> None:
        self._machines = machines
        self._waiting: list[_Waiting] = []
        self._snapshot: Snapshot | None = None
        self._asked_of: Cib | None = None
        self._failures = 0
        self._printed: deque[Snapshot] = deque(maxlen=_CACHED_MAX)
        """Agents pass the output of `cibadmin -Q` to `crm_mon` as a file, and the state may change in between."""

    def is_restricted(self, event: ClientAsked) -> bool:
        """Is this a query of a user whom access rights restrict? The shell answers it from what that user may see."""
        ask = event.request
        is_query = isinstance(ask, AgentAsk) and _program(ask) in shims.QUERIED
        return is_query and not rights_for(self._machines.state.log.cib, event.author).is_unlimited

    # -- when

    def holds(self, now: Millis, event: ClientAsked) -> bool:
        """Keep a query that cannot be answered yet. `released` returns it later."""
        machines, ask = self._machines, event.request
        if not isinstance(ask, AgentAsk) or len(self._waiting) >= QUEUE_MAX:
            return False
        if machines.role.dc is None:
            order, ordered_ms = machines.member.newest_order
        else:
            order, ordered_ms = OrderKey(machines.state.epoch, machines.role.dc.controller.newest_call), now
        waiting = _Waiting(event, order, ordered_ms + machines.state.settings.patience_ms(REPORT_WAIT_MS))
        if not self._must_wait(now, waiting) or not self._needs_report(ask):
            return False
        self._waiting.append(waiting)
        return True

    def released(self, now: Millis) -> list[ClientAsked]:
        """The queries that need not wait any longer."""
        held, self._waiting = self._waiting, []
        free = []
        for waiting in held:
            if self._must_wait(now, waiting):
                self._waiting.append(waiting)
            else:
                free.append(waiting.event)
        return free

    def _must_wait(self, now: Millis, waiting: _Waiting) -> bool:
        machines, order = self._machines, waiting.order
        if not order.call or now >= waiting.until_ms or order.epoch != machines.member.joined:
            return False
        summary = last_summary(machines.role.summary)
        if summary.version.epoch != order.epoch:
            return True
        return summary.newest_order < order.call or summary.version > machines.state.log.acknowledged

    def _needs_report(self, ask: AgentAsk) -> bool:
        """Changes never wait, nor do queries for transient attributes: their own node answers these."""
        if _program(ask) in shims.QUERIED:
            return not ask.document
        match understand(ask.words, ask.resource):
            case Get(slot=slot):
                return slot.place is not Place.STATUS
            case request:
                return isinstance(request, ForShell)

    # -- what

    def answer(self, now: Millis, ask: AgentAsk) -> AgentTold | None:
        """The answer; None if the command is about attributes of nodes, or makes a change."""
        wall_ms = now + self._machines.state.wall_offset_ms
        if ask.document:
            snapshot = next((one for one in self._printed if one.is_printed_as(ask.document)), None)
            if snapshot is None or _program(ask) != "crm_mon":
                return _FOR_SHELL
            return self._bounded(lambda: _told(snapshot.answer(ask.words, wall_ms)))
        if _program(ask) in shims.QUERIED:
            return self._bounded(lambda: self._printing(ask, wall_ms))
        match understand(ask.words, ask.resource) if _program(ask) == "crm_resource" else None:
            case ForShell():
                return self._bounded(lambda: self._printing(ask, wall_ms))
            case Get(slot=slot) if slot.place in PLACES:
                return self._bounded(lambda: _told(self._current(wall_ms).value(slot, wall_ms)))
            case _:
                return None

    def _bounded(self, answer: Callable[[], AgentTold]) -> AgentTold:
        """The answer. If the policy engine fails or is slow, a shell gives it."""
        state = self._machines.state
        if self._asked_of is not state.log.cib:
            self._asked_of, self._failures = state.log.cib, 0
        if self._failures < TRIES_MAX:
            cpu_ms = min(CPU_MS, state.settings.deadtime_ms // 4)
            try:
                return state.planning.run(lambda _: answer(), state.log.cib, cpu_ms)
            except Unplannable:
                self._failures, self._snapshot = self._failures + 1, None
        return _FOR_SHELL

    def _printing(self, ask: AgentAsk, wall_ms: int) -> AgentTold:
        snapshot = self._current(wall_ms)
        found = snapshot.answer(ask.words, wall_ms)
        if snapshot.has_document and snapshot not in self._printed:
            self._printed.appendleft(snapshot)
        return _told(found)

    def _current(self, wall_ms: int) -> Snapshot:
        """The snapshot of the present state: the last one, unless the state has changed or its time is over."""
        machines, state, last = self._machines, self._machines.state, self._snapshot
        ordered = last_summary(machines.role.summary).under_way if is_told(machines) else ()
        nodes = with_first_monitors(nodes_of(machines), ordered)
        view = view_of(machines, wall_ms - state.wall_offset_ms, state.log.cib, nodes)
        serial = state.log.acknowledged.serial
        if last is not None and last.serial == serial and last.holds_for(view):
            return last
        self._snapshot = Snapshot(view, serial, self._last_change(), state.settings.cluster_name)
        return self._snapshot

    def _last_change(self) -> LastChange:
        log = self._machines.state.log
        entries = (entry for entry in reversed(log.past()) if not isinstance(entry.change, TicketChange))
        return last_change(
            (entry.at_ms, author_of(entry.change)) for entry in entries if not is_command_record(entry.change)
        )


def _program(ask: AgentAsk) -> str:
    return ask.words[0] if ask.words else ""


def _told(found: FixedAnswer | None) -> AgentTold:
    return _FOR_SHELL if found is None else AgentTold(found.code, found.out, found.err)
