"""Run the commands of a file, or of standard input. A single command does not load the grammar of scripts."""

from __future__ import annotations

import sys
from collections.abc import Callable

from msgspec.structs import replace

from hashell.errors import HashellError, Refused, Usage
from hashell.files import name_of, read_file
from hashell.outcomes import Message, Table
from hashell.run import Ran, mask_error, run_line
from hashell.session.session import Session
from hashell.views.render import show, tell
from hashelld.model.secrecy.texts import masked_command
from hashelld.model.text import STATEMENTS


def run_script(session: Session, path: str, *, commits: bool = False) -> int:
    """Run a script. It stops at the first command that fails.

    Uncommitted changes at its end are an error; with `commits` (`hashell configure <FILE`) they are committed.
    """
    from hashell.grammar.pasted import script

    name = name_of(path)
    session.options.is_script = True
    for number, statement in script(name, read_file(path, STATEMENTS)):
        session.drafts.script_line = name, number
        try:
            _script_line(session, statement)
        except HashellError as error:
            error.place(lambda _object: session.drafts.script_line)
            kind = Refused if isinstance(error, Refused | Usage) else type(error)
            raise kind(f"{name}:{number}: {error}", problems=error.problems) from error
        if session.is_finished:
            return 0
    if session.is_dirty and commits and session.level == "configure":
        show_result(run_line(session, "commit"))
    elif session.is_dirty:
        text = f"{name}: the script ends with uncommitted changes, and they were not applied. Add: commit"
        raise Refused(text, code="uncommitted", file=name)
    return 0


def _script_line(session: Session, line: str) -> None:
    """Run the commands of a line of a script. It starts no programs: scripts are also taken from other people."""
    from hashell.grammar.lines import first_step
    from hashell.terminal.pager import show_in_file

    while line and not session.is_finished:
        if line.lstrip().startswith("!"):
            raise Usage("! runs a program only at the prompt. To mix commands and programs, call hashell from sh.")
        step = first_step(line, session.level, takes_programs=False)
        ran = run_typed(session, step.command)
        if step.file:
            show_in_file(ran.outcome, step.file, as_json=ran.as_json, appends=step.appends)
        else:
            show_result(ran)
        if isinstance(ran.outcome, Message | Table) and ran.exit_code:
            raise Refused("the script stops here")
        line = step.rest


def run_typed(session: Session, line: str, run: Callable[[Session, str], Ran] = run_line) -> Ran:
    """Run a line that a person has written. If it is refused, its correction runs or is added to the error."""
    try:
        return run(session, line)
    except HashellError as error:
        if error.kind != Usage.kind:
            raise
        from hashell.compat.corrections import explain

        found = explain(error, line, session.level, session)
        if found is None or not found.may_run:
            mask_error(session, error)
            raise
    if "--json" not in found.line.split() and not (session.options.json or found.instead):
        tell(f"note: in hashell, this is: {masked_command(found.line)}")
    before = session.options
    session.options = replace(before, shows_secrets=False)  # The user has not chosen a command that prints them.
    try:
        return run_line(session, found.line)
    finally:
        session.options = before


def show_result(ran: Ran) -> None:
    """Print the outcome of a line, if it has one."""
    if ran.outcome is not None:
        show(ran.outcome, sys.stdout, as_json=ran.as_json, is_tty=sys.stdout.isatty())
