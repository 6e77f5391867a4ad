"""Only the cluster starts a service, on hosts with systemd. The tests of this file share a pair, and run in order."""

from __future__ import annotations

import re
from collections.abc import Iterator

import pytest

from hashelld.io.boot.guard import GENERATOR
from tests.labs.hosts.netns import Host
from tests.labs.hosts.server import UNITS
from tests.labs.stacks.servers import HashelldLab
from tests.labs.stacks.stack import LIMIT_S, Setup
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs, "heartbeat:Filesystem")]

ENABLED = "[Install]\nWantedBy=multi-user.target\n"
SERVER = "[Service]\nExecStart=/usr/bin/perl -e sleep {}\nExecReload=/bin/true\n"
FILES = {
    "app.service": SERVER.format("app") + ENABLED,
    "app.socket": f"[Socket]\nListenStream=127.0.0.1:8099\n{ENABLED}",
    "app.timer": f"[Timer]\nOnBootSec=0\nAccuracySec=1ms\n{ENABLED}",
    "script.service": f"[Service]\nExecStart=/usr/bin/timeout 60 systemctl reload-or-restart app\n{ENABLED}",
    "twin.service": SERVER.format("app") + ENABLED,
    "other.service": SERVER.format("other") + ENABLED,
    "state.service": f"{SERVER.format('state')}StateDirectory=shared/state\n{ENABLED}",
}
FSTAB = "shared /var/lib/shared tmpfs defaults 0 0\n/var/lib/shared /srv/view none bind 0 0\n"
RESOURCES = """
primitive disk ocf:heartbeat:Filesystem params device=shared directory=/var/lib/shared fstype=tmpfs \\
    op monitor interval=20s
primitive app systemd:app op monitor interval=20s
group web disk app meta resource-stickiness=1000
location home web 100: node1
"""
GUARDED = ("app", "app.socket", "twin", "state", "var-lib-shared.mount", "srv-view.mount")


def prepare(host: Host) -> None:
    for name, text in FILES.items():
        host.write(f"{UNITS}/{name}", text)
    host.write("/etc/fstab", "")


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[HashelldLab]:
    setup = Setup(names=("node1", "node2"), deadtime_s=20, prepare=prepare)
    with HashelldLab(tmp_path_factory.mktemp("lab"), setup) as made:
        for node in made.names:
            made[node].write("/etc/fstab", FSTAB)
            sh(made, node, f"rm {GENERATOR.parent}/systemd-fstab-generator; mkdir -p /var/lib/shared /srv/view")
            sh(made, node, f"systemctl enable {' '.join(FILES)}")
        made.configure(RESOURCES)
        made.await_idle()
        for node in made.names:
            await_guard(made, node, is_guarded=True)
        yield made


def sh(lab: HashelldLab, node: str, line: str) -> str:
    return lab.run(node, "sh", "-c", line).ok().out


def active(lab: HashelldLab, node: str, *units: str) -> list[str]:
    states = lab.run(node, "systemctl", "is-active", *units).out.split()
    return [unit for unit, state in zip(units, states, strict=True) if state != "inactive"]


def await_guard(lab: HashelldLab, node: str, unit: str = "app", *, is_guarded: bool) -> None:
    def holds() -> bool:
        return ("hashell-guard" in sh(lab, node, f"systemctl show -p DropInPaths {unit}")) is is_guarded

    wait_until(holds, LIMIT_S, f"the guard of {node}", 0.2)


def starts_by_hand(lab: HashelldLab, node: str) -> bool:
    sh(lab, node, "systemctl start app")
    has_started = bool(active(lab, node, "app"))
    sh(lab, node, "systemctl stop app")
    return has_started


def reboot(lab: HashelldLab, node: str) -> None:
    sh(lab, node, "systemctl stop hashelld")
    lab.boot(node)
    wait_until(lambda: "2 of 2" in lab.shell(node, "status").out, LIMIT_S, f"{node} has joined", 0.5)
    lab.await_idle()


def test_a_boot_starts_nothing_of_the_resources_but_all_else_and_the_node_then_takes_over(lab: HashelldLab) -> None:
    reboot(lab, "node2")
    assert active(lab, "node2", *GUARDED, "other", "multi-user.target") == ["other", "multi-user.target"]
    assert sh(lab, "node2", "ls -A /var/lib/shared; journalctl -q -u app -u twin -u state -g Started || true") == ""
    assert "ENABLED" not in lab.shell("node1", "status").out
    assert "is enabled" not in lab.shell("node1", "cluster", "readiness", "--deep").out
    lab.shell("node1", "resource", "move", "web", "node2", "--wait").ok()
    assert active(lab, "node2", "app", "app.socket") == ["app", "app.socket"]
    assert active(lab, "node1", "app", "app.socket") == []
    assert not starts_by_hand(lab, "node1")


def test_the_active_node_restarts_and_reloads_also_after_a_restart_of_its_daemon(lab: HashelldLab) -> None:
    lab.kill("node2")
    wait_until(lambda: lab.shell("node2", "check").code == 0, LIMIT_S, "the new daemon", 0.5)
    sh(lab, "node2", "systemctl reload app && systemctl restart app")
    assert active(lab, "node2", "app") == ["app"]


def test_the_skipped_start_says_what_lets_a_person_start_it_with_the_cluster_dead(lab: HashelldLab) -> None:
    sh(lab, "node1", "systemctl stop hashelld")
    assert not starts_by_hand(lab, "node1")
    sh(lab, "node1", "systemctl start app")
    (path,) = set(re.findall(r"=(/run/\S*touch\S*) was not met", lab.run("node1", "systemctl", "status", "app").out))
    sh(lab, "node1", f"touch {path}")
    assert starts_by_hand(lab, "node1")
    lab.start("node1")
    wait_until(lambda: lab.run("node1", "test", "-e", path).code != 0, LIMIT_S, "the end of the permit", 0.2)
    lab.await_idle()


def test_a_node_whose_etc_has_become_read_only_still_takes_over(lab: HashelldLab) -> None:
    sh(lab, "node1", "mount --bind /etc/systemd /etc/systemd && mount -o remount,bind,ro /etc/systemd")
    sh(lab, "node1", "systemctl restart hashelld")
    wait_until(lambda: lab.shell("node2", "check").code == 0, LIMIT_S, "the new daemon", 0.5)
    for node in ("node1", "node2"):
        lab.shell("node2", "resource", "move", "web", node, "--wait").ok()
        assert active(lab, node, "app") == ["app"]
    sh(lab, "node1", "umount --lazy /etc/systemd")


def test_a_daemon_that_may_write_only_what_it_needed_before_still_takes_over(lab: HashelldLab) -> None:
    paths = "/var/lib/hashell /run/hashell /run/systemd/system /tmp"
    lab["node1"].write(
        f"{UNITS}/hashelld.service.d/strict.conf", f"[Service]\nProtectSystem=strict\nReadWritePaths={paths}\n"
    )
    lab["node1"].write(f"{UNITS}/lone.service", SERVER.format("lone"))
    lab.configure("primitive lone systemd:lone meta target-role=Stopped\nlocation there lone -inf: node2\n")
    await_guard(lab, "node1", "lone", is_guarded=True)
    sh(lab, "node1", "systemctl daemon-reload; systemctl restart hashelld")
    lab.await_idle()
    try:
        lab.shell("node2", "resource", "start", "lone", "--wait").ok()
        assert active(lab, "node1", "lone") == ["lone"]
    finally:
        lab.shell("node2", "--force", "--wait", "configure", "delete", "there", "lone").ok()
        sh(
            lab,
            "node1",
            f"rm {UNITS}/hashelld.service.d/strict.conf; systemctl daemon-reload; systemctl restart hashelld",
        )
        lab.await_idle()


def test_a_script_learns_that_its_mount_of_the_disk_was_refused(lab: HashelldLab) -> None:
    sh(lab, "node1", "truncate -s 1M /srv/disk.img")
    lab["node1"].write(f"{UNITS}/mnt-backup.mount", "[Mount]\nWhat=/srv/disk.img\nWhere=/mnt/backup\n")
    lab.configure(
        "primitive cold ocf:heartbeat:Filesystem params device=/srv/disk.img directory=/srv/cold fstype=ext4 "
        "meta target-role=Stopped\n"
    )
    await_guard(lab, "node1", "mnt-backup.mount", is_guarded=True)
    ran = lab.run("node1", "systemctl", "start", "mnt-backup.mount")
    lab.shell("node2", "--force", "--wait", "configure", "delete", "cold").ok()
    assert (ran.code, "Assertion failed" in ran.err) == (1, True)


def test_maintenance_lifts_the_guard_but_not_for_a_boot(lab: HashelldLab) -> None:
    lab.shell("node1", "maintenance", "on").ok()
    assert starts_by_hand(lab, "node1")
    reboot(lab, "node1")
    assert active(lab, "node1", *GUARDED) == []
    wait_until(lambda: starts_by_hand(lab, "node1"), LIMIT_S, "a start by hand", 0.2)
    lab.shell("node1", "maintenance", "off", "--wait").ok()
    assert not starts_by_hand(lab, "node1")


def test_unmanage_and_a_delete_lift_the_guard_for_good(lab: HashelldLab) -> None:
    lab.shell("node1", "resource", "unmanage", "web").ok()
    await_guard(lab, "node1", is_guarded=False)
    lab.shell("node1", "resource", "manage", "web", "--wait").ok()
    await_guard(lab, "node1", is_guarded=True)
    lab.shell("node1", "resource", "stop", "web", "--wait").ok()
    assert "WRONG" not in lab.shell("node1", "--yes", "configure", "rsctest", "app").ok().out
    assert not starts_by_hand(lab, "node1")
    lab.shell("node1", "configure", "delete", "home", "web", "app", "disk").ok()
    assert starts_by_hand(lab, "node1")
    await_guard(lab, "node1", is_guarded=False)
    wait_until(
        lambda: sh(lab, "node1", f"ls {GENERATOR} /run/systemd/system/hashell-guard.* || true") == "",
        LIMIT_S,
        "no file",
        0.2,
    )
