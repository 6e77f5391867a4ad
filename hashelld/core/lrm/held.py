"""Finds a former primary that runs on this node although it is held here (hashelld-safety(7), A held node is watched).

A boot or a person may start it at any time. No DC may probe it: a crashed database would count as failed, and its node
be fenced; a running one would count as a second primary, and the healthy one be restarted. So the node looks by itself,
and nothing of that enters its history. No plan sees these runs, and a stop that fails has no consequence.

For PostgreSQL, the node reads `postmaster.pid`, because pgsql's monitor would let the old primary commit alone. Other
agents are probed, and what they write is dropped. A standby is ignored. The probe of Redis fails if redis.conf lacks
the agent's `unixsocket`: then only the guard of its unit helps.

A primary that is found is critical. The node stops it, and the unit whose main process a PostgreSQL server is.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Final

from msgspec.structs import replace

from hashelld.agents import classes, postgresql_look
from hashelld.agents.kinds import AgentRefused, agent_type
from hashelld.agents.ocf import OCF_DEGRADED, OCF_DEGRADED_PROMOTED
from hashelld.cib.document import Cib
from hashelld.cib.holds import LOST, marks_of, primitives_with
from hashelld.cib.view import NodeView
from hashelld.core.effects import KillAgent, RunAgent, Urgency
from hashelld.core.events import AgentEnded
from hashelld.core.lrm.lrm import Lrm
from hashelld.core.lrm.without_dc.plans import OwnPlans
from hashelld.core.state import NodeState
from hashelld.model.action import Action
from hashelld.model.agents.databases import POSTGRESQL
from hashelld.model.constraint import Location
from hashelld.model.history import OCF_NOT_RUNNING, OCF_OK, OCF_RUNNING_PROMOTED, ActionResult, NodeStatus, Role
from hashelld.model.ids import Millis, NodeId, ResourceId, without_number
from hashelld.model.incident import DONE, DOUBLE, Incident
from hashelld.policy.history.report import active
from hashelld.policy.no_quorum import all_probes, stop_everything
from hashelld.wire.self_check import ALONE, LASTING, UNMANAGED, HeldPrimary


LABEL: Final = "held"
LOOK_MS: Final[Millis] = 5_000
"""The time between two looks. It only sets a pace."""
STOP_TRIES_MAX, STOPS_SPAN_MS = 3, 600_000
"""So many stops are tried within this time. More would only be a fight with whatever starts the server."""

_Actions = dict[tuple[str, str], Action]
"""By primitive and operation. One that is not managed has only its monitor."""


@dataclass(slots=True, eq=False)
class _Watched:
    """One primitive of a held clone."""

    due_ms: Millis
    run: int | None = None
    operation: str = ""
    """Of the run under way, or of the last one."""
    steps: list[str] = field(default_factory=list)
    """The operations that are left of a stop."""
    stops_ms: list[Millis] = field(default_factory=list)
    found: HeldPrimary | None = None
    incident: Incident | None = None
    is_stopped_by_cluster: bool = False
    has_stop_failed: bool = False


class HeldPrimaries:
    """At most one program runs for each primitive, and none while the local resource manager deals with it."""

    def __init__(
        self, state: NodeState, lrm: Lrm, next_run: Callable[[], int], told: Callable[[], tuple[NodeView, ...]]
    ) -> None:
        """`told` returns the nodes as the DC reports them; none if this node has not joined a DC with quorum."""
        self._state, self._lrm, self._next_run, self._told = state, lrm, next_run, told
        self._plans = OwnPlans(state)
        self._watched: dict[str, _Watched] = {}
        self._runs: dict[int, str] = {}
        self._records: list[Incident] = []

    @property
    def found(self) -> tuple[HeldPrimary, ...]:
        """`SelfCheck.held_primaries`."""
        return tuple(one.found for one in self._watched.values() if one.found)

    def watches(self, resource: str) -> bool:
        """Are the calls of this resource's agent on this node only looks? Then they must change nothing."""
        return without_number(resource) in self._watched

    def owns(self, run: int) -> bool:
        """Is this one of its programs?"""
        return run in self._runs

    def deadline(self) -> Millis | None:
        """When the next program is due."""
        if not self._watched:
            return None
        return min((one.due_ms for one in self._watched.values() if one.run is None), default=None)

    def take_records(self) -> tuple[Incident, ...]:
        """The incidents that this node has to write."""
        records, self._records = tuple(self._records), []
        return records

    def on_time(self, now: Millis) -> None:
        """Follow the holds, and begin the programs that are due."""
        state = self._state
        if not (self._watched or marks_of(state.log.cib)):
            return
        names = _held_on(state.log.cib, state.node)
        if names:
            known = (*self._lrm.active(), *(one.resource or "" for one in self._lrm.in_flight()))
            names -= set(map(without_number, known))
        for name in sorted(self._watched.keys() - names):
            if (run := self._watched.pop(name).run) is not None:
                state.emit(KillAgent(run))
        for name in sorted(names):
            watched = self._watched.setdefault(name, _Watched(now))
            if watched.found and watched.found.obstacle == ALONE and self._other_primaries(name):
                watched.found, watched.due_ms = HeldPrimary(resource=name), now  # As when it has joined after a boot.
            if watched.run is None and watched.due_ms <= now:
                watched.due_ms = now + LOOK_MS
                self._go_on(now, name, watched)

    def on_agent_ended(self, now: Millis, event: AgentEnded) -> None:
        """Take a result. An error is what a crashed server leaves, so it counts as running only after a failed stop."""
        name = self._runs.pop(event.run)
        watched = self._watched.get(name)
        if watched is None or watched.run != event.run:
            return
        watched.run, watched.due_ms = None, now
        if watched.operation != "monitor":
            watched.has_stop_failed = watched.operation != "stop" or event.rc != OCF_OK
            if not watched.has_stop_failed:
                watched.steps, watched.is_stopped_by_cluster = [], True
            elif event.rc is None or not watched.steps:
                watched.steps, watched.due_ms = [], now + LOOK_MS
            return
        watched.has_stop_failed &= event.rc not in (OCF_OK, OCF_DEGRADED, OCF_NOT_RUNNING)
        if watched.has_stop_failed or event.rc in (OCF_RUNNING_PROMOTED, OCF_DEGRADED_PROMOTED):
            self._on_found(now, name, watched)
        elif event.rc is not None:
            self._on_gone(now, name, watched)
        watched.due_ms = now if watched.steps else now + LOOK_MS

    def _go_on(self, now: Millis, name: str, watched: _Watched) -> None:
        state, actions = self._state, self._actions(now)
        if actions is None or state.is_leaving:
            return
        if watched.steps and (obstacle := self._obstacle(name, actions)):
            watched.steps, watched.found = [], HeldPrimary(resource=name, obstacle=obstacle)
            watched.stops_ms[-1:] = []
        watched.operation = watched.steps.pop(0) if watched.steps else "monitor"
        if (action := actions.get((name, watched.operation))) is None:
            return
        try:
            if agent_type(action) in POSTGRESQL:
                called = postgresql_look.invocation(action)
            else:
                called = classes.invocation(action, state.node, state.settings)
        except AgentRefused:
            return
        watched.run = run = self._next_run()
        self._runs[run] = name
        state.emit(RunAgent.of(called, run, f"{name}-{watched.operation}-{LABEL}", Urgency.MONITOR))

    def _on_found(self, now: Millis, name: str, watched: _Watched) -> None:
        state, wall_ms = self._state, now + self._state.wall_offset_ms
        if watched.found is None:
            state.note("primary.found", resource=name)
        watched.is_stopped_by_cluster = False
        if watched.incident is None and (others := self._other_primaries(name)):
            # It is written as over: a DC ends every double run that the histories do not show.
            watched.incident = Incident(
                id=f"double.{name}.{state.node}.{wall_ms}",
                kind=DOUBLE,
                at_ms=wall_ms,
                ended_ms=wall_ms,
                resource=name,
                node=state.node,
                nodes=tuple(sorted({state.node, *others})),
            )
            self._records.append(watched.incident)
        watched.stops_ms = [at for at in watched.stops_ms if now - at < STOPS_SPAN_MS]
        obstacle = self._obstacle(name, self._actions(now))
        if not obstacle and len(watched.stops_ms) >= STOP_TRIES_MAX:
            obstacle = LASTING
        watched.found = HeldPrimary(resource=name, obstacle=obstacle)
        if not obstacle:
            watched.stops_ms.append(now)
            # A demotion may discard the old data. It comes only if the agent refuses the stop, not after a timeout.
            watched.steps = ["stop", "demote", "stop"]

    def _on_gone(self, now: Millis, name: str, watched: _Watched) -> None:
        if watched.found is not None:
            self._state.note("primary.ended", resource=name)
        if (begun := watched.incident) is not None:
            ended_ms = max(now + self._state.wall_offset_ms, begun.at_ms)
            outcome = DONE if watched.is_stopped_by_cluster else ""
            self._records.append(replace(begun, ended_ms=ended_ms, outcome=outcome, revision=1))
        watched.found = watched.incident = None

    def _obstacle(self, name: str, actions: _Actions | None) -> str:
        """Why it must not be stopped. Without another primary, somebody may have started the only copy that serves."""
        if not self._other_primaries(name):
            return ALONE
        return UNMANAGED if actions is not None and ((name, "stop") not in actions or self._plans.has_failed) else ""

    def _other_primaries(self, name: str) -> list[NodeId]:
        others = (one for one in self._told() if one.online and one.node != self._state.node)
        return [one.node for one in others if active(one.status).get(ResourceId(name)) is Role.PROMOTED]

    def _actions(self, now: Millis) -> _Actions | None:
        """None while they are being planned."""
        node, wall_ms = self._state.node, now + self._state.wall_offset_ms
        return self._plans.ask(LABEL, None, lambda cib: _planned(cib, node, wall_ms))


def _held_on(cib: Cib, node: NodeId) -> set[str]:
    firsts = (name for (name, at), value in marks_of(cib).items() if (at, value) == (node, LOST) and cib.find(name))
    return {name for first in firsts for name in primitives_with(cib, first)}


def _planned(cib: Cib, node: NodeId, wall_ms: int) -> _Actions:
    """The constraints of a hold and of a rebuild forbid probes, so those are planned without locations."""
    names = _held_on(cib, node)
    probes = all_probes(Cib(tuple(one for one in cib.objects if not isinstance(one, Location))), node, wall_ms)
    promoted = tuple(ActionResult(resource=ResourceId(name), operation="promote") for name in sorted(names))
    stops = stop_everything(cib, NodeStatus(node=node, operations=promoted), node).actions
    named = {(without_number(one.resource or ""), one.operation): one for one in (*probes, *stops)}
    return {key: one for key, one in named.items() if key[0] in names}
