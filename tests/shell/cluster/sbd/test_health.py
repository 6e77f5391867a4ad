"""What `cluster sbd` and `cluster health` make of the machines' answers."""

from __future__ import annotations

import pytest

from hashell.cluster.sbd.disks import Disk, Header, Slot, Timeouts
from hashell.cluster.sbd.examine import with_sbd
from hashell.cluster.sbd.health import findings, of_deadtime
from hashell.cluster.sbd.survey import Machine, Watcher
from hashell.outcomes import Readiness
from tests.shell.cluster.sbd.machines import DEVICE, NODES, PATHS, SLOTS, TIMEOUTS, cib_of, disk, disks_with, machine


LOST = Disk(flaw="cannot be read")
PILL = (SLOTS[0], Slot(number=1, name="node2", message="reset", sender="node1"))
FLAWS = {
    "critical: sbd does not run on node2": machine("node2", is_running=False, watchers=()),
    "warning: on node2, sbd will not start at boot before hashelld": machine("node2", before=("corosync.service",)),
    "warning: on node2, a stop or restart of corosync.service stops sbd": machine(
        "node2", part_of=("corosync.service",)
    ),
    "warning: sbd has no watchdog device on node2": machine("node2", more="SBD_WATCHDOG_DEV=/dev/null\n"),
    "warning: sbd has no watchdog device on node2:": machine("node2", more='SBD_OPTS="-W -W"\n'),
    "critical: on node2, sbd is in the debug mode": machine("node2", more="SBD_OPTS=-ZZ\n"),
    "note: node2 may be back from a reset": machine("node2", more="SBD_DELAY_START=no\n"),
    "warning: on node2, the SBD disk /dev/b cannot be read": machine("node2", disks=disks_with(b=LOST)),
    "critical: on node2, the SBD disk": machine("node2", disks=disks_with(a=Disk(), b=LOST)),
    "critical: sbd on node2 does not read /dev/c": machine("node2", watchers=machine("node2").watchers[:2]),
    "critical: sbd on node2 reads the slot of node1": machine("node2", watchers=machine("node1").watchers),
    "warning: /etc/default/sbd on node2 names other disks": machine("node2", more="SBD_DEVICE=/dev/a\n"),
    "critical: node2 has no slot on /dev/a": machine("node2", disks=disks_with(a=disk("/dev/a", slots=SLOTS[:1]))),
    "critical: a pill for node2 waits on /dev/a": machine("node2", disks=disks_with(a=disk("/dev/a", slots=PILL))),
    "critical: the SBD disks have different timeouts": machine(
        "node2", disks=disks_with(c=disk("/dev/c", Timeouts(watchdog=6, msgwait=12)))
    ),
    "critical: the SBD disks of node2 are not those of node1": machine(
        "node2",
        disks=disks_with(a=disk("/dev/a", header=Header(uuid="x", timeouts=TIMEOUTS))),
        watchers=(Watcher(path="/dev/a", slot=1, uuid="x"), *machine("node2").watchers[1:]),
    ),
}


def told(*machines: Machine, text: str = DEVICE, unit: str = "hashelld.service") -> list[str]:
    found = findings(cib_of(text), {one.host: one for one in machines}, NODES, unit)
    return [f"{one.severity}: {one.text}" for one in found]


def with_timeouts(watchdog: int, msgwait: int) -> list[Machine]:
    disks = {path: disk(path, Timeouts(watchdog=watchdog, msgwait=msgwait)) for path in PATHS}
    return [machine(node, disks=disks) for node in NODES]


@pytest.mark.parametrize("text", [DEVICE, "primitive pill stonith:external/sbd"])
def test_three_sound_disks_have_no_finding(text: str):
    assert told(*map(machine, NODES), text=text) == []


@pytest.mark.parametrize("expected", FLAWS)
def test_each_flaw_is_named_and_nothing_else(expected: str):
    assert {line[: len(expected)] for line in told(machine("node1"), FLAWS[expected])} == {expected}


def test_the_pill_of_a_node_that_is_off_is_only_a_note():
    (line,) = told(machine("node1", disks=disks_with(a=disk("/dev/a", slots=PILL))))
    assert line == "note: a pill for node2 waits on /dev/a (reset, from node1)"


def test_a_node_that_other_devices_fence_needs_no_sbd():
    assert told(machine("node1"), machine("node2", is_running=False), text=f"{DEVICE} pcmk_host_list=node1") == []


def test_a_host_map_names_the_slots():
    mapped = f'{DEVICE} pcmk_host_map="node1:node2;node2:node1"'
    assert all("reads the slot of" in line for line in told(*map(machine, NODES), text=mapped) or [""])


@pytest.mark.parametrize(("msgwait", "severity"), [(9, "warning"), (5, "critical")])
def test_msgwait_is_twice_the_watchdogs_timeout(msgwait: int, severity: str):
    (line,) = told(*with_timeouts(5, msgwait))
    assert line.startswith(f"{severity}: SBD has the timeouts watchdog 5s, msgwait {msgwait}s")


@pytest.mark.parametrize(
    ("more", "short"),
    [
        ("", ["stonith-timeout"]),
        (" pcmk_reboot_timeout=144 pcmk_off_timeout=143", ["pcmk_off_timeout"]),
        ("\nproperty stonith-timeout=144s", []),
    ],
)
def test_the_device_has_time_for_msgwait(more: str, short: list[str]):
    assert [line.split()[1] for line in told(*with_timeouts(60, 120), text=DEVICE + more)] == short


def test_one_disk_resets_all_nodes_unless_sbd_asks_pacemaker():
    device = "primitive pill stonith:external/sbd"
    alone = [machine(node, PATHS[:1]) for node in NODES]
    assert told(*alone, text=device) == ["note: SBD has one disk: losing /dev/a resets all nodes"]
    tied = ("corosync.service",)
    asking = [machine(node, PATHS[:1], "SBD_PACEMAKER=yes", before=tied, part_of=tied) for node in NODES]
    (line,) = told(*asking, text=device, unit="corosync.service")
    assert line == "note: SBD has one disk: if one is lost, it fences nobody"


def test_readiness_agrees():
    ready = Readiness(is_ready=True, summary="all is well")
    for expected, flawed in FLAWS.items():
        found = list(findings(cib_of(), {"node1": machine("node1"), "node2": flawed}, NODES, "hashelld.service"))
        after = with_sbd(ready, found)
        assert after.is_ready is not expected.startswith("critical")
        assert expected.partition(": ")[2] in after.notes[0]


@pytest.mark.parametrize(
    ("more", "stays"),
    [
        ("", False),
        ("SBD_STARTMODE=always", False),
        ("SBD_STARTMODE=clean", True),
        ('SBD_OPTS="-S 1"', True),
        ("SBD_STARTMODE=clean\nSBD_OPTS=-S0", False),
    ],
)
def test_with_the_start_mode_clean_a_pill_has_to_be_cleared_by_hand(more: str, stays: bool):
    alone = machine("node1", more=more, disks=disks_with(a=disk("/dev/a", slots=PILL)))
    (found,) = findings(cib_of(), {"node1": alone}, NODES, "hashelld.service")
    assert ("sbd -d /dev/a message node2 clear" in found.advice, "clears it" in found.advice) == (stays, not stays)


def test_a_watchdog_timeout_below_deadtime_is_a_warning_with_the_steps():
    assert list(of_deadtime(with_timeouts(10, 20), 6_000)) == []
    (found,) = of_deadtime(with_timeouts(10, 20), 35_000)
    assert found.severity == "warning"
    assert "sbd -d DISK -1 70 -4 140 create" in found.advice
