"""When a node looks at its own sbd, and when it says that it reads poison pills."""

from __future__ import annotations

from typing import Any

import pytest
from msgspec.structs import replace

from hashelld.core.effects import LookAtSbd
from hashelld.core.events import SbdSeen
from hashelld.core.fencing.pills import AWAITED, CONFIRM_MS, LOOK_MS
from hashelld.model.agents.device import SBD_DEVICE
from tests.core.fencing.pills_rig import DEVICE, GONE, RUNNING, PillsRig
from tests.core.node_rig import A, commit, voters


NO_DISK, OTHER = "primitive pill stonith:fence_sbd", "primitive other stonith:fence_sbd params devices=/y"
ARBITER, NEEDS_SBD = {"electorate": voters("abc", network_arbiter=A)}, {"settings": {"needs_sbd": True}}


@pytest.mark.parametrize(
    ("node", "looks"),
    [
        pytest.param({}, [LookAtSbd(("/x",))], id="a pill device is configured"),
        pytest.param({"cib": "", **NEEDS_SBD}, [LookAtSbd(())], id="the node waits for sbd"),
        pytest.param({"cib": ""}, [], id="there is no device"),
        pytest.param(ARBITER, [], id="an arbiter is never fenced"),
    ],
)
def test_a_node_looks_at_sbd_every_second_if_it_matters(node: dict[str, Any], looks: list[LookAtSbd]) -> None:
    rig = PillsRig(**node)
    assert (rig.first_effects, rig.pills.reads) == (looks, None)
    rig.wait(LOOK_MS - 1)
    assert rig.turn() == []
    rig.wait(1)
    assert rig.turn() == looks


@pytest.mark.parametrize(
    ("statement", "looks", "reads"),
    [
        pytest.param(OTHER, [LookAtSbd(("/x", "/y"))], True, id="a device is added"),
        pytest.param("primitive web Dummy", [], True, id="something else is added"),
        pytest.param("primitive pill Dummy", [], None, id="the last device is gone"),
    ],
)
def test_a_change_of_the_devices_counts_at_once(statement: str, looks: list[LookAtSbd], reads: bool | None) -> None:
    rig = PillsRig(sbd=RUNNING)
    rig.add(commit(statement))
    assert (rig.turn(), rig.pills.reads) == (looks, reads)


@pytest.mark.parametrize(
    ("node", "disks"),
    [
        pytest.param({"cib": f"{DEVICE}\n{OTHER}"}, ("/x", "/y"), id="all devices count"),
        pytest.param({"cib": f"{DEVICE}\n{OTHER} pcmk_host_list=b"}, ("/x",), id="one is for another node"),
        pytest.param({"cib": f"{DEVICE}\n{OTHER} meta target-role=Stopped"}, ("/x",), id="one is stopped"),
        pytest.param({"cib": f"{DEVICE} meta target-role=Stopped"}, ("/x",), id="the only one is stopped"),
        pytest.param({"cib": NO_DISK}, ("/file",), id="only the file of sbd names a disk"),
        pytest.param(
            {"cib": NO_DISK, "settings": {"environment": {SBD_DEVICE: "/e"}}}, ("/e",), id="the environment goes first"
        ),
        pytest.param({"cib": "", **NEEDS_SBD}, ("/file",), id="sbd is needed without a device"),
        pytest.param({"cib": ""}, (), id="sbd is not needed"),
        pytest.param(ARBITER, (), id="an arbiter gets no pills"),
    ],
)
def test_sbd_has_to_watch_only_the_disks_of_this_node(node: dict[str, Any], disks: tuple[str, ...]) -> None:
    rig = PillsRig(
        **node, sbd=SbdSeen(process="1", default_disks=("/file",), slots=dict.fromkeys(disks or ["/x"], "a"))
    )
    assert (rig.pills.disks, rig.pills.objection(A)) == (disks, "")


@pytest.mark.parametrize(
    ("disks", "seen", "flaw"),
    [
        pytest.param("/x", {"process": ""}, "sbd does not run", id="sbd has ended"),
        pytest.param("", {}, "pill names no disk", id="no disk is named"),
        pytest.param("/x,/y,/z", {"slots": {"/x": "a", "/y": "a"}}, "", id="two of three disks are enough"),
        pytest.param("/x,/y", {}, "sbd does not watch /y, to which", id="half of the disks are too few"),
        pytest.param("/link", {"places": {"/link": "/x"}}, "", id="another path leads to the same disk"),
        pytest.param("/x", {"slots": {"/x": "b"}}, "sbd reads the slot of b", id="it watches another slot"),
        pytest.param("/x", {"slots": {"/x": "A"}}, "", id="the case of the slot does not matter"),
        pytest.param("/x", {"slots": {"/x": ""}}, "", id="an unknown slot counts"),
        pytest.param("/x", {"ended": {"/x"}}, "", id="an sbd that loses all its disks resets the node"),
        pytest.param(
            "/x",
            {"ended": {"/x"}, "slots": {"/x": "a", "/y": "a"}},
            "does not watch /x",
            id="it runs on with another disk",
        ),
    ],
)
def test_a_node_reads_pills_if_sbd_watches_its_slot_on_most_disks(disks: str, seen: dict[str, Any], flaw: str) -> None:
    pills = PillsRig(f'{NO_DISK} params devices="{disks}"', replace(RUNNING, **seen)).pills
    assert pills.reads == (not flaw)
    assert flaw in pills.objection(A)


@pytest.mark.parametrize(
    ("before", "seen", "reads", "notes"),
    [
        pytest.param([], RUNNING, True, ["sbd.reads"], id="sbd runs at the first look"),
        pytest.param([], GONE, False, ["sbd.unread"], id="it is missing at the first look"),
        pytest.param([RUNNING], RUNNING, True, [], id="it still runs"),
        pytest.param([GONE], GONE, False, [], id="it is still missing"),
        pytest.param([GONE], RUNNING, True, ["sbd.reads"], id="it has been started"),
        pytest.param([RUNNING], GONE, True, [], id="one look does not void a pill that has just worked"),
        pytest.param([RUNNING, GONE], GONE, False, ["sbd.unread"], id="a second look confirms that it has ended"),
        pytest.param([RUNNING, RUNNING], GONE, True, [], id="a good look is no first doubt"),
        pytest.param([RUNNING, GONE, RUNNING], GONE, True, [], id="a good look ends the doubt"),
        pytest.param([RUNNING], replace(RUNNING, process="2"), False, ["sbd.unread"], id="a restart erases a pill"),
    ],
)
def test_a_node_reports_changes_of_its_sbd(before: list[SbdSeen], seen: SbdSeen, reads: bool, notes: list[str]) -> None:
    rig = PillsRig()
    for earlier in before:
        rig.see(earlier)
    assert (rig.see(seen), rig.pills.reads) == (notes, reads)


def test_the_second_look_comes_soon_when_sbd_seems_gone() -> None:
    rig = PillsRig(sbd=RUNNING)
    rig.see(GONE)
    assert rig.pills.deadline() == rig.now + CONFIRM_MS


def test_a_node_that_needs_sbd_waits_until_it_has_run_once() -> None:
    rig = PillsRig("", **NEEDS_SBD)
    assert [rig.see(GONE), rig.see(GONE)] == [["sbd.awaited"], []]
    assert (rig.pills.is_awaited, list(rig.state.notices.values())) == (True, [AWAITED])
    assert [rig.see(RUNNING), rig.see(GONE)] == [[], []]
    assert (rig.pills.is_awaited, rig.state.notices, rig.pills.reads) == (False, {}, None)
