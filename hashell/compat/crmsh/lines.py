"""Runs lines as crmsh does: an error does not end a script, and what is left in the draft is committed at the end."""

from __future__ import annotations

import sys
from collections.abc import Callable, Mapping
from typing import Final

from hashell.compat.crmsh.declared import Call, Reply, Row, Words, divided, taken
from hashell.compat.crmsh.table import INSTEAD, ROWS
from hashell.compat.run import Answer
from hashell.errors import HashellError, Refused
from hashell.grammar.bind import resolve
from hashell.grammar.registry import EVERYWHERE, LEVELS
from hashell.grammar.words import join, split
from hashell.outcomes import Message
from hashell.run import Ran, mask_error, run_line
from hashell.session.session import Session
from hashell.views.redaction.streams import complain, say
from hashell.views.redaction.typed import without_secrets
from hashell.views.render import show


CONFIGURE: Final = "configure"
_OTHER_LEVELS: Final = frozenset({"site", "corosync", "cibstatus", "template", "assist"})
_IN_CONFIGURE: Final = ("cib", "ra", "history")
"""crmsh has these levels inside `configure`, too."""
_TO_SHADOW: Final = ("cib new", "cib use", "cib import")
"""If one of these fails, the script ends: its next lines are meant for a shadow, and would change the cluster."""
_LEAVE: Final = frozenset({"quit", "exit", "bye", "up", "end", "back", "..", "cd"})
_LEVELS: Final = {name: name for name in LEVELS if name not in ("", EVERYWHERE)} | {
    alias: name for name, level in LEVELS.items() for alias in level.aliases
}
_ABBREVIATED_MIN: Final = 3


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


def level_of(word: str) -> str:
    """The level that a word means; crmsh also takes the beginning of a name. Empty if it is no level."""
    if word in _OTHER_LEVELS:
        return word
    found = {name for name in _LEVELS.values() if len(word) >= _ABBREVIATED_MIN and name.startswith(word)}
    return _LEVELS.get(word) or (found.pop() if len(found) == 1 else "")


def _answered(session: Session, line: str, rows: Mapping[str, Row]) -> Answer:
    words = [word.text for word in split(line)]
    if words[0] in _LEAVE and session.level == CONFIGURE and not finish(session):
        session.discard()  # As crmsh does: the script goes on without these changes.
        run_line(session, line)
        return Answer(code=1)
    if level_of(words[0]) == CONFIGURE and words[1:2] and words[1] in _IN_CONFIGURE:
        return _answered(session, join(words[1:]), rows)
    if len(words) == 1 and not session.level and (level := level_of(words[0])) in LEVELS and level:
        session.enter(level)
        return Answer()
    path, arguments = _command_of(session, line, words)
    if path == "undo":  # crmsh has no such command, and with -F a stray line would change the cluster unasked.
        raise Refused("undo is not offered: use hashell undo.")
    row = rows.get(path)
    if row is None:
        return _shown(run_line(session, line))  # As typed: quotes and rules stay as they are.
    session.begin(line.strip())
    try:
        with session.marking.command():
            return _carried_out(session, row, path, taken(row, path, arguments))
    except HashellError:
        session.is_finished = path in _TO_SHADOW
        raise


def _command_of(session: Session, line: str, words: Words) -> tuple[str, Words]:
    """The full name of a line's command, however it is abbreviated, and the words behind it."""
    named = "" if session.level else level_of(words[0])
    level, rest = (named, words[1:]) if named else (session.level, words)
    path = f"{level} {''.join(rest[:1]).replace('-', '_')}".strip()
    for key in (level, path):
        if key in INSTEAD:
            raise Refused(f"{key} is not offered: use hashell {INSTEAD[key]}.")
    if path == "site ticket":
        return path, rest[1:]
    target = resolve(line, split(line), session.level)
    return "" if target.command is None else target.command.path, words[target.used :]


def _carried_out(session: Session, row: Row, path: str, words: Words) -> Answer:
    own = [[*path.split(), *words]]
    call, options = divided(row, path, words)
    reply = None if row.function is None or (row.answers and options) else _answer_of(session, row.function, path, call)
    if isinstance(reply, Answer):
        return reply
    answer = Answer()
    for command in own if reply is None else [[*one, *options] for one in reply]:
        complain(answer.err)
        answer = _shown(run_line(session, join(["hashell", *command] if session.level else command)))
        if answer.code:
            break
    return answer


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
