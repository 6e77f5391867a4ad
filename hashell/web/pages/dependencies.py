"""Which resource needs which: drawn, and the same as a list."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from math import dist
from typing import Final

from hashell.session.session import Session
from hashell.views.graphs.configuration import configuration_graph, without_devices
from hashell.views.graphs.drawing import Drawing, Frame, Line, Spot
from hashell.views.graphs.placing import LINE_HEIGHT, PAD, Arrow, Box, Point, place
from hashell.web.pages.markup import Html, Inside, joined, path, tag
from hashell.web.pages.parts import Query, section, view_of
from hashell.web.values import Page, Viewer


_NODE: Final = "node "
_RADIUS: Final = 4
_TOLD: Final = {
    "order": "starts before",
    "optional": "starts before, if both start,",
    "with": "runs with",
    "apart": "keeps away from",
    "prefers": "prefers",
    "avoids": "avoids",
    "ticket": "needs",
}
"""What each kind of line says, between its ends."""


def dependencies_page(session: Session, _viewer: Viewer, query: Query) -> Page:
    """The page."""
    cib, shows_devices = session.applied().cib, query.get("devices") == "yes"
    whole = configuration_graph(cib)
    services = without_devices(whole, cib)
    drawing, has_devices = whole if shows_devices else services, services != whole
    switch = _switch(shows_devices=shows_devices) if has_devices else joined()
    pieces = {"view": view_of(session.status()), "devices": switch}
    if drawing.frames or drawing.spots:
        pieces |= {"drawing": _drawn(drawing), "list": section("The same as a list", _list(drawing))}
    else:
        pieces["drawing"] = tag(
            "p", f"{'Only fencing devices' if has_devices else 'No resources'} are configured.", class_="dim"
        )
    return Page(title="Dependencies", pieces={name: str(piece) for name, piece in pieces.items()})


def _switch(*, shows_devices: bool) -> Html:
    if shows_devices:
        return tag("p", tag("a", "Hide fencing devices", href=path("dependencies")))
    return tag("p", tag("a", "Show fencing devices", href=path("dependencies", devices="yes")))


def _drawn(drawing: Drawing) -> Html:
    placed = place(drawing)
    kinds = dict.fromkeys(line.kind for line in drawing.lines)
    legend = tag(
        "ul",
        [tag("li", _sample(kind), _TOLD[kind].strip(","), class_=f"line {kind}") for kind in kinds],
        class_="legend",
    )
    width, height = round(placed.width), round(placed.height)
    svg = tag(
        "svg",
        tag("defs", [_head(kind) for kind in kinds]),
        [_box(box) for box in placed.boxes if box.is_frame],
        [_arrow(arrow) for arrow in placed.arrows],
        [_box(box) for box in placed.boxes if not box.is_frame],
        [_label(arrow) for arrow in placed.arrows],
        viewBox=f"0 0 {width} {height}",
        width=width,
        height=height,
        role="group",
        aria_label="Dependencies, drawn",
    )
    return joined(legend, tag("div", svg, class_="scroll drawing", tabindex=0, role="region", aria_label="Drawing"))


def _sample(kind: str) -> Html:
    line = tag("path", d="M0 6H26", marker_end=f"url(#head-{kind})")
    return tag("svg", line, viewBox="0 0 34 12", width=34, height=12, aria_hidden="true")


def _head(kind: str) -> Html:
    """The end of a line: an arrow, or a bar for what keeps apart."""
    shape = "M8 0V10" if kind in ("apart", "avoids") else "M0 0L10 5L0 10z"
    return tag(
        "marker",
        tag("path", d=shape, class_="bar" if kind in ("apart", "avoids") else "head"),
        id=f"head-{kind}",
        viewBox="0 0 10 10",
        refX=9,
        refY=5,
        markerWidth=7,
        markerHeight=7,
        orient="auto",
        class_=f"line {kind}",
    )


def _box(box: Box) -> Html:
    frame = tag("rect", x=f"{box.x:g}", y=f"{box.y:g}", width=f"{box.width:g}", height=f"{box.height:g}", rx=6)
    first = box.y + PAD / 2 + LINE_HEIGHT * 0.72 + (2 if box.is_frame else 0)
    texts = [
        tag("text", text, x=f"{box.x + PAD:g}", y=f"{first + at * LINE_HEIGHT:.1f}", class_="about" if at else None)
        for at, text in enumerate(box.lines)
    ]
    address = _address(box.id)
    inside: Inside = tag("a", frame, texts, href=address) if address else (frame, texts)
    return tag("g", inside, class_="frame" if box.is_frame else "place" if box.id.startswith(_NODE) else "spot")


def _address(name: str) -> str:
    """The page of what a box stands for; rules, tags and tickets have none."""
    if name.startswith(_NODE):
        return path("node", name.removeprefix(_NODE))
    return "" if " " in name else path("resource", name)


def _arrow(arrow: Arrow) -> Html:
    points = arrow.points
    corners = "".join(map(_corner, points, points[1:], points[2:]))
    curve = f"M{_at(points[0])}{corners}L{_at(points[-1])}"
    line = arrow.line
    title = tag("title", f"{line.tail} {_TOLD[line.kind]} {line.head}")
    return tag("g", title, tag("path", d=curve, marker_end=f"url(#head-{line.kind})"), class_=f"line {line.kind}")


def _corner(before: Point, at: Point, after: Point) -> str:
    """Corners are round, so that they differ from crossings."""

    def towards(other: Point) -> Point:
        share = _RADIUS / dist(at, other)
        return at[0] + (other[0] - at[0]) * share, at[1] + (other[1] - at[1]) * share

    return f"L{_at(towards(before))}Q{_at(at)} {_at(towards(after))}"


def _label(arrow: Arrow) -> Html | None:
    if arrow.label_at is None or arrow.line.label.strip("-") in ("", "inf"):
        return None
    x, y = arrow.label_at
    return tag("text", arrow.line.label, x=f"{x:.1f}", y=f"{y:.1f}", class_="label")


def _at(point: Point) -> str:
    return f"{point[0]:.1f} {point[1]:.1f}"


def _list(drawing: Drawing) -> Html:
    """Resources with what is inside them, and what each of them needs."""
    lines: dict[str, list[Line]] = {}
    for line in drawing.lines:
        lines.setdefault(line.tail, []).append(line)
    return _items((*drawing.frames, *drawing.spots), lines)


def _items(shapes: Iterable[Frame | Spot], lines: Mapping[str, list[Line]]) -> Html:
    return tag("ul", [_item(one, lines) for one in shapes if not one.id.startswith(_NODE)], class_="tree")


def _item(one: Frame | Spot, lines: Mapping[str, list[Line]]) -> Html:
    name, _break, about = one.label.partition("\n")
    address = _address(one.id)
    needs = [tag("li", _told(line)) for line in lines.get(one.id, ())]
    inside = _items((*one.frames, *one.spots), lines) if isinstance(one, Frame) else None
    title = tag("a", name, href=address) if address else name
    return tag("li", title, tag("small", about) if about else None, tag("ul", needs) if needs else None, inside)


def _told(line: Line) -> Html:
    name = line.head.removeprefix(_NODE)
    address = _address(line.head)
    head = tag("a", name, href=address) if address else name
    return joined(_TOLD[line.kind], " ", head, f" ({line.label})" if line.label else None)
