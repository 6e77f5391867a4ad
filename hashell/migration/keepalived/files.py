"""Reads the files of all nodes, with those that they include."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Final

from hashell.files import read_file
from hashell.migration.account import Account
from hashell.migration.keepalived.lines import File, Reader, TooMuch
from hashell.migration.keepalived.syntax import Statement, parse
from hashelld.model.text import LINES


ALTERNATIVES_MAX: Final = 256
_PATH_LENGTH: Final = 4096


def read_files(nodes: Sequence[str], paths: Mapping[str, str], account: Account) -> dict[str, Statement]:
    """What each node reads. The first node has a file; one without is left out, unless that file describes all."""
    files = _Files()
    found: dict[str, Statement] = {}
    is_shared = False
    for node in nodes:
        if node in paths or is_shared:
            file = files.read(Path(paths.get(node, paths[nodes[0]])))
            reader = Reader(node, nodes, files.included, account)
            found[node] = parse(reader.read(file), file.name, account)
            is_shared |= reader.is_shared and node == nodes[0]
    return found


class _Files:
    """Reads files, and names each so that messages tell them apart."""

    def __init__(self) -> None:
        self._paths: dict[str, Path] = {}

    def read(self, path: Path) -> File:
        """The first file of a name is called by it, any other by its path."""
        whole = path.resolve()
        name = path.name if self._paths.setdefault(path.name, whole) == whole else str(path)
        return File(name=name, folder=str(path.absolute().parent), text=read_file(str(path), LINES))

    def included(self, pattern: str, includer: File) -> Iterator[File]:
        """The files of `include`."""
        for one in _alternatives(pattern) if len(pattern) < _PATH_LENGTH else ():
            root, relative = (Path("/"), one.lstrip("/")) if one.startswith("/") else (Path(includer.folder), one)
            found = _files_at(root, relative)
            is_hidden = Path(relative).name.startswith(".")
            yield from (self.read(path) for path in found if path.name.startswith(".") is is_hidden)


def _files_at(root: Path, pattern: str) -> list[Path]:
    try:
        return sorted(filter(Path.is_file, root.glob(re.sub(r"\*+", "*", pattern)))) if Path(pattern).parts else []
    except (OSError, RecursionError):  # No path is so long.
        return []


def _alternatives(pattern: str) -> list[str]:
    """`{a,b}.conf` names a.conf and b.conf."""
    waiting, names = [pattern], list[str]()
    for _ in range(ALTERNATIVES_MAX + 1):
        found = re.search(r"\{([^{}]*)\}", one := waiting.pop())
        if found is None:
            names.append(one)
        else:
            words = found[1].split(",")[: ALTERNATIVES_MAX + 1]
            waiting += (f"{one[: found.start()]}{word}{one[found.end() :]}" for word in reversed(words))
        if not waiting:
            return names
    raise TooMuch(f"{ALTERNATIVES_MAX} alternatives in braces")
