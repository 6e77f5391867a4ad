"""The steps of a change, for a user who has to take them: there is no ssh, or systemd does not run the daemons."""

from __future__ import annotations

import shlex

from hashell.cluster.arbiters.request import ARBITER, ArbiterRequest
from hashell.cluster.by_hand import RESTARTS, table_of


def to_add(request: ArbiterRequest, cluster: str, *, is_written_here: bool = False) -> str:
    """What gives an arbiter or a disk its vote."""
    last = ("once", shlex.join(("hashell", "cluster", "quorum", "set", request.kind, request.name)))
    if request.kind == ARBITER:
        port = "" if request.port is None else f" --port {request.port}"
        adding = f"hashell cluster add --arbiter {request.name}={','.join(request.addresses) or 'ADDRESS'}{port}"
        where = "on every other node" if is_written_here else "on every node"
        first = (where, f"{adding} --dir /etc/hashell")
        joining = (f"on {request.name}", f"hashell cluster join TOKEN --own {request.name}, and start it as that says")
        return table_of(first, *RESTARTS, ("on a node", "hashell cluster token"), joining, last)
    return table_of(
        ("once", shlex.join(("hashell", "cluster", "qdisk", "create", request.name, "--cluster", cluster))),
        ("on every node", "add the table [quorum.disk] that it prints to hashelld.toml, and"),
        ("", "remove two_node, auto_tie_breaker and an arbiter from that file"),
        *RESTARTS,
        last,
    )


def to_clear(arbiter: str, *, has_two_node: bool) -> str:
    """What is left to do when an arbiter, or with an empty name the disk, has lost its vote."""
    table = f"the [[nodes]] table of {arbiter}" if arbiter else "[quorum.disk]"
    steps = [("on every node", f"remove {table} from hashelld.toml")]
    if has_two_node:
        steps.append(("", "and set two_node = true in [quorum]"))
    return table_of(*steps, *RESTARTS)
