"""Runs one of the commands against the daemon at a socket, or on a CIB file."""

from __future__ import annotations

import os
import sys

from hashell.client.one_shot import OneShotClient
from hashell.compat.pacemaker.cluster import Cluster, LiveCluster
from hashell.compat.run import USAGE, Answer, BadOptions, ToolFailed, complaint, print_answer, run_tool
from hashell.options import Options
from hashell.session import Session
from hashelld.agents import shims
from hashelld.agents.shims.parse import VERSION


def run(socket: str, name: str, words: tuple[str, ...], file: str = "") -> Answer:
    """The answer to a command line. A CIB file can take the place of the daemon."""
    return answered(_cluster_of(socket, file), name, words)


def _cluster_of(socket: str, file: str = "") -> Cluster:
    """The cluster of the daemon at this socket, or the CIB file if one is given."""
    if not file:
        options = Options(force=True, yes=True, tells_effects=False)
        return LiveCluster(Session(OneShotClient(socket), options, shows_waits=True))
    from hashell.compat.pacemaker.cib_file import CibFile

    return CibFile(file)


def answered(cluster: Cluster, name: str, words: tuple[str, ...]) -> Answer:
    """The answer to a command line for this cluster."""
    if name in shims.ASKED and name != "crm_resource":
        text = f"{name}: not offered for a file (CIB_file): use hashell --cib FILE node attribute, or configure.\n"
        return Answer(err=text, code=USAGE)
    if name not in (*shims.SHOWN, "crm_resource"):
        return complaint(name, "hashell does not have this command", USAGE)
    if any(word in ("--version", "-$") for word in words):
        return Answer(VERSION)
    try:
        return run_tool(f"pacemaker.{name}", "answer", cluster, words)
    except BadOptions as refusal:
        return complaint(name, refusal, USAGE)
    except ToolFailed as failure:
        return complaint(name, failure, failure.code)


def main() -> int:
    """Print the answer and return the exit code."""
    _, socket, name, *words = sys.argv
    answer = run(socket, name, tuple(words), os.environ.get("CIB_file", ""))  # noqa: SIM112 - Pacemaker's own name
    return print_answer(answer)
