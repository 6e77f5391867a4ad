"""What a shell shows of its configuration: the objects' ids, and the text."""

from __future__ import annotations

from hashell.outcomes import Listing
from tests.shell.memory import Shell


def ids(shell: Shell) -> list[str]:
    return [found.id for found in shell.client.cib.objects]


def text(shell: Shell, line: str = "configure show") -> str:
    listing = shell.run(line)
    assert isinstance(listing, Listing)
    return listing.text
