"""Run commands on the nodes of the cluster: by ssh, and on this node without it."""

from __future__ import annotations

import os
from typing import Annotated, Final

import msgspec

from hashell.client.port import Ended
from hashell.cluster import config_files
from hashell.errors import HashellError, Refused
from hashell.files import read_file
from hashell.grammar.kinds import Kind
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate, Outcome
from hashell.session import Session
from hashelld.model.text import TOML


_OPTIONS: Final = ("-o", "BatchMode=yes", "-o", "ConnectTimeout=5")
"""ssh and scp fail rather than ask for a password: a spinner may be on the terminal, or nobody may be there."""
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


def run_at(session: Session, address: str | None, line: str, text: str = "") -> Ended:
    """Run a command line, with `text` as its standard input: by ssh at this address or name, or here if it is None."""
    words = ("sh", "-c", line) if address is None else (*ssh_to(address), line)
    return session.programs.run(words, text=text, timeout_s=COMMAND_S)


def on_node(session: Session, node: str, line: str) -> Answered:
    """Run a command line on a node of the running cluster, which ssh knows by its name."""
    ended = run_at(session, None if node == own_node(session) else node, line)
    return Answered(node=node, code=ended.code, out=ended.out, err=ended.err)


def on_member(session: Session, member: config_files.Member, line: str, text: str = "", *, own: str) -> Ended:
    """Run a command line on a node by its first address: it may have no daemon yet, and its name may not resolve."""
    return run_at(session, None if member.name == own else member.addresses[0], line, text)


def copy_to(session: Session, node: str, path: str) -> Ended:
    """Copy a file of this machine, with its mode, to the same absolute path on a node."""
    return session.programs.run(("scp", *_OPTIONS, "-p", path, f"{login(node)}:{path}"), timeout_s=COMMAND_S)


def ssh_to(address: str) -> tuple[str, ...]:
    """The words before a command line that is to run at this address."""
    return ("ssh", *_OPTIONS, login(address))


def error_of(ended: Ended) -> str:
    """What a failed command said, or else its exit code."""
    return ended.err.strip() or ended.out.strip() or f"exit code {ended.code}"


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
