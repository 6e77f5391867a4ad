"""Parse a line into a command with its arguments, or report all mistakes in it."""

from __future__ import annotations

from typing import Final, cast

import msgspec

from hashell.errors import HashellError
from hashell.grammar.elsewhere import hint as elsewhere_hint
from hashell.grammar.elsewhere import is_foreign, topic_hint
from hashell.grammar.index import SHORT_FORMS
from hashell.grammar.kinds import BadWord
from hashell.grammar.mistake import SHOWN_MAX, BadLine, Mistake, suggestion
from hashell.grammar.registry import EVERYWHERE, LEVELS, Command, Parameter, commands_of, exact_command, short_command
from hashell.grammar.scope import Scope
from hashell.grammar.spellings import SPELLINGS
from hashell.grammar.words import Word, join, split
from hashelld.model.duration import parse_duration
from hashelld.model.score import parse_score
from hashelld.utf8 import as_path


COMMON: Final = {
    "--json": "print data as JSON",
    "--yes": "answer yes to all questions",
    "--force": "ignore objections, but not errors",
    "--wait": "wait until the change is done (default: at most 10min)",
    "--help": "show this help",
}
"""Options that every command takes, with their help."""
PROGRAMS: Final = ("hashell", "crm")
WAIT: Final = "--wait"
"""The only option with an optional value: how long to wait at most."""
DRY_RUN: Final = "--dry-run"
HELP: Final = ("--help", "-h")
ENDLESS: Final = ("watch", "follow", "listen")
_AS_IN_CRMSH: Final = {
    **dict.fromkeys(("co", "con"), "configure"),
    **dict.fromkeys(("f", "fa", "fai", "fail"), "failcount"),
    **dict.fromkeys(("t", "tr"), "trace"),
}
"""Abbreviations that crmsh takes, with their names. Here they also begin names that crmsh does not have.

crmsh does not take `co`, but without its row that word would turn into `completion`.
"""
_ALIAS: Final = ("script", "describe")
"""In this level, crmsh takes this word for `show`. So it is not the command of the top."""
_ABBREVIATION: Final = ("resource", "constraint")
"""In this level, crmsh takes this word for `constraints`. `meant` sees when the level of that name is meant."""
_IN_CONFIGURE: Final = ("cib", "ra", "history")
"""crmsh has these levels inside `configure`, too."""
_SHORT: Final = {"-h": "--help", "-y": "--yes", "-w": "--wait", "-F": "--force"}


class Target(msgspec.Struct, frozen=True, kw_only=True):
    """The command or level that a line begins with; `used` is the number of its words."""

    level: str
    command: Command | None
    used: int
    is_short: bool = False
    """The command is of another level, which the line does not name."""


class Call(msgspec.Struct, frozen=True, kw_only=True):
    """A command with its arguments, and the common options given with it."""

    command: Command
    level: str = ""
    """The level where the command was found; for a command of every level, the level given before it."""
    arguments: tuple[object, ...] = ()
    options: dict[str, object] = {}
    common: frozenset[str] = frozenset()
    wait_ms: int | None = None
    """How long --wait may take; None: no time was given."""

    @property
    def endless_option(self) -> str:
        """The option with which the command runs until Ctrl-C; empty if it has none."""
        return next((f"--{name}" for name in ENDLESS if self.options.get(name)), "")


def resolve(line: str, words: list[Word], level: str) -> Target:
    """Find the command or level that a line begins with, from a given level; raises `BadLine`.

    The program's name may come first, as in a shell: the command is then one of the top.
    """
    if words[0].text in PROGRAMS and len(words) > 1:
        inner = resolve(line, words[1:], "")
        return msgspec.structs.replace(inner, used=inner.used + 1)
    if [word.text for word in words[:2]] == ["site", "ticket"]:
        return Target(level="cluster", command=exact_command("cluster", "ticket"), used=2)
    target = _step(line, words[0], level)
    if len(words) == 1:
        return target
    if target.command is not None:
        return _inside_configure(words, target) if level == "configure" else target
    if target.level == "configure" and words[1].text in _IN_CONFIGURE:
        inner = resolve(line, words[1:], "")
        return msgspec.structs.replace(inner, used=inner.used + 1)
    if LEVELS[target.level].alone and _is_option(words[1].text):
        return _alone(target)
    inner = _step(line, words[1], target.level, is_below=True)
    return msgspec.structs.replace(inner, used=2)


def _alone(target: Target) -> Target:
    """What a level means without a command: the one that shows its subject, if it has one."""
    name = LEVELS[target.level].alone if target.command is None else ""
    return msgspec.structs.replace(target, command=exact_command(target.level, name)) if name else target


def _inside_configure(words: list[Word], usual: Target) -> Target:
    """`node` is a statement and a level, and `simulate` is also crmsh's name for `preview`. The next words decide."""
    first, second = words[0].text, words[1].text
    if first == "simulate" and second in (*SPELLINGS["configure preview"], "scores", "utilization"):
        return Target(level="configure", command=exact_command("configure", "preview"), used=1)
    if first == "node" and not _begins_attributes(_first_argument(words[2:])):
        of_node = names_at("node", is_below=True).get(second)
        if of_node is not None:
            return msgspec.structs.replace(of_node, used=2)
    return usual


def _first_argument(words: list[Word]) -> str:
    """The first word that is none of the options that a statement takes; empty if there is none."""
    texts = (word.text for word in words if word.text.partition("=")[0] not in (*COMMON, DRY_RUN))
    return next((text for text in texts if not is_time(text)), "")


def _begins_attributes(text: str) -> bool:
    """Can the word follow the name in the statement `node`?"""
    is_keyword = text.lower() in ("attributes", "utilization", "rule")
    return is_keyword or "=" in text or text.startswith("@") or text.endswith(":")


def level_named(texts: list[str]) -> str | None:
    """The level that the words of a command line name, by any of its spellings; None if they are more than that."""
    if len(texts) != 1 + (texts[0] in PROGRAMS):
        return None
    line = join(texts)
    try:
        target = resolve(line, split(line), "")
    except BadLine:
        return None
    return target.level if target.command is None else None


def level_entered(texts: list[str]) -> str | None:
    """The same, but None for a level whose name alone is a command."""
    level = level_named(texts)
    return None if level is None or LEVELS[level].alone else level


def own_or_top(word: str, level: str) -> Target | None:
    """What a name or an alias stands for at a level. The names of the level go before those of the top."""
    found = exact_command(level, word)
    return names_at(level).get(word) if found is None else Target(level=level, command=found, used=1)


def _step(line: str, word: Word, level: str, *, is_below: bool = False) -> Target:
    """Find one word: exact names first, then aliases, then unique abbreviations, at this level and at the top.

    Short forms come last, so that they take no word away. At the top none of them is an abbreviation, and to look for
    one would load all commands.
    """
    if not level and (short := _short_form(word.text, level)):
        return short
    levels = () if is_below else (level, "")
    for place in dict.fromkeys((level, *levels)):
        if not is_below and not place and word.text in LEVELS and word.text not in ("", EVERYWHERE):
            if (level, word.text) == _ABBREVIATION:
                return Target(level=level, command=exact_command(level, "constraints"), used=1)
            return Target(level=word.text, command=None, used=1)
        found = exact_command(place, word.text)
        if found is not None and (place == level or not ((level, word.text) == _ALIAS or is_foreign(word.text, level))):
            return Target(level=place, command=found, used=1)
    names = _names(level, is_below=is_below)
    # As in crmsh, the case of commands does not matter, and - stands for _.
    for name in (word.text, word.text.lower(), word.text.replace("-", "_")):
        if name in names:
            return names[name]
    is_taken = is_below or any(name.startswith(word.text) for name in names)
    if not is_taken and (short := _short_form(word.text.lower(), level)):
        return short
    return _abbreviated(line, word, level, names)


def _short_form(word: str, level: str) -> Target | None:
    found = short_command(word, level)
    return None if found is None else Target(level=found.level, command=found, used=1, is_short=True)


def _names(level: str, *, is_below: bool) -> dict[str, Target]:
    """All names at a level, with their targets; names of the level itself take precedence over those of the top."""
    names: dict[str, Target] = {}
    if not is_below:
        for name, known in LEVELS.items():
            if name not in ("", EVERYWHERE):
                for one in (name, *known.aliases):
                    names[one] = Target(level=name, command=None, used=1)
    for place in dict.fromkeys((level,) if is_below else ("", level)):
        for found in commands_of(place).values():
            for one in (found.name, *found.aliases):
                if place == level or not is_foreign(one, level):
                    names[one] = Target(level=place, command=found, used=1)
    return names


def names_at(level: str, *, is_below: bool = False) -> dict[str, Target]:
    """All words that can begin a line at a level (`is_below`: that can follow the level's name), with their targets."""
    return _names(level, is_below=is_below)


def _abbreviated(line: str, word: Word, level: str, names: dict[str, Target]) -> Target:
    begun = {name: target for name, target in names.items() if word.text and name.startswith(word.text)}
    own = {name: target for name, target in begun.items() if target.level == level and target.command} or begun
    usual = _AS_IN_CRMSH.get(word.text, "")
    if usual in (own if level else begun):
        return begun[usual]
    meant = {id(target.command) if target.command else target.level: target for target in own.values()}
    if len(meant) == 1:
        name, target = next(iter(own.items()))
        if target.command is None or not target.command.is_exact:
            return target
        text = f"'{word.text}' is short for '{name}', which must be written in full"
        raise BadLine(line, [Mistake(text=text, start=word.start, end=word.end, meant=name)])
    if meant:
        text = f"'{word.text}' is ambiguous: {', '.join(sorted(own))}"
        raise BadLine(line, [Mistake(text=text, start=word.start, end=word.end)])
    where = f" in {level}" if level else ""
    known = names if level else (*names, *SHORT_FORMS)
    hint = elsewhere_hint(word.text, level)
    hint, similar = (hint, "") if hint else suggestion(word.text, (name for name in known if name != "pcs"))
    hint = hint or topic_hint(word.text)
    text = f"no command '{word.text}'{where}"
    raise BadLine(line, [Mistake(text=text, start=word.start, end=word.end, hint=hint, meant=similar)])


def bind(line: str, words: list[Word], target: Target, scope: Scope | None) -> Call:
    """Parse the arguments of a command; raises `BadLine` with all mistakes."""
    command = target.command
    assert command is not None, "a level takes no arguments"
    call = _Binder(line, command, words, target.used, scope).bind()
    return msgspec.structs.replace(call, level=target.level)


class _Binder:
    """Collects the arguments and mistakes of one line."""

    def __init__(self, line: str, command: Command, words: list[Word], used: int, scope: Scope | None) -> None:
        self.line = line
        self.command = command
        self.words = words
        self.at = used
        self.scope = scope
        self.arguments: list[object] = []
        self.options: dict[str, object] = {}
        self.common: set[str] = set()
        self.mistakes: list[Mistake] = []
        self.texts: list[str] = []
        self.rest = list(self.command.positionals)
        self.wait_ms: int | None = None

    def bind(self) -> Call:
        rest = self.rest
        while len(self.mistakes) < SHOWN_MAX and (word := self._next()) is not None:
            if rest and rest[0].kind.is_raw:
                self._raw(rest[0])
                break
            if _is_option(word.text) or self._is_short_option(word.text):
                if self._option(word):
                    continue
            elif not word.is_closed and not (rest and rest[0].kind.is_rest):
                self._wrong(word, "the quote is not closed")
            if not rest:
                hint = f"usage: {self.command.usage}"
                self._wrong(word, f"{self.command.path}: too many arguments", hint)
                break
            if rest[0].kind.is_rest:
                self.arguments.append(self._rest(word))
                rest.clear()
                break
            self._positional(word, rest[0])
            if not rest[0].is_repeated:
                del rest[0]
        self._missing(rest)
        if self.mistakes:
            raise BadLine(self.line, self.mistakes)
        return Call(
            command=self.command,
            arguments=tuple(self.arguments),
            options=self.options,
            common=frozenset(self.common),
            wait_ms=self.wait_ms,
        )

    def _is_short_option(self, text: str) -> bool:
        """`-f` is no name, and no pattern. It can only be a value, a part of a statement, or an id that exists."""
        if text[:1] != "-" or not text[1:2].isalpha() or parse_score(text) is not None:
            return False
        if self.rest and (self.rest[0].kind.is_rest or self.rest[0].name == "value"):
            return False
        try:
            return self.scope is None or self.scope.cib().find(text) is None
        except HashellError:  # No cluster answers.
            return True

    def _next(self) -> Word | None:
        """The next word that has a meaning, in hashell's spelling."""
        while self.at < len(self.words):
            word = self.words[self.at]
            if (spelled := self._spelling(word.text)) != "":
                return word if spelled is None else msgspec.structs.replace(word, text=spelled)
            self.at += 1
        return None

    def _spelling(self, text: str) -> str | None:
        """hashell's word for a keyword of crmsh; None if it is none, or if it can be the next argument."""
        spellings = SPELLINGS.get(self.command.path, {})
        spelled = spellings.get(text)
        name, value = (text[:2], text[2:]) if text[2:].isdigit() else text.partition("=")[::2]
        if value and spellings.get(name, "").startswith("--") and name.startswith("-"):  # As in -n5 and --tail=5.
            return f"{spellings[name]}={value}"
        if spelled is None or not self.rest or text.startswith("-"):
            return spelled
        kind = self.rest[0].kind
        if not (self.rest[0].is_optional or kind.words):
            return None
        names = () if self.scope is None else kind.candidates(self.scope, tuple(self.texts))
        return None if any(one.text == text for one in names) else spelled

    def _raw(self, parameter: Parameter) -> None:
        """All further words, also those that look like options; only --json, --yes and --dry-run are hashell's own."""
        if len(self.words) == self.at + 1 and self.words[self.at].text in HELP:
            self.common.add(HELP[0])
            return
        while self.at < len(self.words):
            if not self.words[self.at].is_closed:
                self._wrong(self.words[self.at], "the quote is not closed")
            if self.words[self.at].text in ("--json", "--yes"):
                self.common.add(self.words[self.at].text)
                self.at += 1
            elif self.command.changes and self.words[self.at].text.partition("=")[0] == DRY_RUN:
                self._option(self.words[self.at])
            else:
                self._positional(self.words[self.at], parameter)

    def _rest(self, first: Word) -> str:
        """The rest of the line as typed, with blanks in the place of options: the other words keep their columns."""
        rest = self.line
        while self.at < len(self.words):
            word = self.words[self.at]
            if not self._is_option_in_rest(word):
                self.at += 1
                continue
            self._option(word)
            end = self.words[self.at - 1].end
            rest = rest[: word.start] + " " * (end - word.start) + rest[end:]
        return rest[first.start : self.words[-1].end].rstrip()

    def _is_option_in_rest(self, word: Word) -> bool:
        """A word like --name is an option wherever it stands, unless it is in quotes or a value."""
        if word.text == "-h":
            return self.command.level == "configure" and word is self.words[-1]
        is_value = self.words[self.at - 1].text == "="
        return self.line.startswith("--", word.start) and word.text[2:3].isalpha() and not is_value

    def _limit(self, word: Word, given: str) -> None:
        """Take the time of --wait, if there is one."""
        if given:
            self.wait_ms = parse_duration(given)
            if not self.wait_ms:
                self._wrong(word, f"{WAIT} takes a time such as 30s or 2min")

    def _wait(self, word: Word, given: str) -> None:
        """Take --wait with its time. The next word is the time only if the command does not need it."""
        self.at += 1
        is_free = (
            not given and self.at < len(self.words) and all(one.is_optional or one.kind.is_rest for one in self.rest)
        )
        if is_free and is_time(self.words[self.at].text):
            word, given = self.words[self.at], self.words[self.at].text
            self.at += 1
        self._limit(word, given)

    def _missing(self, rest: list[Parameter]) -> None:
        needed = next((one for one in rest if not one.is_optional), None)
        if needed is not None and "--help" not in self.common:
            end = len(self.line.rstrip())
            text = f"{self.command.path} needs {needed.in_words}"
            hint = f"see: help {self.command.path}" if needed.kind.is_rest else f"usage: {self.command.usage}"
            self.mistakes.append(Mistake(text=text, start=end + 1, end=end + 2, hint=hint))

    def _wrong(self, word: Word, text: str, hint: str = "", *, missing: str = "", meant: str = "") -> None:
        self.mistakes.append(
            Mistake(text=text, start=word.start, end=word.end, hint=hint, missing=missing, meant=meant)
        )

    def _positional(self, word: Word, parameter: Parameter) -> None:
        self.at += 1
        takes_several = any(one.is_repeated and one.kind is parameter.kind for one in self.command.positionals)
        names = parameter.kind.matches(word.text, self.scope, ()) if takes_several and self.scope is not None else None
        if names is not None:
            if not names:
                self._wrong(word, f"no {parameter.kind.name} matches '{word.text}'", missing=word.text)
            self.arguments += [name for name in names if name not in self.arguments]
            return
        if parameter.kind.takes_patterns and word.text in self.arguments and word.text not in self.texts:
            return  # A pattern has named it already.
        self.arguments.append(self._value(word, word.text, parameter))
        self.texts.append(word.text)

    def _value(self, word: Word, text: str, parameter: Parameter) -> object:
        kind = parameter.kind
        try:
            value = kind.parse(as_path(text) if kind.is_path else text)
        except BadWord as bad:
            similar = suggestion(text, (one.text for one in kind.words))[1] if word.text == text else ""
            self._wrong(word, f"{parameter.name}: {bad}", meant=similar)
            return text
        if not kind.is_known_only or self.scope is None:
            return value
        scope, before = self.scope, tuple(self.texts)
        if not (kind.accepts and kind.accepts(scope, text, before)):
            known = [one.text for one in kind.candidates(scope, before)]
            if text not in known:
                again = " again" if text in self.texts else ""
                is_pattern = kind.matches(text, scope, ()) is not None
                one_only = f"{self.command.path} takes one name, not a pattern"
                hint, similar = (one_only, "") if is_pattern else suggestion(text, known)
                similar = "" if again or word.text != text else similar
                self._wrong(word, f"no {kind.name} '{text}'{again}", hint, missing="" if again else text, meant=similar)
        return value

    def _option(self, word: Word) -> bool:
        """Parse an option with its value; False if the word belongs to the rest of the line."""
        name, equals, given = _SHORT.get(word.text, word.text).partition("=")
        parameter = next((one for one in self.command.options if f"--{one.name}" == name), None)
        if name == WAIT and (parameter is None or parameter.kind.may_take):
            self._wait(word, given)
            if parameter is None:
                self.common.add(name)
            else:
                self.options[parameter.variable] = True
            return True
        if parameter is None and name in COMMON and not equals:
            self.common.add(name)
            self.at += 1
            return True
        if parameter is None:
            known = [*COMMON, *(f"--{one.name}" for one in self.command.options)]
            hint, found = suggestion(name.lstrip("-"), (one[2:] for one in known))  # The dashes make no likeness.
            hint, found = hint.replace("'", "'--", 1), found and f"--{found}{equals}{given}"
            self._wrong(word, f"{self.command.path} has no option {name}", hint, meant=found)
            self.at += 1
            return True
        self.at += 1
        if parameter.kind.takes_words:
            self._option_words(word, parameter)
        elif parameter.kind.is_flag:
            if equals and not (name == DRY_RUN and given.lower() in ("yes", "true", "on", "1")):
                self._wrong(word, f"{name} takes no value")
            self.options[parameter.variable] = True
        else:
            self._option_value(word, parameter)
        return True

    def _option_words(self, word: Word, parameter: Parameter) -> None:
        """In `--prune FILE` the word is the argument that the command still needs; `--prune 'web*' FILE` has both."""
        name, equals, given = word.text.partition("=")
        end = self.at
        while not equals and end < len(self.words) and not _is_option(self.words[end].text):
            end += 1
        if any(not one.is_optional for one in self.rest):
            end = self.at + (end > self.at + 1 and any(sign in self.words[self.at].text for sign in "*?[:"))
        texts = [given] if equals else [one.text for one in self.words[self.at : end]]
        if not all(map(str.strip, texts)):  # Such as an unset variable, which must not stand for everything.
            self._wrong(word, f"the {parameter.kind.name} of {name} is empty")
        self.at = end
        before = cast("tuple[str, ...]", self.options.get(parameter.variable, ()))
        self.options[parameter.variable] = (*before, *(part for text in texts for part in text.split()))

    def _option_value(self, word: Word, parameter: Parameter) -> None:
        """Another option is no value: `--name --dry-run` must not make a cluster of that name."""
        name, equals, given = word.text.partition("=")
        is_missing = not equals and (self.at >= len(self.words) or self.words[self.at].text.startswith("--"))
        if is_missing or given.startswith("--"):
            if all(one.text != HELP[0] for one in self.words):
                self._wrong(word, f"{name} needs a value")
            return
        if not equals:
            word = self.words[self.at]
            given = word.text
            self.at += 1
        value = self._value(word, given, parameter)
        if parameter.kind.is_repeatable:
            before = cast("tuple[object, ...]", self.options.get(parameter.variable, ()))
            value = (*before, value)
        self.options[parameter.variable] = value


def _is_option(text: str) -> bool:
    return text.startswith("--") or text in _SHORT


def is_time(text: str) -> bool:
    """Can this word only be the time of --wait? A plain number may be something else."""
    return text[:1].isdigit() and not text.isdigit() and parse_duration(text) is not None


def _is_level(line: str, words: list[Word], level: str) -> bool:
    try:
        return resolve(line, words, level).command is None
    except BadLine:
        return False


def call_of(line: str, scope: Scope) -> Call | Target | None:
    """Parse a line: a call, a level to go to, or None for an empty line or a comment."""
    return call_at(line, scope.level, scope)


def call_at(line: str, level: str, scope: Scope | None) -> Call | Target | None:
    """The same at any level. Without a scope, every name counts as known, and patterns stay as they are."""
    words = split(line)
    if not words:
        return None
    if words[-1].text in HELP and (len(words) == 1 or _is_level(line, words[:-1], level)):
        help_ = exact_command("", "help")
        assert help_ is not None, "every level has help"
        return Call(command=help_, arguments=tuple(word.text for word in words[:-1] if word.text not in PROGRAMS))
    target = _alone(meant(line, words, level, scope))
    return target if target.command is None else bind(line, words, target, scope)


def meant(line: str, words: list[Word], level: str, scope: Scope | None) -> Target:
    """Like `resolve`, but a whole line that is valid only at the top is a command of the top. Hints are written so.

    Some commands take any word for a name, as `node` does in `history`. There, `node online node2` is a command of the
    top if something is named node2, and nothing is named online.
    """
    own = resolve(line, words, level)
    if level == "configure" and words[0].text == "node":
        if own.level == "node" and scope is not None and _declares_node(words, scope):
            return Target(level=level, command=exact_command(level, "node"), used=1)
        return own
    first, second, third, *_ = (*(word.text for word in words), "", "")
    if not (level and second and own.level == level and own.used == 1 and (first in LEVELS or first == "status")):
        return own
    place, name = (first, second) if first in LEVELS else ("", first)
    top = Target(level=place, command=exact_command(place, name), used=2 if place else 1)
    if top.command is None and (level, place) == _ABBREVIATION:
        top = msgspec.structs.replace(names_at(place, is_below=True).get(name, top), used=2)
    if scope is None or top.command is None or not _fits(line, words, top, scope):
        return own
    names = {*scope.node_names(), *(one.id for one in scope.cib().objects)}
    is_named = place and second not in names and (third == "--all" or third[:1] not in ("", "-"))
    return top if is_named or not _fits(line, words, own, scope) else own


def _declares_node(words: list[Word], scope: Scope) -> bool:
    """Is a line such as `node standby` a part of a configuration? It must then not put this node in standby."""
    return not _first_argument(words[2:]) and (scope.is_script or words[1].text in scope.node_names())


def _fits(line: str, words: list[Word], target: Target, scope: Scope) -> bool:
    try:
        bind(line, words, target, scope)
    except BadLine:
        return False
    return True
