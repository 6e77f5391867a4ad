"""Tries every option with every command of a program."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from importlib import import_module
from pathlib import Path

import msgspec

from hashell.compat.run import OK, USAGE
from hashelld.agents.shims import declared
from hashelld.agents.shims.options import HELP, VERSION, Known
from tests.shell.compat.walk.scene import Outcome, Scene


class Examples(msgspec.Struct, frozen=True):
    """Lines for each command of a program, and values for its options. `|` stands between alternatives."""

    lines: dict[str, str]
    values: dict[str, str] = {}


_OF_DAEMON = {
    "crm_attribute": declared.ATTRIBUTE,
    "crm_master": declared.MASTER,
    "attrd_updater": declared.UPDATER,
    "crm_node": declared.NODE,
}
_MODULES = {"hb_takeover": "hb_standby"}


def declaration_of(program: str) -> Known:
    """The commands and options that a program declares."""
    if program in _OF_DAEMON:
        return _OF_DAEMON[program]
    package = "pacemaker." if program.startswith(("crm", "cibadmin", "stonith")) else ""
    return import_module(f"hashell.compat.{package}{_MODULES.get(program, program).replace('-', '_')}").OPTIONS


class Walk:
    """The faults of one program: options that are accepted without being carried out."""

    def __init__(self, folder: Path, program: str, known: Known, examples: Examples) -> None:
        self._folder, self._program, self._known, self._examples = folder, program, known, examples
        self._scene = Scene(folder)
        self._seen: dict[str, Outcome] = {}

    def not_refused(self, command: str) -> Iterator[str]:
        """The options that the command does not declare, and surplus words, as far as they pass or change something."""
        known, scene = self._known, self._fresh()
        line = self._lines(command)[0].rpartition("; ")[2].removeprefix("CIB_file=t ")
        others = [name for name in known.spellings if name not in (HELP, VERSION) and not known.takes(command, name)]
        words = [
            self._written(name, spelling)[0]
            for name in others
            if not (name in known.commands and (command == known.usual or known.takes(name, command)))
            for spelling in known.spellings[name].split()
        ]
        words += [one for spellings in known.not_offered for one in spellings.split() if one.startswith("-")]
        words += ["--unheard-of", *(["one two"] if known.commands[command].words < 2 else [])]
        for more in words:
            answer = scene.call(f"{line} {more}")
            if answer.code == OK or not any(text in answer.err for text in _REFUSALS):
                yield f"{line} {more}: {answer}"
        if not scene.is_untouched:
            yield f"{line}: a refusal has changed something"

    def without_effect(self, command: str, but: Collection[str] = ()) -> Iterator[str]:
        """The options that the command declares as carried out, but that change the outcome of none of its lines."""
        for name in self._known.commands[command].reads:
            tries = [(line, more) for line in self._lines(command) for more in self._written(name)]
            if name not in but and not any(self._differs(line, more) for line, more in tries):
                yield name

    def not_harmless(self, command: str) -> Iterator[str]:
        """The first line, if it has another outcome with all harmless options. Else chance could pass for an effect."""
        known, line = self._known, self._lines(command)[0]
        taken = known.commands[command]
        names = [name for name in known.harmless | taken.harmless if name not in (*taken.reads, *known.commands)]
        more = " ".join(self._written(name)[0] for name in names)
        if self._outcome(line) != self._outcome(f"{line} {more}"):
            yield f"{line} {more}"

    def _lines(self, command: str) -> list[str]:
        return self._examples.lines[command].replace("$", self._program).split(" | ")

    def _written(self, name: str, spelling: str = "") -> list[str]:
        """The option with each of its example values."""
        known = self._known
        spelling = spelling or known.shown(name)
        if name in known.flags or (name in known.maybe and name not in self._examples.values):
            return [spelling]
        return [f"{spelling} {value}" for value in self._examples.values.get(name, "1").split(" | ")]

    def _differs(self, line: str, more: str) -> bool:
        """Does the option change the outcome, otherwise than by making the line a mistake?"""
        plain, changed = self._outcome(line), self._outcome(f"{line} {more}")
        return (
            plain != changed
            and changed.answer.code != USAGE
            and not any(one in changed.answer.err for one in _REFUSALS)
        )

    def _outcome(self, line: str) -> Outcome:
        if line not in self._seen:
            self._seen[line] = self._fresh().outcome(line)
        return self._seen[line]

    def _fresh(self) -> Scene:
        if not self._scene.is_untouched:
            self._scene = Scene(self._folder)
        return self._scene


_REFUSALS = ("is not carried out", "is not offered", "different commands", "Unknown option", "Unexpected argument")
