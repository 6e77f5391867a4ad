"""What the log says about agents: what they write with `ocf_log`, and that they take a service over."""

from __future__ import annotations

from collections.abc import Container
from typing import Final

from hashelld.agents.kinds import tail
from hashelld.agents.ocf import PROCESS, REASON_PREFIX, error_before_last_words, last_words
from hashelld.agents.shims import LOG_PREFIX
from hashelld.agents.systemd_journal import last_messages
from hashelld.core.effects import Level, Note
from hashelld.core.events import AgentEnded
from hashelld.core.lrm.queues import Run, resource_of
from hashelld.model.action import Action
from hashelld.model.agents.telling_line import each_once, kept_lines
from hashelld.model.history import OCF_OK, ActionResult
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.model.secrecy.texts import masked_text
from hashelld.wire.said import Said


SHOWN_LINES_MAX: Final = 20
"""So many lines of one run are logged, the newest ones. Each is cut to `REASON_SHOWN_MAX` characters."""
TOLD_RUNS_MAX: Final = 3
TOLD_LINES_MAX: Final = 3
"""For `resource why`, so many lines of so many runs are kept for each resource."""
_LEVELS: Final = {
    "CRIT": Level.ERROR,
    "ERROR": Level.ERROR,
    "WARNING": Level.WARNING,
    "WARN": Level.WARNING,
    "DEBUG": Level.DEBUG,
}


def said(run: Run, event: AgentEnded) -> list[Note]:
    """The notes for a run that has ended. What a monitor said the last time as well is not repeated."""
    lines = [line.removeprefix(LOG_PREFIX) for line in event.stderr.splitlines() if line.startswith(LOG_PREFIX)]
    lines += _of_program(run.job.action, event)
    recurring = run.job.recurring
    if recurring is not None:
        before, recurring.said = recurring.said, frozenset(lines)
        lines = [line for line in lines if line not in before]
    return [_note(run, line) for line in lines[-SHOWN_LINES_MAX:]]


class LastWords:
    """What the agents said in their latest operations. It is told only on request, and is no part of the status.

    So an agent that logs another text in each monitor causes neither messages nor plans.
    """

    def __init__(self, node: NodeId) -> None:
        self._node = node
        self._said: dict[ResourceId, list[Said]] = {}
        self._of_failures: list[Said] = []

    def take(self, action: Action, event: AgentEnded, wall_ms: int) -> None:
        """An agent has ended. The monitor of a program that runs again leaves the lines of its failure alone."""
        if action.agent == PROCESS and action.interval_ms and event.rc == OCF_OK:
            return
        lines = _lines_of(event.stderr)
        is_ocf = action.agent is not None and action.agent.standard == "ocf"
        if is_ocf and event.rc not in (OCF_OK, action.expected_rc):
            lines = _of_program(action, event) or _with_error(lines, event)
        self.keep(Said(self._node, resource_of(action), action.operation, action.interval_ms, wall_ms, lines))

    def keep(self, words: Said) -> None:
        """The words of a run replace those of the last run of its operation, also if it said nothing."""
        operation = (words.operation, words.interval_ms)
        kept = [one for one in self._said.pop(words.resource, ()) if (one.operation, one.interval_ms) != operation]
        if words.lines:
            kept.append(words)
        if kept:
            self._said[words.resource] = kept[-TOLD_RUNS_MAX:]

    def on_failure(self, result: ActionResult) -> None:
        """A run has failed. If its words say more than its reason, they are worth keeping beyond this daemon's life."""
        for one in self._said.get(result.resource, ()):
            is_its_own = (one.operation, one.ended_ms) == (result.operation, result.ended_ms)
            if is_its_own and one.lines != (result.reason,):
                self._of_failures.append(one)

    def take_failures(self) -> list[Said]:
        """Those words; each is returned once."""
        found, self._of_failures = self._of_failures, []
        return found

    def of(self, names: Container[str]) -> tuple[Said, ...]:
        """The words about these primitives, the newest last."""
        found = (one for resource, runs in self._said.items() if without_number(resource) in names for one in runs)
        return tuple(sorted(found, key=lambda one: one.ended_ms))

    def forget(self, resource: ResourceId) -> None:
        """Drop all words about the resource."""
        self._said.pop(resource, None)


def _lines_of(stderr: str) -> tuple[str, ...]:
    """The last lines that were logged or given as exit reason, without those for debugging."""
    if not stderr:
        return ()
    lines = (line for line in stderr.splitlines() if line.startswith((LOG_PREFIX, REASON_PREFIX)))
    cleaned = (tail(line.removeprefix(REASON_PREFIX)) for line in lines)
    return kept_lines((line for line in cleaned if line and not line.startswith("DEBUG:")), TOLD_LINES_MAX)


def _of_program(action: Action, event: AgentEnded) -> tuple[str, ...]:
    """When its program has ended, the agent `Process` fails, and prints what that has said."""
    return last_messages(event.stdout) if action.agent == PROCESS and event.rc else ()


def _with_error(logged: tuple[str, ...], event: AgentEnded) -> tuple[str, ...]:
    """An agent that has failed may have printed its error instead of logging it."""
    error = error_before_last_words(event.stdout, event.stderr)
    if not error or error in logged:
        return logged
    later = each_once((*logged, last_words(event.stdout, event.stderr)))
    return (masked_text(error), *later[1 - TOLD_LINES_MAX :])


def move_notes(action: Action, *, is_done: bool) -> list[Note]:
    """The note for an action that begins a move, or has completed one; none for other actions."""
    move = action.move
    if move is None or not (move.is_last if is_done else move.is_first):
        return []
    event = f"{'failback' if move.is_back else 'takeover'}.{'done' if is_done else 'begun'}"
    return [Note(event, {"service": move.service, "node": action.node, "source": move.source})]


def _note(run: Run, line: str) -> Note:
    action = run.job.action
    word, colon, text = line.partition(": ")
    level = _LEVELS.get(word, Level.INFO)
    fields = {"resource": action.resource, "node": action.node, "operation": action.operation}
    return Note("agent.said", {**fields, "text": tail(text if colon and word.isupper() else line)}, level)
