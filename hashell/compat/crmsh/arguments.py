"""The options of crmsh's command line."""

from __future__ import annotations

from typing import Final

import msgspec

from hashell.errors import Usage


_FLAGS: Final = {
    "-F": "force",
    "--force": "force",
    "-w": "wait",
    "--wait": "wait",
    "-n": "no",
    "--no": "no",
    "-h": "help",
    "--help": "help",
    "--version": "version",
    "-d": "debug",
    "--debug": "debug",
    "-R": "debug",
    "--regression-tests": "debug",
}
_VALUES: Final = {
    "-f": "file",
    "--file": "file",
    "-c": "shadow",
    "--cib": "shadow",
    "-D": "display",
    "--display": "display",
    "-o": "option",
    "--opt": "option",
    "-X": "profile",
    "--scriptdir": "scripts",
}
_DISPLAYS: Final = ("plain", "color", "color-always", "uppercase")
USAGE: Final = """usage: crm [OPTION …] [LEVEL] [COMMAND …]
  -f FILE   run the commands in a file; - is standard input
  -F        agree to all questions, and ignore objections
  -w        wait after each change until the cluster is idle
  -c NAME   work on a shadow configuration
  -D plain  print without colours, as always here
"""


class Arguments(msgspec.Struct):
    """The given options, and the words of the command."""

    flags: set[str]
    values: dict[str, str]
    words: list[str]


def read_arguments(argv: list[str]) -> Arguments:
    """Parse the options before the command; raises `Usage`."""
    found, rest = Arguments(set(), {}, []), list(argv)
    while rest and rest[0].startswith("-") and rest[0] != "-":
        word = rest.pop(0)
        name, equals, value = word.partition("=") if word.startswith("--") else (word[:2], word[2:], word[2:])
        if name in _VALUES:
            if not equals and not rest:
                raise Usage(f"argument {name}: expected one argument")
            found.values[_VALUES[name]] = value if equals else rest.pop(0)
        elif name in _FLAGS and not word.startswith("--"):
            found.flags.add(_FLAGS[name])
            rest[:0] = [f"-{value}"] if value else []
        elif name in _FLAGS:
            found.flags.add(_FLAGS[name])
        elif name in ("-H", "--history"):
            raise Usage("-H is not offered: use hashell history, or hashell simulate FILE for a saved state")
        else:
            raise Usage(f"unrecognized argument {word}")
    display = found.values.get("display", "plain")
    if display not in _DISPLAYS:
        raise Usage(f"argument -D: expected {', '.join(_DISPLAYS)}, not {display}")
    found.words = rest
    return found
