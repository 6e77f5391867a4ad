"""A disk returns errors while its node runs no agent and stores nothing."""

from __future__ import annotations

import resource
import shutil
import signal
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest

from tests.e2e.disks.small_disk import SmallDisk, small_disk
from tests.e2e.disks.steps import (
    LIMIT_S,
    ONE,
    THREE,
    await_failure,
    await_log,
    cluster_in,
    dc_of,
    deeds,
    fencing_of,
    load,
    move_to,
)
from tests.labs.loopback import Daemon, LoopbackCluster
from tests.labs.waiting import let_pass, wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs("root", "mkfs.ext4", "mkfs.xfs", "losetup", "fence_dummy")]


@contextmanager
def idle(
    folder: Path,
    kind: str,
    names: tuple[str, ...] = ONE,
    *,
    holds: tuple[str, ...] = ("state",),
    is_dc: bool = True,
    has_fencing: bool = False,
    **timers: str,
) -> Iterator[tuple[LoopbackCluster, Daemon, SmallDisk]]:
    """A cluster, the node that runs db without a monitor, and the disk that holds its "state" or its "shell"."""
    with ExitStack() as stack:
        disks = {name: stack.enter_context(small_disk(folder / f"disk-{name}", kind)) for name in names}
        quorum = "two_node = true" if len(names) == 2 else ""
        cluster = stack.enter_context(cluster_in(folder, names, quorum, **timers))
        for name, disk in disks.items():
            cluster[name].prefix = disk.prefix
            if "state" in holds:
                move_to(disk, cluster[name])
            if "shell" in holds:
                shutil.copy("/bin/sh", disk.outside)
                disk.run("mount", "--bind", f"{disk.path}/sh", "/bin/sh")
        cluster.start()
        node = next(name for name in names if (name == dc_of(cluster)) == is_dc)
        fencing = fencing_of(cluster, node) if has_fencing else "property stonith-enabled=false"
        db = "primitive db ocf:test:Noting op monitor interval=1h enabled=false op stop timeout=300s"
        load(cluster[node], f"{db}\nlocation home db 100: {node}\n{fencing}")
        cluster.await_place("db", node)
        yield cluster, cluster[node], disks[node]
        if cluster[node].is_running():
            cluster[node].end(signal.SIGKILL)  # It may be unable to stop db, and the device only pretends.


@pytest.mark.parametrize(
    ("kind", "fault"),
    [
        pytest.param("ext4", SmallDisk.abort, marks=pytest.mark.gate),
        ("ext4", SmallDisk.lose_device),
        ("ext4", SmallDisk.empty_device),
        ("xfs", SmallDisk.lose_device),
        ("xfs", SmallDisk.empty_device),
    ],
)
def test_an_idle_node_stops_its_resources_and_ends(tmp_path: Path, kind: str, fault: Callable[[SmallDisk], None]):
    with idle(tmp_path, kind) as (cluster, node, disk):
        fault(disk)
        assert "event=node.store-failed" in await_failure(node)
        assert deeds(cluster) == ["start node1", "stop node1"]


@pytest.mark.parametrize(
    ("names", "is_dc", "holds"),
    [
        (THREE, True, ("state", "shell")),
        (THREE, False, ("shell",)),
        (THREE[:2], True, ("shell",)),
        (THREE[:2], False, ("state", "shell")),
    ],
)
def test_a_node_that_can_run_no_agent_is_fenced(
    tmp_path: Path, names: tuple[str, ...], is_dc: bool, holds: tuple[str, ...]
) -> None:
    with idle(tmp_path, "xfs", names, holds=holds, is_dc=is_dc, has_fencing=True) as (cluster, node, disk):
        disk.lose_device()
        wait_until(lambda: len(deeds(cluster)) > 1, LIMIT_S, "another node takes over", 0.1)
        assert node.name not in deeds(cluster)[1]
        await_log(cluster[dc_of(cluster)], f"target={node.name} by=power")
        assert "event=node.silent" in node.log.read_text()


def test_stops_get_initdead_if_only_the_state_directory_is_lost(tmp_path: Path) -> None:
    with idle(tmp_path, "ext4", THREE, has_fencing=True, initdead="15s") as (cluster, node, disk):
        (tmp_path / "hold-stop").touch()
        disk.abort()
        await_log(node, "event=node.store-failed")
        let_pass(6)
        assert "event=node.silent" not in node.log.read_text()
        await_log(node, "event=node.silent")
        await_log(cluster[dc_of(cluster)], f"target={node.name} by=power")
        (tmp_path / "hold-stop").unlink()


def test_without_fencing_nothing_starts_beside_what_cannot_be_stopped(tmp_path: Path) -> None:
    with idle(tmp_path, "xfs", THREE, holds=("state", "shell"), is_dc=False) as (cluster, node, disk):
        disk.lose_device()
        await_log(node, "event=node.store-failed")
        let_pass(15)
        assert "event=peer.lost" not in cluster[dc_of(cluster)].log.read_text()
        assert deeds(cluster) == [f"start {node.name}"]


def test_in_maintenance_the_node_stays_until_that_ends(tmp_path: Path) -> None:
    with idle(tmp_path, "xfs", THREE, holds=("shell",), is_dc=False, has_fencing=True) as (cluster, node, disk):
        node.shell("--wait", "node", "maintenance", node.name).ok()
        disk.lose_device()
        let_pass(4)
        assert "event=node.store-failed" not in node.log.read_text()
        cluster[dc_of(cluster)].shell("--force", "node", "ready", node.name).ok()
        await_log(cluster[dc_of(cluster)], f"target={node.name} by=power")


def test_a_moment_of_read_errors_costs_an_idle_node_nothing(tmp_path: Path) -> None:
    with idle(tmp_path, "ext4", holds=("shell",)) as (cluster, node, disk):
        for _ in range(2):
            with disk.unreadable():
                let_pass(1.5)
            let_pass(2)
        assert "event=node.store-failed" not in node.log.read_text()
        assert deeds(cluster) == ["start node1"]


def test_other_troubles_cost_an_idle_node_nothing(tmp_path: Path) -> None:
    with idle(tmp_path, "ext4", initdead="10s") as (cluster, node, disk):
        let_pass(3)
        with disk.frozen():
            let_pass(20)
        disk.fill()
        let_pass(3)
        limits = resource.prlimit(node.pid, resource.RLIMIT_NOFILE)
        resource.prlimit(node.pid, resource.RLIMIT_NOFILE, (16, limits[1]))
        let_pass(3)
        resource.prlimit(node.pid, resource.RLIMIT_NOFILE, limits)
        state = f"{disk.path}/state"
        for words in (
            ("chmod", "-R", "0", state),
            ("chattr", "+i", f"{state}/last-boot"),
            ("mount", "--bind", "-o", "ro", state, state),
        ):
            disk.run(*words)
            let_pass(2)
        assert node.is_running()
        assert "event=node.store-failed" not in node.log.read_text()
        assert deeds(cluster) == ["start node1"]
