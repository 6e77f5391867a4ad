"""Listings on a narrow terminal break between words, and statements stay valid."""

from __future__ import annotations

import io
from importlib.resources import files

import pytest

from hashell.grammar.pasted import as_typed, statements
from hashell.language.tokens import scan
from hashell.outcomes import Listing
from hashell.views.render import show, written
from hashell.views.theme import Theme
from tests.shell.memory import Shell


TEXT = r"""
property stonith-enabled=false
primitive web ocf:test:Dummy params a=/srv/www/first b="two  blanks, a \"quote\", it's; a | b > c # and \\ more" \
    c=$'tab\there it\'s\n' d="日本語 日本語 日本語 日本語" \
    e="put the group in order at the end "  op monitor interval=10s timeout=20s on-fail=restart
location somewhere web rule 100: #uname eq node1 or #uname eq node2 or #uname eq node3 or #kind eq remote
"""
RECIPES = sorted(
    one.name.removesuffix(".crm")
    for one in (files("hashell.cluster.recipes") / "built_in").iterdir()
    if ".crm" in one.name
)


def listing(line: str, text: str = TEXT) -> Listing:
    found = Shell(text).run(line)
    assert isinstance(found, Listing)
    return found


def meaning(text: str) -> list[object]:
    lines, errors = scan(text)
    assert not errors
    return [(line.comments, [word.text for word in line.words]) for line in lines]


def pasted(text: str) -> list[str]:
    return [line for _, line in statements(as_typed(text).splitlines())]


def test_a_configuration_fits_and_means_the_same_at_every_width() -> None:
    whole = listing("configure show")
    for width in range(1, 130):
        shown = written(whole, Theme(width=width))
        assert meaning(shown) == meaning(whole.text)
        assert pasted(shown) == pasted(whole.text)
        assert width < 40 or max(map(len, shown.expandtabs().splitlines())) <= width


def test_a_pipe_gets_the_lines_as_they_are() -> None:
    whole, pipe = Listing(text="group all" + " member" * 3_000), io.StringIO()
    show(whole, pipe)
    assert pipe.getvalue() == whole.text + "\n"


@pytest.mark.parametrize("whole", [Listing(text="# a comment" * 20), Listing(text="node a " * 30, language="text")])
def test_comments_and_files_stay_as_they_are(whole: Listing) -> None:
    assert written(whole, Theme(width=40)) == whole.text + "\n"


@pytest.mark.parametrize("name", RECIPES)
def test_a_recipe_fits_80_columns_with_whole_words(name: str) -> None:
    whole = listing(f"script show {name}")
    shown = written(whole, Theme(width=80))
    assert [line for line in shown.expandtabs().splitlines() if len(line) > 80] == []
    assert shown.replace("\\\n", "").split() == whole.text.replace("\\\n", "").split()


def test_a_recipe_explains_what_the_cluster_fills_in() -> None:
    assert "  {cluster.address-agent}  ocf:hashell:Address, or " in listing("script show virtual-ip").text
