"""What a refused line was meant to be.

A line in another tool's words is translated. If that only reads, it runs; a change is only offered. A misspelled word
is a guess, so that line is only offered, too: a script must not get the status of another resource.
An offer binds, has only names that exist, leaves out no option that has a meaning here, and is no line of pcs.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from fnmatch import fnmatchcase
from functools import partial
from typing import Final

import msgspec

from hashell.compat.pcs.line import in_todays_words, parse
from hashell.compat.pcs.options import admitted, only_prints
from hashell.compat.pcs.slots import fewest_words
from hashell.compat.pcs.table import Row, find
from hashell.errors import HashellError
from hashell.grammar.bind import COMMON, DRY_RUN, PROGRAMS, Call, call_at, resolve
from hashell.grammar.elsewhere import SUBJECTS, VERBS, namesakes, same_as
from hashell.grammar.mistake import BadLine, Mistake, render
from hashell.grammar.registry import LEVELS, Command
from hashell.grammar.scope import Scope
from hashell.grammar.words import quote, split
from hashell.language.parse import parse_text
from hashelld.cib.diagnostic import nearest
from hashelld.cib.resources import members_of
from hashelld.model.score import parse_score
from hashelld.model.secrecy.texts import masked_command


ROUNDS_MAX: Final = 3
"""A line with more misspelled words than this is not guessed at."""
_LOOKING: Final = ("status", "show", "list", "config", "info")
_CONSENTS: Final = ("--yes", "-y", "--force", "-F")
_FORMATS: Final = ("-o", "--output", "--format", "--output-format")
_OPTIONS: Final = {"-f": "--follow", "-fu": "--follow", "-n": "--limit", "--tail": "--lines", "-w": "--watch"}
"""Options of other programs, for the commands that have their counterpart."""
_NEEDLESS: Final = {
    "log": ("--oneline",),
    "get": ("-A", "--all-namespaces"),
    "drain": ("--ignore-daemonsets", "--delete-emptydir-data"),
}
"""By command: options that ask for what hashell does anyway, or concern things that it does not have."""
_TOOLS: Final = {
    "systemctl": "start stop restart status is-active cat edit list-units reset-failed --failed",
    "kubectl": "get describe logs edit delete apply drain uncordon label rollout explain cluster-info",
    "git": "log diff show blame revert status",
}
"""Programs whose name may come first, with those of their commands that mean the same here."""
_NOUNS: Final = dict.fromkeys(("pod", "deployment"), "resource") | {name: name for name in SUBJECTS}
_NAMES: Final = ("resource", "node", "nodes", "selection", "version")
_OF_PCS: Final = frozenset({"add", "set", "delete", "remove", "rule", "prefers", "avoids", "then", "with", *_LOOKING})
"""A constraint with one of these words is in the syntax of pcs, and not a statement."""
_EVENTS: Final = {
    **dict.fromkeys(("down", "stop", "offline", "shutdown"), "--node-down"),
    **dict.fromkeys(("fail", "fails", "failure", "crash", "dies", "lost"), "--node-fail"),
    **dict.fromkeys(("up", "online"), "--node-up"),
}
_PHRASES: Final = {
    "status --full": "status full",
    "constraint status": "constraint list",
    "stonith check": "stonith test",
    "crm_mon -1": "status",
    "is-active NAME": "resource locate NAME --nodes",
    "enable --now": "resource start",
    "systemctl enable --now": "resource start",
    "systemctl disable --now": "resource stop",
    **dict.fromkeys(("--failed", "status --failed", "list-units --failed"), "status failcounts"),
    "show HEAD": "history diff -1",
    "blame": "history log",
    "diff HEAD~1": "history diff -2 -1",
    "revert HEAD": "undo -1",
    "get all": "status",
    "get events": "events",
    "get constraints": "constraint list",
    "get stonith": "stonith status",
    "cluster-info": "cluster status",
    "rollout status": "status",
    "rollout history": "history log",
    "rollout undo": "undo",
    "rollout restart": "resource restart",
    "rollout restart deployment": "resource restart",
    "apply -f": "apply",
    "resource cleanup --all": "resource cleanup",
    "resource relocate run": "failback",
    "resource ungroup": "configure ungroup",
    "resource group add NAME": "configure modgroup NAME add",
    "resource group remove NAME": "configure modgroup NAME remove",
}
"""Beginnings of lines, in hashell's words. The rest of the line stays."""
_BEFORE_SETTINGS: Final = {
    "resource param NAME": "resource update NAME",
    "resource set NAME": "resource update NAME",
    "resource meta NAME": "resource update NAME meta",
    "resource defaults": "configure rsc_defaults",
    "resource defaults update": "configure rsc_defaults",
    "resource op defaults": "configure op_defaults",
    "resource op defaults update": "configure op_defaults",
    "property set": "configure property",
}
"""The same for lines whose rest is NAME=VALUE words."""
_PLAIN_READS: Final = frozenset(
    {"cluster quorum", "cluster sbd", "cluster ticket", "configure property", "configure rsc_defaults"}
)
"""Commands that can change something, but without arguments only show it."""

Words = list[str]


class Correction(msgspec.Struct, frozen=True):
    """A line that the shell accepts, or what to do instead."""

    line: str
    may_run: bool = False
    """It is no guess, and it changes nothing."""
    instead: str = ""
    """For a line of pcs, which is never offered: the usage of hashell's nearest command."""


def explain(error: HashellError, line: str, level: str, scope: Scope | None) -> Correction | None:
    """Add to an error of usage the corrected line, or else what to do instead. Returns the correction."""
    mistakes = error.mistakes if isinstance(error, BadLine) and error.typed == line else ()  # Not of an inner line.
    try:
        found = _corrected(line, mistakes, level, scope, ROUNDS_MAX)
    except HashellError:  # No cluster answers, so names cannot be checked.
        found = _corrected(line, mistakes, level, None, ROUNDS_MAX)
    if found and found.instead:
        error.args = (f"{error}\nInstead: {found.instead}",)
    if found is None or found.instead:
        return found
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
    found = (one for one in _candidates(line, mistakes, level, scope, steps) if one and one.line != line)
    return next(found, None) or _mended(line, mistakes, level, scope, steps)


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
        forms = (*_other_forms(words, scope), *_rephrased(words), *_constraint_forms(words))
        yield from (accepted([*one, *options], only_reads=True) for one in _reading_forms(words, scope))
        yield from (accepted([*one, *options]) for one in forms)
    if not mistakes:
        return
    for words, options in divided:
        place, word, rest = _command_in(words)
        yield accepted([*words, *options], steps=0)  # It may have had `sudo` or `-o json`.
        paths = same_as(word, place)
        if len(paths) > 1:
            paths = [path for path in paths if not _command_of(path).changes] or _knowing(paths, rest, scope)
        yield from (accepted([*path.split(), *rest, *options]) for path in paths)
    missing = {one.missing for one in mistakes} - {""}
    if level != "configure" or split(line)[1:]:  # There, `tag` alone is a statement that lacks its words.
        yield from (_of_pcs(words, missing) for words in spellings)
    if not _names_command(line, level):  # `stonith delete web` must not become the deletion of a resource.
        yield from (accepted([*one, *options]) for words, options in divided for one in _of_other_level(words, scope))


def _names_command(line: str, level: str) -> bool:
    try:
        target = resolve(line, split(line), level)
    except BadLine:
        return False
    return target.command is not None and not target.is_short


def _of_other_level(words: Words, scope: Scope | None) -> Iterator[Words]:
    """The one command that has this name. With a choice, or a level that was typed, it must know the argument."""
    place, word, rest = _command_in(words)
    if place in SUBJECTS and not _knowing([f"{place} {SUBJECTS[place]}"], rest, scope):
        return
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


def _has_unknown_name(call: Call, scope: Scope | None) -> bool:
    """Some commands bind any word, and refuse it when they run: `node standby`, `configure edit`."""
    places, words = call.command.positionals, tuple(map(str, call.arguments))
    for at, word in enumerate(words):
        kind = places[min(at, len(places) - 1)].kind
        is_name = kind.name in _NAMES and not (kind.is_known_only or ":" in word or word.lstrip("-").isdigit())
        if scope and is_name and not any(fnmatchcase(one.text, word) for one in kind.candidates(scope, words[:at])):
            return True
    return False


def _defines_nothing_new(call: Call, scope: Scope | None) -> bool:
    """A definition binds any words. But `group delete apps` does not ask for a group with the name `delete`."""
    command = call.command
    name = str(call.arguments[0]).partition(" ")[0] if call.arguments else ""
    if command.name == "create":
        return scope is not None and name in {one.id for one in scope.cib().objects}
    if command.level != "configure" or not command.takes_rest or name[:1] in ("", "-"):
        return False
    statements, _errors = parse_text(f"{command.name} {call.arguments[0]}")
    return not statements or name in (*VERBS, *VERBS.values(), *_LOOKING)


def _in_own_spelling(word: str, options: set[str]) -> str:
    name, equals, value = word.partition("=")
    return _OPTIONS[name] + equals + value if _OPTIONS.get(name) in options else word


def _accepted(
    words: Words, level: str, scope: Scope | None, steps: int, *, only_reads: bool = False
) -> Correction | None:
    """A translation as it is typed at this level, if the shell accepts it, perhaps with a name mended."""
    line = " ".join(words)
    try:
        command = resolve(line, split(line), "").command
        own = {f"--{one.name}" for one in command.options} if command else set()
        line = " ".join(_in_own_spelling(word, own) for word in words)
        call = call_at(line, "", scope)
    except BadLine as bad:
        found = _mended(line, bad.mistakes, "", scope, steps) if all(one.missing for one in bad.mistakes) else None
        return found and Correction(_at_level(found.line, level, None), instead=found.instead)
    if not isinstance(call, Call) or _has_unknown_name(call, scope) or _defines_nothing_new(call, scope):
        return None
    is_plain_read = call.command.path in _PLAIN_READS and not call.arguments and not call.options
    return Correction(_at_level(line, level, scope), only_reads or is_plain_read or not call.command.changes)


def _at_level(line: str, level: str, scope: Scope | None) -> str:
    """The program's name makes a line one of the top, where the level would take it for something else."""
    with suppress(BadLine):
        here, top = call_at(line, level, scope), call_at(line, "", scope)
        if isinstance(here, Call) and isinstance(top, Call) and here.command is top.command:
            return line
    return f"{PROGRAMS[0]} {line}" if level else line


def _mended(line: str, mistakes: tuple[Mistake, ...], level: str, scope: Scope | None, steps: int) -> Correction | None:
    """A guess keeps no --yes or --force, which were meant for something else. No name to fence or delete is guessed."""
    nodes = scope.node_names() if scope and mistakes else ()  # node2 is no slip for the word `node`.
    if not (steps and mistakes and all(one.meant and line[one.start : one.end] not in nodes for one in mistakes)):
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
        return found and Correction(found.line, instead=found.instead)
    is_name_guessed = any(one.missing for one in mistakes)
    if isinstance(call, Call) and (_has_unknown_name(call, scope) or (call.command.destroys and is_name_guessed)):
        return None
    return Correction(line)


def _as_from_top(line: str, level: str) -> list[Words]:
    """The words as they were typed, with their quotes. Each way to read them has its level, and no abbreviation."""
    found = split(line)
    words = [line[one.start : one.end] for one in found]
    if words[:1] in (["systemctl"], ["journalctl"]):
        words = [word.removesuffix(".service").removeprefix("--unit=") for word in words if word != "-u"]
    if words[1:] and words[0] in _TOOLS["kubectl"].split() and words[-1].partition("/")[0] in _NOUNS:
        words[-1:] = filter(None, words[-1].split("/", 1))  # As in `delete pod/web`.
    if words[1:] and (words[0] in ("sudo", *PROGRAMS) or words[1] in _TOOLS.get(words[0], "").split()):
        return _as_from_top(" ".join(words[1:]), "")
    spellings = [[level, *words], words] if level and words[0] not in LEVELS else [words]
    for used in (1, 2):
        with suppress(BadLine):
            target = resolve(line, found[:used], level)
            path = target.level if target.command is None else target.command.path
            spellings.append([*path.split(), *words[target.used :]])
    if level and _names_command(line, level):  # `delete web` at the level of nodes is not about a resource.
        return spellings[-1:]
    if level in SUBJECTS and words[0] in VERBS:
        return spellings[:1]
    if words[:1] == ["group"]:
        spellings.append(["resource", *words])
    if words[1:] and words[0] not in LEVELS and (subject := _NOUNS.get(words[1].removesuffix("s"))):
        spellings.append([subject, words[0], *words[2:]])  # As in `delete node node3`, and `get pods`.
    return [*map(list, dict.fromkeys(map(tuple, spellings)))]


def _without_options(words: Words) -> tuple[Words, Words]:
    """The words, and the options that every command has. `-o json` is one of them in other tools."""
    plain, options = list[str](), list[str]()
    needless = {option for word in words[:2] for option in _NEEDLESS.get(word, ())}
    for word in words:
        name, _equals, value = word.partition("=")
        if word == "json" and plain and plain[-1] in _FORMATS:
            plain.pop()
            options.append("--json")
        elif word == "-ojson" or (name in _FORMATS and value == "json"):
            options.append("--json")
        elif word not in needless:
            (options if name in (*COMMON, DRY_RUN) else plain).append(word)
    return plain, options


def _reading_forms(words: Words, scope: Scope | None) -> Iterator[Words]:
    """hashell's words for lines that only read, even if their command could change something."""
    match words:
        case ["events", name, *options] if scope and not name.startswith("-"):
            yield ["history", "node" if name in scope.node_names() else "resource", name, *options]
        case ["is-active", name] if scope and (members := members_of(scope.cib(), name)):
            yield ["resource", "locate", members[-1], "--nodes"]  # A group is up when its last member is.
        case ["resource", "param" | "meta" | "utilization", _] | ["node", "attribute" | "utilization", _]:
            yield [*words, "show"]
        case ["resource", "relocate", "show" | "dry-run", *names]:
            yield ["failback", *names, DRY_RUN]
        case ["cluster", "quorum" | "sbd" | "ticket" | "links" | "health", verb] if verb in _LOOKING:
            yield words[:2]
        case ["constraint" | "stonith" as level, name]:
            yield [level, LEVELS[level].alone, name]
        case ["simulate", first, second] if first in _EVENTS or second in _EVENTS:
            event, node = (second, first) if second in _EVENTS else (first, second)
            yield ["simulate", _EVENTS[event], node]
        case _:
            return


def _rephrased(words: Words) -> Iterator[Words]:
    """The line with another beginning. In a phrase, NAME stands for any word."""
    for phrase, own in (_PHRASES | _BEFORE_SETTINGS).items():
        typed, rest = dict(zip(phrase.split(), words, strict=False)), words[len(phrase.split()) :]
        is_begun = all(one in typed and (one == "NAME" or typed[one] == one) for one in phrase.split())
        if is_begun and (phrase in _PHRASES or (rest and all("=" in one for one in rest))):
            removed = [f"-{one[:-1]}" if one.endswith("=") and own.startswith("configure") else one for one in rest]
            yield [*(typed.get(one, one) for one in own.split()), *removed]


def _other_forms(words: Words, scope: Scope | None) -> Iterator[Words]:
    """hashell's words for lines whose arguments have another form here."""
    known = {one.id for one in scope.cib().objects} if scope and words[:1] == ["resource"] else set()
    match words:
        case ["node" | "resource", "utilization", _, setting] if "=" in setting:
            yield [*words[:3], *_set_or_deleted(setting)]
        case ["node", "attribute" | "update" | "label", name, setting] if "=" in setting:
            yield ["node", "attribute", name, *_set_or_deleted(setting)]
        case ["resource", "group", "add", name, *members] if members and name not in known and known >= {*members}:
            yield ["configure", "group", name, *members]
        case ["resource", "update", name, "--group", group]:
            yield from _other_forms(["resource", "group", "add", group, name], scope)
            yield ["configure", "modgroup", group, "add", name]
        case ["resource", "clone" | "promotable", name, *meta] if name in known and all("=" in one for one in meta):
            yield ["configure", words[1], f"{name}-clone", name, *(["meta", *meta] if meta else [])]
        case ["resource", "op", "add", name, action, *settings] if action != "monitor":  # There can be two monitors.
            yield ["resource", "update", name, "op", action, *settings]
        case ["resource", "describe", name] if name not in known:
            yield ["ra", "info", name]
        case ["property", "unset", *names] if names and not any(name.startswith("-") for name in names):
            yield ["configure", "property", *(f"-{name}" for name in names)]
        case _:
            return


def _constraint_forms(words: Words) -> Iterator[Words]:
    """A constraint that lacks a word, or is in the other of the two syntaxes. Only a statement has a colon."""
    match words:
        case ["constraint", "location" | "colocation" | "order" as kind, *rest] if any(one[-1] == ":" for one in rest):
            yield ["configure", kind, *rest]
        case ["constraint", "create" | "add", kind, *rest] | ["constraint", kind, "create" | "add", *rest]:
            yield from _constraint_forms(["constraint", kind, *rest])
            if not {"prefers", "avoids", "rule", "then"}.isdisjoint(rest):
                yield ["constraint", kind, *rest]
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


def _of_pcs(words: Words, missing: set[str]) -> Correction | None:
    """The line with `pcs` before it, if that takes it. pcs would not find a `missing` name either."""
    texts = (one.text for one in split(" ".join(words)))
    try:
        line = in_todays_words(parse(text for text in texts if text not in ("--json", DRY_RUN)))
        if (found := find(line.words)) is None or found[0].path == "node":
            return None
        row, rest = found
        if not row.function:
            return Correction("", instead=row.own)
        admitted(row, rest, line.options)
    except HashellError:
        return None
    is_other_command = not missing.isdisjoint(words[: len(row.words.split())])  # `resource op add` is not `operations`.
    names = set() if is_other_command else missing.intersection(word for word in rest if "=" not in word)
    if len(rest) < fewest_words(row.arguments) or names:
        return None
    return Correction(" ".join(("pcs", *words)), may_run=_only_reads(row, rest), instead=row.own)


def _only_reads(row: Row, rest: tuple[str, ...]) -> bool:
    """Some commands of `reading` change something if they are given words."""
    if row.function.startswith("reading."):
        return only_prints(row) or not rest or row.path.startswith("status")
    if row.function.startswith("on_cluster:"):
        return row.own in _PLAIN_READS or not _command_of(row.own).changes
    return row.path in ("resource group list", "constraint ref", "property defaults", "acl", "acl config")
