"""The kinds of login, the nodes that have them, and the commands that each file of the walk tries on all of them."""

from __future__ import annotations

from enum import StrEnum


class Kind(StrEnum):
    """A way in which a login differs from root's on a fresh Debian."""

    GREETING = "a greeting in the shell's start file"
    FISH = "fish as the login shell"
    CSH = "csh as the login shell"
    TERMINAL = "RequestTTY force"
    REMOTE_COMMAND = "RemoteCommand"
    JUMP = "ProxyJump"
    SUDO = "sudo -n"


LOGINS = {
    "node1": frozenset({Kind.GREETING}),
    "node2": frozenset({Kind.FISH, Kind.GREETING, Kind.TERMINAL}),
    "node3": frozenset({Kind.CSH, Kind.GREETING, Kind.REMOTE_COMMAND, Kind.JUMP, Kind.SUDO}),
}
"""Commands run on node1, so one run meets all kinds. RemoteCommand would hide RequestTTY, so they are apart."""

OF_NODES = (
    *("cluster init --ssh", "cluster run", "cluster copy", "cluster diff", "cluster diff --checksum"),
    *("cluster start", "cluster stop", "cluster restart", "cluster enable", "cluster disable"),
    *("script verify", "script run", "resource secret stash", "cluster health --fencing"),
    *("cluster backup", "cluster restore", "cluster reconfigure", "cluster rolling", "report"),
    *("cluster sbd setup", "cluster sbd", "cluster health", "cluster readiness", "cluster readiness --deep", "--host"),
)
OF_VOTES = (
    *("cluster init --arbiter", "cluster quorum set disk", "cluster add --arbiter", "cluster remove"),
    *("cluster add --remote", "cluster replace"),
)
OF_THE_MOVE = ("cluster import pacemaker", "cluster export pacemaker")
WALKED = (*OF_NODES, *OF_VOTES, *OF_THE_MOVE)

NOT_WALKED = {
    "cluster join": "It runs scripts only on its own machine.",
    "cluster token": "It runs scripts only on its own machine.",
    "resource rebuild": "It needs PostgreSQL: see tests/databases/postgresql/test_rebuild.py.",
    "stonith test": "It only calls what `cluster health --fencing` calls.",
    "node delete": "It only calls `cluster remove`.",
}
"""Commands that can reach ssh by their code, each with the reason why the walk leaves it out."""


def row_of(words: tuple[str, ...], rows: tuple[str, ...]) -> str:
    """The longest row whose words are all on this command line; empty if there is none."""
    fitting = [row for row in rows if set(row.split()) <= set(words)]
    return max(fitting, key=len, default="")
