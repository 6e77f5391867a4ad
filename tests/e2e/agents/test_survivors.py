"""Real daemons do not believe a stop while a server outlives its failed start or stop."""

from __future__ import annotations

import os
import signal
from collections.abc import Iterator
from pathlib import Path

import pytest

from hashelld.io.agents.journal import read_stat
from tests.labs.loopback import Daemon, LoopbackCluster
from tests.labs.waiting import wait_until


pytestmark = pytest.mark.slow

LIMIT_S = 60.0
SLOW = {"warntime": "5s", "deadtime": "20s", "initdead": "20s", "restart_grace": "30s"}
AGENT = """\
#!/bin/sh
cd "$OCF_RESKEY_folder"
case $1:$OCF_RESKEY_how in
start:late)
    [ ! -e server ] || exit 1
    setsid env -i sh -c 'echo $$ >server; exec sleep 1000' >/dev/null 2>&1 & exec sleep 1000 ;;
start:*)
    setsid sleep 1000 >/dev/null 2>&1 & echo $! >side
    setsid sh -c 'trap "" TERM; exec sleep 1000' >/dev/null 2>&1 & echo $! | tee server >pid ;;
stop:*) [ ! -e pid ] || { rm pid; exit 1; } ;;
monitor:*) [ -e pid ] || exit 7 ;;
*) exit 3 ;;
esac
"""
"""Its late server never writes a pid file. The stop of the other one only deletes that."""


@pytest.fixture
def daemon(tmp_path: Path) -> Iterator[Daemon]:
    agent = tmp_path / "ocf/resource.d/test/Server"
    agent.parent.mkdir(parents=True)
    agent.write_text(AGENT)
    agent.chmod(0o755)
    with LoopbackCluster(tmp_path, ("node1",), f'[agents]\nocf_root = "{tmp_path / "ocf"}"', timers=SLOW) as cluster:
        cluster.start()
        try:
            yield cluster["node1"]
        finally:
            for name in ("server", "side"):
                kill(cluster["node1"], name)


def configure(daemon: Daemon, more: str) -> None:
    text = f"property stonith-enabled=false\nprimitive app ocf:test:Server params folder={daemon.folder} {more}\n"
    daemon.shell("--force", "configure", "load", "update", "-", text=text)


def living(daemon: Daemon, name: str) -> int:
    """The pid of one of the agent's processes; 0 if it does not run."""
    file = daemon.folder / name
    found = read_stat(int(file.read_text() or 0)) if file.exists() else None
    return found.pid if found is not None and found.is_alive else 0


def kill(daemon: Daemon, name: str) -> None:
    if pid := living(daemon, name):
        os.kill(pid, signal.SIGKILL)


def await_log(daemon: Daemon, event: str) -> None:
    wait_until(lambda: f"event={event}" in daemon.log.read_text(), LIMIT_S, event)


@pytest.mark.parametrize("is_restarted", [False, True])
def test_the_stop_ends_a_server_that_outlives_its_start(daemon: Daemon, is_restarted: bool):
    configure(daemon, f"how=late op start timeout={60 if is_restarted else 2}s")
    wait_until(lambda: living(daemon, "server"), LIMIT_S, "the server runs")
    if is_restarted:
        daemon.end(signal.SIGKILL)
        daemon.start()
    await_log(daemon, "agent.done action=app_stop_0")
    assert not living(daemon, "server")


@pytest.mark.parametrize("is_named", [False, pytest.param(True, marks=pytest.mark.release)])
def test_a_repeated_stop_counts_only_when_the_server_has_ended(daemon: Daemon, is_named: bool):
    configure(daemon, f"{f'pid={daemon.folder}/pid' if is_named else ''} op stop timeout=3s")
    await_log(daemon, "agent.done action=app_start_0")
    daemon.shell("resource", "stop", "app")
    await_log(daemon, "agent.disproved")
    assert f"process {living(daemon, 'server')} still runs" in " ".join(daemon.shell("status").out.split())

    daemon.end(signal.SIGKILL)
    daemon.start()
    wait_until(lambda: daemon.log.read_text().count("event=agent.failed action=app_stop_0") == 2, LIMIT_S, "a failure")
    assert "event=agent.done action=app_stop_0" not in daemon.log.read_text()

    kill(daemon, "server")
    await_log(daemon, "agent.done action=app_stop_0")
    assert bool(living(daemon, "side")) is is_named
