"""The status names the cause when an ordinary program fails under ocf:hashell:Process."""

from __future__ import annotations

import signal
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.labs.loopback import Daemon, LoopbackCluster
from tests.labs.waiting import wait_until


pytestmark = pytest.mark.slow

LIMIT_S = 120.0
BINDS_TWICE = "import socket\nfirst = socket.create_server(('127.0.0.1', 0))\nsocket.create_server(first.getsockname())"
CRASHES_ONCE = """\
test -e crashed && exec sleep 1000
ulimit -c 0
until test -e crashed; do sleep 0.05; done
printf '\\033[31mbad login\\033[0m password=hunter22\\n'
kill -SEGV $$
"""


@pytest.fixture(scope="module")
def daemon(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Daemon]:
    with LoopbackCluster(tmp_path_factory.mktemp("causes"), ("node1",)) as cluster:
        cluster.start()
        cluster["node1"].shell("configure", "property", "stonith-enabled=false").ok()
        yield cluster["node1"]


def said(daemon: Daemon, *words: str) -> str:
    ran = daemon.shell(*words)
    return " ".join((ran.out + ran.err).split())


def add(daemon: Daemon, name: str, *parameters: str) -> str:
    primitive = ("primitive", name, "ocf:hashell:Process", "params", *parameters)
    return said(daemon, "--wait", "configure", *primitive, "op", "monitor", "interval=1h")


def test_a_failed_start_has_the_line_of_the_program(daemon: Daemon, tmp_path: Path):
    (tmp_path / "app.py").write_text(BINDS_TWICE)
    waited = add(daemon, "app", f"command={sys.executable} {tmp_path}/app.py", "start_wait=15")
    for text in (waited, said(daemon, "status"), said(daemon, "describe", "app")):
        assert "Address already in use" in text


def test_a_crash_has_its_signal_and_its_masked_line_after_the_recovery(daemon: Daemon, tmp_path: Path):
    (tmp_path / "job").write_text(CRASHES_ONCE)
    add(daemon, "job", "command=sh job", f"directory={tmp_path}")
    (tmp_path / "crashed").touch()
    wait_until(lambda: daemon.log.read_text().count("agent.done action=job_start_0") == 2, LIMIT_S, "job runs again")
    wait_until(lambda: "killed by SIGSEGV" in said(daemon, "describe", "job"), LIMIT_S, "the cause is told")
    assert "bad login password=***" in said(daemon, "describe", "job")
    assert "hunter22" not in daemon.log.read_text()


def test_a_program_that_an_earlier_daemon_has_started_has_its_cause(daemon: Daemon, tmp_path: Path):
    (tmp_path / "job").write_text(CRASHES_ONCE)
    add(daemon, "older", "command=sh job", f"directory={tmp_path}")
    daemon.end(signal.SIGKILL)
    logged = len(daemon.log.read_text())
    daemon.start()
    wait_until(lambda: "event=plan.done" in daemon.log.read_text()[logged:], LIMIT_S, "the daemon is back")
    (tmp_path / "crashed").touch()
    wait_until(lambda: "killed by SIGSEGV" in said(daemon, "describe", "older"), LIMIT_S, "the cause is told")
    assert "bad login password=***" in said(daemon, "describe", "older")
