"""Find mistakes in the line being typed, with the same checks as when it runs, but without changing anything.

The checks may run agents to read their metadata, which takes time: never call them in the thread that handles keys.
"""

from __future__ import annotations

from typing import Final

import msgspec

from hashell.configuration.redefinition import redefined
from hashell.editing.checks.agents import verify_agents
from hashell.errors import HashellError
from hashell.grammar.bind import bind, meant
from hashell.grammar.completion.complete import choice_at, choice_on_line, word_start
from hashell.grammar.lines import CLEAR, first_sign
from hashell.grammar.mistake import BadLine, Mistake
from hashell.grammar.scope import Scope
from hashell.grammar.words import split
from hashell.language.lower import Mode, default_agent, locate, lower
from hashell.language.parse import KEYWORDS, parse_text
from hashelld.cib.diagnostic import Diagnostic
from hashelld.cib.document import Cib, Properties
from hashelld.cib.edit import Edit, EditRefused, Put, apply
from hashelld.cib.verify.configuration import verify
from hashelld.model.agents.metadata import Metadata
from hashelld.model.resource import Agent, Primitive, Template


CONFIGURE: Final = "configure"
DESCRIBED: Final = ("ocf", "stonith")
"""The classes of agents whose metadata list their parameters."""
INCOMPLETE: Final = frozenset(
    {"missing-parameter", "incomplete", "missing-score", "missing-ticket", "unclosed-quote", "unclosed-bracket"}
)
"""Codes that get no mark at the end of a line: the words typed so far are right, but more must follow."""
CHECKED_OBJECTS_MAX: Final = 3_000
"""With more objects in the configuration, a statement is checked only when it runs, not at every key."""


class Remark(msgspec.Struct, frozen=True):
    """A remark about a line. A wrong word is marked from `start` to `end`; a missing word has no mark."""

    text: str
    start: int = 0
    end: int = 0
    hint: str = ""
    is_warning: bool = False
    """It is only a warning: the statement would be accepted."""

    @property
    def is_wrong(self) -> bool:
        """Is there a word to mark?"""
        return self.end > self.start

    @property
    def text_with_hint(self) -> str:
        """The text and the hint in one line."""
        return f"{self.text}; {self.hint}" if self.hint else self.text


def remarks_while_typing(line: str, cursor: int, scope: Scope) -> tuple[Remark, ...]:
    """The remarks about the first command of a line. Where free text is next, the first unmarked one says what."""
    command = line[: first_sign(line, scope.level)[0]]
    found = remarks(command, cursor, scope) if command.strip() != CLEAR else ()
    if found and found[0].is_wrong:
        return found  # Only the first remark is shown, and looking for a hint takes as long as a completion.
    choice = choice_on_line(line[:cursor], scope) if cursor == len(line) else None
    if choice is None or choice.hint is None or not choice.hint.text or (choice.candidates and not choice.partial):
        return found
    return tuple(sorted((Remark(str(choice.hint)), *found), key=lambda one: not one.is_wrong))


def remarks(line: str, cursor: int, scope: Scope) -> tuple[Remark, ...]:
    """The wrong words of a line, then its missing parts. A word that is still being typed is not reported."""
    words = split(line)
    if not words:
        return ()
    try:
        target = meant(line, words, scope.level, scope)
        if target.command is None or words[target.used - 1].end == len(line):
            return ()
        call = bind(line, words, target, scope)
    except BadLine as bad:
        return _sorted([_of_mistake(one, line) for one in bad.mistakes], line, cursor, scope)
    except HashellError:
        return ()  # The configuration cannot be read, so the line cannot be checked.
    name = call.command.name
    if call.command.level != CONFIGURE or name not in KEYWORDS or not call.arguments:
        return ()
    rest = str(call.arguments[0])  # Without options such as --wait.
    found = _statement(f"{name} {rest}", scope)
    shift = line.find(rest.partition(" ")[0], words[target.used - 1].end) - len(name) - 1
    return _sorted([_of_diagnostic(one, shift, line) for one in found], line, cursor, scope)


def _statement(text: str, scope: Scope) -> list[Diagnostic]:
    """Check a statement of the configure language, by itself and together with the configuration."""
    statements, wrong = parse_text(text)
    again = redefined(scope.cib(), statements, scope.uncommitted_ids())
    cib = Cib(tuple(found for found in scope.cib().objects if found.id not in again)) if again else scope.cib()
    defined = {found.id for one in statements for found in one.objects}
    cib = _without_wrong(cib, defined, scope)
    edits, refused = lower(
        statements, cib, Mode.CREATE, lambda type_: scope.agents.resolve(type_) or default_agent(type_)
    )
    if wrong or refused or len(cib.objects) > CHECKED_OBJECTS_MAX:
        return [*wrong, *refused]
    try:
        after = apply(cib, edits)
    except EditRefused:
        return []  # The error is reported when the statement runs.
    named = defined | {one.item.id for one in statements}  # A `monitor` statement defines no object.
    found = locate([*verify(after, named), *_of_agents(after, edits, scope)], statements)
    return [one for one in found if one.line]


def _without_wrong(cib: Cib, named: set[str], scope: Scope) -> Cib:
    """The configuration without wrong objects that the statement corrects by defining them again."""
    old = tuple(Put(found) for found in cib.objects if found.id in named)
    if not old or len(cib.objects) > CHECKED_OBJECTS_MAX:
        return cib
    wrong = {one.object for one in (*verify(cib, named), *_of_agents(cib, old, scope)) if not one.is_warning} & named
    return Cib(tuple(found for found in cib.objects if found.id not in wrong))


def _of_agents(after: Cib, edits: tuple[Edit, ...], scope: Scope) -> list[Diagnostic]:
    """Check the parameters of the changed primitives against the metadata of their agents."""
    changed = {edit.object.id for edit in edits if isinstance(edit, Put)}
    objects = tuple(
        one
        for one in after.objects
        if isinstance(one, Template | Properties) or (isinstance(one, Primitive) and one.id in changed)
    )
    if not any(isinstance(one, Primitive) for one in objects):
        return []

    def metadata_of(agent: Agent) -> Metadata | None:
        if agent.standard not in DESCRIBED:
            return Metadata(agent=agent.type)
        return scope.agents.metadata(agent)

    return verify_agents(Cib(objects=objects), metadata_of, scope.agents.offered())


def _of_mistake(mistake: Mistake, line: str) -> Remark:
    if mistake.start >= len(line.rstrip()):
        return Remark(mistake.text, hint=mistake.hint)
    return Remark(mistake.text, mistake.start, mistake.end, mistake.hint)


def _of_diagnostic(diagnostic: Diagnostic, shift: int, line: str) -> Remark:
    text = diagnostic.message.removeprefix(f"{diagnostic.object}: ")  # The user sees the name in the line.
    start = diagnostic.column - 1 + shift
    end = start + max(diagnostic.length, 1)
    is_unmarked = diagnostic.code == "missing-parameter" or (
        diagnostic.code in INCOMPLETE and end >= len(line.rstrip())
    )
    if is_unmarked or diagnostic.code == "unclosed-quote":
        return Remark(text, hint=diagnostic.hint)
    return Remark(text, start, end, diagnostic.hint, is_warning=diagnostic.is_warning)


def _sorted(remarks: list[Remark], line: str, cursor: int, scope: Scope) -> tuple[Remark, ...]:
    """Drop remarks about an unfinished word at the cursor, and sort the others: wrong words before missing ones."""
    kept = [one for one in remarks if not _is_unfinished(one, line, cursor, scope)]
    return tuple(sorted(kept, key=lambda one: (not one.is_wrong, one.start)))


def _is_unfinished(remark: Remark, line: str, cursor: int, scope: Scope) -> bool:
    """Is the remark about the word at the cursor, which may become right with the next characters?"""
    if not remark.is_wrong or remark.end < cursor or cursor < remark.start:
        return False
    word = line[remark.start : cursor]
    start = word_start(line, cursor)
    here = choice_at(line[:cursor], scope)
    if here.takes_files or here.hint is not None or not word or word.lstrip("+-").isdigit():
        return True
    return bool(here.candidates) or not choice_at(line[:start], scope).candidates
