"""A node remembers the disk that a resource has mounted, until the kernel has released it."""

from __future__ import annotations

import pytest

from hashelld.agents.mounts import MountPoint
from hashelld.core.effects import MountProof
from hashelld.model.action import Action
from hashelld.model.resource import Agent
from hashelld.wire.started import SeenMount
from tests.core.lrm.lrm_rig import VIP, WEB, Rig, act, probe, watch


FILESYSTEM = Agent("ocf", "heartbeat", "Filesystem")
DATA = {"agent": FILESYSTEM, "parameters": {"device": "/dev/sdb", "directory": "/data/"}}
DISK = SeenMount(
    directory="/data", id=50, number="8:16", kind="xfs", source="/dev/sdb", device="sdb", medium="1", superblock=9
)
HELD = {"mount": DISK, "holder": "process 77 (tar) has it"}
WHY = "/dev/sdb is still in use after the unmount: process 77 (tar) has it"


def do(node: Rig, action: Action, rc: int | None = 0, **end: object) -> MountProof | None:
    """Carry out an order. Returns what was asked about the disk."""
    node.order(action)
    (effect,) = (one for one in node.running.values() if one.operation == action.operation)
    node.end(effect.label, rc, **end)
    return effect.mount


@pytest.mark.parametrize(
    ("agent", "parameters", "point"),
    [
        (FILESYSTEM, {"directory": "/a/", "options": "ro,bind"}, MountPoint("/a", is_bind=True)),
        (Agent("systemd", "", r"srv-a\x2db.mount"), {}, MountPoint("/srv/a-b", unit=r"srv-a\x2db.mount")),
        (Agent("systemd", "", "app"), {}, None),
        (Agent("ocf", "heartbeat", "symlink"), {"link": "/a"}, None),
        (FILESYSTEM, {}, None),
    ],
)
def test_only_mounts_are_looked_at(agent, parameters, point):
    asked = do(Rig(), act(agent=agent, parameters=parameters))
    assert (asked and asked.point) == point


@pytest.mark.parametrize("first", [act(**DATA), probe(**DATA)], ids=["started", "found"])
@pytest.mark.parametrize("is_restarted", [False, True])
def test_the_disk_is_known_until_a_stop_has_freed_it(first: Action, is_restarted: bool):
    node = Rig()
    do(node, first, mount=DISK)
    assert do(node, watch(**DATA), 7) is None
    node.take(node.lrm.cleanup(VIP))
    node = Rig(inherited=[node.records[VIP]]) if is_restarted else node
    for action, rc in ((probe(**DATA), 7), (act("stop", **DATA), 0)):
        asked = do(node, action, rc, **HELD)
        assert (asked.known, asked.may_signal) == (DISK, action.operation == "stop")
        assert (node.done[max(node.done)].reason, node.lrm.active()) == (WHY, {VIP})
    assert do(node, act("stop", **DATA), mount=DISK).known == DISK
    assert (node.records[VIP], do(node, probe(**DATA), 7).known) == (None, None)


def test_a_start_that_fails_does_not_forget_the_disk_of_the_one_before():
    node = Rig()
    do(node, act(**DATA), mount=DISK)
    do(node, act(**DATA), 1)
    assert do(node, act("stop", **DATA)).known == DISK


@pytest.mark.parametrize(
    ("force", "is_managed", "allowed"),
    [
        ("safe", True, (True, True)),
        ("move", True, (True, True)),
        ("move,false", True, (True, False)),
        ("false", True, (True, False)),
        ("true", False, (False, False)),
    ],
)
def test_what_a_stop_may_do_to_holders(force: str, is_managed: bool, allowed: tuple[bool, bool]):
    node, given = Rig(), {"agent": FILESYSTEM, "parameters": {"directory": "/data", "force_unmount": force}}
    do(node, act(**given), mount=DISK)
    if not is_managed:
        node.unmanaged.add(VIP)
    asked = do(node, act("stop", **given))
    assert (asked.may_unmount, asked.may_signal) == allowed


def test_the_disk_may_stay_where_another_resource_runs():
    node, view = Rig(), {"agent": FILESYSTEM, "parameters": {"directory": "/view"}}
    do(node, act(**DATA))
    do(node, act("start", WEB, **view))
    assert do(node, act("stop", **DATA)).others == ("/view",)
    assert do(node, act("stop", WEB, **view)).others == ()
