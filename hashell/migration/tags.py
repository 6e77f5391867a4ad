"""XML whose elements and attributes stand in the account of an import."""

from __future__ import annotations

import re
from bisect import bisect
from collections.abc import Iterator
from typing import Final

import msgspec

from hashell.migration.account import Account, Entry
from hashelld.cib.xml.tree import Element, read_tree
from hashelld.model.number import is_number


_MARKUP: Final = re.compile(
    r"""<!--.*?-->|<!\[CDATA\[.*?]]>|<\?.*?\?>|<([^/](?:"[^"]*"|'[^']*'|[^>"'])*)>""", re.DOTALL
)
_ATTRIBUTE: Final = re.compile(r"""([^\s=]+)\s*=\s*(?:"[^"]*"|'[^']*')""")
_DECLARATION: Final = re.compile(r"\A\s+<\?xml[^>]*>")
"""XML allows nothing before it, but a file that was pasted begins with blanks."""
_ON: Final = ("1", "yes", "on", "true")


class Attribute(msgspec.Struct, frozen=True):
    """The value of an attribute, and its entry in the account."""

    text: str
    entry: Entry


class Tag(msgspec.Struct, frozen=True, eq=False):
    """An element. An empty attribute counts as missing."""

    name: str
    entry: Entry
    attributes: dict[str, Attribute]
    children: tuple[Tag, ...]

    def get(self, key: str) -> str:
        """An attribute; empty if it is missing. This marks nothing in the account."""
        return self.attributes[key].text if key in self.attributes else ""

    def take(self, key: str) -> str:
        """An attribute that is carried over."""
        if self.get(key):
            self.attributes[key].entry.carry()
        return self.get(key)

    def is_on(self, key: str) -> bool:
        """Is a switch on? This marks nothing."""
        return self.get(key).lower() in _ON

    def take_switch(self, key: str) -> bool:
        """A switch that is carried over."""
        return self.take(key).lower() in _ON

    def take_number(self, key: str) -> int | None:
        """A whole number that is carried over. Any other value is not, and so ends in a notice."""
        return int(self.take(key)) if is_number(self.get(key)) else None

    def ignore(self, reason: str, *keys: str) -> None:
        """Those of these attributes that exist have no effect."""
        for key in self.attributes.keys() & keys:
            self.attributes[key].entry.ignore(reason)

    def notice(self, key: str, text: str, *, warns: bool = True) -> None:
        """Tell the user about an attribute, if it has a value."""
        if self.get(key):
            self.attributes[key].entry.notice(text, warns=warns)

    def all(self, *path: str) -> list[Tag]:
        """All elements at this path."""
        found = [self]
        for name in path:
            found = [inner for outer in found for inner in outer.children if inner.name == name]
        return found

    def walk(self) -> Iterator[Tag]:
        """This element and all that are in it."""
        yield self
        for child in self.children:
            yield from child.walk()


def read_tags(text: str, name: str, account: Account) -> Tag:
    """Read a file, and enter each element and attribute with its line. Raises `XmlRefused`."""
    text = _DECLARATION.sub(lambda found: "\n" * found[0].count("\n"), text)
    root = read_tree(text)
    return _tag(root, account.enter(root.tag, f"{name}:{root.line}"), name, _attribute_lines(text))


def _tag(element: Element, entry: Entry, name: str, lines: Iterator[dict[str, int]]) -> Tag:
    line_of = next(lines, {})
    attributes = {
        key: Attribute(value, entry.enter(key, f"{name}:{line_of.get(key, element.line)}"))
        for key, value in element.attributes.items()
    }
    for empty in (attribute for attribute in attributes.values() if not attribute.text):
        empty.entry.ignore("it is empty")
    children = [_tag(child, entry.enter(child.tag, f"{name}:{child.line}"), name, lines) for child in element.children]
    return Tag(element.tag, entry, attributes, tuple(children))


def _attribute_lines(text: str) -> Iterator[dict[str, int]]:
    """For each element of a well-formed text, the lines of its attributes: the parser only tells where it begins."""
    starts = [found.end() for found in re.finditer(r"\A|\r\n?|\n", text)]
    for tag in _MARKUP.finditer(text):
        if tag[1]:
            yield {found[1]: bisect(starts, found.start()) for found in _ATTRIBUTE.finditer(text, *tag.span(1))}
