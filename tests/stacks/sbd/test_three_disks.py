"""A pair with three SBD disks gets slower timers, and then loses a disk. The tests are steps, in this order."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.stacks.sbd.lab import NEEDS, OWN_LINES, PAIR, NewMachines, answer, loop_devices, setup_with, sh


pytestmark = [pytest.mark.slow, pytest.mark.needs(*NewMachines.needs, *NEEDS)]
DISKS = ("/dev/disk0", "/dev/disk1", "/dev/disk2")
TOO_SHORT = "the watchdog timeout of the SBD disks, 20s, is shorter than deadtime, 35s"


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[NewMachines]:
    with (
        loop_devices(tmp_path_factory.mktemp("disks"), 3) as devices,
        NewMachines(tmp_path_factory.mktemp("sbd"), setup_with(devices, OWN_LINES)) as made,
    ):
        nodes = (f"{name}={made[name].address}" for name in PAIR)
        sbd = ("--sbd-device", ";".join(DISKS), "--watchdog", "/dev/null", "--watchdog-timeout", "20s")
        made.shell("node1", "--yes", "cluster", "init", *nodes, "--ssh", "--timers", "vm", *sbd).ok()
        made.await_idle(*PAIR)
        yield made


def test_timers_that_outgrow_sbds_timeout_are_refused_with_steps_that_work(lab: NewMachines):
    line = ("--yes", "cluster", "reconfigure", "--timers", "cloud", "--within", "3min")
    ran = lab.shell("node1", *line)
    assert (ran.code, TOO_SHORT in ran.err, "sbd -d DISK -1 70 -4 140 create" in ran.err) == (1, True, True)
    lab.shell("node1", "--force", *line).ok()
    assert TOO_SHORT in str(answer(lab, "node2", "cluster", "sbd"))

    lab.shell("node1", "--yes", "--wait", "maintenance", "on").ok()
    for name in PAIR:
        sh(lab, name, "systemctl stop sbd")
    sh(lab, "node1", "; ".join(f"sbd -d {disk} -1 70 -4 140 create" for disk in DISKS))
    lab.shell("node1", "--yes", "cluster", "sbd", "setup").ok()
    lab.shell("node1", "--yes", "--wait", "maintenance", "off").ok()
    assert "deadtime" not in str(answer(lab, "node2", "cluster", "sbd"))
    assert [lab[name].boots for name in PAIR] == [1, 1]


def test_the_check_of_fencing_only_warns_of_one_lost_disk(lab: NewMachines):
    lab.await_idle(*PAIR)
    sh(lab, "node2", f"rm {DISKS[0]}")
    told = answer(lab, "node1", "cluster", "health", "--fencing")
    warning = f"the SBD disk {DISKS[0]} fails on node2; stonith-sbd still fences through the other disks"
    assert ([one["text"] for one in told["findings"]], told["is_working"]) == ([warning], True)
