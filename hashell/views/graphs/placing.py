"""Places the boxes of a drawing in columns, and draws its arrows between them, where there is no graphviz. Pure.

What starts first stands on the left. Places such as nodes stand in the last column.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from itertools import pairwise
from typing import Final

import msgspec

from hashell.views.graphs.drawing import Drawing, Frame, Line, Spot


SIGN_WIDTH: Final = 7.6
LINE_HEIGHT: Final = 18
PAD: Final = 12
GAP: Final = 26
"""Between boxes in a column."""
END_GAP: Final = 12
"""Between the ends of arrows that meet at a box."""
COLUMN_GAP: Final = 130
"""Between columns: the labels of arrows stand there."""
_ORDERS: Final = frozenset({"order", "optional"})
PLACES: Final = frozenset({"prefers", "avoids", "ticket"})
"""Lines that lead to nodes and the like, not to resources."""


class Box(msgspec.Struct, frozen=True, kw_only=True):
    """A spot or a frame with its place."""

    id: str
    lines: tuple[str, ...]
    """Its label."""
    x: float
    y: float
    width: float
    height: float
    is_frame: bool = False


class Arrow(msgspec.Struct, frozen=True, kw_only=True):
    """A line of the drawing as a curve with four points: its ends, and where it bends to."""

    line: Line
    points: tuple[tuple[float, float], ...]


class Placed(msgspec.Struct, frozen=True, kw_only=True):
    """A drawing with its size; frames come before what is inside them."""

    width: float
    height: float
    boxes: tuple[Box, ...]
    arrows: tuple[Arrow, ...]


def place(drawing: Drawing) -> Placed:
    """Find a place for everything."""
    outer: tuple[Frame | Spot, ...] = (*drawing.frames, *drawing.spots)
    units = {one.id: _boxes(one) for one in outer}
    unit_of = {box.id: name for name, boxes in units.items() for box in boxes}
    columns = _columns(units, unit_of, drawing.lines)
    height = max((_height(column, units) for column in columns), default=0.0)
    boxes: dict[str, Box] = {}
    x = float(PAD)
    for column in columns:
        y = PAD + (height - _height(column, units)) / 2
        for name in column:
            for box in units[name]:
                boxes[box.id] = msgspec.structs.replace(box, x=box.x + x, y=box.y + y)
            y += units[name][0].height + GAP
        x += max(units[name][0].width for name in column) + COLUMN_GAP
    arrows = _apart([_arrow(line, boxes) for line in drawing.lines if {line.tail, line.head} <= boxes.keys()])
    return Placed(
        width=max(x - COLUMN_GAP, 0.0) + PAD + (COLUMN_GAP / 2 if arrows else 0),
        height=height + 2 * PAD,
        boxes=tuple(boxes.values()),
        arrows=arrows,
    )


def _boxes(unit: Frame | Spot) -> tuple[Box, ...]:
    """A unit and everything inside it, one below the other, from its own corner."""
    lines = tuple(unit.label.split("\n"))
    width = max(map(len, lines)) * SIGN_WIDTH + 2 * PAD
    if isinstance(unit, Spot):
        height = len(lines) * LINE_HEIGHT + PAD
        return (Box(id=unit.id, lines=lines, x=0, y=0, width=width, height=height),)
    inside: list[Box] = []
    y = float(LINE_HEIGHT + PAD)
    within: tuple[Frame | Spot, ...] = (*unit.frames, *unit.spots)
    for inner in map(_boxes, within):
        inside += [msgspec.structs.replace(box, x=box.x + PAD, y=box.y + y) for box in inner]
        y += inner[0].height + GAP
        width = max(width, inner[0].width + 2 * PAD)
    bottom = y - GAP + PAD if inside else LINE_HEIGHT + 2.0 * PAD
    return (Box(id=unit.id, lines=lines, x=0, y=0, width=width, height=bottom, is_frame=True), *inside)


def _height(column: Iterable[str], units: Mapping[str, tuple[Box, ...]]) -> float:
    return sum(units[name][0].height + GAP for name in column) - GAP


def _columns(
    units: Mapping[str, tuple[Box, ...]], unit_of: Mapping[str, str], lines: tuple[Line, ...]
) -> list[list[str]]:
    """The units by column, and in each column near what they are connected with."""
    edges = {
        (unit_of[line.tail], unit_of[line.head], line.kind)
        for line in lines
        if line.tail in unit_of and line.head in unit_of and unit_of[line.tail] != unit_of[line.head]
    }
    places = {head for _tail, head, kind in edges if kind in PLACES}
    depth = dict.fromkeys(units, 0)
    for _round in units:  # A circle of orders ends here, too.
        moved = False
        for tail, head, kind in edges:
            if kind in _ORDERS and depth[head] <= depth[tail] < len(units) - 1:
                depth[head], moved = depth[tail] + 1, True
        if not moved:
            break
    last = max((depth[name] for name in units if name not in places), default=-1) + 1
    columns: dict[int, list[str]] = {}
    for name in units:
        columns.setdefault(last if name in places else depth[name], []).append(name)
    found = [columns[at] for at in sorted(columns)]
    for before, column in pairwise(found):
        rank = {name: at for at, name in enumerate(before)}
        column.sort(key=lambda name: _middle(name, edges, rank))
    return found


def _middle(name: str, edges: set[tuple[str, str, str]], rank: Mapping[str, int]) -> float:
    """The middle of the neighbours in the column before."""
    near = [rank[tail] for tail, head, _kind in edges if head == name and tail in rank]
    near += [rank[head] for tail, head, _kind in edges if tail == name and head in rank]
    return sum(near) / len(near) if near else len(rank)


def _arrow(line: Line, boxes: Mapping[str, Box]) -> Arrow:
    tail, head = boxes[line.tail], boxes[line.head]
    if tail.x + tail.width < head.x:
        points = _across(_right(tail), _left(head))
    elif head.x + head.width < tail.x:
        points = _across(_left(tail), _right(head))
    elif _is_next(tail, head, boxes):
        start = (tail.x + min(tail.width, head.width) / 2, tail.y + tail.height)
        end = (start[0], head.y)
        points = (start, start, end, end)
    else:
        (x1, y1), (x2, y2) = _right(tail), _right(head)
        bend = max(x1, x2) + COLUMN_GAP / 2.5
        points = ((x1, y1), (bend, y1), (bend, y2), (x2, y2))
    return Arrow(line=line, points=points)


def _apart(arrows: list[Arrow]) -> tuple[Arrow, ...]:
    """The arrows with their ends moved apart, where several meet: they stay in the order of what they come from."""
    shifts: dict[tuple[int, int], float] = {}
    ends: dict[tuple[float, float], list[tuple[float, int, int]]] = {}
    for at, arrow in enumerate(arrows):
        for end, other in ((0, 3), (3, 0)):
            ends.setdefault(arrow.points[end], []).append((arrow.points[other][1], at, end))
    for found in ends.values():
        for number, (_other, at, end) in enumerate(sorted(found)):
            shifts[at, end] = (number - (len(found) - 1) / 2) * min(END_GAP, 2 * END_GAP / len(found))
    return tuple(
        arrow
        if arrow.points[0] == arrow.points[1]
        else msgspec.structs.replace(
            arrow,
            points=tuple((x, y + shifts[at, 0 if part < 2 else 3]) for part, (x, y) in enumerate(arrow.points)),
        )
        for at, arrow in enumerate(arrows)
    )


def _is_next(tail: Box, head: Box, boxes: Mapping[str, Box]) -> bool:
    """Does the head stand right below the tail?"""
    return 0 < head.y - tail.y - tail.height <= GAP and abs(head.x - tail.x) < 1 and len(boxes) > 1


def _across(start: tuple[float, float], end: tuple[float, float]) -> tuple[tuple[float, float], ...]:
    middle = (start[0] + end[0]) / 2
    return start, (middle, start[1]), (middle, end[1]), end


def _right(box: Box) -> tuple[float, float]:
    return box.x + box.width, box.y + box.height / 2


def _left(box: Box) -> tuple[float, float]:
    return box.x, box.y + box.height / 2
