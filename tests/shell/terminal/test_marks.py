"""The marks under wrong words at the prompt."""

from __future__ import annotations

import pytest
from prompt_toolkit.document import Document
from prompt_toolkit.layout.controls import BufferControl
from prompt_toolkit.layout.processors import TransformationInput

from hashell.terminal.prompt.marks import Marks
from hashell.terminal.prompt.mistakes import Remark


def drawn(text, remark, lineno=0):
    """The styled parts of one line; neighbours with the same style are joined."""
    document = Document(text)
    fragments = [("", document.lines[lineno])]
    shown = TransformationInput(BufferControl(), document, lineno, lambda i: i, fragments, 80, 24)
    pieces = Marks(lambda _text: (remark,)).apply_transformation(shown).fragments
    return [(style, piece) for style, piece, *_ in pieces if style]


@pytest.mark.parametrize(("is_warning", "style"), [(False, "class:error"), (True, "class:doubt")])
def test_the_word_is_marked(is_warning, style):
    remark = Remark("no", start=5, end=8, is_warning=is_warning)
    assert drawn("show web now", remark) == [(style, "w"), (style, "e"), (style, "b")]


def test_a_mark_stays_in_its_line():
    remark = Remark("no", start=7, end=9)
    assert drawn("show \\\nab", remark) == []
    assert drawn("show \\\nab", remark, lineno=1) == [("class:error", "a"), ("class:error", "b")]


def test_a_missing_word_marks_nothing():
    assert drawn("show web", Remark("something is missing")) == []
