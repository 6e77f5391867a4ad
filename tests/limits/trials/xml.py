"""The limits of XML."""

from __future__ import annotations

from pathlib import Path

from hashelld.cib.xml.tree import XmlRefused, read_tree
from tests.limits.trial import trial


def read(text: str) -> str:
    try:
        read_tree(text)
    except XmlRefused as refusal:
        return str(refusal)
    return ""


@trial("hashelld.cib.xml.tree.DEPTH_MAX", place="line 65")
def depth(amount: int, _folder: Path) -> str:
    return read("<a>\n" * amount + "</a>" * amount)


@trial("hashelld.cib.xml.tree.LENGTH_MAX", place="line 1")
def length(amount: int, _folder: Path) -> str:
    return read("<a/>".ljust(amount))


@trial("hashelld.cib.xml.tree.ELEMENTS_MAX", place="line 2")
def elements(amount: int, _folder: Path) -> str:
    return read(f"<a>\n{'<b/>' * (amount - 1)}</a>")
