"""The blocks of the guide for new users, hashell-guide(7)."""

from __future__ import annotations

import re

from tests.labs.loopback import ROOT


def blocks_of(text: str) -> list[str]:
    """The blocks of a page that are to be typed."""
    return re.findall(r"^```sh\n(.*?)^```", text, flags=re.DOTALL | re.MULTILINE)


GUIDE = (ROOT / "man" / "hashell-guide.7.md").read_text(encoding="utf-8")
BLOCKS = blocks_of(GUIDE)


def script(block: str, addresses: dict[str, str]) -> str:
    """A block as a script: without prompts, and with other addresses."""
    text = re.sub(r"^\$ ", "", block, flags=re.MULTILINE)
    for written, real in addresses.items():
        text = re.sub(rf"{re.escape(written)}(?!\d)", real, text)
    return f"set -e\n{text}"
