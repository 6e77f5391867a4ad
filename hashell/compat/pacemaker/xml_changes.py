"""Changes of a CIB's XML tree, as `cibadmin` makes them: create, modify, replace, delete, and patches of `crm_diff`."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Final

from hashell.compat.run import EXISTS, NOT_FOUND, OLD, USAGE, ToolFailed
from hashelld.answers.cibadmin import chains_of, section
from hashelld.cib.xml.tree import Element, text_of


_STEP: Final = re.compile(r"/([\w.-]+)(?:\[@id='([^']*)'\])?")


def _append(parent: Element, *children: Element) -> None:
    parent.children = [*parent.children, *children]


def _found(root: Element, wanted: Element) -> tuple[Element, ...] | None:
    """The element with the same tag and id; without an id, that with the same tag."""
    name = wanted.get("id")
    return next((c for c in chains_of((root,)) if c[-1].tag == wanted.tag and c[-1].get("id") == name), None)


def create(root: Element, scope: str, wanted: Element) -> None:
    """Add an object to a section."""
    if _found(root, wanted) is not None:
        raise ToolFailed(EXISTS, "Call failed: File exists")
    _append(section(root, scope), wanted)


def modify(root: Element, scope: str, wanted: Element, *, may_create: bool) -> None:
    """Change the attributes and children that are given, and leave all others."""
    found = _found(root, wanted)
    if found is not None:
        _merge(found[-1], wanted)
    elif may_create:
        _append(section(root, scope), wanted)
    else:
        raise ToolFailed(NOT_FOUND, "Call failed: No such device or address")


def _merge(known: Element, wanted: Element) -> None:
    known.attributes |= wanted.attributes
    for child in wanted.children:
        same = [c for c in known.children if c.tag == child.tag and c.get("id") == child.get("id")]
        if same:
            _merge(same[0], child)
        else:
            _append(known, child)


def replace(root: Element, wanted: Element) -> None:
    """Replace an object, a section or the whole document."""
    found = _found(root, wanted) if wanted.tag != root.tag else (root,)
    if found is None:
        raise ToolFailed(NOT_FOUND, "Call failed: No such device or address")
    known = found[-1]
    known.attributes, known.children, known.comments = wanted.attributes, wanted.children, wanted.comments


def delete(root: Element, wanted: Element) -> None:
    """Delete the first element with this tag and these attributes. That there is none is not an error."""
    for chain in chains_of((root,)):
        known = chain[-1]
        if known.tag == wanted.tag and wanted.attributes.items() <= known.attributes.items() and len(chain) > 1:
            remove(chain)
            return


def remove(chain: Sequence[Element]) -> None:
    """Remove the last element of a chain from the one around it."""
    *_, parent, last = chain
    parent.children = [child for child in parent.children if child is not last]


# Patches.


def difference_of(old: Element, new: Element) -> Element | None:
    """The patch (format 2) from one CIB to another, object by object; None if the configurations are the same."""
    before, after = _objects(old), _objects(new)
    changes = [
        Element("change", {"operation": "delete", "path": f"{place}/{_step(known)}"})
        for (place, _, _), known in before.items()
        if text_of(known) != _text(after.get(_key(place, known)))
    ]
    for (place, tag, name), wanted in after.items():
        if text_of(wanted) != _text(before.get((place, tag, name))):
            at = [child.get("id") for child in _section_at(new, place).children].index(wanted.get("id"))
            given = {"operation": "create", "path": place, "position": str(at)}
            changes.append(Element("change", given, children=[wanted]))
    if not changes:
        return None
    names = ("admin_epoch", "epoch", "num_updates")
    versions = [
        Element(tag, {name: root.get(name) or "0" for name in names})
        for tag, root in (("source", old), ("target", new))
    ]
    return Element("diff", {"format": "2"}, children=[Element("version", {}, children=versions), *changes])


_Key = tuple[str, str, str]


def _objects(root: Element) -> dict[_Key, Element]:
    """The objects in the sections of the configuration, by section, tag and id."""
    whole = root.child("configuration") or Element("configuration", {})
    places = {f"/cib/configuration/{part.tag}": part for part in whole.children}
    return {_key(place, found): found for place, part in places.items() for found in part.children}


def _key(place: str, element: Element) -> _Key:
    return place, element.tag, element.get("id") or ""


def _text(element: Element | None) -> str:
    return "" if element is None else text_of(element)


def _step(element: Element) -> str:
    return f"{element.tag}[@id='{element.get('id') or ''}']"


def _section_at(root: Element, path: str) -> Element:
    return section(root, path.rpartition("/")[2])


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
            at = int(change.get("position") or len(known.children))
            known.children = [*known.children[:at], *change.children, *known.children[at:]]
        case "delete":
            remove(chain)
        case "move":
            remove(chain)
            at, parent = int(change.demand("position")), chain[-2]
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
