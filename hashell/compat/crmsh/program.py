"""The program `crm`: a command, a script, or hashell's prompt."""

from __future__ import annotations

import os
import sys
from pathlib import Path
from typing import Final, NoReturn

import hashell
from hashell.client.variables import shadow_named
from hashell.compat.connection import session_here, with_shadows
from hashell.compat.crmsh.arguments import USAGE, Arguments, read_arguments
from hashell.compat.crmsh.lines import finish, run
from hashell.compat.crmsh.shadows import LIVE
from hashell.errors import HashellError, Usage
from hashell.files import name_of, read_file, typed_line
from hashell.grammar.bind import level_named
from hashell.grammar.pasted import script
from hashell.grammar.words import join
from hashell.session.options import Options
from hashell.session.session import Session
from hashell.settings import AS_CRM, HOST
from hashell.views.redaction.streams import complain, say
from hashelld.model.text import STATEMENTS


VERSION: Final = "crm 4.4.0 (hashell)"
WRONG_USAGE: Final = 2


def main(words: list[str]) -> int:
    """Run the program; crmsh's exit codes are 0, 1, and 2 for a wrong command line."""
    try:
        arguments = read_arguments(words, os.environ)
        return _run(arguments)
    except Usage as error:
        complain(f"{USAGE}crm: error: {error}\n")
        return WRONG_USAGE
    except HashellError as error:
        complain(f"ERROR: {error}\n")
        return 1


def _run(arguments: Arguments) -> int:
    if "version" in arguments.flags:
        say(f"{VERSION}\n")
        return 0
    if "help" in arguments.flags:
        say(USAGE)
        return 0
    is_level = len(arguments.words) == 1 and level_named(arguments.words) is not None
    file = arguments.values.get("file")
    if file is None and (is_level or not arguments.words) and sys.stdin.isatty() and sys.stdout.isatty():
        _start_prompt(arguments)
    if file not in (None, "-") and not Path(file or "").is_file():
        raise Usage(f"{file}: no such file")
    if file is not None and arguments.words and not is_level:
        raise Usage("give a command or a file (-f), not both")
    session = _session(arguments)
    try:
        is_good = not arguments.words or run(session, join(arguments.words))
        _tell_commit(session, arguments)
        if arguments.words and not (is_level and is_good):
            return int(not is_good)
        return int(not _script(session, arguments, file or "-"))
    finally:
        session.client.close()


def _tell_commit(session: Session, arguments: Arguments) -> None:
    """With -d, say that a line has committed something: programs tell by this whether anything has changed."""
    if session.running.committed is not None and "debug" in arguments.flags:
        say(f"DEBUG: CIB commit successful at version {session.running.committed}\n")
    session.running.committed = None


def _session(arguments: Arguments) -> Session:
    forced = "force" in arguments.flags
    is_asked = sys.stdin.isatty() and "no" not in arguments.flags
    options = Options(force=forced, yes=forced, wait="wait" in arguments.flags, shows_secrets=not sys.stdout.isatty())
    options.names_source, options.notes_source = True, False  # Programs read data and standard error as one text.
    options.is_crm = True
    session = session_here(options, _ask if is_asked else None)
    shadow = arguments.values.get("shadow") or shadow_named(os.environ)
    return with_shadows(session, "" if shadow == LIVE else shadow)


def _ask(question: str) -> bool:
    complain(f"{question} (y/n)? ")
    return typed_line().strip().lower().startswith("y")


def _script(session: Session, arguments: Arguments, path: str) -> bool:
    """Run all lines of a file. Returns whether all of them succeeded."""
    is_good = True
    for number, statement in script(name_of(path), read_file(path, STATEMENTS)):
        is_good = run(session, statement, f"{number}: ") and is_good
        _tell_commit(session, arguments)
        if session.is_finished:
            return is_good
    is_good = finish(session) and is_good
    _tell_commit(session, arguments)
    return is_good


def _start_prompt(arguments: Arguments) -> NoReturn:
    """Become hashell, with the same options. Its prompt runs the lines with `run_at_prompt`."""
    options = [f"--{name}" for name in ("force", "wait") if name in arguments.flags]
    if shadow := arguments.values.get("shadow"):
        options += ["--shadow", "" if shadow == LIVE else shadow]
    command = [sys.executable, "-P", "-X", "utf8", "-m", "hashell", AS_CRM, *options, *arguments.words]
    packages = str(Path(hashell.__file__).parents[1])
    os.execve(command[0], command, {**os.environ, "PYTHONPATH": packages, HOST: ""})  # noqa: S606 - our own program
