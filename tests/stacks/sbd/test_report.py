"""`report` after the loss of the only SBD disk, with the real sbd, journal, sshd and sudo."""

from __future__ import annotations

import json
import subprocess
import tarfile
from pathlib import Path

import pytest

from tests.labs.stacks.stack import LIMIT_S, LOOK_S
from tests.labs.waiting import wait_until
from tests.stacks.sbd.lab import APP, NEEDS, OWN_LINES, PAIR, NewMachines, await_app, loop_devices, setup_with, sh


pytestmark = [pytest.mark.slow, pytest.mark.needs(*NewMachines.needs, *NEEDS, "sudo")]
DISK = "/dev/disk0"
CHECK = 'primitive alive ocf:hashell:Check params command="true redis-cli -a Hu5h.x ping" meta target-role=Stopped\n'
NEW_LOGIN = "useradd -m -p '*' ops; cp -r /root/.ssh /home/ops/; chown -R ops /home/ops"
VOLATILE = "printf '[Journal]\\nStorage=volatile\\n' >/etc/systemd/journald.conf; systemctl restart systemd-journald"


def report(lab: NewMachines, login: str = "root") -> dict[str, str]:
    """The files of a report that is made on node1."""
    path = lab.shared / "report.tar"
    ran = lab.run("node1", "env", f"HASHELL_SSH_USER={login}", "hashell", "--json", "report", str(path), "--force").ok()
    with tarfile.open(path) as archive:
        opened = {Path(one.name).name: archive.extractfile(one) for one in archive}
        files = {name: file.read().decode() for name, file in opened.items() if file}
    print(files["README"])
    data = json.loads(ran.out)["data"]
    assert all(text in files["README"] for text in (*data["missing"], *(one["text"] for one in data["timeline"])))
    assert [name for name, text in files.items() if "Hu5h" in text] == []
    return files


def lose_disk(lab: NewMachines, image: Path, device: str) -> None:
    """Every read fails until both nodes are reset."""

    def resize(content: bytes) -> None:
        image.write_bytes(content)
        subprocess.run(["/usr/sbin/losetup", "--set-capacity", device], check=True)

    content = image.read_bytes()
    resize(b"")
    wait_until(lambda: all(lab[name].boots == 2 for name in PAIR), LIMIT_S, "both nodes are reset", LOOK_S)
    resize(content)


def assert_cause(files: dict[str, str]) -> None:
    readme = files["README"]
    for name in PAIR:
        told = (
            f"sbd on {name} could not read the disk {DISK}",
            f"sbd reset {name}, because it could not read {DISK} for too long",
            f"The journal of {name} ends without a shutdown",
        )
        places = [readme.index(text) for text in told]
        assert places == sorted(places)
        assert f"{name} booted" in readme[places[-1] :]
        assert [readme.count(text) for text in told[1:]] == [1, 1]
        assert files[f"journal-{name}.log"].count("Rebooting system") == 1
        assert "event=node.started" in files[f"journal-{name}.log"].partition("Rebooting system")[0]
    changes = [line for line in readme.splitlines() if "changed the configuration" in line and "alive" in line]
    assert len(changes) == 1


def test_the_report_has_the_cause_of_a_reset(tmp_path: Path):
    with loop_devices(tmp_path, 1) as devices, NewMachines(tmp_path / "lab", setup_with(devices, OWN_LINES)) as lab:
        nodes = (f"{name}={lab[name].address}" for name in PAIR)
        sbd = ("--sbd-device", DISK, "--watchdog", "/dev/null", "--watchdog-timeout", "8s")
        lab.shell("node1", "--yes", "cluster", "init", *nodes, "--ssh", "--timers", "vm", *sbd).ok()
        lab.configure(APP + CHECK)
        await_app(lab, "node2")
        sh(
            lab,
            "node2",
            f"logger -t hashelld 'redis-cli -a Hu5h.x failed'; logger -t other 'not of the cluster'; {NEW_LOGIN}",
        )
        lose_disk(lab, tmp_path / "disk0", devices[0])
        for name in PAIR:
            lab[name].await_up()
        lab.await_idle(*PAIR)
        files = report(lab)
        assert_cause(files)
        assert "redis-cli -a ****** failed" in files["journal-node2.log"]
        assert "not of the cluster" not in files["journal-node2.log"]
        assert "WHAT IS MISSING" not in files["README"]

        readme = report(lab, "ops")["README"]
        assert "The journal of node2 cannot be read" in readme
        assert "ops is not root, and may not use sudo -n" in readme
        lab["node2"].write("/etc/sudoers.d/ops", "ops ALL=(ALL) NOPASSWD: ALL\n", 0o440)
        assert_cause(report(lab, "ops"))

        sh(lab, "node1", "systemctl stop hashelld")
        lab.run("node2", "systemctl", "reboot")
        wait_until(lambda: lab["node2"].boots == 3, LIMIT_S, "node2 boots", LOOK_S)
        wait_until(lambda: lab.run("node1", "ssh", "node2", "true").code == 0, LIMIT_S, "node2 has ssh", LOOK_S)
        files = report_without_daemon(lab)
        assert_cause(files)
        assert "node2 was shut down cleanly" in files["README"]

        sh(lab, "node1", VOLATILE)
        lab["node2"].cut_power()
        readme = report_without_daemon(lab)["README"]
        assert "The journal of node1 is not persistent" in readme
        assert "node2 was not reached, so its journal is missing: ssh: connect to host node2" in readme


def report_without_daemon(lab: NewMachines) -> dict[str, str]:
    files = report(lab)
    assert "The daemon has not answered" in files["README"]
    assert "status.json" not in files
    return files
