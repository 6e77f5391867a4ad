"""An earlier `cluster rolling` installs today's files over its own. It imports some modules only after that."""

from __future__ import annotations

import json
import shlex
import subprocess
import sys
from pathlib import Path

import pytest

from tests.e2e.released.releases import FIRST_ROLLING, PACKAGES, install, unpack
from tests.labs.hosts.netns import Host
from tests.labs.hosts.server import UNITS
from tests.labs.loopback import ROOT, SHELL_LIMIT_S, Ran, environment
from tests.labs.stacks.servers import HashelldLab
from tests.labs.stacks.stack import Setup


pytestmark = pytest.mark.needs("git")

RUN_LIMIT_S = 600.0
SERVICE = """\
primitive web ocf:hashell:Dummy
location web-at-home web 50: node2
rsc_defaults resource-stickiness=100
op_defaults timeout=120s
"""
UPDATE = (
    f'cd "/opt/$(hostname)" && rm -r {shlex.join(PACKAGES)} && '
    f"cp -rp {shlex.join(str(ROOT / package) for package in PACKAGES)} . && systemctl restart hashelld"
)
OLD_SHELL = """
import os, sys
import hashell.main, hashell.run, hashell.commands.cluster.rolling, hashell.cluster.rolling.run
import hashell.client.one_shot, hashell.client.programs, hashell.views.progress
from hashell.outcomes import Message, Table
from hashell.session import Session
from hashell.views.render import theme_of, written
from hashelld.cib.document import Cib
from hashelld.cib.edit import Put
from hashelld.model.node import Node
from hashelld.wire import client as wire

class Starting:
    def ask(self, request, timeout_ms):
        return wire.Refused("starting", "the daemon is starting")

plain, invalid = theme_of(sys.stdout, is_tty=False), wire.Refused("invalid", "no", ("why",))
commit = wire.MakeCommit(id="", base=None, edits=(Put(Node(id="node1")),))
print("loaded", flush=True)
for step in sys.stdin.read().splitlines():
    if os.fork() == 0:  # Each step may be the first one after the update.
        try:
            exec(step)
        except Exception as error:
            print(f"{type(error).__name__}:", *str(error).split(), end="")
        print(flush=True)
        os._exit(0)
    os.wait()
"""
"""It has what every run has loaded before it starts its first command."""
LATE_STEPS = {
    # The end of each run.
    "from hashell.status.failed_actions import awaited_tickets; print(awaited_tickets(Session(None)), end='')": "()",
    "print(written(Message(text='Done.'), plain).strip(), end='')": "Done.",
    "print('\"Done.\"' in written(Message(text='Done.'), plain, as_json=True), end='')": "True",
    # The table of a failback.
    "print(*written(Table(columns=('resource',), rows=(('web',),)), plain).split()[-1:], end='')": "web",
    # A daemon refuses a request while it starts, or refuses a commit.
    "Session(Starting()).status()": "Refused: the daemon is starting",
    "from hashell.refusals import error_of; raise error_of(invalid, commit, Cib())": "Refused: no why",
    # Commits, and their conflicts with those of other shells.
    "from hashelld.answers.own_properties import was_shown, without_own": "",
    "from hashelld.cib.diff import difference": "",
    "from hashell.grammar.secrecy import masked_beside, starred": "",
    "from hashelld.cib.lang.format import format_object; print(format_object(Node(id='node1')), end='')": "node node1",
    # Rules with dates, such as those of a failback.
    "import hashelld.policy.dates": "",
    # On a terminal: errors, the warning after Ctrl-C, and waits.
    "from hashell.views.messages import fitted; print(fitted('It has stopped.', 80), end='')": "It has stopped.",
    "from hashell.views.spinner import Spinner": "",
    "from hashell.views.rich_text import drawn_line, styled": "",
    # On Pacemaker.
    "from hashell.client.pacemaker import cli, fencing, requests": "",
    "from hashell.client.pacemaker.events import Events": "",
    "from hashell.client.pacemaker.history import Archive": "",
}
"""What its functions import when a run goes on, fails or is interrupted, and what each step prints."""


@pytest.fixture(scope="module")
def old(pytestconfig: pytest.Config) -> Path:
    return unpack(FIRST_ROLLING, pytestconfig.cache.mkdir("released"))


def test_what_the_old_shell_imports_late_fits_what_it_has_loaded(tmp_path: Path, old: Path):
    install(old, tmp_path)
    with subprocess.Popen(
        [sys.executable, "-c", OLD_SHELL],
        env=environment(tmp_path),
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
    ) as process:
        assert process.stdout is not None
        assert process.stdout.readline() == "loaded\n"
        install(ROOT, tmp_path)
        shown, _ = process.communicate("\n".join(LATE_STEPS), timeout=SHELL_LIMIT_S)
    assert dict(zip(LATE_STEPS, shown.splitlines(), strict=True)) == LATE_STEPS


def installed_shell(lab: HashelldLab, node: str, *words: str) -> Ran:
    """Run the shell that is installed on a node."""
    program = ("env", f"PYTHONPATH=/opt/{node}", sys.executable, "-m", "hashell")
    return lab.run(node, *program, *words, limit_s=RUN_LIMIT_S).ok()


def daemon_of(lab: HashelldLab, node: str) -> str:
    """The process id of a node's daemon, which must have its code from the installed files."""
    pid = lab.run(node, "systemctl", "show", "--value", "--property=MainPID", "hashelld").ok().out.strip()
    assert f"PYTHONPATH=/opt/{node}" in lab.run(node, "cat", f"/proc/{pid}/environ").ok().out.split("\0")
    return pid


def has_files_of(lab: HashelldLab, node: str, root: Path) -> bool:
    compare = ("diff", "-rq", "--exclude=__pycache__")
    return all(lab.run(node, *compare, str(root / name), f"/opt/{node}/{name}").code == 0 for name in PACKAGES)


@pytest.mark.slow
@pytest.mark.needs(*HashelldLab.needs)
def test_the_old_shell_installs_the_new_files_and_ends_well(tmp_path: Path, old: Path):
    def prepare(host: Host) -> None:
        """Each host has another path, because all share the folder of compiled modules."""
        install(old, host.path(f"/opt/{host.name}"))
        host.write(f"{UNITS}/hashelld.service.d/files.conf", f"[Service]\nEnvironment=PYTHONPATH=/opt/{host.name}\n")

    with HashelldLab(tmp_path, Setup(deadtime_s=20, restart_grace_s=120, prepare=prepare)) as lab:
        lab.configure(SERVICE)
        configuration = lab.shell("node1", "configure", "show").ok().out
        before = {node: daemon_of(lab, node) for node in lab.names}

        told = installed_shell(lab, "node1", "cluster", "rolling", UPDATE, "node1", "node3")
        assert "is complete after" in told.out
        assert "node3 and node1 were patched." in told.out

        assert has_files_of(lab, "node2", old)
        answer = installed_shell(lab, "node2", "--json", "cluster", "rolling", "--failback", UPDATE, "node2")
        data = json.loads(answer.out)["data"]
        assert (data["state"], data["done"], data["in_standby"]) == ("finished", ["node2"], [])
        assert "web is back on node2" in data["failback"]

        lab.await_idle(*lab.names)
        for node in lab.names:
            assert has_files_of(lab, node, ROOT)
            assert daemon_of(lab, node) != before[node]
        assert "node2" in installed_shell(lab, "node1", "resource", "status", "web").out
        assert (lab.shell("node1", "configure", "show").ok().out, lab.fenced) == (configuration, [])
