"""Reads the mounts of a namespace, as /proc/PID/mountinfo has them."""

from __future__ import annotations

import os
import re
from pathlib import PurePath
from typing import Final, NamedTuple

from hashelld.config.reading import content_of
from hashelld.wire.started import SeenMount


_ESCAPE: Final = re.compile(rb"\\([0-3][0-7]{2})")


class Row(NamedTuple):
    """One mount."""

    id: int
    parent: int
    number: str
    """Major and minor number of the file system, as `8:1`. They are the same for all of its mounts."""
    root: str
    """The directory of the file system that is mounted."""
    directory: str
    is_shared: bool
    """What is mounted below it also appears in other places."""
    kind: str
    source: str
    is_read_only: bool
    """Both the mount and the file system are. After an error of the disk, only the file system is."""

    def is_of(self, seen: SeenMount) -> bool:
        """Is it a mount of that file system? A number with the major 0, as btrfs has it, is soon given to another."""
        if self.number.startswith("0:"):
            return (self.kind, self.source) == (seen.kind, seen.source)
        return self.number == seen.number


def own_rows() -> list[Row]:
    """The mounts that the daemon and its agents see, the oldest first."""
    return rows_in(content_of("/proc/self/mountinfo"))


def rows_in(table: bytes) -> list[Row]:
    """The mounts in the text of a table."""
    rows = []
    for line in table.split(b"\n"):
        before, separator, after = line.partition(b" - ")
        if separator:
            own, parent, number, root, directory, options, *tags = map(_unescaped, before.split(b" "))
            kind, source, *_, shared_options = map(_unescaped, after.split(b" "))
            is_shared = any(tag.startswith("shared:") for tag in tags)
            is_read_only = options.startswith("ro") and shared_options.startswith("ro")
            rows.append(Row(int(own), int(parent), number, root, directory, is_shared, kind, source, is_read_only))
    return rows


def real_directory(directory: str, rows: list[Row]) -> str:
    """The path without symbolic links. A mount point is not touched, because its server or device may hang."""
    return directory if any(row.directory == directory for row in rows) else os.path.realpath(directory)


def covered_by(directory: str, rows: list[Row]) -> tuple[str, PurePath] | None:
    """What a mount at this directory covers: the number of a file system, and the path in it."""
    path = PurePath(directory)
    newest = {row.directory: row for row in rows}
    for parent in path.parents:
        if row := newest.get(str(parent)):
            return row.number, row.root / path.relative_to(parent)
    return None


def _unescaped(word: bytes) -> str:
    return os.fsdecode(_ESCAPE.sub(lambda code: bytes([int(code[1], 8)]), word))
