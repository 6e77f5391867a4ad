"""The options of crmsh's command line."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

import msgspec

from hashell.errors import Usage
from hashell.grammar.words import split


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
    "-R": "traced",
    "--regression-tests": "traced",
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
}
_HISTORY: Final = "use hashell history, or hashell simulate FILE for a saved state"
_NOT_OFFERED: Final = {
    "-H": _HISTORY,
    "--history": _HISTORY,
    "-X": "no profile is written; leave it out",
    "--scriptdir": "the scripts of crmsh do not run here; see hashell-recipes(5)",
}
_SETTINGS: Final = {"core.force": "force", "core.wait": "wait", "core.debug": "debug"}
"""The settings of `-o` that are carried out, as flags."""
_DISPLAYS: Final = ("plain", "color", "color-always")
"""Colours are harmless to leave out. So is the trace of -R: no other programs are called."""
_SETTINGS_FILE: Final = "CRM_CONFIG_FILE"
USAGE: Final = """usage: crm [OPTION …] [LEVEL] [COMMAND …]
  -f FILE   run the commands in a file; - is standard input
  -F        agree to all questions, and ignore objections
  -w        wait after each change until it has taken effect
  -c NAME   work on a shadow configuration
  -n        answer no to all questions
  -d        print "CIB commit successful" after each commit
  -o core.force=yes, -o core.wait=yes, -o core.debug=yes
            the same as -F, -w and -d
  -D plain  print without colours, as always here
"""


class Arguments(msgspec.Struct):
    """The given options, and the words of the command."""

    flags: set[str]
    values: dict[str, str]
    words: list[str]


def read_arguments(argv: list[str], environment: Mapping[str, str] | None = None) -> Arguments:
    """Parse the options before the command; raises `Usage`."""
    if environment is not None and environment.get(_SETTINGS_FILE):
        raise Usage(f"the file that {_SETTINGS_FILE} names is not read: unset the variable, and use -F, -w or -o")
    found, rest = Arguments(set(), {}, []), list(argv)
    while rest and rest[0].startswith("-") and rest[0] != "-":
        _take(found, rest)
    display = found.values.get("display", "plain")
    if display not in _DISPLAYS:
        raise Usage(f"argument -D: expected {', '.join(_DISPLAYS)}, not {display}")
    found.words = [_unquoted(word) for word in rest]
    return found


def _take(found: Arguments, rest: list[str]) -> None:
    word = rest.pop(0)
    is_long = word.startswith("--")
    name, equals, value = word.partition("=") if is_long else (word[:2], word[2:], word[2:])
    if name in _VALUES:
        if not equals and not rest:
            raise Usage(f"argument {name}: expected one argument")
        value = value if equals else rest.pop(0)
        if _VALUES[name] == "option":
            _set(found, value)
        else:
            found.values[_VALUES[name]] = value
    elif name in _FLAGS and not (is_long and equals):
        found.flags.add(_FLAGS[name])
        rest[:0] = [f"-{value}"] if value else []
    elif name in _NOT_OFFERED:
        raise Usage(f"{name} is not offered: {_NOT_OFFERED[name]}")
    else:
        raise Usage(f"unrecognized argument {word}")


def _set(found: Arguments, setting: str) -> None:
    name, _, value = setting.partition("=")
    if name.startswith("color.") or name == "core.pager":
        return
    if name not in _SETTINGS:
        raise Usage(f"-o {name} is not offered: -o takes {', '.join(_SETTINGS)}")
    if value.lower() in ("yes", "true", "on", "1"):
        found.flags.add(_SETTINGS[name])
    elif value.lower() in ("no", "false", "off", "0"):
        found.flags.discard(_SETTINGS[name])
    else:
        raise Usage(f"-o {name} takes yes or no, not '{value}'")


def _unquoted(argument: str) -> str:
    """crmsh reads its arguments as a line again, so programs write `timeout='20'`. One with blanks stays as it is."""
    words = split(argument)
    is_quoted = any(sign in argument for sign in "'\"") and not any(sign.isspace() for sign in argument)
    return words[0].text if is_quoted and words and words[0].is_closed else argument
