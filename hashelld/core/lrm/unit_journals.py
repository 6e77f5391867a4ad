"""Reads the journal of a unit that has failed, or whose URL has, and passes its lines on as the output of an agent.

Rule: this begins after the result is recorded, and nothing waits for it. So a journal that hangs or is missing cannot
change a result or delay a recovery.
"""

from __future__ import annotations

from collections.abc import Callable
from itertools import takewhile

from hashelld.agents.classes import is_unit
from hashelld.agents.kinds import Exists, agent_type
from hashelld.agents.ocf import URL
from hashelld.agents.systemd_journal import FailedRun, failed_run, invocation, lines_of
from hashelld.cib.document import Cib
from hashelld.cib.resources import effective_agent, members_of, outermost_of
from hashelld.core.effects import Level, Note, RunAgent, Urgency
from hashelld.core.events import AgentEnded
from hashelld.core.lrm.agent_log import LastWords
from hashelld.model.action import Action
from hashelld.model.agents.units import may_be_unit
from hashelld.model.history import ActionResult
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.wire.said import Said


class UnitJournals:
    """The reads under way on one node."""

    def __init__(
        self, node: NodeId, next_run: Callable[[], int], last_words: LastWords, cib: Callable[[], Cib]
    ) -> None:
        self._node, self._next_run, self._last_words, self._cib = node, next_run, last_words, cib
        self._reads: dict[int, tuple[ActionResult, FailedRun]] = {}
        self._newest: dict[ResourceId, int] = {}

    def on_failure(self, action: Action, result: ActionResult, stdout: str, exists: Exists) -> list[RunAgent]:
        """Begin a read. The lines of earlier failures are dropped, so that nobody takes them for the cause."""
        unit = agent_type(action) if is_unit(action, exists) else self._unit_before(action)
        if not unit:
            return []
        self._last_words.forget(result.resource)
        run = failed_run(unit, action, result, stdout)
        number = self._newest[result.resource] = self._next_run()
        self._reads[number] = result, run
        return [RunAgent.of(invocation(run), number, f"{result.resource}-journal", Urgency.USUAL)]

    def _unit_before(self, action: Action) -> str:
        """The server of a URL is the last unit before it in its group. Empty if there is none."""
        cib, name = self._cib(), without_number(action.resource or "")
        members = members_of(cib, outermost_of(cib, name)) if action.agent == URL else ()
        agents = [effective_agent(cib, cib.find(one)) for one in takewhile(lambda one: one != name, members)]
        return next((one.type for one in reversed(agents) if one and may_be_unit(one)), "")

    def owns(self, run: int) -> bool:
        """Is this one of its reads?"""
        return run in self._reads

    def on_agent_ended(self, event: AgentEnded) -> list[Note]:
        """Log the lines, and keep them unless the unit has failed again meanwhile."""
        result, run = self._reads.pop(event.run)
        resource, lines = result.resource, lines_of(run, event.stdout)
        if self._newest.get(resource) == event.run:
            del self._newest[resource]
            said = Said(self._node, resource, result.operation, result.interval_ms, result.ended_ms, lines)
            self._last_words.keep(said)
            self._last_words.on_failure(result)
        fields = {"resource": resource, "node": self._node, "operation": result.operation}
        return [Note("agent.said", {**fields, "text": line}, Level.WARNING) for line in lines]
