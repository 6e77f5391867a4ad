"""The result of parsing a statement, before it is applied to a configuration."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cached_property

import msgspec

from hashell.language.tokens import Word
from hashelld.cib.diagnostic import Diagnostic
from hashelld.cib.document import Object
from hashelld.model.ids import ResourceId


class Monitor(msgspec.Struct, frozen=True, kw_only=True):
    """`monitor vip:Promoted 10s:20s`: adds a recurring monitor to an existing primitive."""

    id: ResourceId
    role: str | None = None
    interval: str
    timeout: str | None = None


class Fragment(msgspec.Struct, frozen=True, kw_only=True):
    """`xml <…>`: the objects in an XML element. Containers come after their content."""

    objects: tuple[Object, ...]

    @property
    def id(self) -> str:
        """The id of the outermost object."""
        return self.objects[-1].id if self.objects else ""


Item = Object | Monitor | Fragment


class Statement(msgspec.Struct, frozen=True, dict=True):
    """A valid statement. The agent of a primitive may still be a type alone, with an empty standard."""

    words: tuple[Word, ...]
    item: Item
    doubts: tuple[Diagnostic, ...] = ()
    """What is valid but probably a slip: an empty section, a value that is missing…"""

    @property
    def keyword(self) -> Word:
        """The first word."""
        return self.words[0]

    @cached_property
    def name(self) -> Word:
        """The word with the object's id, or the keyword if the id is not written (`property`)."""
        return next((w for w in self.words[1:] if w.text.removesuffix(":") == self.item.id), self.words[0])

    @property
    def objects(self) -> tuple[Object, ...]:
        """The objects that the statement defines; none for a monitor."""
        item = self.item
        return item.objects if isinstance(item, Fragment) else () if isinstance(item, Monitor) else (item,)

    def word(self, text: str, operation: int | None = None) -> Word:
        """The word that contains a name or value, or else the object's id.

        `operation` limits the search to one of a resource's operations, by its place in the statement.
        """
        if operation is None or operation >= len(self._operations) - 1:
            return self._by_text.get(text, self.name)
        return _by_text(self.words[self._operations[operation] : self._operations[operation + 1]]).get(text, self.name)

    @cached_property
    def _by_text(self) -> dict[str, Word]:
        return _by_text(self.words[1:])

    @cached_property
    def _operations(self) -> list[int]:
        """Where each operation begins, and where the last one ends."""
        starts = [at for at, word in enumerate(self.words) if at and word.text.lower() == "op" and not word.is_quoted]
        return [*starts, len(self.words)]


def _by_text(words: Sequence[Word]) -> dict[str, Word]:
    """The last word that is a text, or else the first one that has it as a part."""
    return {part: word for word in reversed(words) for part in _parts(word.text)} | {word.text: word for word in words}


def _parts(text: str) -> tuple[str, ...]:
    name, _, value = text.partition("=")
    head, _, tail = text.partition(":")
    short = text.removeprefix("ocf:heartbeat:")
    return name, value, head, tail, short, text.strip("@$:()[]{}"), *value.split(","), *text.split(",")
