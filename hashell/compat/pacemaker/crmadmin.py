"""`crmadmin`: whether the daemon of a node works, and which node is DC."""

from __future__ import annotations

from typing import Final

from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.run import NOT_CONNECTED, Answer, ToolFailed
from hashelld.agents.shims.declared import VERBOSE, WITH_H
from hashelld.agents.shims.options import (
    NOT_READ,
    Command,
    Known,
    Options,
)
from hashelld.cib.numbers import node_numbers


OPTIONS: Final = Known(
    flags=WITH_H | {"dc": "--dc_lookup -D", "quiet": "--quiet -q", "shell": "--bash-export -B"},
    valued={"status": "--status -S", "timeout": "--timeout -t"},
    maybe={"nodes": "--nodes -N"},
    commands={
        "status": Command(("quiet",)),
        "dc": Command(("quiet",), {"shell": NOT_READ}),
        "nodes": Command(("quiet", "shell")),
    },
    harmless=VERBOSE | {"timeout": "this node answers at once, also for the others"},
    not_offered={
        "--pacemakerd -P --ipc-name -i": "use --status NODE",
        "--output-as --output-to --text-fancy": "use hashell cluster status --json",
    },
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
        return Answer(_nodes(cluster, options))
    if not any(node.node == name and node.online for node in status.nodes):
        raise ToolFailed(NOT_CONNECTED, f"No reply received from controller of {name}")
    state = "S_NOT_DC" if name != status.dc else "S_IDLE" if status.phase == "idle" else "S_TRANSITION_ENGINE"
    return Answer(f"{state}\n" if is_quiet else f"Controller on {name} in state {state}: ok\n")


def _nodes(cluster: Cluster, options: Options) -> str:
    """The members and the remote nodes: hashelld has no guest nodes."""
    kinds, view = set((options.value("nodes") or "all").split(",")), cluster.view()
    types = {one.node: "remote" if one.is_remote_member else "member" for one in view.nodes}
    names = [name for name, kind in types.items() if not kinds.isdisjoint({"all", kind})]
    numbers = node_numbers(view.cib, *names)
    line = "{0}\n" if "quiet" in options else "export {0}={1}\n" if "shell" in options else "{2} node: {0} ({1})\n"
    return "".join(line.format(name, numbers[name], types[name]) for name in names)
