"""The short run touches every part, has one real fail-over, and needs nothing that may not be installed."""

from __future__ import annotations

import subprocess
import sys
from pathlib import PurePath

import pytest

from tests.tidy.sources import ROOT


WITH_REAL_PEERS = {
    *("tests/e2e", "tests/e2e/failback", "tests/e2e/agents", "tests/e2e/clients", "tests/e2e/released"),
    "tests/e2e/leaks",
    "tests/e2e/limits",
    "tests/e2e/rolling",
    "tests/e2e/reconfigure",
    *("tests/web/browser", "tests/e2e/disks", "tests/services", "tests/stacks"),
    *("tests/e2e/rights", "tests/e2e/systemd", "tests/e2e/watchdogs", "tests/model_checks"),
    *(
        "tests/e2e/arbiters",
        "tests/e2e/remote_nodes",
        "tests/e2e/sbd",
        "tests/e2e/sites",
        "tests/stacks/readiness",
        "tests/stacks/sbd",
    ),
}
"""The folders of which every test needs real daemons, a browser, spin or the repository's history."""


def collected(*options: str) -> list[str]:
    command = [sys.executable, "-m", "pytest", "--collect-only", "-q", *options]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    return [line for line in done.stdout.splitlines() if line.startswith("tests/")]


@pytest.mark.seeds
def test_the_short_run() -> None:
    short = collected("--short")
    folders = {str(path.parent.relative_to(ROOT)) for path in (ROOT / "tests").rglob("test_*.py")}
    assert folders - {str(PurePath(test.partition("::")[0]).parent) for test in short} == WITH_REAL_PEERS
    assert collected("--short", "-m", "slow or needs") == ["tests/shell/demo/test_program.py::test_the_failover_script"]
