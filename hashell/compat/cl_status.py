"""`cl_status`: whether the cluster runs here, its nodes, and whether this node holds the resources."""

from __future__ import annotations

from typing import Final

from hashell.compat.members import members
from hashell.compat.run import ERROR, Answer
from hashell.compat.services import services
from hashell.errors import Unreachable
from hashell.session.session import Session
from hashelld.agents.shims.options import ANY, HELP, Command, Known, Options, OptionsRefused


OPTIONS: Final = Known(
    flags={"for-people": "-m", "normal": "-n", "ping": "-p", "verbose": "-v", HELP: "-h --help"},
    commands={
        "hbstatus": Command(("verbose",), {"for-people": "the answer is a sentence anyway"}),
        "listnodes": Command(("for-people", "normal", "ping", "verbose")),
        **dict.fromkeys(("nodestatus", "nodetype"), Command(("for-people",), words=1)),
        "rscstatus": Command(("for-people",)),
        "": Command(words=ANY),
    },
    usual="",
    harmless={"verbose": "there are no further details"},
    not_offered={
        "listhblinks hblinkstatus": "use hashell cluster links",
        "clientstatus": "use hashell node show",
        "hbparameter": "use hashell cluster status --json",
        "nodeweight": "use hashell node utilization NODE show",
        "nodesite": "use hashell node attribute NODE show",
    },
)
USAGE: Final = """Usage: cl_status [-m] SUB-COMMAND
hbstatus              whether the cluster runs on this machine
listnodes [-n|-p|-v]  all nodes, only cluster nodes, only ping nodes, or nodes with their states
nodestatus NODE       active or dead
nodetype NODE         normal or ping
rscstatus             which resources this node holds: all, local, foreign or none
"""
WRONG_ARGUMENT: Final = 11


def answer(session: Session, options: Options) -> Answer:
    """Answer a call of cl_status."""
    command = options.command
    if not command and options.arguments:
        return Answer(err=f"cl_status: ERROR: {options.arguments[0]}: invalid sub-command.\n", code=WRONG_ARGUMENT)
    if command in ("", HELP):
        return Answer(USAGE)
    if command == "hbstatus":
        return _running(session, options)
    try:
        nodes = _nodes(session)
        if command == "listnodes":
            return _list(nodes, options)
        if command == "rscstatus":
            held = _held(session)
            return Answer(f"This node is holding {held} resources.\n" if "for-people" in options else f"{held}\n")
    except Unreachable as silence:
        return Answer(err=f"cl_status: ERROR: Cannot signon with heartbeat: {silence}\n", code=ERROR)
    return _of_node(command, nodes, options)


def _running(session: Session, options: Options) -> Answer:
    try:
        nodes = _nodes(session)
    except Unreachable:
        return Answer("Heartbeat is stopped on this machine.\n", code=ERROR)
    more = "".join(_described(name, *facts) for name, facts in nodes.items()) if "verbose" in options else ""
    return Answer(f"Heartbeat is running on this machine.\n{more}")


def _nodes(session: Session) -> dict[str, tuple[str, str]]:
    """The state and type of each node, ping nodes last."""
    found = {str(one.name): ("active" if one.is_online else "dead", "normal") for one in members(session)}
    pings = session.status().quorum.pings
    return found | {name: ("ping" if is_heard else "dead", "ping") for name, is_heard in pings.items()}


def _described(name: str, state: str, kind: str) -> str:
    return f"{name}\t{state}\t(nodetype: {kind})\n"


def _list(nodes: dict[str, tuple[str, str]], options: Options) -> Answer:
    kinds = {kind for option, kind in (("normal", "normal"), ("ping", "ping")) if option in options}
    chosen = {name: facts for name, facts in nodes.items() if not kinds or facts[1] in kinds}
    head = "The nodes are as follow:\n" if "for-people" in options else ""
    is_long = "verbose" in options
    return Answer(head + "".join(_described(name, *chosen[name]) if is_long else f"{name}\n" for name in chosen))


def _of_node(command: str, nodes: dict[str, tuple[str, str]], options: Options) -> Answer:
    if not options.arguments:
        raise OptionsRefused("Not enough parameters.")
    name = options.arguments[0]
    if name not in nodes:
        return Answer(err="Error. May be due to incorrect node name\n", code=WRONG_ARGUMENT)
    state, kind = nodes[name]
    if command == "nodetype":
        return Answer(f"The node {name}'s type: {kind}\n" if "for-people" in options else f"{kind}\n")
    text = f"The cluster node {name} is {state}\n" if "for-people" in options else f"{state}\n"
    return Answer(text, code=ERROR if state == "dead" else 0)


def _held(session: Session) -> str:
    """Heartbeat's word for what this node holds. What prefers no node counts as both local and foreign."""
    from hashell.compat.heartbeat_homes import homes_of

    own, known = session.status().node, homes_of(session)
    running = [one for one in services(session) if one.state.is_active]
    homes = {known.get(one.resource) for one in running if one.owner == own}
    if not homes:
        return "none"
    is_everything = all(one.owner == own for one in running) and homes != {own}
    has_other = any(home not in (None, own) for home in homes)
    if is_everything or None in homes or (own in homes and has_other):
        return "all"
    return "foreign" if has_other else "local"
