"""hashell works with the lowest versions of its libraries, and with a build of Python that lacks parts of `os`."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path

import pexpect
import pytest

from tests.e2e.harness import environment
from tests.install.pythons import lowest, python


LIMIT_S = 300
pytestmark = pytest.mark.slow
EACH = pytest.mark.parametrize(
    "name",
    [
        pytest.param("lowest", marks=pytest.mark.needs("python:lowest")),
        pytest.param("portable", marks=pytest.mark.needs("python:portable")),
    ],
)
EVERY_MODULE = """
import importlib, pkgutil, hashell, hashelld
for package in (hashell, hashelld):
    for module in pkgutil.walk_packages(package.__path__, f"{package.__name__}."):
        if not module.name.endswith("__main__"):
            importlib.import_module(module.name)
"""


def run(name: str, folder: Path, *words: str) -> str:
    more = environment(TMPDIR=str(folder))
    done = subprocess.run([python(name), *words], env=more, capture_output=True, text=True, timeout=LIMIT_S)
    assert done.returncode == 0, done.stderr
    assert "Warning" not in done.stderr
    return done.stdout


@pytest.mark.needs("python:lowest")
def test_the_lowest_versions_are_those_of_pyproject(tmp_path: Path) -> None:
    run("lowest", tmp_path, "-m", "pip", "install", "--dry-run", "--no-index", *lowest())


@EACH
def test_every_module_loads_without_a_warning(name: str, tmp_path: Path) -> None:
    run(name, tmp_path, "-W", "always", "-c", EVERY_MODULE)


@EACH
def test_the_demo_fails_over(name: str, tmp_path: Path) -> None:
    measured = json.loads(run(name, tmp_path, "-m", "hashell", "--json", "demo", "--script", "failover"))["data"]
    assert measured["failover_gap_ms"] > 0


@EACH
def test_the_prompt_runs_a_command(name: str, tmp_path: Path) -> None:
    file = tmp_path / "cib.crm"
    file.write_text("primitive planted ocf:hashell:Dummy\n")
    folders = {name: str(tmp_path) for name in ("HOME", "XDG_CONFIG_HOME", "XDG_STATE_HOME", "XDG_CACHE_HOME")}
    more = environment(TERM="xterm", PAGER="cat", PROMPT_TOOLKIT_NO_CPR="1", **folders)
    words = ["-m", "hashell", "--cib", str(file)]
    with pexpect.spawn(str(python(name)), words, env=more, encoding="utf-8", timeout=LIMIT_S) as shell:
        shell.expect_exact("\x1b[?2004h")  # The prompt reads keys.
        shell.send("configure show\r")
        shell.expect("Dummy")
        shell.expect_exact("\x1b[?2004h")
        shell.send("quit\r")
        shell.expect(pexpect.EOF)
    assert shell.exitstatus == 0
