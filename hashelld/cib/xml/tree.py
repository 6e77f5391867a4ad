"""Reads XML into a tree of elements with line numbers, and writes it.

Only elements, attributes and comments are kept. Document types, and with them entities, are refused. Processing
instructions and text between elements have no meaning in a configuration and are dropped.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from typing import Final, NoReturn
from xml.parsers import expat

import msgspec

from hashelld.model.controls import UNSEEN, is_plain
from hashelld.model.pattern import pattern


LENGTH_MAX: Final = 64 << 20
DEPTH_MAX: Final = 64
ELEMENTS_MAX: Final = 2_000_000
_ESCAPES: Final = str.maketrans(
    {"&": "&amp;", "<": "&lt;", ">": "&gt;", '"': "&quot;", "\n": "&#10;", "\r": "&#13;", "\t": "&#9;"}
)
_SPECIAL: Final = re.compile('[&<>"]')
_ILLEGAL: Final = pattern("[\x00-\x08\x0b\x0c\x0e-\x1f\ufffe\uffff\ud800-\udfff]")


class XmlRefused(Exception):
    """The text is not valid XML or not a supported configuration. `line` counts from 1."""

    def __init__(self, line: int, text: str) -> None:
        self.line, self.text = line, text
        super().__init__(f"line {line}: {text}")


class XmlImpossible(Exception):
    """A value cannot be written as XML, for example because of a control character."""


class Element(msgspec.Struct, gc=False):
    """An XML element. Text between elements is not kept."""

    tag: str
    attributes: dict[str, str]
    line: int = 0
    children: Sequence[Element] = ()
    comments: Sequence[tuple[int, str]] = ()
    """The comments directly inside the element, each with the number of children before it."""
    text: str = ""
    """The content of an element without children. It is only written: no element of a CIB has any."""

    def get(self, name: str) -> str | None:
        """An attribute; None if it is missing."""
        return self.attributes.get(name)

    def demand(self, name: str) -> str:
        """A required attribute."""
        value = self.attributes.get(name)
        if value is None:
            self.refuse(f"<{self.tag}> has no attribute '{name}'")
        return value

    def identity(self) -> str:
        """The id, which is required and must not be empty."""
        value = self.demand("id")
        if not value:
            self.refuse(f"the id of <{self.tag}> is empty")
        return value

    def child(self, tag: str) -> Element | None:
        """The first child with this tag."""
        for child in self.children:
            if child.tag == tag:
                return child
        return None

    def all(self, tag: str) -> list[Element]:
        """All children with this tag."""
        return [child for child in self.children if child.tag == tag]

    def picked(self, names: Collection[str]) -> tuple[tuple[str, str], ...]:
        """The attributes with these names, in the order written."""
        return tuple([pair for pair in self.attributes.items() if pair[0] in names])

    def refuse(self, text: str) -> NoReturn:
        """Raise `XmlRefused` with the line of this element."""
        raise XmlRefused(self.line, text)


def filled(attributes: Mapping[str, str | None]) -> dict[str, str]:
    """The attributes that have a value."""
    return {name: value for name, value in attributes.items() if value is not None}


def read_tree(text: str) -> Element:
    """Parse a text and return the root element; raises `XmlRefused`."""
    if len(text) > LENGTH_MAX:
        raise XmlRefused(1, f"the text is longer than {LENGTH_MAX} characters")
    try:
        data = text.encode()
    except UnicodeEncodeError:
        raise XmlRefused(1, "the text contains invalid characters") from None
    builder = _Builder()
    try:
        builder.parser.Parse(data, True)  # noqa: FBT003 - expat takes no keywords
    except expat.ExpatError as error:
        reason = expat.ErrorString(error.code)
        raise XmlRefused(max(1, error.lineno), f"not well-formed XML: {reason}, column {error.offset + 1}") from None
    assert builder.root is not None  # Expat refuses a text without a root element.
    return builder.root


class _Builder:
    __slots__ = ("_children", "_count", "_stack", "parser", "root")

    def __init__(self) -> None:
        self.root: Element | None = None
        self._stack: list[Element] = []
        # The children of the elements on the stack. Most elements have none, so a list is created only when needed.
        self._children: list[list[Element] | None] = []
        self._count = 0
        # The text has already been converted to UTF-8, whatever encoding it declares.
        self.parser = expat.ParserCreate("utf-8")
        self.parser.StartElementHandler = self._start
        self.parser.EndElementHandler = self._end
        self.parser.CommentHandler = self._comment
        self.parser.StartDoctypeDeclHandler = self._doctype

    def _start(self, tag: str, attributes: dict[str, str]) -> None:
        element = Element(tag, attributes, self.parser.CurrentLineNumber)
        if self._stack:
            siblings = self._children[-1]
            if siblings is None:
                self._stack[-1].children = self._children[-1] = [element]
            else:
                siblings.append(element)
        else:
            self.root = element
        self._stack.append(element)
        self._children.append(None)
        self._count += 1
        if len(self._stack) > DEPTH_MAX:
            element.refuse(f"elements are nested more than {DEPTH_MAX} levels deep")
        if self._count > ELEMENTS_MAX:
            element.refuse(f"there are more than {ELEMENTS_MAX} elements")

    def _end(self, _tag: str) -> None:
        self._stack.pop()
        self._children.pop()

    def _comment(self, text: str) -> None:
        if self._stack:
            parent = self._stack[-1]
            found = (len(parent.children), text)
            if isinstance(parent.comments, list):
                parent.comments.append(found)
            else:
                parent.comments = [found]

    def _doctype(self, _name: str, _system: str | None, _public: str | None, _internal: int) -> None:
        raise XmlRefused(self.parser.CurrentLineNumber, "a document type (DOCTYPE) is not allowed: remove it")


def text_of(element: Element, *, is_exact: bool = False) -> str:
    """Write an element as text, one element per line, indented by two spaces.

    A character that XML cannot contain becomes a space: one stored value must not break the tools for everybody.
    With `is_exact`, for a text that takes the place of the configuration, it raises `XmlImpossible`.
    """
    lines: list[str] = []
    _write_lines(lines, element, "")
    text = "".join(lines)
    if is_exact:
        _refuse_illegal(text)
    return writable(text)


def writable(text: str) -> str:
    """The text with a space for each character that XML cannot contain, such as the ESC in an agent's colours."""
    return text if is_plain(text) else _ILLEGAL.sub(" ", text)


def _write_lines(lines: list[str], element: Element, pad: str) -> None:
    attributes = "".join([f' {name}="{_escaped(value)}"' for name, value in element.attributes.items()])
    if not element.children and not element.comments:
        end = f">{_escaped(element.text)}</{element.tag}>" if element.text else "/>"
        lines.append(f"{pad}<{element.tag}{attributes}{end}\n")
        return
    lines.append(f"{pad}<{element.tag}{attributes}>\n")
    inner = pad + "  "
    comments: dict[int, list[str]] = {}
    for place, text in element.comments:
        comments.setdefault(place, []).append(_comment_line(inner, text))
    for place, child in enumerate(element.children):
        lines += comments.get(place, ())
        _write_lines(lines, child, inner)
    lines += comments.get(len(element.children), ())
    lines.append(f"{pad}</{element.tag}>\n")


def _comment_line(pad: str, text: str) -> str:
    """Write a comment. Two hyphens would end it, so a space is put between them."""
    body = re.sub(r"-(?=-|\Z)", "- ", text)
    return f"{pad}<!--{body}-->\n"


def _escaped(value: str) -> str:
    if value.isprintable() and _SPECIAL.search(value) is None:
        return value
    return UNSEEN.sub(lambda found: f"&#{ord(found[0])};", value.translate(_ESCAPES))


def _refuse_illegal(text: str) -> None:
    illegal = None if is_plain(text) else _ILLEGAL.search(text)
    if illegal is not None:
        raise XmlImpossible(f"the character U+{ord(illegal.group()):04X} cannot be written in XML")
