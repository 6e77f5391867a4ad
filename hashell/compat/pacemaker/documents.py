"""The `<cib>` of a live cluster, and the edits that make the cluster follow a change of it."""

from __future__ import annotations

from collections.abc import Callable

from hashell.compat.run import ERROR, INVALID, ToolFailed
from hashelld.cib.diff import difference
from hashelld.cib.document import Cib
from hashelld.cib.edit import Edit
from hashelld.cib.view import ClusterView
from hashelld.cib.xml.document import read_whole
from hashelld.cib.xml.tree import Element, XmlImpossible, XmlRefused
from hashelld.cib.xml.write_status import written_view
from hashelld.model.node import Node


def document_of(view: ClusterView, serial: int) -> Element:
    """The configuration and the state as Pacemaker would write them."""
    try:
        return written_view(view, serial)
    except XmlImpossible as impossible:
        raise ToolFailed(ERROR, f"the configuration cannot be written as XML: {impossible}") from None


def edits_of(view: ClusterView, serial: int, change: Callable[[Element], None]) -> tuple[Edit, ...]:
    """What the function changes in the `<cib>`, as edits of the configuration."""
    tree = document_of(view, serial)
    before = parsed(tree)
    change(tree)
    known = {node.id for node in view.cib.nodes}
    # The document also lists members that are not configured.
    old, new = (
        Cib(tuple(found for found in cib.objects if not isinstance(found, Node) or found.id in known))
        for cib in (before, parsed(tree))
    )
    return difference(old, new)


def parsed(tree: Element) -> Cib:
    """The configuration in a `<cib>`; `ToolFailed` if it is invalid."""
    try:
        return read_whole(tree)
    except XmlRefused as refusal:
        raise ToolFailed(INVALID, f"Update does not conform to the configured schema: {refusal.text}") from None
