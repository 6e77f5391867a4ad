"""The demo with real daemons: a failover, and nothing is left behind."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from hashell.demo.nodes import program
from tests.labs.waiting import wait_until


pytestmark = pytest.mark.slow
COMMAND = [sys.executable, "-m", "hashell", "--json", "demo"]


def left_behind(folder: Path) -> list[str]:
    """Files in the folder for temporary files, and processes that use this folder."""
    mark = f"TMPDIR={folder}".encode()
    found = [str(path) for path in folder.iterdir()]
    for process in Path("/proc").glob("[0-9]*/environ"):
        try:
            if mark in process.read_bytes().split(b"\0"):
                found.append(str(process))
        except OSError:
            continue
    return found


@pytest.mark.parametrize("module", ["hashelld", "hashell"])
def test_the_programs_of_the_demo_import_nothing_from_the_current_folder(tmp_path: Path, module: str) -> None:
    for name in ("hashell", "hashelld", "json", "msgspec", "runpy"):
        (tmp_path / f"{name}.py").write_text("raise SystemExit('imported from the current folder')")
    done = subprocess.run(
        program(module, "--help"), cwd=tmp_path, capture_output=True, text=True, timeout=30, check=False
    )
    assert (done.returncode, done.stderr) == (0, "")


@pytest.mark.default
def test_the_failover_script(tmp_path: Path) -> None:
    environment = {**os.environ, "TMPDIR": str(tmp_path)}
    done = subprocess.run(
        [*COMMAND, "--script", "failover"], env=environment, capture_output=True, text=True, timeout=60, check=False
    )
    assert done.returncode == 0, done.stderr
    measured = json.loads(done.stdout)["data"]
    assert 0 < measured["standby_gap_ms"] < measured["total_ms"] < 40_000
    assert measured["failover_gap_ms"] > measured["standby_gap_ms"]
    assert "kill -9" in done.stderr
    assert left_behind(tmp_path) == []


@pytest.mark.release
@pytest.mark.parametrize("kind", ["heartbeat", "keepalived", "corosync", "rhcs"])
def test_the_example_of_an_older_cluster(tmp_path: Path, kind: str) -> None:
    environment = {**os.environ, "TMPDIR": str(tmp_path)}
    done = subprocess.run(
        [*COMMAND, "--as", kind], env=environment, capture_output=True, text=True, timeout=60, check=False
    )
    assert done.returncode == 0, done.stderr
    measured = json.loads(done.stdout)["data"]
    gaps = [value for name, value in measured.items() if name.endswith("_gap_ms")]
    assert len(gaps) == 4
    assert "The demo uses other timers than the files above" in " ".join(done.stderr.split())
    assert 0 < min(gaps) <= max(gaps) < measured["total_ms"]
    assert left_behind(tmp_path) == []


def test_without_a_terminal_the_demo_reads_commands(tmp_path: Path) -> None:
    done = subprocess.run(
        [sys.executable, "-m", "hashell", "demo"],
        input="resource locate web\ndemo kill node1\ndemo cut node2\n",
        env={**os.environ, "TMPDIR": str(tmp_path)},
        capture_output=True,
        text=True,
        timeout=60,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    assert "web       node1  Started" in done.stdout
    assert "This shell continues through node2." in done.stdout
    assert "hashell completion bash)" in done.stdout
    assert "sleep infinity | hashell demo" in done.stdout
    assert "/sign-in?key=" in done.stdout.partition("This is the prompt")[0]
    assert left_behind(tmp_path) == []


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGHUP])
def test_nothing_is_left_after_a_signal(tmp_path: Path, number: signal.Signals) -> None:
    with subprocess.Popen(
        [*COMMAND, "--script", "failover"],
        env={**os.environ, "TMPDIR": str(tmp_path)},
        stdout=subprocess.DEVNULL,
        stderr=subprocess.PIPE,
        text=True,
    ) as demo:
        assert demo.stderr is not None
        next(line for line in demo.stderr if "started" in line)
        demo.send_signal(number)
        demo.stderr.read()
        assert demo.wait(30) == 130
    assert left_behind(tmp_path) == []


@pytest.mark.parametrize("number", [signal.SIGHUP, signal.SIGKILL])
def test_nothing_is_left_when_the_demo_is_ended_at_its_prompt(tmp_path: Path, number: signal.Signals) -> None:
    with subprocess.Popen(
        COMMAND,
        env={**os.environ, "TMPDIR": str(tmp_path)},
        stdin=subprocess.PIPE,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.PIPE,
        text=True,
    ) as demo:
        assert demo.stderr is not None
        next(line for line in demo.stderr if "In another terminal" in line)
        demo.send_signal(number)
        demo.wait(60)
    wait_until(lambda: not left_behind(tmp_path), 60, "all processes and files are gone")
