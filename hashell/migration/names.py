"""The ids and the named values of the objects that importers create."""

from __future__ import annotations

import re
from typing import Final

from hashelld.cib.document import DEFAULT_SETS
from hashelld.model.resource import AttributeSet, NvPair


_NOT_IN_IDS: Final = re.compile(r"[^A-Za-z0-9_.-]")

Pairs = tuple[tuple[str, str], ...]


def attributes(pairs: Pairs) -> tuple[AttributeSet, ...]:
    """An attribute set with these pairs; empty if there are none."""
    return (AttributeSet(tuple(NvPair(name, value) for name, value in pairs)),) if pairs else ()


class Names:
    """Creates unique ids: the second httpd becomes httpd-2. Also numbers the aliases of interfaces."""

    def __init__(self) -> None:
        self._taken: set[str] = set(DEFAULT_SETS.values())
        self._numbers: dict[str, int] = {}
        self._aliases: list[tuple[str, int]] = []

    def new(self, wanted: str) -> str:
        """Turn a name into a valid id. If the id is taken, a number is appended."""
        clean = _NOT_IN_IDS.sub("-", wanted)
        base = clean if clean[:1].isalpha() or clean[:1] == "_" else f"r-{clean}"
        name, number = base, self._numbers.get(base, 2)
        while name in self._taken:
            name, number = f"{base}-{number}", number + 1
        self._numbers[base] = number
        self._taken.add(name)
        return name

    def new_alias(self, interface: str) -> int:
        """The first free number on an interface, or on any if its name is empty: all groups may run on one node."""
        used = {number for other, number in self._aliases if not interface or other in ("", interface)}
        number = min(set(range(len(used) + 1)) - used)
        self._aliases.append((interface, number))
        return number
