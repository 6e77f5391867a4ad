"""Every example and link of the README and the manual is valid."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from hashell.client.agents import InstalledAgents
from hashell.grammar.registry import EVERYWHERE, all_commands
from tests.manual.commands import Commands
from tests.manual.configuration import Configuration
from tests.manual.examples import mistakes_in
from tests.manual.pages import PAGES, broken_links, links_of
from tests.tidy.sources import ROOT


START = ROOT / "man" / "hashell.7.md"
DEVELOPMENT = ROOT / "man" / "internals" / "hashell-development.7.md"
FROM_HELP = ("hashell.1.md", "hashell-configure.7.md")


def verify(page: Path, agents: InstalledAgents) -> None:
    found = mistakes_in(page.read_text(encoding="utf-8"), agents, is_generated=page.name in FROM_HELP)
    if mistakes := [f"{page.name}:{mistake}" for mistake in found]:
        pytest.fail("\n".join(mistakes), pytrace=False)


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)
def test_examples(page, agents):
    verify(page, agents)


@pytest.mark.needs("heartbeat:IPaddr2", "heartbeat:pgsqlms", "linbit:drbd", "fence_ipmilan")
@pytest.mark.needs("pacemaker:ping", "pacemaker:booth-site")
def test_examples_fit_the_agents_of_other_packages():
    installed = InstalledAgents()
    for wrong in ("ocf:heartbeat:IPaddr3", "IPaddr2 params address=192.0.2.9", "fence_ipmilan params adress=bmc"):
        assert list(mistakes_in(f"```crm\nprimitive one {wrong}\n```", installed)), wrong
    for page in PAGES:
        if re.search(r"\b(?:primitive \S+ \S+:|script run )", page.read_text(encoding="utf-8")):
            verify(page, installed)


def test_examples_of_the_help(agents):
    """Also those with a word in upper case, which look like a synopsis in a page."""
    for command in all_commands():
        for example in command.examples:
            Commands(Configuration(agents)).of_help(example, "" if command.level == EVERYWHERE else command.level)


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)
def test_links(page):
    if broken := list(broken_links(page)):
        pytest.fail(f"{page.name}: {', '.join(broken)}", pytrace=False)


@pytest.mark.parametrize("first", [START, DEVELOPMENT], ids=lambda page: page.name)
def test_the_first_page_of_a_folder_links_to_all_others(first):
    linked = {link.partition("#")[0] for _label, link in links_of(first.read_text(encoding="utf-8"))}
    assert {page.name for page in first.parent.glob("*.md") if page != first} - linked == set()


def test_no_installed_page_names_one_that_is_not_installed():
    internal = ["{}({})".format(*page.stem.rsplit(".", 1)) for page in DEVELOPMENT.parent.glob("*.md")]
    texts = {page.name: page.read_text(encoding="utf-8") for page in START.parent.glob("*.md")}
    assert [(page, name) for page, text in texts.items() for name in internal if name in text] == []
