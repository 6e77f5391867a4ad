"""The blocks of the guide for new users, hashell-guide(7)."""

from __future__ import annotations

import re

from tests.labs.loopback import ROOT
from tests.manual.pages import examples_of


def blocks_of(text: str) -> list[str]:
    """The blocks of a page that are to be typed."""
    return [example.text for example in examples_of(text) if example.tag == "sh"]


GUIDE = (ROOT / "man" / "hashell-guide.7.md").read_text(encoding="utf-8")
BLOCKS = blocks_of(GUIDE)
ON_DEBIAN_12 = {"fence-agents-ipmilan": "fence-agents"}
"""What the guide says to write there."""


def script(block: str, addresses: dict[str, str]) -> str:
    """A block as a script, with other addresses or names."""
    for written, real in addresses.items():
        block = re.sub(rf"{re.escape(written)}(?!\d)", real, block)
    return f"set -e\n{block}"
