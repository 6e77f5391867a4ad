"""The colours of the Tab menu."""

from __future__ import annotations

import pytest
from prompt_toolkit.styles import default_ui_style, merge_styles

from hashell.terminal.style import STYLES


@pytest.mark.parametrize("theme", STYLES)
@pytest.mark.parametrize("part", ["completion", "meta.completion"])
def test_the_menu_keeps_the_background_and_marks_its_choice_without_colour(theme: str, part: str):
    style = merge_styles([default_ui_style(), STYLES[theme]])
    row = style.get_attrs_for_style_str(f"class:completion-menu class:completion-menu.{part}")
    chosen = style.get_attrs_for_style_str(f"class:completion-menu class:completion-menu.{part}.current")
    assert row.bgcolor == chosen.bgcolor == ""
    assert {row.color, chosen.color} <= {"", style.get_attrs_for_style_str("class:level").color}
    assert chosen.bold
    assert chosen.reverse == (part == "completion")
    assert not row.reverse
