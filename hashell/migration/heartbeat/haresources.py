"""Reads haresources. Each line has a preferred node, which must be in ha.cf, and its resources."""

from __future__ import annotations

from typing import Final

import msgspec

from hashell.migration.findings import Findings


HARESOURCES: Final = "haresources"
_CONTINUES: Final = "\\"


class GroupLine(msgspec.Struct, frozen=True):
    """A logical line: resources that run on the same node, in order, preferably on `node`."""

    node: str
    words: tuple[str, ...]
    line: int

    @property
    def where(self) -> str:
        """`haresources:LINE`."""
        return f"{HARESOURCES}:{self.line}"


def read_haresources(text: str, nodes: tuple[str, ...], findings: Findings) -> tuple[GroupLine, ...]:
    """Read the groups in order, and report errors as heartbeat does."""
    groups: list[GroupLine] = []
    keys: dict[str, int] = {}
    for number, line in _logical_lines(text):
        node, *words = line.split()
        group = GroupLine(node.lower(), tuple(words), number)
        if nodes and group.node not in nodes:
            findings.error(group.where, f"Bad nodename in {HARESOURCES} [{node}]; the nodes are {', '.join(nodes)}")
        if not words:
            findings.error(group.where, "the line has no resource; write NODE RESOURCE…")
            continue
        if words[0] in keys:
            findings.error(
                group.where, f"{words[0]} is also the first resource of line {keys[words[0]]}; use different ones"
            )
        keys.setdefault(words[0], number)
        groups.append(group)
    return tuple(groups)


def _logical_lines(text: str) -> list[tuple[int, str]]:
    """The lines without comments, with continuation lines joined, and the number of the first line of each."""
    found: list[tuple[int, str]] = []
    begun: tuple[int, str] | None = None
    for number, physical in enumerate(text.splitlines(), start=1):
        body = physical.split("#", 1)[0].rstrip()
        first, joined = begun or (number, "")
        joined = f"{joined} {body.removesuffix(_CONTINUES)}"
        if body.endswith(_CONTINUES):
            begun = (first, joined)
            continue
        begun = None
        if joined.strip():
            found.append((first, joined))
    if begun is not None and begun[1].strip():
        found.append(begun)
    return found
