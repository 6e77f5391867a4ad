"""Agents whose timeouts were reported, but which still hang in the kernel.

Rule: a killed process finishes the system call in which it hangs, such as a mount. So while an agent hangs that changes
a resource, no other agent can tell that this resource is stopped (hashelld-safety(7), An agent that cannot be killed).

An agent gets SIGTERM at its timeout, and SIGKILL 2 s later. After another 2 s, the timeout is reported. If the agent
changes a resource, the other operations of that resource wait, and may time out. A stop or demotion runs at once, but
counts only when it has run again afterwards. Other agents that hang hold up nothing. A new daemon takes them all over
from the journal, and does not start if that does not say what one of them changes.
"""

from __future__ import annotations

import os
import signal
from contextlib import suppress
from typing import Final

import msgspec

from hashelld.core.effects import RunAgent
from hashelld.core.lrm.results import MERELY_TOLD
from hashelld.io.agents.journal import Journal, members, read_stat, signal_group
from hashelld.io.agents.launching import Launch, Started


_HANGING_TRIES_MAX: Final = 8
"""If so many runs of an operation still hang, the next one fails at once."""


def changed_by(effect: RunAgent) -> str:
    """The resource that an agent changes; empty if there is none."""
    is_looking = effect.operation == "monitor" or effect.operation in MERELY_TOLD
    return "" if is_looking else effect.resource or ""


class _Agent(msgspec.Struct):
    changes: str
    effect: RunAgent | None = None
    """None for an agent of an earlier daemon."""
    launch: Launch | None = None
    """Its start, while that has not ended."""
    group: int = 0
    child: int = 0
    """The process that has yet to be reaped."""
    survivor: int = 0
    """The process of the group that was last seen alive."""


class Hanging:
    """They stay in the journal until they end. They take no room from other agents."""

    def __init__(self, journal: Journal) -> None:
        self._journal = journal
        self._agents = {run: _Agent(one.changes or "", group=one.group) for run, one in journal.inherited.items()}
        self.look()

    def add_group(self, effect: RunAgent, pid: int) -> str:
        """Take over a killed agent. Returns what hangs, or nothing if it has just ended."""
        agent = self._agents[effect.run] = _Agent(changed_by(effect), effect, group=pid, child=pid)
        self.look()
        return _described(agent) if effect.run in self._agents else ""

    def add_launch(self, effect: RunAgent, launch: Launch, *, may_run: bool) -> None:
        """Take over a cancelled start."""
        self._agents[effect.run] = _Agent(changed_by(effect) if may_run else "", effect, launch)

    def has_too_many(self, effect: RunAgent) -> bool:
        """Do too many earlier runs of the same operation hang?"""
        earlier = (agent.effect for agent in self._agents.values() if agent.effect is not None)
        calls = [(one.label, one.argv, one.stdin) for one in earlier]
        return calls.count((effect.label, effect.argv, effect.stdin)) >= _HANGING_TRIES_MAX

    def obstacle(self, effect: RunAgent) -> str:
        """Why the result of this agent could become untrue; empty if it can be believed."""
        if effect.operation not in MERELY_TOLD:
            for agent in self._agents.values():
                if agent.changes == effect.resource:
                    return f"an earlier operation may still take effect: {_described(agent)}"
        return ""

    def look(self) -> None:
        """Reap and forget those that have ended."""
        for run in [run for run, agent in self._agents.items() if _has_ended(agent)]:
            del self._agents[run]
            self._journal.ended(run)


def _described(agent: _Agent) -> str:
    return f"process {agent.survivor} hangs in the kernel" if agent.survivor else "its process hangs in the kernel"


def _has_ended(agent: _Agent) -> bool:
    if agent.launch is not None:
        if not agent.launch.call.has_ended:
            return False
        started, agent.launch = agent.launch.outcome(), None
        if not isinstance(started, Started):
            return True
        signal_group(started.pid, signal.SIGKILL)
        for handle in (started.end, started.stdout, started.stderr):
            os.close(handle)
        agent.group = agent.child = started.pid
    if agent.child and os.waitpid(agent.child, os.WNOHANG)[0]:
        agent.child = 0
    found = read_stat(agent.survivor)
    if found is not None and found.is_alive and found.group == agent.group:
        return False
    with suppress(OSError):  # Without a free handle, nothing is known.
        agent.survivor = next((one.pid for one in members({agent.group})), 0)
        return not (agent.survivor or agent.child)
    return False
