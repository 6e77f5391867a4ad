"""How a mistake in a line is shown, and which word is suggested."""

from __future__ import annotations

import pytest

from hashell.grammar.mistake import Mistake, render
from hashelld.cib.diagnostic import nearest, suggest


@pytest.mark.parametrize(
    ("word", "meant"),
    [("wbe", "web"), ("weeb", "web"), ("Web", "web"), ("vipp", "vip"), ("completely-else", None), ("", None)],
)
def test_the_nearest_word_is_found(word, meant):
    assert nearest(word, ["vip", "web", "db1"]) == ([meant] if meant else [])


@pytest.mark.parametrize(
    ("word", "meant"),
    [("stpp", ["stop"]), ("ndoe", ["node"]), ("mr", ["rm"]), ("nistall", ["install"]), ("revert", []), ("resume", [])],
)
def test_only_a_slip_corrects_a_command(word, meant):
    assert nearest(word, ["stop", "undo", "node", "rm", "remove", "uninstall", "install"]) == meant


@pytest.mark.parametrize(("word", "meant"), [("oof", "off"), ("aad", "add"), ("diif", "diff"), ("trre", "tree")])
def test_doubling_the_wrong_letter_is_one_slip(word, meant):
    assert nearest(word, ["on", "off", "add", "diff", "tree"]) == [meant]


@pytest.mark.parametrize(("word", "meant"), [("rseourec", "resource"), ("tsatsu", "status"), ("satnby", "standby")])
def test_two_slips_in_a_long_word_are_corrected(word, meant):
    assert nearest(word, ["resource", "status", "standby", "start"]) == [meant]


def test_a_hint_prefers_a_slip_but_also_names_a_word_that_only_resembles():
    assert suggest("bd", ["drbd", "db"]) == "did you mean 'db'?"
    assert suggest("netmask", ["ip", "cidr_netmask"]) == "did you mean 'cidr_netmask'?"


def test_no_suggestion_without_a_similar_word():
    assert suggest("x", ["something"]) == ""


def test_a_mistake_is_shown_below_its_word():
    text = render(
        "resource stop wbe", [Mistake(text="no resource 'wbe'", start=14, end=17, hint="did you mean 'web'?")]
    )
    assert text == "no resource 'wbe'\n  resource stop wbe\n                ^^^ did you mean 'web'?"


def test_tabs_keep_the_caret_below_the_word():
    assert render("\ta\tb", [Mistake(text="x", start=3, end=4)]).splitlines()[2] == "  \t \t^"


def test_all_mistakes_are_shown():
    both = [Mistake(text="one", start=0, end=1), Mistake(text="two", start=2, end=3)]
    assert render("a b", both).count("^") == 2
