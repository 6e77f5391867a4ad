"""Brings a change of the configuration into the XML that the cluster has, and leaves everything else as it is.

The shell's writer would spell some parts of it in another way: the order of attributes, comments, elements without a
meaning. So the change is what differs between the writer's output before and after it; only that is brought in.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from hashelld.cib.xml.tree import Element


ID: Final = "id"
ROOT: Final = "configuration"
"""The order of its sections means nothing."""
_NEWER: Final = {"master": "clone"}
"""Elements that the writer replaces by newer ones."""
_INSTEAD: Final = {"kind": "score"}
"""The writer states an order's `score` as its `kind`; the schema allows only one of them."""

Key = tuple[str, str]
Content = Element | str
"""An element, or the text of a comment."""


def key_of(element: Element) -> Key:
    """What identifies an element among its siblings."""
    tag = _NEWER.get(element.tag, element.tag)
    return tag, element.get(ID) or element.get("id-ref") or ""


def contents_of(element: Element) -> list[Content]:
    """The child elements and the comments, in the order written."""
    comments = list(element.comments)
    found: list[Content] = []
    for place, child in enumerate(element.children):
        while comments and comments[0][0] <= place:
            found.append(comments.pop(0)[1])
        found.append(child)
    return [*found, *(text for _, text in comments)]


def filled(element: Element, contents: Sequence[Content]) -> Element:
    """The element with other contents."""
    children: list[Element] = []
    comments: list[tuple[int, str]] = []
    for one in contents:
        if isinstance(one, str):
            comments.append((len(children), one))
        else:
            children.append(one)
    return Element(element.tag, element.attributes, element.line, children, comments)


class Merge:
    """Merges the change between two outputs of the writer into the cluster's tree."""

    def __init__(self, old: Element, real: Element) -> None:
        self._old = _resources(old)
        self._real = _resources(real)

    def merged(self, old: Element, new: Element, real: Element) -> Element:
        """`real` with the change from `old` to `new`. Parts that did not change are the same objects."""
        if old == new:
            return real
        changed = Element(real.tag, _attributes(old, new, real), real.line)
        contents = self._contents(old, new, real)
        found = filled(changed, contents)
        return found if list(old.comments) == list(new.comments) else _commented(found, new)

    def _contents(self, old: Element, new: Element, real: Element) -> list[Content]:
        before = {key_of(child): child for child in old.children}
        after = {key_of(child): child for child in new.children}
        here = {key_of(child): child for child in real.children}
        placed: dict[Key, Element] = {}
        for key, child in after.items():
            found = self._child(before.get(key), child, here.get(key))
            if found is not None:
                placed[key] = found
        kept: list[Content] = []
        for one in contents_of(real):
            if isinstance(one, str):
                kept.append(one)
                continue
            key = key_of(one)
            if key in before and _is_remarked(before[key], after.get(key)):
                _drop_remarks(kept)
            if key in placed:
                kept.append(placed[key])
            elif key not in after and key not in before:
                kept.append(one)
        is_reordered = real.tag != ROOT and _order(before, after) != _order(after, before)
        return _arranged(kept, placed, is_reordered=is_reordered)

    def _child(self, old: Element | None, new: Element, real: Element | None) -> Element | None:
        """A child after the change; None if it is only an addition of the writer."""
        if real is not None:
            # An element without a meaning is not written at all, so `old` may lack what the cluster has.
            return self.merged(old or Element(new.tag, new.attributes), new, real)
        if old is not None:
            return None if old == new else new
        # It may have been elsewhere, for example outside of a group: then it keeps what only the cluster knows of it.
        key = key_of(new)
        was, is_ = self._old.get(key), self._real.get(key)
        if was is None or is_ is None:
            return new
        found = self.merged(was, new, is_)
        # Its comments stood before it, and were left there.
        return _commented(found, new) if new.comments else found


def _commented(element: Element, new: Element) -> Element:
    """The element with the comments of another one."""
    return Element(element.tag, element.attributes, element.line, element.children, new.comments)


def _resources(root: Element) -> dict[Key, Element]:
    """The resources at any depth."""
    section = root.child("resources")
    return {} if section is None else {key_of(found): found for found in _below(section)}


def _below(element: Element) -> Iterator[Element]:
    for child in element.children:
        if child.tag in ("primitive", "group", "clone", "master", "bundle", "template"):
            yield child
            yield from _below(child)


def _attributes(old: Element, new: Element, real: Element) -> dict[str, str]:
    attributes = dict(real.attributes)
    for name in {**old.attributes, **new.attributes}:
        value = new.get(name)
        if old.get(name) == value:
            continue
        attributes.pop(_INSTEAD.get(name, ""), None)
        if value is None:
            attributes.pop(name, None)
        else:
            attributes[name] = value
    return attributes


def _is_remarked(old: Element, new: Element | None) -> bool:
    """Were the comments of an object changed, or deleted with it?"""
    return bool(old.comments) and (new is None or list(old.comments) != list(new.comments))


def _drop_remarks(contents: list[Content]) -> None:
    """Remove the comments at the end: the shell shows them as those of the object that follows."""
    while contents and isinstance(contents[-1], str):
        contents.pop()


def _order(one: dict[Key, Element], other: dict[Key, Element]) -> list[Key]:
    return [key for key in one if key in other]


def _arranged(kept: list[Content], placed: dict[Key, Element], *, is_reordered: bool) -> list[Content]:
    """Insert what is new after its predecessor. If the user changed the order, what is known gets the new one."""
    known = {id(found): key for key, found in placed.items()}
    if is_reordered:
        present = {id(one) for one in kept}
        queue = iter([found for found in placed.values() if id(found) in present])
        kept = [next(queue) if id(one) in known else one for one in kept]
    present = {id(one) for one in kept}
    before: Element | None = None
    for found in placed.values():
        if id(found) not in present:
            at = _place(kept, before, placed, present)
            kept.insert(at, found)
            present.add(id(found))
        before = found
    return kept


def _place(kept: list[Content], before: Element | None, placed: dict[Key, Element], present: set[int]) -> int:
    """After the predecessor; without one, before the first known element, or at the end."""
    if before is not None:
        return next(at for at, one in enumerate(kept) if one is before) + 1
    known = {id(found) for found in placed.values()} & present
    at = next((at for at, one in enumerate(kept) if id(one) in known), len(kept))
    while at and isinstance(kept[at - 1], str):  # Comments belong to what follows them.
        at -= 1
    return at
