"""What the log says about agents: what they write with `ocf_log`, and that they take a service over."""

from __future__ import annotations

from typing import Final

from hashelld.agents.kinds import tail
from hashelld.agents.shims import LOG_PREFIX
from hashelld.core.effects import Level, Note
from hashelld.core.events import AgentEnded
from hashelld.core.lrm.queues import Run
from hashelld.model.action import Action


LINES_MAX: Final = 20
"""So many lines of one run are logged, the newest ones. Each is cut to `REASON_LENGTH_MAX` characters."""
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
    recurring = run.job.recurring
    if recurring is not None:
        before, recurring.said = recurring.said, frozenset(lines)
        lines = [line for line in lines if line not in before]
    return [_note(run, line) for line in lines[-LINES_MAX:]]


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
