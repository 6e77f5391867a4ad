"""The real fence handlers of DRBD 8.4 against two daemons. Only /proc/drbd and the host's name are played.

A primary holds its writes until the handler ends with 4 or 7. After any other exit code it holds them for ever.
"""

from __future__ import annotations

import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.labs.loopback import LoopbackCluster


pytestmark = [pytest.mark.slow, pytest.mark.needs("linbit:drbd", "fence_dummy")]

LIMIT_S = 300.0
BAN = "drbd-fence-by-handler-r0-disks"
OUTDATED, FENCED = 4, 7
ALONE = "cs:WFConnection ro:Primary/Unknown ds:UpToDate/DUnknown"
SYNCED = "cs:Connected ro:Secondary/Primary ds:UpToDate/UpToDate"


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LoopbackCluster]:
    folder = tmp_path_factory.mktemp("drbd")
    timers = {"deadtime": "6s", "initdead": "6s", "restart_grace": "6s"}  # DRBD notices the loss first.
    with LoopbackCluster(folder, ("node1", "node2"), "two_node = true", timers) as made:
        made.start()
        text = f"""
            primitive power stonith:fence_dummy params status_file={folder}/power pcmk_host_list="node1 node2" delay=0
            primitive disk ocf:hashell:Stateful params drbd_resource=r0
            clone disks disk meta promotable=true
        """
        made["node1"].shell("--force", "--wait", "configure", "load", "update", "-", text=text).ok()
        yield made


def handle(cluster: LoopbackCluster, node: str, handler: str, state: str) -> tuple[int, str]:
    """Call a handler with the environment that the kernel and drbdadm give it. Returns its exit code and its trace."""
    folder = cluster[node].folder
    (folder / "proc").write_text(f"version: 8.4.11 (api:1/proto:86-101)\n 0: {state} C r-----\n")
    (folder / handler).write_text(Path("/usr/lib/drbd", handler).read_text().replace("/proc/drbd", f"{folder}/proc"))
    (folder / "uname").write_text(f"#!/bin/sh\necho {node}\n")
    (folder / "uname").chmod(0o755)
    given = {"HOME": "/", "TERM": "linux", "PATH": f"{folder}:/sbin:/usr/sbin:/bin:/usr/bin"}
    given |= {"DRBD_RESOURCE": "r0", "DRBD_MINOR": "0", "DRBD_PEER": peer_of(node)}
    line = f"PATH={folder}/state/shims:$PATH bash -x {folder}/{handler} --lock-dir={folder} --timeout 200"
    done = subprocess.run(["sh", "-c", line], env=given, capture_output=True, text=True, timeout=LIMIT_S, check=False)
    return done.returncode, "\n".join(line for line in done.stderr.splitlines() if not line.startswith(" "))[-5000:]


def peer_of(node: str) -> str:
    return "node2" if node == "node1" else "node1"


def ban(cluster: LoopbackCluster, node: str) -> str:
    return cluster[node].shell("configure", "show", BAN).out


def test_a_cut_link_bans_the_peer_until_the_resync(cluster: LoopbackCluster):
    for _again in range(2):  # The link may break again during the resync, while the constraint is still there.
        code, trace = handle(cluster, "node1", "crm-fence-peer.sh", ALONE)
        assert code == OUTDATED, trace
    assert "#uname ne node1" in ban(cluster, "node2")
    code, trace = handle(cluster, "node2", "crm-fence-peer.sh", ALONE)
    assert code == 1, trace
    assert "#uname ne node1" in ban(cluster, "node2")
    code, trace = handle(cluster, "node2", "crm-unfence-peer.sh", SYNCED)
    assert (code, ban(cluster, "node2")) == (0, ""), trace


def test_the_handler_waits_for_the_fencing_of_a_dc_that_has_just_died(cluster: LoopbackCluster):
    lost = cluster["node1"].status()["status"]["dc"]
    survivor = peer_of(lost)
    cluster[lost].tell(signal.SIGSTOP)  # Like a machine without power, it closes no connection.
    try:
        code, trace = handle(cluster, survivor, "crm-fence-peer.sh", ALONE)
    finally:
        cluster[lost].end(signal.SIGKILL)
    assert code == FENCED, trace
    assert f"#uname ne {survivor}" in ban(cluster, survivor)

    cluster[survivor].shell("configure", "delete", BAN).ok()
    code, trace = handle(cluster, survivor, "crm-fence-peer.sh", ALONE.replace("Primary", "Secondary"))
    assert code == FENCED, trace
    assert "sleep" not in trace
