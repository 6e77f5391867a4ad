"""Gives an operation the time that its agent recommends, if that is longer and the user has written none.

- Each node asks its own agents, so this works under any DC and without one. Plans and digests do not change.
- An agent is asked beside its probe, long before a failover needs the answer. An operation waits for it only if the
  agent's file is new or has changed, and only briefly.
- An unusable answer changes nothing: the last advice stays, or else the default.

A recommendation counts up to a day. The agent finds its timeout in `OCF_RESKEY_CRM_meta_timeout`.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Final

from msgspec.structs import replace

from hashelld.agents.classes import invocation
from hashelld.agents.kinds import AgentRefused, Read
from hashelld.agents.ocf import agent_path
from hashelld.core.backoff import backoff_ms
from hashelld.core.effects import RunAgent, Urgency
from hashelld.core.events import AgentEnded
from hashelld.core.lrm.history import OperationHistory
from hashelld.core.lrm.queues import Job, Wakes, resource_of
from hashelld.core.settings import Settings
from hashelld.model.action import Action, ActionKind
from hashelld.model.agents.metadata import MetadataRefused, advised_timeouts, parse_actions
from hashelld.model.ids import Millis, ResourceId
from hashelld.model.resource import Agent


ANSWER_MS: Final = 30_000
"""The timeout of `meta-data`, as in Pacemaker. Nothing waits for so long."""
FIRST_WAIT_MS: Final = 5_000
"""Operations wait so long for the first answer. It is what most agents recommend for `meta-data`."""
LATER_WAIT_MS: Final = 2_000
"""The same after an update of the agent. It is shorter, because a failover may be waiting."""
RETRY_MS: Final = 5_000
"""The first pause after an unusable answer. Probes do not ask more often either. It only sets a pace."""
RETRIES: Final = 3
"""After these, only a probe or a changed file asks again. An idle node must not need its disk, which may be frozen."""


@dataclass(slots=True)
class _Known:
    """What this node knows of one agent."""

    call: RunAgent
    text_hash: int
    """That of the agent's file when it was last seen."""
    awaited_until_ms: Millis
    asked_ms: Millis = 0
    due_ms: Millis | None = None
    """When to ask again; None: not without a reason."""
    failures: int = 0
    was_called: bool = True
    """False if it could not be executed. A `chmod` mends that without changing the text."""
    timeouts_ms: dict[str, Millis] = field(default_factory=dict)
    waiting: set[ResourceId] = field(default_factory=set)


class Advice:
    """The timeouts that the OCF agents of one node recommend."""

    def __init__(
        self, settings: Settings, next_run: Callable[[], int], read: Read, history: OperationHistory, wakes: Wakes
    ) -> None:
        self._settings, self._next_run, self._read = settings, next_run, read
        self._history, self._wakes = history, wakes
        self._known: dict[Agent, _Known] = {}
        self._runs: dict[int, _Known] = {}
        self._calls: list[RunAgent] = []

    def begins_ms(self, now: Millis, job: Job) -> Millis:
        """When a job may begin at the latest. Its agent is asked if need be, and the answer wakes the job's queue."""
        started = self._history.started
        if job.action.is_probe:
            self._on_probe(now, started.as_started(job.action))
        if now < job.not_before or not started.has_default_timeout(job.action):
            return job.not_before
        known = self._look(now, started.as_started(job.action), is_first=not job.has_awaited_advice)
        if known is None or now >= known.awaited_until_ms:
            return job.not_before
        known.waiting.add(resource_of(job.action))
        job.has_awaited_advice = True
        return known.awaited_until_ms

    def is_awaited(self, now: Millis) -> bool:
        """Does an operation wait for an answer?"""
        return any(known.waiting and now < known.awaited_until_ms for known in self._runs.values())

    def applied_to(self, action: Action) -> Action:
        """The action with the timeout that its agent gets."""
        advised_ms = self.timeout_ms(action.agent, action.operation)
        if advised_ms > action.timeout_ms and self._history.started.has_default_timeout(action):
            return replace(action, timeout_ms=advised_ms)
        return action

    def timeout_ms(self, agent: Agent | None, operation: str) -> Millis:
        """What the agent recommends; 0 if that is not known."""
        known = None if agent is None else self._known.get(agent)
        return 0 if known is None else known.timeouts_ms.get(operation, 0)

    def owns(self, run: int) -> bool:
        """Is this one of its calls?"""
        return run in self._runs

    def on_agent_ended(self, now: Millis, event: AgentEnded) -> None:
        """Take an answer. Its exit code does not matter: many scripts end with that of their usage text."""
        known = self._runs.pop(event.run)
        if event.run != known.call.run:
            return  # The file has changed since this call.
        try:
            known.timeouts_ms = advised_timeouts(parse_actions(event.stdout))
            known.due_ms, known.failures = None, 0
        except MetadataRefused:
            known.due_ms = now + backoff_ms(RETRY_MS, known.failures) if known.failures < RETRIES else None
            known.failures += 1
        known.awaited_until_ms, known.was_called = now, not event.error
        for resource in sorted(known.waiting):
            self._wakes.add(now, resource)
        known.waiting.clear()

    def deadline(self) -> Millis | None:
        """When an agent is to be asked again."""
        dues = [known.due_ms for known in self._known.values() if known.due_ms is not None]
        return min(dues) if dues else None

    def on_time(self, now: Millis) -> None:
        """Ask the agents that are due, unless no resource uses them any more."""
        for agent in [agent for agent, one in self._known.items() if one.due_ms is not None and now >= one.due_ms]:
            if agent in self._history.table.agents.items.values():
                self._ask(now, self._known[agent])
            else:
                del self._known[agent]

    def take_calls(self) -> list[RunAgent]:
        """The agents to run."""
        calls, self._calls = self._calls, []
        return calls

    def _on_probe(self, now: Millis, probe: Action) -> None:
        known = None if probe.agent is None else self._known.get(probe.agent)
        if known is None or now >= known.asked_ms + RETRY_MS:
            known = self._look(now, probe, is_first=True)
            if known is not None and not self.owns(known.call.run):
                self._ask(now, known)

    def _look(self, now: Millis, action: Action, *, is_first: bool) -> _Known | None:
        """Ask the agent if its file is new or has changed, but only once for a job. None: there is nothing to ask."""
        agent = action.agent
        if agent is None or agent.standard != "ocf":
            return None
        known = self._known.get(agent)
        try:
            text = self._read(agent_path(action, self._settings)) if is_first else None
            if text is None or (known is not None and known.was_called and known.text_hash == hash(text)):
                return known
            call = self._call_of(agent)
        except AgentRefused:  # The operation itself reports that.
            return None
        if known is None:
            known = self._known[agent] = _Known(call, hash(text), now + FIRST_WAIT_MS)
        else:
            known.text_hash, known.awaited_until_ms = hash(text), now + LATER_WAIT_MS
        self._ask(now, known)
        return known

    def _call_of(self, agent: Agent) -> RunAgent:
        """As in Pacemaker, the call has no parameters, and its instance has the name of the agent."""
        action = Action(
            kind=ActionKind.RESOURCE,
            resource=ResourceId(agent.type),
            operation="meta-data",
            agent=agent,
            timeout_ms=ANSWER_MS,
        )
        called = invocation(action, self._settings.node, self._settings)
        return RunAgent.of(called, 0, f"{agent.type}-metadata", Urgency.STOP)  # A stop may be waiting for it.

    def _ask(self, now: Millis, known: _Known) -> None:
        known.call, known.asked_ms, known.due_ms = replace(known.call, run=self._next_run()), now, None
        known.was_called = True
        self._runs[known.call.run] = known
        self._calls.append(known.call)
