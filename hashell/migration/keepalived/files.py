"""Reads the files of all nodes, with those that they include."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

from hashell.files import read_file
from hashell.migration.account import Account
from hashell.migration.keepalived.lines import File, Reader
from hashell.migration.keepalived.syntax import Statement, parse
from hashelld.model.text import LINES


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
        for one in _alternatives(pattern):
            root, relative = (Path("/"), one.lstrip("/")) if one.startswith("/") else (Path(includer.folder), one)
            found = sorted(root.glob(re.sub(r"\*+", "*", relative))) if Path(relative).parts else []
            is_hidden = Path(relative).name.startswith(".")
            yield from (self.read(path) for path in found if path.is_file() and path.name.startswith(".") is is_hidden)


def _alternatives(pattern: str) -> list[str]:
    """`{a,b}.conf` names a.conf and b.conf."""
    found = re.fullmatch(r"(.*?)\{([^{}]*)\}(.*)", pattern)
    if found is None:
        return [pattern]
    return [one for word in found[2].split(",") for one in _alternatives(f"{found[1]}{word}{found[3]}")]
