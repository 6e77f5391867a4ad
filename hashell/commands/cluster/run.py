"""`cluster run`, `copy` and `diff`: the same on every node."""

from __future__ import annotations

import os
import re
import stat
from difflib import unified_diff
from pathlib import Path
from typing import Annotated, Final

from hashell.client.port import Ended
from hashell.cluster.machines import Machines, machines_of
from hashell.cluster.ssh.frame import Rights
from hashell.cluster.ssh.runner import NO_LIMIT, Runner
from hashell.cluster.ssh.script import Script
from hashell.commands.cluster.answers import Answers, Machine
from hashell.errors import HashellError, Refused
from hashell.grammar.kinds import Use, flag, path, program
from hashell.grammar.registry import command
from hashell.grammar.words import join
from hashell.outcomes import Listing, Message, Outcome, Table
from hashell.session.session import Session
from hashell.start import load_views
from hashelld.model.wording import listed


Command = Annotated[str, program("a shell command, in quotes", "command")]
NodeFile = Annotated[str, path("the path of a file on the nodes", Use.NODE)]
Checksum = Annotated[bool, flag("compare checksums, not lines")]
_RUN: Final = Script.beside(__file__, "run.sh")
_COPY: Final = Script.beside(__file__, "copy.sh")
_DIFF: Final = Script.beside(__file__, "diff.sh")


@command("cluster", "run", changes=True, examples=("cluster run 'uname -r'", "cluster run 'df -h /srv' node1 node2"))
def cluster_run(session: Session, line: Command, *nodes: Machine) -> Outcome:
    """Run a command on nodes, by default on all.

    The command runs over ssh, on one node after the other. If you are root here, it runs as root there; otherwise as
    the login user, without sudo. It has no time limit. Every node's answer is printed, and the exit code is 1 if it
    fails on any node. `history log` shows only the name of the program, because its arguments may be secret.
    """
    machines = _logged_in(session, "cluster run")
    names = nodes or machines.all_nodes()
    runner = machines.runner()
    runner.require_root(names)
    session.marking.public_line = join(["cluster", "run", _without_arguments(line), *_only_nodes(session, nodes)])
    session.intend(f"run this on {listed(names)}: {line}")
    if runner.own in names:
        load_views()  # The command may update hashell on this node.
    return _table([(node, _run_on(session, runner, node, line)) for node in names])


@command(
    "cluster",
    "copy",
    changes=True,
    examples=("cluster copy /etc/hashell/hashelld.toml node2", "cluster copy /etc/hosts"),
)
def cluster_copy(session: Session, path: NodeFile, *nodes: Machine) -> Outcome:
    """Copy a file to other nodes, by default to all.

    The local file is copied over ssh to the same path, with its mode and modification time. An existing file keeps its
    owner, and its old content is saved in /var/backups/hashell unless it is larger than 16 MiB. Missing folders are
    made, with the modes that they have here.
    """
    machines = _logged_in(session, "cluster copy")
    found = _plain_file(path)
    full = os.path.abspath(path)  # noqa: PTH100 - links stay as they are written
    names = nodes or [name for name in machines.all_nodes() if name != machines.own_node()]
    if not names:
        raise Refused("There is no other node to copy to.")
    runner = machines.runner()
    runner.require_root(names)
    session.intend(f"copy {full} to {listed(names)}")
    mode = f"{found.st_mode & 0o777:o}"
    folders = " ".join(f"{stat.S_IMODE(one.stat().st_mode):o}" for one in reversed(Path(full).parents[:-1]))
    script = _COPY.given(path=full, mode=mode, folder_modes=folders, size=found.st_size, time=int(found.st_mtime))
    answers: Answers = []
    for node in names:
        with session.progress.waiting(f"copying {path} to {node}"):
            answers.append((node, runner.send(node, script, ("cat", full))))
    return _table(answers)


@command("cluster", "diff", examples=("cluster diff /etc/hosts", "cluster diff /etc/hashell/cluster.key --checksum"))
def cluster_diff(session: Session, path: NodeFile, *nodes: Machine, checksum: Checksum = False) -> Outcome:
    """Compare a file between nodes, by default all.

    Each node's file is compared with the first one's. If a node cannot read it, a table has the answer of each node,
    and the exit code is 1.
    """
    machines = _logged_in(session, "cluster diff")
    names = nodes or machines.all_nodes()
    runner, script = machines.runner(), _DIFF.given(path=path, checksum=checksum)
    with session.progress.waiting(f"reading {path} on {', '.join(names)}"):
        answers: Answers = [(node, runner.run(node, script)) for node in names]
    if checksum:
        rows = tuple((node, ended.out.partition(" ")[0] or ended.err.strip()) for node, ended in answers)
        return _judged(answers, ("node", "sha256"), rows)
    texts = {node: ended.out.splitlines() for node, ended in answers if ended.code == 0}
    first = next(iter(texts), "")
    diffs = {
        node: "\n".join(unified_diff(texts[first], lines, f"{first}:{path}", f"{node}:{path}", lineterm=""))
        for node, lines in texts.items()
    }
    if any(ended.code != 0 for _, ended in answers):
        told = {node: Ended(code=0, out=diff or f"the same as on {first}") for node, diff in diffs.items()}
        return _table([(node, told.get(node, ended)) for node, ended in answers])
    if any(diffs.values()):
        return Listing(text="".join(f"{diff}\n" for diff in diffs.values() if diff), language="diff")
    return Message(text=f"{path} is the same on {', '.join(names)}.", data={"differs": False})


def _logged_in(session: Session, doing: str) -> Machines:
    machines = machines_of(session)
    machines.require_login(doing)
    return machines


def _plain_file(path: str) -> os.stat_result:
    try:
        found = Path(path).stat()
    except OSError:
        raise Refused(f"{path}: no such file") from None
    if not stat.S_ISREG(found.st_mode):
        raise Refused(f"{path} is not a plain file.")
    if not os.access(path, os.R_OK):
        raise Refused(f"{path} cannot be read: permission denied.")
    return found


def _without_arguments(line: str) -> str:
    """The program of a line of sh. No mask could find every secret in the rest, as in `echo root:x | chpasswd`."""
    found = re.match(r"\s*([\w./-]+)(\s+\S|\s*$)", line)
    if found is None:
        return "..."
    return f"{found[1]} ..." if found[2].strip() else found[1]


def _only_nodes(session: Session, words: tuple[str, ...]) -> list[str]:
    """If the user has left out the quotes, these words are the arguments of the program."""
    try:
        return [word if word in session.node_names() else "..." for word in words]
    except HashellError:
        return ["..."]


def _run_on(session: Session, runner: Runner, node: str, line: str) -> Ended:
    """On this node, the user's command can ask on the terminal, so no spinner is drawn there."""
    script = _RUN.given(line=line, is_here=node == runner.own)
    if node == runner.own:
        return runner.run(node, script, limit_s=NO_LIMIT, rights=Rights.LOGIN)
    with session.progress.waiting(f"running the command on {node}"):
        return runner.run(node, script, limit_s=NO_LIMIT, rights=Rights.LOGIN)


def _table(answers: Answers) -> Outcome:
    """A row for each line of output. The exit code is empty if the command did not finish."""
    rows = tuple(
        (node, "" if ended.code is None else str(ended.code), text)
        for node, ended in answers
        for text in (ended.out + ended.err).rstrip("\n").splitlines() or ("",)
    )
    return _judged(answers, ("node", "exit", "output"), rows)


def _judged(answers: Answers, columns: tuple[str, ...], rows: tuple[tuple[str, ...], ...]) -> Table:
    failed = [node for node, ended in answers if ended.code != 0]
    note = f"It failed on {listed(failed)}." if failed else ""
    return Table(columns=columns, rows=rows, note=note, is_bad=bool(failed))
