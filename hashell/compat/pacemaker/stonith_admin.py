"""`stonith_admin`: fence a node and wait until it is off, the history of fencing, and the devices.

For --unfence, or a node that is already considered off, this machine calls the devices.
"""

from __future__ import annotations

import os
from typing import Final

from hashell.compat.pacemaker.arguments import time_ms
from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.pacemaker.output import delivered
from hashell.compat.run import ERROR, NOT_CONNECTED, TIMED_OUT, USAGE, Answer, ToolFailed
from hashell.session.retry import Clock, NotYet, wait_until
from hashelld.agents.shims.declared import COMMON, VERBOSE
from hashelld.agents.shims.declared_resource import OUTPUT
from hashelld.agents.shims.options import NOT_READ, SILENT, Command, Known, Options
from hashelld.answers.fence_history import completed, fence_element, fence_history
from hashelld.answers.results import Reply, item_list
from hashelld.answers.times import moment
from hashelld.cib.xml.tree import Element
from hashelld.model.ids import NodeId
from hashelld.model.resource import Agent
from hashelld.model.wording import counted
from hashelld.policy.active import observed
from hashelld.wire.client import StatusIs


_AT_ONCE: Final = {"timeout": "this node answers at once"}
_QUERY: Final = _AT_ONCE | {"quiet": "the answer is short anyway"}
_HISTORY: Final = {"broadcast": "all nodes have the DC's history"}
OPTIONS: Final = Known(
    flags=COMMON
    | {"quiet": "--quiet -q", "broadcast": "--broadcast -b", "devices": "--list-registered -L"}
    | {"installed": "--list-installed -I", "metadata": "--metadata -M", "fancy": "--text-fancy"},
    valued={"reboot": "--reboot -B", "fence": "--fence -F", "unfence": "--unfence -U", "confirm": "--confirm -C"}
    | {"history": "--history -H", "last": "--last -h", "timeout": "--timeout -t", "tag": "--tag -T"}
    | {"tolerance": "--tolerance", "delay": "--delay -y", "agent": "--agent -a"}
    | {"format": "--output-as", "output": "--output-to"},
    commands={
        **dict.fromkeys(("reboot", "fence"), Command(("timeout", "tolerance", "delay", *OUTPUT), {"quiet": SILENT})),
        "unfence": Command(OUTPUT, {"quiet": SILENT, "timeout": "each device has its own limit"}),
        "confirm": Command(OUTPUT, _AT_ONCE | {"quiet": SILENT, "tolerance": NOT_READ, "delay": NOT_READ}),
        "history": Command(("quiet", *OUTPUT), _AT_ONCE | _HISTORY),
        "last": Command(OUTPUT, _QUERY | _HISTORY),
        **dict.fromkeys(("devices", "installed"), Command(OUTPUT, _QUERY)),
        "metadata": Command(("agent", *OUTPUT), _QUERY),
    },
    harmless=VERBOSE | {"tag": "it only labels lines of Pacemaker's log", "fancy": "the text has only one form"},
    not_offered={
        "--register -R --deregister -D --option -o --env-option -e": "devices are resources: use hashell configure",
        "--register-level -r --deregister-level -d --device -v --index -i": "use hashell configure fencing_topology",
        "--list -l --list-targets -s": "use hashell cluster readiness",
        "--query -Q --validate -K": "use hashell node power NODE monitor",
        "--cleanup -c": "the history stays until another node becomes DC",
        "--html-cgi --html-stylesheet --html-title": "choose text or xml",
        "--as-node-id -n": "give the name of the node",
    },
)
LIMIT_MS: Final = 120_000
_OPERATIONS: Final = {"reboot": "reboot", "fence": "off"}
_DRBD: Final = "DRBD_PEERS"
"""DRBD's handler has this variable. It asks for off, but only needs the peer's writes to end: its disk is frozen until
then. So it gets the cluster's usual fencing where off is not possible, as with a watchdog."""


def answer(cluster: Cluster, options: Options) -> Answer:
    """Fence a node, or answer a query."""
    return delivered("stonith_admin", options, lambda: _reply(cluster, options))


def _reply(cluster: Cluster, options: Options) -> Reply:
    if options.command in ("installed", "metadata"):
        return _of_agents(options)
    status, node = cluster.status(), options.value(options.command) or ""
    if status is None or not cluster.is_running:
        raise ToolFailed(NOT_CONNECTED, "this needs a running cluster: unset CIB_file and CIB_shadow")
    if options.command == "devices":
        return _devices(_device_names(cluster))
    if options.command in ("history", "last"):
        return (_history if "history" in options else _last)(status, node, options)
    if all(one.node != node for one in status.nodes):
        raise ToolFailed(ERROR, f"Couldn't fence '{node}': the cluster has no such node")
    if options.command == "confirm":
        cluster.run("node", "fence", node, "--confirm")
    elif options.command == "unfence":
        cluster.run("node", "power", node, "on")
    else:
        _fence(cluster, status, node, options)
    return Reply()


def _of_agents(options: Options) -> Reply:
    from hashell.client.agents import InstalledAgents
    from hashell.compat.pacemaker.resources.agents import metadata_of

    if "installed" in options:
        return _devices(list(InstalledAgents().types("stonith")))
    if "agent" not in options:
        raise ToolFailed(USAGE, "Please specify an agent to query using -a,--agent [value]")
    return metadata_of(Agent("stonith", "", options.value("agent") or ""))


def _device_names(cluster: Cluster) -> list[str]:
    return [one.id for one in observed(cluster.view()).primitives() if one.is_device]


def _devices(names: list[str]) -> Reply:
    text = "".join(f"{name}\n" for name in names) + f"{counted(len(names), 'fence device')} found\n"
    return Reply(text, (item_list("fence devices", [("device", name) for name in names]),))


def _history(status: StatusIs, node: str, options: Options) -> Reply:
    history = fence_history(status).of(None if node == "*" else frozenset({node}))
    lines = [f"{target} is being fenced" for target, _ in history.pending]
    lines += [
        f"{one.by} was {'' if one.ok else 'un'}able to {one.operation} node {one.target} at {completed(one)}"
        for one in history.ended
    ]
    if "quiet" in options:
        lines = [str(one.ended_ms // 1000) for one in history.ended if one.ok][-1:]
    return Reply("".join(f"{line}\n" for line in lines), (fence_element(history),))


def _last(status: StatusIs, node: str, _options: Options) -> Reply:
    times = [one.ended_ms for one in fence_history(status).ended if one.ok and one.target == node]
    if not times:
        return Reply(f"Node {node} has never been fenced\n")
    when = moment(times[-1])
    return Reply(f"Node {node} last fenced at: {when}\n", (Element("last-fenced", {"target": node, "when": when}),))


def _fence(cluster: Cluster, status: StatusIs, node: str, options: Options) -> None:
    """Ask for the fencing and wait for its result, as scripts expect when the exit code is 0."""
    operation = _OPERATIONS[options.command]
    limit_ms, tolerance_ms, delay_ms = (time_ms(options, name) for name in ("timeout", "tolerance", "delay"))
    is_drbd = _DRBD in os.environ
    ended = (one for one in fence_history(status).ended if one.ok and one.target == node)
    done = (one for one in ended if is_drbd or one.operation == operation)
    wait = ("--wait", f"{limit_ms or LIMIT_MS}ms")
    if tolerance_ms and any(one.ended_ms >= status.wall_ms - tolerance_ms for one in done):
        return
    if delay_ms:
        wait_until(NotYet, delay_ms / 1000, Clock())
    try:
        cluster.run("node", "fence", node, f"--{operation}", *wait)
    except ToolFailed as failure:
        cluster.forget()
        view = cluster.view().node(NodeId(node))
        if operation != "off" or view is None:
            raise
        is_off = not (view.online or view.pending or view.unclean)
        if is_off and (not is_drbd or _device_names(cluster)):
            # The cluster is rebooting the node, or has, and does not fence it again.
            cluster.run("node", "power", node, "off")
        elif is_drbd and failure.code != TIMED_OUT:
            cluster.run("node", "fence", node, *wait)
        else:
            raise
