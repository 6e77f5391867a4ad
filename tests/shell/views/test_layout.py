"""How text is laid out: width, wrapping, columns, colours."""

from __future__ import annotations

import io

import pytest

from hashell.outcomes import (
    Table,
)
from hashell.views.layout import Cell, columns, one_line, paragraph, table_width, width_of, wrap
from hashell.views.render import show, theme_of
from hashell.views.theme import Style, Theme
from hashelld.model.controls import clean
from tests.shell.views.scene import TROUBLE


@pytest.mark.parametrize(
    ("dirty", "tidy"),
    [
        ("plain", "plain"),
        ("\x1b[31mred\x1b[0m", "red"),
        ("\x1b]0;title\x07text", "text"),
        ("\x1b]8;;http://x\x1b\\link\x1b]8;;\x1b\\", "link"),
        ("a\rb\x00c\x7f\x9bd", "abcd"),
        ("left\u202eright", "leftright"),
        ("line\n\ttab", "line\n\ttab"),
        ("\x1b", ""),
    ],
)
def test_control_characters_are_taken_out(dirty: str, tidy: str) -> None:
    assert clean(dirty) == tidy


def test_line_breaks_are_removed_from_single_lines() -> None:
    assert one_line(" a\n\tb\x1b[2Jc ") == "a bc"


def test_the_width_of_a_table_is_that_of_its_longest_line() -> None:
    rows = [[Cell("●"), Cell("web", indent=2), Cell("")], [Cell("●"), Cell("日本"), Cell("node1"), Cell("")]]
    assert table_width(rows) == max(map(width_of, columns(Theme(width=80), rows))) == 16


@pytest.mark.parametrize(("text", "width"), [("abc", 3), ("日本", 4), ("e\u0301", 1), ("", 0)])
def test_display_width(text: str, width: int) -> None:
    assert width_of(text) == width


@pytest.mark.parametrize(
    ("text", "width", "lines"),
    [
        ("", 10, [""]),
        ("a b c", 3, ["a b", "c"]),
        ("abcdefgh", 3, ["abc", "def", "gh"]),
        ("a abcdefgh b", 4, ["a", "abcd", "efgh", "b"]),
    ],
)
def test_wrapping(text: str, width: int, lines: list[str]) -> None:
    assert wrap(text, width) == lines


def test_columns_are_aligned_and_squeezed() -> None:
    rows = [
        [Cell("a"), Cell("some rather long text that goes on"), Cell("x", Style.BAD)],
        [Cell("bb"), Cell("y"), Cell("z")],
    ]
    assert columns(Theme(width=80), rows, indent="") == [
        "a   some rather long text that goes on  x",
        "bb  y                                   z",
    ]
    narrow = columns(Theme(width=30), rows, indent="")
    assert max(map(width_of, narrow)) <= 30
    assert len(narrow) == 3


def test_a_paragraph_has_a_hanging_indent() -> None:
    assert paragraph(Theme(width=20), "one two three four five", indent="    ", first="  * ") == [
        "  * one two three",
        "    four five",
    ]


def test_a_pipe_gets_no_colours_and_no_wrapping() -> None:
    stream = io.StringIO()
    show(Table(columns=("a",), rows=(("word " * 60,),)), stream)
    assert len(stream.getvalue().splitlines()) == 2
    assert "\x1b" not in stream.getvalue()


@pytest.mark.parametrize(
    ("environment", "is_tty", "has_colour"),
    [
        ({"TERM": "xterm"}, True, True),
        ({"TERM": "xterm"}, False, False),
        ({"TERM": "xterm", "NO_COLOR": "1"}, True, False),
        ({"TERM": "xterm", "NO_COLOR": ""}, True, True),
        ({"TERM": "dumb"}, True, False),
    ],
)
def test_colours_depend_on_the_environment(environment: dict[str, str], *, is_tty: bool, has_colour: bool) -> None:
    assert theme_of(io.StringIO(), is_tty=is_tty, environment=environment).has_colour == has_colour


def test_ascii_streams_get_ascii_marks() -> None:
    stream = io.TextIOWrapper(io.BytesIO(), encoding="ascii")
    show(TROUBLE, stream)


@pytest.mark.parametrize("width", [40, 60, 80, 100, 120])
def test_a_table_cuts_no_name_that_fits_the_screen(width: int) -> None:
    rows = [
        ("customer-017-database-address", "Started", "node1", "customer-017-service", "ocf:heartbeat:IPaddr2", ""),
        ("web", "Stopped", "", "", "systemd:nginx", "start failed on frankfurt-node-01 and was not tried again"),
    ]
    lines = columns(Theme(width=width), [[Cell(text) for text in row] for row in rows])
    assert sorted(" ".join(lines).split()) == sorted(" ".join(rows[0] + rows[1]).split())
    assert max(map(width_of, lines)) <= width


def test_a_name_that_is_wider_than_the_screen_is_cut() -> None:
    lines = columns(Theme(width=30), [[Cell("*"), Cell("x" * 40), Cell("Started")]], indent="")
    assert lines == ["* " + "x" * 28, "  " + "x" * 12, "      Started"]
