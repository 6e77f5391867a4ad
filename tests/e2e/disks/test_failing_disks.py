"""Real daemons on disks that are full, read-only or gone (hashelld-safety(7), A node with a broken disk ends)."""

from __future__ import annotations

import shutil
import signal
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

import pytest

from hashelld.wire.access_tokens import ListTokens, MakeToken, RevokeToken, TokenIs, TokensAre
from hashelld.wire.client import Committed, Done, Refused
from tests.e2e.disks.small_disk import SmallDisk, small_disk
from tests.e2e.disks.steps import (
    LIMIT_S,
    ONE,
    THREE,
    ask,
    await_failure,
    await_log,
    await_monitors,
    cluster_in,
    commit,
    dc_of,
    deeds,
    fencing_of,
    load,
    move_to,
    run_resource,
)
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs("root")]
Break = Callable[[SmallDisk], None]
WITH_EXT4 = pytest.mark.needs("mkfs.ext4", "losetup")
WITH_FENCING = pytest.mark.needs("fence_dummy")


def test_a_node_runs_on_with_a_full_disk_until_it_has_to_store_something(tmp_path: Path) -> None:
    with small_disk(tmp_path / "disk") as disk, cluster_in(tmp_path, ONE) as cluster:
        node = cluster["node1"]
        move_to(disk, node)
        cluster.start()
        run_resource(cluster, "node1")
        wait_until(lambda: disk.fill() or "io.journal-unwritten" in node.log.read_text(), LIMIT_S, "a warning", 0.1)
        await_monitors(cluster)
        assert deeds(cluster) == ["start node1"]
        assert isinstance(commit(node), Refused)
        log = await_failure(node)
        assert "database or disk is full" in log
        assert deeds(cluster) == ["start node1", "stop node1"]
        assert (tmp_path / "answer").read_text() == "node1\n", "an agent that stops is still answered"
        disk.repair()
        cluster.start()
        wait_until(lambda: len(deeds(cluster)) == 3, LIMIT_S, "db runs again")
        assert "io.store-set-aside" not in node.log.read_text()


@pytest.mark.parametrize(
    ("kind", "fault", "is_dc", "has_fencing"),
    [
        pytest.param("tmpfs", SmallDisk.fill, True, False, id="full-dc"),
        pytest.param("tmpfs", SmallDisk.fill, False, True, id="full-member-fencing", marks=WITH_FENCING),
        pytest.param("ext4", SmallDisk.abort, False, False, id="read-only-member", marks=WITH_EXT4),
        pytest.param("ext4", SmallDisk.lose_device, True, True, id="gone-dc-fencing", marks=[WITH_EXT4, WITH_FENCING]),
    ],
)
def test_others_take_over_after_the_node_has_stopped_its_resources(
    tmp_path: Path, kind: str, fault: Break, is_dc: bool, has_fencing: bool
) -> None:
    with ExitStack() as stack:
        disks = {name: stack.enter_context(small_disk(tmp_path / f"disk-{name}", kind)) for name in THREE}
        cluster = stack.enter_context(cluster_in(tmp_path, THREE))
        for name, disk in disks.items():
            move_to(disk, cluster[name])
        cluster.start()
        dc = dc_of(cluster)
        failing = dc if is_dc else next(name for name in THREE if name != dc)
        other = next(name for name in THREE if name != failing)
        fencing = fencing_of(cluster, failing) if has_fencing else "property stonith-enabled=false"
        run_resource(cluster, failing, fencing)
        fault(disks[failing])
        commit(cluster[other])
        assert "event=node.store-failed" in await_failure(cluster[failing])
        wait_until(lambda: len(deeds(cluster)) >= 3, LIMIT_S, "another node takes over")
        assert deeds(cluster)[:2] == [f"start {failing}", f"stop {failing}"]
        await_log(cluster[dc_of(cluster)], f"target={failing} by={'power' if has_fencing else 'takeover-delay'}")


@pytest.mark.parametrize("kind", ["tmpfs", pytest.param("ext4", marks=WITH_EXT4)])
def test_a_standby_with_a_full_disk_is_reported_and_still_takes_over(tmp_path: Path, kind: str) -> None:
    with small_disk(tmp_path / "disk", kind) as disk, cluster_in(tmp_path, THREE[:2], "two_node = true") as cluster:
        active, standby = cluster.daemons.values()
        move_to(disk, standby)
        cluster.start()
        run_resource(cluster, active.name)
        disk.take_free_blocks()
        said = f"on node2, the disk of {disk.path}/state is full"
        wait_until(lambda: said in str(active.status()), LIMIT_S, "the peer knows it", 0.5)
        for line in ("check", "cluster health", "cluster readiness"):
            ran = active.shell(*line.split())
            assert said in " ".join(ran.out.split())
            assert ran.code == 1 or "Not ready" in ran.out
        assert "event=io.disk-full" in standby.log.read_text()
        active.end(signal.SIGKILL)
        cluster.await_place("db", standby.name)
        assert isinstance(commit(standby), Committed)
        (disk.outside / "filler").unlink()
        wait_until(lambda: said not in str(standby.status()), LIMIT_S, "the finding goes", 0.5)


def test_a_store_that_is_unmounted_acknowledges_nothing(tmp_path: Path) -> None:
    with small_disk(tmp_path / "disk") as disk, cluster_in(tmp_path, ONE) as cluster:
        node = cluster["node1"]
        move_to(disk, node)
        cluster.start()
        run_resource(cluster, "node1")
        disk.unmount()
        assert isinstance(commit(node), Refused)
        assert "hashelld.sqlite: No such file or directory" in await_failure(node)
        assert deeds(cluster) == ["start node1", "stop node1"]


def without_shims_and_inodes(disk: SmallDisk) -> None:
    shutil.rmtree(disk.outside / "state" / "shims")
    (disk.outside / "state" / "agents.journal").unlink()
    disk.use_up_inodes()


def without_socket_and_inodes(disk: SmallDisk) -> None:
    (disk.outside / "s").unlink()
    disk.use_up_inodes()


@pytest.mark.parametrize(
    ("what", "fault", "said"),
    [
        ("state", SmallDisk.fill, "database or disk is full"),
        ("state", SmallDisk.make_read_only, "hashelld.sqlite: "),
        ("state", without_shims_and_inodes, "shims: No space left on device"),
        ("s", without_socket_and_inodes, "s: No space left on device"),
        ("s", SmallDisk.make_read_only, "s: Read-only file system"),
    ],
    ids=["full", "read-only", "no-inodes", "socket-no-inodes", "socket-read-only"],
)
def test_a_daemon_that_cannot_start_stops_what_the_last_one_left_running(
    tmp_path: Path, what: str, fault: Break, said: str
) -> None:
    with small_disk(tmp_path / "disk") as disk, cluster_in(tmp_path, ONE) as cluster:
        node = cluster["node1"]
        move_to(disk, node, what)
        if what == "s":
            node.socket.symlink_to(disk.outside / "s")
        cluster.start()
        run_resource(cluster, "node1")
        node.end(signal.SIGKILL)
        fault(disk)
        node.start()
        log = await_failure(node)
        assert said in log
        assert "because the disk failed" in log
        assert deeds(cluster) == ["start node1", "stop node1"]
        disk.repair()
        node.start()
        wait_until(lambda: len(deeds(cluster)) == 3, LIMIT_S, "db runs again")
        assert "io.store-set-aside" not in node.log.read_text()


def test_a_daemon_that_is_restarted_on_a_full_disk_again_and_again_does_not_delay_the_takeover(tmp_path: Path) -> None:
    with small_disk(tmp_path / "disk") as disk, cluster_in(tmp_path, THREE) as cluster:
        node = cluster["node1"]
        move_to(disk, node)
        cluster.start()
        run_resource(cluster, "node1")
        disk.fill()
        commit(cluster["node2"])

        def is_taken_over() -> bool:
            await_failure(node)
            disk.fill()
            node.start()
            return deeds(cluster)[-1] in ("start node2", "start node3")

        wait_until(is_taken_over, LIMIT_S, "another node takes over")
        await_failure(node)
        assert [deed for deed in deeds(cluster) if deed.endswith("node1")][-1] == deeds(cluster)[1] == "stop node1"


@pytest.mark.parametrize("fault", [SmallDisk.fill, SmallDisk.use_up_inodes, SmallDisk.make_read_only])
def test_a_first_start_on_a_bad_disk_is_refused(tmp_path: Path, fault: Break) -> None:
    with small_disk(tmp_path / "disk") as disk, cluster_in(tmp_path, ONE) as cluster:
        move_to(disk, cluster["node1"])
        fault(disk)
        cluster["node1"].start()
        assert await_failure(cluster["node1"]).startswith(f"hashelld: {disk.path}/state")
        disk.repair()
        cluster.start()


def test_logs_that_cannot_be_written_do_not_end_the_daemon(tmp_path: Path) -> None:
    with small_disk(tmp_path / "disk") as disk, cluster_in(tmp_path, ONE) as cluster:
        node = cluster["node1"]
        node.config.write_text(f'{node.config.read_text()}[log]\nfile = "{disk.path}/file"\n')
        node.prefix = (*disk.prefix, "sh", "-c", f'exec "$@" 2>>{disk.path}/stderr', "sh")
        disk.fill()
        cluster.start()
        run_resource(cluster, "node1")
        disk.repair()
        load(node, "primitive more ocf:hashell:Dummy")
        wait_until(lambda: "lines_lost=" in (disk.outside / "stderr").read_text(), LIMIT_S, "the loss is told")
        disk.unmount()
        load(node, "primitive later ocf:hashell:Dummy")
        await_monitors(cluster)
        assert node.end(signal.SIGTERM, LIMIT_S) == 0


def test_a_revocation_is_answered_only_when_it_is_stored(tmp_path: Path) -> None:
    with small_disk(tmp_path / "disk") as disk, cluster_in(tmp_path, ONE) as cluster:
        node = cluster["node1"]
        move_to(disk, node)
        cluster.start()
        stored, unstored = ask(node, MakeToken()), ask(node, MakeToken())
        assert isinstance(stored, TokenIs)
        assert isinstance(unstored, TokenIs)
        assert isinstance(ask(node, RevokeToken(stored.about.id)), Done)
        disk.fill()
        refused = ask(node, RevokeToken(unstored.about.id))
        assert isinstance(refused, Refused)
        assert "the disk of this node has failed" in refused.text
        await_failure(node)
        disk.repair()
        cluster.start()
        assert ask(node, ListTokens()) == TokensAre((unstored.about,))


def test_an_incident_alone_does_not_end_the_node_but_its_acknowledgement_is_refused(tmp_path: Path) -> None:
    with small_disk(tmp_path / "disk") as disk, cluster_in(tmp_path, ONE) as cluster:
        node = cluster["node1"]
        move_to(disk, node)
        cluster.start()
        run_resource(cluster, "node1")
        wait_until(lambda: disk.fill() or "io.journal-unwritten" in node.log.read_text(), LIMIT_S, "a warning", 0.1)
        (tmp_path / "runs-node1").unlink()
        await_log(node, "io.incidents-unwritten")
        wait_until(lambda: len(deeds(cluster)) == 2, LIMIT_S, "db is recovered")
        await_monitors(cluster)
        refused = wait_until(lambda: (ran := node.shell("--yes", "acknowledge")).code and ran, LIMIT_S, "a refusal")
        assert "the disk of this node has failed" in refused.err
        await_failure(node)
