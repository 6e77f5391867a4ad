"""The hosts of the lab take logins, reboot in order, and can be installed anew."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.labs.hosts.client import Probe
from tests.labs.stacks.servers import WEB, HashelldLab
from tests.labs.stacks.stack import LIMIT_S, Setup
from tests.labs.waiting import wait_until
from tests.labs.worlds import WIDE


pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs, "nginx", "heartbeat:IPaddr2")]
BOOT_ID = "/proc/sys/kernel/random/boot_id"


def test_a_host_reboots_in_order_and_can_be_wiped(tmp_path: Path) -> None:
    with (
        HashelldLab(tmp_path, Setup(names=WIDE.names, world=WIDE, deadtime_s=20)) as lab,
        Probe(lab.network, 0.05) as client,
    ):
        lab.configure(WIDE.moved(WEB))
        name = wait_until(lambda: client.node, LIMIT_S, "the client gets an answer")
        host = lab[name]
        assert "httpd" in lab.laptop.run("ssh", name, "hashell", "status").ok().out
        assert lab.laptop.run("ssh", "-tt", host.address, "tty").ok().out.startswith("/dev/pts/")
        first_boot = host.run("sh", "-c", f"touch /run/mark /etc/mark {lab.shared}/mark; cat {BOOT_ID}").ok().out

        lab.laptop.run("ssh", name, "systemctl", "reboot")
        wait_until(lambda: host.boots == 2, LIMIT_S, f"{name} boots again")
        host.await_up()
        lab.await_idle(*lab.names)
        assert lab.laptop.run("ssh", name, "cat", BOOT_ID).ok().out != first_boot
        assert host.run("ls", "/run/mark", "/etc/mark").out == "/etc/mark\n"
        assert (lab.fenced, lab.most_away, (lab.shared / "mark").exists()) == ([], 1, True)

        lab.stop(name)
        lab.wipe(name)
        left = "ls /etc/mark /etc/hashell/* /var/lib/hashell/* 2>/dev/null; uname -n"
        assert lab.laptop.run("ssh", name, left).ok().out == f"{name}\n"
        assert (lab.is_running(name), lab.fenced) == (False, [])
