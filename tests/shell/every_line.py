"""Runs the line of every command on a back end, each from the same configuration."""

from __future__ import annotations

import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path

from hashell.client.port import Client
from hashell.client.shadow import FileShadows
from hashell.errors import HashellError
from hashell.run import run_line
from hashell.session.options import Options
from hashell.session.session import Session
from tests.shell.lines import INIT, LINES, LOCAL, LOCAL_LEVELS
from tests.shell.patience import Hasty


LASTING = {"node fence", "node clearstate", "node delete", "cluster remove", "stonith fence", "stonith confirm"} | {
    "resource rebuild",
    "cluster replace",
    "cluster rolling",
    "configure rsctest",
    "configure validate-all",
    "history latest",
}
"""Left out: they need other nodes, or take long."""
NAMES = {"ocf:test:": "ocf:pacemaker:", "web.port": "web.fake", "web set port": "web set fake", "node2": "node1"}
"""What the lines name that a real machine does not have.

`resource secret` keeps its wrong parameter: it would write a file in /etc.
"""
WEB = """\
primitive web ocf:pacemaker:Dummy params fake=80 op monitor interval=10s timeout=20s
primitive cache ocf:pacemaker:Dummy
primitive queue ocf:pacemaker:Dummy
group apps cache queue
location web-prefers-node1 web 100: node1
"""
"""The resources that the lines name."""


def answers(connect: Callable[[], Client], restore: Callable[[], None]) -> Iterator[tuple[str, str, str]]:
    """Yield each command, the type of its outcome (or the text of the refusal), and the kind of the error if any.

    `restore` puts the configuration back after each command.
    """
    for name, lines in LINES.items():
        if name in LOCAL | LASTING or name.partition(" ")[0] in LOCAL_LEVELS - {"cib"}:
            continue
        with tempfile.TemporaryDirectory() as folder:
            shadows = FileShadows(Path(folder) / "shadows")
            client = connect()
            session = Session(client, Options(yes=True, force=True), shadows=shadows, patience=Hasty())
            answer, error = "", ""
            try:
                for line in lines:
                    answer = type(run_line(session, _adapted(line, folder)).outcome).__name__
            except HashellError as refusal:
                answer, error = str(refusal), refusal.kind
            finally:
                client.close()
        yield name, answer, error
        restore()


def _adapted(line: str, folder: str) -> str:
    if INIT not in line:
        for old, new in NAMES.items():
            line = line.replace(old, new)
    return line.replace("{tmp}", folder)
