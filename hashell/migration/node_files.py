"""The files of the old cluster on one node: on this machine, or on another one by ssh."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Final

from hashell.cluster.ssh.frame import Rights
from hashell.cluster.ssh.runner import Runner
from hashell.cluster.ssh.script import Script
from hashell.errors import Refused
from hashell.files import read_file, text_from
from hashelld.model.text import LINES, Form


_READ: Final = Script.beside(__file__, "read_files.sh")


class NodeFiles:
    """The files of this machine."""

    def called(self, name: str) -> str:
        """How messages call a file of this name or path."""
        return name

    def matching(self, folder: Path, pattern: str) -> list[Path]:
        """The plain files that fit a pattern of the shell, sorted. The pattern is relative to the folder."""
        try:
            found = folder.glob(re.sub(r"\*+", "*", pattern)) if Path(pattern).parts else ()
            return sorted(filter(Path.is_file, found))
        except (OSError, RecursionError):  # No path is so long.
            return []

    def has(self, path: Path) -> bool:
        """Does it exist?"""
        return path.exists()

    def content(self, path: Path, form: Form = LINES) -> str:
        """The text of a file; `Refused` if it cannot be read."""
        return read_file(str(path), form)

    def mode(self, path: Path) -> int:
        """The permission bits of a file; those of a private one if it is missing."""
        try:
            return path.stat().st_mode & 0o777
        except OSError:
            return 0o600


HERE: Final = NodeFiles()


class FilesBySsh(NodeFiles):
    """The files of another node. Each is fetched once."""

    def __init__(self, runner: Runner, node: str, way: str) -> None:
        self._runner, self._node, self._way = runner, node, way
        self._fetched: dict[Path, tuple[int, bytes]] = {}

    def called(self, name: str) -> str:
        """With the name of the node."""
        return f"{name} on {self._node}"

    def matching(self, folder: Path, pattern: str) -> list[Path]:
        """Fetches them."""
        return sorted(self._fetch(folder.absolute(), pattern))

    def has(self, path: Path) -> bool:
        """Fetches it."""
        return path.absolute() in self._fetched or bool(self._fetch(path.absolute(), ""))

    def content(self, path: Path, form: Form = LINES) -> str:
        """The text of a file; `Refused` if it cannot be read."""
        if not self.has(path):
            raise Refused(f"{self.called(str(path))}: No such file")
        return text_from(self._fetched[path.absolute()][1], self.called(str(path)), form)

    def mode(self, path: Path) -> int:
        """The permission bits of a file; those of a private one if it is missing."""
        return self._fetched[path.absolute()][0] if self.has(path) else 0o600

    def _fetch(self, place: Path, pattern: str) -> list[Path]:
        answer = self._runner.read(self._way, _READ.given(place=place, pattern=pattern), rights=Rights.ROOT)
        if answer.code != 0:
            raise Refused(f"{self.called(str(place))} cannot be read: {answer.error}")
        found = {
            Path(path.decode(errors="surrogateescape")): (int(mode, 8), content)
            for path, mode, content in answer.rows("file")
        }
        self._fetched |= found
        return list(found)
