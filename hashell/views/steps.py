"""The actions that a command waits for, each with its time and its limit."""

from __future__ import annotations

from collections.abc import Sequence
from enum import Enum
from typing import Final

import msgspec

from hashell.views.layout import one_line
from hashell.views.theme import Style, Theme


NEAR_LIMIT: Final = 0.75
"""An action that has used this share of its time is marked."""


class StepState(Enum):
    """How far an action is."""

    RUNNING = "running"
    DONE = "done"
    FAILED = "failed"


class Step(msgspec.Struct, frozen=True):
    """An action in words: `starting slow on node3`."""

    text: str
    state: StepState = StepState.RUNNING
    elapsed_ms: int | None = None
    """None: not known."""
    limit_ms: int = 0
    """0: not known."""

    @property
    def told(self) -> str:
        """The words with the time: `starting slow on node3 (12 of 60 s)`, `started slow on node3 (14.2 s)`."""
        text = one_line(self.text)
        if self.elapsed_ms is None:
            return text
        elapsed_s = max(self.elapsed_ms, 0) / 1000  # The clocks of two nodes may differ.
        if self.state is not StepState.RUNNING:
            return f"{text} ({elapsed_s:.1f} s)"
        limit = f" of {self.limit_ms / 1000:g}" if self.limit_ms else ""
        return f"{text} ({int(elapsed_s)}{limit} s)"

    @property
    def style(self) -> Style:
        """The style of its mark."""
        if self.state is StepState.RUNNING:
            return Style.WARN if 0 < self.limit_ms * NEAR_LIMIT <= (self.elapsed_ms or 0) else Style.PLAIN
        return Style.GOOD if self.state is StepState.DONE else Style.BAD

    def mark(self, theme: Theme) -> str:
        """A tick, a cross, or an arrow while it runs."""
        if self.state is StepState.DONE:
            return "✓" if theme.has_unicode else "+"
        return theme.mark("bad") if self.state is StepState.FAILED else "▸" if theme.has_unicode else ">"


def fitting(steps: Sequence[Step], room: int) -> list[Step]:
    """At most `room` steps: first the newest that have ended, then those that run, which matter more."""
    running = [step for step in steps if step.state is StepState.RUNNING]
    if len(running) > room > 0:
        return [*running[: room - 1], Step(f"and {len(running) - room + 1} more")]
    over = [step for step in steps if step.state is not StepState.RUNNING]
    return [*over[max(len(over) + len(running) - room, 0) :], *running[:room]]
