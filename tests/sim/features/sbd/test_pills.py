"""A pill counts only for a node that reads it."""

from __future__ import annotations

from typing import Any

import pytest
from msgspec.structs import replace

from hashell.errors import HashellError
from hashelld.cib.edit import Put
from hashelld.model.agents.device import SBD_AGENT
from hashelld.model.ids import NodeId, ResourceId
from hashelld.wire.client import AgentAsk, AgentTold, FenceNode, ForceStart, Refused
from tests.searches import tiered
from tests.sim.checks.convergence import converge
from tests.sim.checks.violation import Violation
from tests.sim.configuration import device, properties
from tests.sim.faults.guards import Guard, without
from tests.sim.features.sbd.runs import NOTICED_MS, PILLS
from tests.sim.features.sbd.world import DISK, MSGWAIT_MS, SbdWorld, pill
from tests.sim.modes import Mode
from tests.sim.runs import configure
from tests.sim.scenarios.steps import START_MS, confirmations, finish, other, pair, resource_of, say, shots, status_of
from tests.sim.snapshots import built_once


pytestmark = pytest.mark.gate

LONG_MS = 30_000


@built_once
def with_pills(nodes: int, *, agent: str = SBD_AGENT, **named: Any) -> SbdWorld:
    world = SbdWorld(nodes, **named)
    world.boot()
    configure(world, device_agent=agent)
    converge(world, START_MS)
    return world


def end_sbd(world: SbdWorld, *names: str) -> None:
    world.end_sbd(*names)
    world.run(NOTICED_MS)


def unsafe(world: SbdWorld, name: str) -> str:
    return "\n".join(status_of(world, name).quorum.unsafe)


def test_a_node_that_reads_its_pill_is_fenced_and_taken_over() -> None:
    world = with_pills(3)
    dc, lost = pair(world)
    resource, boots = resource_of(world, lost), world.host(lost).boots
    assert status_of(world, dc).pills == dict.fromkeys(world.names, "")
    world.isolate(lost)
    world.until(lambda: world.active_on(resource) not in ([], [lost]), LONG_MS, "it is taken over")
    assert not world.host(lost).is_powered or world.host(lost).boots > boots
    finish(world)


def split_without_sbd() -> SbdWorld:
    world = with_pills(2)
    end_sbd(world, *world.names)
    world.isolate("n1")
    world.run(LONG_MS)
    return world


def test_a_split_pair_without_sbd_keeps_what_it_runs_and_takes_nothing_over() -> None:
    world = split_without_sbd()
    assert not shots(world)
    assert [len(world.active_on(name)) for name in ("alpha", "beta", "gamma")] == [1, 1, 1]
    assert "n2 last reported that it reads no poison pill" in " ".join(status_of(world, "n1").notices)
    finish(world)


def test_without_the_guard_a_node_counts_as_off_while_it_runs() -> None:
    with without(Guard.PILL_READER), pytest.raises(Violation, match="and it runs"):
        split_without_sbd()


def test_every_node_says_unsafe_until_sbd_is_back() -> None:
    world = with_pills(3)
    end_sbd(world, "n2")
    for name in world.names:
        assert unsafe(world, name).startswith("no device can fence n2: ")
        assert "start sbd there" in unsafe(world, name)
    world.start_sbd("n2")
    world.run(NOTICED_MS)
    assert not any(unsafe(world, name) for name in world.names)


@pytest.mark.parametrize(
    ("topology", "is_covered"),
    [("", True), ("fencing power", True), ("fencing,power", False), ("fencing", False)],
)
def test_only_levels_without_a_pill_fence_a_node_that_reads_none(topology: str, is_covered: bool) -> None:
    world = with_pills(3)
    dc, lost = pair(world)
    world.committed(dc, Put(replace(device(world.names), id=ResourceId("power"))))
    if topology:
        say(world, f"configure fencing_topology {topology}")
    end_sbd(world, lost)
    assert bool(unsafe(world, dc)) is not is_covered
    world.host(lost).pause()
    world.run(LONG_MS)
    assert [one.by for one in confirmations(world, dc) if one.node == lost] == (["power"] if is_covered else [])
    assert not world.slots


def test_a_request_to_fence_a_node_that_reads_no_pill_is_refused() -> None:
    world = with_pills(3)
    dc, member = pair(world)
    end_sbd(world, member)
    for name in (dc, other(world, dc, member)):
        answer = world.answer(name, FenceNode(NodeId(member)))
        assert isinstance(answer, Refused)
        assert "reads no poison pill" in answer.text
    with pytest.raises(HashellError, match="reads no poison pill"):
        say(world, f"node fence {member} --dry-run")
    finish(world)
    assert not shots(world)


@pytest.mark.parametrize("is_restarted", [False, True])
def test_a_pill_is_not_believed_if_sbd_ends_while_it_is_under_way(is_restarted: bool) -> None:
    world = with_pills(3)
    dc, member = pair(world)
    world.checkers.excused.add(NodeId(member))
    world.ask(dc, FenceNode(NodeId(member)))
    while not world.slots:
        world.run(1)
    world.end_sbd(member)
    if is_restarted:
        world.start_sbd(member)
    world.run(MSGWAIT_MS // 2)
    world.host(member).pause()  # Its silence would confirm the device's word.
    world.run(MSGWAIT_MS // 2 + 1_000)
    assert not confirmations(world, dc)
    if is_restarted:  # The next member writes a new pill at once.
        assert [by == dc for by, _ in shots(world)] == [True, False]
    else:
        assert "reads no poison pill" in status_of(world, dc).fenced[0].reason


def test_a_node_remembers_across_a_reboot_who_reads_no_pill() -> None:
    world = with_pills(2, mode=Mode.DISK)
    dc, lost = pair(world)
    end_sbd(world, lost)
    world.host(lost).pause()
    world.host(dc).power_cut()
    world.host(dc).boot()
    world.run(2 * LONG_MS)
    assert world.dcs() == [dc]
    assert not shots(world)


def test_a_node_that_was_away_learns_from_the_others_who_reads_no_pill() -> None:
    world = with_pills(3)
    dc, lost = pair(world)
    away = other(world, dc, lost)
    world.partition([away], [lost])
    end_sbd(world, lost)
    assert "to another node" in status_of(world, away).pills[NodeId(lost)]


def test_after_a_reboot_without_sbd_a_node_that_was_never_heard_gets_no_pill() -> None:
    world = with_pills(3)
    for host in world.hosts.values():
        host.power_cut()
    world.end_sbd(*world.names)
    world.boot("n1", "n2")
    world.run(LONG_MS)
    assert not shots(world)
    assert "n3 has not reported since that it does" in unsafe(world, world.dc())


def test_after_a_reboot_with_sbd_a_node_that_was_never_heard_is_fenced() -> None:
    world = with_pills(3)
    for host in world.hosts.values():
        host.power_cut()
    world.boot("n1", "n2")
    world.until(lambda: bool(world.active_on("alpha")), 2 * LONG_MS, "resources start")
    assert {target for _, target in shots(world)} == {"n3"}


def test_a_device_that_is_added_after_the_loss_of_a_node_does_not_count_for_it() -> None:
    world = with_pills(3)
    dc, lost = pair(world)
    world.committed(dc, Put(device([NodeId(dc)])))
    end_sbd(world, lost)
    world.host(lost).pause()
    world.run(5_000)
    world.committed(dc, pill(world))
    world.run(LONG_MS)
    assert not shots(world)
    assert "was lost before it could report" in unsafe(world, dc)


@pytest.mark.parametrize("policy", ["stop", "ignore"])
@pytest.mark.parametrize("ended", [("n2",), ("n1", "n2")])
def test_a_node_stops_its_resources_if_its_sbd_ends_before_it_can_tell(policy: str, ended: tuple[str, ...]) -> None:
    world = with_pills(2)
    world.committed("n1", properties(stonith_enabled="true", no_quorum_policy=policy))
    world.committed("n1", pill(world, pcmk_delay_base="n1:3s;n2:3s"))
    converge(world, START_MS)
    resource = resource_of(world, "n2")
    world.checkers.excused.add(NodeId("n2"))  # It counts as off, which nobody can prevent. Two copies are still found.
    world.isolate("n2")
    world.end_sbd(*ended)
    world.run(LONG_MS)
    assert world.host("n2").agents.active() == []
    assert world.active_on(resource) == ([] if "n1" in ended else ["n1"])


@pytest.mark.parametrize(
    ("disks", "flaw"),
    [
        (DISK, ""),
        (f"{DISK},/dev/b", "sbd does not watch /dev/b"),
        (f"{DISK}, /dev/b,/dev/c", "sbd does not watch /dev/b and /dev/c"),
    ],
)
def test_sbd_has_to_watch_more_than_half_of_the_disks_of_the_device(disks: str, flaw: str) -> None:
    world = with_pills(2)
    world.committed("n1", pill(world, devices=disks))
    world.run(NOTICED_MS)
    assert flaw in unsafe(world, "n1")
    assert bool(flaw) == bool(unsafe(world, "n1"))


def test_the_slot_is_the_one_that_the_host_map_names() -> None:
    world = with_pills(2)
    world.committed("n1", pill(world, pcmk_host_map="n1:N1;n2:other"))
    world.run(NOTICED_MS)
    assert [bool(why) for why in status_of(world, "n2").pills.values()] == [False, True]
    assert "give sbd the option -n other" in unsafe(world, "n2")


@pytest.mark.parametrize(("nodes", "mode"), [(1, Mode.PLAIN), (2, Mode.DISK), (3, Mode.PLAIN)])
def test_in_the_mode_sbd_nothing_is_elected_or_started_before_sbd_runs(nodes: int, mode: Mode) -> None:
    world = with_pills(nodes, mode=mode, needs_sbd=True)
    for host in world.hosts.values():
        host.power_cut()
    world.end_sbd(*world.names)
    world.boot()
    world.run(2 * LONG_MS)
    assert (world.dcs(), world.active_on("alpha")) == ([], [])
    assert status_of(world, "n1").notices[0].startswith("sbd does not run on this node")
    assert isinstance(world.answer("n1", ForceStart()), Refused)
    world.start_sbd(*world.names)
    finish(world)


def test_in_the_mode_sbd_a_node_keeps_its_resources_when_sbd_ends_later() -> None:
    world = with_pills(3, needs_sbd=True)
    resource = resource_of(world, "n2")
    end_sbd(world, "n2")
    world.run(LONG_MS)
    assert world.active_on(resource) == ["n2"]
    assert unsafe(world, "n1")


def test_an_arbiter_needs_no_sbd() -> None:
    world = with_pills(3, mode=Mode.ARBITER, needs_sbd=True)
    end_sbd(world, "n3")
    world.host("n3").crash_daemon(500)
    finish(world)
    assert not unsafe(world, "n1")


@pytest.mark.parametrize(
    ("given", "seconds"), [({}, 60), ({"stonith_timeout": "2min"}, 120), ({"fencing_timeout": "90000ms"}, 90)]
)
def test_the_plugin_is_told_the_timeout_that_is_in_force_also_without_a_dc(given: dict[str, str], seconds: int) -> None:
    world = with_pills(2)
    world.committed("n1", properties(stonith_enabled="true", **given))
    end_sbd(world, *world.names)
    world.isolate("n1")
    world.run(1_500)
    words = ("crm_attribute", "-t", "crm_config", "-G", "-n", "stonith-timeout", "-d", "20s", "-q")
    assert not world.dcs()
    assert world.answer("n1", AgentAsk(words, "")) == AgentTold(out=f"{seconds}s\n")


@pytest.mark.release
@pytest.mark.parametrize("seed", [*tiered(range(1, 6)), 10210])
def test_random_runs_are_clean(seed: int) -> None:
    """In 10210, a node whose disk was full showed commits that its next daemon did not have."""
    verdict = PILLS.run(seed)
    assert not verdict.failure, verdict.trace


def test_random_runs_find_that_the_guard_is_missing() -> None:
    assert any("and it runs" in PILLS.run(seed, guard=Guard.PILL_READER).failure for seed in range(1, 40))
