"""What a refused line was meant to be.

A line in another tool's words is translated. If that only reads, it runs; a change is only offered. A misspelled word
is a guess, so that line is only offered, too: a script must not get the status of another resource.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from functools import partial
from typing import Final

import msgspec

from hashell.compat.pcs.line import in_todays_words, parse
from hashell.compat.pcs.options import admitted, only_prints
from hashell.compat.pcs.slots import fewest_words
from hashell.compat.pcs.table import Row, find
from hashell.errors import HashellError
from hashell.grammar.bind import COMMON, DRY_RUN, PROGRAMS, Call, call_at, resolve
from hashell.grammar.elsewhere import namesakes, same_as
from hashell.grammar.mistake import BadLine, Mistake, render
from hashell.grammar.registry import LEVELS, Command
from hashell.grammar.scope import Scope
from hashell.grammar.words import quote, split
from hashelld.cib.diagnostic import nearest
from hashelld.model.resource import Primitive
from hashelld.model.score import parse_score
from hashelld.model.secrecy.texts import masked_command


ROUNDS_MAX: Final = 3
"""A line with more misspelled words than this is not guessed at."""
_LOOKING: Final = ("status", "show", "list", "config", "info")
_CONSENTS: Final = ("--yes", "-y", "--force", "-F")
_FORMATS: Final = ("-o", "--output", "--format", "--output-format")
_OF_PCS: Final = frozenset({"add", "set", "delete", "remove", "rule", "prefers", "avoids", "then", "with"})
"""A constraint with one of these words is in the syntax of pcs, and not a statement."""
_EVENTS: Final = {
    **dict.fromkeys(("down", "stop", "offline", "shutdown"), "--node-down"),
    **dict.fromkeys(("fail", "fails", "failure", "crash", "dies", "lost"), "--node-fail"),
    **dict.fromkeys(("up", "online"), "--node-up"),
}
_WHOLE_LINES: Final = {
    "status --full": "status full",
    "constraint status": "constraint list",
    "stonith check": "stonith test",
    "crm_mon -1": "status",
}
_PLAIN_READS: Final = frozenset(
    {"cluster quorum", "cluster sbd", "cluster ticket", "configure property", "configure rsc_defaults"}
)
"""Commands that can change something, but without arguments only show it."""

Words = list[str]


class Correction(msgspec.Struct, frozen=True):
    """A line that the shell accepts."""

    line: str
    may_run: bool = False
    """It is no guess, and it changes nothing."""


def explain(error: HashellError, line: str, level: str, scope: Scope | None) -> Correction | None:
    """Add to an error of usage the corrected line, or else what to do instead. Returns the correction."""
    mistakes = error.mistakes if isinstance(error, BadLine) and error.typed == line else ()  # Not of an inner line.
    try:
        found = _corrected(line, mistakes, level, scope, ROUNDS_MAX)
    except HashellError:  # No cluster answers, so names cannot be checked.
        found = _corrected(line, mistakes, level, None, ROUNDS_MAX)
    if found is None:
        if instead := _instead(_as_from_top(line, level)):
            error.args = (f"{error}\nhashell has no such command. Instead: {instead}",)
        return None
    text = str(error)
    if mistakes and not all(one.meant for one in mistakes):
        text = render(line, [msgspec.structs.replace(mistakes[0], hint="")])
    error.args = (f"{text}\nTry: {masked_command(found.line)}",)
    error.correction = found.line
    return found


def _corrected(
    line: str, mistakes: tuple[Mistake, ...], level: str, scope: Scope | None, steps: int
) -> Correction | None:
    """The first translation that is accepted; else the line with its misspelled words mended."""
    found = _candidates(line, mistakes, level, scope, steps)
    return next(filter(None, found), None) or _mended(line, mistakes, level, scope, steps)


def _candidates(
    line: str, mistakes: tuple[Mistake, ...], level: str, scope: Scope | None, steps: int
) -> Iterator[Correction | None]:
    """hashell's own words come before those of pcs, and these before a command that only has the same name.

    A line that was parsed, and then refused by its command, is translated only if it has the form of another command.
    """
    accepted = partial(_accepted, level=level, scope=scope, steps=steps)
    spellings = _as_from_top(line, level)
    divided = [_without_options(words) for words in spellings]
    for words, options in divided:
        yield from (accepted([*one, *options], only_reads=True) for one in _reading_forms(words))
        yield from (accepted([*one, *options]) for one in _other_forms(words, scope))
        yield from (accepted([*one, *options]) for one in _constraint_forms(words))
    if not mistakes:
        return
    for words, options in divided:
        place, word, rest = _command_in(words)
        yield accepted([*words, *options], steps=0)  # It may have had `sudo` or `-o json`.
        paths = same_as(word, place)
        if len(paths) > 1:
            paths = (_knowing(paths, rest, scope) or paths)[:1] if rest else []
        yield from (accepted([*path.split(), *rest, *options], is_sure=True) for path in paths)
    missing = {one.missing for one in mistakes} - {""}
    yield from (_of_pcs(words, missing) for words in spellings)
    if not _names_command(line, level):  # `stonith delete web` must not become the deletion of a resource.
        yield from (accepted([*one, *options]) for words, options in divided for one in _of_other_level(words, scope))


def _names_command(line: str, level: str) -> bool:
    try:
        return resolve(line, split(line), level).command is not None
    except BadLine:
        return False


def _of_other_level(words: Words, scope: Scope | None) -> Iterator[Words]:
    """The one command that has this name. With a choice, or a level that was typed, it must know the argument."""
    place, word, rest = _command_in(words)
    paths = namesakes(word, place)
    is_change = any(_command_of(path).changes for path in paths)
    if len(paths) > 1 or (is_change and (place or not rest)):
        paths = _knowing(paths, rest, scope)
    if len(paths) == 1:
        yield [*paths[0].split(), *rest]


def _command_of(path: str) -> Command:
    found = resolve(path, split(path), "").command
    assert found is not None, f"{path} is a command"
    return found


def _command_in(words: Words) -> tuple[str, str, Words]:
    """The level, the command and the arguments."""
    first, *rest = words or [""]
    return (first, rest[0], rest[1:]) if first in LEVELS and rest else ("", first, rest)


def _knowing(paths: list[str], arguments: Words, scope: Scope | None) -> list[str]:
    """The commands that know the first argument: `restart web` is for a resource, and `stop` alone for nothing."""
    if scope is None or not arguments:
        return []
    known: dict[str, list[str]] = {}
    for path in paths:
        if places := _command_of(path).positionals:
            known[path] = [one.text for one in places[0].kind.candidates(scope, ())]
    exact = [path for path in known if arguments[0] in known[path]]
    return exact or [path for path in known if nearest(arguments[0], known[path])]


def _accepted(
    words: Words, level: str, scope: Scope | None, steps: int, *, only_reads: bool = False, is_sure: bool = False
) -> Correction | None:
    """A translation as it is typed at this level, if the shell accepts it, perhaps with a name mended.

    If the command `is_sure`, it is offered even with an unknown name: the user then has only that to correct.
    """
    line = " ".join(words)
    try:
        call = call_at(line, "", scope)
    except BadLine as bad:
        if not all(one.missing for one in bad.mistakes):
            return None
        found = _mended(line, bad.mistakes, "", scope, steps) or (Correction(line) if is_sure else None)
        return found and Correction(_at_level(found.line, level, None))
    if not isinstance(call, Call):
        return None
    is_plain_read = call.command.path in _PLAIN_READS and not call.arguments and not call.options
    only_reads = only_reads or is_plain_read or not call.command.changes
    # The exit code of `check` is not that of `systemctl is-active`: a resource that is meant to be stopped is OK.
    return Correction(_at_level(line, level, scope), only_reads and call.command.path != "check")


def _at_level(line: str, level: str, scope: Scope | None) -> str:
    """The program's name makes a line one of the top, where the level would take it for something else."""
    with suppress(BadLine):
        here, top = call_at(line, level, scope), call_at(line, "", scope)
        if isinstance(here, Call) and isinstance(top, Call) and here.command is top.command:
            return line
    return f"{PROGRAMS[0]} {line}" if level else line


def _mended(line: str, mistakes: tuple[Mistake, ...], level: str, scope: Scope | None, steps: int) -> Correction | None:
    """A guess keeps no --yes or --force, which were meant for something else. No name to fence or delete is guessed."""
    if not (steps and mistakes and all(one.meant for one in mistakes)):
        return None
    for one in sorted(mistakes, key=lambda one: -one.start):
        line = line[: one.start] + quote(one.meant) + line[one.end :]
    for word in reversed(split(line)):
        if line[word.start : word.end] in _CONSENTS:
            line = line[: word.start].rstrip() + line[word.end :]
    try:
        call = call_at(line, level, scope)
    except BadLine as bad:
        found = _corrected(line, bad.mistakes, level, scope, steps - 1)
        return found and Correction(found.line)
    is_destroying = isinstance(call, Call) and call.command.destroys
    return None if is_destroying and any(one.missing for one in mistakes) else Correction(line)


def _as_from_top(line: str, level: str) -> list[Words]:
    """The words as they were typed, with their quotes. Each way to read them has its level, and no abbreviation."""
    found = split(line)
    words = [line[one.start : one.end] for one in found]
    if words[:1] == ["sudo"]:
        return _as_from_top(line[found[0].end :], "") if words[1:] else []
    if words[1:] and words[0] in PROGRAMS:
        return _as_from_top(line[found[0].end :], "")
    spellings = [[level, *words], words] if level and words[0] not in LEVELS else [words]
    for used in (1, 2):
        with suppress(BadLine):
            target = resolve(line, found[:used], level)
            path = target.level if target.command is None else target.command.path
            spellings.append([*path.split(), *words[target.used :]])
    return [*map(list, dict.fromkeys(map(tuple, spellings)))]


def _without_options(words: Words) -> tuple[Words, Words]:
    """The words, and the options that every command has. `-o json` is one of them in other tools."""
    plain, options = list[str](), list[str]()
    for word in words:
        name, _equals, value = word.partition("=")
        if word == "json" and plain and plain[-1] in _FORMATS:
            plain.pop()
            options.append("--json")
        elif word == "-ojson" or (name in _FORMATS and value == "json"):
            options.append("--json")
        else:
            (options if name in (*COMMON, DRY_RUN) else plain).append(word)
    return plain, options


def _reading_forms(words: Words) -> Iterator[Words]:
    """hashell's words for lines that only read, although their command could change something."""
    match words:
        case _ if " ".join(words) in _WHOLE_LINES:
            yield _WHOLE_LINES[" ".join(words)].split()
        case ["resource", "param" | "meta" | "utilization", _] | ["node", "attribute" | "utilization", _]:
            yield [*words, "show"]
        case ["resource", "relocate", "show" | "dry-run", *names]:
            yield ["failback", *names, DRY_RUN]
        case ["cluster", "quorum" | "sbd" | "ticket" | "links" | "health", verb] if verb in _LOOKING:
            yield words[:2]
        case ["stonith", "history", "show", *nodes]:
            yield ["stonith", "history", *nodes]
        case ["constraint" | "stonith" as level, name]:
            yield [level, LEVELS[level].alone, name]
        case ["simulate", first, second] if first in _EVENTS or second in _EVENTS:
            event, node = (second, first) if second in _EVENTS else (first, second)
            yield ["simulate", _EVENTS[event], node]
        case _:
            return


def _other_forms(words: Words, scope: Scope | None) -> Iterator[Words]:
    """hashell's words for lines whose arguments have another form here."""
    match words:
        case ["resource", "update" | "param" | "meta" | "utilization" as verb, name, setting] if "=" in setting:
            yield ["resource", "param" if verb == "update" else verb, name, *_set_or_deleted(setting)]
        case ["node", "attribute" | "utilization", _, setting] if "=" in setting:
            yield [*words[:3], *_set_or_deleted(setting)]
        case ["resource", "param", name, *settings] if settings and all("=" in one for one in settings):
            yield ["pcs", "resource", "update", name, *settings]
        case ["resource", "delete" | "remove", *names] if _are_primitives(names, scope):
            yield ["configure", "delete", *names, "--cascade"]
        case ["resource", "describe", name] if scope is None or scope.cib().find(name) is None:
            yield ["ra", "info", name]
        case ["resource", "relocate", "run", *names]:
            yield ["failback", *names]
        case ["property", "set", *settings] if settings and all(one.partition("=")[2] for one in settings):
            yield ["configure", "property", *settings]
        case _:
            return


def _constraint_forms(words: Words) -> Iterator[Words]:
    """A constraint that lacks a word, or is in the other of the two syntaxes. Only a statement has a colon."""
    match words:
        case ["constraint", "location" | "colocation" | "order" as kind, *rest] if any(one[-1] == ":" for one in rest):
            yield ["configure", kind, *rest]
        case ["constraint", "colocation", first, *rest] if first not in _OF_PCS and ("with" in rest or len(rest) == 1):
            yield ["constraint", "colocation", "add", first, *(rest if rest[1:] else ("with", *rest))]
        case ["constraint", "order" | "location" as kind, first, second] if _OF_PCS.isdisjoint((first, second)):
            yield ["constraint", kind, first, "then" if kind == "order" else "prefers", second]
        case ["constraint", "location", name, "prefer" | "avoid" as verb, *nodes]:
            yield ["constraint", "location", name, f"{verb}s", *nodes]
        case ["constraint", "location", _, "prefers" | "avoids", node, score] if parse_score(score) is not None:
            yield [*words[:4], f"{node}={score}"]
        case ["location" | "colocation" | "order", *rest]:
            yield from _constraint_forms(["constraint", *words])
            yield ["configure" if rest and _OF_PCS.isdisjoint(rest) else "constraint", *words]
        case _:
            return


def _set_or_deleted(setting: str) -> Words:
    name, _equals, value = setting.partition("=")
    return ["set", name, value] if value else ["delete", name]


def _are_primitives(names: Words, scope: Scope | None) -> bool:
    """pcs deletes the members with a group or clone, and `configure delete` does not."""
    return bool(names) and scope is not None and all(isinstance(scope.cib().find(name), Primitive) for name in names)


def _of_pcs(words: Words, missing: set[str]) -> Correction | None:
    """The line with `pcs` before it, if that takes it. pcs would not find a `missing` name either."""
    found = _row_of(words)
    if found is None or not found[0].function:
        return None
    row, rest, options = found
    is_other_command = not missing.isdisjoint(words[: len(row.words.split())])  # `resource op add` is not `operations`.
    names = set() if is_other_command else missing.intersection(word for word in rest if "=" not in word)
    if len(rest) < fewest_words(row.arguments) or (names and row.path != "resource list"):
        return None
    try:
        admitted(row, rest, options)
    except HashellError:
        return None
    return Correction(" ".join(("pcs", *words)), may_run=not names and _only_reads(row, rest))


def _row_of(words: Words) -> tuple[Row, tuple[str, ...], dict[str, str]] | None:
    texts = (one.text for one in split(" ".join(words)))
    try:
        line = in_todays_words(parse(text for text in texts if text not in ("--json", DRY_RUN)))
    except HashellError:
        return None
    found = find(line.words)
    return found and (*found, dict(line.options))


def _only_reads(row: Row, rest: tuple[str, ...]) -> bool:
    """Some commands of `reading` change something if they are given words."""
    if row.function.startswith("reading."):
        return only_prints(row) or not rest or row.path.startswith("status")
    if row.function.startswith("on_cluster:"):
        return row.own in _PLAIN_READS or not _command_of(row.own).changes
    return row.path in ("resource group list", "constraint ref", "property defaults", "acl", "acl config")


def _instead(spellings: list[Words]) -> str:
    """What to do in place of a command of pcs that has no counterpart."""
    rows = (found[0] for found in map(_row_of, spellings) if found)
    return next((row.own for row in rows if not row.function and row.path not in LEVELS), "")
