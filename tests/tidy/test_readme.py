"""Commands and files that the README and the hand-written manual pages name exist."""

from __future__ import annotations

import re
import shlex
from importlib.util import find_spec
from pathlib import Path

import pytest

from hashell import main
from hashell.generate.__main__ import files
from hashell.grammar.bind import call_of
from hashell.grammar.registry import LEVELS
from hashell.status.findings.labels import LABELS
from hashelld import cli
from tests.shell.grammar.scene import session_of
from tests.tidy.sources import ROOT


README = ROOT / "README.md"
GENERATED = frozenset(files())
PAGES = (README, *(path for path in sorted((ROOT / "man").glob("*.md")) if f"man/{path.name}" not in GENERATED))
BLOCK = re.compile(r"^ *```\w*\n(.*?)^ *```", flags=re.DOTALL | re.MULTILINE)
INLINE = re.compile(r"`((?:hashelld?|python -m) [^`\[]+)`")
PROGRAMS = ("hashell", "hashelld", "python", "python3")
CONTINUED = re.compile(r"\\\n\s*")
PLACEHOLDERS = {
    "FILE": "x.crm",
    "NAME": "web",
    "RESOURCE": "web",
    "SERVICE": "web",
    "LEVEL": "resource",
    "COMMAND": "move",
    "NODE": "node1",
}
CONFIGURATION = """
node node1
node node2
node node3
node node4
primitive web ocf:heartbeat:nginx
primitive ip-192.0.2.10 ocf:heartbeat:IPaddr2
primitive power stonith:fence_ipmilan
primitive db ocf:heartbeat:pgsqlms
clone db-ha db meta promotable=true
primitive db-ip ocf:heartbeat:IPaddr2
primitive lb-ip ocf:heartbeat:IPaddr2
group disk db-ip
group nfs lb-ip
primitive data-fs ocf:heartbeat:Filesystem
group data data-fs
"""
"""Objects that the examples of the pages use."""


def starts() -> list[str]:
    blocks = BLOCK.findall(README.read_text(encoding="utf-8"))
    return [line for block in blocks for line in block.splitlines() if line.startswith("python3 -m venv")]


def commands_in(text: str) -> set[str]:
    """Commands of ours after a `$`, and commands inside sentences."""
    lines = [line.strip() for block in BLOCK.findall(text) for line in CONTINUED.sub("", block).splitlines()]
    typed = {line.removeprefix("$ ").partition(" <<")[0] for line in lines if line.startswith("$ ")}
    return {line for line in typed if line.split()[0] in PROGRAMS} | set(INLINE.findall(BLOCK.sub("", text)))


def is_valid(line: str) -> bool:
    """Does the program accept these words? Nothing is run: with --help words may be missing, but not wrong."""
    program, *words = (PLACEHOLDERS.get(word, word) for word in shlex.split(line, comments=True))
    if program in ("python", "python3"):
        return find_spec(words[1]) is not None
    if program == "hashelld":
        return cli._parser().parse_args(words) is not None
    words = main.parse(words).words
    if not words or (len(words) == 1 and words[0] in LEVELS):
        return True
    return call_of(shlex.join([*words, "--help"]), session_of(CONFIGURATION)) is not None


def test_the_readme_starts_the_demo_and_the_checks():
    demo, check = starts()
    assert demo.endswith("hashell demo")
    assert check.endswith("-m tests.check")


def test_ci_runs_the_command_of_the_readme_and_then_all_tests():
    lines = (ROOT / ".ci" / "run").read_text(encoding="utf-8").splitlines()
    bare, here = lines.index(".ci/bare >&2 || code=$?"), lines.index(f"    {starts()[1]} || exit")
    assert bare < here < lines.index(".venv/bin/python -m tests.check --all --only-tests")
    assert r"grep -m 1 'python -m tests\.check$' README.md" in (ROOT / ".ci" / "bare").read_text(encoding="utf-8")


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)
def test_commands_exist(page):
    for line in sorted(commands_in(page.read_text(encoding="utf-8"))):
        assert is_valid(line), line


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)
def test_links_and_paths_exist(page):
    text = page.read_text(encoding="utf-8")
    links = {page.parent / link for link in re.findall(r"\]\(([\w./-]+)(?:#[\w-]+)?\)", text)}
    paths = {ROOT / path for path in re.findall(r"`((?:hashelld?|tests|man|completions|\.ci)/[\w./-]*)`", text)}
    assert [path for path in links | paths if not Path(path).exists()] == []


@pytest.mark.parametrize("line", ["hashell resource nowhere", "hashelld nowhere", "python -m tests.nowhere"])
def test_a_command_that_does_not_exist_is_found(line):
    with pytest.raises((Exception, SystemExit)):
        assert is_valid(line)


def test_the_readme_lists_every_page():
    listed = re.findall(r"^\| \[.*?\]\(man/(.*?)\)", README.read_text(encoding="utf-8"), flags=re.MULTILINE)
    assert sorted(listed) == sorted(path.name for path in (ROOT / "man").glob("*.md"))


def test_troubleshooting_explains_every_label():
    labels = (ROOT / "man" / "hashell-troubleshooting.7.md").read_text(encoding="utf-8").partition("## LABELS")[2]
    assert re.findall(r"^\| `([A-Z ]+)` \|", labels, flags=re.MULTILINE) == list(LABELS)
