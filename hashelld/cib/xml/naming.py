"""Tells ids that a user chose from ids that the writer generates, and generates them.

The model keeps only ids that a user chose. An id counts as generated if the writer, going through the document in the
same order, would generate the same one, and nothing refers to it.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from typing import Final

import msgspec

from hashelld.cib.xml.tree import Element, text_of
from hashelld.model.pattern import pattern
from hashelld.model.resource import Unknown


_UNSUITABLE: Final = pattern(r"[^\w.-]")
_ID_IN_TEXT: Final = pattern(r'\bid="([^"]*)"')
ID: Final = "id"
ID_REF: Final = "id-ref"


def _candidate(generated: str, at: int) -> str:
    return generated if at == 0 else f"{generated}-{at - 1}"


def _legal(base: str) -> str:
    """An id must not begin with a digit, but the name of a node may."""
    return f"_{base}" if base[:1].isdigit() else base


def ids_in(struct: msgspec.Struct) -> Iterator[str]:
    """All ids in an object, including those in parts that are kept as XML."""
    for field in struct.__struct_fields__:
        value = getattr(struct, field)
        if isinstance(value, str):
            if field in (ID, "number"):
                yield value
            elif field == "xml":
                yield from _ID_IN_TEXT.findall(value)
        elif isinstance(value, msgspec.Struct):
            yield from ids_in(value)
        elif isinstance(value, tuple):
            for item in value:
                if isinstance(item, msgspec.Struct):
                    yield from ids_in(item)
                elif field == "children":
                    yield from _ID_IN_TEXT.findall(item)


class Reading:
    """The state while a document is read.

    If `is_strict` is set, XML that the model cannot hold is refused, otherwise it is left out. This concerns only
    elements whose objects have no field `unknown`.
    """

    __slots__ = ("_done", "_kept", "_tried", "is_strict")

    def __init__(self, configuration: Element, *, is_strict: bool) -> None:
        self.is_strict = is_strict
        self._kept: set[str] = set()
        self._done: set[str] = set()
        self._tried: dict[str, int] = {}
        self._note(configuration, set())

    def _note(self, element: Element, seen: set[str]) -> None:
        """Remember ids to which something refers, and ids that occur more than once."""
        for child in element.children:
            attributes = child.attributes
            given = attributes.get(ID)
            if given is not None:
                if given in seen:
                    self._kept.add(given)
                seen.add(given)
            if ID_REF in attributes:
                self._kept.add(attributes[ID_REF])
            if child.children:
                self._note(child, seen)

    def use(self, object_id: str) -> None:
        """Mark an object's id as used, so that it is not generated again."""
        self._done.add(object_id)

    def chosen(self, given: str | None, generated: str) -> str | None:
        """The id if it must be kept; None if the writer would generate the same one."""
        if not given:
            return None
        self._done.add(given)
        if given in self._kept:
            return given
        base = _UNSUITABLE.sub(".", generated)
        base = base if given.startswith(base) else _legal(base)
        if not given.startswith(base):
            return given
        at = self._tried.get(base, 0)
        while (made := _candidate(base, at)) != given and made in self._done:
            at += 1
        self._tried[base] = at
        return None if made == given else given

    def unknown(self, element: Element, names: frozenset[str], tags: Collection[str]) -> Unknown | None:
        """The attributes and children of an element that are not known."""
        attributes = element.attributes
        is_known = attributes.keys() <= names
        rest = tuple([text_of(child).rstrip("\n") for child in element.children if child.tag not in tags])
        if is_known and not rest:
            return None
        return Unknown(tuple([(k, v) for k, v in attributes.items() if k not in names]), rest)

    def complete(self, element: Element, names: frozenset[str], tags: Collection[str] = ()) -> None:
        """Refuse unknown attributes and children (if `is_strict` is set)."""
        if not self.is_strict:
            return
        for name in element.attributes:
            if name not in names:
                element.refuse(f"<{element.tag}> has an attribute '{name}', which is not supported")
        for child in element.children:
            if child.tag not in tags:
                child.refuse(f"<{child.tag}> in <{element.tag}> is not supported")


class Naming:
    """Generates ids that are not used yet."""

    __slots__ = ("_tried", "_used")

    def __init__(self, used: Iterable[str]) -> None:
        self._used = set(used)
        self._tried: dict[str, int] = {}

    def name(self, chosen: str | None, generated: str) -> str:
        """The chosen id or, if there is none, a new generated one."""
        if chosen is not None:
            return chosen
        base = _legal(_UNSUITABLE.sub(".", generated))
        at = self._tried.get(base, 0)
        while (made := _candidate(base, at)) in self._used:
            at += 1
        self._tried[base] = at
        self._used.add(made)
        return made
