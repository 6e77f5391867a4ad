"""`corosync-quorumtool` and `corosync-cfgtool`: votes and links, as exporters and monitoring plug-ins read them."""

from __future__ import annotations

from collections.abc import Iterator
from time import ctime
from typing import Final

from hashell.cluster.config_files import addresses_in
from hashell.cluster.machines import machines_of
from hashell.compat.members import Member, members
from hashell.compat.run import ERROR, Answer
from hashell.session import Session
from hashelld.agents.shims.options import Known, Options
from hashelld.model.ids import NodeId


OPTIONS: Final = Known(
    flags={"s": "status", "l": "list", "p": "parsable", "n": "nodes", "h": "help", "V": "version", "i": "addresses"}
    | {"m": "monitor", "R": "reload", "a": "all", "H": "hexadecimal"},
    valued={"v": "votes", "e": "expected", "o": "order"},
)
NOT_QUORATE: Final = 2
_INSTEAD: Final = {
    "monitor": "mon",
    "reload": "configure: every commit is at once on all nodes",
    "votes": "cluster quorum votes NODE NUMBER",
    "expected": "cluster quorum votes, or cluster quorum force-start if the other nodes are gone for good",
}


def quorum(session: Session, options: Options) -> Answer:
    """`corosync-quorumtool`: the votes, and the nodes that have them."""
    if refusal := _refusal(options, "corosync-quorumtool"):
        return refusal
    if "help" in options:
        return Answer("usage: corosync-quorumtool [-s] [-l] [-p]\n")
    listed = "".join(f"{line}\n" for line in _members(session, is_parsable="parsable" in options))
    if "list" in options:
        return Answer(f"\n{listed}")
    has_quorum = session.status().quorum.has_quorum
    text = "".join(f"{line}\n" for line in _votes(session))
    return Answer(f"{text}\n{listed}", code=0 if has_quorum or "status" not in options else NOT_QUORATE)


def links(session: Session, options: Options) -> Answer:
    """`corosync-cfgtool`: the links from this node."""
    if refusal := _refusal(options, "corosync-cfgtool"):
        return refusal
    if not ("status" in options or "nodes" in options):
        return Answer("usage: corosync-cfgtool -s | -n\n", code=0 if "help" in options else ERROR)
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


def _refusal(options: Options, program: str) -> Answer | None:
    found = next((name for name in _INSTEAD if name in options), None)
    return (
        None if found is None else Answer(err=f"{program}: not offered: use hashell {_INSTEAD[found]}.\n", code=ERROR)
    )


def _votes(session: Session) -> Iterator[str]:
    status, nodes = session.status(), members(session)
    quorum, own = status.quorum, next((one.number for one in nodes if one.is_local), 0)
    flags = f"{'2Node ' * quorum.two_node}{'Quorate ' * quorum.has_quorum}"
    yield from ("Quorum information", "------------------")
    yield f"Date:             {ctime(status.wall_ms / 1000)}"
    yield "Quorum provider:  hashelld"
    yield f"Nodes:            {sum(one.is_online for one in nodes)}"
    yield f"Node ID:          {own}"
    yield f"Ring ID:          {own}.{status.epoch.number}"
    yield f"Quorate:          {'Yes' if quorum.has_quorum else 'No'}"
    yield from ("", "Votequorum information", "----------------------")
    yield f"Expected votes:   {quorum.total}"
    yield f"Highest expected: {quorum.total}"
    yield f"Total votes:      {quorum.votes}"
    needed = 1 if quorum.two_node else quorum.needed or quorum.total // 2 + 1
    yield f"Quorum:           {needed}  {'' if quorum.has_quorum else 'Activity blocked'}"
    yield f"Flags:            {flags}"


def _members(session: Session, *, is_parsable: bool) -> Iterator[str]:
    voters = session.status().quorum.voters
    yield from ("Membership information", "----------------------")
    yield f"    Nodeid      Votes {'   Qdevice ' if is_parsable else ''}Name"
    for one in members(session):
        if one.is_online:
            device = "        NR " if is_parsable else ""
            yield f"{one.number:10} {voters.get(one.name, 0):10} {device}{one.name}{' (local)' * one.is_local}"


def _link(at: int, address: str, nodes: tuple[Member, ...], heard: set[NodeId]) -> str:
    lines = [f"LINK ID {at} udp", f"\taddr\t= {address}", "\tstatus:"]
    for one in nodes:
        state = "localhost" if one.is_local else "connected" if one.name in heard else "disconnected"
        lines.append(f"\t\tnodeid:{one.number:11}:\t{state}")
    return "".join(f"{line}\n" for line in lines)
