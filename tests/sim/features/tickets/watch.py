"""Judges from outside what runs with a ticket: it sees only requests, answers, power and agents."""

from __future__ import annotations

from typing import Final

from hashelld.cib.maintenance import is_in_maintenance
from hashelld.cib.properties import properties
from hashelld.model.ids import Millis, NodeId
from hashelld.wire.client import Done, Refused, SetTicket
from tests.sim.checks.violation import Violation
from tests.sim.features.tickets.steps import wall_ms
from tests.sim.machines.clients import Asked
from tests.sim.world import SimWorld


LOOK_MS: Final = 100
UNDER_WAY_MS: Final = 4_000
"""A request or an order that is older than this has arrived, or never will."""
STOP_MS: Final = 6_000
"""An undisturbed site has stopped this long after it lost the ticket."""
PROBED_MS: Final = 15_000
INVARIANT: Final = 4


class _Write:
    """A request about the ticket, with what became of it."""

    def __init__(self, asked: Asked, ends_ms: Millis | None) -> None:
        self.asked = asked
        self.ends_ms = ends_ms
        """When its `expires` passes, by the true time."""
        self.answered_ms: Millis | None = None

    @property
    def is_grant(self) -> bool:
        """May it have granted the ticket?"""
        request, answer = self.asked.request, self.asked.answer
        is_refused = isinstance(answer, Refused) and answer.code != "lost"
        return isinstance(request, SetTicket) and bool(request.is_granted) and not is_refused

    def revokes(self, grant: _Write) -> bool:
        """Is it an acknowledged revocation, and certainly later than the grant?"""
        request = self.asked.request
        assert isinstance(request, SetTicket)
        if not isinstance(self.asked.answer, Done) or grant.answered_ms is None:
            return False
        over_ms = grant.answered_ms + (0 if isinstance(grant.asked.answer, Done) else UNDER_WAY_MS)
        return (request.is_granted is False or request.is_cleanup) and over_ms <= self.asked.asked_ms


class TicketWatch:
    """Nothing starts without a grant, and nothing runs on for long after its end. Send all requests through `write`."""

    def __init__(self, world: SimWorld, guarded: tuple[str, ...]) -> None:
        self._world = world
        self._guarded = guarded
        self._writes: list[_Write] = []
        self._starts = len(world.checkers.starts)
        self._dark_ms: Millis = -1
        """When all nodes were last seen without power."""
        self._calm_ms: dict[NodeId, tuple[object, Millis]] = {}
        """For each machine: its daemon and the DC's, and since when nothing has kept them from stopping resources."""
        world.timeline.after(LOOK_MS, self._look)

    def write(self, node: str, request: SetTicket) -> Asked:
        """Send a request."""
        world, expires = self._world, request.attributes.get("expires")
        ends_ms = None if expires is None else world.timeline.now + 1000 * int(expires) - wall_ms(world, node)
        self._writes.append(_Write(world.ask(node, request), ends_ms))
        return self._writes[-1].asked

    def _lost_ms(self) -> tuple[Millis, str]:
        """Until when the site may have had the ticket, and why no longer."""
        ends = [(-1, "the ticket was never granted")]
        for grant in (one for one in self._writes if one.is_grant):
            own = [(1 << 62 if grant.ends_ms is None else grant.ends_ms, "the grant has expired")]
            own += [(one.answered_ms or 1 << 62, "it was revoked") for one in self._writes if one.revokes(grant)]
            if grant.asked.asked_ms <= self._dark_ms:
                own.append((self._dark_ms - UNDER_WAY_MS, "the whole site has been off"))
            ends.append(min(own))
        return max(ends)

    def _look(self) -> None:
        world, now = self._world, self._world.timeline.now
        for one in self._writes:
            if one.answered_ms is None and one.asked.answer is not None:
                one.answered_ms = now
        starts, self._starts = world.checkers.starts[self._starts :], len(world.checkers.starts)
        for at_ms, node, instance, _ in starts:
            if instance in self._guarded and at_ms > (lost := self._lost_ms())[0] + UNDER_WAY_MS:
                raise Violation(INVARIANT, f"{node} starts {instance} without the ticket: {lost[1]}")
        is_dark = not any(host.is_powered for name, host in world.hosts.items() if name != world.arbiter)
        if is_dark and not world.dcs():  # An arbiter that is DC has not missed the nodes yet.
            self._dark_ms = now
        for node in world.names:
            self._judge_running(now, node)
        world.timeline.after(LOOK_MS, self._look)

    def _judge_running(self, now: Millis, node: NodeId) -> None:
        host, daemons = self._world.hosts[node], self._undisturbed(now, node)
        if daemons is None or self._calm_ms.get(node, (None, 0))[0] != daemons:
            self._calm_ms[node] = (daemons, now)
        running = [name for name in self._guarded if host.agents.is_active(name)]
        if running and now - self._calm_ms[node][1] > STOP_MS and now - (lost := self._lost_ms())[0] > STOP_MS:
            raise Violation(INVARIANT, f"{node} runs {running[0]} on without the ticket: {lost[1]}")

    def _undisturbed(self, now: Millis, node: NodeId) -> object | None:
        """The daemons of a node and its DC, if they are connected, and no disk, agent or maintenance holds them up.

        A node that is the only one with power has to do without a DC, once it has had the time to probe.
        """
        world, daemon = self._world, self._world.hosts[node].daemon
        is_alone = [host.name for host in world.hosts.values() if host.is_powered] == [node]
        dcs = [node] if is_alone and daemon is not None and now - daemon.began_ms > PROBED_MS else world.dcs()
        if len(dcs) != 1 or not world.hosts[node].is_running or not world.ground.throughout(now, node, dcs[0], LOOK_MS):
            return None
        cib = world.daemon(dcs[0]).node.state.log.cib
        if properties(cib).is_in_maintenance or is_in_maintenance(cib, node):
            return None
        for host in world.hosts.values():
            is_slow = any(now - process.began_ms > 1_000 for process in host.agents.processes)
            is_writing = host.daemon is not None and (host.disk.is_stalled or host.disk.slow_ms > 0)
            if is_slow or is_writing or (host.name == node and host.agents.has_failed_stop):
                return None
        return world.hosts[node].daemon, world.hosts[dcs[0]].daemon
