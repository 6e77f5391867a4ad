"""Reads the command line of another cluster's program, and refuses what its command would not carry out.

A program declares its commands in a `Known`. Each command names the options that it carries out, and those that are
harmless to ignore. Any other option, a surplus word or a second command is refused before the program runs. The
program sees only the options that its command carries out.

Options are written as for GNU and GLib programs: `-n NAME`, `-nNAME`, `--name=NAME`, `-qG`.
"""

from __future__ import annotations

from typing import Final

import msgspec

from hashelld.model.wording import listed


HELP, VERSION = "help", "version"
"""Options with these names are commands of every program that has them, whatever else the line says."""
ANY: Final = 1_000
"""A number of words that sets no limit."""
NO_LOG: Final = "there is no debug output"
SILENT: Final = "the command prints nothing"
NOT_READ: Final = "the original ignores it with this command, too"
"""Common reasons why an option is harmless."""


class OptionsRefused(Exception):
    """The command line is not valid; the text says why."""


class Command(msgspec.Struct, frozen=True):
    """What one command of a program takes, by the names of the options."""

    reads: tuple[str, ...] = ()
    """The options that it carries out."""
    harmless: dict[str, str] = {}
    """The options that it ignores, each with the reason why that does no harm."""
    words: int = 0
    """So many words that belong to no option may follow."""


class Known(msgspec.Struct, frozen=True, kw_only=True):
    """The commands and options of a program. An option has a name and its spellings: `{"query": "--query -G"}`.

    `flags` take no value, `valued` take one, and `maybe` take one if the next word is not an option.
    """

    flags: dict[str, str] = {}
    valued: dict[str, str] = {}
    maybe: dict[str, str] = {}
    commands: dict[str, Command]
    """By the name of the option that asks for each. A name that no option has is a word: `cman_tool status`."""
    usual: str | None = None
    """The command of a line that names none."""
    harmless: dict[str, str] = {}
    """Options that are harmless with every command that does not carry them out, each with the reason."""
    not_offered: dict[str, str] = {}
    """Spellings of the original's other options and words, with what to do instead."""
    forgives_agents: bool = False
    """The original ignores surplus words. Agents that send some keep working; for people they are a mistake."""

    @property
    def spellings(self) -> dict[str, str]:
        """The spellings of each option."""
        return self.flags | self.valued | self.maybe

    def shown(self, name: str) -> str:
        """An option or a command as messages and manuals write it: its first spelling."""
        return self.spellings.get(name, name).partition(" ")[0]

    def takes(self, command: str, name: str) -> bool:
        """May this option be given with this command?"""
        found = self.commands[command]
        return name == command or name in found.reads or name in found.harmless or name in self.harmless


_Given = tuple[str, str | None]


class Options:
    """The command of a line, and the options that it carries out."""

    __slots__ = ("_given", "arguments", "command", "given")

    def __init__(self, command: str, given: tuple[_Given, ...] = (), arguments: tuple[str, ...] = ()) -> None:
        self.command = command
        self.given = given
        """Names and values in the order of the line."""
        self.arguments = arguments
        """The words that belong to no option, behind the command's own."""
        self._given = dict(given)

    def __contains__(self, name: str) -> bool:
        return name in self._given

    def value(self, name: str) -> str | None:
        """The option's last value; None if it was not given or has no value."""
        return self._given.get(name)

    def values(self, name: str) -> list[str]:
        """All values of an option that may be repeated."""
        return [value for one, value in self.given if one == name and value is not None]


def read_options(words: tuple[str, ...], known: Known, *, is_agent: bool = False) -> Options:
    """Read a command line. Raises `OptionsRefused` for all that its command does not take."""
    reader = _Reader(words, known)
    while reader.words:
        reader.take(reader.words.pop(0))
    names = [name for name, _ in reader.given]
    if about := next((name for name in (HELP, VERSION) if name in names), None):
        return Options(about, ((about, None),))
    arguments = reader.arguments
    is_word = bool(arguments) and arguments[0] in known.commands and arguments[0] not in known.spellings
    command = arguments.pop(0) if is_word else _command_of(names, known)
    _check(command, names, known)
    taken = known.commands[command]
    if len(arguments) > taken.words and not (is_agent and known.forgives_agents):
        raise OptionsRefused(f"Unexpected argument '{arguments[taken.words]}'")
    given = tuple(one for one in reader.given if one[0] == command or one[0] in taken.reads)
    return Options(command, given, tuple(arguments[: taken.words]))


def _command_of(names: list[str], known: Known) -> str:
    """The last command that takes the other ones as options: `crm_node -l -p` is `crm_node -p`."""
    asked = list(dict.fromkeys(name for name in reversed(names) if name in known.commands))
    if not asked and known.usual is None:
        raise OptionsRefused(f"Must specify a command: {listed([known.shown(name) for name in known.commands], 'or')}")
    for command in asked:
        if all(known.takes(command, other) for other in asked):
            return command
    if asked:
        raise OptionsRefused(
            f"{listed([known.shown(name) for name in reversed(asked)])} are different commands: give one"
        )
    return known.usual or ""


def _check(command: str, names: list[str], known: Known) -> None:
    surplus = next((name for name in names if not known.takes(command, name)), None)
    if surplus is None:
        return
    others = [known.shown(name) for name, one in known.commands.items() if name and surplus in one.reads]
    with_it = f" with {known.shown(command)}" if command else ""
    advice = f"it belongs to {listed(others, 'or')}" if others else "leave it out"
    raise OptionsRefused(f"{known.shown(surplus)} is not carried out{with_it}: {advice}")


def usage_of(program: str, known: Known) -> str:
    """The answer to `--help`: each command with the options that it carries out."""

    def written(name: str) -> str:
        value = " VALUE" if name in known.valued else " [VALUE]" if name in known.maybe else ""
        return f"{known.shown(name)}{value}"

    lines = [
        " ".join(filter(None, (program, written(name), *(f"[{written(one)}]" for one in command.reads))))
        for name, command in known.commands.items()
    ]
    ignored = "".join(f"  {known.shown(name)}: {reason}\n" for name, reason in known.harmless.items())
    usage = "Usage:\n" + "".join(f"  {line}\n" for line in lines)
    return usage + (f"Ignored elsewhere:\n{ignored}" if ignored else "") + "See hashell-pacemaker(7).\n"


def _name_of(spelling: str, options: dict[str, str]) -> str | None:
    return next((name for name, text in options.items() if spelling in text and spelling in text.split()), None)


class _Reader:
    __slots__ = ("_known", "arguments", "given", "words")

    def __init__(self, words: tuple[str, ...], known: Known) -> None:
        self.words = list(words)
        self.given: list[_Given] = []
        self.arguments: list[str] = []
        self._known = known

    def take(self, word: str) -> None:
        if word == "--":
            self.arguments += self.words
            self.words = []
        elif word.startswith("--"):
            spelling, is_joined, value = word.partition("=")
            self._take(spelling, value if is_joined else None)
        elif word.startswith("-") and len(word) > len("-"):
            self._take_letters(word[1:])
        elif word:  # Scripts quote variables that are empty.
            if not self.arguments:
                self._check_offered(word)
            self.arguments.append(word)

    def _take_letters(self, letters: str) -> None:
        while letters:
            spelling, letters = f"-{letters[0]}", letters[1:]
            if _name_of(spelling, self._known.flags):
                self._take(spelling, None)
            else:
                self._take(spelling, letters or None)
                return

    def _take(self, spelling: str, value: str | None) -> None:
        known = self._known
        if name := _name_of(spelling, known.flags):
            if value is not None:
                raise OptionsRefused(f"Option {spelling} takes no value")
        elif name := _name_of(spelling, known.valued):
            if value is None and not self.words:
                raise OptionsRefused(f"Missing argument for {spelling}")
            value = self.words.pop(0) if value is None else value
        elif name := _name_of(spelling, known.maybe):
            if value is None and self.words and not self.words[0].startswith("-"):
                value = self.words.pop(0)
        else:
            self._check_offered(spelling)
            raise OptionsRefused(f"Unknown option {spelling}")
        self.given.append((name, value))

    def _check_offered(self, spelling: str) -> None:
        for spellings, advice in self._known.not_offered.items():
            if spelling in spellings.split():
                raise OptionsRefused(f"{spelling} is not offered: {advice}")
