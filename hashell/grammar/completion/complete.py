"""Completion: what fits at the cursor. The prompt, bash, zsh and fish all ask here. It never raises."""

from __future__ import annotations

import functools
from collections.abc import Callable, Iterable, Iterator
from typing import Final

import msgspec

from hashell.errors import HashellError
from hashell.grammar import machine
from hashell.grammar.bind import COMMON, WAIT, names_at, resolve
from hashell.grammar.daily import SYNONYMS, daily_words, usual_for
from hashell.grammar.index import SHORT_FORMS
from hashell.grammar.kinds import DURATIONS, with_title
from hashell.grammar.lines import CLEAR, expected, last_command
from hashell.grammar.offers import Files, Hint, Offers, OfNode, OfResource, Past, Stem
from hashell.grammar.registry import EVERYWHERE, LEVELS, Command, Parameter, short_command, summaries
from hashell.grammar.scope import Scope
from hashell.grammar.words import Word, quote, split
from hashell.outcomes import Candidate


SHOWN_MAX: Final = 500
"""The maximum number of candidates in a menu: nobody reads thousands of agents."""
UNFINISHED: Final = ("=", ":", "/", ".")
"""A candidate that ends in one of these is continued; after any other, a blank follows."""

Decorate = Callable[[list[Candidate]], list[Candidate]]


class Choice(msgspec.Struct, frozen=True, kw_only=True):
    """What fits at the cursor. The candidates are whole words, without quotes; `partial` is what has been typed."""

    partial: str = ""
    candidates: tuple[Candidate, ...] = ()
    hint: Hint | None = None
    """What is expected, if free text can be typed here or there is nothing to offer."""
    takes_files: bool = False


def choice_at(text: str, scope: Scope, level: str | None = None) -> Choice:
    """What fits at the end of a command, by default at the scope's level. Nothing, if it has a mistake."""
    level = scope.level if level is None else level
    if text.lstrip().startswith("#"):
        return Choice()
    before, partial = divide(text)
    try:
        if not before:
            return narrowed(names_offered(level, partial), partial)
        target = resolve(text, before, level)
        if target.command is None:
            return narrowed(names_offered(target.level, partial, is_below=True), partial)
        if level == "configure" and [word.text for word in before] == ["node"]:
            nodes = _in_command(target.command, [], "", scope)
            hints = [nodes.hint] if nodes.hint else []
            return narrowed([*nodes.candidates, *names_offered("node", partial, is_below=True), *hints], partial)
        return _in_command(target.command, before[target.used :], partial, scope)
    except HashellError as error:
        if error.missing_group:  # Also after `sudo`, Tab runs as the user.
            return Choice(partial=partial, hint=Hint("NAME", f"to see names, join the group {error.missing_group}"))
        return Choice(partial=partial)


def choice_on_line(text: str, scope: Scope) -> Choice:
    """Like `choice_at`, for a line of the prompt: it may have several commands, a file after `>`, or a program."""
    part = last_command(text, scope.level)
    start, sign = part.start, part.sign
    if sign in ("", ";"):
        choice = choice_at(text[start:], scope, part.level)
        is_screen = (
            text[start:].strip() == choice.partial and len(choice.partial) > 2 and CLEAR.startswith(choice.partial)
        )
        if is_screen and all(one.text != CLEAR for one in choice.candidates):
            return Choice(partial=choice.partial, candidates=(Candidate(CLEAR, "Clear the screen."),))
        return choice
    before, partial = divide(f"{sign} {text[start:]}")
    is_program = sign in ("!", "|") and len(before) == 1 and "/" not in partial
    return narrowed((*machine.programs(), Hint("PROGRAM", "a line for sh")) if is_program else (Files(""),), partial)


def complete(line: str, cursor: int, scope: Scope) -> list[Candidate]:
    """Candidates for the word that ends at the cursor. Each replaces the text from `word_start` to the cursor."""
    found = choice_on_line(line[:cursor], scope).candidates[:SHOWN_MAX]
    return [Candidate(as_typed(one.text), one.description) for one in found]


def word_start(line: str, cursor: int) -> int:
    """The start of the word that ends at the cursor."""
    words = split(line[:cursor])
    return words[-1].start if words and words[-1].end == cursor else cursor


def is_finished(text: str) -> bool:
    """Is this candidate a whole word, after which a blank follows?"""
    return not text.endswith(UNFINISHED) or text == ".."


def as_typed(text: str) -> str:
    """A candidate as it must be typed. Of `name=value`, only the value gets quotes; `#uname` needs none."""
    name, equals, value = text.partition("=")
    if equals and value and quote(name) == name:
        return f"{name}={quote(value)}"
    return "#" + quote(text[1:]) if text.startswith("#") and text[1:] else quote(text)


def label_of(candidate: Candidate) -> str:
    """What a menu shows of a candidate: of a path, only its last part."""
    if not isinstance(candidate, machine.Entry):
        return candidate.text
    return candidate.text[candidate.text.rstrip("/").rfind("/") + 1 :] if "/" in candidate.text[:-1] else candidate.text


def divide(text: str) -> tuple[list[Word], str]:
    """The words before the one that is being typed, and that one."""
    words = split(text)
    if words and words[-1].end == len(text):
        return words[:-1], words[-1].text
    return words, ""


def narrowed(offers: Offers, partial: str, decorate: Decorate = list) -> Choice:
    """What remains of the offers when a part of the word is typed. `decorate` can describe and sort that."""
    found, rest = list(offers), partial
    while (entered := _entered(found, rest)) is not None:
        found, rest = list(entered[0].rest()), rest[entered[1] :]
    hint = next((one for one in found if isinstance(one, Hint)), None)
    files = next((one for one in found if isinstance(one, Files)), None)
    plain = [one for one in found if not isinstance(one, Hint | Files) and (not isinstance(one, Stem) or one.is_listed)]
    fitting = decorate(matching(plain, rest, is_exact=files is not None or (hint is not None and "=" not in hint.text)))
    if files is not None or (hint is not None and rest.startswith("/")):
        fitting += machine.entries(rest or (files.text if files is not None else ""))
    begun = partial[: len(partial) - len(rest)]
    whole = tuple(msgspec.structs.replace(one, text=begun + one.text) for one in fitting)
    return Choice(partial=partial, candidates=whole, hint=hint, takes_files=files is not None)


def _entered(offers: list[Candidate], partial: str) -> tuple[Stem, int] | None:
    """The stem that has been typed, and where it ends."""
    stems = [one for one in offers if isinstance(one, Stem)]
    begun = [(one, len(one.text)) for one in stems if not isinstance(one, Past) and partial.startswith(one.text)]
    passed = [(one, partial.find(one.text) + 1) for one in stems if isinstance(one, Past) and one.text in partial]
    return max(begun or passed, key=lambda found: found[1], default=None)


def matching(candidates: Iterable[Candidate], partial: str, *, is_exact: bool = False) -> list[Candidate]:
    """The candidates that begin with the partial word.

    If there are none, those that contain it (such as the type of an agent); else those with its letters in this order.
    Where any text is valid (`is_exact`), it is never replaced by such a guess.
    """
    offered: dict[str, Candidate] = {}
    for one in candidates:
        offered.setdefault(one.text, one)
    starts = (partial, partial.replace("stonith:", "stonith:fence_"))  # Old plugins must not hide the fence agents.
    begun = [one for one in offered.values() if one.text.startswith(starts)]
    if begun or not partial or is_exact:
        return begun
    folded = partial.lower()
    containing = [one for one in offered.values() if folded in one.text.lower()]
    containing.sort(key=lambda one: not one.text.lower().rpartition(":")[2].startswith(folded))
    return containing or [one for one in offered.values() if _has_letters(one.text.lower(), folded)]


def _has_letters(text: str, letters: str) -> bool:
    rest = iter(text)
    return all(letter in rest for letter in letters)


def _in_command(command: Command, given: list[Word], partial: str, scope: Scope) -> Choice:
    parameter, texts = expected(command, given)

    def decorate(found: list[Candidate]) -> list[Candidate]:
        found = [with_title(one, scope) for one in found]
        if not any(isinstance(one, OfNode | OfResource) for one in found):
            return found
        from hashell.grammar.completion.states import with_states

        return with_states(found, scope, command.path, texts)

    is_value = parameter is not None and ((parameter.is_option and not parameter.kind.is_flag) or parameter.kind.is_raw)
    if parameter is None or (partial.startswith("--") and not is_value):
        return narrowed(_options(command, given, texts, scope), partial, decorate)
    if command.takes_rest and command.level == "configure" and not is_value:
        from hashell.grammar.completion.statements import STATEMENTS

        offers = list(STATEMENTS[command.name](scope, texts))
    else:
        offers = _of_parameter(parameter, texts, scope, is_dashed=partial.startswith("-"))
    if parameter.kind.is_raw and not partial:
        offers = [one for one in offers if not one.text.startswith("--")]
    if parameter.kind.is_raw and partial.startswith("--"):
        offers = [*offers, *(Candidate(f"--{one.name}", one.kind.help) for one in command.options)]
    if partial.startswith("-") and not is_value:
        offers = [*(one for one in offers if one.text.startswith("-")), *_options(command, given, texts, scope)]
    return narrowed(offers, partial, decorate)


def _of_parameter(
    parameter: Parameter, texts: tuple[str, ...], scope: Scope, *, is_dashed: bool = False
) -> list[Candidate]:
    kind = parameter.kind
    try:
        found = kind.offers(scope, texts)
    except HashellError:
        if not (kind.is_path or kind.is_free or is_dashed):
            raise
        found = []  # Files, free text and options need no cluster.
    found += [Files("")] if kind.is_path else []
    return [*found, Hint(parameter.placeholder, kind.help)] if kind.is_free or not found else found


def names_offered(level: str, partial: str = "", *, is_below: bool = False) -> list[Candidate]:
    """The words of `names_at`, in the order of `_rank`, then short forms. Other spellings come only if no name fits.

    The names come from the index, because the modules of a whole level take long to load.
    """
    levels = {name: ("", f"level: {one.help}") for name, one in LEVELS.items() if name not in ("", EVERYWHERE)}
    names = {} if is_below else dict(levels)
    for home in (EVERYWHERE, level) if is_below else ("", EVERYWHERE, level):
        names |= {name: (home, summary) for name, summary in summaries(home).items()}
    aliases = {}
    if (level and not is_below) or not any(name.startswith(partial) for name in names):  # An alias may hide a name.
        for name, target in names_at(level, is_below=is_below).items():
            if name != (found.name if (found := target.command) else target.level):
                aliases[name] = (found.level, found.summary) if found else levels[target.level]
    names |= aliases
    ranked = sorted(names, key=lambda name: (name in aliases, _rank(name, names[name][0], level)))
    first = [name for name in ranked if name not in aliases and f"{names[name][0]} {name}".lstrip() not in SYNONYMS]
    older = [name for name in first if not (name in levels and LEVELS[name].alone)]
    if sum(name.startswith(partial) for name in older) == 1:  # `con` is short for `configure`, and Tab completes that.
        first = older
    begun = sum(name.startswith(partial) for name in first)
    offered = [Candidate(name, names[name][1]) for name in (first if begun else ranked)]
    return offered if is_below or begun else [*offered, *_short_forms(level, partial)]


def _short_forms(level: str, partial: str) -> Iterator[Candidate]:
    for word, (home, name) in SHORT_FORMS.items():
        if word.startswith(partial) and (not level or short_command(word, level)):
            yield Candidate(word, summaries(home)[name])


def _rank(name: str, home: str, level: str) -> tuple[int, int, bool, str]:
    """The level's own names, then the commands of every level, then the names of the top.

    In each of these, the daily ones come first, and those for which another command is the usual way come last.
    """
    daily = daily_words(level if home == EVERYWHERE else home)
    place = 0 if home == level or (not level and name in daily) else 1 if home == EVERYWHERE else 2
    is_other = bool(usual_for(f"{home} {name}".lstrip()))
    return place, daily.index(name) if name in daily else len(daily), is_other, name


def _options(command: Command, given: list[Word], texts: tuple[str, ...], scope: Scope) -> list[Candidate]:
    """The command's own options, then the common ones. After `--name=` its values follow."""
    used = {word.text.partition("=")[0] for word in given}
    used -= {f"--{one.name}" for one in command.options if one.kind.is_repeatable}
    own = [Candidate(f"--{one.name}", one.kind.help) for one in command.options]
    common = [Candidate(name, help_) for name, help_ in COMMON.items()]
    valued = [
        Stem(f"--{one.name}=", rest=functools.partial(_of_parameter, one, texts, scope), is_listed=False)
        for one in command.options
        if not one.kind.is_flag or one.kind.takes_words
    ]
    waiting = Stem(f"{WAIT}=", rest=lambda: DURATIONS, is_listed=False)
    return [*(one for one in (*own, *common) if one.text not in used), *valued, waiting]
