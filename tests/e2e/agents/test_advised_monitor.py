"""On real daemons, a service that is typed without a monitor runs again after a crash."""

from __future__ import annotations

import os
import signal
from pathlib import Path

import pytest

from tests.labs.loopback import LoopbackCluster
from tests.labs.waiting import wait_until


pytestmark = pytest.mark.slow

LIMIT_S = 90.0


def test_a_service_that_is_typed_without_a_monitor_runs_again(tmp_path: Path) -> None:
    pids, server = tmp_path / "pids", tmp_path / "server"
    server.write_text(f"#!/bin/sh\necho $$ >>{pids}\nexec sleep 300\n")
    server.chmod(0o755)
    pids.touch()
    with LoopbackCluster(tmp_path) as cluster:
        cluster.start()
        shell = cluster["node1"].shell
        shell("--force", "configure", "property", "stonith-enabled=false").ok()
        shell("--wait", "configure", "primitive", "app", "ocf:hashell:Process", "params", f"command={server}").ok()
        wait_until(pids.read_text, LIMIT_S, "the first start")
        os.kill(int(pids.read_text()), signal.SIGKILL)
        wait_until(lambda: len(pids.read_text().split()) == 2, LIMIT_S, "the second start")
        shell("--wait", "resource", "stop", "app").ok()
