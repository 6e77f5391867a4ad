"""No example adds a resource in one commit and ties it to others in a later one: it would first start on any node."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

import pytest

from hashell.cluster.recipes.catalog import find_recipe, origins
from hashell.distributions import OF_MANUAL
from hashell.grammar.topics import TOPICS
from tests.manual.pages import PAGES, examples_of, typed_in


_ADDS = re.compile(r"(?:configure )?primitive (\S+) |script run .*\bid=(\S+)|pcs resource create (\S+) ")
_TIES = re.compile(
    r"(?:configure )?(?:modgroup \S+ add|group \S+|colocation \S+ \+?(?:inf|INFINITY|\d+):) (.*)"
    r"|(?:pcs )?constraint colocation add (\S+) with|pcs resource group add \S+ (.*)"
)


def tied_later(lines: Iterable[str]) -> Iterator[str]:
    """The lines that put a resource with others after an earlier line has let it start."""
    started, drafted, is_in_draft = set[str](), set[str](), False
    for written in lines:
        line = re.sub(r"^(?:sudo )?hashell (?:--\S+ )*", "", written.strip())
        if found := _ADDS.match(line):
            drafted.update(filter(None, found.groups()))
        elif (found := _TIES.match(line)) and started.intersection("".join(filter(None, found.groups())).split()):
            yield line
        is_in_draft = line == "configure" or (is_in_draft and line != "up")
        if line == "commit" or not is_in_draft:
            started |= drafted


def commands_of(page: str) -> Iterator[str]:
    for _line, tag, text in examples_of(page):
        if tag == "sh":
            yield from text.replace("\\\n", "").splitlines()
        elif tag == "console":
            yield from (one.line for one in typed_in(text))


@pytest.mark.parametrize(
    ("lines", "count"),
    [
        ("hashell configure primitive a systemd:a; hashell configure modgroup web add a", 1),
        ("script run virtual-ip id=a ip=192.0.2.1; configure colocation with inf: a web", 1),
        ("configure; primitive a systemd:a; commit; up; constraint colocation add a with web", 1),
        ("configure; primitive a systemd:a; group web b a; commit", 0),
        ("configure primitive a systemd:a --group web", 0),
    ],
)
def test_a_second_commit_is_found(lines: str, count: int) -> None:
    assert len([*tied_later(lines.split(";"))]) == count


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)
def test_a_page(page) -> None:
    assert not [*tied_later(commands_of(page.read_text(encoding="utf-8")))]


@pytest.mark.parametrize("topic", TOPICS, ids=lambda topic: topic.name)
def test_a_topic(topic) -> None:
    assert not [*tied_later(line for _sentence, *lines in topic.on(OF_MANUAL).steps for line in lines)]


def test_no_recipe_advises_to_move_a_resource_into_its_group() -> None:
    steps = (step for name in origins() for step in find_recipe(name).next_steps)
    assert not [step for step in steps if _TIES.search(step.partition(": hashell ")[2])]
