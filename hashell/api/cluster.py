"""`connect` and `Cluster`: commands as calls, answers as what `--json` prints, errors as `hashell.errors`."""

from __future__ import annotations

import math
import os
import re
import threading
import time
from collections.abc import Callable, Generator, Sequence
from contextlib import closing, suppress
from itertools import takewhile
from typing import Final, Literal, Self, TypeVar
from weakref import WeakSet

import msgspec

from hashell.api.ways import Json, Order, Way, answer_in, error_of
from hashell.api.worker import off_main_thread
from hashell.client.connect import choose, keep_files_in_demo
from hashell.client.variables import file_named, shadow_named
from hashell.errors import HashellError, Refused, Usage, error_for
from hashell.grammar.bind import Call, call_at, resolve
from hashell.grammar.mistake import BadLine
from hashell.grammar.registry import Command
from hashell.grammar.words import join, split
from hashell.settings import HOST, prefer
from hashelld.model.secrecy.texts import masked_text


T = TypeVar("T")
Place = str | os.PathLike[str]
_SURROGATE: Final = re.compile("[\ud800-\udfff]")
_LEADING: Final = frozenset({"--yes", "-y", "--force", "-F", "--dry-run", "--json"})
"""Options that may also stand before the command, as they do after `hashell`."""
_ENDLESS: Final = "it does not end by itself; to follow the cluster, use events()"
_NO_STATE: Final = "it would switch to a shadow, but each call stands alone"
_REFUSED: Final = {
    "mon": "it needs a terminal; use status() and events()",
    "web": _ENDLESS,
    **dict.fromkeys(("cib new", "cib use", "cib import"), _NO_STATE),
}
"""Commands that a program cannot run; and why."""


def connect(
    *,
    socket: Place | None = None,
    cib: Place | None = None,
    host: str | Sequence[str] | None = None,
    cluster: Literal["hashelld", "pacemaker"] | None = None,
) -> Cluster:
    """The cluster that `hashell` would work on with these options. It is first contacted by the first call.

    `socket` is that of a hashelld, `cib` a file, and `cluster` the software of this machine. With `host`, commands run
    there by ssh; of several hosts, the first that answers counts.
    """
    given = {"socket": socket, "cib": cib, "cluster": cluster}
    named = {name: os.fspath(value) for name, value in given.items() if value is not None}
    if len(named) > 1:
        raise Usage("give one of socket, cib and cluster, not several")
    hosts = host if host is None or isinstance(host, str) else ",".join(host)
    return Cluster(_guarded(lambda: _way(named, hosts)))


def _way(named: dict[str, str], hosts: str | None) -> Way:
    environment = dict(os.environ)
    if hosts is not None or environment.get(HOST):
        from hashell.api.by_ssh import by_ssh

        if way := by_ssh(named if hosts is None else {**named, "host": hosts}, environment):
            return way
    from hashell.api.local import Local

    prefer(environment)
    shadow = "" if "cib" in named else shadow_named(environment)
    if not named and (file := file_named(environment)):
        named = {"cib": file}
    back_end = choose(environment, **named)
    keep_files_in_demo(environment, back_end)
    return Local(back_end, environment, shadow)


class Cluster:
    """A cluster, as `connect` returns it. Threads may share it: their commands run one after the other.

    Every method raises a `hashell.errors.HashellError` where the shell would report an error.
    """

    def __init__(self, way: Way) -> None:
        self._way = way
        self._lock = threading.Lock()
        self._is_closed = False
        self._followed: WeakSet[Generator[str | None, None, None]] = WeakSet()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """End the connection, after a command that is running. Events end, too."""
        with self._lock:
            self._is_closed = True
            for lines in tuple(self._followed):
                with suppress(ValueError):  # Another thread is reading them, and ends them at its next turn.
                    lines.close()
            self._way.close()

    def status(self) -> Json:
        """The answer of `hashell status`."""
        return self.run("status")

    def apply(
        self,
        text: str,
        *,
        dry_run: bool = False,
        prune: bool | str | Sequence[str] = False,
        if_version: str | None = None,
        force: bool = False,
        wait: bool | float = False,
    ) -> Json:
        """The answer of `hashell apply` for a text in the configure language or in CIB XML.

        `prune` deletes what the text lacks: True for everything, or selections such as "web*" and "tag:shop".
        """
        selections = () if isinstance(prune, bool) else (prune,) if isinstance(prune, str) else prune
        if "" in (if_version, *selections):
            raise Usage("if_version and the selections of prune cannot be empty")
        flags = {"--dry-run": dry_run, "--force": force, "--prune": prune is True}
        words = ["apply", "-", *(flag for flag, is_given in flags.items() if is_given)]
        words += [f"--prune={one}" for one in selections]
        words += [] if if_version is None else [f"--if-version={if_version}"]
        return self.run(join(words), stdin=text, wait=wait)

    def run(self, line: str, *, wait: bool | float = False, stdin: str = "") -> Json:
        """The answer of one command, with quotes as in sh. `stdin` is what it reads from the file `-`.

        With `wait`, a change returns when it has taken effect; a number is the longest wait in seconds. A command that
        would ask needs --yes.
        """
        is_timed = not isinstance(wait, bool)
        if is_timed and not 0 < wait < math.inf:
            raise Usage(f"wait is True, False or a number of seconds above 0, not {wait}")
        if _SURROGATE.search(stdin):
            raise Usage("the text has a surrogate, which is no character: decode its file with the right encoding")
        wait_ms = math.ceil(wait * 1000) if is_timed else None
        return _guarded(lambda: self._run(Order(words=_words(line), stdin=stdin, wait=bool(wait), wait_ms=wait_ms)))

    def events(self, *, timeout: float | None = None) -> Generator[Json, None, None]:
        """The events from this call on, as `hashell events --follow` prints them.

        They end after `timeout` seconds, or when the generator or the cluster is closed.
        """
        self._check_open()
        end_s = math.inf if timeout is None else time.monotonic() + timeout
        lines = self._way.events()
        _guarded(lambda: next(lines))
        self._followed.add(lines)
        return self._events(lines, end_s)

    def _events(self, lines: Generator[str | None, None, None], end_s: float) -> Generator[Json, None, None]:
        with closing(lines):
            while not self._is_closed and (line := _guarded(lambda: next(lines, ""))) != "":
                if line is not None:
                    yield msgspec.json.decode(line, type=Json)
                elif time.monotonic() >= end_s:
                    return

    def _run(self, order: Order) -> Json:
        with self._lock:
            self._check_open()
            answer = answer_in(self._way.run(order))
        if answer.get("type") == "table" and answer.get("is_bad"):  # A program must not overlook the failure on a node.
            raise Refused("\n".join((*(" ".join(row.values()) for row in answer["rows"]), answer["note"])))
        return answer

    def _check_open(self) -> None:
        if self._is_closed:
            raise Usage("this cluster is closed; call hashell.connect() again")


def _words(line: str) -> tuple[str, ...]:
    """The words of a line; `Usage` unless it is a command that ends, and leaves the process as it is."""
    words = split(line)
    if words and not words[-1].is_closed:
        raise Usage("a quote in the line is not closed")
    options = list(takewhile(lambda word: word.text.startswith("-"), words))
    if wrong := [word.text for word in options if word.text not in _LEADING]:
        raise Usage(
            f"{wrong[0]} cannot come before the command: put it after the command, or use an argument of connect()"
        )
    words = words[len(options) :]
    target = resolve(line, words, "") if words else None
    if target is None or target.command is None:
        raise Usage("run() takes a whole command, such as: resource stop web")
    rest = [word.text.partition("=")[0] for word in words[target.used :]]
    if "--help" not in rest:
        _admit(target.command, rest)
        _refuse_endless(join([word.text for word in words]))
    return tuple(word.text for word in (*words[: target.used], *options, *words[target.used :]))


def _refuse_endless(line: str) -> None:
    with suppress(BadLine):  # The command itself reports that.
        call = call_at(line, "", None)
        if isinstance(call, Call) and call.endless_option:
            raise Usage(f"{call.command.path} {call.endless_option} is not possible from Python: {_ENDLESS}")


def _admit(command: Command, rest: list[str]) -> None:
    if command.path in _REFUSED:
        raise Usage(f"{command.path} is not possible from Python: {_REFUSED[command.path]}")
    if command.level == "options" and command.changes:
        raise Usage(f"{command.path} is not possible from Python: it would change the environment of this process")
    if command.path == "demo" and (not rest or rest[0].startswith("-")):
        raise Usage("demo is not possible from Python: start it in a terminal, and connect to its socket")


def _guarded(work: Callable[[], T]) -> T:
    """The result of the work, which raises only the promised errors, without secrets in their texts."""
    try:
        return off_main_thread(work)
    except HashellError as error:
        error.rewrite(masked_text)
        raise error_of(error.kind, str(error), error.problems) from None
    except Exception as bug:
        raise error_for(bug) from bug
