"""`corosync-quorumtool`: votes and quorum, as exporters and monitoring plug-ins read them."""

from __future__ import annotations

from collections.abc import Iterator
from time import ctime
from typing import Final

from hashell.compat.members import members
from hashell.compat.run import Answer
from hashell.session import Session
from hashelld.agents.shims.options import (
    HELP,
    Command,
    Known,
    Options,
)


OPTIONS: Final = Known(
    flags={"status": "-s", "list": "-l", "parsable": "-p", HELP: "-h --help", "addresses": "-i -a"},
    valued={},
    commands=dict.fromkeys(("", "status", "list"), Command(("parsable",))),
    usual="",
    harmless={"addresses": "nodes are listed by their names, which are also their addresses for this purpose"},
    not_offered={
        "-m": "use hashell mon",
        "-v -n": "use hashell cluster quorum votes NODE NUMBER",
        "-e": "use hashell cluster quorum votes, or cluster quorum force-start if the other nodes are gone for good",
        "-f": "use hashell cluster quorum votes",
    },
)
NOT_QUORATE: Final = 2


def answer(session: Session, options: Options) -> Answer:
    """`corosync-quorumtool`: the votes, and the nodes that have them."""
    if "help" in options:
        return Answer("usage: corosync-quorumtool [-s] [-l] [-p]\n")
    listed = "".join(f"{line}\n" for line in _members(session, is_parsable="parsable" in options))
    if "list" in options:
        return Answer(f"\n{listed}")
    has_quorum = session.status().quorum.has_quorum
    text = "".join(f"{line}\n" for line in _votes(session))
    return Answer(f"{text}\n{listed}", code=0 if has_quorum or "status" not in options else NOT_QUORATE)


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
