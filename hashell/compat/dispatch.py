"""Runs one of the programs on a cluster, and turns errors into what the original says."""

from __future__ import annotations

import sys
from typing import Final

from hashell.compat.connection import session_here
from hashell.compat.run import ERROR, Answer, BadOptions, complaint, print_answer, run_tool
from hashell.errors import HashellError, Unreachable
from hashell.session import Session


_PLACES: Final = {
    "corosync-quorumtool": ("corosync_quorumtool", "answer"),
    "corosync-cfgtool": ("corosync_cfgtool", "answer"),
    "clustat": ("clustat", "answer"),
    "clusvcadm": ("clusvcadm", "answer"),
    "cman_tool": ("cman_tool", "answer"),
    "cl_status": ("cl_status", "answer"),
    "hb_standby": ("hb_standby", "hand_over"),
    "hb_takeover": ("hb_standby", "take_over"),
}
"""For each program, the module and the function that answers."""
NOT_CONNECTED: Final = {
    "corosync-quorumtool": "Cannot initialize QUORUM service",
    "corosync-cfgtool": "Could not initialize corosync configuration API",
    "clustat": "Could not connect to CMAN",
    "clusvcadm": "Could not connect to cluster service",
    "cman_tool": "cman_tool: Cannot open connection to cman, is it running ?",
}
"""What the originals say if there is no cluster: scripts search for it."""


def answered(name: str, words: tuple[str, ...], session: Session) -> Answer:
    """The answer to a command line."""
    try:
        return run_tool(*_PLACES[name], session, words)
    except BadOptions as refusal:
        return Answer(err=f"{name}: {refusal}\n{refusal.usage}", code=ERROR)
    except Unreachable as silence:
        return complaint(NOT_CONNECTED.get(name, name), silence, ERROR)
    except HashellError as refusal:
        return complaint(name, refusal, ERROR)


def main() -> int:
    """Print the answer and return the exit code."""
    _, name, *words = sys.argv
    if name == "crm":
        from hashell.compat.crmsh import program

        return program.main(words)
    try:
        answer = answered(name, tuple(words), session_here())
    except HashellError as refusal:  # The settings or the variables are wrong.
        answer = complaint(name, refusal, ERROR)
    return print_answer(answer)
