"""OCF agents that check their parameters and programs before every operation, and so refuse the stop as well.

Rule: if an agent refuses to start or probe what this node does not run, and then refuses the stop with the same code
and words, it has never got past its checks. That stop counts as done. Otherwise one typo would fence node after node.

For a resource that does run, a missing program is no answer, like a missing agent.
"""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from hashelld.agents.no_answer import NoAnswer
from hashelld.agents.ocf import last_words
from hashelld.core.events import AgentEnded
from hashelld.core.lrm.queues import resource_of
from hashelld.core.lrm.results import MERELY_TOLD
from hashelld.core.lrm.started import Started
from hashelld.core.transition import is_probe
from hashelld.model.action import Action
from hashelld.model.history import OCF_ERR_ARGS, OCF_ERR_CONFIGURED, OCF_ERR_INSTALLED, OCF_OK
from hashelld.model.ids import ResourceId


_REFUSING: Final = frozenset({OCF_ERR_ARGS, OCF_ERR_INSTALLED, OCF_ERR_CONFIGURED})
_NO_PROGRAM: Final = "Setup problem: couldn't find command: "
"""The words of `check_binary` in the agents' shell functions."""


class Refusals:
    """The resources whose agents have done nothing but refuse since they were last stopped."""

    def __init__(self, started: Started) -> None:
        self._started = started
        self._known: dict[ResourceId, tuple[int, str]] = {}

    def judge(self, action: Action, event: AgentEnded) -> AgentEnded:
        """The end of an agent as it counts. Call it before the result is recorded."""
        if action.operation in MERELY_TOLD:
            return event
        resource, refusal = resource_of(action), _refusal(action, event)
        earlier = self._known.pop(resource, None)
        if refusal is None:
            return event
        if action.operation == "stop":
            return replace(event, rc=OCF_OK) if refusal == earlier else event
        is_first = (action.operation == "start" or is_probe(action)) and not self._started.has(resource)
        if is_first or refusal == earlier:
            self._known[resource] = refusal
        return event

    def missing_program(self, action: Action, event: AgentEnded) -> NoAnswer | None:
        """Why the agent of a running resource cannot look at it or stop it; None if it has answered."""
        resource, refusal = resource_of(action), _refusal(action, event)
        if refusal is None or action.operation not in ("monitor", "demote", "stop") or _NO_PROGRAM not in refusal[1]:
            return None
        is_running = self._started.has(resource) and self._known.get(resource) != refusal
        return NoAnswer(refusal[1], is_lack=True, needs_probe=True) if is_running else None


def _refusal(action: Action, event: AgentEnded) -> tuple[int, str] | None:
    if event.rc is None or event.rc not in _REFUSING or action.agent is None or action.agent.standard != "ocf":
        return None
    words = last_words(event.stdout, event.stderr)
    return (event.rc, words) if words else None
