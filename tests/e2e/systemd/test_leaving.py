"""A service leaves the cluster and keeps running, on hosts with systemd. The tests share a pair, and run in order."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.labs.hosts.netns import Host
from tests.labs.hosts.server import UNITS
from tests.labs.stacks.servers import HashelldLab
from tests.labs.stacks.stack import LIMIT_S, Setup
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs, "heartbeat:Filesystem")]

SERVER = "[Service]\nExecStart=/usr/bin/perl -e sleep {}\nRestart=always\n[Install]\nWantedBy=multi-user.target\n"
RESOURCES = """
primitive disk ocf:heartbeat:Filesystem params device=shared directory=/srv/shared fstype=tmpfs op monitor interval=2s
primitive vip ocf:hashell:Address params ip=192.0.2.7 cidr_netmask=32 nic=lo op monitor interval=2s
primitive app systemd:app op monitor interval=2s
primitive other systemd:other op monitor interval=2s
group web disk vip app meta resource-stickiness=1000
location home web 100: node2
location other-home other 100: node1
"""


def prepare(host: Host) -> None:
    for name in ("app", "other"):
        host.write(f"{UNITS}/{name}.service", SERVER.format(name))
    host.write("/etc/fstab", "")


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[HashelldLab]:
    setup = Setup(names=("node1", "node2"), deadtime_s=20, prepare=prepare)
    with HashelldLab(tmp_path_factory.mktemp("lab"), setup) as made:
        for node in made.names:
            made[node].write("/etc/fstab", "shared /srv/shared tmpfs noauto 0 0\n")
            sh(made, node, "mkdir -p /srv/shared; systemctl enable app")
        made.configure(RESOURCES)
        made.await_idle()
        yield made


def sh(lab: HashelldLab, node: str, line: str) -> str:
    return lab.run(node, "sh", "-c", line).ok().out.strip()


def shown(lab: HashelldLab, node: str, unit: str, name: str) -> str:
    return sh(lab, node, f"systemctl show --value -p {name} {unit}")


def service(lab: HashelldLab) -> str:
    """The process, the mount and the address on node1."""
    mount, address = "grep ' /srv/shared ' /proc/1/mountinfo", "ip -o address show to 192.0.2.7"
    return sh(
        lab, "node1", f"systemctl is-active app && systemctl show -p MainPID app && {mount} && {address} | grep ."
    )


def await_no_drop_ins(lab: HashelldLab, node: str, unit: str) -> None:
    wait_until(lambda: not shown(lab, node, unit, "DropInPaths"), LIMIT_S, f"{unit} is free on {node}", 0.2)


def test_a_restart_leaves_a_service_away_from_home(lab: HashelldLab) -> None:
    lab.shell("node1", "resource", "move", "web", "node1").ok()
    pid = shown(lab, "node1", "app", "MainPID")
    assert "it runs on node1." in lab.shell("node2", "resource", "restart", "web").ok().out
    assert shown(lab, "node1", "app", "MainPID") not in (pid, "0")
    assert "cli-prefer" not in lab.shell("node1", "configure", "show").ok().out


def test_a_group_leaves_with_its_process_mount_and_address(lab: HashelldLab) -> None:
    before = service(lab)
    assert shown(lab, "node1", "app", "Restart") == "no"
    wait_until(lambda: "hashell-guard" in shown(lab, "node2", "app", "DropInPaths"), LIMIT_S, "the guard", 0.2)
    said = lab.shell("node2", "configure", "delete", "web", "--keep-running", "--yes").ok().out
    assert "systemctl enable app.service" in said
    for node in lab.names:
        await_no_drop_ins(lab, node, "app")
        await_no_drop_ins(lab, node, "srv-shared.mount")
    assert (shown(lab, "node1", "app", "Restart"), service(lab)) == ("always", before)
    for node in lab.names:
        sh(lab, node, "systemctl restart hashelld")
        wait_until(lambda: "2 of 2" in lab.shell("node1", "status").out, LIMIT_S, f"{node} has joined", 0.5)
        lab.await_idle()
    assert service(lab) == before
    told = lab.shell("node1", "status").out + lab.shell("node1", "check").out
    assert not {"disk", "vip", "app"} & set(told.split())


def test_a_cleanup_forgets_what_was_deleted_in_maintenance(lab: HashelldLab) -> None:
    lab.shell("node1", "resource", "move", "other", "node2", "--keep", "--wait").ok()
    pid = shown(lab, "node2", "other", "MainPID")
    lab.shell("node1", "maintenance", "on", "--wait").ok()
    lab.shell("node1", "configure", "delete", "other", "--cascade").ok()
    lab.shell("node1", "resource", "cleanup", "other").ok()
    await_no_drop_ins(lab, "node2", "other")
    lab.shell("node1", "maintenance", "off", "--wait").ok()
    assert (shown(lab, "node2", "other", "MainPID"), shown(lab, "node2", "other", "Restart")) == (pid, "always")
