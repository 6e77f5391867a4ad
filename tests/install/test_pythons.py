"""hashell works with the lowest versions of its libraries, and with a build of Python that lacks parts of `os`."""

from __future__ import annotations

import json
import re
import subprocess
from importlib import import_module
from pathlib import Path
from urllib.request import HTTPCookieProcessor, ProxyHandler, build_opener

import pexpect
import pytest

from tests.install.pythons import ROOT, lowest, python
from tests.io.build import free_port
from tests.labs.loopback import LoopbackCluster, environment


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
OPTIONAL = "os|posix|signal|_signal|socket|_socket|select|sqlite3|fcntl|resource|mmap|time|ssl"
"""The modules whose content depends on how Python was built."""
MISSING = """
import sys
for module, _, name in (word.partition(".") for word in sys.argv[1:]):
    if not hasattr(__import__(module), name):
        print(f"{module}.{name}")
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


@pytest.mark.needs("python:lowest")
def test_the_web_page_shows_a_cluster(tmp_path: Path) -> None:
    with LoopbackCluster(tmp_path, ("node1",)) as cluster:
        cluster.start()
        words = [
            "-m",
            "hashell",
            "--socket",
            str(cluster["node1"].socket),
            "web",
            "--listen",
            f"127.0.0.1:{free_port()}",
        ]
        with pexpect.spawn(str(python("lowest")), words, env=environment(), encoding="utf-8", timeout=LIMIT_S) as web:
            web.expect(r"(http://[^\s\x1b]+)[\s\x1b]")
            browser = build_opener(ProxyHandler({}), HTTPCookieProcessor())
            with browser.open(web.match[1], timeout=LIMIT_S) as page:
                assert "node1" in page.read().decode()


@pytest.mark.needs("python:portable")
def test_the_source_uses_no_function_that_a_portable_build_lacks(tmp_path: Path) -> None:
    """A file may use one if it names it in quotes, to ask whether it is there."""
    used = set()
    for file in (*ROOT.glob("hashell*/**/*.py"), *ROOT.glob("hashelld/agents/*/**/*")):
        text = file.read_text() if file.is_file() and file.suffix != ".pyc" else ""
        imported = set(re.findall(rf"^ *import ({OPTIONAL})$", text, re.MULTILINE))
        names = [pair for pair in re.findall(rf"(?<![\w.\"/`])({OPTIONAL})\.(\w+)", text) if pair[0] in imported]
        for module, listed in re.findall(rf"^ *from ({OPTIONAL}) import ([\w, ]+)$", text, re.MULTILINE):
            names += [(module, name.split()[0]) for name in listed.split(",")]
        here = (pair for pair in names if hasattr(import_module(pair[0]), pair[1]))
        used |= {f"{module}.{name}" for module, name in here if f'"{name}"' not in text}
    assert "os.posix_spawn" in used
    assert run("portable", tmp_path, "-c", MISSING, *used).split() == []
