"""The help of the `?` key: the command in the line, the parameter at the cursor, and the words that can follow."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from hashell.errors import HashellError
from hashell.grammar.bind import resolve
from hashell.grammar.completion.complete import choice_on_line, word_start
from hashell.grammar.completion.statements import STATEMENTS
from hashell.grammar.completion.values import is_fence_agent, mark_of
from hashell.grammar.helptext import level_help
from hashell.grammar.scope import Scope
from hashell.grammar.words import Word, split
from hashell.outcomes import Candidate
from hashell.views.layout import Cell, columns, paragraph
from hashell.views.theme import Style, Theme
from hashelld.model.agents.metadata import Parameter
from hashelld.model.controls import clean


SHOWN_MAX: Final = 30


def explain(line: str, scope: Scope, theme: Theme) -> list[str]:
    """The help for the end of this line."""
    words = split(line)
    if not words:
        return level_help(scope.level, min(theme.width, 80)).text.split("\n")
    parameter = list(_parameter(line, words, scope, theme))
    lines = [*_command(line, words, scope, theme), *parameter]
    choice = choice_on_line(line, scope)
    offered = choice.candidates
    if choice.hint is not None and not parameter:
        lines += paragraph(theme, str(choice.hint), indent="  ")
    if offered:
        lines += columns(theme, [_row(one) for one in offered[:SHOWN_MAX]])
    if len(offered) > SHOWN_MAX:
        lines.append(f"  … and {len(offered) - SHOWN_MAX} more: press TAB")
    return lines or ["No help is available here."]


def _row(candidate: Candidate) -> list[Cell]:
    return [Cell(candidate.text, Style.NAME), Cell(candidate.description)]


def _command(line: str, words: list[Word], scope: Scope, theme: Theme) -> Iterator[str]:
    try:
        target = resolve(line, words, scope.level)
    except HashellError:
        return
    if target.command is None:
        return
    is_statement = target.command.level == "configure" and target.command.name in STATEMENTS
    yield from paragraph(theme, target.command.summary if is_statement else f"usage: {target.command.usage}")
    if not is_statement:
        yield from paragraph(theme, target.command.summary, indent="  ")


def _parameter(line: str, words: list[Word], scope: Scope, theme: Theme) -> Iterator[str]:
    """The full description of an agent's parameter, after its `name=`."""
    name, equals, _value = line[word_start(line, len(line)) :].partition("=")
    if not equals:
        return
    for word in words[:-1]:
        metadata = scope.agents.metadata(word.text) if word.text[:1].isalpha() else None
        found = None if metadata is None else metadata.parameter(name)
        if found is not None:
            yield theme.paint(f"{name} ({_facts(word.text, found)})", Style.HEADING)
            for text in (found.shortdesc, found.longdesc):
                if text:
                    yield from paragraph(theme, clean(text), indent="  ")
            return


def _facts(agent: str, parameter: Parameter) -> str:
    mark = mark_of(parameter, is_device=is_fence_agent(agent))
    return ", ".join(filter(None, (parameter.type, mark, "unique" if parameter.unique else "")))
