"""A line as a shell reads it: several commands with `;`, output to a file with `>`, programs with `!` and `|`.

Only the prompt and scripts divide their lines here. `hashell.run` does not, so a line from the web page, the API or
mon is always one command, which can neither write a file nor start a program in this way.

`;` and `>` are also common in values (`pcmk_host_map=node1:1;node2:2`). Where a value can stand, they keep that
meaning unless nothing else can be meant.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

import msgspec

from hashell.errors import HashellError, Usage
from hashell.grammar.bind import COMMON, WAIT, is_time, resolve
from hashell.grammar.index import SHORT_FORMS
from hashell.grammar.registry import EVERYWHERE, LEVELS, Command, Parameter, summaries
from hashell.grammar.syntax import KEYWORDS
from hashell.grammar.words import Word, split
from hashelld.utf8 import as_path


_SHORT: Final = ("-y", "-w", "-F")
_SIGNS_LOOKED_AT: Final = 32
"""After so many signs in values, only values follow. To read the line again for each sign would take very long."""
_AHEAD: Final = 1000
_NAME_LENGTH: Final = 40
"""More than the name of any command has."""
CLEAR: Final = "clear"
"""Alone on a line it clears the screen. With a resource, in the level `resource`, it is that level's command."""


class Step(msgspec.Struct, frozen=True, kw_only=True):
    """The first command of a line, and where its output goes."""

    command: str
    file: str = ""
    appends: bool = False
    program: str = ""
    """A line for /bin/sh. It gets the output of the command, if there is a command."""
    rest: str = ""
    """What follows the `;`. It is read after the command has run, which may change the level."""


def first_step(line: str, level: str, *, takes_programs: bool = True) -> Step:
    """Read the first command of a line typed at a level; raises `Usage` if a file or program is missing."""
    at, sign = first_sign(line, level)
    command, after = line[:at].rstrip(), line[at + len(sign) :]
    if sign in ("!", "|"):
        if not takes_programs:
            return Step(command=line)
        if not after.strip():
            raise Usage(f"a program is missing after {sign}")
        return Step(command=command, program=after.strip())
    if sign in ("", ";"):
        return Step(command=command if sign else line, rest=after.strip())
    end = next((at for at in _unquoted(after) if after[at] == ";"), len(after))
    names = split(f"> {after[:end]}")[1:]
    if not command or len(names) != 1 or not names[0].text or not names[0].is_closed:
        raise Usage(f"{sign} needs a command before it, and the name of one file after it: status {sign} FILE")
    return Step(command=command, file=as_path(names[0].text), appends=sign == ">>", rest=after[end + 1 :].strip())


class Part(msgspec.Struct, frozen=True):
    """Where a part of a line begins, the sign before it if there is one, and the level at which it will run."""

    start: int
    sign: str
    level: str


def last_command(text: str, level: str) -> Part:
    """The part of a line in which the text ends."""
    part = Part(0, "", level)
    while part.sign in ("", ";"):
        rest = text[part.start :]
        at, sign = first_sign(rest, part.level)
        if not sign:
            break
        level = _level_after(rest[:at], part.level)
        if sign.startswith(">"):
            at, sign = next(((end, ";") for end in _unquoted(rest) if end > at and rest[end] == ";"), (at, sign))
        part = Part(part.start + at + len(sign), sign, level)
    return part


def _level_after(command: str, level: str) -> str:
    words = split(command)
    try:
        target = resolve(command, words, level) if words else None
    except HashellError:
        return level
    if target is not None and target.command is None:
        return level if LEVELS[target.level].alone else target.level
    return "" if target is not None and target.command is not None and target.command.path == "up" else level


def first_sign(line: str, level: str) -> tuple[int, str]:
    """The first of `!`, `;`, `>`, `>>` and `|` that is meant as such, and its place; else the end and an empty text."""
    if line.lstrip().startswith(("!", "#")):
        return (line.index("!"), "!") if line.lstrip()[0] == "!" else (len(line), "")
    command = None
    for count, at in enumerate(at for at in _unquoted(line) if line[at] in ";>|"):
        sign = ">>" if line.startswith(">>", at) else line[at]
        after = line[at + len(sign) : at + _AHEAD]
        is_apart = line[at - 1 : at].isspace() and not after[:1].strip()
        if sign == "|":
            is_meant = is_apart
        elif command is None:
            is_meant = _is_meant(line[:at], sign, after, level, is_apart=is_apart)
            if not is_meant and count >= _SIGNS_LOOKED_AT:
                command = resolve(line[:at], split(line[:at]), level).command
        else:
            is_meant = _begins_command(after, level, command) if sign == ";" else is_apart and not command.takes_rest
        if is_meant:
            return at, sign
    return len(line), ""


def _unquoted(line: str) -> Iterator[int]:
    """The places of the characters that are neither in quotes nor after a backslash."""
    at, quote = 0, ""
    while at < len(line):
        if line[at] == "\\" and quote != "'":
            at += 1
        elif line[at] in "'\"" and quote in ("", line[at]):
            quote = "" if quote else line[at]
        elif not quote:
            yield at
        at += 1


def _is_meant(before: str, sign: str, after: str, level: str, *, is_apart: bool) -> bool:
    words = split(before)
    try:
        target = resolve(before, words, level) if words else None
    except HashellError:
        return True
    if target is None or target.command is None:
        return True
    is_attached = not before[-1].isspace()
    if is_attached and len(words) == target.used:
        return True
    parameter, _texts = expected(target.command, words[target.used : len(words) - is_attached])
    if parameter is None:
        return not (is_attached and "=" in words[-1].text)
    kind = parameter.kind
    if not (kind.is_free or kind.is_value or kind.is_rest or kind.is_raw or kind.is_path):
        return True
    if sign == ";":
        return _begins_command(after, level, target.command)
    return is_apart and not kind.is_rest


def _begins_command(text: str, level: str, command: Command) -> bool:
    """Is the first word the full name of a command or level, and nothing with which the command before could go on?"""
    if not text[:1].isspace():
        return False
    first = next((word.text.partition(";")[0] for word in split(text.lstrip()[:_NAME_LENGTH])), "")
    if command.takes_rest and (first in KEYWORDS or (command.name == "bundle" and first == "primitive")):
        return False
    if first in SHORT_FORMS and not command.takes_rest:
        return True
    known = (LEVELS.keys() - {"", EVERYWHERE}, summaries(level), summaries(""), summaries(EVERYWHERE), (CLEAR,))
    return first.startswith("!") or any(first in names for names in known)


def expected(command: Command, given: list[Word]) -> tuple[Parameter | None, tuple[str, ...]]:
    """The parameter for the next word, and the positional words so far."""
    places = list(command.positionals)
    options = {f"--{one.name}": one for one in command.options}
    texts: list[str] = []
    pending: Parameter | None = None
    before = ""
    for word in given:
        before, last = word.text, before
        if last == WAIT and is_time(word.text):
            continue
        if pending is not None and not (pending.kind.takes_words and word.text.startswith("-")):
            pending = pending if pending.kind.takes_words else None
            continue
        name, equals, _value = word.text.partition("=")
        if name in COMMON or name in options or name in _SHORT:
            option = options.get(name)
            has_value = option is not None and (not option.kind.is_flag or (option.kind.takes_words and bool(texts)))
            pending = option if has_value and not equals else None
            continue
        if places:
            texts.append(word.text)
            if not places[0].is_repeated and not places[0].kind.is_rest:
                del places[0]
    return pending or (places[0] if places else None), tuple(texts)
