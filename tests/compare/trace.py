"""What happened on one cluster during a scenario, as plain values."""

from __future__ import annotations

import math

import msgspec


KILLED = -1
"""The code of a call that did not return."""


class Call(msgspec.Struct, frozen=True, kw_only=True):
    """One run of the agent."""

    resource: str
    node: str
    action: str
    """As the agent is called; but `probe` for a monitor without interval, and `pre-start` and the like for `notify`."""
    interval_ms: int = 0
    code: int = 0
    began: float = 0.0
    ended: float = 0.0
    variables: dict[str, str] = {}
    answers: dict[str, str] = {}
    """By command: its output, and a last line with its exit code."""

    @property
    def instance(self) -> tuple[str, str]:
        return self.resource, self.node

    @property
    def is_notification(self) -> bool:
        return self.action.startswith(("pre-", "post-"))

    def __str__(self) -> str:
        return f"{self.action} of {self.resource} on {self.node}"


class Outcome(msgspec.Struct, frozen=True, kw_only=True):
    """What one step led to, until the cluster was idle again."""

    step: str
    said: str = ""
    """The output and exit code of the step's command."""
    calls: tuple[Call, ...] = ()
    """In the order of their beginning."""
    fenced: tuple[str, ...] = ()
    monitors: tuple[str, ...] = ()
    """The recurring monitors that run afterwards."""
    answers: dict[str, str] = {}
    """What the cluster's commands answer afterwards."""
    trouble: str = ""
    """Why the step did not end. It is the last one then."""


Trace = tuple[Outcome, ...]


def call_of(record: str, node: str, began: float) -> Call:
    """Read a record of the agent."""
    sections = dict(section.partition("\n")[::2] for section in record.split("\x1e")[1:])
    resource, action, interval_ms = sections["call"].split()
    code, ended = sections.get("end", "").split() or (KILLED, math.nextafter(began, math.inf))
    return Call(
        resource=resource,
        node=node,
        action=action,
        interval_ms=int(interval_ms),
        code=int(code),
        began=began,
        ended=float(ended),
        variables=dict(line.partition("=")[::2] for line in sections.get("variables", "").splitlines()),
        answers={name.removeprefix("ask "): text for name, text in sections.items() if name.startswith("ask ")},
    )
