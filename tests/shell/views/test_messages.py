"""Errors on narrow terminals."""

from __future__ import annotations

import pytest

from hashell.views.layout import width_of
from hashell.views.messages import fitted


TYPED = """\
error: no command 'nosuch' in configure
  nosuch statement
  ^^^^^^ see: help"""
LONG = """\
error: [id-in-use] the primitive 'web' already exists
  12 │ primitive web ocf:heartbeat:Dummy params fake=1 state=/run/a/rather/long/path op monitor interval=10s timeout=20s
     │                                                                               ^^ choose another id"""


def test_what_fits_stays():
    assert fitted(TYPED, 80) == TYPED


@pytest.mark.parametrize("columns", [40, 60, 80])
def test_the_marks_stay_below_their_word(columns):
    lines = fitted(LONG, columns).split("\n")
    marked = next(at for at, line in enumerate(lines) if "^^" in line)
    at = lines[marked].index("^^")
    assert lines[marked - 1][at : at + 2] == "op"
    assert all(width_of(line) <= columns for line in lines)


def test_no_word_is_cut():
    text = "error: the agent ocf:heartbeat:Dummmy is not installed; did you mean 'ocf:heartbeat:Dummy'?"
    assert fitted(text, 60).split() == text.split()


def test_the_further_lines_of_a_warning_are_indented():
    told = fitted("warning: no device can fence node3: it is in no host list\n  add it to one", 40)
    assert told.split("\n") == ["warning: no device can fence node3:", "    it is in no host list", "  add it to one"]
