"""The `cluster rolling` of the last release installs today's files over its own."""

from __future__ import annotations

import json
import shlex
import sys
from pathlib import Path

import pytest

from tests.e2e.released.releases import PACKAGES, install
from tests.labs.hosts.netns import Host
from tests.labs.hosts.server import UNITS
from tests.labs.loopback import ROOT, Ran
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
@pytest.mark.gate
@pytest.mark.needs(*HashelldLab.needs)
def test_the_old_shell_installs_the_new_files_and_ends_well(tmp_path: Path, released: Path):
    def prepare(host: Host) -> None:
        """Each host has another path, because all share the folder of compiled modules."""
        install(released, host.path(f"/opt/{host.name}"))
        host.write(f"{UNITS}/hashelld.service.d/files.conf", f"[Service]\nEnvironment=PYTHONPATH=/opt/{host.name}\n")

    with HashelldLab(tmp_path, Setup(deadtime_s=20, restart_grace_s=120, prepare=prepare)) as lab:
        lab.configure(SERVICE)
        configuration = lab.shell("node1", "configure", "show").ok().out
        before = {node: daemon_of(lab, node) for node in lab.names}

        told = installed_shell(lab, "node1", "cluster", "rolling", UPDATE, "node1", "node3")
        assert "is complete after" in told.out
        assert "node3 and node1 were patched." in told.out

        assert has_files_of(lab, "node2", released)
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
