"""The `<cib>` of a live cluster, and the edits that make the cluster follow a change of it."""

from __future__ import annotations

from msgspec.structs import replace

from hashell.compat.run import ERROR, INVALID, ToolFailed
from hashell.editing.upgrade.schema import VALIDATE_WITH
from hashell.errors import Refused
from hashell.files import read_unpacked
from hashell.session.draft import edited
from hashell.session.session import Session
from hashelld.answers.own_properties import without_own
from hashelld.cib.diff import difference
from hashelld.cib.document import Cib, key_of
from hashelld.cib.edit import Edit, Put
from hashelld.cib.view import ClusterView
from hashelld.cib.xml.document import read_whole
from hashelld.cib.xml.tree import Element, XmlImpossible, XmlRefused, read_tree, writable
from hashelld.cib.xml.write import write_xml
from hashelld.cib.xml.write_status import written_view
from hashelld.model.controls import SIGNS
from hashelld.model.secrecy.values import rewritten
from hashelld.model.text import XML, TextRefused, text_of


def document_of(view: ClusterView, serial: int) -> Element:
    """The configuration and the state as Pacemaker would write them."""
    try:
        return written_view(view, serial)
    except XmlImpossible as impossible:
        raise ToolFailed(ERROR, f"the configuration cannot be written as XML: {impossible}") from None


def document_here(session: Session) -> Element:
    """The `<cib>` of a session's cluster, with the properties that Pacemaker sets itself."""
    applied = session.applied()
    view = replace(session.applied_view(), cib=session.as_tools_show(applied.cib))
    return document_of(view, applied.version.serial)


def empty_document(schema: str | None = None) -> Element:
    """A `<cib>` without any object."""
    root = read_tree(write_xml(Cib()))
    root.attributes |= {VALIDATE_WITH: schema} if schema else {}
    return root


def as_stored(session: Session, wanted: Cib) -> Cib:
    """The cluster's configuration, changed as far as one that was read from XML differs from the cluster's XML.

    XML has another order, numbers for all nodes, and more properties. None of that is a change.
    """
    stored = session.applied().cib
    before = parsed(document_here(session))
    unconfigured = [node for node in before.nodes if stored.node(node.id) is None]
    cluster = session.status().cluster
    old, new = (
        without_own(stored, Cib(tuple(found for found in cib.objects if found not in unconfigured)), cluster)
        for cib in (before, wanted)
    )
    edits = tuple(edit for edit in difference(old, new) if not _is_as_printed(old, edit))
    return edited(stored, edits)


def _is_as_printed(old: Cib, edit: Edit) -> bool:
    """XML has spaces for control characters. An object that comes back so has not been changed."""
    if not isinstance(edit, Put):
        return False
    known = old.find(key_of(edit.object))
    return known != edit.object == rewritten(known, lambda _name, text: writable(text), SIGNS)


def parsed(tree: Element) -> Cib:
    """The configuration in a `<cib>`; `ToolFailed` if it is invalid."""
    try:
        return read_whole(tree)
    except XmlRefused as refusal:
        raise ToolFailed(INVALID, f"Update does not conform to the configured schema: {refusal.text}") from None


def xml_in(path: str) -> str:
    """The text; `-` is standard input. Raises `ToolFailed` if it cannot be read, and `XmlRefused` if it is no text."""
    try:
        return text_of(read_unpacked(path), XML)
    except Refused as refusal:
        raise ToolFailed(ERROR, str(refusal)) from None
    except TextRefused as refusal:
        raise XmlRefused(refusal.line or 1, refusal.reason) from None
