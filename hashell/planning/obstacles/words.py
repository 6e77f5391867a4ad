"""Missed goals in the answer of a command."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from hashell.outcomes import Message, Planned
from hashell.outcomes.obstacles import Obstacle
from hashell.problems import Problem
from hashell.session.goals import Goal, Want


if TYPE_CHECKING:
    from hashell.planning.obstacles.search import Missed


NAMED_MAX: Final = 8
_STORED: Final = "The change is stored, and takes effect as soon as nothing blocks it."


def obstacles_of(missed: Sequence[Missed]) -> tuple[Obstacle, ...]:
    """The obstacles to all goals, each once."""
    return tuple({obstacle.command: obstacle for one in missed for obstacle in one.obstacles}.values())


def told(missed: Sequence[Missed]) -> str:
    """What does not happen, and a line for each obstacle."""
    texts = [*dict.fromkeys(f"{one.text}." for one in missed if one.text)]
    return "\n".join((*_first(texts, ""), *_first([str(one) for one in obstacles_of(missed)], "  ")))


def _first(lines: Sequence[str], indent: str) -> list[str]:
    more = [f"And {len(lines) - NAMED_MAX} more."] if len(lines) > NAMED_MAX else []
    return [f"{indent}{line}" for line in (*lines[:NAMED_MAX], *more)]


def problems_of(missed: Sequence[Missed]) -> tuple[Problem, ...]:
    """The obstacles as the problems of an error."""
    return tuple(Problem(code="obstacle", object=one.object, text=str(one)) for one in obstacles_of(missed))


def in_message(said: Message, missed: Sequence[Missed]) -> Message:
    """The message with the obstacles. They replace a text that promises what will not happen."""
    if not missed:
        return said
    said = replace(said, data={**said.data, "obstacles": list(obstacles_of(missed))})
    if said.data.get("changed") is False and not all(one.goal.is_implied for one in missed):
        return replace(said, text=told(missed))
    if any(_is_promised(one.goal) for one in missed):
        return replace(said, text=f"{told(missed)}\n{_STORED}")
    return replace(said, effect=f"{said.effect}\n{told(missed)}".strip())


def in_preview(planned: Planned, missed: Sequence[Missed]) -> Planned:
    """The preview with the obstacles."""
    if not missed:
        return planned
    return replace(planned, obstacles=obstacles_of(missed), warnings=(*planned.warnings, told(missed)))


def _is_promised(goal: Goal) -> bool:
    """`web is banned from node1` and `node1 is in standby` are true whatever runs there."""
    return not (goal.is_implied or goal.is_optional or goal.want in (Want.OFF_NODE, Want.NODE_EMPTY))
