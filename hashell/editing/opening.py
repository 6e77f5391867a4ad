"""Opens a configuration file of any age: old ones are upgraded, and what the user should know about it is said."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping
from typing import Final

import msgspec

from hashell.editing.new_names import as_pacemaker_reads
from hashelld.cib.document import Cib
from hashelld.cib.properties import FENCING, is_set
from hashelld.cib.xml.tree import Element, read_tree, text_of
from hashelld.model.administration import Unmodelled
from hashelld.model.resource import Unknown


_MARKS: Final = (
    "<attributes",
    "<master_slave",
    "from=",
    "from =",
    "-0.6",
    "pacemaker-1.0",
    "have_quorum",
    "ignore_dtd",
)
"""A file of the schemas 0.6 to 1.0 has at least one of these. To search for text is faster than to search the tree."""
_SECTIONS: Final = ("resources", "constraints")
_TAG: Final = re.compile(r"<([^\s/>]+)")


class Opened(msgspec.Struct, frozen=True, gc=False):
    """The configuration, the XML tree that it is from, and sentences about what was changed or is unknown."""

    cib: Cib
    root: Element
    notes: tuple[str, ...] = ()


def opened(text: str, read: Callable[[Element], Cib], into: Cib | None = None) -> Opened:
    """Read a file. `read` makes the configuration from the tree. Raises `XmlRefused`.

    `into` is the configuration into which the file will be merged: what that says about fencing holds, unless the file
    itself says something else.
    """
    root = read_tree(text)
    is_first = False
    changes: tuple[str, ...] = ()
    if any(mark in text for mark in _MARKS):
        from hashell.editing.upgrade.oldest.upgrade import upgrade

        has_fencing = into is not None and is_set(into, FENCING)
        is_first, changes = upgrade(root, has_fencing=has_fencing)
    cib = as_pacemaker_reads(read(root), root.get("crm_feature_set") or "")
    if is_first:
        from hashell.editing.upgrade.upgrade import accepted, upgraded

        cib, more = accepted(cib)
        cib, changes = upgraded(cib), (*changes, *more)
    return Opened(cib, root, (*changes, *_strange(root, cib)))


def _strange(root: Element, cib: Cib) -> Iterator[str]:
    """Sentences about everything among the resources and constraints that is not known, each with its line."""
    whole = {match[1] for found in cib.objects if isinstance(found, Unmodelled) and (match := _TAG.match(found.xml))}
    parts = {
        found.id: unknown for found in cib.objects if isinstance(unknown := getattr(found, "unknown", None), Unknown)
    }
    configuration = root if root.tag == "configuration" else root.child("configuration")
    if configuration is None or not (whole or parts):
        return
    for section in configuration.children:
        if section.tag in _SECTIONS:
            for child in section.children:
                if child.tag in whole:
                    yield _unknown(child.line, f"<{child.tag}> in <{section.tag}>")
            yield from _strange_parts(section, parts)


def _strange_parts(parent: Element, parts: Mapping[str, Unknown]) -> Iterator[str]:
    for element in parent.children:
        unknown = parts.get(element.get("id") or "")
        if unknown is not None:
            for name, _ in unknown.attributes:
                yield _unknown(element.line, f"the attribute '{name}' of <{element.tag}>")
            for child in element.children:
                if text_of(child).rstrip("\n") in unknown.children:
                    yield _unknown(child.line, f"<{child.tag}> in <{element.tag}>")
        yield from _strange_parts(element, parts)


def _unknown(line: int, what: str) -> str:
    return f"line {line}: {what} is unknown: it is kept, but has no effect"
