"""Real daemons while a disk or the name service does not answer (hashelld-architecture(7), EVENT LOOP)."""

from __future__ import annotations

import os
import re
import signal
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest

from hashelld.wire.access_tokens import MakeToken, UseToken
from hashelld.wire.client import Committed, Refused
from tests.e2e.disks.small_disk import SmallDisk, small_disk
from tests.e2e.disks.steps import (
    LIMIT_S,
    THREE,
    ask,
    await_log,
    await_monitors,
    cluster_in,
    commit,
    dc_of,
    deeds,
    fencing_of,
    load,
    monitors,
    move_to,
)
from tests.io.build import leased
from tests.labs.loopback import PATIENT, LoopbackCluster
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs("root", "mkfs.ext4", "losetup")]
HARM = re.compile(r"event=(peer\.lost|node\.gap|node\.store-failed|agent\.failed|dc\.elected).*|Traceback")
WRITES = 'echo >"$HA_RSCTMP/seen"'
ASKS = "crm_attribute -l reboot -n seen -v $$ && crm_node --name || exit 1"


@contextmanager
def serving(folder: Path, *, is_dc: bool, line: str, **timers: str) -> Iterator[tuple[LoopbackCluster, str, SmallDisk]]:
    """Three nodes, the one that runs db, and its disk, which has its stderr too. Monitors and stops run `line`."""
    with ExitStack() as stack:
        disks = {name: stack.enter_context(small_disk(folder / f"disk-{name}", "ext4")) for name in THREE}
        cluster = stack.enter_context(cluster_in(folder, THREE, deadtime="3s", **timers))
        agent = folder / "ocf/resource.d/test/Noting"
        agent.write_text(agent.read_text().replace("case ", f'if [ -e "{folder}/runs-$node" ]; then {line}; fi\ncase '))
        for name, disk in disks.items():
            move_to(disk, cluster[name])
            cluster[name].log.symlink_to(disk.outside / "log")
        cluster.start()
        node = next(name for name in THREE if (name == dc_of(cluster)) == is_dc)
        db = "primitive db ocf:test:Noting op monitor interval=1s timeout=15s op stop timeout=300s"
        load(cluster[node], f"{db}\nlocation home db 100: {node}\nproperty stonith-enabled=false")
        cluster.await_place("db", node)
        await_monitors(cluster)
        yield cluster, node, disks[node]


def harm(cluster: LoopbackCluster) -> list[str]:
    logs = (daemon.log.read_text() for daemon in cluster.daemons.values())
    return [*(found[0] for log in logs for found in HARM.finditer(log)), *deeds(cluster)]


def stays_unharmed(cluster: LoopbackCluster, before: list[str], span_s: float) -> None:
    until = time.monotonic() + span_s
    wait_until(lambda: harm(cluster) != before or time.monotonic() > until, LIMIT_S, "the time has passed", 0.5)
    assert harm(cluster) == before


@pytest.mark.parametrize(("is_dc", "line"), [(True, WRITES), (False, ASKS)], ids=["dc-writes", "member-asks"])
def test_a_freeze_of_20_seconds_only_delays_a_commit_and_a_monitor(tmp_path: Path, is_dc: bool, line: str) -> None:
    with serving(tmp_path, is_dc=is_dc, line=line) as (cluster, node, disk), ThreadPoolExecutor(1) as pool:
        before = harm(cluster)
        with disk.frozen():
            answer = pool.submit(commit, cluster[dc_of(cluster)])
            stays_unharmed(cluster, before, 20)
        assert isinstance(answer.result(), Committed)
        wait_until(lambda: cluster.places("more", node), LIMIT_S, "the new resource runs", 0.5)
        await_monitors(cluster)
        assert harm(cluster) == before


@pytest.mark.needs("fence_dummy")
def test_a_node_whose_disk_stays_frozen_loses_its_resources_although_their_stops_hang(tmp_path: Path) -> None:
    with serving(tmp_path, is_dc=False, line=WRITES, initdead="8s") as (cluster, node, disk):
        load(cluster[node], fencing_of(cluster, node))
        wait_until(lambda: cluster.places("power", node), LIMIT_S, "the device is started", 0.5)
        with disk.frozen():
            await_log(cluster[dc_of(cluster)], f"event=peer.lost peer={node}")
            wait_until(lambda: len(deeds(cluster)) > 1, LIMIT_S, "another node takes over", 0.1)
        await_log(cluster[node], "the disk has not answered")
        wait_until(lambda: not cluster[node].is_running(), LIMIT_S, "the daemon ends", 0.1)


def test_an_agent_that_is_slow_to_load_only_delays_its_monitor(tmp_path: Path) -> None:
    with serving(tmp_path, is_dc=False, line=WRITES) as (cluster, _, _), ExitStack() as stack:
        before, seen = harm(cluster), monitors(cluster)
        stack.enter_context(leased(str(tmp_path / "ocf/resource.d/test/Noting")))
        stays_unharmed(cluster, before, 8)
        assert monitors(cluster) < seen + 4
        stack.close()
        await_monitors(cluster)
        assert harm(cluster) == before


def test_a_name_service_that_never_answers_only_delays_the_users_who_need_it(tmp_path: Path) -> None:
    """In the daemon's own mount namespace, the files of users and groups become a pipe without a writer."""
    os.mkfifo(silent := tmp_path / "silent")
    with serving(tmp_path, is_dc=False, line=ASKS, **PATIENT) as (cluster, node, disk), ThreadPoolExecutor(1) as pool:
        before, token = harm(cluster), ask(cluster[node], MakeToken(user="nobody")).token
        disk.run("mount", "--bind", str(silent), "/etc/group")
        answer = pool.submit(ask, cluster[node], UseToken(token))
        try:
            stays_unharmed(cluster, before, 6)
            assert not answer.done()
            assert isinstance(commit(cluster[node]), Committed)
        finally:
            disk.run("umount", "--lazy", "/etc/group")
            os.close(os.open(silent, os.O_RDWR))
        assert isinstance(answer.result(), Refused)
        await_monitors(cluster)
        assert harm(cluster) == before
        disk.run("mount", "--bind", str(silent), "/etc/group")
        disk.run("mount", "--bind", str(silent), "/etc/passwd")
        cluster.bring_back(node, dc_of(cluster))
        await_monitors(cluster)
        assert deeds(cluster) == [f"start {node}"]
        assert cluster[node].end(signal.SIGTERM) == 0
