"""Keeps what the policy engine has made of the newest state, so that further commands of this user need no engine.

Each command still reads the cluster. What is kept has the digest of all that it was made from: the configuration, the
status and the history as this user sees them, which dates of rules hold, and the code. So nothing has to tell the cache
of a change.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import suppress
from functools import lru_cache
from typing import Final

import msgspec
from msgspec.structs import replace

import hashelld
from hashell.files import NotWritten, Writing, make_folder, write_file
from hashell.planning.failback.failovers import Past
from hashell.settings import own_folder
from hashell.status.derived import Derived
from hashelld.cib.attribute_sets import dates_in
from hashelld.cib.digest import digest
from hashelld.cib.view import ClusterView
from hashelld.config.reading import all_of
from hashelld.wire.client import StatusIs


_SOURCES: Final = (
    *("hashell/editing", "hashell/language"),
    *("hashell/outcomes", "hashell/planning", "hashell/status", "hashell/views", "hashelld/agents", "hashelld/cib"),
    *("hashelld/forecast", "hashelld/model", "hashelld/policy", "hashelld/takeover", "hashelld/wire"),
)
"""The folders with the code that works out what is kept."""


class Kept:
    """One state for each node that is asked. The newest is in memory, too, for a service that has no folder."""

    def __init__(self, folder: str | None) -> None:
        self._folder = folder
        self._newest = b""

    @staticmethod
    def key_of(view: ClusterView, status: StatusIs, past: Past) -> str:
        """The key leaves out only clocks and counters, so a new field of the status counts by itself."""
        holding = []
        if dates := dates_in(view.cib):
            from hashelld.policy.dates import date_holds

            holding = [date_holds(test, view.now_ms) for test in dates]
        links = tuple(replace(link, silence_ms=None, clock_ahead_ms=0) for link in status.links)
        steady = replace(status, wall_ms=0, links=links, drops=(), view=None)
        return digest((_CODE, replace(view, now_ms=0, nodes=()), steady, past, holding))

    def find(self, key: str, view: ClusterView, node: str) -> Derived | None:
        """What was kept under this key, if it holds at the time of the view."""
        found = _opened(key, self._newest)
        if found is None and self._folder:
            self._newest = content = _read(self._path(node))
            found = _opened(key, content)
        return found if found is not None and found.holds_at(view.now_ms) else None

    def keep(self, key: str, derived: Derived, node: str) -> None:
        """Replace what is kept. If the file cannot be written, the next command works it out again."""
        body = msgspec.msgpack.encode(derived)
        content = digest((key, body)).encode() + b"\n" + body
        if self._folder and content != self._newest:
            _write(self._path(node), content)
        self._newest = content

    def _path(self, node: str) -> str:
        return f"{self._folder}/status-{digest(node)}"


def own_cache() -> Kept:
    """The cache of this user. Monitoring systems often start their checks without HOME."""
    home = os.path.expanduser("~")
    return _cache_in(
        own_folder({**os.environ, "HOME": home if os.path.isabs(home) else ""}, "XDG_CACHE_HOME", ".cache")
    )


_cache_in: Final = lru_cache(maxsize=1)(Kept)


def _opened(key: str, content: bytes) -> Derived | None:
    """The first line is the digest of the key and the rest, so a damaged file fits no key."""
    seal, _, body = content.partition(b"\n")
    return msgspec.msgpack.decode(body, type=Derived) if seal == digest((key, body)).encode() else None


def _read(path: str) -> bytes:
    """Empty if the file cannot be read, or if another user could have written it."""
    with suppress(OSError):
        handle = os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK)
        try:
            about = os.fstat(handle)
            if about.st_uid == os.geteuid() and not about.st_mode & 0o022:
                return all_of(lambda size: os.read(handle, size))
        finally:
            os.close(handle)
    return b""


def _write(path: str, content: bytes) -> None:
    """Nothing is written among the files of another user, whose HOME sudo may have passed on."""
    with suppress(OSError, NotWritten):
        folder = existing = os.path.dirname(os.path.abspath(path))
        while not os.path.lexists(existing):
            existing = os.path.dirname(existing)
        if os.lstat(existing).st_uid == os.geteuid():
            make_folder(folder, 0o700)
            write_file(path, content, Writing.INSTALL, is_cache=True)


def _stamps(folder: str) -> Iterator[tuple[int, int]]:
    with suppress(OSError), os.scandir(folder) as entries:
        for entry in entries:
            if entry.name.endswith(".py"):
                yield entry.inode(), entry.stat().st_ctime_ns
            elif entry.name != "__pycache__" and entry.is_dir():
                yield from _stamps(entry.path)


_CODE: Final = digest(
    [hashelld.__version__, *(sorted(_stamps(f"{hashelld.__path__[0]}/../{name}")) for name in _SOURCES)]
)
"""It is read at import: a program that outlasts an update must not keep its answers for the new code."""
