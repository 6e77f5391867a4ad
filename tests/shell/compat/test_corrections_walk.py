"""Whatever is typed: an offer binds, has the names and options of the line, and is no line of pcs."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import product

import pytest

from hashell.compat.corrections import _BEFORE_SETTINGS, _OPTIONS, _PHRASES, _PLAIN_READS, _TOOLS, Correction, explain
from hashell.compat.pcs.table import rows
from hashell.grammar.bind import Call, call_at
from hashell.grammar.elsewhere import _OTHER_SHELLS, _VERBS, SUBJECTS
from hashell.grammar.mistake import BadLine
from hashell.grammar.registry import Command
from hashell.session.session import Session
from tests.shell.memory import WEB, Shell


CLUSTER = f"{WEB}primitive power stonith:fence_test\n"
NAMES = {
    "web": ("resource",),
    "node2": ("node",),
    "power": ("stonith", "resource"),
    "web-prefers-node1": ("constraint",),
}
ANY = ("configure edit", "configure show", "describe")
"""These are about any object."""
UNKNOWN = "nowhere"
OPTIONS = ("-f", "-o wide", "--all", "--wait", "--dry-run")
ARGUMENTS = ("", *NAMES, UNKNOWN, "web a=1", "node2 a=1", *OPTIONS[:3], *(f"web {one}" for one in OPTIONS))
VERBS = sorted({*_VERBS, *(key.split()[-1] for key in _OTHER_SHELLS), "start", "stop", "fence", "set", "show", "off"})
MAKERS = {"resource create", "stonith create", "cluster add", "cib new", "apply"}
"""These take a new name, or that of a file."""
FREE = {*MAKERS, "history log", "ra info", "configure graph", "options user"}
"""These look at their word only when they run."""


def offers(beginnings: list[str], level: str) -> Iterator[tuple[list[str], Correction, Call, str]]:
    """The words after each beginning, with the correction and its call."""
    shell = Shell(CLUSTER)
    shell.enter(level)
    for beginning, arguments in product(beginnings, ARGUMENTS):
        line = f"{beginning} {arguments}".strip()
        if found := correction_of(line, shell.session):
            call = call_at(found.line, level, shell.session)
            assert isinstance(call, Call), line
            yield arguments.split(), found, call, line


def correction_of(line: str, session: Session) -> Correction | None:
    try:
        call_at(line, session.level, session)
    except BadLine as error:
        found = explain(error, line, session.level, session)
        advice = [one for one in str(error).splitlines() if one.startswith(("Try:", "Instead:"))]
        assert "pcs" not in " ".join(advice).split(), line
        return found if error.correction else None
    return None


def flaw_of(typed: list[str], found: Correction, command: Command, subject: str) -> str:
    offered = {part.removeprefix("-") for word in found.line.split() for part in (word, *word.split("="))}
    for word in typed:
        is_implied = (word, command.path) in (("--all", "resource cleanup"), ("-f", "apply"))
        forms = {word, _OPTIONS.get(word, word), word.rpartition("=")[2]}
        if not is_implied and offered.isdisjoint(one.removeprefix("-") for one in forms):
            return f"{word} is lost"
    if (
        found.may_run
        and command.changes
        and offered.isdisjoint(("show", "-dry-run"))
        and found.line not in _PLAIN_READS
    ):
        return "a change runs"
    if command.path in FREE or command.takes_rest:
        return ""
    if UNKNOWN in typed:
        return "the name is unknown"
    about = NAMES.get(typed[0], (subject,)) if typed and subject else (subject,)
    return "" if subject in about or command.level == subject or found.line.startswith(ANY) else "another subject"


def check(beginnings: list[str], level: str = "", subject: str = "") -> None:
    flaws = {
        f"{line} -> {found.line}": flaw_of(typed, found, call.command, subject)
        for typed, found, call, line in offers(beginnings, level)
    }
    assert flaws
    assert not [f"{said}: {flaw}" for said, flaw in flaws.items() if flaw]


@pytest.mark.release
@pytest.mark.parametrize("level", ["", *SUBJECTS, "configure", "cluster"])
def test_each_word_of_the_tables_at_each_level(level: str):
    check(VERBS, level)


@pytest.mark.gate
@pytest.mark.parametrize("subject", SUBJECTS)
def test_a_verb_after_a_level_stays_with_its_subject(subject: str):
    check([f"{subject} {verb}" for verb in VERBS], subject=subject)


@pytest.mark.gate
def test_the_phrases_and_the_commands_of_other_programs():
    phrases = [one.replace("NAME", "web").replace("ACTION", "start") for one in _PHRASES | _BEFORE_SETTINGS]
    check([*phrases, *(f"{tool} {verb}" for tool, verbs in _TOOLS.items() for verb in verbs.split())])


@pytest.mark.release
def test_the_commands_of_pcs():
    check([row.path for row in rows()])
