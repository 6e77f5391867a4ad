"""`crm` prints what crmsh prints, where scripts read it: both on the same CIB file."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

from hashelld.cib.xml.tree import text_of
from hashelld.cib.xml.write_status import written_view
from tests.shell.compat.pacemaker.scene import MIXED, shown, view_of
from tests.tidy.sources import ROOT


pytestmark = pytest.mark.needs("crm", "crm_mon")
LIMIT_S = 60.0
LINES = (
    "status",
    "status bynode",
    "resource status",
    "resource status vip a",
    "resource status nobody",
    "resource operations vip n1",
    "resource param vip show ip",
    "resource meta b show target-role",
    "node show",
    "node status-attr n1 show rack",
    "node attribute n1 show standby",
    "configure show",
    "configure show vip dbs",
    "configure show type:location",
    "configure get_property stonith-enabled",
    "configure nonsense",
)


@pytest.fixture(scope="module")
def file(tmp_path_factory: pytest.TempPathFactory) -> Path:
    path = tmp_path_factory.mktemp("crmsh") / "cib.xml"
    path.write_text(text_of(written_view(view_of(MIXED), 7)))
    return path


def called(file: Path, *command: str) -> tuple[list[str], int]:
    """The lines on standard output, and the exit code."""
    environment = {**os.environ, "CIB_file": str(file), "HOME": str(file.parent), "PYTHONPATH": str(ROOT)}
    environment["PATH"] = f"{os.environ['PATH']}:/usr/sbin"
    done = subprocess.run(
        command, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=LIMIT_S, check=False
    )
    return shown(done.stdout), done.returncode


@pytest.mark.parametrize("line", LINES)
def test_the_same_output(file: Path, line: str):
    ours = called(file, sys.executable, "-P", "-m", "hashell.compat", "crm", *line.split())
    assert ours == called(file, "crm", *line.split())
