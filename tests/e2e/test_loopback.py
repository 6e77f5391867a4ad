"""Three real daemons on loopback: commits, moving resources, refusals, and leaving cleanly."""

from __future__ import annotations

import os
import signal
from collections.abc import Iterator
from pathlib import Path

import pytest

from hashell.client.zmq import ZmqClient
from hashelld.cib.document import Properties
from hashelld.cib.edit import Put
from hashelld.model.resource import AttributeSet, NvPair
from hashelld.wire.client import CibIs, Committed, Conflict, GetCib, MakeCommit
from tests.e2e.tick import add_tick, signatures
from tests.labs.loopback import PATIENT, LoopbackCluster, run_program
from tests.labs.waiting import stays, wait_until
from tests.labs.worlds import IPV6, SMALL, WIDE


pytestmark = pytest.mark.slow

SETTLE_LIMIT_S = 20.0


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[LoopbackCluster]:
    """Three daemons that follow one DC."""
    with LoopbackCluster(tmp_path) as made:
        made.start()
        yield made


@pytest.fixture
def pair(tmp_path: Path) -> Iterator[LoopbackCluster]:
    with LoopbackCluster(tmp_path, IPV6.names[:2], "two_node = true") as made:
        made.start()
        yield made


@pytest.mark.world(SMALL)
def test_a_commit_on_one_node_takes_effect_on_all(cluster):
    add_tick(cluster, home="node2")
    for name, daemon in cluster.daemons.items():
        cluster.await_place("tick", "node2", seer=name)
        wait_until(lambda d=daemon: "prefer-home" in d.shell("configure", "show").out, SETTLE_LIMIT_S, name, 0.1)


@pytest.mark.world(WIDE)
def test_a_failed_start_is_tried_again_when_the_parameter_was_corrected(cluster):
    """The agent gets the parameter in UTF-8, although the daemon's locale has no such character."""
    configured = "configure\nproperty stonith-enabled=false\nprimitive tick ocf:hashell:Tick params file={}\ncommit\n"
    seer = cluster["node1"]
    seer.shell("-f", "-", text=configured.format(cluster.folder / "missing" / "ticks")).ok()
    wait_until(
        lambda: logs(cluster).count("event=action.failed action=tick_start_0") >= len(cluster.daemons),
        SETTLE_LIMIT_S,
        "it failed everywhere",
        0.1,
    )
    file = cluster.folder / "ticks-€"
    seer.shell("-f", "-", text=f"resource param tick set file {file}\n").ok()
    wait_until(file.exists, SETTLE_LIMIT_S, "tick runs", 0.1)


def logs(cluster: LoopbackCluster) -> str:
    return "".join(daemon.log.read_text() for daemon in cluster.daemons.values())


def test_standby_moves_a_resource_and_online_brings_it_back(cluster):
    file = add_tick(cluster, home="node1")
    cluster["node3"].shell("node", "standby", "node1").ok()
    wait_until(
        lambda: cluster.places("tick", "node3") in (["node2"], ["node3"]), SETTLE_LIMIT_S, "tick away from node1", 0.1
    )
    cluster["node3"].shell("node", "online", "node1").ok()
    cluster.await_place("tick", "node1", seer="node3")
    first, second, third = signatures(file)
    assert (first.split()[0], third.split()[0]) == ("node1", "node1")
    assert second.split()[0] in ("node2", "node3")


def test_resources_keep_running_while_a_killed_daemon_is_restarted(tmp_path):
    with LoopbackCluster(tmp_path, timers=PATIENT) as cluster:
        cluster.start()
        file = add_tick(cluster, home="node1")
        before = signatures(file)
        cluster.bring_back("node1", seer="node2")
        cluster.await_place("tick", "node1", seer="node2")
        stays(lambda: signatures(file) == before, 3.0, "the same process of tick")


def test_two_changes_of_the_same_object_conflict(cluster):
    first, second = (ZmqClient(str(cluster[name].socket)) for name in ("node1", "node2"))
    try:
        base = first.ask(GetCib())
        assert isinstance(base, CibIs)
        answer = first.ask(commit("first", base, "20"))
        assert isinstance(answer, Committed), answer
        assert isinstance(first.ask(commit("first", base, "20")), Committed), "a repeated commit gets the same answer"
        conflict = second.ask(commit("second", base, "30"))
        assert isinstance(conflict, Conflict), conflict
        assert conflict.objects == ("rsc-options",)
        assert conflict.theirs.property_value("resource-stickiness", "rsc_defaults") == "20"
    finally:
        first.close()
        second.close()


def commit(name: str, base: CibIs, stickiness: str) -> MakeCommit:
    pairs = (NvPair("resource-stickiness", stickiness),)
    edit = Put(Properties(id="rsc-options", kind="rsc_defaults", set=AttributeSet(pairs)))
    return MakeCommit(id=name, base=base.version, edits=(edit,))


def test_a_node_with_another_key_is_ignored(tmp_path):
    with LoopbackCluster(tmp_path) as cluster:
        other = tmp_path / "other.key"
        run_program("hashelld", "keygen", str(other)).ok()
        stranger = cluster["node3"]
        stranger.config.write_text(cluster.file_of("node3", other))
        for daemon in cluster.daemons.values():
            daemon.start()
        cluster.await_online("node1", "node2")
        stays(lambda: cluster.online(cluster["node1"]) == {"node1", "node2"}, 2.0, "two nodes online")
        told = f"node3 ({cluster.addresses['node3']}) uses another cluster key"
        wait_until(lambda: told in cluster["node1"].shell("status").out, SETTLE_LIMIT_S, told, 0.1)
        wait_until(lambda: told in cluster["node2"].shell("history", "splits").out, SETTLE_LIMIT_S, told, 0.1)
        refused = stranger.shell("configure", "property", "stonith-enabled=false")
        assert refused.code in (1, 3, 4), refused


def test_without_quorum_changes_are_refused(cluster):
    cluster["node2"].end(signal.SIGKILL)
    cluster["node3"].end(signal.SIGKILL)
    left = cluster["node1"]
    wait_until(lambda: refusal(left) != "", SETTLE_LIMIT_S, "a refusal because there is no quorum", 0.2)
    assert "stonith-enabled" not in left.shell("configure", "show").out


def refusal(left) -> str:
    """Try a change. Returns its error text if it was refused (exit 1), else an empty text."""
    ran = left.shell("configure", "property", "stonith-enabled=false")
    assert ran.code != 0, "a change without quorum was accepted"
    return ran.err if ran.code == 1 and "quorum" in ran.err else ""


@pytest.mark.world(IPV6)
def test_terminate_moves_resources_away_and_leaves(pair):
    leaver, other = pair.daemons
    add_tick(pair, home=leaver)
    assert pair[leaver].end(signal.SIGTERM) == 0
    pair.await_place("tick", other)
    assert pair.online(pair[other]) == {other}


@pytest.mark.parametrize("leaver", ["node1", "the DC"])
def test_in_maintenance_resources_keep_running_while_a_daemon_is_restarted(cluster, leaver):
    dc = cluster["node1"].status()["status"]["dc"]
    home = dc if leaver == "the DC" else next(name for name in cluster.daemons if name != dc)
    seer = next(name for name in cluster.daemons if name != home)
    file = add_tick(cluster, home=home)
    cluster[seer].shell("maintenance", "on").ok()
    before = signatures(file)
    assert cluster[home].end(signal.SIGTERM) == 0
    cluster.start_again(home, seer)
    cluster[seer].shell("maintenance", "off").ok()
    cluster.await_place("tick", home, seer=seer)
    stays(lambda: signatures(file) == before, 3.0, "the same process of tick")


def test_a_node_with_an_unmanaged_resource_cannot_leave_and_says_so(cluster):
    add_tick(cluster, home="node2")
    cluster["node1"].shell("resource", "unmanage", "tick").ok()
    leaver = cluster["node2"]
    os.kill(leaver.pid, signal.SIGTERM)
    wait_until(
        lambda: "node2: cannot leave: tick runs there" in cluster["node1"].shell("status").out,
        SETTLE_LIMIT_S,
        "a notice",
        0.2,
    )
    assert leaver.is_running()
    cluster["node1"].shell("resource", "manage", "tick").ok()
    wait_until(lambda: not leaver.is_running(), SETTLE_LIMIT_S, "node2 ended", 0.1)
    wait_until(
        lambda: cluster.places("tick", "node1") in (["node1"], ["node3"]), SETTLE_LIMIT_S, "tick away from node2", 0.1
    )


def test_resources_of_a_lost_node_start_elsewhere(cluster):
    add_tick(cluster, home="node1")
    cluster["node1"].end(signal.SIGKILL)
    wait_until(
        lambda: cluster.places("tick", "node2") in (["node2"], ["node3"]), SETTLE_LIMIT_S, "tick taken over", 0.1
    )


@pytest.mark.world(SMALL)
def test_the_configuration_survives_a_stop_of_the_cluster(cluster):
    add_tick(cluster, home="node1")
    for daemon in cluster.daemons.values():
        daemon.end(signal.SIGKILL)
    cluster.start()
    assert "prefer-home" in cluster["node2"].shell("configure", "show").ok().out
    cluster.await_place("tick", "node1")
