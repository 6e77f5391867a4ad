"""`cibadmin`: its options, and its queries for parts of a `<cib>`."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from hashelld.agents.shims.options import Known, Options, OptionsRefused
from hashelld.agents.shims.requests import NO_SUCH, NOT_FOUND, FixedAnswer
from hashelld.cib.rights.xpath import XPathRefused, parse_xpath, selects
from hashelld.cib.xml.tree import Element, text_of


CIBADMIN: Final = Known(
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


def query(root: Element, options: Options) -> FixedAnswer:
    """The `<cib>`, or the parts of it that the options select. Raises `OptionsRefused`."""
    xpath, scope = options.value("xpath"), options.value("scope") or ""
    if xpath is None:
        return FixedAnswer(out=text_of(_shown(section(root, scope), options)))
    chains = selected(root, xpath)
    if not chains:
        return FixedAnswer(NOT_FOUND, err=f"cibadmin: Call failed: {NO_SUCH}\n")
    if "path" in options:
        return FixedAnswer(out="".join(f"{_path(chain)}\n" for chain in chains))
    found = [_shown(chain[-1], options) for chain in chains]
    return FixedAnswer(out=text_of(found[0] if len(found) == 1 else Element("xpath-query", {}, children=found)))


def _shown(element: Element, options: Options) -> Element:
    return Element(element.tag, element.attributes) if "no-children" in options else element


def _path(chain: tuple[Element, ...]) -> str:
    steps = (f"{found.tag}[@id='{name}']" if (name := found.get("id")) else found.tag for found in chain)
    return "".join(f"/{step}" for step in steps)


def selected(root: Element, xpath: str) -> list[tuple[Element, ...]]:
    """The elements that an XPath selects, each with those around it, the root first."""
    try:
        paths = parse_xpath(xpath)
    except XPathRefused as refusal:
        raise OptionsRefused(f"XPath {xpath}: {refusal}") from None
    return [chain for chain in chains_of((root,)) if selects(paths, chain)]


def chains_of(chain: tuple[Element, ...]) -> Iterator[tuple[Element, ...]]:
    """The last element of a chain and all below it, each with those around it."""
    yield chain
    for child in chain[-1].children:
        yield from chains_of((*chain, child))


def section(root: Element, name: str) -> Element:
    """A section of the configuration, `configuration`, `status` or `cib`; a missing section is added."""
    if name in ("cib", "all", ""):
        return root
    if name == "status":
        return _child(root, name)
    whole = _child(root, "configuration")
    return whole if name == "configuration" else _child(whole, name)


def _child(parent: Element, tag: str) -> Element:
    found = parent.child(tag)
    if found is None:
        found = Element(tag, {})
        parent.children = [*parent.children, found]
    return found
