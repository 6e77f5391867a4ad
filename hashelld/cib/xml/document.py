"""Reads and writes a complete `<cib>`. Everything outside the configuration is kept as it was written."""

from __future__ import annotations

import msgspec

from hashelld.cib.document import Cib
from hashelld.cib.xml.read import read_configuration
from hashelld.cib.xml.tree import Element, read_tree, text_of
from hashelld.cib.xml.write import configuration
from hashelld.model.number import is_number


_STATUS = "status"
_CONFIGURATION = "configuration"


class XmlDocument(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """The content of a `<cib>`. Equal documents have equal configurations, versions and status sections."""

    cib: Cib
    attributes: tuple[tuple[str, str], ...] = ()
    """The attributes of the `<cib>` element (epochs, schema, last author…) in the order written."""
    status: str = "<status/>\n"
    """The status section as XML, one element per line."""


def read_document(text: str) -> XmlDocument:
    """Read a document; raises `XmlRefused` for anything that could not be written back.

    Comments, white space between elements, empty elements without a meaning, and the order of sections and of different
    children of an object are not kept. Some values are normalized: booleans of constraints, `+INFINITY`, an order's
    `score` (which becomes its `kind`), `type="member"` of nodes, and the ids of selected attributes of alerts.
    """
    root = read_tree(text)
    return document_of(root, read_whole(root))


def document_of(root: Element, cib: Cib) -> XmlDocument:
    """Combine a configuration with everything else in the tree of its `<cib>`."""
    status = root.child(_STATUS) or Element(_STATUS, {})
    return XmlDocument(cib=cib, attributes=tuple(root.attributes.items()), status=text_of(status))


def read_whole(root: Element) -> Cib:
    """Read the configuration in the tree of a `<cib>`; raises `XmlRefused` as `read_document` does."""
    if root.tag != "cib":
        root.refuse(f"the root element is <{root.tag}>, not <cib>")
    tags: set[str] = set()
    for child in root.children:
        if child.tag not in (_CONFIGURATION, _STATUS):
            child.refuse(f"<{child.tag}> in <cib> is not supported")
        if child.tag in tags:
            child.refuse(f"<cib> has a second <{child.tag}>")
        tags.add(child.tag)
    return read_configuration(root, is_strict=True)


def read_any(root: Element) -> Cib:
    """Read the configuration in the tree of a `<cib>` or a `<configuration>`; raises `XmlRefused`."""
    return read_whole(root) if root.tag == "cib" else read_configuration(root, is_strict=True)


def raise_epoch(root: Element) -> None:
    """Count one more change of the configuration in a `<cib>`."""
    epoch = root.get("epoch") or ""
    root.attributes |= {"epoch": str(int(epoch) + 1 if is_number(epoch) else 1), "num_updates": "0"}


def write_document(document: XmlDocument) -> str:
    """Write a document as text. Reading the text gives an equal document. Raises `XmlImpossible`."""
    children = [configuration(document.cib), read_tree(document.status)]
    return text_of(Element("cib", dict(document.attributes), children=children), is_exact=True)
