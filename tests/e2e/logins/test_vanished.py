"""A machine that loses its power, or its network at a reboot, does not close the logins that are open to it."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from tests.labs.stacks.servers import HashelldLab
from tests.labs.stacks.stack import LIMIT_S, Setup
from tests.labs.waiting import wait_until


NOTICED_WITHIN_S = 100.0
"""Far less than the ten minutes that a command may take."""


@pytest.mark.slow
@pytest.mark.needs(*HashelldLab.needs)
def test_a_command_ends_when_its_machine_is_back_without_it(tmp_path: Path) -> None:
    with HashelldLab(tmp_path, Setup(deadtime_s=60, restart_grace_s=120)) as lab, ThreadPoolExecutor(1) as beside:
        began = lab.shared / "began"
        words = ("cluster", "run", f"touch {began}; sleep 600", "node2")
        running = beside.submit(lab.shell, "node1", *words, limit_s=NOTICED_WITHIN_S)
        wait_until(began.exists, LIMIT_S, "the command runs")
        lab["node2"].cut_power()
        lab.boot("node2", with_daemon=False)
        ran = running.result()
        assert ran.code == 1
        assert "node2" in ran.err
