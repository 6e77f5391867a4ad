"""Programs in the background make way for the others, and do not outlive the check."""

from __future__ import annotations

import os
import signal
from pathlib import Path

from tests.check.programs import NICE, in_background
from tests.labs.waiting import wait_until


def test_a_program_in_the_background_has_a_low_priority_and_is_interrupted(tmp_path: Path) -> None:
    output = tmp_path / "output"
    waits = ("timeit", "-n1", "-r1", "print('ready', flush=True); __import__('threading').Event().wait(60)")
    with in_background(waits, output, is_nice=True) as process:
        wait_until(lambda: "ready" in output.read_text(), 60, "the program has started")
        assert os.getpriority(os.PRIO_PROCESS, process.pid) == min(19, os.nice(0) + NICE)
        assert os.getsid(process.pid) == process.pid
    assert process.returncode in (1, -signal.SIGINT)
    assert "KeyboardInterrupt" in output.read_text()
