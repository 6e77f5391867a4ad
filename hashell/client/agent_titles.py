"""What an agent is for, read from its file. To ask hundreds of agents for their metadata would take half a minute."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Final


HEAD_BYTES: Final = 256 * 1024
_TITLES: Final = {
    # An OCF agent prints its metadata from a here-document; its own title stands before those of its parameters.
    b"<resource-agent": re.compile(rb"[^<]*(?:<(?!parameters?\b|shortdesc)[^<]*)*<shortdesc[^>]*>([^<]*)<"),
    b'docs["shortdesc"]': re.compile(rb"""\s*=\s*["']([^"'\n]*)["']"""),
    b"docs['shortdesc']": re.compile(rb"""\s*=\s*["']([^"'\n]*)["']"""),
    b"getinfo-devname)": re.compile(rb'\s*echo\s+"([^"\n]*)"'),
    b"# Short-Description:": re.compile(rb"([^\n]*)"),
    b"\nDescription=": re.compile(rb"([^\n]*)"),
}
"""A mark in the file -> what follows it, with the title. For OCF, fence agents, cluster-glue, LSB and systemd."""
_COMPUTED: Final = re.compile(r"[$`%{&\\]")
"""Signs of a title that the agent puts together when it runs."""


def title_in(path: Path) -> str:
    """The title that is written in the file of an agent or unit; empty if only the agent itself can tell it."""
    try:
        with path.open("rb") as file:
            content = file.read(HEAD_BYTES)
    except OSError:
        return ""
    if content.startswith(b"\x7fELF"):
        return ""
    for mark, title in _TITLES.items():
        at = content.find(mark)
        found = title.match(content, at + len(mark)) if at >= 0 else None
        if found is not None:
            text = " ".join(found[1].decode(errors="replace").split())
            return "" if _COMPUTED.search(text) or not text.isprintable() else text
    return ""
