"""Reads haresources. Each line has a preferred node, which must be in ha.cf, and its resources."""

from __future__ import annotations

from typing import Final

import msgspec

from hashell.migration.account import Account, Entry


HARESOURCES: Final = "haresources"
_CONTINUES: Final = "\\"


class Word(msgspec.Struct, frozen=True):
    """A resource with its arguments, and its entry in the account."""

    text: str
    entry: Entry


class GroupLine(msgspec.Struct, frozen=True):
    """A logical line: resources that run on the same node, in order, preferably on `node`."""

    node: str
    words: tuple[Word, ...]


def read_haresources(text: str, nodes: tuple[str, ...], account: Account) -> tuple[GroupLine, ...]:
    """Read the groups in order, and report errors as heartbeat does."""
    groups: list[GroupLine] = []
    keys: dict[str, int] = {}
    for (number, node), *words in _logical_lines(text):
        where = f"{HARESOURCES}:{number}"
        if nodes and node.lower() not in nodes:
            account.error(where, f"Bad nodename in {HARESOURCES} [{node}]; the nodes are {', '.join(nodes)}")
        if not words:
            account.error(where, "the line has no resource; write NODE RESOURCE…")
            continue
        first = words[0][1]
        if first in keys:
            account.error(where, f"{first} is also the first resource of line {keys[first]}; use different ones")
        keys.setdefault(first, number)
        entry = account.enter(node, where)
        entry.carry()
        found = (Word(word, entry.enter(word.partition("::")[0], f"{HARESOURCES}:{at}")) for at, word in words)
        groups.append(GroupLine(node.lower(), tuple(found)))
    return tuple(groups)


def _logical_lines(text: str) -> list[list[tuple[int, str]]]:
    """The words of each line and of its continuation lines, without comments; each with the number of its line."""
    found: list[list[tuple[int, str]]] = [[]]
    for number, physical in enumerate(text.splitlines(), start=1):
        body = physical.split("#", 1)[0].rstrip()
        found[-1] += [(number, word) for word in body.removesuffix(_CONTINUES).split()]
        if not body.endswith(_CONTINUES):
            found.append([])
    return [words for words in found if words]
