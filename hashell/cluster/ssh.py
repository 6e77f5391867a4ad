"""Run commands on the nodes of the cluster, by ssh."""

from __future__ import annotations

import os
from typing import Annotated, Final

import msgspec

from hashell.client.port import Ended
from hashell.cluster import config_files
from hashell.errors import HashellError, Refused
from hashell.grammar.kinds import Kind
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate, Outcome
from hashell.reading import read_file
from hashell.session import Session
from hashelld.model.text import TOML


SSH: Final = ("ssh", "-o", "BatchMode=yes", "-o", "ConnectTimeout=5")
COMMAND_S: Final = 600.0


def machine_names(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    """The nodes that are not on the command line yet."""
    return [Candidate(name, "node") for name in scope.node_names() if name not in before]


# Any name is accepted, because the daemon that knows the nodes may be down.
Machine = Annotated[str, Kind(name="node", help="a node's name, as ssh knows it", offer=machine_names)]


class Answered(msgspec.Struct, frozen=True, kw_only=True):
    """The result of a command on one node."""

    node: str
    code: int | None
    out: str
    err: str


def on_node(session: Session, node: str, line: str) -> Answered:
    """Run a command line on a node; on this node, without ssh."""
    here = node == own_node(session)
    words = ("sh", "-c", line) if here else (*SSH, login(node), line)
    ended = session.programs.run(words, timeout_s=COMMAND_S)
    return Answered(node=node, code=ended.code, out=ended.out, err=ended.err)


def at_address(session: Session, address: str, line: str, text: str = "") -> Ended:
    """Run a command line on the machine with this address, with `text` as its standard input."""
    return session.programs.run((*SSH, login(address), line), text=text, timeout_s=COMMAND_S)


def login(node: str) -> str:
    """The destination for ssh: NODE or USER@NODE."""
    user = os.environ.get("HASHELL_SSH_USER", "")
    return f"{user}@{node}" if user else node


def refuse_failures(answers: list[Answered], outcome: Outcome) -> Outcome:
    """Return the outcome, or raise `Refused` with the errors of all nodes where the command failed."""
    wrong = [one for one in answers if one.code != 0]
    if not wrong:
        return outcome
    errors = [f"{one.node}: {(one.err or one.out).strip() or f'exit {one.code}'}" for one in wrong]
    fine = [one.node for one in answers if one.code == 0]
    raise Refused("\n".join((*errors, *((f"It succeeded on {', '.join(fine)}.",) if fine else ()))))


def exit_code(answered: Answered) -> str:
    """The exit code as text; empty if the command did not finish."""
    return "" if answered.code is None else str(answered.code)


def all_nodes(session: Session) -> tuple[str, ...]:
    """The names of all nodes, from the daemon or, if it does not answer, from hashelld.toml."""
    try:
        return session.node_names()
    except HashellError as silence:
        names = config_files.names_in(toml_here())
        if not names:
            raise silence from None
        return names


def own_node(session: Session) -> str:
    """The name of this node."""
    try:
        found = str(session.status().node)
    except HashellError:
        found = ""
    return found or config_files.own_name_in(toml_here()) or os.uname().nodename


def toml_here() -> str:
    """The text of this machine's hashelld.toml; empty if there is none."""
    try:
        path = f"{config_files.DEFAULT_DIR}/{config_files.CONFIG_NAME}"
        return read_file(path, TOML)
    except Refused:
        return ""
