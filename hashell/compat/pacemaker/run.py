"""Runs one of the commands against the daemon at a socket, or on a CIB file."""

from __future__ import annotations

import os
import sys
from importlib import import_module

from hashell.compat.pacemaker.answers import USAGE, Answer, ToolFailed
from hashell.compat.pacemaker.cluster import Cluster, cluster_of
from hashelld.agents import shims
from hashelld.agents.shims.options import OptionsRefused, read_options
from hashelld.agents.shims.parse import VERSION


def run(socket: str, name: str, words: tuple[str, ...], file: str = "") -> Answer:
    """The answer to a command line. A CIB file can take the place of the daemon."""
    return answered(cluster_of(socket, file), name, words)


def answered(cluster: Cluster, name: str, words: tuple[str, ...]) -> Answer:
    """The answer to a command line for this cluster."""
    if name in shims.ASKED and name != "crm_resource":
        text = f"{name}: not offered for a file (CIB_file): use hashell --cib FILE node attribute, or configure.\n"
        return Answer(err=text, code=USAGE)
    if name not in (*shims.SHOWN, "crm_resource"):
        return Answer(err=f"{name}: hashell does not have this command\n", code=USAGE)
    if any(word in ("--version", "-$") for word in words):
        return Answer(VERSION)
    tool = import_module(f"hashell.compat.pacemaker.{name}")
    try:
        answer: Answer = tool.answer(cluster, read_options(words, tool.OPTIONS))
    except OptionsRefused as refusal:
        return Answer(err=f"{name}: {refusal}\n", code=USAGE)
    except ToolFailed as failure:
        return Answer(err=f"{name}: {failure}\n", code=failure.code)
    return answer


def main() -> int:
    """Print the answer and return the exit code."""
    _, socket, name, *words = sys.argv
    answer = run(socket, name, tuple(words), os.environ.get("CIB_file", ""))  # noqa: SIM112 - Pacemaker's own name
    sys.stdout.write(answer.out)
    sys.stderr.write(answer.err)
    return answer.code
