"""`cibadmin`: the configuration and state as XML, and changes of the configuration."""

from __future__ import annotations

import sys
from pathlib import Path
from typing import Final

from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.pacemaker.xml_changes import create, delete, modify, patch, remove, replace
from hashell.compat.run import ERROR, INVALID, USAGE, Answer, ToolFailed
from hashelld.agents.shims.options import Options
from hashelld.answers.cibadmin import CIBADMIN, query, selected
from hashelld.cib.xml.tree import Element, XmlRefused, read_tree


OPTIONS: Final = CIBADMIN


def answer(cluster: Cluster, options: Options) -> Answer:
    """Answer a query, or make a change."""
    if "query" in options:
        found = query(cluster.document(), options)
        return Answer(found.out, found.err, found.code)
    if "delete" in options or "delete-all" in options:
        cluster.change(lambda root: _delete(root, options))
        return Answer()
    name = next((name for name in ("patch", "create", "modify", "replace") if name in options), None)
    if name is None:
        raise ToolFailed(USAGE, "hashell supports only -Q, -C, -M, -R, -D and --patch")
    given = _given(options)
    is_copy = name == "patch" or (name == "replace" and given.tag != "nvpair")
    notes = cluster.change(
        lambda root: _change(root, name, given, options), is_copy=is_copy, is_forced="force" in options
    )
    return Answer(err="".join(f"cibadmin: {note}\n" for note in notes))


def _given(options: Options) -> Element:
    """The XML in the arguments, in a file or in the standard input."""
    text, path = options.value("text"), options.value("file")
    try:
        if text is None:
            text = Path(path).read_text(encoding="utf-8") if path else sys.stdin.read()
        return read_tree(text)
    except OSError as failure:
        raise ToolFailed(ERROR, f"{path}: {failure.strerror}") from None
    except XmlRefused as refusal:
        raise ToolFailed(INVALID, f"Couldn't parse input XML: {refusal}") from None


def _delete(root: Element, options: Options) -> None:
    xpath = options.value("xpath")
    if xpath is None:
        delete(root, _given(options))
        return
    chains = selected(root, xpath)
    for chain in chains if "delete-all" in options else chains[:1]:
        remove(chain)


def _change(root: Element, name: str, given: Element, options: Options) -> None:
    scope = options.value("scope") or ""
    match name:
        case "patch":
            patch(root, given)
        case "create":
            create(root, scope, given)
        case "modify":
            modify(root, scope, given, may_create="may-create" in options)
        case _:
            replace(root, given)
