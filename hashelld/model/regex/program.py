"""A pattern as a list of instructions, and how larger lists are made of smaller ones.

Distances count from the instruction that has them, so that lists can be joined and repeated as they are.
"""

from __future__ import annotations

import msgspec


class BadPattern(Exception):
    """The pattern cannot be used. The text says why."""


class PatternTooLarge(BadPattern):
    """The pattern may be valid, but it is past a limit."""


class Text(msgspec.Struct, frozen=True):
    """Characters and anchors without any choice, in the words of Python's `re`, which matches them in linear time."""

    expression: str


class Choice(msgspec.Struct, frozen=True):
    """Go on at both distances; the first is preferred."""

    first: int
    second: int


class Jump(msgspec.Struct, frozen=True):
    """Go on at a distance."""

    distance: int


class Mark(msgspec.Struct, frozen=True):
    """Note the position: group N begins at mark 2N, and ends at mark 2N + 1."""

    number: int


class Again(msgspec.Struct, frozen=True):
    """The text that a group has matched, once more."""

    group: int
    ignores_case: bool = False


class IfMatched(msgspec.Struct, frozen=True):
    """Go on if a group has matched, and else at a distance."""

    group: int
    otherwise: int


class Around(msgspec.Struct, frozen=True):
    """Go on if another program matches here, or up to here; if negated, if it does not."""

    program: Program
    is_behind: bool
    is_negated: bool


class Atomic(msgspec.Struct, frozen=True):
    """Go on after the preferred match of another program, and try no other."""

    program: Program


Step = Text | Jump | Mark | Again | IfMatched | Around | Atomic
Instruction = Step | Choice
Program = tuple[Instruction, ...]


def sequence(parts: list[Program]) -> Program:
    """One part after the other. Neighbours that are nothing but text become one instruction."""
    joined: list[Instruction] = []
    text: list[str] = []
    for part in parts:
        match part:
            case (Text(expression),):
                text.append(expression)
            case _:
                joined += (Text("".join(text)), *part) if text else part
                text = []
    return (*joined, Text("".join(text))) if text else tuple(joined)


def either(branches: list[Program]) -> Program:
    """One of the branches; an earlier one is preferred."""
    size = sum(len(branch) + 2 for branch in branches) - 2
    joined: list[Instruction] = []
    for branch in branches[:-1]:
        joined += (Choice(1, len(branch) + 2), *branch)
        joined.append(Jump(size - len(joined)))
    return (*joined, *branches[-1])


def repeated(body: Program, least: int, most: int | None, *, is_lazy: bool = False) -> Program:
    """The body from `least` to `most` times (None: any number); as often as possible, unless it is lazy."""

    def choice(more: int, enough: int) -> Choice:
        return Choice(enough, more) if is_lazy else Choice(more, enough)

    if most is None:
        loop = (*body, choice(-len(body), 1))
        return (*body * (least - 1), *loop) if least else (choice(1, len(loop) + 1), *loop)
    ends = range((most - least) * (len(body) + 1), 0, -len(body) - 1)
    return (*body * least, *(one for end in ends for one in (choice(1, end), *body)))
