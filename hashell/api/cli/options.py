"""The options of the program, which stand before the command."""

from __future__ import annotations

from typing import Final

import msgspec

from hashell.errors import Usage
from hashelld.model.duration import parse_duration
from hashelld.utf8 import as_path


TAB: Final = "--tab"
"""How the completions of bash, zsh and fish call the program: the name of the shell and the line follow."""
TAB_LIMIT_S: Final = 4.0
"""After this time, Tab answers without a cluster or an agent that is silent."""
FLAGS: Final = {
    "--json": "json",
    "--yes": "yes",
    "-y": "yes",
    "--force": "force",
    "-F": "force",
    "--dry-run": "dry_run",
    "--show-secrets": "shows_secrets",
    "--version": "version",
    "--help": "help",
    "-h": "help",
}
VALUES: Final = {
    "--host": "host",
    "--socket": "socket",
    "--cluster": "cluster",
    "--cib": "cib",
    "--shadow": "shadow",
    "-c": "shadow",
    "-f": "file",
    "--file": "file",
    "--complete": "complete",
    "--names": "complete",
}


class Arguments(msgspec.Struct):
    """The parsed command line: flags, options with values, and the words of the command."""

    flags: set[str] = set()
    values: dict[str, str] = {}
    words: list[str] = []
    wants_names: bool = False
    """The word to complete is a resource, and needs no description."""
    wait_ms: int | None = None
    """How long --wait may take; None: no time was given."""


def parse(argv: list[str]) -> Arguments:
    """Parse the options before the command; the first word that is not an option starts the command. Raises `Usage`."""
    arguments = Arguments()
    rest = list(argv)
    while rest and rest[0].startswith("-") and rest[0] != "-":
        word = rest.pop(0)
        if word == "--":
            break
        name, equals, value = word.partition("=") if word.startswith("--") else (word, "", "")
        if name in ("--wait", "-w"):
            arguments.flags.add("wait")
            arguments.wait_ms = _limit(value if equals else rest.pop(0) if rest and _is_time(rest[0]) else "")
        elif name in FLAGS and not equals:
            arguments.flags.add(FLAGS[name])
        elif name in VALUES:
            if not equals and not rest:
                raise Usage(f"{name} needs a value")
            arguments.values[VALUES[name]] = value if equals else rest.pop(0)
            arguments.wants_names |= name == "--names"
        else:
            raise Usage(f"unknown option {word}; hashell --help lists them")
    for name in arguments.values.keys() & {"cib", "file", "socket"}:
        arguments.values[name] = as_path(arguments.values[name])
    arguments.words = rest
    _check(arguments)
    return arguments


def _check(arguments: Arguments) -> None:
    """Raise `Usage` for options that do not go together."""
    if arguments.words and "file" in arguments.values:
        raise Usage("give a command or a script (-f), not both")
    if "dry_run" in arguments.flags and not arguments.words:
        raise Usage("--dry-run needs a command; in a script or at the prompt, write it after a command")
    if "cib" in arguments.values and "socket" in arguments.values:
        raise Usage("use --cib (a file) or --socket (a daemon), not both")
    if "cluster" in arguments.values and arguments.values.keys() & {"cib", "socket"}:
        raise Usage("use --cluster, --cib (a file) or --socket (a daemon of hashelld), not several of them")


def _is_time(text: str) -> bool:
    return text[:1].isdigit()  # No command begins with a digit.


def _limit(text: str) -> int | None:
    if not text:
        return None
    limit_ms = parse_duration(text)
    if not limit_ms:
        raise Usage(f"--wait takes a time such as 30s or 2min, not '{text}'")
    return limit_ms
