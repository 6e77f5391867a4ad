"""`crmadmin`: whether the daemon of a node works, and which node is DC."""

from __future__ import annotations

from typing import Final

from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.run import NOT_CONNECTED, Answer, ToolFailed
from hashelld.agents.shims.declared import VERBOSE, WITH_H
from hashelld.agents.shims.options import (
    Command,
    Known,
    Options,
)


OPTIONS: Final = Known(
    flags=WITH_H | {"dc": "--dc_lookup -D", "nodes": "--nodes -N", "quiet": "--quiet -q"},
    valued={"status": "--status -S", "timeout": "--timeout -t"},
    commands={"status": Command(("quiet",)), "dc": Command(("quiet",)), "nodes": Command()},
    harmless=VERBOSE | {"timeout": "this node answers at once, also for the others"},
)


def answer(cluster: Cluster, options: Options) -> Answer:
    """Answer for another node from what this node hears of it."""
    status = cluster.status()
    if status is None:
        raise ToolFailed(NOT_CONNECTED, "a file has no daemons")
    name, is_quiet = options.value("status"), "quiet" in options
    if "dc" in options:
        return Answer(f"{status.dc}\n" if is_quiet else f"Designated Controller is: {status.dc or 'not yet elected'}\n")
    if "nodes" in options:
        return Answer("".join(f"member node: {node.node} ({node.node})\n" for node in status.nodes))
    if not any(node.node == name and node.online for node in status.nodes):
        raise ToolFailed(NOT_CONNECTED, f"No reply received from controller of {name}")
    state = "S_NOT_DC" if name != status.dc else "S_IDLE" if status.phase == "idle" else "S_TRANSITION_ENGINE"
    return Answer(f"{state}\n" if is_quiet else f"Controller on {name} in state {state}: ok\n")
