"""Runs lines as crmsh does: an error does not end a script, and what is left in the draft is committed at the end."""

from __future__ import annotations

import sys
from typing import Final

from hashell.compat.crmsh.answers import ANSWERS
from hashell.compat.crmsh.translation import translated
from hashell.compat.run import Answer
from hashell.errors import HashellError
from hashell.grammar.registry import EVERYWHERE, LEVELS
from hashell.grammar.words import join, split
from hashell.outcomes import Message
from hashell.run import Ran, run_line
from hashell.session import Session
from hashell.views.render import show


CONFIGURE: Final = "configure"
_OTHER_LEVELS: Final = frozenset({"site", "corosync", "cibstatus", "template", "assist"})
_LEAVE: Final = frozenset({"quit", "exit", "bye", "up", "end", "back", "..", "cd"})
_LEVELS: Final = {name: name for name in LEVELS if name not in ("", EVERYWHERE)} | {
    alias: name for name, level in LEVELS.items() for alias in level.aliases
}
_ABBREVIATED_MIN: Final = 3


def run(session: Session, line: str, place: str = "") -> bool:
    """Run a line, and print its result. Returns whether it succeeded; `place` stands before its error."""
    if not line.strip() or line.lstrip().startswith("#"):
        return True
    try:
        answer = _answered(session, line)
    except HashellError as error:
        sys.stdout.flush()
        sys.stderr.write(f"ERROR: {place}{str(error).replace('add --yes', 'use crm -F')}\n")
        return False
    sys.stdout.write(answer.out)
    sys.stdout.flush()
    sys.stderr.write(answer.err)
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


def _answered(session: Session, line: str) -> Answer:
    words = [word.text for word in split(line)]
    if words[0] in _LEAVE and session.level == CONFIGURE and not finish(session):
        session.discard()  # As crmsh does: the script goes on without these changes.
        run_line(session, line)
        return Answer(code=1)
    level, rest = session.level, words
    if not level and (named := level_of(words[0])):
        level, rest = named, words[1:]
        if not rest:
            session.enter(level)
            return Answer()
    command, *arguments = rest
    if (answer := ANSWERS.get((level, command))) is not None:
        session.begin(line.strip())
        found = answer(session, arguments)
        if found is not None:
            return found
    changed = translated(level, command, arguments)
    if changed == [level, *rest] or (not level and changed == rest):
        return _shown(run_line(session, line))  # As typed: quotes and rules stay as they are.
    inside = changed[1:] if changed[0] == session.level else changed
    return _shown(run_line(session, join(inside)))


def _shown(ran: Ran) -> Answer:
    """Data goes to standard output. What hashell tells about a change is a message, and scripts expect none there."""
    if isinstance(ran.outcome, Message):
        lines = [f"WARNING: {text}" for text in ran.outcome.warnings]
        lines += [f"INFO: {text}" for text in ran.outcome.text.splitlines()]
        return Answer(err="".join(f"{text}\n" for text in lines), code=ran.exit_code)
    if ran.outcome is not None:
        show(ran.outcome, sys.stdout)
    return Answer(code=ran.exit_code)
