"""The graph of dependencies suggests no constraint that is not there."""

from __future__ import annotations

from itertools import combinations, pairwise, product
from random import Random

import pytest

from hashell.language.lower import read_cib
from hashell.views.graphs.configuration import configuration_graph
from hashell.views.graphs.placing import SIGN_WIDTH, Point, place
from hashelld.cib.document import Cib
from hashelld.cib.resources import containers_of
from tests.shell.memory import WEB, Shell
from tests.web.pages.scene import read


CLEAR = 7.5
"""Pixels between things that have nothing to do with each other."""
Area = tuple[Point, Point]


def random_cib(random: Random) -> Cib:
    free = [f"r{at}{'x' * random.randrange(25)}" for at in range(random.randint(3, 12))]
    names, lines = list(free), [f"primitive {name} ocf:test:Dummy" for name in free]
    while free:
        size = random.choice((1, 1, 2, 3))
        members, free, top = free[:size], free[size:], free[0]
        if size > 1:
            names.append(top := f"g-{top}")
            lines.append(f"group {top} {' '.join(members)}")
        if random.random() < 0.3:
            names.append(f"c-{top}")
            lines.append(f"clone c-{top} {top}")
    for at in range(random.randrange(20)):
        one, other, third = random.sample(names, 3)
        score = random.choice(("inf", "-inf", "100", "-5"))
        kinds = (
            f"location k{at} {one} {score}: node{random.randrange(3)}",
            f"location k{at} {one} rule {score}: rack eq 7",
            f"colocation k{at} {score}: {one} {other}",
            f"order k{at} Mandatory: {one} {other}",
            f"order k{at} Optional: {one} ( {other} {third} )",
            f"rsc_ticket k{at} site: {one}",
        )
        lines.append(random.choice(kinds))
    cib, wrong = read_cib("\n".join(lines))
    assert len(cib.objects) == len(lines), wrong
    return cib


def distance(one: Area, other: Area) -> float:
    """Between two rectangles or straight lines, each given by two corners. It is negative if one enters the other."""
    return max(
        min(a[0][axis], a[1][axis]) - max(b[0][axis], b[1][axis])
        for a, b in ((one, other), (other, one))
        for axis in (0, 1)
    )


@pytest.mark.parametrize("seed", range(100))
def test_a_line_touches_only_its_own_boxes_and_crosses_others_at_right_angles(seed: int) -> None:
    cib = random_cib(Random(seed))
    drawing = configuration_graph(cib)
    placed = place(drawing)
    boxes = {box.id: ((box.x, box.y), (box.x + box.width, box.y + box.height)) for box in placed.boxes}
    assert tuple(arrow.line for arrow in placed.arrows) == drawing.lines
    for one, other in combinations(boxes, 2):
        assert one in containers_of(cib, other) or distance(boxes[one], boxes[other]) > CLEAR
    for arrow in placed.arrows:
        ends, parts = (arrow.line.tail, arrow.line.head), list(pairwise(arrow.points))
        assert all((a[0] == b[0]) != (a[1] == b[1]) for a, b in parts)
        assert all(0 < x < placed.width and 0 < y < placed.height for x, y in arrow.points)
        for name, point in zip(ends, (arrow.points[0], arrow.points[-1]), strict=True):
            assert distance((point, point), boxes[name]) == 0
        around = {name for end in ends for name in containers_of(cib, end)}
        for part, name in product(parts, boxes.keys() - around):
            assert distance(part, boxes[name]) >= (0 if name in ends else CLEAR), (arrow.line, name)
        # Lines that merge or run side by side have a corner or an end near each other.
        spots = [(point, point) for point in arrow.points]
        if at := arrow.label_at:
            spots.append((at, (at[0] + len(arrow.line.label) * SIGN_WIDTH, at[1])))
        foreign = [part for one in placed.arrows if one is not arrow for part in pairwise(one.points)]
        assert all(distance(spot, part) >= CLEAR for spot, part in product(spots, foreign)), arrow.line


def test_fencing_devices_are_left_out_until_they_are_asked_for() -> None:
    devices = "primitive f stonith:fence_x\nlocation l f -inf: node2\nprimitive g stonith:fence_x\nclone all g"
    shell = Shell(WEB + devices)
    theirs = {"/resource/f", "/resource/g", "/resource/all", "/node/node2"}
    links = set(read(shell, "/dependencies").links)
    assert links >= {"/dependencies?devices=yes", "/resource/web", "/node/node1"}
    assert not links & theirs
    assert set(read(shell, "/dependencies?devices=yes").links) >= theirs
    assert "fencing devices" not in read(Shell(), "/dependencies").text


def test_a_rule_that_bans_is_no_preference_and_an_unordered_group_has_no_order() -> None:
    text = WEB.replace("cache queue", "cache queue meta ordered=false") + "location l web rule -inf: #uname eq node2"
    assert sorted(line.kind for line in configuration_graph(read_cib(text)[0]).lines) == ["avoids", "prefers"]
