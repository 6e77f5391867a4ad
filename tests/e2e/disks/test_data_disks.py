"""The agent of a living server refuses to work. Only lasting errors of a disk that the server needs end the hold."""

from __future__ import annotations

import os
import signal
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

import pytest

from tests.e2e.disks.small_disk import SmallDisk, small_disk
from tests.e2e.disks.steps import THREE, await_log, cluster_in, deeds, fencing_of, load
from tests.labs.loopback import LoopbackCluster
from tests.labs.waiting import let_pass, wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs("root", "mkfs.ext4", "mkfs.xfs", "losetup", "fence_dummy")]
AGENT = """#!/bin/sh
node=$OCF_RESKEY_CRM_meta_on_node
[ "$1" != meta-data ] || {{ echo '<resource-agent name="Picky"><parameters/><actions/></resource-agent>'; exit; }}
[ ! -e "{folder}/refuse-$node" ] || {{ echo 'ocf-exit-reason:bad settings' >&2; exit 2; }}
case $1 in
start)
    cd "{home}"
    setsid sleep 600 </dev/null >/dev/null 2>&1 &
    echo $! >"{folder}/pid-$node"; echo "start $node" >>"{folder}/deeds" ;;
stop) [ ! -e "{folder}/pid-$node" ] || {{ kill "$(cat "{folder}/pid-$node")"; rm "{folder}/pid-$node"; }} ;;
monitor) [ -e "{folder}/pid-$node" ] || exit 7 ;;
esac
"""
FAILOVER_S = 25


@contextmanager
def held(folder: Path, kind: str, *, home: str = "/", params: str = "") -> Iterator[tuple[LoopbackCluster, SmallDisk]]:
    """db is held on node1, which alone sees the disk at `data`. `home` is the working directory of its server."""
    with small_disk(folder / "data", kind) as disk, cluster_in(folder, THREE) as cluster:
        (disk.outside / "table").write_bytes(bytes(8192))
        agent = folder / "ocf/resource.d/test/Picky"
        agent.write_text(AGENT.format(folder=folder, home=folder / home))
        agent.chmod(0o755)
        cluster["node1"].prefix = disk.prefix
        cluster.start()
        db = f"primitive db ocf:test:Picky params port=1 {params} op monitor interval=1s"
        try:
            load(cluster["node1"], f"{db}\nlocation home db 100: node1\n{fencing_of(cluster, 'node1')}")
            cluster.await_place("db", "node1")
            let_pass(2)
            (folder / "refuse-node1").touch()
            await_log(cluster["node1"], "event=agent.refused")
            yield cluster, disk
        finally:
            for name in THREE:
                if cluster[name].is_running():
                    cluster[name].end(signal.SIGKILL)  # It cannot stop db, and the device only pretends.
            for file in folder.glob("pid-*"):
                with suppress(ProcessLookupError):
                    os.kill(int(file.read_text()), signal.SIGKILL)


def await_fencing(cluster: LoopbackCluster, reason: str) -> None:
    """The device only pretends, so its call is the last step that this lab can show."""

    def is_called() -> bool:
        return any("event=fence.called node=node1" in one.log.read_text() for one in cluster.daemons.values())

    wait_until(is_called, FAILOVER_S, "node1 is fenced", 0.1)
    assert f'reason="{reason}; agent: refuses' in cluster["node1"].log.read_text()


def assert_untouched(cluster: LoopbackCluster) -> None:
    assert "event=agent.failed" not in cluster["node1"].log.read_text()
    assert deeds(cluster) == ["start node1"]


@pytest.mark.parametrize(
    ("kind", "fault", "error"),
    [
        pytest.param("xfs", SmallDisk.lose_device, "Input/output error", marks=pytest.mark.gate),
        ("ext4", SmallDisk.abort, "Read-only file system"),
    ],
)
def test_a_dead_disk_under_the_server_ends_the_hold(
    tmp_path: Path, kind: str, fault: Callable[[SmallDisk], None], error: str
) -> None:
    with held(tmp_path, kind, home="data") as (cluster, disk):
        fault(disk)
        await_fencing(cluster, f"{disk.path}: {error}")


def test_in_maintenance_a_dead_disk_waits_until_that_ends(tmp_path: Path) -> None:
    with held(tmp_path, "ext4", params=f"datadir={tmp_path}/data") as (cluster, disk):
        cluster["node2"].shell("--force", "node", "maintenance", "node1").ok()
        disk.lose_device()
        let_pass(12)
        assert_untouched(cluster)
        cluster["node2"].shell("--force", "node", "ready", "node1").ok()
        await_fencing(cluster, f"{disk.path}: Input/output error")


def test_a_missing_path_a_full_disk_and_moments_of_errors_leave_the_hold_alone(tmp_path: Path) -> None:
    with held(tmp_path, "ext4", home="data", params=f"log={tmp_path}/data/missing") as (cluster, disk):
        disk.take_free_blocks()
        for _ in range(4):
            with disk.unreadable():
                let_pass(1.5)
            let_pass(1.7)
        assert_untouched(cluster)


def test_the_death_of_an_unrelated_disk_leaves_the_hold_alone(tmp_path: Path) -> None:
    with held(tmp_path, "xfs", home=".", params=f"datadir={tmp_path}") as (cluster, disk):
        disk.lose_device()
        let_pass(12)
        assert_untouched(cluster)
