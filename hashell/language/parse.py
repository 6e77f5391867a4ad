"""The parser of the configure language. It continues after an error, so it reports all errors of a text."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from functools import partial
from itertools import pairwise
from types import MappingProxyType
from typing import Final

import msgspec

from hashell.language.administration import read_acl_target, read_alert, read_topology
from hashell.language.bundle import read_bundle
from hashell.language.constraints import read_colocation, read_location, read_order, read_ticket
from hashell.language.cursor import Cursor, SyntaxRefused
from hashell.language.fragment import read_fragment, read_lifetime, read_unknown, tail_of
from hashell.language.objects import (
    read_clone,
    read_group,
    read_master,
    read_monitor,
    read_node,
    read_primitive,
    read_promotable,
    read_properties,
    read_tag,
    read_template,
)
from hashell.language.rights import read_role
from hashell.language.tokens import Word, scan
from hashell.language.tree import Fragment, Item, Monitor, Statement
from hashelld.cib.diagnostic import Diagnostic, suggest
from hashelld.cib.document import OP_DEFAULTS, PROPERTY, RSC_DEFAULTS, Properties
from hashelld.model.administration import Alert
from hashelld.model.constraint import Colocation, Location, Order, TicketConstraint
from hashelld.model.node import Node
from hashelld.model.resource import Bundle, Clone, Group, Primitive, Template


_READERS: Final = MappingProxyType[str, Callable[[Cursor], Item]](
    {
        "node": read_node,
        "primitive": read_primitive,
        "rsc_template": read_template,
        "group": read_group,
        "clone": read_clone,
        "promotable": read_promotable,
        "ms": read_master,
        "master": read_master,
        "bundle": read_bundle,
        "tag": read_tag,
        "location": read_location,
        "colocation": read_colocation,
        "collocation": read_colocation,
        "order": read_order,
        "rsc_ticket": read_ticket,
        "fencing_topology": read_topology,
        "fencing-topology": read_topology,
        "property": partial(read_properties, kind=PROPERTY),
        "rsc_defaults": partial(read_properties, kind=RSC_DEFAULTS),
        "op_defaults": partial(read_properties, kind=OP_DEFAULTS),
        "alert": read_alert,
        "role": read_role,
        "acl_target": read_acl_target,
        "acl_group": partial(read_acl_target, is_group=True),
        "monitor": read_monitor,
        "xml": read_fragment,
    }
)

KEYWORDS: Final = tuple(_READERS)
"""The keywords with which statements begin."""

_BEGINNINGS: Final = frozenset(KEYWORDS) | {"commit", "verify", "show", "exit", "quit", "bye", "end", "up"}
"""What lines begin with: statements, and the commands that often follow them."""

_GONE: Final = {"user": "use role and acl_target to define users and their rights"}


def parse_text(text: str) -> tuple[list[Statement], list[Diagnostic]]:
    """Parse a text: returns the valid statements and the errors of all others, both in the order of the text."""
    lines, found = scan(text)
    statements: list[Statement] = []
    for line in lines:
        try:
            statements.append(parse_words(line.words, line.comments))
        except SyntaxRefused as refused:
            found.extend(refused.diagnostics)
    found.sort(key=lambda d: (d.line, d.column))
    return statements, found


def parse_words(words: tuple[Word, ...], comments: tuple[str, ...] = ()) -> Statement:
    """Parse a statement; raises `SyntaxRefused` if it has errors."""
    keyword = words[0].text.lower()
    reader = _READERS.get(keyword)
    if reader is None:
        hint = _GONE.get(keyword) or suggest(keyword, KEYWORDS)
        raise SyntaxRefused((words[0].diagnostic("unknown-statement", f"unknown statement '{words[0].text}'", hint),))
    at = len(words) if reader is read_fragment else tail_of(words)
    cursor = Cursor(words[:at])
    item: Item | None = None
    with suppress(SyntaxRefused):  # The errors are in the cursor.
        item = reader(cursor)
        cursor.finish()
    joined = _joined(words) if cursor.found or cursor.doubts else None
    if joined is not None or item is None or cursor.found:
        raise SyntaxRefused(tuple(cursor.found) if joined is None else (joined,))
    if at < len(words):
        item = _with_tail(item, Cursor((words[at - 1], *words[at:])))
    return Statement(words, _with_comments(item, comments), tuple(cursor.doubts))


def _joined(words: tuple[Word, ...]) -> Diagnostic | None:
    """The likely cause of errors: a backslash at the end of a line that joins the next statement to this one."""
    for before, word in pairwise(words):
        is_new_line = word.line > before.line and word.column <= words[0].column  # Further words are indented.
        if is_new_line and not word.is_quoted and word.text.lower() in _BEGINNINGS:
            message = f"line {before.line} ends with a backslash, so '{word.text}' became part of its statement"
            return word.diagnostic("joined-lines", message, f"remove the backslash at the end of line {before.line}")
    return None


def _with_tail(item: Item, cursor: Cursor) -> Item:
    if isinstance(item, Location | Colocation | Order | TicketConstraint):
        lifetime = read_lifetime(cursor)
        item = msgspec.structs.replace(item, lifetime=lifetime)
    if isinstance(
        item,
        Node | Primitive | Template | Group | Clone | Bundle | Location | Colocation | Order | TicketConstraint
        | Properties | Alert,
    ):  # fmt: skip
        item = msgspec.structs.replace(item, unknown=read_unknown(cursor))
    cursor.finish()
    if cursor.found:
        raise SyntaxRefused(tuple(cursor.found))
    return item


def _with_comments(item: Item, comments: tuple[str, ...]) -> Item:
    if not comments or isinstance(item, Monitor):
        return item
    if isinstance(item, Fragment):
        *inner, outer = item.objects
        outer = msgspec.structs.replace(outer, comments=(*comments, *outer.comments))
        return Fragment(objects=(*inner, outer))
    return msgspec.structs.replace(item, comments=comments)
