"""Reads the files of all nodes, with those that they include."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Final

from hashell.migration.account import Account
from hashell.migration.keepalived.lines import File, Reader, TooMuch
from hashell.migration.keepalived.syntax import Statement, parse
from hashell.migration.node_files import HERE, NodeFiles


ALTERNATIVES_MAX: Final = 256
_PATH_LENGTH: Final = 4096


def read_files(
    nodes: Sequence[str], paths: Mapping[str, str], account: Account, others: Mapping[str, NodeFiles] | None = None
) -> dict[str, Statement]:
    """What each node reads. The first node has a file; one without is left out, unless that file describes all.

    The paths of `others` are on their own machines.
    """
    here = _Files(HERE)
    found: dict[str, Statement] = {}
    is_shared = False
    for node in nodes:
        if node in paths or is_shared:
            files = _Files(others[node]) if others and node in others else here
            file = files.read(Path(paths.get(node, paths[nodes[0]])))
            reader = Reader(node, nodes, files.included, account)
            found[node] = parse(reader.read(file), file.name, account)
            is_shared |= reader.is_shared and node == nodes[0]
    return found


class _Files:
    """Reads the files of one machine, and names each so that messages tell them apart."""

    def __init__(self, machine: NodeFiles) -> None:
        self._machine = machine
        self._paths: dict[str, Path] = {}

    def read(self, path: Path) -> File:
        """The first file of a name is called by it, any other by its path."""
        whole = path.resolve()
        name = path.name if self._paths.setdefault(path.name, whole) == whole else str(path)
        return File(
            name=self._machine.called(name), folder=str(path.absolute().parent), text=self._machine.content(path)
        )

    def included(self, pattern: str, includer: File) -> Iterator[File]:
        """The files of `include`."""
        if len(pattern) >= _PATH_LENGTH:
            return
        for one in _alternatives(pattern):
            root, relative = (Path("/"), one.lstrip("/")) if one.startswith("/") else (Path(includer.folder), one)
            found = self._machine.matching(root, relative)
            is_hidden = Path(relative).name.startswith(".")
            yield from (self.read(path) for path in found if path.name.startswith(".") is is_hidden)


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
