"""Every node knows what each node lacks, whatever happens to daemons and to the network."""

from __future__ import annotations

import pytest

from hashell.language.lower import read_cib
from hashelld import __version__
from hashelld.cib.edit import Put
from hashelld.core.events import KeysLoaded
from hashelld.model.ids import NodeId
from hashelld.wire.client import GetStatus, SetAttribute, StatusIs
from hashelld.wire.self_check import AGENT, SECRET, Lack, SelfCheck
from tests.sim.checks.convergence import converge
from tests.sim.features.sbd.world import DISK as PILLS
from tests.sim.features.sbd.world import SbdWorld
from tests.sim.machines.equipment import DISK
from tests.sim.machines.qdisk import Path
from tests.sim.modes import Mode
from tests.sim.runs import configure
from tests.sim.scenarios.steps import pair, say, settled
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

DEVICE = Lack(kind=AGENT, name="stonith:fence_sim", resources=("fencing",))
STOPPED = "primitive db ocf:heartbeat:Dummy meta target-role=Stopped"


def checks_on(world: SimWorld, name: str) -> dict[str, SelfCheck]:
    status = world.answer(name, GetStatus())
    assert isinstance(status, StatusIs)
    assert status.setup is not None
    return {str(node): check for node, check in status.setup.checks.items()}


def versions_on(world: SimWorld, name: str) -> dict[str, str]:
    status = world.answer(name, GetStatus())
    assert isinstance(status, StatusIs)
    return {link.node: link.daemon_version for link in status.links}


def agreed(world: SimWorld) -> dict[str, SelfCheck]:
    world.run(2_000)
    first, *others = (checks_on(world, name) for name in world.names)
    assert tuple(first) == world.names
    assert all(other == first for other in others)
    return first


def lacks(world: SimWorld) -> dict[str, tuple[Lack, ...]]:
    checks = agreed(world)
    assert all(check.is_current for check in checks.values())
    return {node: check.lacks for node, check in checks.items() if check.lacks}


def commit(world: SimWorld, text: str) -> None:
    world.committed(world.dc(), *map(Put, read_cib(text)[0].objects))


def started(world: SimWorld, device_agent: str = "fence_sim") -> SimWorld:
    world.boot()
    configure(world, device_agent=device_agent)
    converge(world, 40_000)
    return world


@pytest.mark.parametrize(("mode", "remotes"), [(Mode.PLAIN, 0), (Mode.PLAIN, 1), (Mode.ARBITER, 0)])
def test_all_nodes_learn_of_a_lack_and_of_its_end(mode: Mode, remotes: int) -> None:
    world = started(SimWorld(3, mode=mode, remotes=remotes))
    assert {check.is_arbiter_heard for check in agreed(world).values()} == {mode is Mode.ARBITER}
    for name in world.names:
        assert versions_on(world, name) == {peer: __version__ for peer in world.names if peer != name}
        world.host(name).equipment.take(AGENT, DEVICE.name)
        assert lacks(world) == {name: (DEVICE,)}
        world.host(name).equipment.give(AGENT, DEVICE.name)
    assert not lacks(world)


def test_nothing_is_sent_at_rest_or_for_commits_that_change_no_need() -> None:
    world = settled(3)
    agreed(world)
    world.network.checks_sent.clear()
    say(world, "resource stop alpha")
    say(world, "node standby n2")
    world.run(10_000)
    assert not lacks(world)
    assert not world.network.checks_sent


def test_a_node_that_has_not_checked_a_commit_is_not_current() -> None:
    world = settled(3)
    world.host("n2").equipment.take(SECRET, "db")
    world.host("n2").equipment.look_ms = 3_000
    commit(world, f"{STOPPED} params password=secret:db")
    assert [node for node, check in agreed(world).items() if not check.is_current] == ["n2"]
    assert lacks(world) == {"n2": (Lack(kind=SECRET, name="db", resources=("db",), was_never_there=True),)}


def test_a_transient_attribute_changes_what_is_needed() -> None:
    world = settled(3)
    world.host("n2").equipment.take(SECRET, "db")
    commit(world, f"{STOPPED} params rule room eq b password=secret:db")
    assert not lacks(world)
    world.answer("n2", SetAttribute(node=NodeId("n2"), name="room", value="b"))
    assert list(lacks(world)) == ["n2"]


def test_a_restarted_dc_gets_all_reports_and_its_old_ones_do_not_count() -> None:
    world = settled(3)
    dc, member = pair(world)
    world.host(member).equipment.take(AGENT, DEVICE.name)
    world.host(dc).equipment.take(AGENT, DEVICE.name)
    agreed(world)
    old = list(world.network.checks_sent)
    world.host(dc).crash_daemon(200)
    world.host(dc).equipment.give(AGENT, DEVICE.name)
    world.run(5_000)
    for envelope in reversed(old):
        world.network.send_check(envelope)
    assert lacks(world) == {member: (DEVICE,)}


def test_what_changed_during_a_split_is_told_afterwards() -> None:
    world = settled(3, stonith=False, timers={"takeover_delay_ms": 20_000})
    commit(world, f"{STOPPED} params password=secret:db")
    dc, member = pair(world)
    for peer in world.peers_of(NodeId(member)):
        world.network.cut_both(NodeId(member), peer)
    world.run(3_000)
    world.host(member).equipment.take(SECRET, "db")
    world.run(1_000)
    assert member not in checks_on(world, dc)
    world.network.heal()
    assert list(lacks(world)) == [member]


def test_a_lost_report_is_repeated() -> None:
    world = settled(3)
    world.network.cut(NodeId("n2"), NodeId("n3"), ["messages"])
    world.host("n2").equipment.take(AGENT, DEVICE.name)
    world.run(100)
    assert not checks_on(world, "n3")["n2"].lacks
    world.network.heal()
    assert lacks(world) == {"n2": (DEVICE,)}


def test_the_cluster_acts_the_same_without_the_reports_of_a_node() -> None:
    world = SimWorld(3)
    world.network.check_tongues[NodeId("n2")] = lambda _: []
    assert started(world).timeline.trace_hash == settled(3).timeline.trace_hash
    assert list(checks_on(world, "n1")) == ["n1", "n3"]
    assert versions_on(world, "n1") == {"n2": "", "n3": __version__}
    world.isolate("n1")
    world.run(world.host("n1").settings.deadtime_ms * 2)
    assert versions_on(world, "n3") == {"n1": "", "n2": ""}


def test_each_node_tells_its_own_sight_of_ping_nodes() -> None:
    world = settled(2, mode=Mode.PING)
    world.gatewayless[NodeId("n2")] = world.timeline.now
    world.run(5_000)
    assert [node for node, check in agreed(world).items() if check.unreached_pings] == ["n2"]


def test_each_node_tells_its_own_sight_of_the_quorum_disk() -> None:
    world = settled(2, mode=Mode.DISK)
    assert world.qdisk is not None
    world.qdisk.set_path(Path.FAILS, "n2")
    world.run(10_000)
    assert [node for node, check in agreed(world).items() if check.is_arbiter_heard] == ["n1"]


def test_each_node_tells_its_own_sight_of_sbd_disks() -> None:
    world = started(SbdWorld(2), "fence_sbd")
    world.host("n2").equipment.take(DISK, PILLS)
    seen = [(node, one.path, one.is_readable) for node, check in agreed(world).items() for one in check.sbd_disks]
    assert seen == [("n1", PILLS, True), ("n2", PILLS, False)]


@pytest.mark.parametrize(
    ("files", "severity", "words"),
    [
        ("a a", "", ""),
        ("ab a", "warning", "unfinished: n1 has several keys"),
        ("ab ab", "note", "unfinished: n1 and n2 have several keys"),
        ("ba ab", "warning", "unfinished: n1 and n2 have several keys"),
        ("b ba", "warning", "unfinished: n2 has several keys"),
    ],
)
def test_the_status_tells_of_an_unfinished_key_replacement(files: str, severity: str, words: str) -> None:
    world = settled(2)
    for name, keys in zip(world.names, files.split(), strict=True):
        world.daemon(name).take(KeysLoaded(tuple(keys)))
    agreed(world)
    found = [one for one in getattr(say(world, "status"), "findings", ()) if one.kind == "key"]
    assert [(one.severity, words in one.text) for one in found] == ([(severity, True)] if severity else []), found
