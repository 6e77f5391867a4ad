"""`cluster run`, `copy` and `diff`: the same on every node."""

from __future__ import annotations

import os
import shlex
from collections.abc import Iterator
from difflib import unified_diff
from typing import Annotated

from hashell.cluster.ssh import (
    Answered,
    Machine,
    all_nodes,
    copy_to,
    exit_code,
    on_node,
    own_node,
    refuse_failures,
)
from hashell.errors import Refused
from hashell.grammar.kinds import Kind, Path, flag
from hashell.grammar.registry import command
from hashell.outcomes import Listing, Message, Outcome, Table
from hashell.session import Session


Command = Annotated[str, Kind(name="command", help="a shell command, in quotes")]
Checksum = Annotated[bool, flag("compare checksums, not lines")]


@command("cluster", "run", examples=("cluster run 'uname -r'", "cluster run 'df -h /srv' node1 node2"))
def cluster_run(session: Session, line: Command, *nodes: Machine) -> Outcome:
    """Run the same command on nodes (by default all), by ssh; exit code 1 if it fails on one of them."""
    answers = [_run_on(session, node, line) for node in nodes or all_nodes(session)]
    rows = tuple((one.node, exit_code(one), text) for one in answers for text in _lines(one))
    return refuse_failures(answers, Table(columns=("node", "exit", "output"), rows=rows))


@command("cluster", "copy", examples=("cluster copy /etc/hashell/hashelld.toml node2", "cluster copy /etc/hosts"))
def cluster_copy(session: Session, path: Path, *nodes: Machine) -> Outcome:
    """Copy a file of this machine to the same place on other nodes (by default all), by scp."""
    if not os.path.exists(path):  # noqa: PTH110 - pathlib would cost start-up time
        raise Refused(f"{path}: no such file")
    full = os.path.abspath(path)  # noqa: PTH100 - as above
    answers = []
    for node in nodes or [name for name in all_nodes(session) if name != own_node(session)]:
        with session.progress.waiting(f"copying {path} to {node}"):
            ended = copy_to(session, node, full)
        answers.append(Answered(node=node, code=ended.code, out="copied", err=ended.err))
    if not answers:
        raise Refused("There is no other node to copy to.")
    rows = tuple((one.node, exit_code(one), text) for one in answers for text in _lines(one))
    return refuse_failures(answers, Table(columns=("node", "exit", "output"), rows=rows))


@command("cluster", "diff", examples=("cluster diff /etc/hosts", "cluster diff /etc/hashell/cluster.key --checksum"))
def cluster_diff(session: Session, path: Path, *nodes: Machine, checksum: Checksum = False) -> Outcome:
    """Compare a file of nodes (by default all) with the first one's."""
    names = nodes or all_nodes(session)
    line = f"{'sha256sum' if checksum else 'cat'} -- {shlex.quote(path)}"
    with session.progress.waiting(f"reading {path} on {', '.join(names)}"):
        answers = [on_node(session, node, line) for node in names]
    if checksum:
        rows = tuple((one.node, one.out.partition(" ")[0] or one.err.strip()) for one in answers)
        return refuse_failures(answers, Table(columns=("node", "sha256"), rows=rows))
    first = answers[0]
    parts: list[str] = []
    for one in answers[1:]:
        old, new = first.out.splitlines(), one.out.splitlines()
        parts += unified_diff(old, new, f"{first.node}:{path}", f"{one.node}:{path}", lineterm="")
    told = Message(text=f"{path} is the same on {', '.join(one.node for one in answers)}.", data={"differs": False})
    return refuse_failures(answers, Listing(text="\n".join(parts) + "\n", language="diff") if parts else told)


def _run_on(session: Session, node: str, line: str) -> Answered:
    """On this node, the user's command can ask on the terminal, so no spinner is drawn there."""
    if node == own_node(session):
        return on_node(session, node, line)
    with session.progress.waiting(f"running the command on {node}"):
        return on_node(session, node, line)


def _lines(answered: Answered) -> Iterator[str]:
    yield from (answered.out + answered.err).rstrip("\n").splitlines() or ("",)
