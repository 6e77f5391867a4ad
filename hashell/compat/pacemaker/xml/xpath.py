"""All of XPath 1.0, for `cibadmin`. lxml evaluates it with libxml2, as Pacemaker does.

The daemon knows only the simple paths whose cost is bounded, and leaves all others to this module.
"""

from __future__ import annotations

from hashell.compat.run import USAGE, ToolFailed
from hashelld.agents.shims.options import OptionsRefused
from hashelld.answers import cibadmin
from hashelld.cib.xml.tree import Element, text_of


def selected(root: Element, xpath: str) -> list[tuple[Element, ...]]:
    """The elements that an XPath selects, each with those around it. An attribute stands for its element."""
    try:
        return cibadmin.selected(root, xpath)
    except OptionsRefused:
        return _evaluated(root, xpath)


def _evaluated(root: Element, xpath: str) -> list[tuple[Element, ...]]:
    from lxml import etree  # It is slow to load, and agents ask for simple paths in every monitor.

    try:
        tree = etree.fromstring(text_of(root))
        found = tree.getroottree().xpath(xpath)
    except (etree.LxmlError, ValueError) as error:
        raise ToolFailed(USAGE, f"XPath {xpath}: {error}") from None
    if not isinstance(found, list):
        raise ToolFailed(USAGE, f"XPath {xpath}: its result is a value, but must be elements")
    chains = dict(zip(tree.iter(etree.Element), cibadmin.chains_of((root,)), strict=True))
    elements = dict.fromkeys(one.getparent() if getattr(one, "is_attribute", False) else one for one in found)
    if not all(one in chains for one in elements):
        raise ToolFailed(USAGE, f"XPath {xpath}: only elements and attributes can be selected")
    return [chains[one] for one in elements]
