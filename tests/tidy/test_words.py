"""The manual, the help and the messages use one word for each thing, and releases are named by their numbers."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from typing import Final

import pytest

from tests.tidy.sources import ROOT, modules, nodes_of


pytestmark = pytest.mark.gate

CHOSEN: Final = {
    "fix": r"mend(?:s|ed|ing)?",
    "failover": r"fail-overs?",
    "directory": r"(?<!needs )(?<!advises )folders?(?! /)",  # In a recipe, it is the name of a precondition.
    "again": r"anew",
    "keeps running": r"(?:resources|services) run on(?=[,.;:]| (?:until|while|without)\b)|runs on(?=, but| until\b)",
    "stopping": r"(?:is|are) to stop",
    "shows": r"tells(?=[,.;:]| (?:why|what|how|more|whether|which|where|of)\b)",
    "notified of": r"told of",
    "output": r"agent's (?:last )?words|last words of",
    "the web UI": r"the web page|serves? the page",
}
"""The word to write, and a pattern for what it replaces."""
AVOIDED: Final = re.compile(rf"(?<![\w$-])(?:{'|'.join(f'({one})' for one in CHOSEN.values())})(?![\w=])")
UNNUMBERED: Final = re.compile(r"\b(?:(?:older|earlier|first) releases?|older (?:daemons?|hashelld?))\b")
ABOUT_RELEASES: Final = frozenset({"hashell-upgrading.7.md", "hashell-development.7.md"})
LITERAL: Final = re.compile(r"`[^`\n]+`")
"""Names of fields and keywords stay as they are."""
HELP: Final = ("hashell.commands.", "hashell.web.command")
"""The modules in which the docstring of a decorated function is the help of a command."""


def _plain(text: str) -> str:
    return " ".join(LITERAL.sub("…", text).lower().split())


def avoided_words(text: str) -> list[str]:
    """Each word that the project does not use, with its replacement."""
    return [
        f"'{found}': write '{chosen}'"
        for groups in AVOIDED.findall(_plain(text))
        for chosen, found in zip(CHOSEN, groups, strict=True)
        if found
    ]


def _files(*patterns: str) -> dict[str, str]:
    return {path.name: path.read_text(encoding="utf-8") for one in patterns for path in sorted(ROOT.glob(one))}


def _help_and_messages(module: str) -> Iterator[tuple[int, str]]:
    """Strings with their lines. A single word may be a key, and most docstrings are for developers."""
    docstrings: set[ast.AST] = set()
    for node in nodes_of(module):  # A parent comes before its children.
        if isinstance(node, ast.Constant):
            if isinstance(node.value, str) and " " in node.value and node not in docstrings:
                yield node.lineno, node.value
        elif isinstance(node, ast.Expr):
            docstrings.add(node.value)
        elif isinstance(node, ast.FunctionDef) and node.decorator_list and module.startswith(HELP):
            yield node.lineno, ast.get_docstring(node) or ""


def test_documents_and_recipes_use_the_chosen_words() -> None:
    files = _files("README.md", "CHANGELOG.md", "man/*.md", "hashell/cluster/recipes/built_in/*.crm")
    assert [f"{name}: {word}" for name, text in files.items() for word in avoided_words(text)] == []


def test_help_and_messages_use_the_chosen_words() -> None:
    assert [
        module.at(line, word)
        for module in modules()
        for line, text in _help_and_messages(module.name)
        for word in avoided_words(text)
    ] == []


def test_only_the_pages_about_releases_speak_of_older_ones() -> None:
    assert [
        f"{name}: '{words}' belongs in hashell-upgrading(7)"
        for name, text in _files("README.md", "man/*.md").items()
        if name not in ABOUT_RELEASES
        for words in UNNUMBERED.findall(_plain(text))
    ] == []


@pytest.mark.parametrize("text", ["Mend it", "two fail-overs", "a folder.", "resources run\non, but", "it tells why"])
def test_an_avoided_word_is_found(text: str) -> None:
    assert len(avoided_words(text)) == 1


@pytest.mark.parametrize("text", ["recommended", "the key `folder`", "web runs on node1", "it tells the DC", "$folder"])
def test_similar_words_are_allowed(text: str) -> None:
    assert avoided_words(text) == []
