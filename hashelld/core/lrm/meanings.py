"""What the end of an operation means: the node's half of the table in hashelld-safety(7), What a result means.

`evidence` finds the row, and `lrm` does what it says. What plans make of a result is in `hashelld.policy.gains`.
"""

from __future__ import annotations

from enum import Enum, Flag, auto
from typing import Final, NamedTuple


class Knew(Flag):
    """What the node knew of the resource before the operation."""

    NOTHING = auto()
    """It has never been able to call the agent."""
    STOPPED = auto()
    TRIED = auto()
    """Its start or its first probe has failed, and it has not worked since. It may be active."""
    RUNNING = auto()


class Task(Flag):
    """The operation."""

    PROBE = auto()
    MONITOR = auto()
    DEMOTE = auto()
    STOP = auto()
    OTHER = auto()


class Outcome(Flag):
    """How it has ended."""

    ANSWERED = auto()
    """With any other code, or with a timeout."""
    REFUSED = auto()
    """With code 2, 5 or 6. Many agents check their settings and programs before they look at the service."""
    NO_FILE = auto()
    """The agent or a secret is missing or unusable."""
    NO_CALL = auto()
    """The node cannot make a process, or systemd does not answer."""


class Evidence(Flag):
    """What else the node has seen."""

    NONE = 0
    ALWAYS_REFUSED = auto()
    """Since the resource was stopped, the agent has refused every operation with the same code and words."""
    EDITED = auto()
    """The configuration has other parameters than the start had."""
    PROBE_ANSWERED = auto()
    """The agent has refused this operation before, and has answered the probe right after that."""
    SIGN_GONE = auto()
    """The watched process or address is gone, or the agent's last answer was a failed start or promotion."""
    DISK_DEAD = auto()
    """A path or a mount that the resource needs has had errors for some time."""
    OVERDUE = auto()
    """A recovery waits for this operation, and the time for further attempts is over."""
    REBOOTED = auto()
    """The node was fenced for this resource, and the probe does not find it in any role."""


class Meaning(Enum):
    """What the node believes and reports."""

    RESULT = auto()
    """The code counts, as in Pacemaker."""
    STOPPED = auto()
    """The resource has not run here."""
    UNKNOWN = auto()
    """There is no result, but a mark."""
    DEAD = auto()
    """There is a mark, and the monitor has failed."""
    FAILED = auto()
    """The operation has failed, although the agent has not carried it out."""


class _Row(NamedTuple):
    knew: Knew
    task: Task
    outcome: Outcome
    evidence: Evidence
    meaning: Meaning


_ANY_STATE, _ANY_TASK, _SILENT = ~Knew(0), ~Task(0), ~Outcome.ANSWERED
_ACTIVE: Final = Knew.TRIED | Knew.RUNNING
_TABLE: Final = (
    # Otherwise a fault that outlasts the reboot would take back what the fencing has gained.
    _Row(~_ACTIVE, Task.PROBE, ~Outcome(0), Evidence.REBOOTED, Meaning.STOPPED),
    _Row(_ANY_STATE, _ANY_TASK, Outcome.ANSWERED, Evidence.NONE, Meaning.RESULT),
    # An agent that has never got past its checks has started nothing. Otherwise a typo would fence node after node.
    _Row(~Knew.RUNNING, Task.STOP, Outcome.REFUSED, Evidence.ALWAYS_REFUSED, Meaning.STOPPED),
    _Row(Knew.NOTHING, Task.PROBE, Outcome.NO_FILE, Evidence.NONE, Meaning.STOPPED),
    _Row(~_ACTIVE, _ANY_TASK, Outcome.REFUSED, Evidence.NONE, Meaning.RESULT),
    _Row(Knew.TRIED, Task.PROBE, Outcome.REFUSED, Evidence.ALWAYS_REFUSED, Meaning.RESULT),
    _Row(Knew.TRIED, Task.PROBE, Outcome.REFUSED, Evidence.EDITED, Meaning.RESULT),
    # These refusals are failures. None is of a probe, which would count as "stopped".
    _Row(Knew.TRIED, ~Task.PROBE, Outcome.REFUSED, Evidence.NONE, Meaning.RESULT),
    _Row(Knew.RUNNING, Task.OTHER, Outcome.REFUSED, Evidence.NONE, Meaning.RESULT),
    _Row(Knew.RUNNING, ~Task.PROBE, Outcome.REFUSED, Evidence.PROBE_ANSWERED, Meaning.RESULT),
    # The agent has said nothing of the resource, so only other evidence can end the waiting.
    _Row(_ANY_STATE, Task.DEMOTE | Task.STOP, _SILENT, Evidence.OVERDUE, Meaning.FAILED),
    _Row(_ACTIVE, Task.DEMOTE | Task.STOP, _SILENT, Evidence.DISK_DEAD, Meaning.FAILED),
    _Row(_ACTIVE, _ANY_TASK, _SILENT, Evidence.DISK_DEAD, Meaning.DEAD),
    _Row(_ACTIVE, _ANY_TASK, _SILENT, Evidence.SIGN_GONE, Meaning.DEAD),
)


def meaning(knew: Knew, task: Task, outcome: Outcome, evidence: Evidence) -> Meaning:
    """The first row that fits decides."""
    for row in _TABLE:
        if outcome in row.outcome and knew in row.knew and task in row.task and row.evidence in evidence:
            return row.meaning
    return Meaning.UNKNOWN
