"""Clusters with one resource whose agent writes down where it starts and stops, away from the disks that fail."""

from __future__ import annotations

import re
import signal
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from hashell.client.zmq import ZmqClient
from hashell.language.lower import read_cib
from hashelld.cib.edit import Put
from hashelld.wire.client import Answer, CibIs, GetCib, MakeCommit, Request
from tests.e2e.disks.small_disk import SmallDisk
from tests.labs.loopback import Daemon, LoopbackCluster
from tests.labs.waiting import wait_until


LIMIT_S = 120.0
TIMERS = {"keepalive": "200ms", "warntime": "1s", "deadtime": "2s", "initdead": "30s", "restart_grace": "3s"}
ONE, THREE = ("node1",), ("node1", "node2", "node3")
AGENT = """#!/bin/sh
node=$OCF_RESKEY_CRM_meta_on_node
case $1 in
meta-data) echo '<resource-agent name="Noting"><parameters/>
    <actions><action name="start" timeout="20s"/></actions></resource-agent>' ;;
start) : >"{folder}/runs-$node"; echo "start $node" >>"{folder}/deeds" ;;
stop)
    [ -e "{folder}/runs-$node" ] || exit 0
    crm_node --name >"{folder}/answer" 2>&1
    while [ -e "{folder}/hold-stop" ]; do sleep 0.1; done
    rm "{folder}/runs-$node"; echo "stop $node" >>"{folder}/deeds" ;;
monitor) echo >>"{folder}/monitors"; [ -e "{folder}/runs-$node" ] || exit 7 ;;
esac
exit 0
"""
RESOURCE = "primitive db ocf:test:Noting op monitor interval=300ms timeout=120s op stop timeout=300s"


@contextmanager
def cluster_in(folder: Path, names: tuple[str, ...], quorum: str = "", **timers: str) -> Iterator[LoopbackCluster]:
    """Its daemons are not started yet."""
    agent = folder / "ocf" / "resource.d" / "test" / "Noting"
    agent.parent.mkdir(parents=True)
    agent.write_text(AGENT.format(folder=folder))
    agent.chmod(0o755)
    with LoopbackCluster(folder, names, quorum, timers=TIMERS | timers) as cluster:
        for daemon in cluster.daemons.values():
            daemon.config.write_text(f'{daemon.config.read_text()}[agents]\nocf_root = "{folder}/ocf"\n')
        yield cluster


def move_to(disk: SmallDisk, daemon: Daemon, what: str = "state") -> None:
    """Put a daemon's state directory, or its socket, on the disk."""
    daemon.prefix = disk.prefix
    text = daemon.config.read_text()
    daemon.config.write_text(text.replace(f'"{daemon.folder / what}"', f'"{disk.path / what}"'))


def run_resource(cluster: LoopbackCluster, node: str, more: str = "property stonith-enabled=false") -> None:
    load(cluster[node], f"{RESOURCE}\nlocation home db 100: {node}\n{more}")
    wait_until(lambda: deeds(cluster) == [f"start {node}"] and monitors(cluster) > 1, LIMIT_S, "db runs")


def fencing_of(cluster: LoopbackCluster, node: str) -> str:
    """The configuration of a device that says that it has switched this node off."""
    (power := cluster.folder / "power").write_text("on")
    device = f"primitive power stonith:fence_dummy params status_file={power} pcmk_host_list={node}"
    return f"{device}\nproperty stonith-enabled=true"


def load(daemon: Daemon, text: str) -> None:
    daemon.shell("--force", "--yes", "configure", "load", "update", "-", text=f"{text}\n").ok()


def ask(daemon: Daemon, request: Request) -> Answer:
    client = ZmqClient(str(daemon.socket))
    try:
        return client.ask(request, int(LIMIT_S * 1000))
    finally:
        client.close()


def commit(daemon: Daemon) -> Answer:
    """Try once to make a commit that needs new blocks."""
    shown = ask(daemon, GetCib())
    assert isinstance(shown, CibIs)
    cib, _ = read_cib(f"primitive more ocf:hashell:Dummy description={'x' * 20_000}")
    return ask(daemon, MakeCommit(id="more", base=shown.version, edits=(Put(cib.resources[0]),), force=True))


def deeds(cluster: LoopbackCluster) -> list[str]:
    """The starts and stops so far, in order."""
    file = cluster.folder / "deeds"
    return file.read_text().splitlines() if file.exists() else []


def monitors(cluster: LoopbackCluster) -> int:
    file = cluster.folder / "monitors"
    return file.stat().st_size if file.exists() else 0


def await_monitors(cluster: LoopbackCluster) -> None:
    before = monitors(cluster)
    wait_until(lambda: monitors(cluster) >= before + 3, LIMIT_S, "three more monitors")


def dc_of(cluster: LoopbackCluster) -> str:
    """The node that was elected last, by its log."""
    logs = "".join(daemon.log.read_text() for daemon in cluster.daemons.values())
    return max((int(number), name) for number, name in re.findall(r"event=dc.elected epoch=(\d+)\.(\w+)", logs))[1]


def await_log(daemon: Daemon, text: str) -> None:
    wait_until(lambda: text in daemon.log.read_text(), LIMIT_S, f"{daemon.name} logs {text}", 0.1)


def await_failure(daemon: Daemon) -> str:
    """Wait until the daemon has ended by itself, with exit code 1 and without a traceback. Returns its log."""
    wait_until(lambda: not daemon.is_running(), LIMIT_S, f"{daemon.name} ends", 0.1)
    assert daemon.end(signal.SIGKILL) == 1
    log = daemon.log.read_text()
    assert "Traceback" not in log
    return log
