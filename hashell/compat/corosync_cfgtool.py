"""`corosync-cfgtool`: the links from this node, as exporters and monitoring plug-ins read them."""

from __future__ import annotations

from typing import Final

from hashell.cluster.config_files import addresses_in
from hashell.cluster.machines import machines_of
from hashell.compat.members import Member, members
from hashell.compat.run import Answer
from hashell.session.session import Session
from hashelld.agents.shims.options import HELP, Command, Known, Options
from hashelld.model.ids import NodeId


OPTIONS: Final = Known(
    flags={"status": "-s", "nodes": "-n", HELP: "-h --help"},
    commands=dict.fromkeys(("status", "nodes"), Command()),
    not_offered={
        "-R": "use hashell configure: every commit reaches all nodes at once",
        "-k": "use hashell node fence NODE",
        "-H --force": "use hashell cluster stop",
        "-a -b -i": "use hashell cluster links",
        "-L": "hashelld logs to the journal",
    },
)


def answer(session: Session, options: Options) -> Answer:
    """`corosync-cfgtool`: the links from this node."""
    if options.command == HELP:
        return Answer("usage: corosync-cfgtool -s | -n\n")
    nodes = members(session)
    own = next((one for one in nodes if one.is_local), None)
    head = f"Local node ID {own.number if own else 0}, transport udpu\n"
    presence = {link.node: link.presence for link in session.status().links}
    heard = {one.name for one in nodes if one.is_local or presence.get(one.name) in ("alive", "suspect")}
    if "nodes" in options:
        others = [one for one in nodes if not one.is_local and one.name in heard]
        return Answer(head + "".join(f"nodeid: {one.number} reachable\n" for one in others))
    local = (addresses_in(machines_of(session).toml()).get(own.name) or (own.name,)) if own else ()
    return Answer(head + "".join(_link(at, address, nodes, heard) for at, address in enumerate(local)))


def _link(at: int, address: str, nodes: tuple[Member, ...], heard: set[NodeId]) -> str:
    lines = [f"LINK ID {at} udp", f"\taddr\t= {address}", "\tstatus:"]
    for one in nodes:
        state = "localhost" if one.is_local else "connected" if one.name in heard else "disconnected"
        lines.append(f"\t\tnodeid:{one.number:11}:\t{state}")
    return "".join(f"{line}\n" for line in lines)
