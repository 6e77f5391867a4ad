"""Two real daemons: one that is killed and restarted at once interrupts nothing, whatever the timers are."""

from __future__ import annotations

import random
import signal
import subprocess

import pytest

from tests.e2e.restarts import HEARTBEAT, kill_and_restart, troubles
from tests.e2e.tick import add_tick, signatures
from tests.labs.loopback import PATIENT, START_LIMIT_S, LoopbackCluster
from tests.labs.waiting import stays, wait_until


pytestmark = pytest.mark.slow

KILLS = 6


@pytest.mark.parametrize("timers", [PATIENT, HEARTBEAT], ids=["default timers", "heartbeat's timers"])
def test_a_killed_and_restarted_daemon_of_two_interrupts_nothing(tmp_path, timers):
    with LoopbackCluster(tmp_path, names=("node1", "node2"), quorum="two_node = true", timers=timers) as cluster:
        cluster.start()
        file = add_tick(cluster)
        chance = random.Random(1)
        for _ in range(KILLS):
            kill_and_restart(cluster, chance.choice(("node1", "node2")))
        assert len(signatures(file)) == 1
        assert troubles(cluster) == []


def test_a_killed_daemon_keeps_its_attributes_and_one_that_leaves_does_not(tmp_path):
    with LoopbackCluster(tmp_path, names=("node1", "node2"), quorum="two_node = true", timers=PATIENT) as cluster:
        cluster.start()
        file = add_tick(cluster)

        def updater(node: str, *words: str) -> str:
            (program,) = cluster[node].folder.rglob("shims/attrd_updater")
            return subprocess.run([program, *words], capture_output=True, text=True, check=False).stdout

        for node in cluster.daemons:
            updater(node, "-n", "uplink", "-U", "1")
            updater(node, "--private", "-n", "position", "-U", node)
        cluster["node1"].shell("configure", "location", "up", "tick", "rule", "-inf:", "not_defined", "uplink").ok()
        for node in cluster.daemons:
            kill_and_restart(cluster, node)
        cluster.await_online(*cluster.daemons, seen_by="node2")  # It hears the DC before the DC hears it.
        assert len(signatures(file)) == 1
        assert updater("node1", "-n", "position", "-N", "node2") == 'name="position" host="node2" value="node2"\n'
        cluster["node2"].end(signal.SIGTERM)
        cluster.start_again("node2", "node1")
        assert updater("node2", "-n", "uplink", "--all") == 'name="uplink" host="node1" value="1"\n'


@pytest.mark.needs("fence_dummy")
def test_a_fencing_device_stays_where_it_is_and_no_resource_makes_room_for_it(tmp_path):
    """Without stickiness, only the load keeps the service on node1."""
    with LoopbackCluster(tmp_path, names=("node1", "node2"), quorum="two_node = true", timers=PATIENT) as cluster:
        cluster.start()
        shell, file = cluster["node1"].shell, tmp_path / "ticks"
        script = f"""\
configure
primitive power stonith:fence_dummy params status_file={tmp_path}/power pcmk_host_list="node1 node2"
primitive tick ocf:hashell:Tick params file={file}
location for-now power 100: node2
commit
"""
        shell("-f", "-", text=script).ok()
        cluster.await_place("power", "node2")
        cluster.await_place("tick", "node1")
        shell("configure", "delete", "for-now").ok()
        cluster.bring_back("node2", seer="node1")
        cluster.await_place("power", "node2")
        stays(lambda: len(signatures(file)) == 1, 2.0, "the same process of tick")


def test_a_restarted_daemon_that_stays_without_quorum_stops_what_it_finds(tmp_path):
    with LoopbackCluster(tmp_path, timers={"initdead": "2s"}) as cluster:
        cluster.start()
        file = add_tick(cluster)
        cluster["node1"].shell("--force", "configure", "primitive", "absent", "ocf:nobody:Nothing").ok()
        for daemon in cluster.daemons.values():
            daemon.end(signal.SIGKILL)
        first = cluster["node1"]
        first.start()
        wait_until(lambda: "event=agent.done action=tick_stop_0" in first.log.read_text(), START_LIMIT_S, "the stop")
        ticks = file.read_text()
        stays(lambda: file.read_text() == ticks, 1.0, "tick has ended")
        assert "absent_monitor_0" in first.log.read_text()
        assert "absent_stop_0" not in first.log.read_text()


@pytest.mark.needs("fence_dummy")
def test_a_fencing_device_that_cannot_be_noted_starts_with_a_warning(tmp_path):
    with LoopbackCluster(tmp_path, names=("node1",)) as cluster:
        cluster.start()
        daemon = cluster["node1"]
        (mark,) = daemon.folder.rglob(".boot")
        (mark.parent / "hashelld.devices").mkdir()
        device = f"primitive power stonith:fence_dummy params status_file={tmp_path}/power pcmk_host_list=node1"
        daemon.shell("configure", *device.split()).ok()
        cluster.await_place("power", "node1")
        assert "event=io.devices-unnoted" in daemon.log.read_text()
