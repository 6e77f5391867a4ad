"""The repeated stop of a unit does not count while its server lives, although systemd has forgotten that."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.labs.hosts.netns import Host
from tests.labs.hosts.server import UNITS
from tests.labs.stacks.servers import HashelldLab
from tests.labs.stacks.stack import LIMIT_S, Setup
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.release, pytest.mark.needs(*HashelldLab.needs)]

NODES = ("node1", "node2")
DEAF = """[Service]
ExecStart=/bin/sh -c "trap '' TERM; exec sleep 10000"
ExecStop=/bin/true
KillMode=none
"""


def prepare(host: Host) -> None:
    host.write(f"{UNITS}/deaf.service", DEAF)


def test_a_unit_without_a_monitor_is_stopped_only_when_its_server_has_ended(tmp_path: Path):
    with HashelldLab(tmp_path, Setup(names=NODES, deadtime_s=20, prepare=prepare)) as lab:
        lab.configure("primitive deaf systemd:deaf op stop timeout=4s\nlocation home deaf 50: node1\n")
        lab.await_idle()
        pid = lab.run("node1", "systemctl", "show", "--value", "-p", "MainPID", "deaf").ok().out.strip()

        def status() -> str:
            return " ".join(lab.shell("node1", "status").out.split())

        lab.shell("node1", "resource", "stop", "deaf")
        wait_until(lambda: f"process {pid} still runs" in status(), 60, "status names the process", 1)
        lab.run("node1", "kill", "-KILL", pid).ok()
        wait_until(lambda: "BLOCKED" not in status(), LIMIT_S, "the stop counts", 1)
