"""Reads the files that decide a boot, and remembers how they looked, so that a change is noticed cheaply."""

from __future__ import annotations

import os
import posixpath
import re
import stat
from collections.abc import Iterable, Mapping
from contextlib import suppress
from typing import Final


BYTES_MAX: Final = 256 * 1024
"""So much of a unit, a script or a table is read."""
_LINKS_TRIED_MAX: Final = 40
_MAY_HANG: Final = re.compile(r"nfs|cifs|smb|fuse|autofs|ceph|gfs|ocfs|9p|lustre|gpfs|beegfs|afs")
"""The types of file systems that wait for other machines."""


class Machine:
    """The files below `root`. It never enters `avoided`, or a file system of the network.

    Such a file system may hang, and the agent `Filesystem` kills whoever has a file open on its mount.
    """

    def __init__(self, root: str = "", avoided: Iterable[str] = ()) -> None:
        self.root = root
        self._avoided: set[str] = set()
        self._statuses: dict[str, os.stat_result | None] = {}
        self._real: dict[str, str] = {}
        self._watched: dict[str, tuple[int, ...] | None] = {}
        self._mounts = self._mount_table()
        self._of_network = _of_network(self._mounts)
        self._asked_mounts: set[str] = set()
        self._avoided.update(set(self._of_network) - {"/"})
        self._avoided.update({self._resolved(path) for path in avoided} - {"/"})
        self._statuses.clear()

    def has_changed(self) -> bool:
        """Would any question so far get another answer now?"""
        mounts = self._mount_table()
        if _of_network(mounts) != self._of_network:  # A watched path may be on one of them now.
            return True
        if not self._asked_mounts.isdisjoint(mounts.keys() ^ self._mounts.keys()):
            return True
        return any(_looks(_lstat(self.root + path)) != looks for path, looks in self._watched.items())

    def is_mounted(self, folder: str) -> bool:
        """Is it a mount point now?"""
        self._asked_mounts.add(self.real(folder))
        return self.real(folder) in self._mounts

    def real(self, path: str) -> str:
        """The path without symbolic links, as far as it exists."""
        if path not in self._real:
            self._real[path] = self._resolved(path)
        return self._real[path]

    def status(self, path: str) -> os.stat_result | None:
        """That of the file to which the path leads."""
        return self._status(self.real(path))

    def names(self, folder: str) -> list[str]:
        """The entries of a folder, sorted; none if it cannot be read."""
        with suppress(OSError):
            if (path := self._watch(folder, stat.S_IFDIR)) is not None:
                return sorted(os.listdir(path))  # noqa: PTH208 - names, not paths
        return []

    def text(self, file: str, beginning: bytes = b"") -> str:
        """The content of a regular file, if it has this beginning; otherwise empty."""
        with suppress(OSError):
            if (path := self._watch(file, stat.S_IFREG)) is not None:
                with open(path, "rb") as opened:  # noqa: PTH123 - a Path costs more than the call
                    if opened.read(len(beginning)) == beginning:
                        return (beginning + opened.read(BYTES_MAX)).decode("utf-8-sig", errors="replace")
        return ""

    def _watch(self, path: str, kind: int) -> str | None:
        real = self.real(path)
        found = self._status(real)
        if found is None or stat.S_IFMT(found.st_mode) != kind:
            return None
        self._watched[real] = _looks(found)
        return self.root + real

    def _resolved(self, path: str) -> str:
        done, left, links = "/", path.split("/")[::-1], 0
        while left:
            name = left.pop()
            step = posixpath.normpath(posixpath.join(done, name))
            found = self._status(step)
            if found is not None and stat.S_ISLNK(found.st_mode) and links < _LINKS_TRIED_MAX:
                with suppress(OSError):
                    target = os.readlink(self.root + step)  # noqa: PTH115 - names, not paths
                    step, links = "/" if target.startswith("/") else done, links + 1
                    left += target.split("/")[::-1]
            done = step
        return done

    def _status(self, path: str) -> os.stat_result | None:
        """Data and folders change all the time, so only links and missing files are watched for their own sake."""
        if path not in self._statuses:
            if path in self._avoided or (path != "/" and self._statuses.get(posixpath.dirname(path), True) is None):
                self._statuses[path] = None
                return None
            found = self._statuses[path] = _lstat(self.root + path)
            if found is None or stat.S_ISLNK(found.st_mode):
                self._watched[path] = _looks(found)
        return self._statuses[path]

    def _mount_table(self) -> dict[str, str]:
        """The type of each mount point."""
        with suppress(OSError), open(f"{self.root}/proc/self/mounts", errors="replace") as table:  # noqa: PTH123
            return {unescaped(row[1]): row[2] for row in map(str.split, table) if len(row) > 2}
        return {}


def _of_network(mounts: Mapping[str, str]) -> list[str]:
    return [folder for folder, kind in mounts.items() if _MAY_HANG.match(kind)]


def unescaped(field: str) -> str:
    """A field of a table of mounts, which has octal codes for spaces."""
    return re.sub(r"\\([01][0-7]{2})", lambda code: chr(int(code[1], 8)), field)


def _lstat(path: str) -> os.stat_result | None:
    try:
        return os.lstat(path)
    except (OSError, ValueError):
        return None


def _looks(found: os.stat_result | None) -> tuple[int, ...] | None:
    return found and (found.st_ino, found.st_ctime_ns, found.st_size)
