"""`cman_tool`: `status`, `nodes`, `version` and `wait`; for everything else it names hashell's command."""

from __future__ import annotations

import math
from collections.abc import Iterator
from typing import Final

from hashell.compat.clustat import cluster_number
from hashell.compat.members import Member, cman_members
from hashell.compat.run import ERROR, Answer
from hashell.planning.readiness.voters import votes_needed
from hashell.session.retry import Clock, NotYet, wait_until
from hashell.session.session import Session
from hashelld.agents.shims.options import ANY, HELP, NO_LOG, NOT_READ, Command, Known, Options, OptionsRefused
from hashelld.model.number import is_number


OPTIONS: Final = Known(
    flags={"quorate": "-q", HELP: "-h --help", "release": "-V", "waits": "-w"},
    valued={"node": "-n", "format": "-F", "timeout": "-t", "debug": "-d"},
    commands={
        "status": Command(),
        "nodes": Command(("node", "format")),
        "version": Command(),
        "wait": Command(("quorate", "timeout")),
        "release": Command(),
        "": Command(words=ANY),
    },
    usual="",
    harmless={"debug": NO_LOG, "waits": "only wait has to wait, and does"}
    | dict.fromkeys(("quorate", "timeout"), NOT_READ),
    not_offered={
        "join -c -m -p -N -k -C -X -P -A -2": "use hashell cluster start",
        "leave": "use hashell cluster stop, or hashell cluster remove NODE if it is gone for good",
        "kill": "use hashell node fence NODE",
        "expected -e": "use hashell cluster quorum votes, or cluster quorum force-start if the others are gone",
        "votes -v": "use hashell cluster quorum votes NODE NUMBER",
        "services": "use hashell status",
        "debug": "use hashell history log",
        "-a -f": "use hashell cluster links",
        "-r -S -D": "a commit reaches all nodes at once",
    },
)
USAGE: Final = """usage: cman_tool status
       cman_tool nodes [-n NODE] [-F id,name,type,votes,exp,state]
       cman_tool version
       cman_tool wait [-q] [-t SECONDS]
"""
RELEASE: Final = "6.2.0"
TIMED_OUT: Final = 2


def answer(session: Session, options: Options) -> Answer:
    """Answer a call of cman_tool."""
    match options.command:
        case "release":
            return Answer(f"cman_tool {RELEASE} (hashell)\n")
        case "help":
            return Answer(USAGE)
        case "status":
            return Answer("".join(f"{line}\n" for line in _status(session)))
        case "nodes":
            return Answer("".join(f"{line}\n" for line in _nodes(session, options)))
        case "version":
            return Answer(f"{RELEASE} config {session.status().version.serial}\n")
        case "wait":
            return _wait(session, options)
        case _ if not options.arguments:
            return Answer(err="cman_tool: no operation specified\n", code=ERROR)
        case _:
            return Answer(err=f"cman_tool: unknown option {options.arguments[0]}\n", code=ERROR)


def _status(session: Session) -> Iterator[str]:
    status, nodes = session.status(), cman_members(session)
    quorum = status.quorum
    own = next((one for one in nodes if one.is_local), None)
    yield f"Version: {RELEASE}"
    yield f"Config Version: {status.version.serial}"
    yield f"Cluster Name: {status.cluster}"
    yield f"Cluster Id: {cluster_number(status.cluster)}"
    yield "Cluster Member: Yes"
    yield f"Cluster Generation: {status.epoch.number}"
    yield "Membership state: Cluster-Member"
    yield f"Nodes: {sum(one.is_online for one in nodes)}"
    yield f"Expected votes: {1 if quorum.two_node else quorum.total}"
    yield f"Total votes: {quorum.votes}"
    yield f"Node votes: {quorum.voters.get(status.node, int(status.node not in quorum.remotes))}"
    yield f"Quorum: {votes_needed(status)} {' ' if quorum.has_quorum else 'Activity blocked'}"
    yield "Active subsystems: 1"
    yield "Flags: 2node " if quorum.two_node else "Flags: "
    yield "Ports Bound: 0  "
    if own is not None:
        yield f"Node name: {own.name}"
        yield f"Node ID: {own.number}"


def _nodes(session: Session, options: Options) -> Iterator[str]:
    wanted, form = options.value("node"), options.value("format")
    if "addr" in (form or "").split(","):
        raise OptionsRefused("addresses are not offered: use hashell cluster links")
    if form is None:
        yield "Node  Sts   Inc   Joined               Name"
    generation = session.status().epoch.number
    for one in cman_members(session):
        if wanted in (None, one.name):
            yield _row(one, generation) if form is None else _formatted(session, one, form)


def _row(one: Member, generation: int) -> str:
    return f"{one.number:4}   {'M' if one.is_online else 'X'}  {generation:5}   {'':19}  {one.name}"


def _formatted(session: Session, one: Member, form: str) -> str:
    quorum = session.status().quorum
    facts = {
        "id": one.number,
        "name": one.name,
        "type": "M" if one.is_online else "X",
        "votes": quorum.voters.get(one.name, 0),
        "exp": quorum.total,
        "state": "Member" if one.is_online else "Dead",
    }
    return "".join(f"{facts[name]} " for name in form.split(",") if name in facts)


def _wait(session: Session, options: Options) -> Answer:
    """Wait until this node is a member, or with -q until there is a quorum."""
    limit = options.value("timeout") or "0"
    if not is_number(limit):
        raise OptionsRefused(f"argument to t ({limit}) is not an integer")

    def look() -> Answer | NotYet:
        session.forget()
        return NotYet() if "quorate" in options and not session.status().quorum.has_quorum else Answer()

    answer = wait_until(look, int(limit) or math.inf, Clock())
    return Answer(err="Timed-out waiting for cluster\n", code=TIMED_OUT) if isinstance(answer, NotYet) else answer
