"""Runs one of the programs on a cluster, and turns errors into what the original says."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable
from typing import Final

from hashell.client.variables import shadow_named
from hashell.compat.connection import session_here, with_shadows
from hashell.compat.run import (
    ERROR,
    USAGE,
    Answer,
    BadOptions,
    ToolFailed,
    command_of,
    complaint,
    print_answer,
    run_tool,
)
from hashell.compat.run import NOT_CONNECTED as NO_CONNECTION
from hashell.errors import HashellError, Unreachable
from hashell.session.options import Options
from hashell.session.session import Session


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
_CHANGING: Final = ("clusvcadm", "hb_standby", "hb_takeover")
"""These follow CIB_shadow. The others tell the state of the cluster, and their originals know no shadows."""


def answered(name: str, words: tuple[str, ...], session: Session) -> Answer:
    """The answer to a command line."""
    try:
        session.marking.begin()
        with session.marking.command():
            return run_tool(*_PLACES[name], session, words)
    except BadOptions as refusal:
        return Answer(err=f"{name}: {refusal}\n{refusal.usage}", code=ERROR)
    except Unreachable as silence:
        return complaint(NOT_CONNECTED.get(name, name), silence, ERROR)
    except HashellError as refusal:
        return complaint(name, refusal, ERROR)


def shadow_answer(words: tuple[str, ...], connect: Callable[[], Session]) -> Answer:
    """The answer of `crm_shadow`, with Pacemaker's exit codes."""
    name = "crm_shadow"
    try:
        return run_tool(f"pacemaker.{name}", "answer", connect(), words)
    except BadOptions as refusal:
        return complaint(name, refusal, USAGE)
    except ToolFailed as failure:
        return complaint(name, failure, failure.code)
    except HashellError as refusal:
        return complaint(name, refusal, NO_CONNECTION if isinstance(refusal, Unreachable) else ERROR)


def _session(name: str) -> Session:
    shadow = shadow_named(os.environ) if name in _CHANGING else ""
    return with_shadows(session_here(), shadow) if shadow else session_here()


def main() -> int:
    """Print the answer and return the exit code."""
    _, name, *words = sys.argv
    if name == "crm":
        from hashell.compat.crmsh import program

        return program.main(words)
    if name == "crm_shadow":
        from hashell.compat.pacemaker.crm_shadow import OPTIONS

        answer = shadow_answer(tuple(words), lambda: with_shadows(session_here(Options(yes=True)), ""))
        return print_answer(answer, command_of(name, tuple(words), OPTIONS))
    try:
        answer = answered(name, tuple(words), _session(name))
    except HashellError as refusal:  # The settings or the variables are wrong.
        answer = complaint(name, refusal, ERROR)
    return print_answer(answer)
