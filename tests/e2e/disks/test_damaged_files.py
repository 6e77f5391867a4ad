"""Real daemons whose files were damaged while they were down (hashelld-safety(7), A store knows what it has lost)."""

from __future__ import annotations

import signal
from pathlib import Path

import pytest

from tests.e2e.disks.steps import LIMIT_S, ONE, THREE, await_log, cluster_in, dc_of, deeds, load, run_resource
from tests.labs.loopback import ROOT, Daemon, LoopbackCluster
from tests.labs.waiting import stays, wait_until


pytestmark = pytest.mark.slow


def flip(daemon: Daemon, at: int) -> bytes:
    """Flip a bit in the page that the WAL has at about this offset. Returns the damaged file."""
    wal = daemon.folder / "state" / "hashelld.sqlite-wal"
    data = bytearray(wal.read_bytes())
    data[at] ^= 1
    wal.write_bytes(data)
    return bytes(data)


def wal_bytes(daemon: Daemon) -> int:
    return (daemon.folder / "state" / "hashelld.sqlite-wal").stat().st_size


def await_notice(daemon: Daemon) -> str:
    return wait_until(lambda: "was damaged" in (out := status(daemon)) and out, LIMIT_S, "a notice", 0.2)


def status(daemon: Daemon) -> str:
    return daemon.shell("--json", "status").out


def test_a_node_alone_that_has_lost_commits_waits_for_a_force_start(tmp_path: Path) -> None:
    with cluster_in(tmp_path, ONE) as cluster:
        node = cluster["node1"]
        cluster.start()
        run_resource(cluster, "node1")
        before = wal_bytes(node)
        load(node, "primitive lost ocf:hashell:Dummy meta target-role=Stopped")
        node.end(signal.SIGKILL)
        damaged = flip(node, before + 100)
        node.start()
        await_log(node, 'reason="its newest writes are missing"')
        assert "force-start" in await_notice(node)
        assert [file.read_bytes() for file in (node.folder / "state").glob("*.corrupt-*-wal")] == [damaged]
        assert node.log.read_text().count("event=dc.elected") == 1
        node.shell("--yes", "--force", "cluster", "quorum", "force-start").ok()
        cluster.await_place("db", "node1", limit_s=LIMIT_S)
        assert "primitive lost" not in node.shell("configure", "show").ok().out
        assert "was damaged" not in status(node)


def test_a_node_alone_that_has_lost_everything_founds_no_cluster_until_its_files_are_moved(tmp_path: Path) -> None:
    with cluster_in(tmp_path, ONE) as cluster:
        node = cluster["node1"]
        cluster.start()
        run_resource(cluster, "node1")
        saved = node.shell("configure", "show").ok().out
        node.end(signal.SIGKILL)
        flip(node, wal_bytes(node) // 50)
        for _ in range(2):
            node.start()
            assert "hashell-troubleshooting(7)" in await_notice(node)
            assert (
                "hashell-troubleshooting(7)" in node.shell("--yes", "--force", "cluster", "quorum", "force-start").err
            )
            assert node.end(signal.SIGTERM, LIMIT_S) == 0
        assert node.log.read_text().count("event=log.founded") == 1
        for file in (node.folder / "state").glob("hashelld.sqlite*"):
            file.rename(tmp_path / file.name)
        cluster.start()
        load(node, saved)
        cluster.await_place("db", "node1", limit_s=LIMIT_S)
        assert deeds(cluster) == ["start node1"]


def test_a_damaged_node_makes_no_quorum_and_catches_up(tmp_path: Path) -> None:
    """Only node1 and node2 have a commit. When node1 has lost it, node3 must not become DC with node1's vote."""
    with cluster_in(tmp_path, THREE) as cluster:
        first, second, third = cluster.daemons.values()
        cluster.start()
        third.end(signal.SIGTERM, LIMIT_S)
        cluster.await_online("node1", "node2")
        before = wal_bytes(first)
        load(first, "primitive precious ocf:hashell:Dummy meta target-role=Stopped")
        for daemon in (first, second):
            daemon.end(signal.SIGKILL)
        flip(first, before + 100)
        elected = elections(cluster)
        first.start()
        third.start()
        await_notice(first)
        stays(lambda: elections(cluster) == elected, 4.0, "nobody is elected")
        second.start()
        wait_until(lambda: has_caught_up(first), LIMIT_S, "node1 has the commit and votes", 0.2)
        restart_without(first, "hashelld.sqlite")
        wait_until(lambda: has_caught_up(first), LIMIT_S, "node1 has the commit and votes again", 0.2)
        assert len(list((first.folder / "state").glob("*.corrupt-*"))) >= 2


def test_a_pair_goes_on_when_the_store_of_its_dc_is_damaged(tmp_path: Path) -> None:
    """The restart is within restart_grace, so the sound node has not gone on alone before it."""
    with cluster_in(tmp_path, ("node1", "node2"), "two_node = true", restart_grace="30s") as cluster:
        cluster.start()
        run_resource(cluster, "node1")
        damaged = cluster[dc_of(cluster)]
        before = wal_bytes(damaged)
        load(damaged, "primitive precious ocf:hashell:Dummy meta target-role=Stopped")
        damaged.end(signal.SIGKILL)
        flip(damaged, before + 100)
        damaged.start()
        await_log(damaged, 'reason="its newest writes are missing"')
        wait_until(lambda: has_caught_up(damaged), LIMIT_S, "it has the commit and votes", 0.2)
        cluster.await_place("db", "node1", limit_s=LIMIT_S)


def elections(cluster: LoopbackCluster) -> int:
    return sum(daemon.log.read_text().count("event=dc.elected") for daemon in cluster.daemons.values())


def has_caught_up(daemon: Daemon) -> bool:
    shown = status(daemon)
    return "precious" in shown and "was damaged" not in shown


def restart_without(daemon: Daemon, name: str) -> None:
    daemon.end(signal.SIGKILL)
    (daemon.folder / "state" / name).unlink()
    daemon.start()


def test_a_store_stays_whole_from_release_to_release_and_back(tmp_path: Path, released: Path) -> None:
    with cluster_in(tmp_path, ONE) as cluster:
        node = cluster["node1"]
        for number, root in enumerate((released, ROOT, released, ROOT)):
            if node.is_running():
                node.end(signal.SIGKILL)
            node.root = root
            cluster.start()
            load(node, f"primitive r{number} ocf:hashell:Dummy meta target-role=Stopped")
        assert node.shell("configure", "show").ok().out.count("primitive r") == 4
        assert not list((node.folder / "state").glob("*.corrupt-*"))
