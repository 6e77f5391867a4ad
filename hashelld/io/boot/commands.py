"""Finds the commands in the start of a unit, and in the scripts that it runs. Nothing is run.

It is no shell: it takes every branch, and knows only variables that get a plain value.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise
from typing import Final, NamedTuple

from hashelld.io.boot.machine import Machine


_LEVELS_TRIED_MAX: Final = 5
_WORDS_TRIED_MAX: Final = 20_000
"""So many words are read for one unit, however often its scripts include each other."""
_CHARACTERS_TRIED_MAX: Final = 4096
_TOKEN: Final = re.compile(r"""#.*|[\n;&|()`]|(?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|[^\s;&|()`'"\\])+""")
_NO_COMMANDS: Final = re.compile(
    r"""^[ \t]*(?:
        [-\w*"']+ (?:[ ]?\|[ ]?[-\w*"']+)* (?:[ ]?\()? \)          # a label of `case`, or the name of a function
        | (?:\w+[ ])? \w+ \+?= \([^()]*\)                           # an array
        | cat\b [^\n<]* <<-?[ ]?["']?(\w+) (?s:.*?) (?:^\t*\1$|\Z)  # a text
    )""",
    re.MULTILINE | re.VERBOSE,
)
_QUOTED: Final = re.compile(r"""'([^']*)'|"((?:\\.|[^"\\])*)"|\\(.)""")
_VARIABLE: Final = re.compile(r"\$(?:(\w+)|\{(\w+)(?::?[-=]([^{}]*))?\})")
_ASSIGNMENT: Final = re.compile(r"([A-Za-z_]\w*)=(.*)", re.DOTALL)
_KEYWORDS: Final = frozenset({"if", "then", "elif", "else", "while", "until", "do", "!", "{", "export", "eval"})
_SHELLS: Final = frozenset({"sh", "bash", "dash", "ksh", "zsh"})
_LAUNCHERS: Final = frozenset({"exec", "nohup", "setsid", "daemon", "start_daemon", "start-stop-daemon"})
"""In a script, they start its server, rather than prepare that."""
_WRAPPERS: Final = _LAUNCHERS | {
    "env",
    "timeout",
    "su",
    "sudo",
    "runuser",
    "setpriv",
    "nice",
    "ionice",
    "taskset",
    "numactl",
}
_OF_PACKAGES: Final = re.compile(r"/(usr/(?!local/)|s?bin/|lib)")
"""Their scripts serve many purposes, so their commands say little about this start."""
_REDIRECTION: Final = re.compile(r"\d?[<>]+")
_NO_STARTS: Final = frozenset(
    {"stop", "quit", "reload", "graceful", "reopen", "logrotate"}
    | {"status", "fullstatus", "configtest", "test", "version", "help", "print-defaults"}
)
_ONLY_TELLS: Final = re.compile(
    r"\S+ (-[vV]|(-q |-c \S+ )*-q?[tT]q?( -.*)?)|(apache\w*|httpd) -[SM]|postgres( .*)? -C .*"
)
_PROGRAM_FOLDERS: Final = ("/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin")


class Command(NamedTuple):
    """A program with its arguments."""

    words: tuple[str, ...]
    is_main: bool
    """False: it is one of the many commands of a script."""


class Reader:
    """Reads command lines with these variables. Assignments add to them."""

    def __init__(self, machine: Machine, variables: Mapping[str, str]) -> None:
        self._machine, self.variables = machine, dict(variables)
        self._words_left = _WORDS_TRIED_MAX

    def commands(self, text: str, depth: int = 0, *, is_main: bool = True) -> Iterator[Command]:
        """The commands of a line or a script, without their wrappers, and those of the scripts among them."""
        found = self._simple_commands(text) if depth < _LEVELS_TRIED_MAX else ()
        for words in found:
            yield from self._unwrapped(words, depth, is_main=is_main)

    def assign(self, text: str) -> None:
        """Take the assignments of a text."""
        for _ in self._simple_commands(text):
            pass

    def _simple_commands(self, text: str) -> Iterator[list[str]]:
        words: list[str] = []
        text = _NO_COMMANDS.sub("", text.replace("\\\n", " "))
        for token in _TOKEN.findall(text + "\n"):
            if self._words_left <= 0:
                return
            self._words_left -= 1
            if token[0] in "#\n;&|()`":
                if words:
                    yield words
                words = []
            elif not words and (assigned := _ASSIGNMENT.fullmatch(self._plain(token))):
                self.variables[assigned[1]] = assigned[2]
            elif words or token not in _KEYWORDS:
                new = self._plain(token).split() if token[0] == "$" else [self._plain(token)]
                self._words_left -= len(new)
                words += new

    def _plain(self, token: str) -> str:
        text = _QUOTED.sub(lambda part: part[1] or part[2] or part[3] or "", token)
        return _VARIABLE.sub(lambda use: self.variables.get(use[1] or use[2]) or use[3] or "", text)[
            :_CHARACTERS_TRIED_MAX
        ]

    def _unwrapped(self, words: Sequence[str], depth: int, *, is_main: bool) -> Iterator[Command]:
        while words and (name := posixpath.basename(words[0])) in _WRAPPERS | _SHELLS:
            is_main = is_main or name in _LAUNCHERS
            inner = (after for option, after in pairwise(words) if re.fullmatch(r"-[a-z]*c|--command", option))
            if name in ("su", "runuser", *_SHELLS) and (text := next(inner, None)) is not None:
                found = list(self.commands(text, depth + 1, is_main=False))
                if len(found) == 1:
                    yield found[0]._replace(is_main=is_main)
                else:
                    yield from (Command(("sh", text), is_main), *found)
                return
            words = () if name == "su" else _wrapped(name, words[1:])
        if words[:1] in (["."], ["source"]):
            for path in (path for path in words[1:2] if path.startswith("/etc/")):
                yield from self.commands(self._machine.text(path), depth + 1, is_main=False)
        elif words:
            yield Command(tuple(words), is_main)
            yield from self.commands(self._script(words), depth + 1, is_main=False)

    def _script(self, words: Sequence[str]) -> str:
        """The text of a local shell script, unless it is called to stop or to watch something."""
        path = self._machine.real(words[0])
        if not words[0].startswith("/") or _OF_PACKAGES.match(path) or is_no_start(words):
            return ""
        text = self._machine.text(path, b"" if path.endswith((".sh", "/rc.local")) else b"#!")
        return text if not text.startswith("#!") or re.match(r".*sh\b", text) else ""


def is_no_start(words: Sequence[str]) -> bool:
    """Does a command only stop, reload or test a server?"""
    plain = ((before, word) for before, word in pairwise(words) if not _REDIRECTION.match(word))
    arguments = [word for before, word in plain if not _REDIRECTION.fullmatch(before)]
    only_tells = _ONLY_TELLS.fullmatch(" ".join((posixpath.basename(words[0]), *arguments)))
    return bool(only_tells) or any(word.lstrip("-") in _NO_STARTS for word in arguments)


def program_path(machine: Machine, program: str) -> str:
    """The real path of a program, also if it is named without its folder."""
    paths = (f"{folder}/{program}" for folder in _PROGRAM_FOLDERS if "/" not in program)
    return machine.real(next(filter(machine.status, paths), program))


def _wrapped(wrapper: str, words: Sequence[str]) -> list[str]:
    """The command that follows the options of a wrapper. A word after an option is its value, unless it is a path."""
    if wrapper == "start-stop-daemon":
        own, passed = _split_at(
            "--", [part for word in words for part in re.sub(r"^(--\w+)=", r"\1\n", word).split("\n")]
        )
        named = dict(pairwise(own))
        program = next(filter(None, map(named.get, ("--startas", "-a", "--exec", "-x"))), "")
        return [program, *passed] if program and not {"--start", "-S"}.isdisjoint(own) else []
    for at, (before, word) in enumerate(pairwise(("", *words))):
        is_value = before.startswith("-") and before != "--" and ("/" not in word or word.endswith(".pid"))
        if not (is_value or word.startswith("-") or word[:1].isdigit() or "=" in word):
            return list(words[at:])
    return []


def _split_at(mark: str, words: list[str]) -> tuple[list[str], list[str]]:
    at = words.index(mark) if mark in words else len(words)
    return words[:at], words[at + 1 :]
