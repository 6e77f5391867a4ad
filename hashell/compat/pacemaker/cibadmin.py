"""`cibadmin`: the configuration and state as XML, and changes of the configuration."""

from __future__ import annotations

from typing import Final

from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.pacemaker.documents import empty_document, xml_in
from hashell.compat.pacemaker.xml import changes as xml_changes
from hashell.compat.pacemaker.xml.xpath import selected
from hashell.compat.run import INVALID, NOT_FOUND, USAGE, Answer, ToolFailed
from hashelld.agents.shims.options import Options
from hashelld.answers.cibadmin import CIBADMIN, query, section
from hashelld.cib.xml.tree import Element, XmlRefused, read_tree, text_of


OPTIONS: Final = CIBADMIN
_VERSIONS: Final = frozenset({"admin_epoch", "epoch", "num_updates", "validate-with", "crm_feature_set"})
"""The attributes of `<cib>` that a change may name without harm: the cluster keeps its own versions."""


def answer(cluster: Cluster, options: Options) -> Answer:
    """Answer a query, or make a change."""
    command = options.command
    if command == "empty":
        return Answer(text_of(empty_document(*options.arguments)))
    if command == "query":
        found = query(cluster.document(), options, selected)
        return Answer(found.out, found.err, found.code)
    given = None if command in ("delete", "delete-all") and "xpath" in options else _given(options)
    is_whole = command == "patch" or (command == "replace" and given is not None and given.tag == "cib")

    def change(root: Element) -> None:
        before = _beside_configuration(root)
        _change(root, given, options)
        if not is_whole and cluster.status() is not None and _beside_configuration(root) != before:
            raise ToolFailed(
                USAGE, "only the configuration can be changed: use crm_attribute, or crm_resource --refresh"
            )

    is_copy = command == "patch" or (command == "replace" and given is not None and given.tag != "nvpair")
    sets_bans = command == "patch" or (given is not None and given.tag in ("rsc_location", "rule", "expression"))
    notes = cluster.change(change, is_copy=is_copy, sets_bans=sets_bans, is_forced="force" in options)
    return Answer(err="".join(f"cibadmin: {note}\n" for note in notes))


def _beside_configuration(root: Element) -> tuple[dict[str, str], str]:
    """What a cluster does not take from a change: its state, and the attributes of `<cib>`."""
    attributes = {name: value for name, value in root.attributes.items() if name not in _VERSIONS}
    return attributes, text_of(section(root, "status"))


def _given(options: Options) -> Element:
    """The XML in the arguments, in a file or in the standard input. Of a whole `<cib>`, only the scope counts."""
    text, path = options.value("text"), options.value("file")
    if sum(name in options for name in ("text", "file", "pipe")) > 1:
        raise ToolFailed(USAGE, "give the XML by one of --xml-text, --xml-file and --xml-pipe")
    try:
        given = read_tree(xml_in(path or "-") if text is None else text)
    except XmlRefused as refusal:
        raise ToolFailed(INVALID, f"Couldn't parse input XML: {refusal}") from None
    return section(given, options.value("scope") or "") if given.tag == "cib" else given


def _change(root: Element, given: Element | None, options: Options) -> None:
    command, xpath = options.command, options.value("xpath")
    if given is None:
        chains = selected(root, xpath or "")
        for chain in chains if command == "delete-all" else chains[:1]:
            xml_changes.remove(chain)
        return
    place = section(root, options.value("scope") or "")
    if command == "patch":
        xml_changes.patch(root, given)
    elif command == "create":
        xml_changes.create(root, place, given)
    elif command in ("delete", "delete-all"):
        xml_changes.delete(place, given)
    else:
        chains = [xml_changes.found_in(place, given)] if xpath is None else [*selected(root, xpath)]
        _update(root, place, chains[0][-1] if chains and chains[0] else None, given, options)


def _update(root: Element, place: Element, known: Element | None, given: Element, options: Options) -> None:
    """Modify or replace the element that was found."""
    if known is None and "may-create" in options:
        xml_changes.create(root, place, given)
    elif known is None:
        raise ToolFailed(NOT_FOUND, "Call failed: No such device or address")
    elif options.command == "modify":
        xml_changes.merge(known, given)
    else:
        known.tag, known.attributes = given.tag, given.attributes
        known.children, known.comments = given.children, given.comments
