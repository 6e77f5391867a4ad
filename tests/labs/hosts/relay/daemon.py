"""`hashelld` in the place of its stub."""

from __future__ import annotations

from hashelld.cli import entry
from tests.labs.hosts.relay.fork import replace_stub


if __name__ == "__main__":
    replace_stub()
    entry()
