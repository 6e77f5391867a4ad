"""A real daemon with a low limit of open files, whose monitors all hang at once."""

from __future__ import annotations

import fcntl
import resource
import socket
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest

from hashelld.config.file import parse
from hashelld.wire.client import GetStatus
from tests.e2e.limits.daemons import LIMIT_S, SLOW_TIMERS, ask
from tests.labs.loopback import Daemon, LoopbackCluster, places_of, status_of
from tests.labs.waiting import stays, wait_until


pytestmark = pytest.mark.slow

SOFT = 192
RESOURCES = 70
"""With three handles each, their monitors need more than the soft limit."""
AGENT = """#!/bin/sh
cd {folder}
case $1 in
start) ulimit -n >limit; : >"running/$OCF_RESOURCE_INSTANCE" ;;
stop) rm -f "running/$OCF_RESOURCE_INSTANCE" ;;
monitor)
    [ ! -e held ] || {{ ulimit -n >"held/$OCF_RESOURCE_INSTANCE"; flock --shared gate true; }}
    [ -e "running/$OCF_RESOURCE_INSTANCE" ] || exit 7 ;;
esac
"""


def names_in(folder: Path) -> list[str]:
    return [one.name for one in folder.iterdir() if folder.name == "running" or one.stat().st_size]


@contextmanager
def running(folder: Path, hard: int) -> Iterator[Daemon]:
    agent = folder / "ocf/resource.d/test/Gated"
    agent.parent.mkdir(parents=True)
    agent.write_text(AGENT.format(folder=folder))
    agent.chmod(0o755)
    (folder / "running").mkdir()
    with LoopbackCluster(folder, ("node1",), timers=SLOW_TIMERS) as cluster:
        daemon = cluster["node1"]
        daemon.config.write_text(f'{daemon.config.read_text()}[agents]\nocf_root = "{folder}/ocf"\n')
        daemon.prefix = ("prlimit", f"--nofile={SOFT}:{hard}")
        cluster.start()
        lines = [f"primitive r{at} ocf:test:Gated op monitor interval=1s" for at in range(RESOURCES)]
        text = "\n".join(["property stonith-enabled=false", "op_defaults timeout=600s", *lines])
        daemon.shell("--force", "configure", "load", "update", "-", text=text).ok()
        wait_until(lambda: len(names_in(folder / "running")) == RESOURCES, LIMIT_S, "all run", 0.1)
        wait_until(lambda: ask(daemon, GetStatus()).phase == "idle", LIMIT_S, "rest", 0.1)
        yield daemon
        assert "Too many open files" not in daemon.log.read_text()
        assert "event=agent.failed" not in daemon.log.read_text()


@contextmanager
def hanging_monitors(folder: Path) -> Iterator[Path]:
    """Yields the folder in which each monitor that hangs has written its limit."""
    with (folder / "gate").open("w") as gate:
        fcntl.flock(gate, fcntl.LOCK_EX)
        (folder / "held").mkdir()
        yield folder / "held"


def test_the_daemon_raises_its_own_limit_and_not_that_of_agents(tmp_path: Path):
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    with running(tmp_path, hard) as daemon, hanging_monitors(tmp_path) as held:
        wait_until(lambda: len(names_in(held)) == RESOURCES, LIMIT_S, "all monitors run at once", 0.1)
        assert {one.read_text() for one in (*held.iterdir(), tmp_path / "limit")} == {f"{SOFT}\n"}
        daemon.shell("status").ok()


def test_the_daemon_outlives_a_lack_of_handles_while_it_connects_to_an_absent_peer(tmp_path: Path):
    """On loopback, libzmq has to be told the source. It then aborts if a try to connect finds no handle."""
    with LoopbackCluster(tmp_path, ("node1", "node2"), timers=SLOW_TIMERS) as cluster, ExitStack() as idle:
        daemon = cluster["node2"]
        own = parse(daemon.config.read_text(), str(daemon.config), daemon.name).own
        daemon.prefix = ("prlimit", f"--nofile={SOFT}:{SOFT}")
        daemon.start()
        wait_until(daemon.status, LIMIT_S, "the daemon answers")
        for _ in range(SOFT // 16):
            for _ in range(16):
                idle.enter_context(socket.create_connection((own.addresses[0], own.port), LIMIT_S))
            stays(daemon.is_running, 0.05, "the daemon runs")
        stays(daemon.is_running, 0.5, "the daemon runs without a free handle")
        idle.close()
        wait_until(daemon.status, LIMIT_S, "the daemon answers again")


def test_under_a_low_hard_limit_monitors_wait_and_stops_and_shells_do_not(tmp_path: Path):
    with running(tmp_path, SOFT) as daemon:
        with hanging_monitors(tmp_path) as held:
            wait_until(lambda: len(names_in(held)) >= 10, LIMIT_S, "monitors hang", 0.1)
            stays(lambda: len(names_in(held)) < SOFT // 4, 2.0, "the others wait")
            waiting = min(set(names_in(tmp_path / "running")) - {one.name for one in held.iterdir()})
            daemon.shell("resource", "stop", waiting).ok()
            wait_until(
                lambda: not places_of(status_of(daemon.shell("--json", "status").ok()), waiting), LIMIT_S, "a stop", 0.1
            )
        others = set(names_in(tmp_path / "running"))
        assert len(others) == RESOURCES - 1
        wait_until(lambda: others <= set(names_in(held)), LIMIT_S, "each monitor has had its turn", 0.1)
        assert "event=io.few-files" in daemon.log.read_text()
