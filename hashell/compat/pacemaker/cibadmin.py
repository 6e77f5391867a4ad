"""`cibadmin`: the configuration and state as XML, and changes of the configuration."""

from __future__ import annotations

import sys
from pathlib import Path
from typing import Final

from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.pacemaker.xml_changes import create, delete, modify, patch, remove, replace, section, selected
from hashell.compat.run import ERROR, INVALID, NOT_FOUND, USAGE, Answer, ToolFailed
from hashelld.agents.shims.options import Known, Options
from hashelld.cib.xml.tree import Element, XmlRefused, read_tree, text_of


OPTIONS: Final = Known(
    flags={"Q": "query", "query": "query", "C": "create", "create": "create", "M": "modify", "modify": "modify"}
    | {"R": "replace", "replace": "replace", "D": "delete", "delete": "delete", "P": "patch", "patch": "patch"}
    | {"d": "delete-all", "delete-all": "delete-all", "c": "may-create", "allow-create": "may-create"}
    | {"p": "pipe", "xml-pipe": "pipe", "n": "no-children", "no-children": "no-children", "e": "path"}
    | {"node-path": "path", "l": "local", "local": "local", "s": "sync", "sync-call": "sync", "f": "force"}
    | {"force": "force", "V": "verbose", "verbose": "verbose"},
    valued={"X": "text", "xml-text": "text", "x": "file", "xml-file": "file", "o": "scope", "scope": "scope"}
    | {"A": "xpath", "xpath": "xpath", "t": "timeout", "timeout": "timeout", "N": "node", "node": "node"}
    | {"U": "user", "user": "user"},
)


def answer(cluster: Cluster, options: Options) -> Answer:
    """Answer a query, or make a change."""
    if "query" in options:
        return _query(cluster.document(), options)
    if "delete" in options or "delete-all" in options:
        cluster.change(lambda root: _delete(root, options))
        return Answer()
    name = next((name for name in ("patch", "create", "modify", "replace") if name in options), None)
    if name is None:
        raise ToolFailed(USAGE, "hashell supports only -Q, -C, -M, -R, -D and --patch")
    given = _given(options)
    cluster.change(lambda root: _change(root, name, given, options))
    return Answer()


def _query(root: Element, options: Options) -> Answer:
    xpath, scope = options.value("xpath"), options.value("scope") or ""
    if xpath is None:
        return Answer(text_of(_shown(section(root, scope), options)))
    chains = selected(root, xpath)
    if not chains:
        raise ToolFailed(NOT_FOUND, "Call failed: No such device or address")
    if "path" in options:
        return Answer("".join(f"{_path(chain)}\n" for chain in chains))
    found = [_shown(chain[-1], options) for chain in chains]
    return Answer(text_of(found[0] if len(found) == 1 else Element("xpath-query", {}, children=found)))


def _shown(element: Element, options: Options) -> Element:
    return Element(element.tag, element.attributes) if "no-children" in options else element


def _path(chain: tuple[Element, ...]) -> str:
    steps = (f"{found.tag}[@id='{name}']" if (name := found.get("id")) else found.tag for found in chain)
    return "".join(f"/{step}" for step in steps)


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
