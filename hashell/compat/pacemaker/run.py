"""Runs one of the commands against the daemon at a socket, on a CIB file, or on a shadow."""

from __future__ import annotations

import os
import sys

from hashell.client.variables import FILE, refuse_others, shadow_named
from hashell.client.zmq import ZmqClient
from hashell.compat.pacemaker.cluster import Cluster, LiveCluster
from hashell.compat.run import (
    NOT_FOUND,
    USAGE,
    Answer,
    BadOptions,
    ToolFailed,
    command_of,
    complaint,
    print_answer,
    run_tool,
)
from hashell.errors import NoSuch, Refused
from hashell.session.options import Options
from hashell.session.session import Session
from hashelld.agents import shims
from hashelld.agents.shims.declared_resource import RESOURCE
from hashelld.agents.shims.parse import understand
from hashelld.agents.shims.requests import Set
from hashelld.wire.client import AgentAsk, AgentTold


def run(socket: str, name: str, words: tuple[str, ...], file: str = "") -> Answer:
    """The answer to a command line. A CIB file can take the place of the daemon."""
    return answered(_cluster_of(socket, file), name, words)


def _shadow(socket: str, name: str) -> Cluster:
    """A shadow of the daemon's cluster. Raises `NoSuch` if there is none."""
    from hashell.client.connect import choose
    from hashell.client.shadow import shadows_of
    from hashell.compat.pacemaker.cib_file import CibFile

    shadows = shadows_of(os.environ, choose(os.environ, socket=socket).identity)
    if file := shadows.file_of(name):
        return CibFile(file, is_shadow=True)
    session = _session(socket)
    session.shadows = shadows
    session.use_shadow(name)
    return LiveCluster(session)


def _session(socket: str) -> Session:
    """Only the change of an agent may cross a procedure: it protects a resource."""
    options = Options(force=True, is_force_given=bool(_instance()), yes=True, tells_effects=False)
    return Session(ZmqClient(socket), options, shows_waits=True)


def _cluster_of(socket: str, file: str = "") -> Cluster:
    """The cluster of the daemon at this socket, or the CIB file if one is given."""
    if not file:
        return LiveCluster(_session(socket))
    from hashell.compat.pacemaker.cib_file import CibFile

    return CibFile(file)


def answered(cluster: Cluster, name: str, words: tuple[str, ...]) -> Answer:
    """The answer to a command line for this cluster."""
    if name not in (*shims.SHOWN, *shims.ASKED):
        return complaint(name, "hashell does not have this command", USAGE)
    try:
        if name in shims.ASKED and _is_for_daemon(name, words):
            return _of_daemon(cluster, name, words)
        return run_tool(f"pacemaker.{name}", "answer", cluster, words)
    except BadOptions as refusal:
        return complaint(name, refusal, USAGE)
    except ToolFailed as failure:
        return complaint(name, failure, failure.code)


def _is_for_daemon(name: str, words: tuple[str, ...]) -> bool:
    return name != "crm_resource" or isinstance(understand((name, *words), _instance()), Set)


def _of_daemon(cluster: Cluster, name: str, words: tuple[str, ...]) -> Answer:
    """Calls that the daemon answers come here if a variable had to be looked at, or if they may cause a fencing."""
    if cluster.is_running:
        told = cluster.ask(AgentAsk(words=(name, *words), resource=_instance()))
        if not (isinstance(told, AgentTold) and told.is_for_shell):
            return Answer(told.out, told.err, told.code) if isinstance(told, AgentTold) else Answer()
    from hashell.compat.pacemaker import attributes

    return attributes.answer(cluster, name, understand((name, *words), _instance()))


def _instance() -> str:
    return os.environ.get("OCF_RESOURCE_INSTANCE", "")


def main() -> int:
    """Print the answer and return the exit code."""
    _, socket, name, *words = sys.argv
    shadow = shadow_named(os.environ)
    try:
        refuse_others(os.environ)
        cluster = _shadow(socket, shadow) if shadow else _cluster_of(socket, os.environ.get(FILE, ""))
    except Refused as refusal:
        return print_answer(complaint(name, refusal, NOT_FOUND if isinstance(refusal, NoSuch) else USAGE))
    command = command_of(name, tuple(words), RESOURCE) if name == "crm_resource" else name
    return print_answer(answered(cluster, name, tuple(words)), command)
