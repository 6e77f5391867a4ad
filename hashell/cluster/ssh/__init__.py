"""The words of ssh and scp, and the answers of several nodes. `hashell.cluster.machines` runs them."""

from __future__ import annotations

import os
from typing import Annotated, Final

from hashell.client.port import Ended
from hashell.errors import Refused
from hashell.grammar.kinds import Kind, node_candidates
from hashell.outcomes import Outcome
from hashelld.model.names import DESTINATION


_OPTIONS: Final = ("-o", "BatchMode=yes", "-o", "ConnectTimeout=5")
"""ssh and scp fail rather than ask for a password: a spinner may be on the terminal, or nobody may be there."""
COMMAND_S: Final = 600.0
READ_S: Final = 60.0
"""For a script that only reads."""


# Any name is accepted, because the daemon that knows the nodes may be down.
Machine = Annotated[str, Kind(name="node", help="a node's name, as ssh knows it", offer=node_candidates)]

Answers = list[tuple[str, Ended]]
"""The result of a command on each node."""


def ssh_to(address: str) -> tuple[str, ...]:
    """The words before a command line that is to run at this address."""
    return ("ssh", *_OPTIONS, "--", login(address))


def scp_to(node: str, path: str) -> tuple[str, ...]:
    """The words that copy a file, with its mode, to the same absolute path on a node."""
    user, at, host = node.rpartition("@")
    if ":" in host and not host.startswith("["):  # The path begins at the first colon outside of brackets.
        node = f"{user}{at}[{host}]"
    return ("scp", *_OPTIONS, "-p", "--", path, f"{login(node)}:{path}")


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


def refuse_failures(answers: Answers, outcome: Outcome) -> Outcome:
    """Return the outcome, or raise `Refused` with the errors of all nodes where the command failed."""
    errors = [f"{node}: {error_of(ended)}" for node, ended in answers if ended.code != 0]
    if not errors:
        return outcome
    fine = [node for node, ended in answers if ended.code == 0]
    raise Refused("\n".join((*errors, *((f"It succeeded on {', '.join(fine)}.",) if fine else ()))))
