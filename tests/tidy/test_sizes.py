"""The short run touches every part, has one real failover, and needs nothing that may not be installed."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path, PurePath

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
LISTS_MARKERS = """
import gc, json, pathlib, sys, pytest
class Lister:
    def pytest_collection_finish(self, session):
        markers = {item.nodeid: [marker.name for marker in item.iter_markers()] for item in session.items}
        pathlib.Path(sys.argv[1]).write_text(json.dumps(markers))
gc.disable()
sys.exit(pytest.main(["--collect-only", "-q", "--short"], [Lister()]))
"""


def short_run(listing: Path) -> dict[str, list[str]]:
    """The tests of the short run, with their markers."""
    command = [sys.executable, "-c", LISTS_MARKERS, listing]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout[-5_000:] + done.stderr
    return json.loads(listing.read_text())


@pytest.mark.seeds
def test_the_short_run(tmp_path: Path) -> None:
    short = short_run(tmp_path / "short.json")
    folders = {str(path.parent.relative_to(ROOT)) for path in (ROOT / "tests").rglob("test_*.py")}
    assert folders - {str(PurePath(test.partition("::")[0]).parent) for test in short} == WITH_REAL_PEERS
    demanding = [test for test, markers in short.items() if {"slow", "needs"}.intersection(markers)]
    assert demanding == ["tests/shell/demo/test_program.py::test_the_failover_script"]
