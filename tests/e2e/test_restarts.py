"""Two real daemons: one that is killed and restarted at once interrupts nothing, whatever the timers are."""

from __future__ import annotations

import random
import signal
import time

import pytest

from hashell.client.zmq import ZmqClient
from hashell.errors import TimedOut, Unreachable
from hashelld.wire.client import GetStatus, StatusIs
from tests.e2e.harness import PATIENT, START_LIMIT_S, LoopbackCluster
from tests.e2e.test_loopback import add_tick, signatures
from tests.e2e.waiting import let_pass, stays, wait_until


pytestmark = pytest.mark.slow

HEARTBEAT = {"keepalive": "2s", "warntime": "10s", "deadtime": "30s", "initdead": "60s", "restart_grace": "30s"}
"""As they are imported from an ha.cf."""
TROUBLES = ("quorum.lost", "peer.lost", "fence.", "agent.failed", "action.failed")
KILLS = 6
BACK_S = 0.5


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


def troubles(cluster: LoopbackCluster) -> list[str]:
    """Lines of the daemons' logs that tell of a lost quorum, a node that was given up or fenced, or a failed action."""
    lines = (line for daemon in cluster.daemons.values() for line in daemon.log.read_text().splitlines())
    return [line for line in lines if any(f"event={name}" in line for name in TROUBLES)]


def kill_and_restart(cluster: LoopbackCluster, name: str) -> float:
    """The seconds from the restart until both nodes follow one DC again."""
    cluster[name].end(signal.SIGKILL)
    let_pass(BACK_S)
    began = time.monotonic()
    cluster[name].start()
    wait_until(
        lambda: is_one([dc_of(cluster, one) for one in cluster.daemons]),
        START_LIMIT_S,
        f"a DC after a restart of {name}",
        0.05,
    )
    return time.monotonic() - began


def is_one(dcs: list[str | None]) -> bool:
    return len(set(dcs)) == 1 and None not in dcs


def dc_of(cluster: LoopbackCluster, name: str) -> str | None:
    """Which DC with a quorum this node follows."""
    client = ZmqClient(str(cluster[name].socket))
    try:
        told = client.ask(GetStatus(), timeout_ms=500)
    except (TimedOut, Unreachable):
        return None
    finally:
        client.close()
    return told.dc if isinstance(told, StatusIs) and told.quorum.has_quorum else None
