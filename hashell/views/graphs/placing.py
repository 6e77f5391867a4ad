"""Places the boxes of a drawing in columns, and draws its arrows between them, where there is no graphviz. Pure.

What starts first stands on the left. Places such as nodes stand in the last column.

A line that touches another box, or runs along another line, would show a constraint that is not there. So each line
has its own row at a box, its own lane between two columns, and its own gap in a column that it passes. Lines meet only
at right angles.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from itertools import pairwise
from typing import Final

import msgspec
from msgspec.structs import replace

from hashell.views.graphs.drawing import Drawing, Frame, Line, Spot


SIGN_WIDTH: Final = 7.6
LINE_HEIGHT: Final = 18
PAD: Final = 12
ROW: Final = 16
"""Between the ends of lines at a box. All heights are multiples of it."""
LANE: Final = 10
"""Between vertical lines."""
MARGIN: Final = 18
"""Beside a column, for the heads of arrows."""
_DEPTH: Final = 16
"""A longer chain of orders goes on within its last column: each line costs a gap in every column that it passes."""
_ORDERS: Final = frozenset({"order", "optional"})
_PLACES: Final = frozenset({"prefers", "avoids", "ticket"})
"""Lines that lead to nodes and the like, not to resources."""

Point = tuple[float, float]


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
    """A line of the drawing with its ends and corners."""

    line: Line
    points: tuple[Point, ...]
    label_at: Point | None = None
    """Where its label begins: on the line, where no other one crosses."""


class Placed(msgspec.Struct, frozen=True, kw_only=True):
    """A drawing with its size; frames come before what is inside them."""

    width: float
    height: float
    boxes: tuple[Box, ...]
    arrows: tuple[Arrow, ...]


class _End(msgspec.Struct, frozen=True):
    """Where a line meets a box, or the gap through which it passes a column."""

    box: str
    is_right: bool
    line: int
    is_start: bool


_Step = tuple[_End, _End]
"""The part of a line between two columns."""


def place(drawing: Drawing) -> Placed:
    """Find a place for everything."""
    return _Layout(drawing).placed()


class _Layout:
    """A unit is an outermost frame or spot. A gap is a unit without a label, and is not drawn."""

    def __init__(self, drawing: Drawing) -> None:
        outer: tuple[Frame | Spot, ...] = (*drawing.frames, *drawing.spots)
        self._units = {one.id: one for one in outer}
        self._unit_of = {inner.id: one.id for one in outer for inner in _walk(one)}
        self._lines = [line for line in drawing.lines if {line.tail, line.head} <= self._unit_of.keys()]
        self._column_of = _columns(self._unit_of, self._lines)
        frames = (inner for one in outer for inner in _walk(one) if isinstance(inner, Frame))
        neighbours = {(upper.id, lower.id) for frame in frames for upper, lower in pairwise(frame.spots)}
        self._steps: list[list[_Step]] = []
        for number, line in enumerate(self._lines):
            is_straight = line.kind == "order" and not line.label and (line.tail, line.head) in neighbours
            self._steps.append([] if is_straight else self._route(number, line))
            if is_straight:
                neighbours.remove((line.tail, line.head))
        self._other = {one: other for steps in self._steps for step in steps for one, other in (step, step[::-1])}
        self._ends: defaultdict[tuple[str, bool], list[_End]] = defaultdict(list)
        for end in self._other:
            self._ends[end.box, end.is_right].append(end)
        self._boxes: dict[str, Box] = {}
        self._y: dict[_End, float] = {}
        self._lanes: dict[_End, float] = {}
        self._labels: dict[int, Point] = {}

    def placed(self) -> Placed:
        columns = self._sorted()
        x = float(PAD)
        for before, column in pairwise([[], *columns, []]):
            self._stack(column, {self._y[end] for end in self._side(before, is_right=True)})
            x = self._lay_lanes(before, x) if before else x
            width = max((_width(self._units[name]) for name in column), default=0.0)
            for name in column:
                self._spread(self._units[name], x, width)
            x += width
        return Placed(
            width=x,
            height=max((box.y + box.height for box in self._boxes.values()), default=0.0) + PAD,
            boxes=tuple(box for name in self._unit_of if (box := self._boxes[name]).lines),
            arrows=tuple(map(self._arrow, range(len(self._lines)))),
        )

    def _route(self, number: int, line: Line) -> list[_Step]:
        """The steps of a line. It gets a gap of its own in each column between its ends."""
        first, last = (self._column_of[self._unit_of[name]] for name in (line.tail, line.head))
        stops = [line.tail]
        for column in range(first, last, 1 if first < last else -1)[1:]:
            stops.append(gap := f"gap {number} {column}")
            self._units[gap], self._unit_of[gap], self._column_of[gap] = Spot(id=gap, label=""), gap, column
        return [
            (_End(start, first <= last, number, is_start=True), _End(end, first >= last, number, is_start=False))
            for start, end in pairwise((*stops, line.head))
        ]

    def _side(self, units: Iterable[str], *, is_right: bool) -> list[_End]:
        return [end for name in units for one in _walk(self._units[name]) for end in self._ends[one.id, is_right]]

    def _sorted(self) -> list[list[str]]:
        """The units by column. Units and ends are in the order of what they are connected with, so few lines cross."""
        columns: list[list[str]] = [[] for _ in set(self._column_of.values())]
        for name, at in self._column_of.items():
            columns[at].append(name)
        rank: dict[str, int] = {}

        def middle(name: str) -> float:
            near = [rank[self._other[end].box] for end in self._side([name], is_right=False)]
            return sum(near) / len(near) if near else len(rank)

        for column in columns:
            column.sort(key=middle)
            for one in (one for name in column for one in _walk(self._units[name])):
                rank[one.id] = len(rank)
        for ends in self._ends.values():
            ends.sort(key=lambda end: rank[self._other[end].box])
        return columns

    def _stack(self, column: list[str], opposite: set[float]) -> None:
        """Put units one below the other, each level with its first line if there is room.

        An end at the height of another line's end in the column before would look like the rest of that line.
        Then the whole column moves by half a row, where no end of that column is.
        """
        phase = min(opposite, default=0.0) % ROW
        for shift in (0.0, ROW / 2):
            y = phase + shift + ROW / 2
            for name in column:
                bottom = self._put(self._units[name], y)
                for end in self._side([name], is_right=False)[:1]:
                    drop = self._y[self._other[end]] + shift - self._y[end]
                    bottom = self._put(self._units[name], y + max(drop, 0))
                y = bottom + (ROW if self._units[name].label else 0)
            bent = (end for end in self._side(column, is_right=False) if self._y[end] != self._y[self._other[end]])
            if opposite.isdisjoint(self._y[end] for end in bent):
                return

    def _put(self, shape: Frame | Spot, top: float) -> float:
        """Give a shape its height, with a row for each end; those of a frame are at its title. Returns its bottom."""
        lines = tuple(shape.label.splitlines())
        sides = (self._ends[shape.id, False], self._ends[shape.id, True])
        rows = max(len(lines) + 1, *map(len, sides))
        for ends in sides:
            for row, end in enumerate(ends, (rows - len(ends)) // 2):
                self._y[end] = top + (row + 0.5) * ROW
        bottom = top + rows * ROW
        for at, inner in enumerate(_inside(shape)):
            if at:
                bottom += ROW
            bottom = self._put(inner, bottom) + ROW
        self._boxes[shape.id] = Box(
            id=shape.id, lines=lines, x=0, y=top, width=0, height=bottom - top, is_frame=isinstance(shape, Frame)
        )
        return bottom

    def _spread(self, shape: Frame | Spot, x: float, width: float) -> None:
        self._boxes[shape.id] = replace(self._boxes[shape.id], x=x, width=width)
        for inner in _inside(shape):
            self._spread(inner, x + PAD, width - 2 * PAD)

    def _lay_lanes(self, column: list[str], x: float) -> float:
        """Right of a column: labels, then a lane for each line that bends. Returns where the next column begins."""
        ends = [end for end in self._side(column, is_right=True) if end.is_start or not self._other[end].is_right]
        x += MARGIN
        labelled = [end for end in ends if end.line not in self._labels]
        self._labels |= {end.line: (x, self._y[end]) for end in labelled}
        x += max((len(self._lines[end.line].label) * SIGN_WIDTH for end in labelled), default=0.0)

        def order(end: _End) -> tuple[bool, float]:
            here, there = self._y[end], self._y[self._other[end]]
            return (False, abs(there - here)) if self._other[end].is_right else (True, here if there < here else -here)

        for end in sorted((end for end in ends if self._y[end] != self._y[self._other[end]]), key=order):
            x += LANE
            self._lanes[end] = self._lanes[self._other[end]] = x
        return x + LANE + MARGIN

    def _arrow(self, number: int) -> Arrow:
        line, steps = self._lines[number], self._steps[number]
        if not steps:
            tail, head = self._boxes[line.tail], self._boxes[line.head]
            x = tail.x + tail.width / 2
            return Arrow(line=line, points=((x, tail.y + tail.height), (x, head.y)))
        bends = ((self._lanes[end], self._y[end]) for step in steps for end in step if end in self._lanes)
        points = (self._point(steps[0][0]), *bends, self._point(steps[-1][1]))
        return Arrow(line=line, points=points, label_at=self._labels[number])

    def _point(self, end: _End) -> Point:
        box = self._boxes[end.box]
        x = box.x + box.width if end.is_right else box.x
        return x, self._y[end]


def _inside(shape: Frame | Spot) -> tuple[Frame | Spot, ...]:
    return (*shape.frames, *shape.spots) if isinstance(shape, Frame) else ()


def _walk(shape: Frame | Spot) -> Iterator[Frame | Spot]:
    yield shape
    for inner in _inside(shape):
        yield from _walk(inner)


def _width(shape: Frame | Spot) -> float:
    texts = (len(line) * SIGN_WIDTH for line in shape.label.split("\n"))
    return max((*texts, *map(_width, _inside(shape)))) + 2 * PAD


def _columns(unit_of: Mapping[str, str], lines: list[Line]) -> dict[str, int]:
    """The column of each unit."""
    orders = [(unit_of[line.tail], unit_of[line.head]) for line in lines if line.kind in _ORDERS]
    depth = dict.fromkeys(unit_of.values(), 0)
    last = min(len(depth), _DEPTH)
    for _round in range(last):  # A circle of orders ends here, too.
        for tail, head in orders:
            if tail != head and depth[head] <= depth[tail] < last - 1:
                depth[head] = depth[tail] + 1
    depth |= {unit_of[line.head]: last for line in lines if line.kind in _PLACES}
    used = sorted(set(depth.values()))
    return {name: used.index(at) for name, at in depth.items()}
