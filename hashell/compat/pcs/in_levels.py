"""The changes of the levels `constraint` and `stonith`, and `resource update`.

The words and the edit are those of pcs. The checks, the questions and the answer are those of hashell's other commands.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from msgspec.structs import replace

from hashell.compat.pcs.complete import arguments
from hashell.compat.pcs.job import Changed
from hashell.compat.pcs.line import Line
from hashell.compat.pcs.options import admitted
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashell.compat.pcs.slots import next_slots, takes
from hashell.compat.pcs.table import Row, find, rows
from hashell.errors import Refused, Usage
from hashell.grammar.offers import Hint
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate, Message
from hashell.session.session import Session
from hashelld.cib.document import Cib, key_of
from hashelld.cib.edit import EditRefused
from hashelld.model.constraint import Constraint
from hashelld.model.wording import listed


SHOWING: Final = ("config", "show", "list")
"""After one of these words, a command of several forms only shows something."""
_VERBS: Final = {
    "add": "add one",
    "set": "add one for several resources",
    "delete": "delete some",
    "clear": "delete all, or those of a node",
    "verify": "check that their nodes and devices exist",
}


def change(session: Session, words: tuple[str, ...], *options: str) -> Message:
    """Check and commit what a line of pcs changes; inside `configure`, put it into the draft.

    Its first two words are the level and the command. With `--force` among the `options` of pcs, only hashell's own
    checks object, which also suggest the right name.
    """
    from hashell.compat.pcs.run import function_of, job_of
    from hashell.configuration.changes import CONFIGURE, change_draft, noted, set_at_once
    from hashelld.cib.diff import difference

    row, rest = _row_of(words)
    given = dict.fromkeys((*options, "--force") if session.options.force else options, "")
    is_drafted = session.level == CONFIGURE
    try:
        job = job_of(session, row, Line(rest, admitted(row, rest, given)))
        job = replace(job, cib=session.draft.cib if is_drafted else job.cib, is_own=True)
        changed = function_of(row)(job)
    except PcsUsage as wrong:
        text = str(wrong) or f"these are not the words of {' '.join(words[:2])}"
        raise Usage("\n".join((text, *(f"  usage: {one}" for one in _usages(words[:2]))))) from None
    except (PcsRefused, EditRefused) as refusal:
        raise Refused("\n".join(refusal.messages) if isinstance(refusal, PcsRefused) else str(refusal)) from None
    assert isinstance(changed, Changed), f"{row.path} changes the configuration"
    edits = difference(job.cib, changed.cib)
    text = "\n".join(_told(job.cib, changed.cib))
    return noted((change_draft if is_drafted else set_at_once)(session, edits, text), changed.notes)


def _row_of(words: tuple[str, ...]) -> tuple[Row, tuple[str, ...]]:
    found = find(words)
    assert found is not None, f"pcs has {words[:2]}"
    return found


def _usages(command: tuple[str, ...]) -> Iterator[str]:
    for row in rows():
        path = tuple(row.path.split())
        if path[:2] == command and row.arguments and path[-1] not in SHOWING:
            yield from (f"{row.path} {form}" for form in row.arguments.split(" | "))


def _told(before: Cib, after: Cib) -> Iterator[str]:
    """What is deleted, changed and added. A constraint is put into words, so that the user can check its direction."""
    from hashell.configuration.constraint_words import meaning_of

    old, new = ({key_of(one): one for one in cib.objects} for cib in (before, after))
    if gone := [one.id for key, one in old.items() if key not in new]:
        yield f"Deleted {listed(gone)}."
    for made in (one for key, one in new.items() if one != old.get(key)):
        verb = "Changed" if key_of(made) in old else "Added"
        yield f"{verb} {made.id}: {meaning_of(after, made)}." if isinstance(made, Constraint) else f"{verb} {made.id}."


def is_acceptable(scope: Scope, words: tuple[str, ...], word: str) -> bool:
    """False if the word, after these, has to name a resource or node, and does not. `regexp%` begins a pattern."""
    row, rest = _row_of((*words, word))
    if not rest:
        return True
    slots = {slot for slot in next_slots(row.arguments, rest[:-1]) if takes(slot, word)}
    if slots == {"RESOURCE"} and "%" not in word:
        return scope.cib().find(word) in scope.cib().resources
    if slots == {"NODE[=SCORE]"}:
        return word.partition("=")[0] in scope.node_names() or not scope.node_names()
    return True


def offered(scope: Scope, words: tuple[str, ...]) -> list[Candidate]:
    """What can follow the words of a command of these levels."""
    row, rest = _row_of(words)
    paths = {tuple(one.path.split()) for one in rows()}
    verbs = [Candidate(verb, meaning) for verb, meaning in _VERBS.items() if (*words, verb) in paths]
    return [*arguments(scope, row, rest), *verbs] or [Hint("", f"usage: {row.path} {row.arguments}".rstrip())]
