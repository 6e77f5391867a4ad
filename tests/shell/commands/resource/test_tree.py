"""`resource tree`: what a resource needs, and what needs it."""

from __future__ import annotations

import json

import pytest

from hashell.errors import HashellError
from hashell.language.lower import read_cib
from hashell.views.as_json import to_json
from hashell.views.graphs.dependencies import needs_of
from hashell.views.render import render
from hashell.views.theme import Theme
from tests.shell.memory import WEB, Shell


STACK = f"""{WEB}
primitive vip ocf:test:Dummy
colocation web-with-vip inf: web vip
order vip-first Mandatory: vip web
order apps-later Mandatory: web apps
"""


def drawn(text: str, line: str, **theme: bool) -> list[str]:
    return render(Shell(text).run(line), Theme(**theme))


def test_a_resource_is_shown_with_both_directions():
    assert drawn(STACK, "resource tree web") == [
        "web  Started on node1",
        "├── needs",
        "│   └── vip  Started on node1",
        "│       web runs with vip and starts after it",
        "└── is needed by",
        "    └── apps  group of cache and queue  Started on node2",
        "        apps starts after web",
    ]


def test_a_member_needs_the_members_before_it_and_what_its_group_needs():
    (root,) = Shell(STACK).run("resource tree queue").trees
    assert [(one.name, [inner.name for inner in one.needs]) for one in root.needs] == [("cache", []), ("web", ["vip"])]
    assert root.needed_by == ()


def test_without_a_name_each_resource_stands_below_what_it_needs():
    assert [line[:12].rstrip() for line in drawn(STACK, "resource tree", has_unicode=False)] == [
        "vip  Started",
        "`-- web  Sta",
        "    web runs",
        "    `-- apps",
        "        apps",
        "Each resourc",
    ]


def test_programs_get_nodes_and_constraints():
    found = json.loads(to_json(Shell(STACK).run("resource tree web")))
    (vip,) = found["trees"][0]["needs"]
    assert (found["type"], vip["nodes"], vip["constraints"]) == ("tree", ["node1"], ["web-with-vip", "vip-first"])


def test_a_circle_ends():
    text = f"{WEB}\ncolocation c inf: web apps\norder o Mandatory: web apps\n"
    (root,) = Shell(text).run("resource tree").trees
    assert root.needed_by[0].needed_by[0].is_repeated


def test_a_long_chain_goes_on_in_further_trees():
    names = [f"r{at}" for at in range(40)]
    text = WEB + "".join(f"primitive {name} ocf:test:Dummy\n" for name in names) + f"order o {' '.join(names)}\n"
    assert set(names) <= set(" ".join(drawn(text, "resource tree")).split())
    assert "more: resource tree r6" in " ".join(" ".join(drawn(text, "resource tree r0")).split())


def test_an_unknown_resource_is_refused():
    with pytest.raises(HashellError, match="nosuch"):
        Shell().run("resource tree nosuch")


@pytest.mark.parametrize(
    ("statement", "expected"),
    [
        ("colocation x -inf: a b", ["a must not run with b"]),
        ("colocation x 50: a b", ["a prefers to run with b (score 50)"]),
        ("colocation x 0: a b", []),
        ("colocation x inf: a b:Promoted", ["a runs with b (promoted)"]),
        ("colocation x inf: a b c", ["b runs with a", "c runs with b"]),
        ("colocation x inf: ( a b ) c", ["a runs with c", "b runs with c"]),
        ("order x Optional: a b", ["b starts after a (optional)"]),
        ("order x Mandatory: a:promote b:start", ["b starts after a is promoted"]),
        ("order x Mandatory: ( a b ) c", ["c starts after a", "c starts after b"]),
        ("tag t a b\norder x Mandatory: t c", ["c starts after a", "c starts after b"]),
        ("tag t a b\ntag u c\ncolocation x inf: t u", []),
        ("group g a b meta ordered=false", ["b runs with a"]),
        ("rsc_ticket x site: a", ["a needs ticket site"]),
    ],
)
def test_constraints_are_told_in_words(statement, expected):
    cib, _found = read_cib("".join(f"primitive {name} ocf:test:Dummy\n" for name in "abc") + statement)
    assert [f"{need.resource} {need.words.format(need.needed)}" for need in needs_of(cib)] == expected
