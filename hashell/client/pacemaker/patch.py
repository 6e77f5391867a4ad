"""Writes the difference between two trees of a configuration as a patch for `cibadmin --patch` (format 2).

Pacemaker first carries out deletions and modifications in the order written, then creations and moves by position.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from hashell.client.pacemaker.merge import ID, Content, contents_of, key_of
from hashelld.cib.xml.tree import Element, text_of
from hashelld.model.ids import Version


CONFIGURATION: Final = "/cib/configuration"


class Patch:
    """Collects the changes of one commit."""

    def __init__(self, before: Element, after: Element) -> None:
        self._first: list[Element] = []
        self._added: list[Element] = []
        self._compare(before, after, CONFIGURATION)

    def text(self, base: Version) -> str:
        """The patch. Pacemaker refuses it unless its configuration still has the version `base`."""
        number, epoch = str(base.epoch.number), base.serial
        source = Element("source", {"admin_epoch": number, "epoch": str(epoch)})
        target = Element("target", {"admin_epoch": number, "epoch": str(epoch + 1)})
        version = Element("version", {}, children=[source, target])
        patch = Element("diff", {"format": "2"}, children=[version, *self._first, *self._added])
        return text_of(patch, is_exact=True)

    @property
    def is_empty(self) -> bool:
        """Does it change nothing?"""
        return not self._first and not self._added

    def _compare(self, before: Element, after: Element, path: str) -> None:
        if before is after:
            return
        if before.attributes != after.attributes:
            self._first.append(_modification(before, after, path))
        old, new = contents_of(before), contents_of(after)
        wanted = {key_of(one): one for one in new if isinstance(one, Element)}
        gone = _gone_comments(old, new)
        self._first += [_change("delete", f"{path}/comment", at) for at in reversed(gone)]
        kept: list[Content] = []
        for at, one in enumerate(old):
            if isinstance(one, str):
                kept += [] if at in gone else [one]
            elif key_of(one) not in wanted or _is_replaced(one, wanted[key_of(one)]):
                self._first.append(_change("delete", _path(path, one)))
            else:
                kept.append(wanted[key_of(one)])
                self._compare(one, wanted[key_of(one)], _path(path, one))
        self._arrange(kept, new, path)

    def _arrange(self, now: list[Content], wanted: list[Content], path: str) -> None:
        """Create and move children, from the first place to the last."""
        moved: set[int] = set()
        for at, one in enumerate(wanted):
            while at < len(now) and isinstance(one, str) and now[at] is not one and now[at] != one:
                moved.add(id(now.pop(at)))
            if at < len(now) and (now[at] is one or (isinstance(one, str) and now[at] == one)):
                continue
            present = next((place for place, other in enumerate(now) if other is one), None)
            if present is not None:
                del now[present]
            now.insert(at, one)
            if isinstance(one, str):
                continue
            if present is None and id(one) not in moved:
                self._added.append(_change("create", path, at, one))
            else:
                self._added.append(_change("move", _path(path, one), at))


def _gone_comments(old: list[Content], new: list[Content]) -> list[int]:
    """The places of the comments that are deleted. Comments are added only inside of elements that are created."""
    left = [one for one in new if isinstance(one, str)]
    gone: list[int] = []
    for at, one in enumerate(old):
        if isinstance(one, str):
            if left and left[0] == one:
                del left[0]
            else:
                gone.append(at)
    return gone


def _is_replaced(before: Element, after: Element) -> bool:
    """Must an element be created anew, because a patch cannot say what changed inside of it?"""
    if before is after:
        return False
    old, new = ([one for one in contents_of(found) if isinstance(one, str)] for found in (before, after))
    return old != new or _has_nameless(before, after)


def _has_nameless(before: Element, after: Element) -> bool:
    """Was a child changed that has no id and is not the first one with its tag? No path leads to it."""
    wanted = {id(child) for child in after.children}
    seen: set[str] = set()
    for child in before.children:
        if not child.get(ID) and child.tag in seen and id(child) not in wanted:
            return True
        seen.add(child.tag)
    return False


def _path(parent: str, element: Element) -> str:
    name = element.get(ID)
    return f"{parent}/{element.tag}[@id='{name}']" if name else f"{parent}/{element.tag}"


def _change(operation: str, path: str, position: int | None = None, created: Element | None = None) -> Element:
    attributes = {"operation": operation, "path": path}
    if position is not None:
        attributes["position"] = str(position)
    return Element("change", attributes, children=[] if created is None else [created])


def _modification(before: Element, after: Element, path: str) -> Element:
    change = _change("modify", path)
    change.children = [
        Element("change-list", {}, children=list(_attributes(before, after))),
        Element("change-result", {}, children=[Element(after.tag, after.attributes)]),
    ]
    return change


def _attributes(before: Element, after: Element) -> Iterator[Element]:
    for name in {**before.attributes, **after.attributes}:
        value = after.get(name)
        if value is None:
            yield Element("change-attr", {"name": name, "operation": "unset"})
        elif before.get(name) != value:
            yield Element("change-attr", {"name": name, "operation": "set", "value": value})
