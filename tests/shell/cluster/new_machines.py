"""Machines for `cluster init`, with programs that the test answers for."""

from __future__ import annotations

from pathlib import Path

from hashell.client.port import Ended
from hashell.cluster.config_files import Member
from hashell.cluster.init.steps import InitPlan
from hashelld import __version__
from tests.shell.cluster.frames import fact
from tests.shell.memory import Shell


NOW_MS = 1_800_000_000_000
FACTS = (
    fact("time", f"{NOW_MS // 1000}.000000000")
    + fact("user", 0)
    + fact("version", f"hashell {__version__}")
    + fact("systemd", "/bin/systemctl")
    + fact("service", "inactive")
)
MEMBERS = (Member("node1", ("10.0.0.1",)), Member("node2", ("10.0.0.2",)))


def plan_in(folder: Path) -> InitPlan:
    return InitPlan(name="web", members=MEMBERS, own="node1", port=5409, folder=folder)


def as_on_node2(toml: str) -> str:
    """The file of node1 with the other name under [node]."""
    return toml.replace('name = "node1"', 'name = "node2"', 1)


def shell_with(here: str = FACTS, there: str = FACTS, code: int = 0) -> Shell:
    """A shell whose programs report these facts of this machine and of the others."""
    shell = Shell()
    shell.programs.answers = {
        "sh": Ended(code=0, out=here),
        "ssh": Ended(code=code, out=there, err="Permission denied (publickey)." if code else ""),
        "date": Ended(code=0, out=f"{NOW_MS // 1000}.000000000\n"),
    }
    return shell
