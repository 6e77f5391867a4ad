"""The words of ssh and scp, and the answers of several nodes. `hashell.cluster.machines` runs them."""

from __future__ import annotations

import os
from typing import Final

from hashell.client.port import Ended
from hashelld.model.names import DESTINATION


_OPTIONS: Final = ("-o", "BatchMode=yes", "-o", "ConnectTimeout=5")
"""ssh and scp fail rather than ask for a password: a spinner may be on the terminal, or nobody may be there."""
COMMAND_S: Final = 600.0
READ_S: Final = 60.0
"""For a script that only reads."""


def ssh_to(address: str) -> tuple[str, ...]:
    """The words before a command line that is to run at this address."""
    return ("ssh", *_OPTIONS, "--", login(address))


def unreachable(node: str) -> Ended | None:
    """The result for a name that is not given to ssh at all; None if it is."""
    flaw = DESTINATION.flaw(node)
    return Ended(code=None, err=flaw) if flaw else None


def error_of(ended: Ended) -> str:
    """What a failed command said, or else its exit code."""
    return ended.err.strip() or ended.out.strip() or f"exit code {ended.code}"


def login(node: str) -> str:
    """The destination for ssh: NODE or USER@NODE."""
    user = os.environ.get("HASHELL_SSH_USER", "")
    return f"{user}@{node}" if user else node
