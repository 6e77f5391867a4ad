"""Real daemons whose agents hang in the kernel, on a file system that never answers."""

from __future__ import annotations

import signal
from pathlib import Path

import pytest

from tests.e2e.disks.steps import LIMIT_S, ONE, THREE, await_log, cluster_in, dc_of, deeds, fencing_of, load
from tests.io.mute_disk import mute_disk
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs("root")]
DB = """primitive db ocf:test:Noting op monitor interval=1s timeout=5s op start timeout=5s op stop timeout=5s
location home db 100: node1
"""


def hang_once(folder: Path, operation: str, path: Path) -> None:
    agent, flag = folder / "ocf/resource.d/test/Noting", folder / "hang"
    line = f"if [ $1 = {operation} ] && rm {flag} 2>/dev/null; then [ -e {path}/file ]; fi"
    agent.write_text(agent.read_text().replace("case ", f"{line}\ncase "))


def test_beside_a_hanging_monitor_the_resource_is_recovered_and_the_daemon_restarts_and_ends(tmp_path: Path) -> None:
    with cluster_in(tmp_path, ONE) as cluster, mute_disk(tmp_path / "mute") as mute:
        node = cluster["node1"]
        hang_once(tmp_path, "monitor", mute.outside)
        cluster.start()
        load(node, f"{DB}property stonith-enabled=false")
        cluster.await_place("db", "node1")
        (tmp_path / "hang").touch()
        await_log(node, "hangs in the kernel")
        wait_until(lambda: len(deeds(cluster)) == 3, LIMIT_S, "db is recovered", 0.1)
        node.end(signal.SIGKILL)
        cluster.start()
        cluster.await_place("db", "node1")
        assert node.end(signal.SIGTERM) == 0
        assert deeds(cluster) == ["start node1", "stop node1"] * 2


@pytest.mark.needs("fence_dummy")
def test_after_a_hanging_start_the_stop_fails_and_the_node_is_fenced(tmp_path: Path) -> None:
    with cluster_in(tmp_path, THREE) as cluster, mute_disk(tmp_path / "mute") as mute:
        hang_once(tmp_path, "start", mute.outside)
        cluster.start()
        load(cluster["node1"], DB + fencing_of(cluster, "node1"))
        cluster.await_place("db", "node1")  # No node is fenced for a resource that has never worked.
        cluster["node1"].shell("--wait", "resource", "stop", "db").ok()
        (tmp_path / "hang").touch()
        cluster["node1"].shell("resource", "start", "db").ok()
        await_log(cluster["node1"], "an earlier operation may still take effect")
        wait_until(lambda: "event=fence.requested" in cluster[dc_of(cluster)].log.read_text(), LIMIT_S, "fencing", 0.1)
        assert deeds(cluster) == ["start node1", "stop node1"]
        cluster["node1"].end(signal.SIGKILL)  # The device only pretends.
        wait_until(lambda: deeds(cluster)[2:], LIMIT_S, "another node starts db", 0.1)
