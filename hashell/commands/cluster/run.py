"""`cluster run`, `copy` and `diff`: the same on every node."""

from __future__ import annotations

import os
import shlex
from difflib import unified_diff
from typing import Annotated

from hashell.client.port import Ended
from hashell.cluster.machines import Machines, machines_of
from hashell.cluster.ssh import Answers, Machine, refuse_failures
from hashell.errors import Refused
from hashell.grammar.kinds import Use, flag, path, program
from hashell.grammar.registry import command
from hashell.outcomes import Listing, Message, Outcome, Table
from hashell.session.session import Session
from hashelld.model.wording import listed


Command = Annotated[str, program("a shell command, in quotes", "command")]
NodeFile = Annotated[str, path("a file of the nodes", Use.NODE)]
Checksum = Annotated[bool, flag("compare checksums, not lines")]


@command("cluster", "run", changes=True, examples=("cluster run 'uname -r'", "cluster run 'df -h /srv' node1 node2"))
def cluster_run(session: Session, line: Command, *nodes: Machine) -> Outcome:
    """Run the same command on nodes (by default all), by ssh; exit code 1 if it fails on one of them."""
    machines = _logged_in(session, "cluster run")
    names = nodes or machines.all_nodes()
    session.intend(f"run this on {listed(names)}: {line}")
    return _table([(node, _run_on(session, machines, node, line)) for node in names])


@command(
    "cluster",
    "copy",
    changes=True,
    examples=("cluster copy /etc/hashell/hashelld.toml node2", "cluster copy /etc/hosts"),
)
def cluster_copy(session: Session, path: NodeFile, *nodes: Machine) -> Outcome:
    """Copy a file of this machine to the same place on other nodes (by default all), by scp."""
    machines = _logged_in(session, "cluster copy")
    if not os.path.exists(path):  # noqa: PTH110 - pathlib would cost start-up time
        raise Refused(f"{path}: no such file")
    full = os.path.abspath(path)  # noqa: PTH100 - as above
    names = nodes or [name for name in machines.all_nodes() if name != machines.own_node()]
    if not names:
        raise Refused("There is no other node to copy to.")
    session.intend(f"copy {full} to {listed(names)}")
    answers = []
    for node in names:
        with session.progress.waiting(f"copying {path} to {node}"):
            ended = machines.copy_to(node, full)
        answers.append((node, Ended(code=ended.code, out="copied", err=ended.err)))
    return _table(answers)


@command("cluster", "diff", examples=("cluster diff /etc/hosts", "cluster diff /etc/hashell/cluster.key --checksum"))
def cluster_diff(session: Session, path: NodeFile, *nodes: Machine, checksum: Checksum = False) -> Outcome:
    """Compare a file of nodes (by default all) with the first one's."""
    machines = _logged_in(session, "cluster diff")
    names = nodes or machines.all_nodes()
    line = f"{'sha256sum' if checksum else 'cat'} -- {shlex.quote(path)}"
    with session.progress.waiting(f"reading {path} on {', '.join(names)}"):
        answers = [(node, machines.run_on(node, line)) for node in names]
    if checksum:
        rows = tuple((node, ended.out.partition(" ")[0] or ended.err.strip()) for node, ended in answers)
        return refuse_failures(answers, Table(columns=("node", "sha256"), rows=rows))
    (first, original), *others = answers
    parts: list[str] = []
    for node, ended in others:
        old, new = original.out.splitlines(), ended.out.splitlines()
        parts += unified_diff(old, new, f"{first}:{path}", f"{node}:{path}", lineterm="")
    told = Message(text=f"{path} is the same on {', '.join(names)}.", data={"differs": False})
    return refuse_failures(answers, Listing(text="\n".join(parts) + "\n", language="diff") if parts else told)


def _logged_in(session: Session, doing: str) -> Machines:
    machines = machines_of(session)
    machines.require_login(doing)
    return machines


def _run_on(session: Session, machines: Machines, node: str, line: str) -> Ended:
    """On this node, the user's command can ask on the terminal, so no spinner is drawn there."""
    if node == machines.own_node():
        return machines.run_on(node, line)
    with session.progress.waiting(f"running the command on {node}"):
        return machines.run_on(node, line)


def _table(answers: Answers) -> Outcome:
    """A row for each line of output. The exit code is empty if the command did not finish."""
    rows = tuple(
        (node, "" if ended.code is None else str(ended.code), text)
        for node, ended in answers
        for text in (ended.out + ended.err).rstrip("\n").splitlines() or ("",)
    )
    return refuse_failures(answers, Table(columns=("node", "exit", "output"), rows=rows))
