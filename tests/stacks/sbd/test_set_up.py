"""`cluster init --sbd-device`, and the life of that cluster, with the real sbd and systemd and without corosync.

The tests are steps, in this order.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from hashell.cluster.sbd.service import UNIT_COPY
from tests.labs.loopback import Ran
from tests.labs.stacks.stack import LIMIT_S, LOOK_S
from tests.labs.waiting import wait_until
from tests.stacks.sbd.lab import (
    APP,
    FILE,
    NEEDS,
    OWN_LINES,
    PAIR,
    NewMachines,
    answer,
    await_app,
    loop_devices,
    making,
    pid_of_sbd,
    problems,
    setup_with,
    sh,
    started,
)


pytestmark = [pytest.mark.slow, pytest.mark.needs(*NewMachines.needs, *NEEDS, "mkfs.ext4", "corosync")]
DISK, OTHER = "/dev/disk0", "/dev/disk1"
DEBIAN = Path(__file__).parents[3] / "hashell/packaging/debian"
TEXT = f"SBD_PACEMAKER=yes\n{OWN_LINES}"


@pytest.fixture(scope="module")
def devices(tmp_path_factory: pytest.TempPathFactory) -> Iterator[list[str]]:
    with loop_devices(tmp_path_factory.mktemp("disks"), 3) as made:
        yield made


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory, devices: list[str]) -> Iterator[NewMachines]:
    with NewMachines(tmp_path_factory.mktemp("sbd"), setup_with(devices, TEXT)) as made:
        yield made


def init(lab: NewMachines, *options: str) -> Ran:
    nodes = (f"{name}={lab[name].address}" for name in PAIR)
    return lab.shell("node1", "--yes", "cluster", "init", *nodes, "--ssh", "--timers", "vm", *options)


def await_safe(lab: NewMachines) -> None:
    lab.await_idle(*PAIR)
    wait_until(lambda: (now := lab.status("node1")) and not now.quorum.unsafe, LIMIT_S, "the status is safe", LOOK_S)
    assert problems(lab) == []


def test_init_changes_nothing_if_sbd_cannot_work(lab: NewMachines, devices: list[str]):
    sh(lab, "node1", f"mkfs.ext4 -q {OTHER}; {making('/dev/apart', devices[0])}")
    sh(lab, "node2", making("/dev/apart", devices[1]))
    ran = init(lab, "--sbd-device", OTHER, "--sbd-device", "/dev/apart;/dev/none")
    assert ran.code == 1
    assert f"{OTHER} is not blank (ext4)" in ran.err
    assert "/dev/apart is not the same disk on all nodes" in ran.err
    assert "node2: /dev/none does not exist" in ran.err
    assert "node2: there is no watchdog device /dev/watchdog" in ran.err
    nodes = (f"{name}={lab[name].address}" for name in PAIR)
    forced = ("--force", "cluster", "init", *nodes, "--ssh", "--sbd-device", OTHER, "--watchdog", "/dev/null")
    assert f"Overwrite {OTHER} (ext4)?" in lab.shell("node1", *forced).err
    assert sh(lab, "node1", f"blkid -p -o value -s TYPE {OTHER}; ls /etc/hashell") == "ext4"
    assert [lab[name].path(FILE).read_text() for name in PAIR] == [TEXT, TEXT]


def test_init_sets_sbd_up(lab: NewMachines):
    ran = init(lab, "--sbd-device", DISK, "--watchdog", "/dev/null", "--watchdog-timeout", "8s").ok()
    print(ran.out, ran.err)
    assert f"sbd runs on node1 and node2, and stonith-sbd fences through {DISK}" in ran.out
    assert f"losing {DISK} resets all nodes" in ran.err
    assert OWN_LINES in lab["node2"].path(FILE).read_text()
    shown = answer(lab, "node2", "cluster", "sbd")["data"]["nodes"]["node1"]
    assert shown["disks"][DISK]["header"]["timeouts"]["msgwait"] == 16
    assert [slot["name"] for slot in shown["disks"][DISK]["slots"]] == list(PAIR)
    assert "node1:15s" in lab.shell("node1", "configure", "show", "stonith-sbd").out
    lab.configure(APP)
    await_app(lab, "node2")
    await_safe(lab)
    assert lab.shell("node1", "cluster", "health", "--fencing").code == 0


def test_a_restart_of_the_daemons_and_a_second_set_up_leave_sbd_alone(lab: NewMachines):
    before = [pid_of_sbd(lab, name) for name in PAIR], started(lab, "node2"), answer(lab, "node1", "history", "log")
    lab.shell("node2", "cluster", "sbd", "setup").ok()
    *earlier, last = answer(lab, "node1", "history", "log")["rows"]
    assert (earlier, last["what"]) == (before[2]["rows"], "cluster sbd setup")
    sh(lab, "node1", "systemctl restart hashelld")
    await_safe(lab)
    assert ([pid_of_sbd(lab, name) for name in PAIR], started(lab, "node2")) == before[:2]
    assert [lab[name].boots for name in PAIR] == [1, 1]


def _running(lab: NewMachines) -> tuple[str, str]:
    """What changes if sbd, hashelld or the resource on node2 is stopped, or is about to be."""
    return sh(lab, "node2", "systemctl show -p MainPID -p ActiveState -p Job sbd hashelld"), started(lab, "node2")


def test_an_sbd_that_is_a_part_of_corosync_is_a_warning_that_set_up_mends_without_a_stop(lab: NewMachines):
    before = _running(lab)
    sh(lab, "node2", f"rm {UNIT_COPY}; systemctl enable sbd")  # As earlier versions have left it.
    (line,) = (line for line in lab.shell("node1", "cluster", "sbd").out.splitlines() if "corosync" in line)
    assert "on node2, a stop or restart of corosync.service stops sbd" in line
    rows = answer(lab, "node1", "cluster", "health")["rows"]
    assert ["cluster sbd setup" in str(row) for row in rows if "corosync.service" in row["what"]] == [True]
    assert "corosync" not in lab.shell("node1", "cluster", "sbd", "setup").ok().err
    assert _running(lab) == before


@pytest.mark.parametrize(
    "line",
    [
        "systemctl stop corosync pacemaker",
        "systemctl restart corosync || systemctl is-failed corosync",
        "/var/lib/dpkg/info/sbd.postinst configure 1",
        "dpkg --no-triggers --force-depends --remove pacemaker corosync",
    ],
)
def test_nothing_that_is_done_to_other_units_and_packages_reaches_sbd(lab: NewMachines, line: str):
    before = _running(lab)
    sh(lab, "node2", f"rm -f /usr/sbin/policy-rc.d; {line}")
    assert _running(lab) == before
    ties = sh(lab, "node2", "systemctl show --value -p PartOf -p RequiredBy sbd; systemctl is-enabled sbd || true")
    assert ties.split() == ["hashelld.service", "disabled"]


def test_sbd_is_not_restarted_by_hand(lab: NewMachines):
    before = _running(lab)
    assert "refused" in lab.run("node2", "systemctl", "restart", "sbd").err
    assert _running(lab) == before


def test_a_node_without_sbd_is_a_problem_that_set_up_mends(lab: NewMachines):
    sh(lab, "node2", f"kill {pid_of_sbd(lab, 'node2')}")
    wait_until(lambda: not pid_of_sbd(lab, "node2"), LIMIT_S, "sbd has ended", LOOK_S)
    assert "sbd does not run on node2: a poison pill would not be read there" in problems(lab)
    assert lab.shell("node1", "cluster", "readiness").code == 1
    lab.shell("node1", "cluster", "sbd", "setup").ok()
    await_safe(lab)


def test_a_split_resets_one_node_which_boots_with_sbd_before_hashelld(lab: NewMachines):
    lab.cut("node2")
    wait_until(lambda: lab["node2"].boots == 2, LIMIT_S, "node2 is reset", LOOK_S)
    await_app(lab, "node1")
    lab.mend()
    lab["node2"].await_up()
    await_safe(lab)
    begun, ready = map(int, sh(lab, "node2", _times("sbd")).split())
    assert ready - begun >= 16_000_000, "sbd has waited for msgwait"
    assert int(sh(lab, "node2", _times("hashelld")).split()[0]) >= ready
    assert lab["node1"].boots == 1


def _times(unit: str) -> str:
    names = ("InactiveExitTimestampMonotonic", "ActiveEnterTimestampMonotonic")
    return "; ".join(f"systemctl show --value -p {name} {unit}" for name in names)


def test_the_disk_is_replaced_in_maintenance(lab: NewMachines):
    await_app(lab, "node2")
    lab.await_idle(*PAIR)
    before = started(lab, "node2"), [lab[name].boots for name in PAIR]
    setup = ("cluster", "sbd", "setup", OTHER, "--watchdog-timeout", "8s", "--force")
    assert "Use maintenance on" in lab.shell("node1", *setup).err
    for words in (("maintenance", "on"), setup, ("maintenance", "off")):
        lab.shell("node1", "--yes", *words).ok()
    await_safe(lab)
    assert f"devices={OTHER}" in lab.shell("node1", "configure", "show", "stonith-sbd").ok().out.replace('"', "")
    assert (started(lab, "node2"), [lab[name].boots for name in PAIR]) == before


def test_a_new_machine_gets_sbd_with_the_token(lab: NewMachines):
    (disk,) = answer(lab, "node1", "cluster", "sbd")["data"]["nodes"]["node1"]["disks"]
    lab.shell("node1", "cluster", "backup", f"{lab.shared}/backup").ok()
    token = lab.shell("node1", "cluster", "token").ok().out
    sh(lab, "node2", "systemctl stop sbd")
    assert not lab.is_running("node2"), "hashelld ends before sbd"
    lab.wipe("node2")
    sh(lab, "node2", f"sbd -d /dev/disk2 create; mv {disk} /dev/right; cp -a /dev/disk2 {disk}")
    assert (
        "which no disk of the other nodes has" in lab.shell("node2", "cluster", "join", "--file", "-", text=token).err
    )
    sh(lab, "node2", f"mv /dev/right {disk}")
    lab.shell("node2", "cluster", "join", "--file", "-", text=token).ok()
    lab.start("node2")
    await_safe(lab)


def test_with_the_start_mode_clean_a_node_returns_once_its_pill_is_cleared_as_advised(lab: NewMachines):
    (disk,) = answer(lab, "node1", "cluster", "sbd")["data"]["nodes"]["node1"]["disks"]
    for name in PAIR:
        sh(lab, name, f"echo SBD_STARTMODE=clean >>{FILE}")
    sh(lab, "node2", "systemctl stop sbd")
    sh(lab, "node1", f"sbd -d {disk} message node2 reset")
    assert lab.run("node2", "systemctl", "start", "hashelld").code != 0
    (advice,) = (row["advice"] for row in answer(lab, "node1", "cluster", "health")["rows"] if "waits" in row["what"])
    sh(lab, "node1", advice.rpartition(": ")[2])
    lab.start("node2")
    await_safe(lab)


def test_a_restore_brings_sbd_back_to_a_new_machine_and_a_new_disk(lab: NewMachines):
    for name in PAIR:
        sh(lab, name, "systemctl stop sbd")
    lab.wipe("node2")
    sh(lab, "node1", f"for disk in {DISK} {OTHER}; do dd if=/dev/zero of=$disk bs=1M count=1 oflag=direct; done")
    lab.shell("node1", "--yes", "cluster", "restore", f"{lab.shared}/backup", "--end-maintenance").ok()
    await_app(lab, "node2")
    await_safe(lab)
    assert "watchdog 8s, msgwait 16s" in lab.shell("node2", "cluster", "sbd").ok().out
    assert lab["node1"].boots == 1


def test_the_removal_of_the_debian_package_ends_sbd_for_good(lab: NewMachines):
    for name in ("hashell-web", "hashell-sign-in", "hashelld@"):  # The lab has only the daemon's unit.
        lab["node1"].write(f"/etc/systemd/system/{name}.service", "[Service]\nExecStart=/bin/true\n")
    lab["node1"].write("/etc/systemd/system/hashell-sign-in.socket", "[Socket]\nListenStream=/run/sign-in\n")
    sh(lab, "node1", f"mkdir -p /usr/lib/hashell; systemctl enable sbd; sh {DEBIAN}/prerm remove")
    wait_until(lambda: lab.run("node1", "pgrep", "-x", "sbd").code == 1, LIMIT_S, "sbd has ended", LOOK_S)
    assert not lab.is_running("node1")
    assert sh(lab, "node1", "find /etc/systemd/system -path '*.requires/sbd*'") == ""
    sh(lab, "node1", f"sh {DEBIAN}/postrm purge")
    assert sh(lab, "node1", "systemctl show --value -p PartOf -p DropInPaths sbd") == "corosync.service"
    assert lab["node1"].boots == 1
