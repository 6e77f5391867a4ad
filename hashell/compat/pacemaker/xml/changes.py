"""Changes of a CIB's XML tree, as `cibadmin` makes them: create, modify, replace, delete, and patches of `crm_diff`."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import Final

from hashell.compat.run import EXISTS, NOT_FOUND, OLD, USAGE, ToolFailed
from hashelld.answers.cibadmin import chains_of
from hashelld.cib.xml.tree import Element, text_of
from hashelld.model.number import is_number


_STEP: Final = re.compile(r"/([\w.-]+)(?:\[@id='([^']*)'\])?")
_OBJECT_DEPTH: Final = 3
"""The children of `/cib/configuration/SECTION` are objects."""


def _append(parent: Element, *children: Element) -> None:
    parent.children = [*parent.children, *children]


def found_in(place: Element, wanted: Element) -> tuple[Element, ...]:
    """The element with the same tag and id, with those around it; without an id, that with the same tag. Or empty."""
    name = wanted.get("id")
    return next((c for c in chains_of((place,)) if c[-1].tag == wanted.tag and name in (None, c[-1].get("id"))), ())


def create(root: Element, place: Element, wanted: Element) -> None:
    """Add an object to a section; or all objects in an element that has the tag of the section."""
    if place is root:
        raise ToolFailed(USAGE, "name the section of the new object with --scope")
    for one in wanted.children if wanted.tag == place.tag else (wanted,):
        if found_in(root, one):
            raise ToolFailed(EXISTS, "Call failed: File exists")
        _append(place, one)


def merge(known: Element, wanted: Element) -> None:
    """Change the attributes and children that are given, and leave all others. `name++` counts an attribute up."""
    for name, value in wanted.attributes.items():
        counted = re.fullmatch(rf"{re.escape(name)}\+(?:\+|=(-?\d{{1,18}}))", value)
        old = known.get(name) or ""
        number = int(old) if is_number(old.removeprefix("-")) else 0
        known.attributes[name] = value if counted is None else str(number + int(counted[1] or 1))
    for child in wanted.children:
        same = [c for c in known.children if c.tag == child.tag and c.get("id") == child.get("id")]
        if same:
            merge(same[0], child)
        else:
            _append(known, child)


def delete(place: Element, wanted: Element) -> None:
    """Delete the first element with this tag and these attributes. That there is none is not an error."""
    if wanted.tag == place.tag:
        for child in wanted.children:
            delete(place, child)
        return
    for chain in chains_of((place,)):
        known = chain[-1]
        if known.tag == wanted.tag and wanted.attributes.items() <= known.attributes.items():
            remove(chain)
            return


def remove(chain: Sequence[Element]) -> None:
    """Remove the last element of a chain from the one around it."""
    if len(chain) == 1:
        raise ToolFailed(USAGE, "<cib> itself cannot be deleted")
    *_, parent, last = chain
    parent.children = [child for child in parent.children if child is not last]


# Patches.


def difference_of(old: Element, new: Element) -> Element | None:
    """The patch (format 2) from one CIB to another; None if the configurations are the same.

    It names single values where it can, so that it leaves alone what others have changed in the same object.
    """
    before, after = (root.child("configuration") or Element("configuration", {}) for root in (old, new))
    changes = sorted(_changes(before, after, "/cib/configuration"), key=lambda one: one.get("operation") != "delete")
    if not changes:
        return None
    names = ("admin_epoch", "epoch", "num_updates")
    versions = [
        Element(tag, {name: root.get(name) or "0" for name in names})
        for tag, root in (("source", old), ("target", new))
    ]
    return Element("diff", {"format": "2"}, children=[Element("version", {}, children=versions), *changes])


def _changes(old: Element, new: Element, path: str) -> Iterator[Element]:
    """The changes of two versions of an element. A child that cannot be changed in place is made anew."""
    if old.attributes != new.attributes:
        yield _modified(old, new, path)
    before, after = ({_step(child): child for child in one.children} for one in (old, new))
    is_section = path.count("/") < _OBJECT_DEPTH
    kept = {step for step in before if step in after and _is_alike(before[step], after[step], is_section=is_section)}
    for step in before:
        if step not in kept:
            yield Element("change", {"operation": "delete", "path": f"{path}/{step}"})
    for at, (step, child) in enumerate(after.items()):
        if step in kept:
            yield from _changes(before[step], child, f"{path}/{step}")
        else:
            yield Element("change", {"operation": "create", "path": path, "position": str(at)}, children=[child])


def _is_alike(old: Element, new: Element, *, is_section: bool) -> bool:
    """Does each child have a path of its own, and its old place among the others? In a section, no place counts."""
    before, after = ([_step(child) for child in one.children] for one in (old, new))
    if is_section or text_of(old) == text_of(new):
        return True
    is_unique = len(set(before)) == len(before) and len(set(after)) == len(after)
    is_in_order = [step for step in before if step in after] == [step for step in after if step in before]
    return is_unique and is_in_order and list(old.comments) == list(new.comments)


def _modified(old: Element, new: Element, path: str) -> Element:
    changed = [
        {"name": name, "operation": "set", "value": value}
        for name, value in new.attributes.items()
        if old.get(name) != value
    ]
    changed += [{"name": name, "operation": "unset"} for name in old.attributes if name not in new.attributes]
    listed = Element("change-list", {}, children=[Element("change-attr", one) for one in changed])
    result = Element("change-result", {}, children=[Element(new.tag, new.attributes)])
    return Element("change", {"operation": "modify", "path": path}, children=[listed, result])


def _step(element: Element) -> str:
    name = element.get("id")
    return element.tag if name is None else f"{element.tag}[@id='{name}']"


def patch(root: Element, diff: Element) -> None:
    """Apply a patch. It is refused if the configuration has changed since the version that it was made from."""
    if diff.tag != "diff" or diff.get("format") != "2":
        raise ToolFailed(USAGE, f"<{diff.tag}> is not a patch of crm_diff (format 2)")
    version = diff.child("version")
    source = None if version is None else version.child("source")
    if source is not None and source.get("epoch") != root.get("epoch"):
        raise ToolFailed(OLD, "Call failed: Update was older than existing configuration")
    for change in diff.all("change"):
        _apply(root, change)


def _apply(root: Element, change: Element) -> None:
    chain = _at(root, change.demand("path"))
    if len(chain) == 1 and change.get("operation") == "modify":
        return  # The attributes of <cib> itself are versions, which a commit raises by itself.
    known = chain[-1]
    match change.get("operation"):
        case "create":
            if {_step(one) for one in change.children if one.get("id")} & {_step(one) for one in known.children}:
                raise ToolFailed(EXISTS, "Call failed: Application of update diff failed: File exists")
            at = _position(change.get("position") or str(len(known.children)))
            known.children = [*known.children[:at], *change.children, *known.children[at:]]
        case "delete":
            remove(chain)
        case "move":
            remove(chain)
            at, parent = _position(change.demand("position")), chain[-2]
            parent.children = [*parent.children[:at], known, *parent.children[at:]]
        case "modify":
            for listed in change.all("change-list"):
                _set_attributes(known, listed.all("change-attr"))
        case other:
            raise ToolFailed(USAGE, f"a patch cannot {other} anything")


def _set_attributes(known: Element, changes: list[Element]) -> None:
    for each in changes:
        if each.get("operation") == "unset":
            known.attributes.pop(each.demand("name"), None)
        else:
            known.attributes[each.demand("name")] = each.get("value") or ""


def _at(root: Element, path: str) -> list[Element]:
    """The elements on a path like `/cib/configuration/constraints/rsc_location[@id='x']`."""
    steps = _STEP.findall(path)
    chain = [root]
    for tag, name in steps[1:]:
        found = [c for c in chain[-1].children if c.tag == tag and (not name or c.get("id") == name)]
        if not found:
            raise ToolFailed(NOT_FOUND, f"Call failed: Application of update diff failed: there is no {path}")
        chain.append(found[0])
    return chain


def _position(text: str) -> int:
    if not is_number(text.removeprefix("-")):
        raise ToolFailed(USAGE, f"the position '{text}' in the patch is not a number")
    return int(text)
