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
