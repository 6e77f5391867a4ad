"""Gives objects legal ids that no other object has. Heartbeat 2 allowed any text, and equal ids of different kinds."""

from __future__ import annotations

import re
from typing import Final

from hashell.editing.upgrade.oldest.changes import Changes
from hashelld.cib.xml.tree import Element
from hashelld.model.ids import is_id


_ILLEGAL: Final = re.compile(r"[^A-Za-z0-9_.-]")


class Ids:
    """The ids in use, and the new ids of the resources that had to be renamed."""

    __slots__ = ("_changes", "_used", "renamed")

    def __init__(self, resources: list[Element], changes: Changes) -> None:
        self._changes = changes
        self._used = {given for element in resources if (given := element.get("id"))}
        self.renamed: dict[str, str] = {}
        for element in resources:
            given = element.get("id") or ""
            if given and not is_id(given):
                self.renamed[given] = element.attributes["id"] = self._new(element, given)

    def settle(self, element: Element) -> None:
        """Give a constraint or a set of properties an id if it has none, or if another object has the same."""
        given = element.get("id") or ""
        if given in self._used or not is_id(given):
            element.attributes["id"] = self._new(element, given or element.tag)
        self._used.add(element.attributes["id"])

    def _new(self, element: Element, given: str) -> str:
        base = _ILLEGAL.sub("-", given)
        base = base if is_id(base) else f"{element.tag}-{base}"
        name, number = base, 1
        while name in self._used:
            number += 1
            name = f"{base}-{number}"
        self._used.add(name)
        self._changes.add(element.line, f"the id '{given}' is now '{name}'")
        return name
