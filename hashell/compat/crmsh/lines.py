"""Runs lines as crmsh does: an error does not end a script, and what is left in the draft is committed at the end."""

from __future__ import annotations

import sys
from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import Final

from hashell.compat.crmsh.declared import Call, Reply, Row, Words, divided
from hashell.compat.crmsh.table import ROWS
from hashell.compat.run import Answer
from hashell.errors import HashellError, Refused, Usage
from hashell.grammar.bind import HELP, meant
from hashell.grammar.words import join, split
from hashell.outcomes import Listing, Message
from hashell.run import Ran, mask_error, run_line
from hashell.session.session import Session
from hashell.views.redaction.streams import complain, say
from hashell.views.redaction.typed import without_secrets
from hashell.views.render import show


CONFIGURE: Final = "configure"
_TO_SHADOW: Final = ("cib new", "cib use", "cib import")
"""If one of these fails, the script ends: its next lines are meant for a shadow, and would change the cluster."""
_NOT_IN_SCRIPTS: Final = {
    "undo": "use hashell undo",  # crmsh has no such command, and with -F a stray line would change the cluster unasked.
    "options user": "use hashell as that user",
}


def run(session: Session, line: str, place: str = "", rows: Mapping[str, Row] = ROWS) -> bool:
    """Run a line, and print its result. Returns whether it succeeded; `place` stands before its error."""
    if not line.strip() or line.lstrip().startswith("#"):
        return True
    try:
        answer = _answered(session, line, rows)
    except HashellError as error:
        mask_error(session, error)
        complain(f"ERROR: {place}{str(error).replace('add --yes', 'use crm -F')}\n")
        return False
    say(answer.out, is_clear=True)  # `_answer_of` has masked it.
    complain(answer.err)
    return not answer.code


def finish(session: Session) -> bool:
    """Commit what is left in the draft."""
    return not session.is_dirty or run(session, "commit")


def run_at_prompt(session: Session, line: str) -> Ran:
    """Run a line of the prompt. After `hashell`, as in `hashell status`, it is not translated."""
    path, words = command_of(session, line)
    row = ROWS.get(path)
    if row is None or row.is_for_scripts or line.split()[0] == "hashell":
        return run_line(session, line)
    session.begin(line.strip())
    if not (row.answers or path == "status") or path == "cluster ticket" or words[1:2] == ["delete"]:
        return _as_ran(_carried_out(session, row, path, words))
    # hashell's own answer says that it is of a shadow, takes patterns and options, and explains a mistake.
    if row.function and session.client.has_cluster and not any(word.startswith("--") for word in words):
        with suppress(Refused, Usage):
            answer = _answer_of(session, row.function, path, divided(row, path, words)[0])
            if isinstance(answer, Answer):
                return _as_ran(answer)
    return run_line(session, line)


def command_of(session: Session, line: str) -> tuple[str, Words]:
    """The full name of a line's command, however it is abbreviated, and the words behind it."""
    words = split(line)
    target = meant(line, words, session.level, session) if words and words[-1].text not in HELP else None
    if target is None or target.command is None:
        return "", []
    if target.is_short and session.is_script:  # crmsh refuses such a line and goes on, so old scripts may have one.
        raise Usage(f"this command needs its level: {target.command.path}")
    return target.command.path, [word.text for word in words[target.used :]]


def _answered(session: Session, line: str, rows: Mapping[str, Row]) -> Answer:
    path, words = command_of(session, line)
    if path in ("up", "cd", "quit") and session.level == CONFIGURE and not finish(session):
        session.discard()  # As crmsh does: the script goes on without these changes.
        run_line(session, line)
        return Answer(code=1)
    if path in _NOT_IN_SCRIPTS:
        raise Refused(f"{path} is not offered: {_NOT_IN_SCRIPTS[path]}.")
    try:
        if path not in rows:
            return _shown(run_line(session, line))  # As typed: quotes and rules stay as they are.
        session.begin(line.strip())
        done = _carried_out(session, rows[path], path, words)
    except HashellError:
        session.is_finished = path in _TO_SHADOW
        raise
    return done if isinstance(done, Answer) else _shown(done)


def _carried_out(session: Session, row: Row, path: str, words: Words) -> Answer | Ran:
    call, options = divided(row, path, words)
    with session.marking.command():
        is_own = row.answers and bool(options)
        reply = None if row.function is None or is_own else _answer_of(session, row.function, path, call)
        if isinstance(reply, Answer):
            return reply
        command = [*path.split(), *words] if reply is None else [*reply, *options]
        return run_line(session, join(["hashell", *command] if session.level else command))


def _as_ran(done: Answer | Ran) -> Ran:
    if isinstance(done, Ran):
        return done
    if done.code:
        raise Refused((done.out + done.err).strip())
    return Ran(Listing(text=done.out + done.err, language="text"))


def _answer_of(session: Session, function: Callable[[Session, Call], Reply], path: str, call: Call) -> Reply:
    """Call the function of a row. It prints secrets where hashell's command of the same name does."""
    is_piped = session.options.shows_secrets
    session.options.choose_secrecy(path)
    try:
        reply = function(session, call)
        if isinstance(reply, Answer) and not session.options.shows_secrets:
            return without_secrets(reply, session.known_secrets())
        return reply
    finally:
        session.options.shows_secrets = is_piped


def _shown(ran: Ran) -> Answer:
    """Data goes to standard output. What hashell tells about a change is a message, and scripts expect none there."""
    if isinstance(ran.outcome, Message):
        lines = [f"WARNING: {text}" for text in ran.outcome.warnings]
        lines += [f"INFO: {text}" for text in ran.outcome.text.splitlines()]
        return Answer(err="".join(f"{text}\n" for text in lines), code=ran.exit_code)
    if ran.outcome is not None:
        show(ran.outcome, sys.stdout)
    return Answer(code=ran.exit_code)
