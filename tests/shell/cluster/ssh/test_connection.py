"""The script that keeps a shared connection open."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from hashell.cluster.ssh.connection import KEEPING
from tests.labs.waiting import wait_until


LIMIT_S = 20


@pytest.mark.gate
def test_an_ssh_that_overlooks_sigterm_is_killed(tmp_path: Path) -> None:
    ssh, ready = tmp_path / "ssh", tmp_path / "ready"
    ssh.write_text(f"#!/bin/sh\ntrap '' TERM\ntouch {ready}\nexec sleep {LIMIT_S + 10}\n")
    ssh.chmod(0o755)
    with subprocess.Popen([*KEEPING, ssh], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as keeper:
        wait_until(ready.exists, LIMIT_S, "ssh runs")
        socket = Path(keeper.communicate(timeout=LIMIT_S)[0].strip())
    assert (keeper.returncode, socket.parent.exists()) == (128 + 9, False)
