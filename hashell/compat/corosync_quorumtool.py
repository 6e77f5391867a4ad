"""`corosync-quorumtool`: votes and quorum, as exporters and monitoring plug-ins read them."""

from __future__ import annotations

from collections.abc import Iterator
from time import ctime
from typing import Final

from hashell.cluster.config_files import addresses_in
from hashell.cluster.machines import machines_of
from hashell.compat.members import full_members
from hashell.compat.run import Answer
from hashell.planning.readiness.voters import votes_needed
from hashell.session.session import Session
from hashelld.agents.shims.options import HELP, VERSION, Command, Known, Options, OptionsRefused


_FORM: Final = ("parsable", "addresses", "all", "hexadecimal", "order")
OPTIONS: Final = Known(
    flags={"status": "-s", "list": "-l", "parsable": "-p", HELP: "-h --help", "addresses": "-i", "all": "-a"}
    | {"hexadecimal": "-H", VERSION: "-V"},
    valued={"order": "-o"},
    commands={
        **dict.fromkeys(("", "list"), Command(_FORM)),
        "status": Command(_FORM, {"list": "the status ends with the list"}),
    },
    usual="",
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
        return Answer("usage: corosync-quorumtool [-s | -l] [-p] [-i] [-a] [-H] [-o a|n|i]\n")
    if VERSION in options:
        return Answer("corosync-quorumtool version: 3.1.7 (hashell)\n")
    listed = "".join(f"{line}\n" for line in _members(session, options))
    if "list" in options:
        return Answer(f"\n{listed}")
    has_quorum = session.status().quorum.has_quorum
    text = "".join(f"{line}\n" for line in _votes(session))
    return Answer(f"{text}\n{listed}", code=0 if has_quorum or "status" not in options else NOT_QUORATE)


def _votes(session: Session) -> Iterator[str]:
    status, nodes = session.status(), full_members(session)
    quorum, own = status.quorum, next((one.number for one in nodes if one.is_local), 0)
    flags = ""
    if quorum.two_node:
        flags += "2Node "
    if quorum.has_quorum:
        flags += "Quorate "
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
    yield f"Quorum:           {votes_needed(status)}  {'' if quorum.has_quorum else 'Activity blocked'}"
    yield f"Flags:            {flags}"


def _members(session: Session, options: Options) -> Iterator[str]:
    voters, is_parsable, order = session.status().quorum.voters, "parsable" in options, options.value("order") or "i"
    if order not in ("a", "n", "i"):
        raise OptionsRefused(f"Invalid ordering option '{order}': use a, n or i")
    nodes = [one for one in full_members(session) if one.is_online]
    known = (
        addresses_in(machines_of(session).toml()) if order == "a" or "addresses" in options or "all" in options else {}
    )
    addresses = {one.name: known.get(one.name) or (one.name,) for one in nodes}
    if order != "i":
        nodes.sort(key=lambda one: addresses[one.name] if order == "a" else (one.name,))
    yield from ("Membership information", "----------------------")
    yield f"    Nodeid      Votes {'   Qdevice ' if is_parsable else ''}Name"
    for one in nodes:
        number = f"0x{one.number:08x}" if "hexadecimal" in options else f"{one.number:10}"
        name = (
            ",".join(addresses[one.name][: None if "all" in options else 1])
            if "addresses" in options or "all" in options
            else one.name
        )
        qdevice = "        NR " if is_parsable else ""
        local = " (local)" if one.is_local else ""
        yield f"{number} {voters.get(one.name, 0):10} {qdevice}{name}{local}"
