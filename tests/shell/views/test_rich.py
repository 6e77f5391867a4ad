"""What rich draws: help and differences. Without colours they stay plain text."""

from __future__ import annotations

import json
import re
import subprocess
import sys

import pytest

from hashell.grammar.helptext import command_help, level_help, usage_help
from hashell.grammar.registry import all_commands
from hashell.outcomes import Listing
from hashell.views.as_json import to_json
from hashell.views.layout import width_of
from hashell.views.render import render
from hashell.views.theme import Theme
from hashelld.model.controls import clean
from tests.shell.memory import Shell


COLOURS = Theme(has_colour=True)


def standing_out(*lines: str) -> list[list[str]]:
    """For each line of a diff, the pieces that are reversed."""
    drawn = render(Listing(text="\n".join(lines), language="diff"), COLOURS)
    assert [clean(line) for line in drawn] == list(lines)
    return [re.findall(r"\x1b\[7;[\d;]+m(.*?)\x1b\[0m", line) for line in drawn]


def test_the_changed_words_of_a_line_stand_out():
    old, new = "-  params port=80 page=[b]x[/b]", "+  params port=8080 page=[b]x[/b] tls=yes"
    assert standing_out("--- a", "+++ b", "@@ -1 +1 @@", old, new) == [[], [], [], ["80"], ["8080", "tls=yes"]]


def test_a_changed_line_is_found_among_new_ones():
    found = standing_out("-location l web 100: node1", "+primitive db Dummy", "+location l web 100: node2")
    assert found == [["node1"], [], ["node2"]]


def test_in_lines_with_little_in_common_nothing_stands_out():
    assert standing_out("-primitive a Dummy", "+order o Mandatory: b c", " \tnode n ", "+") == [[], [], [], []]


def test_in_a_long_change_lines_are_compared_in_their_order():
    old, new = ([f"{sign}primitive r{at} params port={port}" for at in range(50)] for sign, port in ("-1", "+2"))
    assert standing_out(*old, *new) == [["1"]] * 50 + [["2"]] * 50


def test_a_preview_shows_the_changed_words():
    shell = Shell()
    shell.enter("configure")
    shell.run("set web.port 8080")
    for line in ("diff", "preview"):
        assert "\x1b[7;32m8080\x1b[0m" in "\n".join(render(shell.run(line), COLOURS))


@pytest.mark.gate
@pytest.mark.parametrize("width", [50, 80])
def test_help_in_colours_has_all_words_and_fits(width):
    theme = Theme(has_colour=True, width=width)
    for page in (usage_help(), level_help("", width), *(command_help(one, width) for one in all_commands())):
        lines = [clean(line) for line in render(page, theme)]
        assert max(map(width_of, lines)) <= width
        assert sorted("".join("".join(lines).split())) == sorted("".join(page.text.replace("`", "").split()))


def test_help_has_styles_only_where_there_are_colours():
    page = Shell().run("help resource move")
    assert "\x1b[35m--keep\x1b[0m" in "\n".join(render(page, COLOURS))
    assert render(page, Theme()) == page.text.split("\n")
    assert json.loads(to_json(page)) == {"schema": 1, "type": "listing", "text": page.text, "language": "text"}


def test_commands_that_do_not_draw_with_rich_do_not_load_it(tmp_path):
    file = tmp_path / "web.crm"
    file.write_text("node node1\nproperty stonith-enabled=false\nprimitive web ocf:hashell:Dummy\n")
    lines = ("--help", "help resource", "status", "configure show", "resource stop web --dry-run")
    code = f"""import sys
from hashell.main import main
for line in {lines}:
    assert main(["--cib", sys.argv[1], *line.split()]) == 0
assert "rich" not in sys.modules
"""
    subprocess.run([sys.executable, "-c", code, str(file)], check=True, capture_output=True)
